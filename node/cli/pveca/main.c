/*
 * pveca: accepts the flags of Proxmox VE 1.9's cluster tool. It runs the `essaim` beside it, and
 * prints each equivalent command on standard error.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "node/commands/commands.h"
#include "node/commands/json.h"
#include "proto/text/shell.h"

#define ESSAIM(...) ((const char *const[]){"essaim", __VA_ARGS__, NULL})

static const char usage_text[] =
    "usage: pveca -c               create a cluster\n"
    "       pveca -l               list the nodes\n"
    "       pveca -a -h HOST       join the cluster of HOST\n"
    "       pveca -d ID            remove a node, by its ID or name\n"
    "       pveca -m               make this node the master\n"
    "       pveca -s [[-h] HOST]   wait until this node has caught up\n";

static const char seize_text[] =
    "\npveca -m needs a majority of the voters, and never takes the lease by force.\n"
    "If the missing nodes can come back, start them. If they are lost for good:\n"
    "  1. Power them off, and make sure that they stay off.\n"
    "  2. Run 'essaim master seize' here. It shows what would be lost and asks first.\n"
    "  3. Run 'essaim node reset' on such a host before it rejoins the network.\n";

static pid_t start(const char *const *words, int output)
{
	char path[PATH_MAX + sizeof "essaim"] = "";
	pid_t child = fork();
	if (child != 0)
		return child;
	char *slash = readlink("/proc/self/exe", path, PATH_MAX) > 0 ? strrchr(path, '/') : NULL;
	memcpy(slash != NULL ? slash + 1 : path, "essaim", sizeof "essaim");
	dup2(output, STDOUT_FILENO);
	execvp(path, (char *const *)(uintptr_t)words);
	fprintf(stderr, "pveca: cannot run %s: %s\n", path, strerror(errno));
	_exit(CODE_FAILED);
}

static int finish(pid_t child)
{
	int status;
	if (child < 0 || waitpid(child, &status, 0) != child) {
		perror("pveca: cannot run essaim");
		return CODE_FAILED;
	}
	return WIFEXITED(status) ? WEXITSTATUS(status) : CODE_UNKNOWN;
}

static void announce(const char *const *words)
{
	fputs("equivalent command:", stderr);
	for (; *words != NULL; words++)
		fprintf(stderr, " %s", SHELL_WORD(*words));
	fputc('\n', stderr);
}

static int run(const char *const *words)
{
	announce(words);
	return finish(start(words, STDOUT_FILENO));
}

/* An array of the members. Anything else means that `essaim node list` fails. */
static json_t *read_members(void)
{
	int ends[2];
	if (pipe2(ends, O_CLOEXEC) != 0)
		return NULL;
	pid_t child = start(ESSAIM("node", "list", "--json"), ends[1]);
	close(ends[1]);
	json_t *members = json_loadfd(ends[0], 0, NULL);
	close(ends[0]);
	finish(child);
	return members;
}

static const json_t *member_that_is(const json_t *members, const char *flag)
{
	for (size_t i = 0; i < json_array_size(members); i++) {
		if (json_truth(json_array_get(members, i), flag))
			return json_array_get(members, i);
	}
	return NULL;
}

static int list(const json_t *members)
{
	announce(ESSAIM("node", "list"));
	printf("%-16s  %-21s  %-7s  %-11s  %s\n", "ID", "ADDRESS", "ROLE", "STATE", "NAME");
	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *m = json_array_get(members, i);
		printf("%-16s  %-21s  %-7s  %-11s  %s\n", json_text(m, "id"),
		       json_text(m, "address"),
		       json_truth(m, "master") ? "master" : json_text(m, "role"),
		       json_text(m, "state"), json_text(m, "name"));
	}
	return fflush(stdout) == 0 ? CODE_DONE : CODE_FAILED;
}

/* A port in `host` is the daemon's, not ssh's. */
static int add(const char *host)
{
	char target[320];
	const char *colon = strrchr(host, ':');
	bool bare_ipv6 = host[0] != '[' && colon != strchr(host, ':');
	bool has_port = colon != NULL && !bare_ipv6 && strchr(colon, ']') == NULL;
	snprintf(target, sizeof target, bare_ipv6 ? "root@[%.*s]" : "root@%.*s",
	         has_port ? (int)(colon - host) : (int)strlen(host), host);
	return run(ESSAIM("join", host, "--ssh", target));
}

static int remove_node(const json_t *members, const char *id)
{
	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *m = json_array_get(members, i);
		const char *state = json_text(m, "state");
		bool has_id = strcasecmp(json_text(m, "id"), id) == 0;
		/* Removal goes by name, and a former member's name may belong to a new one. */
		if (has_id && (strcmp(state, "removed") == 0 || strcmp(state, "left") == 0)) {
			fprintf(stderr, "pveca: %s is no longer a member's ID; see 'pveca -l'\n",
			        id);
			return CODE_FAILED;
		}
		if (has_id || strcasecmp(json_text(m, "name"), id) == 0)
			return run(ESSAIM("node", "remove", json_text(m, "name")));
	}
	fprintf(stderr, "pveca: no node has the ID or name %s; 'pveca -l' lists both\n",
	        SHELL_WORD(id));
	return CODE_FAILED;
}

static int become_master(const json_t *members)
{
	int code =
	    run(ESSAIM("master", "transfer", json_text(member_that_is(members, "self"), "name")));
	if (code == CODE_NO_MASTER || code == CODE_UNKNOWN)
		fputs(seize_text, stderr);
	return code;
}

/* Members find the master by themselves. HOST helps only if all known addresses have changed. */
static int synchronize(const json_t *members, const char *host)
{
	if (host != NULL && member_that_is(members, "master") == NULL)
		run(ESSAIM("join", host));
	return run(ESSAIM("node", "sync"));
}

static int act_as_member(int action, const char *operand)
{
	json_t *members = read_members();
	int code;
	if (!json_is_array(members)) {
		finish(start(ESSAIM("node", "list"), STDERR_FILENO)); /* prints the reason */
		code = CODE_FAILED;
	} else if (action == 'l') {
		code = list(members);
	} else if (action == 'd') {
		code = remove_node(members, operand);
	} else {
		code = action == 'm' ? become_master(members) : synchronize(members, operand);
	}
	json_decref(members);
	return code;
}

static int usage(void)
{
	fputs(usage_text, stderr);
	return CODE_USAGE;
}

int main(int argc, char **argv)
{
	const char *operand = NULL;
	int action = 0;
	if (argc == 2 && strcmp(argv[1], "--help") == 0)
		return fputs(usage_text, stdout) < 0;
	for (int flag; (flag = getopt(argc, argv, "clad:msh:")) != -1;) {
		bool takes_operand = flag == 'h' || flag == 'd';
		if (flag == '?' || (flag != 'h' && action != 0) ||
		    (takes_operand && operand != NULL))
			return usage();
		if (flag != 'h')
			action = flag;
		if (takes_operand)
			operand = optarg;
	}
	if (operand == NULL && optind < argc)
		operand = argv[optind++];
	bool needs_operand = action == 'a' || action == 'd';
	if (action == 0 || optind < argc || (operand != NULL && operand[0] == '-') ||
	    (action != 's' && needs_operand != (operand != NULL)))
		return usage();
	if (action == 'c')
		return run(ESSAIM("init"));
	return action == 'a' ? add(operand) : act_as_member(action, operand);
}
