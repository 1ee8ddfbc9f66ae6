/*
 * vm_options.inc: the options that are stored in a guest's definition. `vm create`, `ct create`, `vm set`, `vm show`, the
 * API and the web forms take them from this table. They are applied in this order, so an option overrides those above it.
 *
 *     VM_OPTION(key, name, value, kind, fallback, field, guests, flags, level, title, write, read, show, help)
 *
 *     key to fallback, help  as in struct option (node/commands/commands.h); only a new guest gets the fallback
 *     field                  its type in a form (node/commands/form_fields.inc)
 *     guests                 MACHINES, or ALL if containers have it too
 *     flags, level, title    as in struct vm_option (vm_options.h)
 *     write, read            change and read a machine's XML (node/hand/virt/edit/options.c)
 *     show                   prints what `read` has returned (node/cli/show/show_usage.c)
 *
 * `read` and `show` are NULL for an option that is shown from the host's report or with its devices.
 */

/* Released hosts expect these three apart from the others. vm_resize.h and cd_drives.c write them. */
VM_OPTION("memory", "memory", "SIZE", OPTION_TEXT, "1G", "size", ALL, VM_OPTION_ARGUMENT, 0, "memory",
	  NULL, NULL, NULL, "the memory size, such as 2G or 512M")
VM_OPTION("cpus", "cpus", "N", OPTION_NUMBER, "1", "plain", ALL, VM_OPTION_ARGUMENT, 0, "processors",
	  NULL, NULL, NULL, "the number of CPUs")
VM_OPTION("iso", "iso", "FILE", OPTION_MANY, NULL, "iso", MACHINES, VM_OPTION_ARGUMENT | VM_OPTION_LIVE, 0, "CD images",
	  NULL, NULL, NULL, "the file in a CD drive; can be repeated; 'none' for no CD")

/* The boot order may name disks, which get a new name with their bus. */
VM_OPTION("boot", "boot", "A,B", OPTION_TEXT, NULL, "plain", MACHINES, 0, 6, "boot order",
	  set_boot, get_boot, show_boot, "the boot order: disk, cdrom, network, or devices such as vdb")
VM_OPTION("disk_bus", "disk-bus", "[DISK=]BUS", OPTION_TEXT, NULL, "plain", MACHINES, 0, 6, "disk bus",
	  set_disk_bus, NULL, NULL, "virtio, scsi, sata or ide, for all disks or for one")
VM_OPTION("card_model", "card-model", "[MAC=]MODEL", OPTION_TEXT, NULL, "plain", MACHINES, 0, 6, "card model",
	  set_card_model, NULL, NULL, "as --model of 'vm attach', for all cards or for one")
VM_OPTION("os", "os", "linux|windows", OPTION_CHOICE, NULL, "plain", MACHINES, 0, 7, "operating system",
	  set_os, get_os, show_plain, "the guest's operating system, for hardware that suits it")
VM_OPTION("kvm", "kvm", "yes|no", OPTION_CHOICE, NULL, "plain", MACHINES, 0, 7, "use of KVM",
	  set_kvm, get_kvm, show_kvm, "use hardware virtualization; without it, the CPU is emulated")
VM_OPTION("cpu_model", "cpu-model", "MODEL", OPTION_TEXT, NULL, "plain", MACHINES, 0, 6, "CPU model",
	  cpu_set_model, cpu_get_model, show_plain,
	  "host-model, host-passthrough, a level such as x86-64-v2-AES, or a name of 'virsh cpu-models'")
VM_OPTION("localtime", "localtime", "yes|no", OPTION_CHOICE, NULL, "plain", MACHINES, 0, 6, "clock",
	  set_localtime, get_localtime, show_clock_base, "keep the guest's clock in local time, as Windows expects")
VM_OPTION("description", "description", "TEXT", OPTION_TEXT, NULL, "plain", ALL, VM_OPTION_LIVE, 6, "description",
	  set_description, get_description, show_notes, "your notes, at most 2000 bytes (500 for a container); an empty value removes them")

#undef VM_OPTION
