/* The state file of the watchdog: whatever is accepted names a device and whole lines of machines.
 */
#include "tests/fuzz/fuzz.h"

/* The hand is a program and no library, so its parser is compiled into this one. */
#include "node/hand/watchdog_state.c" /* NOLINT(bugprone-suspicious-include) */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct watchdog_state state;
	if (!watchdog_state_parse((struct bytes){data, size}, &state))
		return 0;
	if (state.device[0] == '\0' || state.until.boot < 0 || state.until.raw < 0 ||
	    state.size % GUARDED_TEXT != 0 ||
	    memcmp(state.machines, data + size - state.size, state.size) != 0)
		abort();
	return 0;
}
