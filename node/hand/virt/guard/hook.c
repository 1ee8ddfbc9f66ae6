/*
 * essaim-virt-hook: libvirt's hook for QEMU: refuses to start a machine of ours anywhere but where the cluster has
 * placed it, whoever asks.
 *
 *     libvirtd --NAME prepare begin -, the definition on stdin--> this --its uuid--> essaimd (node/upkeep/vm_permit.h)
 *         exit 0: it may be started     exit 1: not, and stderr says why: libvirt shows that to whoever asked
 *
 * When no daemon answers, what it noted last counts: machines that are none of ours are started, ours are not, as nobody
 * can say whether they run elsewhere by now. A person who knows may allow it once: by a file in /run, which is root's
 * and is gone after a boot.
 *
 * Every start and incoming migration passes here, so it also clears old write errors of the disks (write_error.h).
 *
 * Invariants
 *   1. It never calls libvirt, which waits for it.
 *   2. It does not wait longer than five seconds for the daemon.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/vm/definition/vm_definition.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/virt/guard/permit.h"
#include "node/hand/virt/write_error.h"

struct asked {
	const char *socket, *notes, *allowed, *name;
	char uuid[VM_UUID_TEXT];
	bool incoming; /* libvirt announces a migration; its "prepare" follows */
};

/* ---- what libvirt tells ---- */

static struct bytes read_xml(void)
{
	static char xml[1 << 20]; /* with its status libvirt's XML is much longer than what we keep */
	return (struct bytes){(const uint8_t *)xml, fread(xml, 1, sizeof xml, stdin)};
}

static bool read_uuid(struct bytes xml, char out[VM_UUID_TEXT])
{
	static struct vm_definition read;
	if (vm_definition_read(xml, &read) != NULL || !read.has_uuid)
		return false;
	vm_uuid_text(&read.vm.uuid, out);
	return true;
}

/* ---- without it ---- */

/* Was it ours when the daemon wrote last? *out_armed: may it run only under a permit? */
static bool is_noted(const struct asked *a, bool *out_armed)
{
	char line[512];
	bool found = false;
	FILE *in = fopen(a->notes, "re");
	while (in != NULL && !found && fgets(line, sizeof line, in) != NULL)
		found = strncmp(line, a->uuid, strlen(a->uuid)) == 0;
	*out_armed = found && strstr(line, VM_NOTE_ARMED "\n") != NULL;
	if (in != NULL)
		fclose(in);
	return found;
}

static int judge_alone(const struct asked *a)
{
	char allowed[256];
	bool armed;
	snprintf(allowed, sizeof allowed, "%s%s", a->allowed, a->name);
	if (!is_noted(a, &armed) || (!armed && unlink(allowed) == 0))
		return 0;
	if (armed) {
		fprintf(stderr, "essaim: '%s' is an HA machine and needs the master's permit to run, but essaimd does not "
		                "answer on this host: systemctl start essaimd\n", a->name);
		return 1;
	}
	fprintf(stderr, "essaim: '%s' is managed by the cluster and may be running elsewhere, but essaimd does not answer on "
	                "this host: systemctl start essaimd. If you are sure that it is not, allow one start: touch %s\n",
	        a->name, allowed);
	return 1;
}

/* ---- all of it ---- */

static void clear_write_error(void *context, const struct written_need *written)
{
	const struct vm_need *need = &written->need;
	if ((need->kind == NEED_DISK || need->kind == NEED_NVRAM) && !(need->flags & (NEED_READONLY | NEED_REMOVABLE)))
		write_error_clear(need->source);
}

int main(int argc, char **argv)
{
	struct asked a = {.socket = PERMIT_SOCKET, .notes = "/var/lib/essaim/vm.notes", .allowed = "/run/essaim.start."};
	int i = 1;
	for (; i + 1 < argc && argv[i][0] == '-' && argv[i][1] == '-'; i += 2) {
		if (strcmp(argv[i], "--socket") == 0)
			a.socket = argv[i + 1];
		else if (strcmp(argv[i], "--notes") == 0)
			a.notes = argv[i + 1];
		else if (strcmp(argv[i], "--allowed") == 0) /* by files that begin so */
			a.allowed = argv[i + 1];
	}
	a.incoming = i + 1 < argc && strcmp(argv[i + 1], "migrate") == 0;
	if (!a.incoming && (i + 1 >= argc || strcmp(argv[i + 1], "prepare") != 0))
		return 0; /* all else is no start */
	a.name = argv[i];
	struct bytes xml = read_xml();
	if (strchr(a.name, '/') != NULL || !read_uuid(xml, a.uuid))
		return 0; /* it cannot be one of ours */
	int code = permit_ask(a.socket, a.uuid, a.incoming);
	if (code < 0)
		code = judge_alone(&a);
	if (code == 0)
		vm_needs_walk(xml, clear_write_error, NULL);
	return code;
}
