/*
 * recover_words.c: the table of recovery words, with their arguments.
 */
#include "node/hand/drbd/recover.h"

const struct helper_word recover_words[] = {
    /* NAME [PART]: prints a split_report. With PART, the whole device is one part of that name. */
    {"inspect", word_inspect, 1, 2, true},
    {"recover-inspect", word_inspect_quiesced, 0, 0, false},
    {"recover-isolate", word_isolate, 0, 0, false},
    /* UUIDS RESTART: comma-separated machines to shut down, and those to start again later. */
    {"recover-stop", word_stop_machines, 2, 2, false},
    {"recover-start", word_start_machines, 0, 0, false},
    {"recover-release", word_release, 0, 0, false},
    {"recover-reopen", word_reopen, 0, 0, false},
    /* PLACE: GROUP or GROUP/POOL for the copies; "" is beside the backing volume. */
    {"recover-room", word_check_room, 1, 1, false},
    /* PLACE changed|all|listed IDENTITIES: unless `listed`, those are written back later. */
    {"recover-allocate", word_allocate, 3, 3, false},
    {"recover-save", word_save, 0, 0, false},
    {"recover-seal", word_seal, 0, 0, false},
    {"recover-drop", word_drop, 0, 0, false},
    {"recover-offer", word_offer, 0, 0, false},
    /* with-undo|without-undo */
    {"recover-discard", word_discard, 1, 1, false},
    {"recover-disarm", word_disarm, 0, 0, false},
    {"recover-connect", word_reconnect, 0, 0, false},
    {"recover-sync", word_synchronize, 0, 0, false},
    {"recover-merge", word_write_back, 0, 0, false},
    /* hold|yield: whether an idle Primary gives way to the peer's machine. */
    {"recover-restore", word_restore, 1, 1, false},
    {"recover-verify", word_compare_replicas, 0, 0, false},
    /* OPERATION: prints "GROUP NAME SIZE TAG POOL" for each copy that it has made a volume. */
    {"undo-publish", word_publish_copies, 1, 1, false},
    {"undo-remove", word_remove_copies, 0, 0, false},
    {0},
};
