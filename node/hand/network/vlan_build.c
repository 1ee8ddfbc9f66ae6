#include "node/hand/network/vlan_build.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/common/child.h"
#include "node/hand/virt/host.h"
#include "node/net/host_links.h"

#define LOCK_FILE "/run/essaim-vlan.lock"
#define HIGHEST_ADDRESS "fe:ff:ff:ff:ff:ff"
#define NUMBER_SIZE 12
#define RUN(b, ...) run(b, (const char *const[]){__VA_ARGS__, NULL})
#define SET(b, ...) RUN(b, "ip", "link", "set", "dev", __VA_ARGS__)

/* After the first failure, nothing more is run. */
struct build {
	struct vlan vlan;
	struct host_links links; /* read again after each change */
	struct host_link uplink;
	char bridge[LINK_NAME_SIZE], trunk[LINK_NAME_SIZE], port[LINK_NAME_SIZE];
	char id[NUMBER_SIZE], mtu[NUMBER_SIZE], group[NUMBER_SIZE];
	int code;
};

static void read_links(struct build *b)
{
	struct step_why why;
	int status = host_links_read(b->vlan.id, &b->links);
	if (status < 0)
		b->code =
		    virt_fail(VIRT_REFUSED, "cannot list the host's links: %s", strerror(-status));
	else if (!vlan_can_be_built(&b->links, &b->vlan, &why))
		b->code = virt_fail(VIRT_REFUSED, "%s", why.text);
}

static void run(struct build *b, const char *const *words)
{
	char said[256] = "";
	if (b->code != VIRT_DONE)
		return;
	int errors = memfd_create("errors", MFD_CLOEXEC);
	int status = child_wait(child_start(words, CHILD_FILES(-1, -1, errors)));
	if (pread(errors, said, sizeof said - 1, 0) <= 0)
		say(said, sizeof said, "exit code %d", status);
	close(errors);
	if (status == 0)
		read_links(b);
	else
		b->code =
		    virt_fail(VIRT_REFUSED,
		              "cannot build VLAN %s on '%s': '%s %s %s' failed for %s: %.*s\t%s",
		              b->id, b->uplink.name, words[0], words[1], words[2], words[4],
		              (int)strcspn(said, "\n"), said,
		              status == CHILD_NOT_RUN ? "apt install iproute2" : "ip -d link show");
}

/* Zeroed if it is missing. */
static struct host_link present(const struct build *b, const char *name)
{
	const struct host_link *link = link_named(&b->links, name);
	return link != NULL ? *link : (struct host_link){0};
}

static void bring_up(struct build *b, const char *name)
{
	if (present(b, name).mtu != b->uplink.mtu)
		SET(b, name, "mtu", b->mtu);
	if (present(b, name).link_local)
		SET(b, name, "addrgenmode", "none");
	if (!present(b, name).up)
		SET(b, name, "up");
}

static void add_tagged(struct build *b, const char *name)
{
	if (present(b, name).membership != VLAN_TAGGED)
		RUN(b, "bridge", "vlan", "add", "dev", name, "vid", b->id);
}

/* Multicast snooping is left to the uplink and the switches. */
static void build_bridge(struct build *b)
{
	if (present(b, b->bridge).index == 0)
		RUN(b, "ip", "link", "add", "name", b->bridge, "group", b->group, "type", "bridge",
		    "vlan_filtering", "1", "vlan_default_pvid", b->id, "mcast_snooping", "0");
	if (!present(b, b->bridge).filters)
		SET(b, b->bridge, "type", "bridge", "vlan_filtering", "1");
	if (present(b, b->bridge).membership != VLAN_ABSENT)
		RUN(b, "bridge", "vlan", "del", "dev", b->bridge, "vid", b->id, "self");
	bring_up(b, b->bridge);
}

static void build_trunk(struct build *b)
{
	bool paired = b->uplink.kind == LINK_BRIDGE;
	struct host_link old = present(b, b->trunk);
	/* The uplink's name can have passed to another link. */
	if (old.ours && old.parent != (paired ? present(b, b->port) : b->uplink).index)
		RUN(b, "ip", "link", "delete", "dev", b->trunk);
	if (present(b, b->trunk).index == 0 && paired)
		RUN(b, "ip", "link", "add", "name", b->trunk, "group", b->group, "type", "veth",
		    "peer", "name", b->port, "group", b->group, "address", HIGHEST_ADDRESS);
	else if (present(b, b->trunk).index == 0)
		RUN(b, "ip", "link", "add", "name", b->trunk, "group", b->group, "link",
		    b->uplink.name, "type", "vlan", "id", b->id);
	if (present(b, b->trunk).master != present(b, b->bridge).index)
		SET(b, b->trunk, "down", "mtu", b->mtu, "master", b->bridge);
	if (paired)
		add_tagged(b, b->trunk);
	bring_up(b, b->trunk);
}

/* A bridge takes the lowest address and the smallest MTU of its ports. Ours changes neither. */
static void join_uplink(struct build *b)
{
	static const uint8_t unset[LINK_ADDRESS_SIZE];
	char address[] = HIGHEST_ADDRESS;
	const uint8_t *own = b->uplink.address;
	bool has_ports = false;
	for (size_t i = 0; i < b->links.count; i++)
		has_ports = has_ports || b->links.list[i].master == b->uplink.index;
	if (!has_ports && memcmp(own, unset, sizeof unset) != 0)
		say(address, sizeof address, "%02x:%02x:%02x:%02x:%02x:%02x", own[0], own[1],
		    own[2], own[3], own[4], own[5]);
	if (present(b, b->port).master != b->uplink.index)
		SET(b, b->port, "down", "address", address, "mtu", b->mtu, "master",
		    b->uplink.name);
	if (b->uplink.filters)
		add_tagged(b, b->port);
	bring_up(b, b->port);
}

/* If one of them has the VLAN, the administrator has chosen its way. */
static void open_outer_ports(struct build *b)
{
	if (uplink_outer_port(&b->links, b->uplink.index, true) != NULL)
		return;
	for (size_t left = b->links.count;
	     left > 0 && uplink_outer_port(&b->links, b->uplink.index, false) != NULL; left--) {
		struct host_link port = *uplink_outer_port(&b->links, b->uplink.index, false);
		add_tagged(b, port.name);
	}
}

static void build(struct build *b)
{
	read_links(b);
	if (b->code != VIRT_DONE)
		return;
	b->uplink = *uplink_of(&b->links, &b->vlan);
	vlan_link_name(&b->vlan, VLAN_BRIDGE, b->bridge);
	vlan_link_name(&b->vlan, VLAN_TRUNK, b->trunk);
	vlan_link_name(&b->vlan, VLAN_UPLINK_PORT, b->port);
	say(b->id, sizeof b->id, "%u", b->vlan.id);
	say(b->mtu, sizeof b->mtu, "%u", b->uplink.mtu);
	say(b->group, sizeof b->group, "%d", VLAN_LINK_GROUP);
	build_bridge(b);
	build_trunk(b);
	if (b->uplink.kind == LINK_BRIDGE)
		join_uplink(b);
	if (b->uplink.filters)
		open_outer_ports(b);
}

int vlan_build(const char *bridge)
{
	struct build b = {.code = VIRT_DONE};
	if (!vlan_of_bridge(bridge, &b.vlan))
		return VIRT_DONE;
	int lock = open(LOCK_FILE, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
	if (lock < 0 || flock(lock, LOCK_EX) < 0)
		b.code = virt_fail(VIRT_REFUSED, "cannot lock " LOCK_FILE ": %s", strerror(errno));
	else
		build(&b);
	if (lock >= 0)
		close(lock);
	free(b.links.list);
	return b.code;
}

static void build_need(void *context, const struct written_need *written)
{
	int *code = context;
	if (*code == VIRT_DONE && written->need.kind == NEED_BRIDGE)
		*code = vlan_build(written->need.source);
}

int vlan_build_for_machine(const char *xml)
{
	int code = VIRT_DONE;
	vm_needs_walk((struct bytes){(const uint8_t *)xml, strlen(xml)}, build_need, &code);
	return code;
}

static void describe_card(json_t *card)
{
	struct host_links links = {0};
	struct vlan vlan;
	const char *source = json_string_value(json_object_get(card, "source"));
	if (source == NULL || !vlan_of_bridge(source, &vlan))
		return;
	const struct host_link *uplink =
	    host_links_read(0, &links) == 0 ? uplink_of(&links, &vlan) : NULL;
	json_object_set_new(card, "source",
	                    json_string(uplink != NULL ? uplink->name : vlan.label));
	json_object_set_new(card, "vlan", json_integer(vlan.id));
	free(links.list);
}

void vlan_describe_cards(json_t *cards)
{
	for (size_t i = 0; i < json_array_size(cards); i++)
		describe_card(json_array_get(cards, i));
}
