/*
 * report.c: tells people what was understood of a guest, what changes, and what is not used.
 */
#include <stdio.h>
#include <string.h>

#include "actions/engine/verb.h"
#include "node/hand/import/guest.h"
#include "proto/text/shell.h"

#define WIDTH 100

/* Names and keys come from the file, and must not break a line. */
static void write_plain(FILE *out, const char *before, const char *text)
{
	if (text == NULL || text[0] == '\0')
		return;
	fputs(before, out);
	for (; *text != '\0'; text++)
		fputc((unsigned char)*text < ' ' ? ' ' : *text, out);
}

static void write_devices(FILE *out, const char *title, const json_t *devices)
{
	char size[SIZE_SAID];
	for (size_t i = 0; i < json_array_size(devices); i++) {
		const json_t *device = json_array_get(devices, i);
		const char *path = json_text(device, "path");
		fprintf(out, "  %-8s %s", title, json_text(device, "device"));
		write_plain(out, ", ", json_text(device, "name"));
		write_plain(out, ", at ", json_text(device, "mount_point"));
		write_plain(out, ", ", json_text(device, "model"));
		write_plain(out, ", ", json_text(device, "mac"));
		write_plain(out, ", on ", json_text(device, "bridge"));
		if (json_member(device, "vlan") != NULL)
			fprintf(out, ", VLAN %d", (int)json_number(device, "vlan"));
		if (json_number(device, "size_bytes") > 0)
			fprintf(out, ", %s",
			        size_say((uint64_t)json_number(device, "size_bytes"), true, size));
		write_plain(out, json_truth(device, "in_place") ? ", stays in " : ", from ",
		            path[0] != '\0' ? path : json_text(device, "source"));
		fputs(json_is_false(json_member(device, "in_backups"))
		          ? ", not in Proxmox's backups\n"
		          : "\n",
		      out);
	}
}

static void write_words(FILE *out, const char *title, const json_t *words)
{
	size_t column = WIDTH;
	for (size_t i = 0; i < json_array_size(words); i++) {
		const char *word = json_string_value(json_array_get(words, i));
		bool wraps = column + strlen(word) >= WIDTH;
		if (wraps)
			column = (size_t)fprintf(out, "%s  %-8s", i > 0 ? ",\n" : "", title);
		write_plain(out, wraps ? " " : ", ", word);
		column += strlen(word) + 2;
	}
	if (json_array_size(words) > 0)
		fputc('\n', out);
}

static void write_line(FILE *out, const char *before, const char *text)
{
	write_plain(out, before, text);
	if (text[0] != '\0')
		fputc('\n', out);
}

static void write_data(FILE *out, const char *before, const json_t *list)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		write_plain(out, before, json_text(json_array_get(list, i), "device"));
		write_plain(out, ", ", json_text(json_array_get(list, i), "source"));
		fputc('\n', out);
	}
}

static void write_verdict(FILE *out, const json_t *guest)
{
	const json_t *item = NULL;
	const char *name = json_text(guest, "name")[0] != '\0' ? json_text(guest, "name") : "NAME";
	for (size_t i = 0; (item = json_array_get(json_member(guest, "losses"), i)) != NULL; i++)
		write_line(out,
		           same_word(json_text(item, "verdict"), "degraded") ? "  loss     "
		                                                             : "  fatal    ",
		           json_text(item, "text"));
	write_data(out, "  loss     the import leaves out the data of ",
	           json_member(guest, "data_left_out"));
	write_data(out, "  warning  no vzdump archive holds the data of ",
	           json_member(guest, "not_in_backups"));
	for (size_t i = 0; (item = json_array_get(json_member(guest, "host_devices"), i)) != NULL;
	     i++) {
		if (json_truth(guest, "attaches"))
			fputs("  attached", out);
		else
			write_plain(out, "  attach   essaim vm attach ", SHELL_WORD(name));
		write_plain(out, " --", json_text(item, "kind"));
		write_line(out, " ", SHELL_WORD(json_text(item, "value")));
	}
	write_line(out, "  verdict  ", json_text(guest, "verdict"));
}

static void write_guest(FILE *out, const json_t *guest)
{
	const json_t *changes = json_member(guest, "changes");
	fputs(json_text(guest, "kind"), out);
	write_plain(out, " ", json_text(guest, "name"));
	fprintf(out, " (%s): %d MiB, %d vCPU%s", json_text(guest, "format"),
	        (int)json_number(guest, "memory_mib"), (int)json_number(guest, "vcpus"),
	        json_number(guest, "vcpus") == 1 ? "" : "s");
	write_plain(out, ", ", json_text(guest, "cpu_model"));
	write_plain(out, ", ", json_text(guest, "firmware"));
	write_plain(out, ", ", json_text(guest, "machine"));
	fputs(json_truth(guest, "localtime") ? ", local time\n" : "\n", out);
	if (json_member(guest, "uuid") != NULL)
		fprintf(out, "  uuid     %s\n", json_text(guest, "uuid"));
	write_devices(out, "disk", json_member(guest, "disks"));
	write_devices(out, "cd", json_member(guest, "cd_drives"));
	write_devices(out, "state", json_member(guest, "firmware_state"));
	write_devices(out, "card", json_member(guest, "network_cards"));
	write_words(out, "boot", json_member(guest, "boot_order"));
	write_line(out, "  tags     ", json_text(guest, "tags"));
	if (json_member(guest, "order") != NULL)
		fprintf(out, "  order    %d\n", (int)json_number(guest, "order"));
	for (size_t i = 0; i < json_array_size(changes); i++)
		write_line(out, "  changed  ", json_string_value(json_array_get(changes, i)));
	write_words(out, "unused", json_member(guest, "unused"));
	write_verdict(out, guest);
}

char *guest_report(const json_t *guest)
{
	char *text = NULL;
	size_t size;
	json_t *storages = json_member(guest, "storages");
	FILE *out = open_memstream(&text, &size);
	if (out == NULL)
		return NULL;
	if (storages == NULL)
		write_guest(out, guest);
	for (void *at = json_object_iter(storages); at != NULL;
	     at = json_object_iter_next(storages, at)) {
		write_plain(out, "storage ", json_object_iter_key(at));
		write_plain(out, ": ", json_string_value(json_object_iter_value(at)));
		fputc('\n', out);
	}
	fclose(out);
	return text;
}
