/*
 * guest_setup.c: gives a new guest its identity, keys and address. essaim edits its files only this
 * once. Apart from guest_make_host_keys, all paths here are the guest's own.
 */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/hand/lxc/lxc.h"
#include "proto/text/text.h"

#define HOST_KEY "/etc/ssh/ssh_host_%s_key%s"
#define TLS_KEY "/etc/ssl/private/ssl-cert-snakeoil.key"
#define TLS_CERTIFICATE "/etc/ssl/certs/ssl-cert-snakeoil.pem"
#define NETWORKD_UNIT "/lib/systemd/system/systemd-networkd.service"
#define INITTAB "/etc/inittab"
#define WANTED "/etc/systemd/system/multi-user.target.wants"

/* RSA is left out because its key takes seconds to make. */
static const char *const key_types[] = {"ed25519", "ecdsa"};
static const char *const key_parts[] = {"", ".pub"};

/* A failure matters only if the guest turns out to have such a key. */
static void make_tls_key(const char *folder, json_t *settings)
{
	char key[PATH_MAX], certificate[PATH_MAX], subject[2 * VM_NAME_MAX], names[2 * VM_NAME_MAX],
	    text[2048];
	say(key, sizeof key, "%s/tls.key", folder);
	say(certificate, sizeof certificate, "%s/tls.pem", folder);
	say(subject, sizeof subject, "/CN=%s", text_at(settings, "hostname"));
	say(names, sizeof names, "subjectAltName=DNS:%s", text_at(settings, "hostname"));
	if (tool_run(WORDS("openssl", "req", "-config", "/dev/null", "-x509", "-newkey", "ec",
	                   "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-days", "3650",
	                   "-subj", subject, "-addext", names, "-addext",
	                   "basicConstraints=CA:FALSE", "-keyout", key, "-out", certificate),
	             text, sizeof text) != 0)
		json_object_set_new(settings, "tls_failure", json_string(text));
	if (file_read(key, text, sizeof text))
		json_object_set_new(settings, TLS_KEY, json_string(text));
	if (file_read(certificate, text, sizeof text))
		json_object_set_new(settings, TLS_CERTIFICATE, json_string(text));
}

int guest_make_host_keys(const char *folder, json_t *settings)
{
	char path[PATH_MAX], text[2048];
	json_t *keys = json_object();
	json_object_set_new(settings, "host_keys", keys);
	make_tls_key(folder, settings);
	for (size_t i = 0; i < sizeof key_types / sizeof key_types[0]; i++) {
		say(path, sizeof path, "%s/%s", folder, key_types[i]);
		if (tool_run(WORDS("ssh-keygen", "-q", "-t", key_types[i], "-N", "", "-C", "", "-f",
		                   path),
		             text, sizeof text) != 0)
			return virt_fail(
			    VIRT_REFUSED,
			    "cannot make ssh host keys: %s\tapt install openssh-client", text);
		for (size_t k = 0; k < sizeof key_parts / sizeof key_parts[0]; k++) {
			say(path, sizeof path, "%s/%s%s", folder, key_types[i], key_parts[k]);
			if (!file_read(path, text, sizeof text))
				return fail_errno(VIRT_REFUSED, "read", path);
			say(path, sizeof path, HOST_KEY, key_types[i], key_parts[k]);
			json_object_set_new(keys, path, json_string(text));
		}
	}
	return VIRT_DONE;
}

/* ---- files ---- */

static bool exists(const char *path)
{
	return access(path, F_OK) == 0;
}

static bool has_match(const char *pattern)
{
	glob_t found = {0};
	bool any = glob(pattern, GLOB_BRACE | GLOB_NOSORT, NULL, &found) == 0;
	globfree(&found);
	return any;
}

static void remove_matches(const char *pattern)
{
	glob_t found = {0};
	glob(pattern, GLOB_BRACE | GLOB_NOSORT, NULL, &found);
	for (size_t i = 0; i < found.gl_pathc; i++)
		unlink(found.gl_pathv[i]);
	globfree(&found);
}

/* Unless it appends, it replaces a link instead of following it. */
static FILE *open_file(const char *path, bool append, mode_t mode)
{
	if (!append)
		unlink(path);
	int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_NONBLOCK | O_CLOEXEC, mode);
	return fd < 0 ? NULL : fdopen(fd, "a");
}

static int close_file(FILE *file, const char *path)
{
	if (file != NULL && fclose(file) == 0)
		return VIRT_DONE;
	return virt_fail(VIRT_REFUSED, "cannot write the guest's %s: %s", path, strerror(errno));
}

static void print_each(FILE *out, const char *before, const json_t *texts)
{
	for (size_t i = 0; out != NULL && i < json_array_size(texts); i++)
		fprintf(out, "%s%s\n", before,
		        json_is_string(json_array_get(texts, i))
		            ? json_string_value(json_array_get(texts, i))
		            : "");
}

static int put_file(const char *path, bool append, mode_t mode, const char *text)
{
	FILE *out = open_file(path, append, mode);
	if (out != NULL)
		fputs(text, out);
	return close_file(out, path);
}

/* ---- checks ---- */

/* systemd 231 is the first that knows cgroup v2, and the first with libsystemd-shared. */
static int check_init(const char *noun)
{
	char init[PATH_MAX];
	if (realpath("/sbin/init", init) == NULL)
		return virt_fail(VIRT_REFUSED,
		                 "the %s has no /sbin/init: it must be an archive of a whole "
		                 "system's root folder",
		                 noun);
	if (strcmp(strrchr(init, '/'), "/systemd") == 0 &&
	    !has_match("{,/usr}/lib{,64,/*}/systemd/libsystemd-shared*.so"))
		return virt_fail(
		    VIRT_REFUSED,
		    "the %s's systemd is older than version 231, and would hang with cgroup v2: "
		    "take a newer one, or run this system in a virtual machine",
		    noun);
	return VIRT_DONE;
}

/* Has a line that is not a comment this text? */
static bool inittab_has(const char *text)
{
	char line[1024];
	bool found = false;
	struct stat file;
	FILE *in = stat(INITTAB, &file) == 0 && S_ISREG(file.st_mode) ? fopen(INITTAB, "re") : NULL;
	while (in != NULL && !found && fgets(line, sizeof line, in) != NULL)
		found = line[strspn(line, " \t")] != '#' && strstr(line, text) != NULL;
	if (in != NULL)
		fclose(in);
	return found;
}

/* LXC asks for a shutdown with SIGPWR, and its console is not one of the usual terminals. */
static int adapt_sysv_init(void)
{
	int code = VIRT_DONE;
	if (!inittab_has(":initdefault:"))
		return code;
	if (!inittab_has(":powerfail:/sbin/init 0"))
		code = put_file(INITTAB, true, 0644, "\nlxp::powerfail:/sbin/init 0\n");
	if (code == VIRT_DONE && !inittab_has(" console") && has_match("/sbin/{,a}getty"))
		code = put_file(INITTAB, true, 0644,
		                exists("/sbin/getty")
		                    ? "\nlxc:2345:respawn:/sbin/getty 38400 console\n"
		                    : "\nlxc:2345:respawn:/sbin/agetty 38400 console\n");
	return code;
}

/* ---- identity ---- */

/* Drops the line of an earlier host name. A file that is too large to edit is left as it is. */
static int remove_own_address(void)
{
	static const char path[] = "/etc/hosts", address[] = "\n127.0.1.1";
	static char text[1 << 16] = "\n";
	bool found = false;
	if (!file_read(path, text + 1, sizeof text - 1) || strlen(text) == sizeof text - 1)
		return VIRT_DONE;
	for (char *line = text; (line = strstr(line, address)) != NULL;) {
		char *rest = line + strlen(address), *end = strchrnul(rest, '\n');
		if (isblank((unsigned char)*rest)) {
			memmove(line, end, strlen(end) + 1);
			found = true;
		} else {
			line = end;
		}
	}
	return found ? put_file(path, false, 0644, text + (text[0] != '\0')) : VIRT_DONE;
}

static int set_identity(const char *uuid, const char *hostname)
{
	char text[2 * VM_NAME_MAX];
	struct vm_uuid id;
	struct stat dbus;
	say(text, sizeof text, "%s\n", hostname);
	int code = put_file("/etc/hostname", false, 0644, text);
	say(text, sizeof text, "%s\n127.0.1.1\t%s\n",
	    exists("/etc/hosts") ? "" : "127.0.0.1\tlocalhost", hostname);
	if (code == VIRT_DONE)
		code = remove_own_address();
	if (code == VIRT_DONE)
		code = put_file("/etc/hosts", true, 0644, text);
	vm_uuid_parse(uuid, &id);
	hex_format(id.bytes, sizeof id.bytes, text);
	memcpy(text + 2 * sizeof id.bytes, "\n", 2);
	if (code == VIRT_DONE && lstat("/var/lib/dbus/machine-id", &dbus) == 0 &&
	    S_ISREG(dbus.st_mode))
		code = put_file("/var/lib/dbus/machine-id", false, 0444, text);
	unlink("/var/lib/systemd/random-seed");
	/* With another guest's lease and client ID, it would ask for that guest's address. */
	remove_matches("/var/lib/{dhcp,dhclient,dhcpcd,NetworkManager}/{*.lease*,duid}");
	return code == VIRT_DONE ? put_file("/etc/machine-id", false, 0444, text) : code;
}

/* Keys in a template are known to everybody who has it. */
static int set_host_keys(json_t *keys)
{
	const char *path = NULL;
	json_t *key = NULL;
	int code = VIRT_DONE;
	if (!exists("/etc/ssh"))
		return VIRT_DONE;
	remove_matches("/etc/ssh/ssh_host_*key*");
	json_object_foreach(keys, path, key)
	{
		if (code == VIRT_DONE)
			code = put_file(path, false, strstr(path, ".pub") != NULL ? 0644 : 0600,
			                json_string_value(key));
	}
	return code;
}

/* Debian's ssl-cert makes this pair once, and services read the key through its group. */
static int set_tls_key(const json_t *settings)
{
	const char *key = text_at(settings, TLS_KEY),
		   *certificate = text_at(settings, TLS_CERTIFICATE);
	struct stat old;
	if (lstat(TLS_KEY, &old) < 0 || !S_ISREG(old.st_mode))
		return VIRT_DONE;
	if (key[0] == '\0' || certificate[0] == '\0')
		return virt_fail(VIRT_REFUSED, "cannot make a TLS key: %s\tapt install openssl",
		                 text_at(settings, "tls_failure"));
	if (!file_write(TLS_KEY, key))
		return fail_errno(VIRT_REFUSED, "write the guest's", TLS_KEY);
	mkdir("/etc/ssl/certs", 0755);
	return put_file(TLS_CERTIFICATE, false, 0644, certificate);
}

static int add_user_keys(const json_t *keys)
{
	static const char path[] = "/root/.ssh/authorized_keys";
	if (json_array_size(keys) == 0)
		return VIRT_DONE;
	mkdir("/root", 0700);
	mkdir("/root/.ssh", 0700);
	bool had_keys = exists(path);
	FILE *out = open_file(path, true, 0600);
	if (out != NULL && had_keys)
		fputc('\n', out);
	print_each(out, "", keys);
	return close_file(out, path);
}

/* ---- the network ---- */

/* The settings have "ip" and "gateway", and "second" has them for the other IP version. */
static void print_addresses(FILE *out, const json_t *settings,
                            void (*print)(FILE *out, const char *ip, const char *gateway))
{
	const json_t *second = json_object_get(settings, "second");
	print(out, text_at(settings, "ip"), text_at(settings, "gateway"));
	if (second != NULL)
		print(out, text_at(second, "ip"), text_at(second, "gateway"));
}

static void print_for_ifupdown(FILE *out, const char *ip, const char *gateway)
{
	fprintf(out, "iface eth0 %s %s\n", strchr(ip, ':') != NULL ? "inet6" : "inet",
	        ip[0] != '\0' ? "static" : "dhcp");
	if (ip[0] != '\0')
		fprintf(out, "\taddress %s\n", ip);
	if (gateway[0] != '\0')
		fprintf(out, "\tgateway %s\n", gateway);
}

static int set_ifupdown(const json_t *settings)
{
	static const char path[] = "/etc/network/interfaces";
	FILE *out = open_file(path, false, 0644);
	if (out == NULL)
		return close_file(out, path);
	fputs("auto lo\niface lo inet loopback\n\nauto eth0\n", out);
	print_addresses(out, settings, print_for_ifupdown);
	return close_file(out, path);
}

/* The gateway may lie outside the subnet. Old versions know only this spelling of GatewayOnLink. */
static void print_for_networkd(FILE *out, const char *ip, const char *gateway)
{
	if (ip[0] == '\0')
		fputs("DHCP=yes\n", out);
	else
		fprintf(out, "\n[Address]\nAddress=%s\n", ip);
	if (gateway[0] != '\0')
		fprintf(out, "\n[Route]\nGateway=%s\nGatewayOnlink=yes\n", gateway);
}

/* The first file that matches counts, and this name sorts before those of templates and netplan. */
static int set_networkd(const json_t *settings)
{
	static const char path[] = "/etc/systemd/network/05-eth0.network";
	mkdir("/etc/systemd/network", 0755);
	mkdir(WANTED, 0755);
	if (symlink(NETWORKD_UNIT, WANTED "/systemd-networkd.service") < 0 && errno != EEXIST)
		return fail_errno(VIRT_REFUSED, "enable", "the guest's systemd-networkd");
	FILE *out = open_file(path, false, 0644);
	if (out == NULL)
		return close_file(out, path);
	fputs("[Match]\nName=eth0\n\n[Network]\n", out);
	print_each(out, "DNS=", json_object_get(settings, "dns"));
	print_addresses(out, settings, print_for_networkd);
	return close_file(out, path);
}

/* A link means that a resolver service manages the file. */
static int set_name_servers(const json_t *servers, bool has_networkd)
{
	static const char path[] = "/etc/resolv.conf";
	struct stat file;
	if (json_array_size(servers) == 0 ||
	    (has_networkd && lstat(path, &file) == 0 && S_ISLNK(file.st_mode)))
		return VIRT_DONE;
	FILE *out = open_file(path, false, 0644);
	for (size_t i = 0; out != NULL && i < json_array_size(servers); i++) {
		const char *server = json_string_value(json_array_get(servers, i));
		if (server != NULL)
			fprintf(out, "nameserver %s%s\n", server,
			        strncasecmp(server, "fe80:", strlen("fe80:")) == 0 ? "%eth0" : "");
	}
	return close_file(out, path);
}

static int set_network(const json_t *settings)
{
	bool ifupdown = exists("/etc/network") && has_match("{,/usr}/sbin/ifup"),
	     networkd = !ifupdown && exists(NETWORKD_UNIT);
	if (!json_is_true(json_object_get(settings, "network")) ||
	    (!ifupdown && !networkd && text_at(settings, "ip")[0] == '\0'))
		return VIRT_DONE;
	if (!ifupdown && !networkd)
		return virt_fail(VIRT_REFUSED,
		                 "--ip needs a guest with ifupdown or systemd-networkd: omit "
		                 "it, and set the address in the guest");
	int code = ifupdown ? set_ifupdown(settings) : set_networkd(settings);
	return code == VIRT_DONE ? set_name_servers(json_object_get(settings, "dns"), networkd)
	                         : code;
}

int guest_setup(const char *uuid, const json_t *settings)
{
	int code = check_init("template");
	if (code == VIRT_DONE)
		code = adapt_sysv_init();
	if (code == VIRT_DONE)
		code = set_identity(uuid, text_at(settings, "hostname"));
	if (code == VIRT_DONE)
		code = set_host_keys(json_object_get(settings, "host_keys"));
	if (code == VIRT_DONE)
		code = set_tls_key(settings);
	if (code == VIRT_DONE)
		code = add_user_keys(json_object_get(settings, "keys"));
	return code == VIRT_DONE ? set_network(settings) : code;
}

int guest_adapt(const json_t *settings)
{
	int code = check_init("container");
	if (code == VIRT_DONE && !json_is_true(json_object_get(settings, "from_lxc")))
		code = adapt_sysv_init();
	return code == VIRT_DONE ? set_network(settings) : code;
}
