#include "simulator/operations/migration_hosts.h"

#include <string.h>

#include "actions/programs.h"
#include "actions/storage/disk_list.h"
#include "actions/vm/driver.h"
#include "proto/text/text.h"

#define LOCAL_DISK "/srv/web.raw"

struct call {
	struct hosts *w;
	struct migration_world *m;
	struct migration_host *here, *source, *target;
	struct process *p;
};

static bool is(const struct call *c, const char *word)
{
	return strcmp(c->p->command->words[0], word) == 0;
}

static bool is_alive(const struct migration_host *host)
{
	return host->qemu >= QEMU_RUNNING;
}

const char *migration_hosts_name(const struct migration_world *m)
{
	static const char *const names[MODEL_MACHINES_MAX] = {"web", "db", "mail"};
	return names[m->number];
}

const char *migration_hosts_uuid(const struct migration_world *m)
{
	static const char *const uuids[MODEL_MACHINES_MAX] = {
	    MODEL_UUID, "22222222-2222-4222-8222-222222222222",
	    "33333333-3333-4333-8333-333333333333"};
	return uuids[m->number];
}

const char *migration_hosts_definition(const struct migration_world *m)
{
	static char texts[MODEL_MACHINES_MAX][2][320];
	char *text = texts[m->number][m->scenario->armed], source[64] = "file='" LOCAL_DISK "'";
	if (text[0] != '\0')
		return text;
	if (m->scenario->armed)
		say(source, sizeof source, "protocol='rbd' name='%s'", migration_hosts_name(m));
	say(text, sizeof texts[0][0],
	    "<domain><name>%s</name><uuid>%s</uuid><devices><disk type='%s'><driver type='raw'/>"
	    "<source %s/><target dev='vda'/></disk></devices></domain>",
	    migration_hosts_name(m), migration_hosts_uuid(m),
	    m->scenario->armed ? "network" : "file", source);
	return text;
}

void migration_hosts_write(struct migration_world *m)
{
	for (struct migration_host *host = m->hosts; host < m->hosts + HOSTS_MAX; host++) {
		if (host->qemu == QEMU_RUNNING)
			host->memory = host->disk = ++m->writes;
	}
}

/* ---- reports ---- */

static void describe(const struct migration_world *m, const struct migration_host *host,
                     bool with_local, struct vm_seen *out)
{
	char remote[16];
	*out = (struct vm_seen){.persistent = true, .needs.state = NEEDS_RESOLVED};
	say(out->name, sizeof out->name, "%s", migration_hosts_name(m));
	say(remote, sizeof remote, "rbd:%s", migration_hosts_name(m));
	vm_uuid_parse(migration_hosts_uuid(m), &out->uuid);
	out->digest = vm_digest(text_bytes(migration_hosts_definition(m)));
	if (is_alive(host))
		out->state = host->qemu == QEMU_RUNNING ? VM_RUNNING : VM_PAUSED;
	if (m->scenario->armed)
		vm_needs_add(&out->needs, &(struct vm_need){NEED_REMOTE_DISK, 0, "vda", remote});
	else if (with_local)
		vm_needs_add(&out->needs, &(struct vm_need){NEED_DISK, 0, "vda", LOCAL_DISK});
}

bool migration_hosts_report(const struct migration_world *machines, uint32_t count, uint32_t node,
                            struct bytes key, struct fact_view *out)
{
	static alignas(16) uint8_t memory[INVENTORY_SCRATCH];
	static uint8_t value[4096];
	static struct vm_page page;
	const struct migration_world *defined[MODEL_MACHINES_MAX];
	size_t size = 0;
	uint32_t found = 0;
	for (uint32_t i = 0; i < count; i++) {
		if (machines[i].hosts[node].defined)
			defined[found++] = &machines[i];
	}
	page.count = found;
	if (bytes_are(key, FACT_KEY_VM)) {
		struct vm_head head = {.state = INVENTORY_SEEN,
		                       .page_count = 1,
		                       .vm_count = page.count,
		                       .describes = true};
		size = vm_head_encode(&head, value, sizeof value);
	} else if (bytes_are(key, FACT_KEY_VM "/0")) {
		for (uint32_t i = 0; i < found; i++)
			describe(defined[i], &defined[i]->hosts[node], true, &page.list[i]);
		size = vm_page_encode(&page, &(struct arena){memory, sizeof memory, 0}, value,
		                      sizeof value);
	}
	*out = (struct fact_view){.owner = host_id(node), .key = key, .value = {value, size}};
	return size > 0;
}

bool migration_hosts_fact(struct hosts *w, uint32_t node, struct bytes key, struct fact_view *out)
{
	return migration_hosts_report(w->state, 1, node, key, out);
}

static void answer(const struct call *c)
{
	static const char *const as_source[] = {"absent", "migrated", "running", "frozen", "", ""};
	static const char *const as_target[] = {"absent", "",           "running",
	                                        "",       "incomplete", "complete"};
	struct process *p = c->p;
	struct vm_seen vm;
	if (is(c, "sent")) {
		say(p->out, sizeof p->out, "%s\n",
		    c->here->recorded ? "migrated" : as_source[c->here->qemu]);
	} else if (is(c, "received") || is(c, "proceed")) {
		say(p->out, sizeof p->out, "%s\n", as_target[c->here->qemu]);
	} else if (c->here->defined || is(c, "receives")) {
		describe(c->m, c->here, !is(c, "receives"), &vm);
		driver_write(&vm, p->out, sizeof p->out);
	} else {
		say(p->out, sizeof p->out, "{}");
	}
}

/* ---- essaim-virt ---- */

static void let_run(const struct call *c, struct migration_host *host)
{
	if (!is_alive(host))
		c->m->boots++;
	else if (host->memory != c->m->writes)
		hosts_wrong(c->w, "the guest is resumed with stale or incomplete memory");
	if (!c->m->scenario->armed &&
	    (!host->has_disk || host->disk_renamed || host->disk != c->m->writes))
		hosts_wrong(c->w, "the guest runs on a disk that lacks its last write");
	host->qemu = QEMU_RUNNING;
}

static int transfer(const struct call *c)
{
	const struct transfer_ending *ending = &c->m->scenario->ending;
	if (c->source->qemu != QEMU_RUNNING || !c->w->hosts[MODEL_TARGET].up || !c->target->defined)
		return VIRT_FAILED;
	if (ending->target == QEMU_COMPLETE || ending->source == QEMU_MIGRATED)
		c->target->memory = c->target->disk = c->m->writes;
	if (ending->source == QEMU_OFF) /* it ran on before it stopped */
		migration_hosts_write(c->m);
	c->source->qemu = ending->source;
	c->source->recorded = ending->recorded;
	c->target->qemu = ending->target;
	return ending->recorded ? VIRT_DONE : VIRT_FAILED;
}

static int change_guest(const struct call *c)
{
	struct migration_host *here = c->here;
	bool runs = here->qemu == QEMU_RUNNING;
	bool undefines = is(c, "undefine") || is(c, "release") || is(c, "vacate");
	bool stops_paused =
	    is(c, "yield") || (is(c, "discard") && strcmp(c->p->command->words[2], "any") != 0);
	if ((undefines && is_alive(here)) || (stops_paused && runs) ||
	    (is(c, "start") && !here->defined))
		return VIRT_REFUSED;
	if (is(c, "start") || (is(c, "thaw") && here->qemu == QEMU_FROZEN) ||
	    (is(c, "proceed") && is_alive(here)))
		let_run(c, here);
	if (is(c, "shutdown") || is(c, "yield") || is(c, "discard"))
		here->qemu = QEMU_OFF;
	if (undefines || is(c, "discard") || is(c, "define"))
		here->defined = is(c, "define");
	return VIRT_DONE;
}

/* ---- essaim-copy ---- */

static int change_disk(const struct call *c)
{
	if (is(c, "pull") && !c->w->hosts[MODEL_SOURCE].up)
		return COPY_INTERRUPTED;
	if (is(c, "pull"))
		c->here->disk = c->source->disk;
	else if (is(c, "create") || is(c, "remove"))
		c->here->has_disk = is(c, "create");
	else if (is(c, "keep"))
		c->here->disk_renamed = true;
	else if (is(c, "inspect"))
		say(c->p->out, sizeof c->p->out, "1048576 1048576 0 ");
	return COPY_DONE;
}

void migration_hosts_perform_on(struct migration_world *m, struct host *h, struct process *p)
{
	struct call c = {
	    h->world, m, &m->hosts[h->index], &m->hosts[MODEL_SOURCE], &m->hosts[MODEL_TARGET], p};
	if (p->command->program == PROGRAM_VIRT_MIGRATE) {
		p->code = transfer(&c);
	} else if (p->command->program == PROGRAM_VIRT) {
		p->code = change_guest(&c);
		answer(&c);
	} else {
		p->code = change_disk(&c);
	}
}

void migration_hosts_perform(struct host *h, struct process *p)
{
	migration_hosts_perform_on(h->world->state, h, p);
}
