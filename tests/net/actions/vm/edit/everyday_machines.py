"""`vm clone`, `vm delete`, cloud-init seeds and commands for several machines."""
import json
import os
import re
import subprocess
from pathlib import Path
from typing import Any

from case import case
from cluster import expect, wait_for
from everyday_site import MIB, disks, local_file, refused, result_of, run, site, values, volumes, xml
from hosts import Hosts
from migration_site import FOLDER, Site
from vm_needs import LOCAL, TPM, define, disk, machine, qcow2

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGtlc3Q yes: #no"


def seed_of(s: Site, path: str) -> dict[str, Any]:
    """The files of a seed, by their first key. blkid must find the label that cloud-init looks for."""
    label = subprocess.check_output(["blkid", "-p", "-o", "value", "-s", "LABEL", s.file(1, path)], text=True)
    expect(label.strip().lower() == "cidata", f"its label is {label}")
    image = s.file(1, path).read_bytes()
    expect(all(name in image for name in (b"meta-data", b"user-data")), "it has both required files")
    sectors = [image[at:at + 2048].rstrip(b"\0") for at in range(0, len(image), 2048)]
    found = {next(iter(json.loads(text))): json.loads(text) for text in sectors if text.startswith(b'{"')}
    return found | {"user-data": next(text for text in sectors if text.startswith(b"#cloud-config"))}


@case("everyday: a clone has its own disks, identity and seed, and the source's UEFI variables", lasts=20)
def clone(clusters: list[Any]) -> None:
    s = site(clusters)
    s.add_bridge(1, "br0")
    key, data = local_file(s, "id.pub", f"# mine\n{KEY}\n".encode()), b"#cloud-config\nruncmd: [x]\n"
    run(s, "vm", "create", "base", "--node", "n1", "--disk", "2M@local", "--bridge", "br0", "--tpm",
        "--firmware", "uefi",
        "--memory", "64M", "--ssh-key", key, "--cloud-init", local_file(s, "user", data), "--ip", "192.0.2.10/24",
        "--gateway", "192.0.2.1", "--dns", "192.0.2.2")
    base, first = xml(s, "base"), seed_of(s, f"{FOLDER}/base-seed.raw")
    mac = values(base, "devices/interface/mac", "address")[0]
    expect(first["instance-id"]["public-keys"] == [KEY] and first["user-data"] == data, f"the seed has them: {first}")
    expect(first["version"]["config"] == [{"type": "physical", "name": "eth0", "mac_address": mac, "subnets": [
        {"type": "static", "address": "192.0.2.10/24", "gateway": "192.0.2.1", "dns_nameservers": ["192.0.2.2"]}]}],
        f"and the address: {first}")
    expect(values(base, "devices/disk/target", "bus") == ["virtio"] * 2, "a cloud kernel has a driver for the seed")
    contents = os.urandom(2 * MIB)
    s.file(1, f"{FOLDER}/base.raw").write_bytes(contents)
    run(s, "vm", "start", "base")
    refused(s, "vm", "clone", "base", "copy", says="essaim vm shutdown base")
    run(s, "vm", "stop", "base")
    refused(s, "vm", "clone", "base", "x" * 101, says="essaim help vm clone", code=2)
    expect("x-2'" in run(s, "vm", "clone", "base", "x" * 100, "--dry-run"), "a volume's name is shortened to fit")

    private = local_file(s, "id", b"-----BEGIN OPENSSH PRIVATE KEY-----\n")
    for words, says in ((("--ssh-key", private), "a private key"), (("--ip", "192.0.2.9"), "prefix length"),
                        (("--gateway", "192.0.2.1"), "need --ip"), (("--cloud-init", private), "#cloud-config")):
        refused(s, "vm", "clone", "base", "copy", *words, says=says, code=2)
    refused(s, "vm", "clone", "base", "base", says="already manages")
    s.file(1, f"{FOLDER}/copy.raw").write_bytes(b"somebody's")
    refused(s, "vm", "clone", "base", "copy", says="exists", dry_run=False)
    expect(volumes(s) == {"local/base", "local/base-seed"} and s.defined(1) == ["base"], "the new seed is removed")
    s.file(1, f"{FOLDER}/copy.raw").unlink()

    expect("machine-id" in run(s, "vm", "clone", "base", "copy"), "it warns of the machine ID")
    copy, second = xml(s, "copy"), seed_of(s, f"{FOLDER}/copy-seed.raw")
    expect(disks(s, "copy") == [f"{FOLDER}/copy.raw", f"{FOLDER}/copy-seed.raw"], "it has its own disks")
    expect(s.file(1, f"{FOLDER}/copy.raw").read_bytes() == contents, "with the source's data")
    expect(copy.findtext("uuid") != base.findtext("uuid") and values(copy, "devices/interface/mac", "address") != [mac],
           "and its own identity")
    expect("version" not in second and second["instance-id"]["local-hostname"] == "copy" and
           second["instance-id"]["instance-id"] != first["instance-id"]["instance-id"], f"a new seed: {second}")
    variables = [s.file(1, str(xml(s, name).findtext("os/nvram"))) for name in ("base", "copy")]
    expect(variables[0] != variables[1] and variables[0].read_bytes() == variables[1].read_bytes(), "copied variables")
    expect(not s.file(1, f"/var/lib/libvirt/swtpm/{copy.findtext('uuid')}").exists(), "its TPM is new")
    run(s, "vm", "start", "base", "copy")

    image = qcow2(f"{s.h.shared}/golden.qcow2")
    s.run(1, "qemu-img", "create", "-f", "qcow2", "-b", image, "-F", "qcow2", f"{LOCAL}/old.qcow2")
    define(s.h, "old", disk(f"{LOCAL}/old.qcow2", image="qcow2") + disk(s.h.disk("iso"), "vdb", more="<readonly/>") +
           f"<serial type='file'><source path='{LOCAL}/console.log'/></serial>"
           "<serial type='tcp'><source mode='bind' host='127.0.0.1' service='4555'/></serial>")
    run(s, "vm", "clone", "old", "twin", node=1)
    expect(disks(s, "twin") == [f"{LOCAL}/twin.qcow2", f"{s.h.shared}/iso.raw"], "outside of the storages too")
    expect("backing file" not in s.run(1, "qemu-img", "info", f"{LOCAL}/twin.qcow2"), "the copy is full")
    expect(values(xml(s, "twin"), "devices/serial/source", "path") == [f"{LOCAL}/twin-console.log"], "its own log")
    expect(values(xml(s, "twin"), "devices/serial", "type") == ["file", "pty"], "and not the source's TCP port")
    run(s, "vm", "clone", "old", "shared", "--storage", "vms")
    run(s, "vm", "start", "shared")
    s.h[1].save("shared")
    refused(s, "vm", "clone", "shared", "saved", says="its memory is saved")

    run(s, "vm", "stop", "copy")
    for name, change in (("moved", ("migrate", "copy", "--storage", "vms")),
                         ("sata", ("set", "copy", "--disk-bus", "sata"))):
        run(s, "vm", *change)
        run(s, "vm", "clone", "copy", name)
        expect(sorted(disks(s, name)) == [f"{s.h.shared}/{name}{end}.raw" for end in ("-seed", "")],
               f"a clone just after {change} has the present disks")


@case("everyday: vm delete takes only what the machine alone uses, and keeps it until it expires", lasts=20)
def delete(clusters: list[Any]) -> None:
    s = site(clusters)
    for name in ("own", "spare", "common"):
        run(s, "volume", "create", f"local/{name}", "1M", "--node", "n1")
    base, cd = qcow2(f"{s.h.shared}/base.qcow2"), s.h.disk("cd")
    s.run(1, "qemu-img", "create", "-f", "qcow2", "-b", base, "-F", "qcow2", f"{LOCAL}/top.qcow2")
    s.run(1, "ln", "-s", f"{FOLDER}/common.raw", f"{LOCAL}/link")
    define(s.h, "web", disk(f"{FOLDER}/own.raw") + disk(f"{FOLDER}/spare.raw", "vdb") + TPM +
           disk(f"{FOLDER}/common.raw", "vdc") + disk(f"{LOCAL}/top.qcow2", "vdd", "qcow2") +
           f"<disk type='file' device='cdrom'><source file='{cd}'/><target dev='sda'/></disk>",
           firmware=" firmware='efi'")
    s.h[1].virsh("define", machine(s.h, "stranger", disk(f"{LOCAL}/link")))
    s.h.become(3, "stranger", {"n1": "off"})
    run(s, "vm", "start", "web")
    web = xml(s, "web")
    state = [s.file(1, str(web.findtext("os/nvram"))), s.file(1, f"/var/lib/libvirt/swtpm/{web.findtext('uuid')}")]
    refused(s, "vm", "delete", "web", "--confirm", "web", says="essaim vm shutdown web")
    run(s, "vm", "stop", "web")
    refused(s, "vm", "delete", "web", "--confirm", "wb", says="must repeat its name")
    refused(s, "vm", "delete", "web", says="local/own, local/spare", dry_run=False)
    goes, stays = run(s, "vm", "delete", "web", "--dry-run").split("; leave ")
    expect(all(name in goes for name in ("top.qcow2", "UEFI variables", "TPM state")) and
           all(name in stays for name in ("local/common ('stranger' uses it)", base, cd)),
           f"it lists both: {goes}; {stays}")

    s.file(1, f"{FOLDER}/spare.raw").write_bytes(b"precious".ljust(MIB))
    run(s, "vm", "delete", "web", "--confirm", "web")
    expect(s.defined(1) == ["stranger"] and not any(path.exists() for path in state), "it is gone with its state")
    kept = [row["path"] for row in s.c.essaim(3, "volume", "kept")["kept"] if row["owner"] == "web"]
    expect(len(kept) == 6, f"two volumes, a file, its state and its definition are kept: {kept}")
    expect("<name>web</name>" in s.file(1, kept[-1]).read_text(), "the definition can be read")
    (spare,), files = [one for one in kept if one.startswith("local/spare.")], [one for one in kept if one[0] == "/"]
    refused(s, "vm", "create", "again", "--volume", spare, says=f"essaim volume rename {spare} spare")
    run(s, "volume", "rename", spare, "spare")
    run(s, "vm", "create", "web", "--disk", "1M@local", "--node", "n1")

    run(s, "cluster", "set", "keep-sources", "1s")
    wait_for(lambda: not s.c.essaim(3, "volume", "kept")["kept"], "they expire", step=0.5)
    expect(s.files(1) == ["common.raw", "spare.raw", "web.raw"], f"the others are left: {s.files(1)}")
    expect(s.file(1, f"{FOLDER}/spare.raw").read_bytes().startswith(b"precious"), "a recovered volume too")
    expect(Path(base).exists() and Path(cd).exists(), "and the backing file and the CD")
    expect(len(files) == 4 and not any(s.file(1, path).exists() for path in files), "the kept files are deleted")

    run(s, "cluster", "set", "keep-sources", "1d")
    moved = result_of(s, "vm", "migrate", "web", "--storage", "vms")["operation"]
    run(s, "vm", "migrate", "web", "--storage", "local")
    run(s, "vm", "delete", "web", "--confirm", "web")
    owners = {row["owner"] for row in s.c.essaim(3, "volume", "kept")["kept"]}
    expect(owners == {"web"}, f"the old disks of its migrations keep its name: {owners}")
    run(s, "volume", "confirm", moved)
    run(s, "volume", "confirm", "web")
    expect(s.files(1) == ["common.raw", "spare.raw"] and not s.c.essaim(3, "volume", "kept")["kept"],
           "volume confirm frees all the space at once")
    define(s.h, "empty", "")
    expect("no disk was taken" in run(s, "vm", "delete", "empty", "--confirm", "empty"), "a machine without disks")


@case("everyday: power commands take several names or a tag, go on after a failure, and work as a job", lasts=15,
      long=True)
def several(clusters: list[Any]) -> None:
    h = Hosts(clusters, 3, 2)
    c = h.c
    wait_for(lambda: all(node.status().get("level", 0) >= 6 for node in c), "the level is 6")
    for name, order in (("a", "none"), ("b", "2"), ("c", "1"), ("d", "none")):
        c.essaim(3, "vm", "define", h.definition(name), "--node", "n1", as_json=False)
        c.essaim(3, "vm", "set", name, "--order", order, "--tags", "shop" if name != "d" else "shops", as_json=False)
    plan = c.essaim(3, "vm", "start", "--tag", "shop", "--dry-run")["text"]
    expect(re.findall("'(.)'", plan) == ["c", "b", "a"] and not h[1].running(), f"in their order: {plan}")
    c.essaim(3, "vm", "start", "--tag", "shop", as_json=False)
    expect(h[1].running() == {"a", "b", "c"}, "those with the tag run")
    c.refused(3, "vm", "pause", "d", "a", says=["'d'", "it is off"])
    expect(h[1].virsh("domstate", "a").stdout.strip() == "paused", "the one after the failure is paused")
    c.refused(3, "vm", "stop", "a", "nobody", says=["nobody"])
    c.refused(3, "vm", "stop", "--tag", "none", says=["no machine has the tag"])
    c.refused(3, "vm", "stop", code=2, says=["missing NAME"])
    expect(h[1].running() == {"a", "b", "c"}, "a misspelled name stops nothing")
    said = c.essaim(3, "vm", "shutdown", "b", "d", "c", as_json=False)
    expect("done for 3 machines" in said and h[1].running() == {"a"}, f"one that is off counts as done: {said}")
    c.essaim(3, "vm", "start", "c", as_json=False)
    c.essaim(3, "vm", "stop", "a", "b", "a", as_json=False)
    c.essaim(3, "job", "add", "night", "--every", "10s", "--", "vm", "stop", "--tag", "shops", as_json=False)
    wait_for(lambda: c.essaim(3, "vm", "set", "c", "--tags", "shops", check=False) and not h[1].running(),
             "a job finds the machines that have the tag when it runs", step=0.5)


@case("everyday: a deletion asks the other hosts and waits for a silent one, and a name that is a number is refused",
      lasts=20)
def careful_deletion(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "vm", "create", "web", "--disk", "1M@vms", "--node", "n1")
    number = result_of(s, "vm", "migrate", "web", "--storage", "local")["operation"]
    name = str(number)
    run(s, "vm", "create", name, "--disk", "1M@vms", "--node", "n1")
    os.link(f"{s.h.shared}/{name}.raw", f"{s.h.shared}/link")  # No report shows that these are one file.
    s.h[2].virsh("define", machine(s.h, "stranger", disk(f"{s.h.shared}/link")))
    refused(s, "vm", "delete", name, "--confirm", name, says="'stranger' on 'n2' has it as a disk")
    s.h[2].virsh("undefine", "stranger")
    run(s, "vm", "create", "gone", "--disk", "1M@vms", "--node", "n1")
    run(s, "vm", "delete", "gone", "--confirm", "gone")
    os.link(next(Path(s.h.shared).glob("gone.deleted-*")), f"{s.h.shared}/recovered")
    s.h[2].virsh("define", machine(s.h, "stranger", disk(f"{s.h.shared}/recovered")))
    refused(s, "volume", "confirm", "gone", says="'stranger' on 'n2' has it as a disk")
    s.h[2].virsh("undefine", "stranger")
    s.h.become(3, "stranger", {})

    s.h[2].stop_libvirt()
    wait_for(lambda: all(s.h.libvirt(node)["n2"] != "seen" for node in (1, 2, 3)), "n2 no longer reports", 60)
    refused(s, "vm", "delete", name, "--confirm", name, says="'n2' does not report its machines")
    refused(s, "volume", "confirm", "gone", says="'n2'")
    s.h[2].start_libvirt()
    wait_for(lambda: all(s.h.libvirt(node)["n2"] == "seen" for node in (1, 2, 3)), "n2 reports again", 60)
    run(s, "vm", "delete", name, "--confirm", name)
    refused(s, "volume", "confirm", name, says="both an operation and a deleted machine")
