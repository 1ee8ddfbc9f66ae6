actions_sources += files('comparison.c', 'verb_vm_import.c')
