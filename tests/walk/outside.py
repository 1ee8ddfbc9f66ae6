"""What an administrator does without essaim, as `outside VERB` in scripts."""
import os

import ceph
import lab
import stamps
from access import Site
from cluster import expect
from rules import Event, input_number

DOMAIN = """<domain type='qemu'><name>{}</name><memory unit='MiB'>16</memory>
<os><type arch='x86_64' machine='pc'>hvm</type></os><features><acpi/></features>
<devices>{}<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>"""
CEPH_SOURCE = (f"<source protocol='rbd' name='{{}}'><host name='{lab.ROUTER}'/><auth username='{ceph.USER}'>"
               f"<secret type='ceph' usage='essaim-{ceph.POOL}'/></auth></source>")
VIRSH = ("virsh", "-q", "-c", "qemu:///system")
REPOSITORY_CHANGES = {
    "walk copy": "mkdir copy; cd vault; cp -r config keys ../copy; cd ../copy; mkdir data index locks snapshots; "
                 "cd ..; $restic -r copy copy --from-repo vault --from-password-file password; "
                 "rm -r vault; mv copy vault",
    "walk untag": '$restic -r vault tag --host "$1" --set other',
}


def disk_xml(site: Site, node: str, path: str, target: str, mode: str = "") -> str:
    kind, source = ("block", "dev") if path.startswith("/dev/") else ("file", "file")
    driver = "qcow2" if stamps.is_qcow2(site.read(node, path)) else "raw"
    element = f"<source {source}='{path}'/>"
    if path.startswith("rbd:"):
        kind, element = "network", CEPH_SOURCE.format(path.removeprefix("rbd:"))
    return (f"<disk type='{kind}'><driver name='qemu' type='{driver}' cache='none'/>{element}"
            f"<target dev='{target}'/>{mode and f'<{mode}/>'}</disk>")


def definition(site: Site, node: str, name: str, path: str) -> bytes:
    return DOMAIN.format(name, disk_xml(site, node, path, "vda")).encode()


def input_file(site: Site, name: str, data: bytes) -> str:
    site.write("", f"{site.inputs}/{name}", data)
    return f"{site.inputs}/{name}"


def make_image(site: Site, event: Event, path: str) -> None:
    number, base = input_number(event.label), event.value("base")
    if not base:
        site.write(event.node, path, stamps.image(number))
        return
    kind = "qcow2" if stamps.is_qcow2(site.read(event.node, base)) else "raw"
    header = input_file(site, event.key("header"), stamps.header(number))
    commands = (("qemu-img", "create", "-f", "qcow2", path, "1M"), ("qemu-io", "-c", f"write -s {header} 0 64k", path),
                ("qemu-img", "rebase", "-u", "-b", base, "-F", kind, path))
    expect(all(site.run(event.node, *words) for words in commands), f"the overlay {path} is made")


def change_repository(site: Site, event: Event, uuids: list[str]) -> bool:
    script = f"cd {os.path.dirname(site.inputs)}; restic='restic --no-cache -p password'; "
    return site.run(event.node, "sh", "-euc", script + REPOSITORY_CHANGES[event.name], "sh", *uuids)


def perform(site: Site, event: Event) -> bool:
    node = event.node
    if event.has("new"):
        make_image(site, event, event.arguments[-1])
    match event.words[1], *event.arguments:
        case "define", name, path:
            xml = definition(site, node, name, path)
            return site.run(node, *VIRSH, "define", input_file(site, event.key("xml"), xml))
        case "attach", name, target, path:
            xml = disk_xml(site, node, path, target, event.value("mode")).encode()
            return site.run(node, *VIRSH, "attach-device", "--config", name, input_file(site, event.key("xml"), xml))
        case "undefine", name:
            return site.run(node, *VIRSH, "undefine", name)
        case "remove", path:
            return site.run(node, "rm", path)
    raise ValueError(f"unknown command: {event}")
