/*
 * config.c: writes LXC's configuration anew at each start. It lies outside /var/lib/lxc, so LXC's
 * own services never start the container.
 */
#include <string.h>

#include "node/hand/lxc/host_mounts.h"
#include "node/hand/lxc/lxc.h"

/*
 * Without CAP_SYS_RAWIO systemd skips the mounts that would fail here. Many services need nesting
 * for their own namespaces. lxcfs adds a post-stop hook that only sleeps. With a writable /sys,
 * systemd-networkd would wait for udev, which gets no events here.
 */
static const char fixed[] = "lxc.include = /usr/share/lxc/config/common.conf\n"
			    "lxc.include = /usr/share/lxc/config/userns.conf\n"
			    "lxc.hook.post-stop =\n"
			    "lxc.mount.auto = sys:mixed\n"
			    "lxc.hook.version = 1\n"
			    "lxc.cap.drop = mac_admin mac_override sys_time sys_module sys_rawio\n"
			    "lxc.apparmor.allow_nesting = 1\n"
			    "lxc.cgroup.relative = 1\n"
			    "lxc.rootfs.options = idmap=container\n";

#define HOSTNAME_MAX 63

int config_write(const struct container *container, const char *cgroup, uint32_t first_id)
{
	const struct container_definition *d = &container->definition;
	FILE *out = fopen(run_path(container->uuid, "/config"), "we");
	if (out == NULL)
		return fail_errno(VIRT_REFUSED, "write", run_path(container->uuid, "/config"));
	fputs(fixed, out);
	/* LXC 5.0 would reboot without the ID mapping of the root. The failing hook leaves it to
	 * the supervisor. */
	fprintf(out, "lxc.hook.post-stop = /bin/sh -c '[ $LXC_TARGET != reboot ] || ! touch %s'\n",
	        run_path(container->uuid, RUN_RESET));
	fprintf(out, "lxc.uts.name = %.*s\n", HOSTNAME_MAX, d->name);
	fprintf(out, "lxc.rootfs.path = dir:%s\n", run_path(container->uuid, "/root"));
	fprintf(out, "lxc.idmap = u 0 %u %u\nlxc.idmap = g 0 %u %u\n", first_id, GUEST_IDS,
	        first_id, GUEST_IDS);
	fprintf(out, "lxc.include = %s\n", run_path(container->uuid, HOST_MOUNTS_CONFIG));
	if (d->card_count == 0)
		fputs("lxc.net.0.type = empty\n", out);
	for (uint32_t i = 0; i < d->card_count; i++) {
		const struct container_card *card = &d->cards[i];
		char link[IF_NAMESIZE];
		card_link_name(cgroup, card, link);
		fprintf(out, "lxc.net.%u.type = veth\nlxc.net.%u.flags = up\n", i, i);
		fprintf(out, "lxc.net.%u.name = %s\nlxc.net.%u.veth.pair = %s\n", i, card->name, i,
		        link);
		fprintf(out, "lxc.net.%u.link = %s\nlxc.net.%u.hwaddr = %s\n", i, card->bridge, i,
		        card->mac);
	}
	int code = limits_write(d, cgroup, out);
	if (fclose(out) != 0 && code == VIRT_DONE)
		return fail_errno(VIRT_REFUSED, "write", run_path(container->uuid, "/config"));
	return code;
}
