#include "node/hand/virt/screens.h"

#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "node/hand/virt/virt.h"
#include "node/hand/virt/xpath.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define SCREEN "/domain/devices/graphics[listen/@type='address'][%d]"
#define DEFAULT_ADDRESS "127.0.0.1" /* libvirt's, unless qemu.conf has another */

json_t *screens_list(const char *xml)
{
	json_t *screens = json_array();
	xmlDocPtr document = xpath_parse(xml);
	for (int i = 1; xpath(document, SCREEN, i).found; i++) {
		struct xpath_value address = xpath(document, SCREEN "/listen/@address", i);
		long port =
		    strtol(xpath(document, SCREEN "[@autoport='no']/@port", i).text, NULL, 10);
		json_array_append_new(
		    screens, json_pack("[s, i]", address.found ? address.text : DEFAULT_ADDRESS,
		                       port > 0 && port <= UINT16_MAX ? (int)port : 0));
	}
	xmlFreeDoc(document);
	return screens;
}

/* Returns the errno of binding there, or 0. A host name is not resolved, and passes. */
static int try_to_bind(const char *address, int port)
{
	const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
	                               .ai_socktype = SOCK_STREAM};
	const int on = 1;
	struct addrinfo *found = NULL;
	char service[16];
	say(service, sizeof service, "%d", port);
	if (getaddrinfo(address, service, &hints, &found) != 0)
		return 0;
	int error = 0, fd = socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd >= 0) {
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on); /* as QEMU does */
		error = bind(fd, found->ai_addr, found->ai_addrlen) < 0 ? errno : 0;
		close(fd);
	}
	freeaddrinfo(found);
	return error;
}

bool screens_can_listen(const json_t *screens, bool with_ports,
                        char out_obstacle[SCREEN_OBSTACLE_SIZE])
{
	for (size_t i = 0; i < json_array_size(screens); i++) {
		const char *address = "";
		int port = 0;
		json_unpack(json_array_get(screens, i), "[s, i]", &address, &port);
		int error = try_to_bind(address, with_ports ? port : 0);
		if (error == EADDRNOTAVAIL)
			say(out_obstacle, SCREEN_OBSTACLE_SIZE,
			    "its screen listens on %s, which is not an address of the new host",
			    address);
		else if (error == EADDRINUSE)
			say(out_obstacle, SCREEN_OBSTACLE_SIZE,
			    "its screen has the fixed port %d, which is taken on the new host",
			    port);
		else
			continue;
		return false;
	}
	return true;
}

int screens_check_definition(const char *xml, const char *machine, bool with_ports)
{
	char obstacle[SCREEN_OBSTACLE_SIZE];
	json_t *screens = screens_list(xml);
	bool possible = screens_can_listen(screens, with_ports, obstacle);
	json_decref(screens);
	return possible ? VIRT_DONE
	                : virt_fail(VIRT_REFUSED, "%s\ton its host: virsh edit %s", obstacle,
	                            SHELL_WORD(machine));
}
