/*
 * thing.h: verbs of simulated hosts: "thing make" does three steps on one node, "thing move" four on two
 * (arguments `at` and `to`). Each step has a probe and an undo, and its command says what it is for:
 *
 *     a|u|p  REQUEST  STEP      act, undo, probe; the request's sequence, or THING_JOB and more for a job's
 *
 * `thing` is what it is about: nobody else may be at it; `vg`, if given, is taken in turns.
 */
#ifndef ESSAIM_THING_H
#define ESSAIM_THING_H

#include "actions/engine/verb.h"

#define THING_STEPS_MAX 4
#define THING_TIMEOUT (2 * SECOND) /* of each command */
#define THING_JOB 1000000 /* a job's run is nobody's request: it stands behind them */

extern const struct verb verb_thing_make, verb_thing_move;

#endif
