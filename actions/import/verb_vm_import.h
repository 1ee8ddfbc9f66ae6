/*
 * verb_vm_import.h: the operation of `vm import`.
 */
#ifndef ESSAIM_VERB_VM_IMPORT_H
#define ESSAIM_VERB_VM_IMPORT_H

#include "actions/engine/verb.h"

#define IMPORT_LEVEL 6
#define IMPORT_EXACT_LEVEL 7   /* tags, the start order, --old-passwd and --old-group */
#define IMPORT_SOURCE_MAX 1300 /* of the argument "source": the paths and the mappings */

extern const struct verb verb_vm_import;

#endif
