project('essaim', 'c',
  version: run_command('sed', '-n', '1s/.*(\\(.*\\)).*/\\1/p', 'debian/changelog', check: true).stdout().strip(),
  license: 'GPL-3.0-or-later',
  meson_version: '>=1.0',
  default_options: ['warning_level=3', 'buildtype=debugoptimized', 'b_ndebug=false'])

# The version is that of the changelog's first entry. Reading the file makes meson notice a new one.
import('fs').read('debian/changelog')

cc = meson.get_compiler('c')
# Clang is accepted for libFuzzer (tests/fuzz/meson.build).
if not cc.version().version_compare(cc.get_id() == 'clang' ? '>=22' : '>=16')
  error('essaim needs GCC 16 or later, but the compiler is @0@ @1@.'.format(cc.get_id(), cc.version()),
    'Install it as docs/install.md describes, delete this build folder, and build again.')
endif
# The option c_std of Debian 12's meson does not know gnu23.
add_project_arguments('-std=gnu23', language: 'c')
# Since GCC 15, an initializer such as {0} clears only the first member of a union, and no padding.
add_project_arguments(cc.get_supported_arguments('-fzero-init-padding-bits=all'), language: 'c')
add_project_arguments('-D_GNU_SOURCE', '-DESSAIM_VERSION="@0@"'.format(meson.project_version()), language: 'c')
# Includes name the path from the root: "gossip/lease/voter.h".
# The compiler gets only relative paths, so that ccache can share objects between clones.
relative_root = run_command('realpath', '--relative-to', meson.project_build_root(), meson.project_source_root(),
  check: true).stdout().strip()
add_project_arguments('-iquote', relative_root, language: 'c')
# GCC keeps the real folder in objects for link-time optimization. Without this option, ccache does not share them.
if not get_option('b_lto')
  add_project_arguments('-fdebug-prefix-map=@0@=.'.format(meson.project_source_root()), language: 'c')
endif
# Generated code is built without these: it is not ours to mend.
strict = cc.get_supported_arguments('-Wshadow', '-Wconversion', '-Wstrict-prototypes',
  '-Wmissing-prototypes', '-Wvla', '-Wundef', '-Wwrite-strings', '-Wimplicit-fallthrough',
  '-Wformat=2', '-Wno-unused-parameter', '-Wno-missing-field-initializers')

sodium = dependency('libsodium')
protobuf_c = dependency('libprotobuf-c')
libevent = dependency('libevent_core')
libevent_extra = dependency('libevent_extra')
microhttpd = dependency('libmicrohttpd', version: '>=0.9.75')
oath = dependency('liboath')
sqlite = dependency('sqlite3')
jansson = dependency('jansson', version: '>=2.14')
smartcols = dependency('smartcols')
inih = dependency('inih')
libssh = dependency('libssh')
expat = dependency('expat')
libvirt = dependency('libvirt', required: get_option('libvirt'))
libxml = dependency('libxml-2.0') # libvirt and libarchive link it too
libvirt_qemu = dependency('libvirt-qemu', required: libvirt.found())
fuse = dependency('fuse3', version: '>=3.3')
file_system_libraries = [dependency('blkid'), dependency('com_err'), dependency('ext2fs'), dependency('libntfs-3g')]
libarchive = dependency('libarchive')
libacl = dependency('libacl')
libmount = dependency('mount')
libudev = dependency('libudev')
zstd = dependency('libzstd')
nettle = dependency('nettle') # what libarchive itself is linked to
libnbd = dependency('libnbd')
xxhash = dependency('libxxhash')
# Meson would remember a failed check of the header even after the library has been installed.
wslay = cc.find_library('wslay', required: get_option('web'))
openssl = dependency('openssl', version: '>=3', required: wslay.found())
threads = dependency('threads')
cmocka = dependency('cmocka', required: get_option('tests'))

# One static library per top-level folder; tests/purity checks which may include which.
subdir('proto')
subdir('gossip')
subdir('actions')
subdir('node')
subdir('simulator')
alias_target('programs', essaimd, essaim, essaim_sim, essaim_hand, essaim_files, essaim_lvm, essaim_kernel_log,
  essaim_drbd, pveca, essaim_copy, essaim_backup, essaim_lxc, web_programs, web_pages,
  libvirt.found() ? [essaim_virt, essaim_virt_hook] : [])
if cmocka.found()
  subdir('tests')
endif

# What else is installed: manual pages, completion from the command table, the first configuration.
install_man('man/essaim.1', 'man/essaim-sim.1', 'man/pveca.1',
  'man/essaimd.8', 'man/essaim-hand.8', 'man/essaim-metrics.7')
install_data('etc/essaim.conf', install_dir: get_option('datadir') / 'essaim')
completions = {
  'bash': ['essaim', 'bash-completion/completions'],
  'zsh': ['_essaim', 'zsh/vendor-completions'],
  'fish': ['essaim.fish', 'fish/vendor_completions.d'],
}
foreach shell, where : completions
  custom_target('completion-' + shell, output: where[0],
    command: [essaim, 'help', '--complete', shell], capture: true,
    install: true, install_dir: get_option('datadir') / where[1])
endforeach
