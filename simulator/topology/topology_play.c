#include "simulator/topology/topology.h"

#include <inttypes.h>

#include "proto/text/value.h"

static void write_declarations(const struct topology *t, FILE *out)
{
	const struct cast *cast = &t->cast;
	for (uint32_t i = 0; i < cast->count; i++) {
		int room = cast_room_of(cast, i);
		if (room >= 0)
			fprintf(out, "room %s %s\n", cast->room_names[room], cast->names[i]);
		if (cast->witnesses & cast_bit(i))
			fprintf(out, "witness %s\n", cast->names[i]);
		else if (room < 0)
			fprintf(out, "node %s\n", cast->names[i]);
	}
	for (uint32_t i = 0; i < t->pair_count; i++) {
		const struct topology_pair *pair = &t->pairs[i];
		fprintf(out, "drbd %s %s %s%s\n", pair->name, topology_first(t, pair->hosts),
		        topology_first(t, pair->hosts & (pair->hosts - 1)),
		        pair->classic ? " classic" : "");
	}
	for (uint32_t i = 0; i < t->machine_count; i++) {
		const struct topology_machine *machine = &t->machines[i];
		fprintf(out, "machine %s %s", machine->name, topology_first(t, machine->host));
		if (machine->pair >= 0)
			fprintf(out, " drbd %s", t->pairs[machine->pair].name);
		for (uint64_t left = machine->nodes; left != 0; left &= left - 1)
			fprintf(out, "%s%s", left == machine->nodes ? " nodes " : ",",
			        topology_first(t, left));
		if (machine->apart[0] != '\0')
			fprintf(out, " apart %s", machine->apart);
		if (machine->fast)
			fputs(" fast", out);
		fputs(machine->ha ? "\n" : " no-ha\n", out);
	}
}

static void write_link(const struct topology_link *link, FILE *out)
{
	char delay[CANONICAL_SIZE];
	duration_canonical(link->delay, delay);
	if (link->delay != 0)
		fprintf(out, "delay %s %s %s\n", link->ends[0], link->ends[1], delay);
	if (link->loss_ppm != 0)
		fprintf(out, "loss %s %s %g%%\n", link->ends[0], link->ends[1],
		        link->loss_ppm / 1e4);
}

void topology_write_play(const struct topology *t, FILE *out)
{
	uint64_t hosts = cast_all(&t->cast) & ~t->cast.witnesses;
	uint64_t candidates = (t->voting & hosts) != 0 ? t->voting & hosts : hosts;
	const char *master = topology_first(t, t->master != 0 ? t->master : candidates);
	write_declarations(t, out);
	if (t->settings[SETTING_PROFILE][0] != '\0')
		fprintf(out, "profile %s\n", t->settings[SETTING_PROFILE]);
	fprintf(out, "seed %" PRIu64 "\nquiet all\n%sform %s", t->seed, t->fence ? "fence\n" : "",
	        master);
	for (uint64_t left = t->voting & ~t->master; left != 0; left &= left - 1)
		fprintf(out, " %s", topology_first(t, left));
	fputc('\n', out);
	for (enum setting i = 0; i < SETTINGS; i++) {
		if (t->settings[i][0] != '\0' && i != SETTING_PROFILE)
			fprintf(out, "set %s %s %s\n", master, setting_info(i)->name,
			        t->settings[i]);
	}
	if (t->settings[SETTING_HA_PERMIT][0] != '\0' ||
	    t->settings[SETTING_HA_WATCHDOG][0] != '\0')
		fputs("# Permits with the default times must expire first.\nrun 42s\n", out);
	for (uint32_t i = 0; i < t->link_count; i++)
		write_link(&t->links[i], out);
	fputs("settle\n", out);
}
