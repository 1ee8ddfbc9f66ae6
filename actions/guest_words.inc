/*
 * guest_words.inc: the commands of essaim-virt and essaim-lxc. The hand's allow-list, its choice of the helper and the
 * dispatch of both helpers are generated from this table. programs.h and the helpers' headers describe the commands.
 *
 *     WORD(name, programs that allow it, least number of arguments, in essaim-virt, in essaim-lxc)
 *
 *     VM(flags, call)       expanded in node/hand/virt/words.c; the flags are in words.h
 *     CT(flags, function)   expanded in node/hand/lxc/words.c; the first argument is a container's UUID
 *     ALL(call)             expanded in node/hand/lxc/all_guests.c, which runs essaim-virt itself
 *     NONE                  this helper lacks the command
 *
 * Invariants
 *   1. A command takes the first row with its name for which it has enough arguments.
 *   2. A row is one line, because its line number identifies it within a program.
 *   3. Members of older releases send the words of LINE, so these are never renamed or removed.
 */
#define NONE

/* Definitions */
WORD("show", STEP, 1, VM(OPTIONAL | SHOWN, domain == NULL ? VIRT_DONE : show(domain)), CT(SHOWN, show))
WORD("describe", STEP | LINE, 2, VM(BY_UUID, virt_describe_with_media(libvirt, uuid)), CT(0, word_describe))
WORD("describe", STEP | LINE, 1, VM(BY_UUID, virt_describe(libvirt, uuid)), CT(0, word_describe))
WORD("definition", LINE, 1, VM(EXISTING, virt_definition(libvirt, domain)), CT(EXISTING, print_definition))
WORD("define", STEP, 2, VM(OPTIONAL | READS_XML, define_anew(libvirt, uuid, domain, xml)), NONE)
WORD("define", STEP, 1, VM(BY_UUID | READS_XML | SHOWN, virt_define(libvirt, uuid, text_bytes(xml))), CT(SHOWN, define))
WORD("validate", STEP, 1, VM(BY_UUID | READS_XML, validate(libvirt, xml)), NONE)
WORD("undefine", STEP, 1, VM(BY_UUID, virt_undefine(libvirt, uuid)), CT(SHOWN, word_undefine))
WORD("release", STEP, 2, VM(OPTIONAL | SHOWN, release(domain, words[0])), CT(SHOWN, release))
WORD("rename", STEP, 2, VM(EXISTING | SHOWN, rename_to(domain, words[0])), CT(EXISTING | SHOWN, change_name))
WORD("archive", STEP, 1, VM(EXISTING | MORE, edit_archive(domain)), CT(EXISTING, archive))
WORD("manual", STEP, 1, VM(EXISTING | SHOWN, checked(virDomainSetAutostart(domain, 0))), NONE)
WORD("automatic", STEP, 1, VM(EXISTING | SHOWN, checked(virDomainSetAutostart(domain, 1))), NONE)

/* New guests */
WORD("compose", LINE, 7, VM(0, virt_compose_json(libvirt, words)), NONE)
WORD("compose", LINE, 6, VM(0, virt_compose(libvirt, words)), NONE)
WORD("compose", LINE, 2, NONE, CT(0, compose))
WORD("draft", LINE, 3, VM(BY_UUID | READS_XML, edit_draft(xml, words[0])), CT(0, draft))
WORD("image", IMAGE, 2, VM(0, virt_write_image(words[0], words[1])), NONE)
WORD("unpack", IMAGE, 3, NONE, CT(0, unpack))
WORD("personalize", IMAGE, 2, NONE, CT(0, personalize))
WORD("import", IMPORT, 3, NONE, CT(0, import))

/* Power */
WORD("start", STEP, 1, VM(EXISTING | SHOWN | CEPH_TAGS, power_start(domain)), CT(EXISTING | SHOWN | CEPH_TAGS, start))
WORD("shutdown", STEP, 1, VM(EXISTING | SHOWN, ask_shutdown(domain)), CT(EXISTING | SHOWN, shut_down))
WORD("interrupt", STEP, 1, VM(EXISTING | SHOWN, interrupt(domain)), CT(EXISTING | SHOWN, interrupt))
WORD("stop", STEP, 1, VM(EXISTING | SHOWN, checked(virDomainDestroy(domain))), CT(EXISTING | SHOWN, word_stop))
WORD("reboot", STEP, 1, VM(EXISTING | SHOWN, checked(virDomainReboot(domain, 0))), CT(EXISTING | SHOWN, ask_reboot))
WORD("reset", STEP, 1, VM(EXISTING | SHOWN, checked(virDomainReset(domain, 0))), CT(EXISTING | SHOWN, reset))
WORD("pause", STEP, 1, VM(EXISTING | SHOWN, pause_it(domain)), CT(EXISTING | SHOWN, freeze))
WORD("resume", STEP, 1, VM(EXISTING | SHOWN, resume(domain)), CT(EXISTING | SHOWN, thaw))

/* Checks */
WORD("observe", STEP | LINE, 1, VM(EXISTING | SHOWN, disks_are_present(domain)), CT(EXISTING | SHOWN, word_observe))
WORD("check", LINE, 1, VM(EXISTING, virt_check(libvirt, domain)), CT(EXISTING | OBJECTIONS, word_check))
WORD("accept", STEP, 1, VM(BY_UUID | READS_XML | MORE | CEPH_TAGS, virt_admit(libvirt, uuid, xml, words[0])), CT(CEPH_TAGS, word_admits))
WORD("admits", LINE, 1, VM(BY_UUID | READS_XML | MORE | OBJECTIONS, virt_admit(libvirt, uuid, xml, words[0])), CT(OBJECTIONS, word_admits))
WORD("accepts", LINE, 1, VM(BY_UUID | READS_XML | OBJECTIONS, accepts(libvirt, uuid, xml)), CT(OBJECTIONS, word_accepts))

/* Sessions and usage */
WORD("serial", LINE, 1, VM(EXISTING | EVENT_LOOP, virt_serial(libvirt, domain)), CT(EXISTING, console))
WORD("vnc", LINE, 1, VM(EXISTING | EVENT_LOOP, virt_vnc(libvirt, domain)), CT(0, refuse_screen))
WORD("exec", LINE, 2, NONE, CT(EXISTING, execute))
WORD("usage", LINE, 1, VM(MORE, virt_usage(libvirt, words[0])), CT(EXISTING, usage))

/* Devices */
WORD("edit", LINE, 2, VM(EXISTING | MORE, edit_settings(domain, words)), CT(EXISTING, edit))
WORD("try", STEP | LINE, 2, VM(EXISTING | MORE, edit_try(domain, words)), CT(EXISTING | OBJECTIONS, try_change))
WORD("attach", STEP, 2, VM(EXISTING | MORE, edit_attach(domain, words)), CT(EXISTING, attach))
WORD("detach", STEP, 2, VM(EXISTING | MORE, edit_detach(domain, words)), CT(EXISTING, detach))
WORD("plug", STEP, 2, VM(EXISTING | MORE, edit_plug(domain, words)), CT(EXISTING, plug))
WORD("unplug", STEP, 2, VM(EXISTING | MORE, edit_unplug(domain, words)), CT(EXISTING, unplug))
WORD("pass", STEP, 3, VM(EXISTING | MORE, passthrough_change(domain, words)), CT(EXISTING, word_pass))
WORD("drives", LINE, 1, VM(EXISTING | MORE, virt_drives(domain, words)), CT(0, refuse_drives))
WORD("media", STEP, 1, VM(EXISTING | READS_XML | SHOWN, define_with_media(domain, uuid, xml)), NONE)

/* Moving disks */
WORD("mirror", IMAGE, 2, VM(EXISTING | MORE, edit_mirror(domain, words)), NONE)
WORD("switch", STEP, 2, VM(EXISTING | MORE, edit_switch(domain, words)), NONE)
WORD("unmirror", STEP, 2, VM(EXISTING | MORE, edit_unmirror(domain, words)), NONE)
WORD("repoint", STEP, 5, VM(EXISTING | MORE, edit_repoint(domain, words)), CT(EXISTING | SHOWN, repoint))
WORD("repoint", STEP, 1, VM(EXISTING, edit_repoint(domain, words)), NONE)
WORD("park", STEP, 2, VM(EXISTING | MORE, edit_park(domain, words)), NONE)
WORD("unpark", STEP, 3, VM(OPTIONAL | MORE, unpark(domain, uuid, words)), NONE)
WORD("track", STEP, 3, NONE, CT(EXISTING, word_track))

/* Migration */
WORD("departs", STEP | LINE, 3, VM(OPTIONAL | MORE | OBJECTIONS, departs(domain, words)), CT(OBJECTIONS, word_departs))
WORD("receives", STEP | LINE, 3, VM(BY_UUID | MORE | OBJECTIONS | CEPH_TAGS, virt_receives(libvirt, uuid, words)), CT(OBJECTIONS | CEPH_TAGS, word_receives))
WORD("migrate", MIGRATE, 7, VM(EXISTING | MORE, virt_transfer(domain, words)), NONE)
WORD("sent", STEP, 2, VM(OPTIONAL | MORE, SETTLE(migrate_sent)), NONE)
WORD("thaw", STEP, 1, VM(OPTIONAL | MORE, SETTLE(migrate_thaw)), NONE)
WORD("yield", STEP, 1, VM(OPTIONAL | MORE, SETTLE(migrate_yield)), NONE)
WORD("vacate", STEP, 2, VM(OPTIONAL | MORE, SETTLE(migrate_vacate)), NONE)
WORD("received", STEP, 1, VM(OPTIONAL | MORE, SETTLE(migrate_received)), NONE)
WORD("proceed", STEP, 1, VM(OPTIONAL | MORE, SETTLE(migrate_proceed)), NONE)
WORD("discard", STEP, 2, VM(OPTIONAL | MORE, SETTLE(migrate_discard)), CT(SHOWN, word_discard))

/* UEFI variables and TPM state */
WORD("export", LINE, 1, VM(EXISTING, virt_export(libvirt, domain)), NONE)
WORD("import", IMPORT, 2, VM(BY_UUID, virt_import(libvirt, uuid)), NONE)
WORD("variables", STEP, 3, VM(BY_UUID, state_copy_variables(libvirt, uuid, words[0], words[1])), NONE)
WORD("attach-state", STEP, 3, VM(NO_LIBVIRT, state_mirror_change(STATE_ATTACH, words)), NONE)
WORD("detach-state", STEP, 1, VM(NO_LIBVIRT, state_mirror_change(STATE_DETACH, words)), NONE)
WORD("drop-state", STEP, 1, VM(NO_LIBVIRT, state_mirror_change(STATE_DROP, words)), NONE)
WORD("copy-state", STEP, 4, VM(NO_LIBVIRT, state_mirror_in_pool(STATE_ATTACH, words)), NONE)
WORD("load-state", STEP, 2, VM(NO_LIBVIRT, state_mirror_in_pool(STATE_LOAD, words)), NONE)
WORD("leave-state", STEP, 1, VM(NO_LIBVIRT, state_mirror_in_pool(STATE_DROP, words)), NONE)
WORD("erase-state", STEP, 1, VM(NO_LIBVIRT, state_mirror_in_pool(STATE_ERASE, words)), NONE)
WORD("watch-state", WATCH, 0, VM(NO_LIBVIRT, state_mirror_watch()), NONE)

/* All guests of the host */
WORD("watch", WATCH, 0, VM(EVENT_LOOP, virt_watch(libvirt)), ALL(all_guests_watch()))
WORD("usage", LINE, 0, VM(0, virt_usage(libvirt, NULL)), ALL(usage(argv)))
WORD("halt", STEP, 0, VM(EVEN_IF_AWAY, virt_halt_listed(libvirt, true)), ALL(halt(argv[1], true)))
WORD("off", STEP, 0, VM(EVEN_IF_AWAY, virt_halt_listed(libvirt, false)), ALL(halt(argv[1], false)))
WORD("running", LINE, 1, VM(EVEN_IF_AWAY, survey_running(libvirt)), ALL(running(argv)))
WORD("users", LINE, 2, VM(EVEN_IF_AWAY, survey_users(libvirt, words)), ALL(search_one(argv, consider_user)))
WORD("other-users", LINE, 3, VM(EVEN_IF_AWAY | MORE, survey_other_users(libvirt, words)), ALL(search_others(argv)))
WORD("identify", LINE, 1, VM(NO_LIBVIRT, inspect_print_identity(words[0])), ALL(inspect_print_identity(argv[2])))
WORD("reflinks", LINE, 2, VM(NO_LIBVIRT, inspect_print_reflinks(words[0], words[1])), ALL(inspect_print_reflinks(argv[2], argv[3])))
WORD("missing-files", LINE, 1, VM(NO_LIBVIRT, presence_print_missing()), ALL(presence_print_missing()))
WORD("missing-file", LINE, 2, VM(NO_LIBVIRT, presence_print_if_missing(words[0], words[1])), ALL(presence_print_if_missing(argv[2], argv[3])))
WORD("grow", STEP, 2, VM(0, virt_grow(libvirt, words[0], words[1])), ALL(search_one(argv, grow_if_user)))
WORD("vlan", STEP, 1, VM(NO_LIBVIRT, vlan_build(words[0])), ALL(vlan_build(argv[2])))
WORD("ceph-secrets", STEP, 1, VM(0, ceph_secrets_update(libvirt)), NONE)

/* Folders and devices of the host */
WORD("restartable", LINE, 1, VM(EXISTING | OBJECTIONS, passthrough_allows_restart(domain)), CT(EXISTING | OBJECTIONS, word_restartable))
WORD("mountable", LINE, 2, NONE, CT(EXISTING | OBJECTIONS, word_mountable))
WORD("attachment", LINE, 2, VM(NO_LIBVIRT | MORE, host_examine_attachment(words)), ALL(host_examine_attachment(argv + 2)))
WORD("resolve", LINE, 1, VM(NO_LIBVIRT, host_resolve(words[0])), ALL(host_resolve(argv[2])))
WORD("devices", LINE, 0, VM(NO_LIBVIRT, host_list_devices()), ALL(host_list_devices()))

#undef WORD
#undef VM
#undef CT
#undef ALL
#undef NONE
