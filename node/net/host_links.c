#include "node/net/host_links.h"

#include <errno.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/if_bridge.h>
#include <linux/rtnetlink.h>

#define DATAGRAM_SIZE 65536 /* A port with 4,094 separate VLANs needs half of it. */
#define ATTEMPTS 20         /* A dump is incomplete if a link comes or goes meanwhile. */

/* ---- attributes ---- */

/* Consumes `rest` up to the next attribute of that type. Empty if there is none. */
static struct bytes next_attribute(struct bytes *rest, unsigned type)
{
	struct rtattr head;
	while (rest->size >= sizeof head) {
		memcpy(&head, rest->data, sizeof head);
		size_t size = RTA_ALIGN(head.rta_len);
		if (head.rta_len < sizeof head || size > rest->size)
			break;
		struct bytes value = {rest->data + sizeof head, head.rta_len - sizeof head};
		*rest = (struct bytes){rest->data + size, rest->size - size};
		if ((unsigned)(head.rta_type & NLA_TYPE_MASK) == type)
			return value;
	}
	return (struct bytes){NULL, 0};
}

static struct bytes attribute(struct bytes all, unsigned type)
{
	return next_attribute(&all, type);
}

/* Leaves `out` as it is if the value is missing or too large. */
static bool copy_value(struct bytes value, void *out, size_t size)
{
	if (value.size == 0 || value.size > size)
		return false;
	memcpy(out, value.data, value.size);
	return true;
}

#define READ(all, type, field) copy_value(attribute(all, type), &(field), sizeof(field))

/* ---- links ---- */

static enum link_kind kind_of(struct bytes info)
{
	static const struct {
		const char *name;
		enum link_kind kind;
	} kinds[] = {{"", LINK_ETHERNET},
	             {"bond", LINK_ETHERNET},
	             {"team", LINK_ETHERNET},
	             {"bridge", LINK_BRIDGE},
	             {"openvswitch", LINK_OPEN_VSWITCH},
	             {"vlan", LINK_VLAN},
	             {"veth", LINK_VETH},
	             {"tun", LINK_TAP}};
	char name[64] = "";
	READ(info, IFLA_INFO_KIND, name);
	for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
		if (strcmp(name, kinds[i].name) == 0)
			return kinds[i].kind;
	}
	return LINK_OTHER;
}

static void read_kind(struct bytes info, struct host_link *link)
{
	struct bytes data = attribute(info, IFLA_INFO_DATA);
	uint16_t protocol = 0, id = 0;
	uint8_t filters = 0;
	link->kind = kind_of(info);
	if (link->kind == LINK_BRIDGE) {
		READ(data, IFLA_BR_VLAN_FILTERING, filters);
		READ(data, IFLA_BR_VLAN_PROTOCOL, protocol);
		link->filters = filters != 0 && ntohs(protocol) == ETH_P_8021Q;
	} else if (link->kind == LINK_VLAN) {
		READ(data, IFLA_VLAN_ID, id);
		READ(data, IFLA_VLAN_PROTOCOL, protocol);
		link->vlan_id = id;
		if (ntohs(protocol) != ETH_P_8021Q)
			link->kind = LINK_OTHER;
	}
}

static int add_link(const struct ifinfomsg *head, struct bytes all, struct host_links *links)
{
	struct host_link link = {.index = (uint32_t)head->ifi_index,
	                         .up = head->ifi_flags & IFF_UP};
	uint32_t group = 0;
	uint8_t mode = IN6_ADDR_GEN_MODE_NONE;
	READ(all, IFLA_IFNAME, link.name);
	link.name[sizeof link.name - 1] = '\0';
	READ(all, IFLA_ADDRESS, link.address);
	READ(all, IFLA_MASTER, link.master);
	READ(all, IFLA_MTU, link.mtu);
	READ(all, IFLA_GROUP, group);
	READ(attribute(attribute(all, IFLA_AF_SPEC), AF_INET6), IFLA_INET6_ADDR_GEN_MODE, mode);
	if (attribute(all, IFLA_LINK_NETNSID).size == 0)
		READ(all, IFLA_LINK, link.parent);
	link.ours = group == VLAN_LINK_GROUP;
	link.link_local = mode != IN6_ADDR_GEN_MODE_NONE;
	if (head->ifi_type == ARPHRD_ETHER)
		read_kind(attribute(all, IFLA_LINKINFO), &link);
	struct host_link *list = reallocarray(links->list, links->count + 1, sizeof link);
	if (list == NULL)
		return -ENOMEM;
	links->list = list;
	list[links->count++] = link;
	return 0;
}

static enum vlan_membership membership_in(struct bytes ranges, unsigned id)
{
	struct bridge_vlan_info info = {0};
	unsigned first = 0;
	while (copy_value(next_attribute(&ranges, IFLA_BRIDGE_VLAN_INFO), &info, sizeof info)) {
		if (!(info.flags & BRIDGE_VLAN_INFO_RANGE_END))
			first = info.vid;
		if (first <= id && id <= info.vid)
			return info.flags & (BRIDGE_VLAN_INFO_PVID | BRIDGE_VLAN_INFO_UNTAGGED)
			           ? VLAN_NATIVE
			           : VLAN_TAGGED;
	}
	return VLAN_ABSENT;
}

/* ---- dumps: of the links if `vlan_id` is 0, and else of the bridges' ports ---- */

/* Returns 1 at the end of the dump, 0 or -errno. */
static int take_message(const struct nlmsghdr *message, unsigned vlan_id, struct host_links *links)
{
	if (message->nlmsg_flags & NLM_F_DUMP_INTR)
		return -EAGAIN;
	if (message->nlmsg_type == NLMSG_DONE || message->nlmsg_type == NLMSG_ERROR) {
		const int *error = (const void *)(message + 1);
		if (message->nlmsg_len < NLMSG_LENGTH(sizeof *error))
			return -EPROTO;
		return *error < 0 ? *error : 1;
	}
	const struct ifinfomsg *head = (const void *)(message + 1);
	if (message->nlmsg_len < NLMSG_LENGTH(sizeof *head))
		return -EPROTO;
	struct bytes all = {(const uint8_t *)(head + 1),
	                    message->nlmsg_len - NLMSG_LENGTH(sizeof *head)};
	if (vlan_id == 0)
		return add_link(head, all, links);
	/* Some drivers describe their card a second time, without VLANs. */
	for (size_t i = 0; i < links->count; i++) {
		struct host_link *link = &links->list[i];
		if (link->index == (uint32_t)head->ifi_index && link->membership == VLAN_ABSENT)
			link->membership = membership_in(attribute(all, IFLA_AF_SPEC), vlan_id);
	}
	return 0;
}

int host_links_parse(struct bytes datagram, unsigned vlan_id, struct host_links *links)
{
	int status = 0;
	for (size_t at = 0; status == 0 && at < datagram.size;) {
		const struct nlmsghdr *message = (const void *)(datagram.data + at);
		if (datagram.size - at < sizeof *message || message->nlmsg_len > datagram.size - at)
			return -EPROTO;
		status = take_message(message, vlan_id, links);
		at += NLMSG_ALIGN(message->nlmsg_len);
	}
	return status;
}

static int receive(int fd, unsigned vlan_id, struct host_links *links)
{
	alignas(struct nlmsghdr) uint8_t datagram[DATAGRAM_SIZE];
	ssize_t size = recv(fd, datagram, sizeof datagram, MSG_TRUNC);
	if (size < 0)
		return errno == EINTR ? 0 : -errno;
	return size > DATAGRAM_SIZE
	           ? -EMSGSIZE
	           : host_links_parse((struct bytes){datagram, (size_t)size}, vlan_id, links);
}

static int dump(unsigned vlan_id, struct host_links *links)
{
	struct {
		struct nlmsghdr message;
		struct ifinfomsg head;
		struct rtattr option;
		uint32_t mask;
	} request = {{.nlmsg_len = sizeof request,
	              .nlmsg_type = RTM_GETLINK,
	              .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
	             {.ifi_family = vlan_id == 0 ? AF_UNSPEC : AF_BRIDGE},
	             {RTA_LENGTH(sizeof request.mask), IFLA_EXT_MASK},
	             RTEXT_FILTER_SKIP_STATS | RTEXT_FILTER_BRVLAN_COMPRESSED};
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	if (fd < 0)
		return -errno;
	int status = send(fd, &request, sizeof request, 0) < 0 ? -errno : 0;
	while (status == 0)
		status = receive(fd, vlan_id, links);
	close(fd);
	return status < 0 ? status : 0;
}

int host_links_read(unsigned vlan_id, struct host_links *links)
{
	int status = -EAGAIN;
	for (int i = 0; status == -EAGAIN && i < ATTEMPTS; i++) {
		links->count = 0;
		status = dump(0, links);
		if (status == 0 && vlan_id != 0)
			status = dump(vlan_id, links);
	}
	return status;
}

bool host_can_build(const struct vlan *vlan, struct step_why *why)
{
	struct host_links links = {0};
	int status = host_links_read(0, &links);
	if (status < 0)
		verdict_why(why, STEP_FAILED, "cannot list the host's links: %s\tip link show",
		            strerror(-status));
	bool can = status == 0 && vlan_can_be_built(&links, vlan, why);
	free(links.list);
	return can;
}
