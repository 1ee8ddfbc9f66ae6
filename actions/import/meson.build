actions_sources += files('verb_vm_import.c')
