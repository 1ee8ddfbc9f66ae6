/*
 * store_wal.h: is the store's write-ahead log whole up to where it was synced?
 *
 * SQLite takes what a log holds up to the first place that does not fit its sums, and forgets the rest
 * without a word. That is right for the last transaction, which a power cut may have torn. Damage further
 * up (a disk that lost what it had called written, a bad sector) would make a voter forget what it has
 * promised. The two can be told apart: the log is synced at the end of each transaction, so whatever
 * stands behind such an end was written after all before it was on the disk.
 *
 * After a checkpoint SQLite reuses the log and rewrites its header, which a power cut can tear too. An
 * unreadable header is accepted only if the database already has the pages of the frames behind it.
 *
 * What cannot be told: damage to the last transaction looks like a torn one.
 *
 * Source: https://www.sqlite.org/fileformat2.html#the_write_ahead_log
 */
#ifndef ESSAIM_STORE_WAL_H
#define ESSAIM_STORE_WAL_H

#include <stdbool.h>

/*
 * False: SQLite would forget transactions that had ended. Changes nothing. True if there is no log.
 * Call it before SQLite locks the database: closing a descriptor of a file drops the process's locks on it.
 */
bool store_wal_whole(const char *path, const char *database_path);

#endif
