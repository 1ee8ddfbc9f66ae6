/*
 * main.c: essaim-copy forward PATH
 */
#include <stdio.h>
#include <string.h>

#include "node/hand/copy/channel.h"

int main(int argc, char **argv)
{
	struct error error = {
	    "usage: essaim-copy WORD ...: a helper of essaim-hand, see essaim-hand(8)"};
	if (argc == 3 && strcmp(argv[1], "forward") == 0 &&
	    channel_forward_to(argv[2], &error) == 0)
		return 0;
	fprintf(stderr, "%s\n", error.text);
	return 1;
}
