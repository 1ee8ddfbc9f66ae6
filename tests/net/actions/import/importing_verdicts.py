"""What `vm import` says about a guest before it copies anything."""
import json
import os
import pty
import shlex
import subprocess
from pathlib import Path
from typing import Any

import daemon
from case import case
from cluster import expect
from container_site import Site, site
from containers_edit import hardware
from import_files import write
from importing_containers import HERE, lxc_dump
from importing_exact import small_root

SAMPLES = Path(__file__).parents[3] / "fuzz/corpus/import_text"
CONTAINER = "rootfs: a:b\nunprivileged: 1\n"
MACHINE = "scsi0: a:b\nscsi1: a:c\nboot: order=scsi1\n"
PLAN = ("verdict", "losses", "data_left_out", "not_in_backups", "host_devices")


def inspect(file: Path, *words: str) -> str:
    return subprocess.check_output([daemon.ESSAIM, "vm", "import", file, "--inspect", *words], text=True)


def attachments(report: str) -> list[list[str]]:
    return [shlex.split(line)[5:] for line in report.splitlines() if line.startswith("  attach")]


def verdicts(old: Path) -> None:
    for verdict, text, *words in (
            ("complete", CONTAINER + "features: nesting=1,fuse=1\ndev0: /dev/net/tun\nswap: 512\n[PENDING]"),
            ("complete", CONTAINER + "mp0: /srv,mp=/srv", "--storage", "/srv=fast"),
            ("degraded", CONTAINER + "mp0: /srv,mp=/srv"), ("degraded", CONTAINER + "dev0: /dev/kvm"),
            ("complete", CONTAINER + "dev0: /dev/kvm", "--host-devices"),
            ("degraded", "rootfs: a:b"), ("cannot work", CONTAINER + "features: mount=nfs"),
            ("cannot work", CONTAINER + "entrypoint: /app"), ("complete", CONTAINER + "entrypoint: /sbin/init"),
            ("degraded", CONTAINER + "net0: name=wan"), ("degraded", CONTAINER + "net0: name=eth0,link_down=1"),
            ("complete", CONTAINER + "net0: name=eth0"), ("degraded", MACHINE + "cicustom: user=a:b"),
            ("complete", MACHINE + "balloon: 0"), ("degraded", MACHINE + "[monday]"),
            ("degraded", MACHINE + "sata0: /dev/sdb"), ("degraded", MACHINE, "--storage", "scsi0=none"),
            ("cannot work", "scsi0: a:9/base-9-disk-0.raw/1/vm-1-disk-0.qcow2"),
            ("complete", "scsi0: a:base-9-disk-0/vm-1-disk-0"),
            ("complete" if os.path.exists("/usr/share/OVMF/OVMF_CODE.fd") else "degraded",
             MACHINE + "bios: ovmf\nefidisk0: a:d"),
            ("cannot work", MACHINE, "--storage", "scsi1=none")):
        guest = json.loads(inspect(write(old / "1.conf", text), "--json", *words))
        expect(guest["verdict"] == verdict, f"{text} {words} is {verdict}: {guest}")
    write(old / "firewall/2.fw", "[RULES]\n")
    expect("firewall are not applied" in inspect(write(old / "lxc/2.conf", CONTAINER)), "its rules are found")
    report = inspect(SAMPLES / "311.conf")
    expect(attachments(report) == [["--pci", "0000:0a:00.0"], ["--pci", "0000:02:00.0"], ["--pci", "0000:02:00.1"],
                                   ["--usb", "046d:c52b"]] and "order    7" in report and
           all(f"loss     {key} is left out" in report for key in ("hostpci2", "hostpci3", "usb1")) and
           "no vzdump archive holds the data of unused0" in report, report)
    report = inspect(SAMPLES / "501.conf")
    expect(attachments(report) == [["--device", "/dev/ttyUSB0"], ["--device", "/dev/dri/renderD128"],
                                   ["--mount", "/srv/old films:/films"], ["--mount", "/tank/Ann's photos:/photos:ro"]]
           and "no vzdump archive holds the data of mp0" in report and "last value" not in report, report)


def on_a_terminal(s: Site, answer: bytes, line: str) -> tuple[int, str]:
    ours, theirs = pty.openpty()
    os.write(ours, answer)
    command = shlex.join([daemon.ESSAIM, "--socket", s.c[1].socket, "--timeout", "50s", "vm", "import", *HERE])
    with subprocess.Popen(["setsid", "-wc", "timeout", "--foreground", "200", "sh", "-c", f"exec {command} {line}"],
                          stdin=theirs, stdout=theirs, stderr=theirs) as client:
        os.close(theirs)
        said = subprocess.run("cat", stdin=ours, capture_output=True).stdout.decode()
    os.close(ours)
    return client.returncode, said


@case("import: the verdict is that of --inspect, a terminal is asked, and tags, order and notes arrive", lasts=15)
def before_the_copy(clusters: list[Any]) -> None:
    with site(clusters) as s:
        old = Path(s.c.folder, "old")
        verdicts(old)
        text = (SAMPLES / "501.conf").read_text().replace("4G", "16M") + "#<" + "é" * 300
        backup = write(old / "a.tar", lxc_dump(small_root(old / "root"), text))
        code, said = on_a_terminal(s, b"\n", str(backup))
        expect(code == 1 and "mp1, tank:subvol-501-disk-1" in said and not list(s.shared.glob("*.raw")), said)
        code, said = on_a_terminal(s, b"y\n", f"--name piped - <{backup}")
        expect(code == 0 and "[y/N]" in said and "differences=0" in said and "vm attach piped --mount" in said, said)
        code, said = on_a_terminal(s, b"\n", f"--name piped --yes {backup}")
        expect(code == 1 and "[y/N]" not in said and "--copy" in said, f"it gets as far as the name: {said}")

        guest = s.c.essaim(3, "--timeout", "50s", "vm", "import", backup, *HERE, "--dry-run")["guest"]
        inspected = json.loads(inspect(backup, "--json"))
        expect(all(guest[key] == inspected[key] for key in PLAN), f"{guest} {inspected}")
        expect("its notes are cut" in guest["report"] and "the tag 'a/b' is left out" in guest["report"], f"{guest}")
        s.becomes("piped", {"n1": "off"})
        row = s.c[3].ask("vm list")["vms"][0]
        expect((row["tags"], row["order"]) == ("media,prod", 1), f"{row}")
        notes = hardware(s, "piped")["description"]
        expect(notes == "Notes with  café\n<" + "é" * 240, notes)
        expect(hardware(s, "piped")["host_devices"] == [], "it gets nothing of the host unasked")

        text = f"rootfs: a:b,size=16M\nhostname: files\nmp0: {old}/files,mp=/files,ro=1\n"
        words = ("vm", "import", write(old / "b.tar", lxc_dump(old / "root", text)), *HERE, "--host-devices")
        s.refused(*words, says="No such file")
        (old / "files").mkdir()
        s.run(*words)
        s.becomes("files", {"n1": "off"})
        expect(hardware(s, "files")["host_devices"][0]["value"] == f"{old}/files:/files:ro", "but on request")


@case("import: a zeroed header, a nested mount and firewall rules are not lost silently", lasts=10)
def hidden_losses(clusters: list[Any]) -> None:
    with site(clusters) as s:
        old = Path(s.c.folder, "old")
        root = small_root(old / "root")
        file = write(root / "etc/vzdump/pct.conf", "rootfs: a:b,size=16M\nhostname: a\nunprivileged: 1\n")
        for rules, verdict in (("[RULES]\n", "degraded"), ("", "complete")):
            write(root / "etc/vzdump/pct.fw", rules)
            data = subprocess.check_output(["tar", "-C", root, "-c", "./etc/vzdump/pct.conf", "./etc/vzdump/pct.fw",
                                            "./sbin", "./trees", "./etc/group"])
            expect(json.loads(inspect(write(old / "a.tar", data), "--json"))["verdict"] == verdict, rules)
        at = data.index(b"./trees/")
        damaged = write(old / "a.tar", data[:at] + bytes(512) + data[at + 512:])
        s.refused("vm", "import", damaged, *HERE, says="data follows its end mark")

        s.hosts[1].run("mount", "-t", "tmpfs", "tmpfs", str(root / "trees"))
        guest = s.c.essaim(3, "vm", "import", file, "--root", root, *HERE, "--dry-run")["guest"]
        expect(guest["verdict"] == "degraded" and guest["data_left_out"][0]["source"] == f"{root}/trees", f"{guest}")
