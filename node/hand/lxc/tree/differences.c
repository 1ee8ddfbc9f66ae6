/*
 * differences.c: counts how the new files differ from their source. The result of an operation has
 * room only for the first paths, so all are listed in a file in the guest.
 */
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "actions/import/comparison.h"
#include "node/hand/lxc/tree/tree.h"

#define LIST_FOLDER "/lost+found"

static struct comparison_row rows[DIFFERENCE_KINDS] = {
    [CONTENT_DIFFERS] = {.kind = "content_differs"},
    [METADATA_DIFFERS] = {.kind = "metadata_differs"},
    [HEADER_DAMAGED] = {.kind = "header_damaged"},
    [MEMBER_REPLACED] = {.kind = "replaced"},
    [OWNER_OUT_OF_RANGE] = {.kind = "owner_out_of_range"},
    [OWNER_NOT_SHIFTED] = {.kind = "owner_not_shifted"},
    [NAME_GUESSED] = {.kind = "name_guessed"},
    [ACL_GUESSED] = {.kind = "acl_guessed"},
    [ACL_INCOMPLETE] = {.kind = "acl_incomplete"},
    [ATTRIBUTE_LEFT_OUT] = {.kind = "attribute_left_out"},
    [HIDDEN_LEFT_OUT] = {.kind = "hidden_left_out"},
    [DEVICE_LEFT_OUT] = {.kind = "device_left_out"},
    [SOCKET_LEFT_OUT] = {.kind = "socket_left_out"},
    [LINK_LEFT_OUT] = {.kind = "link_left_out"}};

static char list_path[sizeof LIST_FOLDER "/import-01234567"];
static FILE *list;

void differences_begin(const char *uuid)
{
	say(list_path, sizeof list_path, LIST_FOLDER "/import-%.8s", uuid + strlen(uuid) - 8);
}

/* The folder keeps its times, because it may be a member too. */
static void open_list(void)
{
	struct stat folder;
	if (stat(LIST_FOLDER, &folder) == 0 && (list = fopen(list_path, "wxe")) != NULL)
		utimensat(AT_FDCWD, LIST_FOLDER,
		          (struct timespec[]){folder.st_atim, folder.st_mtim}, 0);
	else
		list_path[0] = '\0';
}

static void write_word(const char *text)
{
	char escaped[COMPARISON_BYTE_SIZE];
	if (*text != '\0')
		fputc(' ', list);
	for (; *text != '\0'; text++)
		fputs(comparison_escape(*text, escaped), list);
}

void difference_add(enum difference kind, const char *path, const char *detail)
{
	comparison_count(&rows[kind], path);
	if (list == NULL && list_path[0] != '\0')
		open_list();
	if (list == NULL)
		return;
	fputs(rows[kind].kind, list);
	write_word(path);
	write_word(detail);
	fputc('\n', list);
}

uint64_t difference_count(enum difference kind)
{
	return rows[kind].count;
}

int differences_print(const struct tree *t, uint64_t compared)
{
	char summary[COMPARISON_SIZE];
	if (list != NULL && (fflush(list) != 0 || ferror(list)))
		return tree_fail(t, list_path);
	comparison_write(compared, rows, DIFFERENCE_KINDS, list != NULL ? list_path : NULL,
	                 summary);
	return dprintf(STDOUT_FILENO, "%s\n", summary) > 0
	           ? VIRT_DONE
	           : fail_errno(VIRT_FAILED, "report", "the differences");
}
