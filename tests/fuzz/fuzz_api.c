/*
 * An HTTP request is refused with a reason, or becomes a control request with a verb.
 */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "node/control/api_request.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *text = (const char *)data,
		   *end = data != NULL ? memmem(data, size, "\n\n", 2) : NULL;
	char *copy = end != NULL ? strndup(text, (size_t)(end - text)) : NULL;
	struct error error = {""};
	struct api_head head;
	json_t *request = NULL;
	if (copy == NULL)
		return 0;
	int status = api_head_parse(copy, &head, &error);
	head.body_size = size - (size_t)(end + 2 - text);
	if (status == 0)
		status = api_route(&head, end + 2, &request, &error);
	if (status == 0 ? !json_is_string(json_object_get(request, "verb")) : error.text[0] == '\0')
		abort();
	json_decref(request);
	free(copy);
	return 0;
}
