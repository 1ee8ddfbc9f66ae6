/*
 * main.c: the arguments of essaim-lxc (lxc.h).
 */
#include <string.h>

#include "node/hand/lxc/lxc.h"

static int perform(int argc, char **argv)
{
	char text[VM_UUID_TEXT];
	struct vm_uuid uuid;
	if (argc == 2 && strcmp(argv[1], "serve") == 0)
		return service_serve();
	const struct guest_word *word =
	    argc > 1 ? guest_word_find(argv[1], (uint32_t)argc - 2) : NULL;
	if (argc == 2 && strcmp(argv[1], "unmap") == 0) {
		rbd_devices_release("");
		return VIRT_DONE;
	}
	if (word != NULL && word->all_guests)
		return all_guests_perform(word, argv);
	if (word == NULL || argc < 3 || !vm_uuid_parse(argv[2], &uuid) || !vm_is_container(&uuid))
		return virt_fail(
		    VIRT_USAGE,
		    "usage: essaim-lxc WORD UUID: a helper of essaim-hand, see essaim-hand(8)");
	vm_uuid_text(&uuid, text);
	return container_perform(word, text, argv + 3);
}

int main(int argc, char **argv)
{
	signal(SIGPIPE, SIG_IGN);
	int code = perform(argc, argv);
	if (fflush(stdout) != 0 && code == VIRT_DONE)
		return virt_fail(VIRT_FAILED, "cannot write to standard output");
	return code;
}
