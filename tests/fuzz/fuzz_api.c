/*
 * "METHOD TARGET", a line for If-Match and a body are refused with a reason, or become a control
 * request with a verb.
 */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "node/control/api_request.h"
#include "proto/text/text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *copy = data != NULL ? strndup((const char *)data, size) : NULL, *rest = copy;
	struct error error = {""};
	json_t *request = NULL;
	struct api_request in = {.method = strsep(&rest, " ")};
	in.target = strsep(&rest, "\n");
	const char *condition = strsep(&rest, "\n");
	if (rest != NULL) {
		in.if_match = condition[0] == '\0' ? NULL : condition;
		int status = api_route(&in, &error);
		if (status == 0)
			status = api_arguments(&in, text_bytes(rest), &request, &error);
		if (status == 0 ? !json_is_string(json_object_get(request, "verb"))
		                : error.text[0] == '\0')
			abort();
	}
	json_decref(request);
	free(copy);
	return 0;
}
