#include "proto/records/vm_status.h"

#include <string.h>

static const struct status_text {
	uint32_t number;
	const char *name, *sentence;
} texts[] = {
#define VM_STATUS(number, name, word, sentence) {number, word, sentence},
    VM_STATUSES(VM_STATUS)
#undef VM_STATUS
};

static const struct status_text *text_of(uint32_t status)
{
	for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
		if (texts[i].number == status)
			return &texts[i];
	}
	return &texts[0];
}

const char *vm_status_name(uint32_t status)
{
	return text_of(status)->name;
}

const char *vm_status_sentence(uint32_t status)
{
	return text_of(status)->sentence;
}

void vm_answer_encode(const struct vm_answer *answer, uint8_t out[VM_ANSWER_SIZE])
{
	memcpy(out, answer->uuid.bytes, VM_UUID_SIZE);
	out[VM_UUID_SIZE] = (uint8_t)answer->status;
	for (size_t i = 0; i < sizeof answer->value; i++)
		out[VM_UUID_SIZE + 1 + i] = (uint8_t)(answer->value >> 8 * i);
}

bool vm_answer_find(struct bytes list, const struct vm_uuid *uuid, struct vm_answer *out)
{
	for (size_t at = 0; at + VM_ANSWER_SIZE <= list.size; at += VM_ANSWER_SIZE) {
		const uint8_t *entry = list.data + at;
		if (memcmp(entry, uuid->bytes, VM_UUID_SIZE) != 0)
			continue;
		*out = (struct vm_answer){*uuid,
		                          (enum vm_status)text_of(entry[VM_UUID_SIZE])->number, 0};
		for (size_t i = 0; i < sizeof out->value; i++)
			out->value |= (uint64_t)entry[VM_UUID_SIZE + 1 + i] << 8 * i;
		return true;
	}
	return false;
}
