"""The options and defaults of `vm create`, and the hardware of imported machines, with libvirt's QEMU driver."""
import json
import shutil
import subprocess
from collections.abc import Iterator
from typing import Any
from xml.etree import ElementTree

from case import Skip, case
from cluster import expect, wait_for
from everyday_site import refused, run, shown, values, volumes, xml
from import_files import MIB, write
from importing import HERE, import_site
from migration_site import Site

SMALL = ("--node", "n1", "--memory", "64M", "--disk", "1M@vms", "--bridge", "br0")
COMPARED = ("features", "clock", "pm", "devices/rng", "devices/input", "devices/channel/target", "devices/disk/target",
            "devices/disk/driver", "devices/interface/model")


def facts(element: ElementTree.Element, path: str) -> Iterator[str]:
    yield f"{path} {sorted(element.attrib.items())} {(element.text or '').strip()}"
    for child in element:
        yield from facts(child, f"{path}/{child.tag}")


def hardware(s: Site, *command: str) -> set[str]:
    """What a command on the first host prints, as far as it is compared."""
    root = ElementTree.fromstring(subprocess.check_output([*s.h[1].within(), *command]))
    chipset = "q35" if "q35" in values(root, "os/type", "machine")[0] else "i440fx"
    return {chipset, *(fact for path in COMPARED for element in root.findall(path) for fact in facts(element, path))}


def compare_with_virt_install(s: Site) -> None:
    helper, device = s.h[1].hand.replace("essaim-hand", "essaim-virt"), "/dev/null"
    for system, variant in (("linux", "debian11"), ("windows", "win10")):
        theirs = hardware(s, "/usr/bin/python3", "/usr/bin/virt-install", "--connect", s.h[1].uri, "--name", "a",
                          "--osinfo", variant, "--import", "--disk", f"{device},type=block,format=raw", "--graphics",
                          "vnc", "--network", "bridge=br0", "--check", "all=off", "--quiet", "--print-xml")
        ours = hardware(s, helper, "compose", "a", str(64 * MIB), "2", device, "", "br0",
                        json.dumps({"settings": {"os": system}}))
        expect(len(theirs) > len(COMPARED) and theirs <= ours, f"{system} lacks {theirs - ours}")


def topology(s: Site, name: str) -> list[str]:
    return [values(xml(s, name), "cpu/topology", part)[0] for part in ("sockets", "cores")]


def options_site(clusters: list[Any]) -> tuple[Site, Any]:
    s, old = import_site(clusters)
    wait_for(lambda: all(node.status()["level"] >= 7 for node in s.c), "the level is 7")
    return s, old


@case("guest options: a new machine has virt-install's defaults and the options of vm set, and says that it lacks KVM",
      lasts=30, long=True)
def create(clusters: list[Any]) -> None:
    if not shutil.which("virt-install"):
        raise Skip("virt-install is not installed: tools/install-deps")
    s, _ = options_site(clusters)
    s.add_bridge(2, "br0")
    compare_with_virt_install(s)
    for words, says in (("--kvm yes", "has no KVM"), ("--cpu-model x86-64-v4", "avx512"), ("--boot vdq", "no device"),
                        ("--os linux --disk-bus ide", "IDE"), ("--nodes n2", "does not include"),
                        ("--order 0", "--order must"), ("--ha restart --disk 1M@local", "bad-disk2")):
        refused(s, "vm", "create", "bad", *SMALL, *words.split(), says=says, dry_run=False)
    refused(s, "vm", "create", "bad", *SMALL, "--cpus", "300", says="300 CPUs")
    run(s, "vm", "create", "win", *SMALL, "--os", "windows", "--disk-bus", "virtio", "--boot", "vda", "--dry-run")
    expect(not volumes(s), "the refusals have left no volume")

    made = s.c.essaim(3, "vm", "create", "win", *SMALL, "--os", "windows", "--cpus", "4", "--cpu-model",
                      "X86-64-v2-aes", "--localtime", "no", "--description", "<a>", "--tags", "a,b", "--order", "3",
                      "--nodes", "n1,n2", check=False)
    expect(made.returncode == 0 and "vm set win --kvm yes" in " ".join(made.stderr.split()), f"it warns: {made}")
    s.h.become(3, "win", {"n1": "off"})
    win = shown(s, "win", "hardware")
    wanted = {"os": "windows", "kvm": False, "cpu_model": "x86-64-v2-AES", "localtime": False, "description": "<a>",
              "tags": "a,b", "order": 3, "nodes": ["n1", "n2"]}
    expect({key: (win | win["hardware"])[key] for key in wanted} == wanted, f"it has its options: {win}")
    expect(topology(s, "win") == ["1", "4"], "its CPUs are cores")
    wait_for(lambda: "emulated" in run(s, "vm", "show", "win"), "vm show says that it is emulated")
    refused(s, "vm", "set", "win", "--cpus", "300", says="300 CPUs")
    run(s, "vm", "set", "win", "--cpus", "2")
    run(s, "vm", "clone", "win", "twin")
    expect(xml(s, "twin").findtext("genid") not in (xml(s, "win").findtext("genid"), "", None), "its genid is new")
    run(s, "vm", "set", "twin", "--os", "linux")
    twin = xml(s, "twin")
    expect(twin.find("features/hyperv") is None and twin.find("devices/rng") is not None and
           values(twin, "devices/disk/target", "bus") == ["sata"], "another system changes all but disks and cards")
    expect("without KVM" in run(s, "vm", "start", "win"), "the start warns")
    run(s, "vm", "migrate", "win", "--to", "n2")
    expect(s.h[2].running() == {"win"}, "it migrates live")
    run(s, "volume", "create", "vms/old", "1M")
    run(s, "vm", "create", "safe", "--volume", "vms/old", "--disk", "1M@vms", "--node", "auto", "--nodes", "n2",
        "--memory", "64M", "--ha", "restart")
    s.h.become(3, "safe", {"n2": "off"})
    expect(shown(s, "safe")["ha"] != "no", "a workflow records the options too")
    s.c.found(3, "VM_EMULATED", "n1", says=("--kvm yes",))


def monitor(s: Site, name: str, command: str, **arguments: str) -> Any:
    request = json.dumps({"execute": command, "arguments": arguments})
    return json.loads(s.h[1].virsh("qemu-monitor-command", name, request).stdout)["return"]


def places(devices: list[Any]) -> Iterator[tuple[str, tuple[int, int]]]:
    for device in devices:
        yield device["qdev_id"], (device["bus"], device["slot"])
        yield from places(device.get("pci_bridge", {}).get("devices", []))


def first_card(s: Site, name: str) -> Any:
    """Starts it, and returns the bus and slot of the card, as the firmware has numbered them."""
    def look() -> Any:
        return dict(places(monitor(s, name, "query-pci")[0]["devices"])).get("net0")
    s.h[1].virsh("start", name)
    return wait_for(lambda: (place := look()) and 0 < place[0] < 255 and place, "the buses are numbered")


@case("guest options: more devices and other options leave a card at its address", lasts=20, long=True)
def addresses(clusters: list[Any]) -> None:
    s, old = options_site(clusters)
    write(old / "storage.cfg", f"dir: shelf\n\tpath {old}\n")
    write(old / "images/7/a.raw", bytes(MIB))
    file = write(old / "qemu-server/7.conf", "machine: q35\nostype: l26\nmemory: 64\nsockets: 2\n"
                 "sata0: shelf:7/a.raw,wwn=0x5000c50015ea71ac\nnet0: virtio=02:00:00:00:00:07,bridge=br0\n")
    made = s.c.essaim(3, "vm", "import", file, *HERE, check=False)
    expect(made.returncode == 0 and "loses its WWN" in made.stderr and "without KVM" in made.stderr, made)
    s.h.become(3, "vm7", {"n1": "off"})
    for words in ("--bridge br0",) * 3 + ("--disk 1M@local --bus virtio", "--disk 1M@local --bus scsi"):
        run(s, "vm", "attach", "vm7", *words.split())
    run(s, "vm", "set", "vm7", "--cpus", "4", "--os", "linux", "--card-model", "e1000")
    expect(topology(s, "vm7") == ["2", "2"], "the sockets stay")
    expect(first_card(s, "vm7") == (6, 18), "the imported card is where Proxmox has it")
    expect(not monitor(s, "vm7", "qom-get", path="/machine/acpi-device",
                       property="acpi-pci-hotplug-with-bridge-support"), "and its slot keeps its name")
    s.h[1].virsh("destroy", "vm7")

    run(s, "vm", "create", "new", *SMALL, "--bridge", "br0", "--os", "linux")
    s.h.become(3, "new", {"n1": "off"})
    run(s, "vm", "detach", "new", values(xml(s, "new"), "devices/interface/mac", "address")[0])
    run(s, "vm", "attach", "new", "--bridge", "br0", "--model", "e1000")
    expect(first_card(s, "new") == (2, 0), "the bridge for an older card has not taken the port before the other card")
    s.h[1].save("new")
    s.h.become(3, "new", {"n1": "off"})
    expect("started again" in run(s, "vm", "set", "new", "--os", "windows"), "a saved guest keeps its hardware")
    expect(xml(s, "new").findtext("genid"), "Windows gets a generation ID")


@case("guest options: a new bus drops what it cannot have, and Windows gets a first card that it can drive", lasts=15)
def suitable_devices(clusters: list[Any]) -> None:
    s, old = options_site(clusters)
    write(old / "a.raw", bytes(1 << 20))
    file = write(old / "7.conf", "ostype: win10\nmemory: 64\nscsi0: shelf:7/a.raw,ssd=1,wwn=0x5000c50015ea71ac\n")
    run(s, "vm", "import", str(file), "--storage", "vms", "--node", "n1")
    s.h.become(3, "vm7", {"n1": "off"})
    for bus in ("sata", "virtio"):
        run(s, "vm", "set", "vm7", "--disk-bus", bus)
        expect(values(xml(s, "vm7"), "devices/disk/target", "bus") == [bus], bus)
    run(s, "vm", "attach", "vm7", "--bridge", "br0")
    expect(values(xml(s, "vm7"), "devices/interface/model", "type") == ["e1000e"], "Windows has that driver")
