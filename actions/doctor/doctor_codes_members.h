/* Findings about members' identity and number, in the format of doctor_codes.h. New ones take the
 * numbers 140 to 149. */
#ifndef ESSAIM_DOCTOR_CODES_MEMBERS_H
#define ESSAIM_DOCTOR_CODES_MEMBERS_H

/* clang-format off */
#define DOCTOR_CODES_MEMBERS(CODE) \
	CODE(20, KEY_CLONE, NETWORK, ERROR, "the key of {about} is in use at two addresses: {detail}",  \
	     "A data folder was copied. The node whose 'essaim status' says 'copy' takes no part in the cluster.",        \
	     "essaim node reset --yes && systemctl restart essaimd   # on the copy, then essaim join") \
	CODE(36, ROLLED_BACK, QUORUM, ERROR, "{about} has no vote: its data folder is older than its last start, or its ledger was discarded", \
	     "The folder was restored, or a copy was started. The node may have forgotten votes. It votes again once a master has confirmed its rejoin. If no master can be elected without it, see 'essaim help master seize'.", \
	     "essaim node rejoin   # on {about}") \
	CODE(140, LEDGER_DIFFERS, QUORUM, ERROR, "the ledger of {about} differs from another member's at the same position", \
	     "A voter's disk was probably restored. The side without a majority stops, and its state is 'diverged'.", \
	     "essaim node rejoin   # on the node whose 'essaim status' says 'diverged'") \
	CODE(55, MEMBERS_FULL, DISK, WARNING, "the table of members is {1} % used", \
	     "When it is full, joins are refused. Former members count too until every member is upgraded.", \
	     "essaim node list   # then raise members_max in [limits] on every node and restart them in turn")
/* clang-format on */

#endif
