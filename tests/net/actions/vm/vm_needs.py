"""Everything that a machine needs besides its XML, with libvirt's QEMU driver. No guest system is booted."""
import glob
import os
import shutil
import subprocess
from pathlib import Path

import daemon
import release
from case import Skip, case
from cluster import expect, wait_for
from hosts import Hosts
from vms import die, essaim, row_of

DOMAIN = """<domain type='qemu'><name>{name}</name>{sizes}
<os{firmware}><type arch='x86_64' machine='q35'>hvm</type></os>
<features><acpi/></features><devices>{devices}<controller type='usb' model='none'/></devices></domain>"""
TPM = "<tpm model='tpm-crb'><backend type='emulator' version='2.0'/></tpm>"
LOCAL = "/var/cache/libvirt"  # each host has its own


def two_hosts(clusters, nodes=2, emulated=True, daemons=None):
    if not (shutil.which("qemu-img") and shutil.which("swtpm_setup") and os.path.isdir("/usr/share/OVMF")):
        raise Skip("qemu-utils, swtpm-tools or ovmf is not installed: tools/install-deps")
    h = Hosts(clusters, nodes, 2, emulated=emulated, daemons=daemons)
    share(h, "vms", h.shared)
    return h


def share(h, name, path):
    h.c.essaim(1, "storage", "add", name, "--type", "dir", "--path", path, "--shared", "--nodes", "n1,n2",
               as_json=False)


def disk(path, target="vda", image="raw", more=""):
    return (f"<disk type='file'><driver type='{image}'/><source file='{path}'/>"
            f"<target dev='{target}'/>{more}</disk>")


def pool_disk(pool, volume):
    return f"<disk type='volume'><source pool='{pool}' volume='{volume}'/><target dev='vda'/></disk>"


def xml_file(h, text):
    path = Path(h.c.folder, "input.xml")
    path.write_text(text)
    return str(path)


def machine(h, name, devices, firmware="", sizes="<memory unit='MiB'>64</memory>"):
    return xml_file(h, DOMAIN.format(name=name, devices=devices, firmware=firmware, sizes=sizes))


def define(h, name, devices, node=1, **more):
    essaim(h, 1, "define", machine(h, name, devices, **more), "--node", f"n{node}")


def qcow2(path, *options):
    subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", *options, path, "1M"], check=True)
    return path


def shown(h, name):
    return h.c.essaim(2, "vm", "show", name)["vms"][0]


def refused_both_ways(h, *words, says):
    for dry_run in (["--dry-run"], []):
        h.c.refused(2, *words, *dry_run, says=says)


def succeeds(h, node, *words):
    return h.c.essaim(node, *words, check=False).returncode == 0


def state_files(h, node, name, uuid):
    folder = Path(h[node].folder, "lib")
    generated = [file.name for file in Path(h[1].folder).glob(f"lib/qemu/nvram/{name}_VARS.*.fd")]
    variables = min(generated, default=f"{name}_VARS.fd")
    return folder / "qemu/nvram" / variables, folder / f"swtpm/{uuid}/tpm2/tpm2-00.permall"


def before_start(h, node, command):
    """Has libvirt run a shell command before each start on that host."""
    hook = Path(h[node].folder, "etc/hooks/qemu.d/test")
    hook.write_text(f'#!/bin/sh\n[ "$2" != prepare ] || {{ {command}; }}\n')
    hook.chmod(0o755)


@case("vm needs: UEFI variables, TPM state and edits move with a machine and are never deleted", lasts=25)
def state_moves(clusters):
    h = two_hosts(clusters)
    define(h, "m", disk(h.disk("m")) + TPM, firmware=" firmware='efi'")
    essaim(h, 2, "start", "m")
    essaim(h, 2, "stop", "m")
    uuid = shown(h, "m")["uuid"]
    first, second = state_files(h, 1, "m", uuid), state_files(h, 2, "m", uuid)
    first[0].write_bytes(first[0].read_bytes()[:-4] + b"mark")
    before = [file.read_bytes() for file in first]

    before_start(h, 2, "echo 'not today' >&2; exit 1")
    h.c.refused(2, "vm", "start", "m", "--on", "n2", says=["not today"])
    for files in (first, second):
        expect([file.read_bytes() for file in files] == before, f"{files} have the state after a failed move")

    second[1].write_bytes(b"outdated")
    arrived = Path(h.c.folder, "arrived")
    before_start(h, 2, f"cat {second[0]} {second[1]} > {arrived}")
    h[1].virsh("attach-disk", "m", h.disk("more"), "vdb", "--config")
    h[1].virsh("setvcpus", "m", "3", "--maximum", "--config")
    essaim(h, 2, "start", "m", "--on", "n2")
    essaim(h, 2, "stop", "m")
    expect(arrived.read_bytes() == b"".join(before), "it started with its own state")
    expect([Path(kept).read_bytes() for kept in glob.glob(f"{second[1]}.essaim-*")] == [b"outdated"],
           "the file that was replaced is kept")
    definition = h[2].virsh("dumpxml", "m").stdout
    expect("more.raw" in definition and ">3</vcpu>" in definition, f"the edits came along: {definition}")
    wait_for(lambda: shown(h, "m")["cpus"] == 1, "one of its three processors is plugged in")

    essaim(h, 2, "rename", "m", "renamed")
    wait_for(lambda: shown(h, "renamed").get("libvirt_name") == "renamed", "its host reports the new name")
    variables = next(need["source"] for need in shown(h, "renamed")["needs"] if need["kind"] == "UEFI variables")
    expect(second[0].with_name(Path(variables).name).read_bytes() == second[0].read_bytes(), "it keeps its variables")
    essaim(h, 2, "undefine", "renamed")
    expect(all(file.exists() for file in first + second), "undefine deletes no state")


@case("vm needs: a volume is neither removed nor renamed, however a machine refers to it", lasts=20)
def volumes_in_use(clusters):
    h = two_hosts(clusters)
    c, vms = h.c, h.shared
    used = ("base", "linked", "slashes", "pooled", "ninth", "hard", "data", "snapped", "attached")
    for name in (*used, "free"):
        c.essaim(1, "volume", "create", f"vms/{name}", "1M", as_json=False)
    os.symlink(vms, f"{c.folder}/images")
    os.link(f"{vms}/hard.raw", f"{c.folder}/other-name")
    h[2].virsh("pool-create-as", "p", "dir", "--target", vms)
    qcow2(f"{vms}/middle.qcow2", "-F", "raw", "-b", "base.raw")
    forms = {
        "base": disk(qcow2(f"{c.folder}/clone.qcow2", "-F", "qcow2", "-b", f"{vms}/middle.qcow2"), image="qcow2"),
        "linked": disk(f"{c.folder}/images/linked.raw"),
        "slashes": disk(f"{vms}//slashes.raw"),
        "pooled": pool_disk("p", "pooled.raw"),
        "ninth": "".join(disk(h.disk(x), f"vd{x}") for x in "abcdefgh") + disk(f"{vms}/ninth.raw", "vdi"),
        "hard": disk(f"{c.folder}/other-name"),
        "data": disk(qcow2(f"{vms}/split.qcow2", "-o", f"data_file={vms}/data.raw"), image="qcow2"),
        "snapped": disk(f"{vms}/snapped.raw"),
        # A guest may write a qcow2 header to its raw disk. That must not count.
        "attached": disk(qcow2(f"{vms}/guest.img", "-F", "raw", "-b", "free.raw")),
    }
    for name, devices in forms.items():
        h[2].virsh("define", machine(h, name, devices))
    h[2].virsh("snapshot-create-as", "snapped", "s1", "--disk-only")
    h[2].virsh("start", "attached", "--paused")
    h[2].virsh("attach-disk", "attached", f"{vms}/attached.raw", "vdb", "--config")
    for name in reversed(used):
        c.refused(1, "volume", "remove", f"vms/{name}", says=[f"in use: the virtual machine '{name}' on 'n2'"])
        expect(os.path.exists(f"{vms}/{name}.raw"), f"{name} is still there")
    refused_both_ways(h, "volume", "rename", "vms/hard", "new", says=["'hard' on 'n2'"])
    wait_for(lambda: len(shown(h, "ninth")["disks"]) == 9, "all nine disks are shown")
    expect(shown(h, "pooled")["disks"][0]["storage"] == "vms/pooled", "a pool volume is shown as the file that it is")

    h[2].virsh("define", machine(h, "odd", disk(h.disk("odd"), image="vmdk")))
    refused_both_ways(h, "volume", "remove", "vms/free", says=["may be in use", "'odd'", "backing chain"])
    h[2].virsh("undefine", "odd")
    wait_for(lambda: succeeds(h, 1, "volume", "rename", "vms/free", "spare"), "an unused volume can be renamed")
    h[2].stop_libvirt()
    c.refused(1, "volume", "remove", "vms/spare", says=["'n2' could not be asked"])


@case("vm needs: what prevents a move is said first, by a dry run as by the command", lasts=25)
def refused_moves(clusters):
    h = two_hosts(clusters)
    for node in (1, 2):
        Path(h[node].folder, "cache/db.img").write_bytes(bytes(4096))
        h[node].virsh("pool-create-as", "default", "dir", "--target", LOCAL)
        os.symlink(h.disk(f"of-n{node}"), Path(h[node].folder, "cache/link"))
    define(h, "pooled", pool_disk("default", "db.img"))
    refused_both_ways(h, "vm", "start", "pooled", "--on", "n2", says=[f"{LOCAL}/db.img is not on a storage"])
    define(h, "linked", disk(f"{LOCAL}/link"))
    refused_both_ways(h, "vm", "start", "linked", "--on", "n2", says=["resolves to different files"])
    h[1].virsh("domrename", "linked", "other")
    refused_both_ways(h, "vm", "start", "linked", "--on", "n2", says=["essaim vm adopt other"])
    wait_for(lambda: "essaim vm adopt other" in essaim(h, 2, "show", "linked"), "the new name is shown")

    secret = "<encryption format='luks'><secret type='passphrase' usage='key'/></encryption>"
    define(h, "wired", disk(h.disk("wired"), more=secret) +
           "<interface type='network'><source network='lan'/></interface>"
           "<interface type='direct'><source dev='eth9'/></interface>"
           f"<serial type='file'><source path='{LOCAL}/logs/serial'/></serial>")
    refused_both_ways(h, "vm", "start", "wired", "--on", "n2",
                      says=["no network 'lan'", "no interface 'eth9'", "no secret 'key'", f"mkdir -p {LOCAL}/logs"])

    define(h, "m", disk(qcow2(f"{h.shared}/m.qcow2"), image="qcow2"))
    h[1].virsh("snapshot-create-as", "m", "before")
    advice = ["virsh snapshot-delete m before --metadata"]
    refused_both_ways(h, "vm", "undefine", "m", says=advice)
    essaim(h, 2, "start", "m")
    run = h[1].virsh("domid", "m").stdout
    plan = h.c.essaim(2, "node", "evacuate", "n1", "--dry-run")["text"]
    expect("only an offline migration takes its snapshots along" in plan, f"an evacuation would shut it down: {plan}")
    refused_both_ways(h, "vm", "start", "m", "--on", "n2", "--shutdown", says=advice)
    expect(h[1].virsh("domid", "m").stdout == run, "the guest was not disturbed")
    h[1].virsh("snapshot-delete", "m", "before", "--metadata")
    h[1].save("m")
    wait_for(lambda: all(row_of(h, node, "m")["saved"] for node in (1, 2)), "it is listed as saved")
    refused_both_ways(h, "vm", "start", "m", "--on", "n2", says=["virsh managedsave-remove m"])

    essaim(h, 2, "start", "m")  # without a guest system nobody hears the power button
    move = essaim(h, 2, "start", "m", "--on", "n2", "--shutdown", "--detach").strip()
    wait_for(lambda: "wait for the guest to shut down" in h.c.essaim(1, "op", "show", move, as_json=False),
             "the move waits for the guest")
    essaim(h, 2, "stop", "m")
    expect(h[1].running() | h[2].running() == set(), "the plug can be pulled during a move")


@case("vm needs: machines start where virsh would start them, but not two on one writable network disk", lasts=15)
def starts(clusters):
    h = two_hosts(clusters, emulated=False)

    def add(name, more, node, memory="<memory unit='MiB'>16</memory>"):
        text = Path(h.definition(name, more=more)).read_text().replace("<memory unit='MiB'>16</memory>", memory)
        essaim(h, 1, "define", xml_file(h, text), "--node", node)

    common = (disk(h.disk("read"), "vdb", more="<readonly/>") + disk(h.disk("quorum"), "vdc", more="<shareable/>") +
              "<disk type='file' device='cdrom'><source file='/gone.iso' startupPolicy='optional'/>"
              "<target dev='hdc'/></disk>")
    export = ("<disk type='network'><source protocol='nbd' name='x'><host name='nas.invalid' port='10809'/></source>"
              "<target dev='vdd'/></disk>")  # libvirt's test driver opens no disks
    add("a", common + export, "n1", "<memory unit='TiB'>64</memory><currentMemory unit='MiB'>16</currentMemory>")
    add("b", common, "n2", "<memory unit='TiB'>64</memory><memoryBacking><hugepages/></memoryBacking>")
    add("c", export, "n2")
    for name in "ab":
        essaim(h, 2, "start", name)
    refused_both_ways(h, "vm", "start", "c", says=["nbd://nas.invalid:10809/x is in use by 'a'"])
    expect(shown(h, "c")["disks"][1]["source"] == "nbd://nas.invalid:10809/x", "a network disk is shown")

    essaim(h, 2, "stop", "a")
    essaim(h, 2, "start", "a")
    h.c.essaim(2, "node", "evacuate", "n1", as_json=False)
    expect((h[1].running(), h[2].running()) == (set(), {"a", "b"}), "a machine that has just started is evacuated")


@case("vm needs: ha = restart holds only while another host could start the machine", lasts=35)
def failover_promise(clusters):
    h = two_hosts(clusters, emulated=False)
    local = disk(f"{LOCAL}/db.img", "vdb")
    essaim(h, 1, "define", h.definition("db", more=local))
    refused_both_ways(h, "vm", "set", "db", "--ha", "restart", says=[f"{LOCAL}/db.img is not on a storage"])
    h[1].virsh("domrename", "db", "other")

    uuid = "11111111-1111-4111-8111-111111111111"
    essaim(h, 1, "define", h.definition("web", uuid=uuid))
    for _ in range(3):  # each command may meet the host's own `vm arm`, and then waits for it
        for words in ("stop web", "set web --ha no", "set web --ha restart", "start web"):
            essaim(h, 2, *words.split())
    wait_for(lambda: row_of(h, 2, "web")["ha"] == "restart" and h[1].petted().endswith("."), "it is armed")

    h[1].virsh("define", h.definition("web", uuid=uuid, more=local))
    wait_for(lambda: row_of(h, 2, "web")["ha"] == "not armed", "a local disk disarms it")
    wait_for(lambda: h[1].petted().endswith("V"), "its host no longer stops it without a permit")
    expect("db.img" in shown(h, "web")["ha_obstacles"] and h[1].running() == {"web"}, "it runs on, with the reason")
    h.c.found(2, "VM_UNPROTECTED", says=("web",))
    h.c.found(2, "VM_EDITED", says=("db",))


@case("vm needs: after its host's death a machine has its shared TPM and edits, and local state is asked for", lasts=40)
def failover_state(clusters):
    h = two_hosts(clusters, nodes=3)
    define(h, "uefi", disk(h.disk("uefi")), firmware=" firmware='efi'")
    define(h, "m", disk(h.disk("m")) + TPM)
    folder, server = "/var/lib/libvirt/swtpm", Path(h.c.folder, "tpm-server")
    h.c.refused(2, "vm", "set", "m", "--ha", "restart", says=[f"storage add tpm --type dir --path {folder} --shared"])
    server.mkdir()
    for node in (1, 2):
        subprocess.run([*h[node].within(), "mount", "--mkdir", "--bind", str(server), folder], check=True)
    share(h, "tpm", folder)
    essaim(h, 2, "set", "m", "--ha", "restart")
    wait_for(lambda: row_of(h, 2, "m")["ha"] == "restart", "it is armed")
    essaim(h, 2, "start", "m")
    h[1].virsh("setmaxmem", "m", "80M", "--config")
    wait_for(lambda: shown(h, "m")["defined"]["memory"] == 80 << 20, "the edit is recorded")
    h.become(3, "m", {"n1": "running"})

    die(h, 1, "m")
    state, arrived = server / shown(h, "m")["uuid"] / "tpm2/tpm2-00.permall", Path(h.c.folder, "arrived")
    before = state.read_bytes()
    before_start(h, 2, f"cat {folder}/*/tpm2/tpm2-00.permall > {arrived}")
    wait_for(lambda: succeeds(h, 2, "node", "declare-dead", "n1", "--confirm", "n1"), "n1 is declared dead")
    wait_for(lambda: h[2].running() == {"m"} and not h.c.essaim(2, "op", "list"), "it is restarted on n2")
    expect(arrived.read_bytes() == before, "with its TPM state")
    expect(">81920</memory>" in h[2].virsh("dumpxml", "m").stdout, "and with the edit")
    refused_both_ways(h, "vm", "start", "uefi", "--on", "n2", says=["--on n2 --without-state"])
    for dry_run in (["--dry-run"], []):
        essaim(h, 2, "start", "uefi", "--on", "n2", "--without-state", *dry_run)


@case("vm needs: during an upgrade plain machines move, and those with state wait for its end", lasts=40)
def during_upgrade(clusters):
    h = two_hosts(clusters, nodes=3, daemons={1: release.previous(4)[0]})
    define(h, "plain", disk(h.disk("plain")))
    define(h, "m", disk(h.disk("m")) + TPM)
    h.c.essaim(2, "master", "transfer", "n3", as_json=False)  # an upgraded master plans
    for node in ("n2", "n1"):
        essaim(h, 1, "start", "plain", "--on", node)
        essaim(h, 1, "stop", "plain")
        if node == "n2":  # The old release has not recorded what libvirt added, so the upgraded host sees an edit.
            h.become(3, "plain", {"n2": "off"})
            h.c.refused(1, "vm", "start", "plain", "--on", "n1", says=["essaim vm adopt plain"])
            essaim(h, 2, "adopt", "plain")
    h.c.refused(3, "vm", "start", "m", "--on", "n2", says=["before every member runs this version"])
    h.c.refused(3, "vm", "undefine", "m", says=["would delete its TPM state"])
    h.c.essaim(1, "volume", "create", "vms/spare", "1M", as_json=False)
    h.c.refused(3, "volume", "remove", "vms/spare", says=["the older essaim on that host"])
    h.c[1].terminate()
    h.c[1].essaimd = daemon.ESSAIMD
    h.c[1].start()
    wait_for(lambda: succeeds(h, 1, "vm", "start", "m", "--on", "n2"), "it moves after the upgrade")
    wait_for(lambda: succeeds(h, 1, "volume", "remove", "vms/spare"), "and the volume can be removed")


@case("vm needs: ROMs, firmware and QEMU's own files are protected, and a new machine gets new variables", lasts=15)
def other_files(clusters):
    h = two_hosts(clusters)
    c, vms, files = h.c, h.shared, ("rom", "config", "memory", "vars")
    for name in files:
        c.essaim(1, "volume", "create", f"vms/{name}", "1M", as_json=False)
    h[1].virsh("define", xml_file(h, f"""<domain type='qemu' xmlns:qemu='http://libvirt.org/schemas/domain/qemu/1.0'>
        <name>odd</name><memory>65536</memory><features><acpi/></features>
        <os firmware='efi'><type arch='x86_64' machine='q35'>hvm</type><nvram>{vms}/vars.raw</nvram></os>
        <sysinfo type='fwcfg'><entry name='opt/x/y' file='{vms}/config.raw'/></sysinfo>
        <devices><interface type='user'><rom file='{vms}/rom.raw'/></interface></devices>
        <qemu:commandline><qemu:arg value='-object'/>
        <qemu:arg value='memory-backend-file,mem-path={vms}/memory.raw,id=m'/></qemu:commandline></domain>"""))
    for name in files:
        c.refused(2, "volume", "remove", f"vms/{name}", says=["'odd'"])
    for viewer in (1, 2):
        h.become(viewer, "odd", {"n1": "off"})
    refused_both_ways(h, "volume", "extend", "vms/vars", "+8M", says=["UEFI variables"])

    earlier = state_files(h, 1, "k", "")[0]
    earlier.write_text("of an earlier machine")
    essaim(h, 2, "create", "k", "--memory", "64M", "--disk", "1M@vms", "--firmware", "uefi", "--node", "n1")
    essaim(h, 2, "start", "k")
    essaim(h, 2, "pause", "k")
    h.become(2, "k", {"n1": "paused"})
    refused_both_ways(h, "volume", "snapshot", "vms/k", "copy", says=["in use"])
    essaim(h, 2, "stop", "k")
    h[1].virsh("domrename", "k", "other")
    own, = earlier.parent.glob("k_VARS.*.fd")
    expect(own.name in h[1].virsh("dumpxml", "other").stdout, "it keeps its own variables under another name")
    expect(earlier.read_text() == "of an earlier machine", "the earlier file is untouched")

    essaim(h, 2, "define", xml_file(h, """<domain type='qemu'><name>j</name><memory>65536</memory>
        <features><acpi/></features><os firmware='efi'><type arch='x86_64' machine='q35'>hvm</type>
        <nvram>/var/lib/libvirt/qemu/nvram/j_VARS.fd</nvram></os></domain>"""), "--node", "n1")
    essaim(h, 2, "rename", "j", "former")
    wait_for(lambda: not row_of(h, 1, "j") and not row_of(h, 2, "j"), "the name is free")
    define(h, "j", "", node=2, firmware=" firmware='efi'")
    refused_both_ways(h, "vm", "start", "j", "--on", "n1", says=["'former'", "UEFI variables"])
