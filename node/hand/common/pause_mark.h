/*
 * pause_mark.h: a file that exists from before a guest is paused or frozen until that is undone.
 * Its owner holds a lock on it, and its modification time is the deadline in CLOCK_BOOTTIME.
 */
#ifndef ESSAIM_HAND_COMMON_PAUSE_MARK_H
#define ESSAIM_HAND_COMMON_PAUSE_MARK_H

#define PAUSE_MARKS "/run/essaim-pause"

enum pause_state { PAUSE_NONE, PAUSE_IN_TIME, PAUSE_LATE, PAUSE_ABANDONED };

/* Returns its descriptor, or -1 with errno. */
int pause_mark_create(const char *path, int seconds);
bool pause_mark_set_deadline(int mark, int seconds);
enum pause_state pause_mark_state(const char *path);

#endif
