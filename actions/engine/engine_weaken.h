/*
 * engine_weaken.h: rules of the engine, and of what may be done to virtual machines, that the simulator's own build
 * can switch off, one bit each, to show that its runs notice (gossip/weaken.h has the mind's). In the daemon's build
 * ENGINE_WEAKENED and the like are false at compile time.
 *
 * WEAK(bit, name, of, what the weakened build does)
 */
#ifndef ESSAIM_ENGINE_WEAKEN_H
#define ESSAIM_ENGINE_WEAKEN_H

#define ENGINE_WEAKENINGS(WEAK)                                                                                     \
	WEAK(JOURNAL, "engine-journal", "engine", "a command is run before its journal record is durable")          \
	WEAK(PROBE, "engine-probe", "engine", "after a crash, a step is repeated without checking whether it was done") \
	WEAK(LOST, "engine-lost", "engine", "a lost result is treated as a failure without effect") \
	WEAK(EPOCH, "engine-epoch", "engine", "an executor accepts requests from an older epoch")  \
	WEAK(ENDED, "engine-ended", "engine", "an executor starts an operation that its own ledger shows as ended") \
	WEAK(ADOPT, "engine-adopt", "engine", "a new master does not take over running operations") \
	WEAK(REPEAT, "engine-repeat", "engine", "a repeated request creates a second operation")   \
	WEAK(EXPECT, "engine-expect", "engine", "proposals do not check the versions of the records they depend on") \
	WEAK(PENDING, "engine-pending", "engine", "the locks of uncommitted operations are ignored") \
	WEAK(COMMIT, "engine-commit", "engine", "steps are dispatched before the operation is committed as running") \
	WEAK(UNDO, "engine-undo", "engine", "a failed operation ends at once as undone")                            \
	WEAK(PERMIT_PETTED, "permit-petted", "permits", "the watchdog is reset even without a permit") \
	WEAK(PERMIT_RESTARTS, "permit-restarts", "permits",                                                         \
	     "a host that reported a machine as off may start it again")                           \
	WEAK(PERMIT_ANY_STOPPED, "permit-any-stopped", "permits",                                                   \
	     "an 'off' report from a machine's previous host also counts")                         \
	WEAK(PERMIT_UNARMED, "permit-unarmed", "permits", "a silent host counts as fenced even if it never reported being armed") \
	WEAK(PERMIT_FENCE_ISSUE, "permit-fence-issue", "permits",                                                   \
	     "a host counts as off even though it is back and has permits")                        \
	WEAK(HA_FAILOVER, "ha-failover", "permits", "the machines of a dead host are not started elsewhere")

enum engine_weakening {
#define WEAK(bit, name, of, sentence) ENGINE_WEAK_##bit,
	ENGINE_WEAKENINGS(WEAK)
#undef WEAK
	ENGINE_WEAK_COUNT /* at most 32 */
};

#ifdef ESSAIM_WEAKEN
#define WEAKENED_IN(bits, bit) ((bits) >> (bit) & 1)
#elif defined(ESSAIM_COMMON_OBJECT)
/* The daemon and the simulator share this object file, so a switch in it would have no effect. */
#define WEAKENED_IN(bits, bit) list_this_file_in_weakenable_sources_of_meson_build
#else
#define WEAKENED_IN(bits, bit) ((void)(bits), false)
#endif
#define ENGINE_WEAKENED(engine, bit) WEAKENED_IN((engine)->settings.weakened, bit)
#define VIEW_WEAKENED(view, bit) WEAKENED_IN((view)->weakened, bit)

#endif
