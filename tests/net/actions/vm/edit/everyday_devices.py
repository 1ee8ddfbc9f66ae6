"""`vm attach`, `vm detach`, the settings of `vm set`, and the usage of guests, with libvirt's QEMU driver."""
import json
import re
import subprocess
from typing import Any

from case import Skip, case
from cluster import expect, wait_for
from daemon import Refused
from everyday_site import disks, refused, run, shown, site, values, volumes, xml
from migration_site import FOLDER, Site
from monitoring import promtool
from vm_needs import TPM, define, disk, xml_file
from web import fetch


def keeps_addresses(s: Site, name: str) -> None:
    defined, running = ([address.attrib for address in xml(s, name, live=live).findall("devices/interface/address")]
                        for live in (False, True))
    expect(defined == running, f"the cards keep their PCI addresses at the next start: {defined}, {running}")


@case("everyday: a running guest gets and releases disks and cards, and a failure leaves it as it was", lasts=30)
def hot_plug(clusters: list[Any]) -> None:
    s = site(clusters)
    s.add_bridge(1, "br0")
    s.h[1].virsh("define", s.h.definition("web"))
    s.h.become(3, "web", {"n1": "off"})
    run(s, "vm", "adopt", "web")
    run(s, "vm", "start", "web")
    s.h.counts("web")

    expect("local/web-disk2" in run(s, "vm", "attach", "web", "--disk", "2M@local", "--dry-run") and not volumes(s),
           "the dry run names the volume, and creates none")
    expect("as vdb" in run(s, "vm", "attach", "web", "--disk", "2M@local"), "the answer has the target")
    run(s, "volume", "create", "vms/data", "1M")
    run(s, "vm", "attach", "web", "--volume", "vms/data", "--bus", "scsi")
    mac = re.findall("52:54:00[0-9a-f:]{9}", run(s, "vm", "attach", "web", "--bridge", "br0"))[0]
    for live in (False, True):
        expect(disks(s, "web", live=live)[1:] == [f"{FOLDER}/web-disk2.raw", f"{s.h.shared}/data.raw"], "it has both")
        expect(values(xml(s, "web", live=live), "devices/interface/mac", "address") == [mac], "and the card")
    keeps_addresses(s, "web")
    expect(mac in s.c[3].ask("vm definition", {"name": "web"})["definition"] and not shown(s, "web")["edited"],
           "the ledger has the definition")

    before = s.h[1].virsh("dumpxml", "web", "--inactive").stdout
    refused(s, "vm", "attach", "web", "--volume", "vms/data", says="has it as a disk")
    refused(s, "vm", "attach", "web", "--bridge", "br9", says="there is no bridge 'br9'")
    refused(s, "vm", "attach", "web", "--disk", "1M@local", "--bus", "sata", says="cannot get a disk on the bus sata")
    refused(s, "vm", "attach", "web", "--disk", "1M@local", "--bridge", "br0", says="exactly one of")
    refused(s, "vm", "attach", "web", "--bridge", "br0", "--vlan", "5000", says="1 to 4094")
    refused(s, "vm", "detach", "web", "vdz", says="no disk or network card 'vdz'")
    refused(s, "vm", "attach", "web", "--bridge", "br9", "--vlan", "5", says="no uplink 'br9' for VLAN 5")
    run(s, "volume", "create", "local/lost", "1M", "--node", "n1")
    s.file(1, f"{FOLDER}/lost.raw").unlink()
    refused(s, "vm", "attach", "web", "--volume", "local/lost", says="lost.raw", dry_run=False)
    expect(s.h[1].virsh("dumpxml", "web", "--inactive").stdout == before, "the definition is as it was")
    expect(volumes(s) == {"local/web-disk2", "vms/data", "local/lost"}, "and no volume is left over")

    for device in ("vdb", "vms/data", mac.upper()):
        run(s, "vm", "detach", "web", device)
    wait_for(lambda: shown(s, "web", "hardware")["hardware"]["pending"] == [], "the guest releases all three", step=0.5)
    expect(len(disks(s, "web", live=True)) == len(disks(s, "web")) == 1, "they are gone")
    expect(s.file(1, f"{FOLDER}/web-disk2.raw").exists(), "the data stays")
    s.h.counts("web")


@case("everyday: a card with a VLAN tag is an untagged port of that VLAN alone", lasts=20)
def vlan(clusters: list[Any]) -> None:
    if subprocess.call("unshare -n ip link add br0 type bridge vlan_filtering 1".split(), stderr=subprocess.DEVNULL):
        raise Skip("the kernel's bridges cannot filter VLANs")
    s = site(clusters)

    def on_host(*words: str) -> str:
        return subprocess.check_output(["nsenter", "-t", str(s.h[1].holder.pid), "-m", "-n", *words], text=True)

    def is_in_vlan() -> None:
        tap = values(xml(s, "web", live=True), "devices/interface/target", "dev")[0]
        found = json.loads(on_host("bridge", "-j", "vlan", "show", "dev", tap))[0]["vlans"]
        expect(found == [{"vlan": 20, "flags": ["PVID", "Egress Untagged"]}], f"the port is in VLAN 20: {found}")
    s.add_bridge(1, "br0")
    on_host("mount", "-t", "sysfs", "sysfs", "/sys")
    run(s, "vm", "create", "web", "--memory", "32M", "--disk", "1M@local", "--node", "n1")
    run(s, "vm", "start", "web")
    on_host(*"ip link set br0 type bridge vlan_filtering 1".split())
    run(s, "vm", "attach", "web", "--bridge", "br0", "--vlan", "20")
    is_in_vlan()
    expect([card["vlan"] for card in shown(s, "web", "hardware")["hardware"]["cards"]] == [20], "it is shown")
    run(s, "vm", "stop", "web")
    run(s, "vm", "start", "web")
    is_in_vlan()


@case("everyday: a detach that the guest ignores is pending, and keeps the volume in use", lasts=20)
def pending(clusters: list[Any]) -> None:
    s = site(clusters)
    s.add_bridge(1, "br0")
    s.create(s.h.shared)
    run(s, "vm", "attach", "web", "--disk", "1M@vms")
    expect("pending" in run(s, "vm", "detach", "web", "vdb"), "the command says so")
    expect(shown(s, "web", "hardware")["hardware"]["pending"] == [{"device": "vdb", "change": "detach"}], "vm show too")
    wait_for(lambda: "running guest still has it" in run(s, "vm", "show", "web"), "also for people")
    refused(s, "volume", "remove", "vms/web-disk2", says="in use")
    run(s, "vm", "attach", "web", "--bridge", "br0")
    keeps_addresses(s, "web")
    expect("as vdc" in run(s, "vm", "attach", "web", "--disk", "1M@vms"), "a new disk avoids the pending name")
    run(s, "vm", "stop", "web")
    wait_for(lambda: s.c.essaim(3, "volume", "remove", "vms/web-disk2", check=False).returncode == 0, "it is free")
    run(s, "vm", "start", "web")
    for target in ("vdx", "vdy"):  # Without libvirt's event, the second would wait 30 s for the host's next poll.
        path = s.h.disk(target)
        s.h[1].virsh("attach-disk", "web", path, target, "--live")
        wait_for(lambda: path in str(shown(s, "web")["disks"]), "a disk that virsh plugs in is reported", 25)


@case("everyday: a new q35 machine has spare ports, and another one is told that it has none", long=True)
def ports(clusters: list[Any]) -> None:
    s = site(clusters)
    s.add_bridge(1, "br0")
    s.add_bridge(1, "br1")
    run(s, "volume", "create", "local/system", "1M", "--node", "n1")
    run(s, "vm", "create", "new", "--volume", "local/system", "--disk", "1M@local", "--firmware", "uefi", "--memory",
        "64M", "--bridge", "br0", "--bridge", "br1")
    expect(disks(s, "new") == [f"{FOLDER}/system.raw", f"{FOLDER}/new-disk2.raw"], "the existing volume comes first")
    expect(values(xml(s, "new"), "devices/interface/source", "bridge") == ["br0", "br1"], "it has both cards")
    refused(s, "vm", "create", "twin", "--volume", "local/system", says="has it as a disk")
    run(s, "vm", "start", "new")
    run(s, "vm", "pause", "new")
    s.h[1].virsh("detach-disk", "new", "vdb", "--config")  # This leaves what a pending detach does, without the wait.
    for model in ("virtio", "e1000e", "e1000"):
        run(s, "vm", "attach", "new", "--bridge", "br0", "--model", model)
    keeps_addresses(s, "new")
    define(s.h, "old", disk(s.h.disk("old")))
    run(s, "vm", "start", "old")
    run(s, "vm", "attach", "old", "--bridge", "br0")
    refused(s, "vm", "attach", "old", "--disk", "1M@local", says="no free PCI Express port")


@case("everyday: a machine has 24 drives, with which it migrates live and offline", lasts=40, long=True)
def many_drives(clusters: list[Any]) -> None:
    s = site(clusters)
    names = [f"{FOLDER}/a-disk-with-a-long-name-{number:02}.raw" for number in range(22)]
    s.create(FOLDER, more="".join(disk(name, f"vd{chr(ord('b') + i)}") for i, name in enumerate(names)),
             files={name: name.encode().ljust(65536) for name in names})
    run(s, "vm", "attach", "web", "--disk", "1M@local")
    refused(s, "vm", "attach", "web", "--disk", "1M@local", says="at most 24 drives")
    expect(len(shown(s, "web")["disks"]) == 24, "all are listed")
    run(s, "vm", "migrate", "web", "--to", "n2")
    s.runs_on(2)
    run(s, "vm", "confirm", "web")
    run(s, "vm", "stop", "web")
    run(s, "vm", "migrate", "web", "--to", "n1")
    expect(all(s.file(1, name).read_bytes().startswith(name.encode()) for name in names), "each has its own data")


@case("everyday: vm set changes the boot order, buses, models, clock and description of a machine made with virsh",
      long=True)
def settings(clusters: list[Any]) -> None:
    s = site(clusters)
    s.add_bridge(1, "br0")
    card = "<interface type='bridge'><mac address='52:54:00:00:00:0{}'/><source bridge='br0'/></interface>"
    drive = "<disk type='file' device='cdrom'><target dev='sda' bus='sata'/></disk>"
    define(s.h, "win", disk(s.h.disk("a"), more="<boot order='1'/>") + disk(s.h.disk("b"), "vdb") + drive + TPM +
           card.format(1) + card.format(2))
    notes = "<b>&amp; 'x' \"y\"\nsecond line é"
    run(s, "vm", "set", "win", "--boot", "cd,disk", "--disk-bus", "sata", "--card-model", "e1000e", "--cpu-model",
        "Nehalem", "--localtime", "yes", "--description", notes, "--memory", "80M", "--tags", "a")
    hardware = shown(s, "win", "hardware")["hardware"]
    expect(hardware | {"cards": [c["model"] for c in hardware["cards"]]} == {
        "boot": ["cdrom", "disk"], "buses": {"sda": "sata", "sdb": "sata", "sdc": "sata"}, "cards": ["e1000e"] * 2,
        "os": "", "kvm": False, "host_devices": [],
        "cpu_model": "Nehalem", "localtime": True, "description": notes, "pending": []}, f"all is set: {hardware}")
    expect(xml(s, "win").findtext("memory") == str(80 * 1024), "the memory too")
    run(s, "vm", "start", "win")
    said = run(s, "vm", "set", "win", "--boot", "sdc,52:54:00:00:00:02", "--disk-bus", "sdb=scsi")
    run(s, "vm", "set", "win", "--card-model", "52:54:00:00:00:01=virtio", "--description", "")
    hardware = shown(s, "win", "hardware")["hardware"]
    expect("shut down and started again" in said and hardware["boot"] == ["sdc", "52:54:00:00:00:02"] and
           [c["model"] for c in hardware["cards"]] == ["virtio", "e1000e"] and hardware["description"] == "" and
           "virtio-scsi" in values(xml(s, "win"), "devices/controller", "model"), f"changes add up: {hardware}")
    before = s.h[1].virsh("dumpxml", "win", "--inactive").stdout
    for option, value, says in (("--boot", "vdq", "no device 'vdq'"), ("--boot", "disk,hd", "twice"),
                                ("--disk-bus", "nvme", "must be one of"), ("--disk-bus", "ide", "IDE"),
                                ("--cpu-model", "z80", "knows no CPU model"), ("--description", "a\x1b", "control"),
                                ("--description", "x" * 2001, "at most 2000")):
        refused(s, "vm", "set", "win", option, value, says=says)
    expect(s.h[1].virsh("dumpxml", "win", "--inactive").stdout == before, "a refusal changes nothing")
    run(s, "vm", "stop", "win")
    run(s, "vm", "start", "win")

    stale = s.c[3].ask("vm resize", {"name": "win", "cpus": 2})
    s.h[1].virsh("define", xml_file(s.h, before.replace("</name>", "</name><title>newer</title>")))
    run(s, "vm", "detach", "win", "sda")
    request = {"noun": "vm", "verb": "set", "blob": stale["definition"], "dry_run": True,
               "arguments": {"name": "win", "cpus": "2", "recorded": stale["recorded"]}}
    try:
        s.c[3].ask("op start", request)
        expect(False, "a definition from before the detach is refused")
    except Refused as refusal:
        expect("changed meanwhile" in str(refusal), str(refusal))


@case("everyday: addresses and usage are read on request, and a silent host leaves them unknown", lasts=20, long=True)
def usage(clusters: list[Any]) -> None:
    s = site(clusters)
    s.add_bridge(1, "br0")
    mac = "52:54:00:12:34:56"
    s.create(s.h.shared, more=f"<interface type='bridge'><mac address='{mac}'/><source bridge='br0'/></interface>")
    in_host = ("nsenter", "-t", str(s.h[1].holder.pid), "-n", "ip")
    s.run(1, *in_host, "neighbour", "add", "192.0.2.7", "lladdr", mac, "dev", "br0", "nud", "stale")

    def listed() -> Any:
        return s.c.essaim(3, "vm", "list", "--wide")["vms"][0]
    first = wait_for(lambda: (listed().get("usage") or {}).get("write_rate") and listed().get("usage"), "it writes")
    expect(first["memory"] > 1 << 20 and 0 <= first["cpus"] < 4, f"plausible values: {first}")
    wait_for(lambda: listed().get("usage", first).get("written_bytes", 0) > first.get("written_bytes", 0), "more")
    wait_for(lambda: re.search(r"web +n1 +\d+% .* 192\.0\.2\.7", run(s, "vm", "list", "--wide")), "the table has it")
    expect(shown(s, "web", "addresses")["addresses"] == ["192.0.2.7"], "vm show has the address")
    expect("usage" not in s.c.essaim(3, "vm", "list")["vms"][0], "the plain list asks no host")
    wait_for(lambda: {m["name"]: m.get("guests", {}).get("running") for m in s.c.essaim(3, "node", "list", "--wide")} ==
             {"n1": 1, "n2": 0, "n3": None}, "node list counts the guests")

    metrics = wait_for(lambda: (text := fetch(s.c, 1, "/metrics")[1]).count('{name="web"') > 5 and text, "the metrics")
    expect(re.search(r'^essaim_vm_disk_written_bytes_total\{name="web"\} [1-9]', metrics, re.M) and
           'essaim_vm_address{name="web",address="192.0.2.7"} 1' in metrics, f"have its values: {metrics}")
    promtool("check", "metrics", text=metrics)
    expect(not re.search(r'^essaim_vm_.*name="web"', fetch(s.c, 2, "/metrics")[1], re.M), "only its host exports them")

    s.c[1].stop()
    expect("usage" not in listed() and "usage" not in s.c.essaim(3, "vm", "show", "web")["vms"][0], "it is unknown")
    s.c[1].cont()


@case("everyday: a target that a pending change of bus has renamed is neither detached nor moved", lasts=15)
def renamed_target(clusters: list[Any]) -> None:
    s = site(clusters)
    s.create(s.h.shared)
    run(s, "vm", "attach", "web", "--disk", "1M@vms")
    run(s, "vm", "set", "web", "--disk-bus", "vdb=scsi")
    refused(s, "vm", "detach", "web", "vdb", says="name the disk by its path")
    refused(s, "vm", "migrate", "web", "--storage", "local", says="has a change of bus that applies at the next start")
    run(s, "vm", "detach", "web", f"{s.h.shared}/web-disk2.raw")
    expect(disks(s, "web") == [s.path], "by its path it leaves the definition")
