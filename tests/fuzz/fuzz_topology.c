/* The topology reader takes any text. What it accepts becomes a play that the play reader accepts.
 */
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "simulator/play/stage.h"
#include "simulator/topology/topology.h"

/* Runs the declarations. Of the later steps, which need a simulated cluster, it checks the form. */
static void check_play(char *steps, size_t size)
{
	static struct stage stage;
	struct play_text text;
	struct error error;
	bool declaring = true;
	FILE *file = fmemopen(steps, size, "r");
	int result = play_read_stream(file, "play", &text, &error);
	stage_init(&stage, &text, &error);
	for (uint32_t i = 0; result == 0 && i < text.count; i++) {
		stage.line = &text.lines[i];
		declaring = declaring && strcmp(stage.line->words[0], "quiet") != 0;
		result = declaring ? stage_step(&stage) : stage_check(&stage);
	}
	assert(result == 0);
	stage_finish(&stage);
	play_text_finish(&text);
	fclose(file);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct topology topology;
	struct error error;
	char *steps = NULL;
	size_t steps_size = 0;
	if (topology_parse((struct bytes){data, size}, "file", &topology, &error) != 0)
		return 0;
	FILE *out = open_memstream(&steps, &steps_size);
	topology_write_play(&topology, out);
	fclose(out);
	check_play(steps, steps_size);
	free(steps);
	return 0;
}
