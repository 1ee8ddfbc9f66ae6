#include "node/cli/add/add_package.h"
#include "node/cli/add/add_words.h"
#include "node/cli/local/input_file.h"
#include "node/cli/local/signal_cleanup.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CACHE "/var/cache/apt/archives"

/* The first line that a command prints; empty if it fails. */
static void first_line(const char *command, char *out, size_t size)
{
	FILE *in = popen(command, "re");
	if (in == NULL || fgets(out, (int)size, in) == NULL)
		*out = '\0';
	out[strcspn(out, "\n")] = '\0';
	if (in != NULL && pclose(in) != 0)
		*out = '\0';
}

static int read_whole(const char *path, struct package *out, struct error *error)
{
	FILE *in = fopen(path, "re");
	if (in == NULL)
		return error_set(error, -errno, "cannot read '%.200s': %s", path, strerror(errno));
	out->data = malloc(PACKAGE_SIZE_MAX + 1);
	if (out->data == NULL)
		abort();
	out->size = fread(out->data, 1, PACKAGE_SIZE_MAX + 1, in);
	int status = ferror(in) ? -EIO : 0;
	fclose(in);
	if (status != 0)
		return error_set(error, status, "cannot read '%.200s'", path);
	if (out->size > PACKAGE_SIZE_MAX)
		return error_set(error, -EFBIG, "'%.200s' is larger than 64 MiB, so it is not essaim", path);
	return 0;
}

/* What the package says of itself. */
static int read_control(const char *path, const char *readable, struct package *out, struct error *error)
{
	char command[4096 + 128], line[256], name[64] = "";
	strcpy(command, "2>/dev/null dpkg-deb -W --showformat='${Package} ${Version} ${Architecture}\\n' --");
	if (!quote_append(command, sizeof command, readable))
		return error_set(error, -ENAMETOOLONG, "the name '%.100s...' is too long", path);
	first_line(command, line, sizeof line);
	if (sscanf(line, "%63s %63s %31s", name, out->version, out->architecture) != 3)
		return error_set(error, -EINVAL, "'%.200s' is not a Debian package", path);
	if (strcmp(name, out->name) != 0)
		return error_set(error, -EINVAL, "'%.150s' is the package '%.60s', not '%s'", path, name, out->name);
	return 0;
}

static int read_named(const char *name, const char *path, struct package *out, struct error *error)
{
	*out = (struct package){.name = name};
	char buffer[INPUT_FILE_PATH_SIZE];
	const char *readable = input_file_path(path, PACKAGE_SIZE_MAX, buffer, error);
	if (readable == NULL)
		return -EIO;
	int status = read_whole(readable, out, error);
	if (status == 0)
		status = read_control(path, readable, out, error);
	if (status == 0)
		sha256_text(out->data, out->size, out->sum);
	else
		package_free(out);
	return status;
}

int package_read(const char *path, struct package *out, struct error *error)
{
	return read_named("essaim", path, out, error);
}

/* apt writes the colon of an epoch as %3a. */
static void cached_name(const char *name, const char *version, const char *architecture, char *out, size_t size)
{
	const char *colon = strchr(version, ':');
	if (colon == NULL)
		snprintf(out, size, CACHE "/%s_%s_%s.deb", name, version, architecture);
	else
		snprintf(out, size, CACHE "/%s_%.*s%%3a%s_%s.deb", name, (int)(colon - version), version,
			 colon + 1, architecture);
}

/*
 * Of what dpkg installed, a package that installs the same. Folders that are links (/lib) stay folders. What was left out
 * at the installation (path-exclude: manuals) stays out; a file that is not as it came is no part of any version.
 * Settings in /etc/default name this host's addresses and certificates, so they become comments. $n is the package.
 */
#define REBUILD \
	"exec 2>/dev/null; set -e; umask 022; export LC_ALL=C; mkdir -p p/DEBIAN; " \
	"if dpkg --verify $n | grep -q '^..5...... */'; then exit 1; fi; " \
	"dpkg-query -L $n | while IFS= read -r f; do " \
	"if [ -d \"$f\" ]; then mkdir -p \"p$f\"; elif [ -e \"$f\" ]; then cp -Pp \"$f\" \"p$f\"; fi; done; " \
	"dpkg-query -W -f 'Package: ${Package}\\nVersion: ${Version}\\nArchitecture: ${Architecture}\\n" \
	"Maintainer: ${Maintainer}\\nInstalled-Size: ${Installed-Size}\\nSection: ${Section}\\nPriority: ${Priority}\\n" \
	"Pre-Depends: ${Pre-Depends}\\nDepends: ${Depends}\\nRecommends: ${Recommends}\\nSuggests: ${Suggests}\\n" \
	"Description: ${Description}\\n' $n | sed '/^[A-Z][A-Za-z-]*: *$/d' >p/DEBIAN/control; " \
	"dpkg-query -W -f '${Conffiles}\\n' $n | sed -n '/ obsolete$/d; s/^ \\(.*\\) [0-9a-f]*$/\\1/p' >p/DEBIAN/conffiles; " \
	"for f in preinst postinst prerm postrm triggers md5sums; do " \
	"c=$(dpkg-query --control-path $n $f) && [ -n \"$c\" ] && cp -p \"$c\" p/DEBIAN/$f || true; done; " \
	"[ ! -f p/etc/default/$n ] || sed -i 's/^[^#]/#&/' p/etc/default/$n; " \
	"dpkg-deb --root-owner-group -Zgzip -z1 -b p essaim.deb >&2; echo made"

static int rebuild(const char *name, struct package *out, struct error *error)
{
	char folder[] = "/tmp/essaim-package-XXXXXX", command[4096], said[16], path[64];
	if (mkdtemp(folder) == NULL)
		return error_set(error, -errno, "cannot create a folder in /tmp: %s", strerror(errno));
	snprintf(command, sizeof command, "cd %s && { n=%s; %s; }", folder, name, REBUILD);
	first_line(command, said, sizeof said);
	snprintf(path, sizeof path, "%s/essaim.deb", folder);
	int status = strcmp(said, "made") == 0 ? read_named(name, path, out, error)
					       : error_set(error, -EIO, "the installed package cannot be rebuilt: dpkg --verify %s", name);
	snprintf(command, sizeof command, "rm -rf %s", folder);
	first_line(command, said, sizeof said);
	return status;
}

/* Leaves out->data NULL if the package is not installed. */
static int find_named(const char *name, struct package *out, struct error *error)
{
	char command[160], line[256], state[32], version[64], architecture[32], path[512];
	*out = (struct package){0};
	snprintf(command, sizeof command, "2>/dev/null dpkg-query -W -f '${db:Status-Status} ${Version} ${Architecture}\\n' %s", name);
	first_line(command, line, sizeof line);
	if (sscanf(line, "%31s %63s %31s", state, version, architecture) != 3 || strcmp(state, "config-files") == 0)
		return 0;
	cached_name(name, version, architecture, path, sizeof path);
	if (access(path, R_OK) == 0)
		return read_named(name, path, out, error);
	signal_cleanup_hold(); /* until the temporary folder is removed */
	int status = rebuild(name, out, error);
	signal_cleanup_set(NULL);
	return status;
}

int package_find(struct package *out, struct error *error)
{
	int status = find_named("essaim", out, error);
	return status == 0 && out->data == NULL ? error_set(error, -ENOENT, "this essaim was not installed as a package") : status;
}

int package_find_extras(struct package out[PACKAGE_EXTRAS_MAX], size_t *count, struct error *error)
{
	static const char *const names[PACKAGE_EXTRAS_MAX] = {"essaim-dns", "essaim-host", "essaim-lxc",
							      "essaim-sim", "essaim-virt", "essaim-web"};
	*count = 0;
	for (size_t i = 0; i < PACKAGE_EXTRAS_MAX; i++) {
		int status = find_named(names[i], &out[*count], error);
		if (status != 0)
			return status;
		*count += out[*count].data != NULL;
	}
	return 0;
}

void package_free(struct package *package)
{
	free(package->data);
	package->data = NULL;
}
