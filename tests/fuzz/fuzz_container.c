/*
 * The input is read as a container's definition, and as the frames of `ct exec`. A definition that
 * is accepted survives being written, and has no value that could add a line to LXC's
 * configuration.
 */
#include "tests/fuzz/fuzz.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/hand/lxc/definition.h"
#include "node/net/exec_stream.h"
#include "proto/text/text.h"

static void check_definition(struct bytes xml)
{
	struct container_definition read, again;
	if (container_definition_read(xml, &read) != NULL)
		return;
	assert(vm_is_container(&read.uuid) && vm_name_legal(read.name));
	char *written = container_definition_write(&read);
	assert(container_definition_read(text_bytes(written), &again) == NULL);
	assert(strcmp(read.disk, again.disk) == 0 && read.card_count == again.card_count &&
	       read.cpus == again.cpus);
	for (uint32_t i = 0; i < read.card_count; i++)
		assert(vm_name_legal(read.cards[i].bridge) && vm_name_legal(read.cards[i].name) &&
		       strcmp(read.cards[i].name, again.cards[i].name) == 0 &&
		       strspn(read.cards[i].mac, "0123456789abcdefABCDEF:") ==
		           strlen(again.cards[i].mac));
	free(written);
}

/* Attachments survive being removed from a definition and put back. */
static void check_attachments(struct bytes xml, const struct attachments *all)
{
	static char bare[VM_DEFINITION_MAX], filled[VM_DEFINITION_MAX];
	struct attachments again = {0};
	if (attachments_replace(xml, &again, bare, sizeof bare) == 0 ||
	    attachments_replace(text_bytes(bare), all, filled, sizeof filled) == 0)
		return;
	assert(attachments_read(text_bytes(bare), &again) && again.count == 0);
	assert(attachments_read(text_bytes(filled), &again) && again.count == all->count);
	for (uint32_t i = 0; i < all->count; i++)
		assert(attachments_match(&again, ATTACHMENT_VALUE(&all->list[i]))->identity ==
		       all->list[i].identity);
}

static void check_frames(struct bytes stream)
{
	static struct exec_buffer in, out;
	in.size = stream.size < sizeof in.data ? stream.size : sizeof in.data;
	if (in.size > 0)
		memcpy(in.data, stream.data, in.size);
	for (struct exec_frame frame; exec_peek(&in, &frame);
	     exec_drop(&in, EXEC_HEADER_SIZE + frame.payload.size)) {
		out.size = 0;
		if (frame.payload.size <= EXEC_PAYLOAD_MAX)
			exec_put(&out, frame);
		assert(memcmp(in.data, out.data, out.size) == 0);
	}
	assert(in.size < sizeof in.data); /* A full buffer always has a frame. */
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	check_definition((struct bytes){data, size});
	struct attachments all;
	if (attachments_read((struct bytes){data, size}, &all))
		check_attachments((struct bytes){data, size}, &all);
	check_frames((struct bytes){data, size});
	return 0;
}
