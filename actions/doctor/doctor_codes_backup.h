/* Findings about backups, in the format of doctor_codes.h. New ones take the numbers up to 169. */
#ifndef ESSAIM_DOCTOR_CODES_BACKUP_H
#define ESSAIM_DOCTOR_CODES_BACKUP_H

/* clang-format off */
#define DOCTOR_CODES_BACKUP(CODE) \
	CODE(163, BACKUP_FAILED, HOST, WARNING, "the last backup run of {detail} has failed", \
	     "Its older backups are intact. 'backup status' shows whether other machines are affected.", \
	     "essaim op show {1}   # then: essaim backup run {quoted}") \
	CODE(164, BACKUP_OVERDUE, HOST, WARNING, "the backup of {detail} is overdue", \
	     "A job should have made two backups since its last complete one.", \
	     "essaim backup status   # then: essaim job list") \
	CODE(165, BACKUP_DAMAGED, HOST, ERROR, "a check has found the repository {detail} damaged", \
	     "Some of its backups cannot be restored, and new ones may reuse the damaged data. Nothing expires until a check passes.", \
	     "essaim op show {1}   # then: essaim help repository add") \
	CODE(166, BACKUP_UNCOVERED, HOST, WARNING, "no job backs up {detail}", \
	     "No enabled, repeating backup job includes it. If it needs no backup, add no-backup to its tags.", \
	     "essaim backup status   # then: essaim help job set")
/* clang-format on */

#endif
