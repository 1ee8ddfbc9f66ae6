/*
 * hotplug.c: gives a running container a network card, or takes one away. A card is known by the
 * host's end of its veth pair, which the guest cannot rename or hide.
 */
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/stat.h>

#include "node/hand/lxc/lxc.h"
#include "node/hand/network/vlan_build.h"

/* Each boot has a new cgroup, and the kernel does not reuse a cgroup's inode number. */
void card_link_name(const char *cgroup, const struct container_card *card, char out[IF_NAMESIZE])
{
	struct stat folder = {0};
	stat(cgroup, &folder);
	say(out, IF_NAMESIZE, "veth%xi%s", (uint32_t)folder.st_ino, card->name + strlen("eth"));
}

/* False: it has not booted. */
static bool find_link(const char *uuid, const struct container_card *card, char out[IF_NAMESIZE])
{
	struct run_record record;
	if (!run_record_read(uuid, &record))
		return false;
	card_link_name(record.cgroup, card, out);
	return true;
}

bool card_is_plugged(const char *uuid, const struct container_card *card)
{
	char link[IF_NAMESIZE];
	return find_link(uuid, card, link) && if_nametoindex(link) != 0;
}

/* NULL if the definition lacks it. */
static const struct container_card *load_card(const char *uuid, const char *mac)
{
	static struct container container; /* too large for the stack */
	return container_load(uuid, &container) == VIRT_DONE ? card_find(&container.definition, mac)
	                                                     : NULL;
}

static int run_ip(const char *const *words)
{
	char said[512];
	return tool_run(words, said, sizeof said) == 0
	           ? VIRT_DONE
	           : virt_fail(VIRT_REFUSED, "cannot change its network cards: %s", said);
}

/* A bridge takes the lowest address and the smallest MTU of its ports. This port changes neither.
 */
static int create_pair(const struct container_card *card, const char *link, pid_t init)
{
	char path[PATH_MAX], mtu[16], pid[16], address[sizeof card->mac];
	if (vlan_build(card->bridge) != VIRT_DONE)
		return VIRT_REFUSED;
	say(path, sizeof path, "/sys/class/net/%s/mtu", card->bridge);
	if (!file_read(path, mtu, sizeof mtu))
		return fail_errno(VIRT_REFUSED, "read", path);
	mtu[strcspn(mtu, "\n")] = '\0';
	say(pid, sizeof pid, "%d", (int)init);
	say(address, sizeof address, "fe%s", card->mac + 2);
	return run_ip(WORDS("ip", "link", "add", "name", link, "address", address, "mtu", mtu,
	                    "master", card->bridge, "up", "type", "veth", "peer", "name",
	                    card->name, "address", card->mac, "mtu", mtu, "netns", pid));
}

int card_plug(const char *uuid, const char *mac)
{
	char link[IF_NAMESIZE], path[64], ignored[1];
	const struct container_card *card = load_card(uuid, mac);
	if (card == NULL)
		return virt_fail(VIRT_REFUSED,
		                 "the card was removed from its definition meanwhile");
	pid_t init = run_init(uuid);
	if (init <= 0 || !find_link(uuid, card, link))
		return virt_fail(VIRT_REFUSED, "it is just starting or stopping: try again");
	int code = if_nametoindex(link) != 0 ? VIRT_DONE : create_pair(card, link, init);
	say(path, sizeof path, "/proc/%d/ns/net", (int)init);
	/* The guest may already have renamed it, and then sets it up itself. */
	if (code == VIRT_DONE && setns(open(path, O_RDONLY | O_CLOEXEC), CLONE_NEWNET) == 0)
		tool_run(WORDS("ip", "link", "set", "dev", card->name, "up"), ignored,
		         sizeof ignored);
	return code;
}

int card_unplug(const char *uuid, const char *mac)
{
	char link[IF_NAMESIZE];
	const struct container_card *card = load_card(uuid, mac);
	return card != NULL && find_link(uuid, card, link) && if_nametoindex(link) != 0
	           ? run_ip(WORDS("ip", "link", "delete", "dev", link))
	           : VIRT_DONE;
}
