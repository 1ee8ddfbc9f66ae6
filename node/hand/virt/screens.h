/*
 * screens.h: a guest's VNC or SPICE server may be tied to an address of one host, or to a fixed
 * port. libvirt finds that out only when it starts QEMU on the other host.
 */
#ifndef ESSAIM_VIRT_SCREENS_H
#define ESSAIM_VIRT_SCREENS_H

#include <jansson.h>

#define SCREEN_OBSTACLE_SIZE 160

/* A new array of [ADDRESS, PORT] for that domain XML. The port is 0 if libvirt chooses it. */
json_t *screens_list(const char *xml);
/* Could they listen on this host? If not, the obstacle is written. */
bool screens_can_listen(const json_t *screens, bool with_ports,
                        char out_obstacle[SCREEN_OBSTACLE_SIZE]);
/* The same for a definition. VIRT_REFUSED: the reason is printed. */
int screens_check_definition(const char *xml, const char *machine, bool with_ports);

#endif
