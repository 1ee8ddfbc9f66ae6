/* What essaim-drbd accepts as a resource survives a round trip and cannot escape from quotes. */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "actions/drbd/drbd_call.h"

static void check_row(const struct drbd_row *row)
{
	static struct command_line command;
	const char *const texts[] = {row->name,
	                             row->secret,
	                             row->copies[0].address,
	                             row->copies[0].backing,
	                             row->copies[1].address,
	                             row->copies[1].backing};
	struct drbd_row again;
	int side;
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		if (strpbrk(texts[i], "\"\\;{}# \n") != NULL)
			abort();
	}
	command.input_size = 0;
	drbd_call_add(&command, row, 1);
	struct bytes line = {(const uint8_t *)command.input, command.input_size};
	if (!drbd_call_take(&line, &again, &side) || side != 1 || line.size != 0 ||
	    strcmp(again.name, row->name) != 0 || again.size != row->size)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char text[2 * IP_NETWORK_TEXT_MAX] = "";
	struct bytes input = {data, size};
	struct ip_network network;
	struct drbd_row row;
	int side;
	if (size > 0 && size < sizeof text)
		memcpy(text, data, size);
	if (ip_network_parse(text, &network) && !ip_network_contains(&network, &network.address))
		abort();
	if (drbd_row_decode(input, &row))
		check_row(&row);
	while (drbd_call_take(&input, &row, &side))
		check_row(&row);
	return 0;
}
