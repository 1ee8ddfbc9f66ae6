/*
 * configuration.c: recognizes the encoding and the format of a text file by its contents.
 */
#include <ctype.h>
#include <iconv.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/import/guest.h"

#define ENCODING_SIZE 32

/* NULL if it is not UTF-16. Every format begins with ASCII. */
static const char *wide_encoding(struct bytes in)
{
	if (in.size < 4)
		return NULL;
	const uint8_t *b = in.data;
	if ((b[0] == 0xff && b[1] == 0xfe) || (b[0] != 0 && b[1] == 0 && b[2] != 0 && b[3] == 0))
		return "UTF-16LE";
	if ((b[0] == 0xfe && b[1] == 0xff) || (b[0] == 0 && b[1] != 0 && b[2] == 0 && b[3] != 0))
		return "UTF-16BE";
	return NULL;
}

bool looks_like_text(struct bytes head)
{
	const char *wide = wide_encoding(head);
	size_t step = wide == NULL ? 1 : 2, low = same_word(wide, "UTF-16BE");
	for (size_t i = 0; i + step <= head.size; i += step) {
		uint8_t c = head.data[i + low];
		if (c < ' ' && !isspace(c) && c != 0x1a &&
		    (step == 1 || head.data[i + 1 - low] == 0))
			return false;
	}
	return true;
}

/* NULL if it is not valid in that encoding. */
static char *convert(struct reader *r, struct bytes in, const char *encoding)
{
	iconv_t converter = iconv_open("UTF-8", encoding);
	if ((intptr_t)converter == -1)
		return NULL;
	size_t left = in.size, room = 4 * in.size + 1;
	char *from = reader_copy(r, (const char *)in.data, in.size), *all = malloc(room), *to = all;
	bool done = all != NULL && iconv(converter, &from, &left, &to, &room) != (size_t)-1;
	json_t *valid = done ? json_stringn(all, (size_t)(to - all)) : NULL;
	char *text = valid != NULL ? reader_copy(r, all, (size_t)(to - all)) : NULL;
	json_decref(valid);
	free(all);
	iconv_close(converter);
	return text;
}

/* VMX files and XML name their encoding in the same way. */
static char *convert_legacy(struct reader *r, struct bytes in)
{
	char named[ENCODING_SIZE];
	const char *key = strcasestr(reader_copy(r, (const char *)in.data, in.size), "encoding");
	char *text = key != NULL && sscanf(key + strlen("encoding"), " = %*1[\"']%31[-_A-Za-z0-9]",
	                                   named) == 1
	                 ? convert(r, in, named)
	                 : NULL;
	if (text == NULL)
		text = convert(r, in, "WINDOWS-1252");
	return text != NULL ? text : convert(r, in, "ISO-8859-1");
}

static char *decode(struct reader *r, struct bytes in)
{
	static const char mark[] = "\xef\xbb\xbf";
	const char *wide = wide_encoding(in);
	char *text = convert(r, in, wide != NULL ? wide : "UTF-8");
	if (text == NULL && wide == NULL)
		text = convert_legacy(r, in);
	if (text == NULL)
		return NULL;
	while (strncmp(text, mark, sizeof mark - 1) == 0)
		text += sizeof mark - 1;
	text[strcspn(text, "\x1a")] = '\0'; /* DOS marks the end of a file with Ctrl-Z. */
	return text;
}

static char first_separator(struct reader *r, const char *text, const char **out_line)
{
	char *rest = reader_copy(r, text, strlen(text));
	for (const char *line; (line = next_line(&rest)) != NULL;) {
		*out_line = line;
		if (line[0] == '\0' || line[0] == '#')
			continue;
		const char *at = line + strcspn(line, ":=");
		/* "scsi0:0.present = ..." is VMX, and "scsi0: a,b=c" is Proxmox. */
		size_t key = strspn(at, ":0123456789");
		if (at[0] == ':' && key > 1 && at[key] == '.' &&
		    isalpha((unsigned char)at[key + 1]))
			return '=';
		return at[0];
	}
	return '\0';
}

static bool is_storage_section(const char *line)
{
	static const char *const types[] = {
	    "dir:",   "lvm:", "lvmthin:", "nfs:",   "cifs:",        "zfspool:",
	    "zfs:",   "rbd:", "cephfs:",  "iscsi:", "iscsidirect:", "glusterfs:",
	    "btrfs:", "pbs:", "drbd:",    "esxi:"};
	for (size_t i = 0; i < COUNT_OF(types); i++) {
		if (begins_with(line, types[i]))
			return true;
	}
	return false;
}

static bool is_openvz(const char *text)
{
	return strcasestr(text, "physpages") != NULL || strcasestr(text, "vmguarpages") != NULL ||
	       strcasestr(text, "ostemplate") != NULL;
}

static void read_proxmox_guest(struct reader *r, char *text, const char *file)
{
	read_proxmox(r, text, file);
	read_labels(r);
	read_host_devices(r);
}

void read_configuration(struct reader *r, struct bytes contents, const char *file)
{
	if (contents.size > CONFIGURATION_MAX) {
		reader_refuse(r, "its configuration is larger than the limit of 1 MiB");
		return;
	}
	char *text = contents.size > 0 && looks_like_text(contents) ? decode(r, contents) : NULL;
	if (text == NULL) {
		reader_refuse(r, "its configuration is %s",
		              contents.size == 0 ? "empty" : "damaged, or is not text");
		return;
	}
	const char *line = "";
	char separator = first_separator(r, text, &line);
	if (line[0] == '<')
		read_ovf(r, text + strspn(text, " \t\r\n"));
	else if (is_storage_section(line))
		read_storages(r, text);
	else if (separator == ':')
		read_proxmox_guest(r, text, file);
	else if (separator == '=' && !is_openvz(text))
		read_vmx(r, text, file);
	else if (separator == '=')
		read_openvz(r, text, file);
	else
		reader_refuse(r, "it is not a configuration of Proxmox, OpenVZ or VMware, an "
		                 "archive or a disk image");
}

/* A line is "SHA256(NAME)= HEX", perhaps with other blanks. The length tells the algorithm. */
json_t *read_manifest_sums(struct reader *r, struct bytes contents)
{
	json_t *sums = json_object();
	char *text = looks_like_text(contents) ? decode(r, contents) : NULL;
	if (text == NULL)
		reader_refuse(r, "its manifest is damaged");
	for (char *line; (line = next_line(&text)) != NULL;) {
		char *name = strchr(line, '('), *end = strrchr(line, ')');
		const char *sum = end == NULL ? "" : end + 1 + strspn(end + 1, " \t=");
		size_t size = strspn(sum, "0123456789abcdefABCDEF");
		if (name != NULL && name < end && sum[size] == '\0' &&
		    (size == 40 || size == 64 || size == 128)) {
			*end = '\0';
			put_text(sums, base_name(name + 1), sum);
		} else if (line[0] != '\0') {
			reader_refuse(r,
			              "its manifest has a line without a SHA-1, SHA-256 or SHA-512 "
			              "checksum: '%.60s'",
			              line);
		}
	}
	return sums;
}

void read_bare_image(struct reader *r, const char *file)
{
	const char *name = base_name(file), *dot = strrchr(name, '.');
	put_text(r->guest, "format", "image");
	put_text(
	    r->guest, "name",
	    reader_copy(r, name, dot == NULL || dot == name ? strlen(name) : (size_t)(dot - name)));
	put_number(r->guest, "memory_mib", 1024);
	json_t *disk = guest_add(r->guest, "disks", "sata0");
	put_text(disk, "bus", "sata");
	put_number(disk, "unit", 0);
	put_text(disk, "source", name);
	json_array_append_new(json_member(r->guest, "boot_order"), json_string("sata0"));
	guest_change(r->guest, "an image describes no hardware, so the machine gets 1 CPU, 1 GiB, "
	                       "BIOS, SATA and no network card: essaim vm set, essaim vm attach");
}
