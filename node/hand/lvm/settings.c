/*
 * settings.c: builds lvm's --config, with a filter that only adds to the administrator's.
 *
 * A device must pass both `filter` and `global_filter`. Within a filter LVM tries each name of the
 * device, and one accepted name outweighs all rejected ones. With a devices file LVM ignores both.
 *
 *     one filter is unset   our rejects go there; one name per device is enough
 *     both are set          our rejects precede global_filter's rules and list every name
 *     a devices file        it is restated as `filter`, and our rejects are global_filter
 *
 * Sources: lvm.conf(5), lvmdevices(8).
 */
#include <ctype.h>
#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/lvm/lvm_helper.h"

/*
 * The settings that shape the output we parse. From 2.03.26 on, LVM moves the warnings of a JSON
 * report from stderr into the report unless report_command_log is 0.
 */
static const char output_settings[] =
    "log/report_command_log=0 log/verbose=0 log/silent=0 log/command_names=0 "
    "report/output_format=\"basic\" report/compact_output=0 report/compact_output_cols=\"\" "
    "report/binary_values_as_numeric=0 report/list_item_separator=\",\" report/prefixes=0 "
    "report/columns_as_rows=0 report/buffered=1 report/two_word_unknown_device=0";

#define ENDING_MIN 4 /* characters; unlikely to match a device that appears meanwhile */
#define ACCEPT_ALL "\"a|.*|\""

/* Values as lvmconfig prints them; lists are without their brackets. */
struct device_settings {
	const char *filter, *global_filter, *use_devicesfile, *devicesfile;
};

static const char *next_value(char **rest, const char *key)
{
	size_t key_size = strlen(key);
	for (char *line; (line = strsep(rest, "\n")) != NULL;) {
		if (strncmp(line, key, key_size) != 0 || line[key_size] != '=')
			continue;
		char *value = line + key_size + 1;
		if (value[0] != '[')
			return value;
		value[strlen(value) - 1] = '\0';
		return value + 1;
	}
	refuse("'lvmconfig' does not report devices/%s", key);
}

static bool uses_devices_file(const struct device_settings *settings)
{
	char name[256], path[PATH_MAX];
	if (strcmp(settings->use_devicesfile, "0") == 0 ||
	    sscanf(settings->devicesfile, "\"%255[^\"]", name) != 1)
		return false;
	snprintf(path, sizeof path, "/etc/lvm/devices/%s", name);
	return access(path, F_OK) == 0;
}

/* A character that would need escaping in both the configuration and the pattern becomes a
 * wildcard. */
static void put_pattern(FILE *out, const char *path)
{
	for (; *path != '\0'; path++) {
		if (*path == '.' || *path == '+')
			fprintf(out, "[%c]", *path);
		else
			fputc(isalnum((unsigned char)*path) || strchr("/_-:@=,", *path) != NULL
			          ? *path
			          : '.',
			      out);
	}
}

struct device_name {
	char *path;
	bool link, hidden;
};

static size_t list_block_devices(const struct hidden_devices *hidden, bool with_links,
                                 struct device_name **out)
{
	char root[] = "/dev";
	struct stat file;
	size_t count = 0;
	FTS *tree = allocated(
	    fts_open((char *[]){root, NULL}, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL));
	*out = NULL;
	for (const FTSENT *entry; (entry = fts_read(tree)) != NULL;) {
		const char *path = entry->fts_path;
		bool link = entry->fts_info == FTS_SL;
		if ((link && !with_links) || stat(path, &file) < 0 || !S_ISBLK(file.st_mode))
			continue;
		*out = allocated(reallocarray(*out, count + 1, sizeof **out));
		(*out)[count++] = (struct device_name){allocated(strdup(path)), link,
		                                       hidden_devices_have(hidden, path)};
	}
	fts_close(tree);
	return count;
}

static bool ends_with(const char *path, const char *ending)
{
	size_t size = strlen(path), ending_size = strlen(ending);
	return size >= ending_size && strcmp(path + size - ending_size, ending) == 0;
}

/* The shortest ending of `path` that no name of a visible device has. */
static const char *distinct_ending(const char *path, const struct device_name *names, size_t count)
{
	const char *ending = path + strlen(path) - ENDING_MIN;
	for (size_t i = 0; i < count; i++) {
		while (ending > path && !names[i].hidden && ends_with(names[i].path, ending))
			ending--;
	}
	return ending;
}

/*
 * LVM's matcher needs memory quadratic in the length of its rules: udev's links to the devices of
 * 256 resources, written out, take gigabytes. So there is one rule, and links go by their endings.
 */
static void put_rejects(FILE *out, const struct hidden_devices *hidden, bool with_links)
{
	struct device_name *names;
	size_t count = list_block_devices(hidden, with_links, &names);
	fputs("\"r#(^/dev/(null", out); /* The list of alternatives must not be empty. */
	for (size_t i = 0; i < count; i++) {
		if (names[i].hidden && !names[i].link) {
			fputc('|', out);
			put_pattern(out, names[i].path + strlen("/dev/"));
		}
	}
	fputc(')', out);
	for (size_t i = 0; i < count; i++) {
		if (names[i].hidden && names[i].link) {
			fputc('|', out);
			put_pattern(out, distinct_ending(names[i].path, names, count));
		}
	}
	fputs(")$#\"", out);
	for (size_t i = 0; i < count; i++)
		free(names[i].path);
	free(names);
}

static void put_devices_file(FILE *out, const char *lvm)
{
	char path[512];
	char *text =
	    tool_output((const char *[]){lvm, "lvmdevices", "--config", output_settings, NULL});
	fputs(" devices/use_devicesfile=0 devices/filter=[", out);
	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;) {
		if (strstr(line, " IDTYPE=") == NULL || sscanf(line, " Device %511s", path) != 1)
			continue;
		fputs("\"a|^", out);
		put_pattern(out, path);
		fputs("$|\",", out);
	}
	fputs("\"r|.*|\"]", out);
	free(text);
}

static void put_filters(FILE *out, const char *lvm, const struct hidden_devices *hidden)
{
	struct device_settings settings;
	char *text = tool_output((const char *[]){
	    lvm, "lvmconfig", "--typeconfig", "full", "devices/filter", "devices/global_filter",
	    "devices/use_devicesfile", "devices/devicesfile", NULL});
	char *rest = text;
	settings.filter = next_value(&rest, "filter");
	settings.global_filter = next_value(&rest, "global_filter");
	settings.use_devicesfile = next_value(&rest, "use_devicesfile");
	settings.devicesfile = next_value(&rest, "devicesfile");

	bool devices_file = uses_devices_file(&settings);
	bool global_set = !devices_file && strcmp(settings.global_filter, ACCEPT_ALL) != 0;
	bool both_set = global_set && strcmp(settings.filter, ACCEPT_ALL) != 0;
	if (devices_file)
		put_devices_file(out, lvm);
	fprintf(out, " devices/%s=[", global_set && !both_set ? "filter" : "global_filter");
	put_rejects(out, hidden, both_set);
	if (both_set)
		fprintf(out, ",%s", settings.global_filter);
	fputc(']', out);
	free(text);
}

char *lvm_settings(const char *lvm, const struct hidden_devices *hidden)
{
	char *text = NULL;
	size_t size;
	FILE *out = allocated(open_memstream(&text, &size));
	fputs(output_settings, out);
	if (hidden->count > 0)
		put_filters(out, lvm, hidden);
	if (ferror(out) || fclose(out) != 0)
		refuse("out of memory");
	return text;
}
