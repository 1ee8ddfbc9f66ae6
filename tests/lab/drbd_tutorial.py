"""The commands of docs/drbd.md on two whole Debian hosts and a witness, followed by a power cut.

    web   writes all the time, migrates to b, and must come back on a with every completed write
    win   has UEFI variables and a TPM, which must come back too
    db    writes on b after its replication was cut, so a must refuse it
    old   migrates on a classic stack
"""
import base64
import subprocess
import tempfile
from pathlib import Path

from case import case
from degraded_site import bad_block
from machines_real import running
from site_of import Failure, expect, wait_for
from uefi_tpm import UNUSED_BLOCK, VARIABLES, endorsement_key, prepare_host

NEEDS_WHOLE_IMAGE = True
TUTORIAL = Path(__file__).resolve().parents[2] / "docs" / "drbd.md"
VIRSH = "virsh -q -c qemu:///system"
FOUND, COMPLETED = 0x9000, 0x9002  # where the guest keeps the counter that it booted with, and its last write
WRITER = bytes.fromhex(
    "31c0 8ed8 8ec0 fb"     # ds = es = 0; enable interrupts
    "be0006"                # Fill 10 MiB, so that a migration at 1 MiB/s can be interrupted:
    "c74410ffff c744140f93"  # the source is the BIOS
    "c74418ffff c7441c1093"  # the first target is at 1 MiB
    "b90080 b487 cd15"      # copy 64 KiB
    "fe441c 807c1cb0 72f0"  # repeat up to 11 MiB
    "bb0080 b90200 b600"    # the buffer is at 0x8000, and the counter in the second sector
    "b80102 cd13"           # read it
    "8b07 a30090"           # store it at FOUND
    "ff07 b80103 cd13"      # loop: increment and write it
    "72f7"                  # after an error, loop
    "8b07 a30290"           # store it at COMPLETED
    "f4f4f4f4 ebec"         # wait for four timer ticks; loop
).ljust(510, b"\0") + b"\x55\xaa" + bytes(512)


def essaim(site, words):
    return site.essaim("c", words + " --timeout 120s", limit=600)


def tutorial(site, start):
    """Runs the page's first command that starts so, with sizes that fit the lab."""
    line = next(line for line in TUTORIAL.read_text().splitlines() if line.startswith(f"    essaim {start}"))
    site["a"].sh(line.replace("20G", "1M").replace("2G", "16M") + " --timeout 120s", limit=600)


def counter(host, guest, address):
    return int(host.sh(f"{VIRSH} qemu-monitor-command {guest} --hmp 'xp /1hu {address}'", limit=120).split()[-1])


def await_writes(host, guest):
    before = counter(host, guest, COMPLETED)
    try:
        wait_for(lambda: counter(host, guest, COMPLETED) > before + 3, f"{guest} writes on {host.name}", 300, 3)
    except Failure as failure:  # This tells a guest that has crashed from a disk that fails or hangs.
        queries = ("info status", "info blockstats", "info registers", f"xp /2hu {FOUND}", "xp /1hu 0x8000")
        state = "".join(host.try_(f"{VIRSH} qemu-monitor-command {guest} --hmp '{query}' | head -n 6", limit=120)[1]
                        for query in queries)
        raise Failure(f"{failure}; its counter was {before}\n{state}") from None


def resource(host, volume):
    return host.sh(f"readlink /dev/essaim/mirror/{volume}").strip().replace("/dev/drbd", "essaim-")


def await_roles(host, volume, roles):
    """The command fails while essaim restarts the resource, as it may after an interrupted migration."""
    wait_for(lambda: host.try_(f"drbdadm role {resource(host, volume)}")[1].strip() == roles, f"{volume} is {roles}",
             step=2)


def await_machines(site, names, **wanted):
    def reached():
        rows = site.essaim("c", "vm list", check=False).get("vms", [])
        return set(names) <= {vm["name"] for vm in rows if wanted.items() <= vm.items()}
    wait_for(reached, f"{names}: {wanted}", limit=400, step=3)


def prepare(host):
    prepare_host(host)
    host.put("/root/writer.raw", WRITER)
    host.sh("vgcreate -q vg0 /dev/vdb", limit=120)


def form(site):
    site.start_daemon("c")
    site.essaim("a", "init a --profile default")
    for name, option in (("b", ""), ("c", "--witness")):
        token = site.essaim("a", f"token create {option}")["token"]
        site.essaim(name, f"join {site.address('a')} --token {token} {option}", limit=120)
    wait_for(lambda: site.whole() and site.status("c").get("level", 0) >= 5, "the cluster is at level 5", step=2)
    wait_for(lambda: [node["libvirt"] for node in essaim(site, "vm list")["nodes"]].count("seen") == 2,
             "both hosts report their libvirt", step=2)
    essaim(site, "storage add fast --type lvm --vg vg0 --nodes a,b")


def start_web(site):
    a = site["a"]
    tutorial(site, "storage add mirror")
    tutorial(site, "vm create web")
    a.sh(f"drbdadm primary {resource(a, 'web')} && dd if=/root/writer.raw of=/dev/essaim/mirror/web conv=fsync")
    tutorial(site, "vm set web")
    tutorial(site, "vm start web")
    await_writes(a, "web")


def migrate_web(site):
    """The refusals come first, and the migration shows that their commands help."""
    essaim(site, "drbd disconnect mirror/web")
    wait_for(lambda: essaim(site, "drbd list")["resources"][0]["outdated"], "b's copy is outdated", step=2)
    site.follow("c", "vm migrate web --to b", "is outdated")
    essaim(site, "drbd connect mirror/web")
    wait_for(lambda: "error" not in str(site.essaim("c", "vm migrate web --to b --dry-run", limit=300, check=False)),
             "web can migrate", limit=300, step=5)
    tutorial(site, "vm migrate web")
    await_writes(site["b"], "web")
    expect(counter(site["b"], "web", FOUND) == 0, "the guest did not boot again")
    expect("vm hand-over" in site["a"].sh("essaim audit", limit=120), "it was placed during the transfer")
    await_roles(site["b"], "web", "Primary/Secondary")
    wait_for(lambda: not any("allow-two-primaries" in site[name].sh(f"drbdsetup show {resource(site[name], 'web')}")
                             for name in "ab"), "both hosts forbid two primaries", step=2)


def cut_link_while_migrating(site):
    a, b = site["a"], site["b"]
    essaim(site, "vm migrate web --to a --limit-rate 1M --detach")
    wait_for(lambda: "web" in running(a), "the transfer has begun", limit=300, step=2)
    a.sh(f"drbdadm disconnect --force {resource(a, 'web')}")
    await_roles(a, "web", "Secondary/Primary")
    await_writes(b, "web")
    expect(running(a) == [] and counter(b, "web", FOUND) == 0, "the guest runs on, on its source")


def migrate_on_classic_stack(site):
    essaim(site, "drbd create r0 --legacy-stack --nodes a,b --on fast --size 8M --vg stack")
    essaim(site, "vm create old --memory 16M --disk 4M@r0 --image /root/writer.raw --node a")
    site.refused("c", "vm set old --ha restart", "needs a fence")
    essaim(site, "vm start old")
    await_writes(site["a"], "old")
    essaim(site, "vm migrate old --to b")
    await_writes(site["b"], "old")
    expect(counter(site["b"], "old", FOUND) == 0, "the guest did not boot again")
    essaim(site, "vm stop old")


def start_before_the_mapping(site):
    """As just after a boot, b is Primary but has not mapped the stack's partition."""
    def b_misses_the_group():
        return "missing" in [report["state"] for report in site.essaim("c", "storage show r0", check=False)["seen"]]
    device = site["b"].sh("drbdadm sh-dev r0").strip()
    site["b"].sh(f"vgchange -an stack && kpartx -d -s {device}")
    wait_for(b_misses_the_group, "b reports that the volume group is missing", step=1)
    site["b"].sh(f"systemd-run --on-active=20 --timer-property=AccuracySec=1 kpartx -a -s {device}")
    essaim(site, "vm start old")
    await_writes(site["b"], "old")
    essaim(site, "vm stop old")


def found(site, code, command):
    def look():
        findings = site.essaim("c", "doctor", check=False).get("findings", [])
        return any(finding["code"] == code and command in finding["command"] for finding in findings)
    wait_for(look, f"the doctor finds {code}", step=2)


def lose_a_generation(site):
    """b notices the loss of a's disk first, and cannot store the generation that it begins."""
    a, b = site["a"], site["b"]
    name = resource(b, "web")
    volume = b.sh(f"dmsetup ls | grep -o 'vg0-{name.replace('-', '--')}[^[:space:]]*'").strip()
    wait_for(lambda: not essaim(site, "drbd show mirror/web")["resources"][0]["outdated"], "both are current", step=2)
    b.sh(f"{VIRSH} suspend web", limit=120)
    b.sh(f"set -e; dmsetup table {volume} >/run/table; "
         f"dmsetup load {volume} --table \"0 $(cut -d' ' -f2 /run/table) error\"; dmsetup resume {volume}")
    a.sh(f"drbdadm detach {name}")
    wait_for(lambda: b.sh(f"drbdadm dstate {name}").startswith("Diskless"), "b has no disk")
    b.sh(f"dmsetup load {volume} </run/table && dmsetup resume {volume} && {VIRSH} resume web", limit=120)
    wait_for(lambda: "Can only connect" in b.sh("dmesg"), "DRBD refuses a's copy", step=2)
    found(site, "DRBD_MACHINE_WAITS", "essaim vm stop web; essaim vm start web")
    essaim(site, "vm stop web")
    wait_for(lambda: b.try_("essaim vm start web --timeout 120s", limit=600)[0] == 0, "web starts", 300, 5)
    await_writes(b, "web")


def start_db(site):
    essaim(site, "vm create db --memory 16M --disk 1M@mirror --image /root/writer.raw --node a")
    essaim(site, "vm start db")
    essaim(site, "vm stop db")
    await_roles(site["a"], "db", "Secondary/Secondary")
    essaim(site, "vm start db --on b")
    essaim(site, "vm set db --ha restart")


def move_onto_mirror(site):
    a, b = site["a"], site["b"]
    essaim(site, "vm create local --memory 16M --disk 4M@fast --image /root/writer.raw --node a")
    essaim(site, "vm start local")
    await_writes(a, "local")
    essaim(site, "vm migrate local --to b --storage fast=mirror")
    await_writes(b, "local")
    expect("cache='writethrough'" in b.sh(f"{VIRSH} dumpxml local", limit=120), "the disk has DRBD's cache mode")
    essaim(site, "volume extend mirror/local 6M")
    expect(str(6 << 20) in b.sh(f"{VIRSH} domblkinfo local vda | grep Capacity", limit=120), "the guest has the size")
    expect("(machine local): equal" in essaim(site, "drbd verify mirror/local")["text"], "the copies are equal")
    for words in ("vm stop local", "vm undefine local", "volume remove mirror/local"):
        essaim(site, words)


def create_win(site):
    """The TPM is manufactured here, because that takes minutes under emulation."""
    b = site["b"]
    essaim(site, "vm create win --firmware uefi --tpm --memory 128M --disk 1M@mirror --node b")
    uuid = b.sh(f"{VIRSH} domuuid win", limit=120).strip()
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["swtpm_setup", "--tpm2", "--tpmstate", folder, "--createek"], check=True, capture_output=True)
        b.put(f"/var/lib/libvirt/swtpm/{uuid}/tpm2/tpm2-00.permall", Path(folder, "tpm2-00.permall").read_bytes())
    essaim(site, "vm set win --ha restart")


def start_win(site):
    def started():
        """libvirt gives swtpm one second to come up, which an emulated host can miss."""
        status, said = b.try_("essaim vm start win --timeout 120s 2>&1", limit=600)
        expect(status == 0 or "swtpm" in said, said)
        return status == 0
    b = site["b"]
    wait_for(started, "win starts", limit=300)
    b.sh(f"{VIRSH} suspend win", limit=120)
    b.sh(f"printf wwwwwwwwwwww | dd of={VARIABLES} bs=4096 seek={UNUSED_BLOCK} conv=notrunc,nocreat")
    encoded = base64.b64encode(b"w" * 9).decode()
    wait_for(lambda: b.try_(f"grep -qaF {encoded} /dev/essaim/mirror/state-*")[0] == 0,
             "the changed variables are replicated while the machine runs", step=2)


def cut_power(site):
    a, b = site["a"], site["b"]
    await_machines(site, ["web", "win", "db"], ha="restart", node="b")
    port = int(resource(a, "db").removeprefix("essaim-")) - 1000 + 7900
    a.sh("nft 'add table inet cut; add chain inet cut in { type filter hook input priority 0; }; "
         f"add rule inet cut in tcp dport {port} drop; add rule inet cut in tcp sport {port} drop'")
    await_writes(b, "db")
    key, completed = endorsement_key(b), counter(b, "web", COMPLETED)
    b.power_off()
    await_machines(site, ["web", "win"], state="running", node="a")
    a.sh(f"{VIRSH} suspend win", limit=120)
    await_writes(a, "web")
    expect(counter(a, "web", FOUND) >= completed > 0, "every completed write is on a")
    expect(a.try_(f"grep -qaF wwwwwwwwwwww {VARIABLES}")[0] == 0, "a has the UEFI variables")
    expect(endorsement_key(a) == key, "a has the same TPM")
    expect(a.sh(f"drbdadm dstate {resource(a, 'db')}").startswith("UpToDate"), "DRBD trusts the stale copy")
    site.refused("c", "vm start db --on a", "is outdated")
    expect("db" not in running(a), "the stale copy is not used")


def boot_again(site):
    def healthy():
        pairs = essaim(site, "drbd list")["resources"]
        return len(pairs) == 5 and all(pair["verdict"] == "fine" and not pair["outdated"] for pair in pairs)
    for words in ("vm stop web", "vm stop win", "vm set db --ha no"):
        essaim(site, words)
    site["a"].sh("nft delete table inet cut")
    site.boot("b")
    wait_for(healthy, "b brings everything up, and all copies are current", limit=400, step=3)
    essaim(site, "vm start old")
    essaim(site, "vm stop old")


def shut_down(site):
    site["a"].sh("dmesg -C")
    site["b"].sh("systemctl poweroff --no-block", limit=120)
    wait_for(lambda: not site["b"].is_on(), "b is off", limit=300)
    expect(site["a"].sh("dmesg").count("-> TearDown") == 5, "b took each resource down before its network")


@case("the drbd tutorial: a writing guest and a UEFI guest with a TPM survive a power cut", lasts=1100)
def power_cut(new_site):
    site = new_site(count=3, whole="ab")
    # The image has no journal, and b must boot again after its power cut.
    subprocess.run(["tune2fs", "-j", site["b"].disks[0]], check=True, capture_output=True)
    site.boot()
    site.at_once(prepare, "ab")
    for part in (form, start_web, migrate_web, cut_link_while_migrating, migrate_on_classic_stack,
                 start_before_the_mapping, lose_a_generation, start_db, create_win, start_win, cut_power, boot_again,
                 move_onto_mirror, shut_down):
        part(site)


def attach_after_a_failed_write(site):
    """The first flush of a disk would report a failure from before the guest had it."""
    a = site["a"]

    def fail_a_write():
        with bad_block(a, "vg0-data", 100):
            a.try_("dd if=/dev/zero of=/dev/vg0/data bs=4k seek=100 count=1; sync", limit=120)

    essaim(site, "volume create fast/data 4M --node a")
    fail_a_write()
    expect(a.try_("sync /dev/vg0/data")[0] != 0, "Linux reports the failure to the next process that flushes")
    fail_a_write()
    essaim(site, "vm create spare --memory 16M --disk 4M@fast --node a")
    essaim(site, "vm start spare")
    essaim(site, "vm attach spare --volume fast/data")
    expect(a.try_("sync /dev/vg0/data")[0] == 0, "no old failure is left for the guest")
    essaim(site, "vm stop spare")


@case("drbd under a real guest: it outlives a bad sector on the last copy, and a failed write is reported", lasts=450)
def bad_sectors(new_site):
    site = new_site(count=3, whole="ab").boot()
    site.at_once(prepare, "ab")
    form(site)
    start_web(site)
    attach_after_a_failed_write(site)
    a = site["a"]
    volume = a.sh("dmsetup ls | grep -o 'vg0-essaim[^[:space:]]*'").strip()
    site["b"].power_off()
    wait_for(lambda: "outdated     b" in a.try_("essaim drbd show mirror/web")[1], "b's copy is outdated", step=2)
    with bad_block(a, volume, 100):
        status, said = a.try_("dd if=/dev/essaim/mirror/web of=/dev/null bs=4k skip=100 count=1 iflag=direct", 120)
        expect(status == 1, f"the read fails: {said}")
        await_writes(a, "web")
    with bad_block(a, volume, 0):
        found(site, "DRBD_WRITE_FAILED", "essaim vm stop web; essaim vm start web")
        # QEMU no longer flushes, so Linux keeps the failure of its own write-back for the next process.
        wait_for(lambda: a.sh("dmesg").count("drbd1000, logical block 0, lost") > 1, "a second write fails", 300, 3)
    essaim(site, "vm stop web")
    wait_for(lambda: a.try_("essaim vm start web --timeout 120s", limit=600)[0] == 0, "web starts", 300, 5)
    await_writes(a, "web")
    wait_for(lambda: "DRBD_WRITE_FAILED" not in a.try_("essaim doctor")[1], "the finding ends", step=2)
    a.sh("systemctl restart essaimd", limit=120)
    wait_for(lambda: "UpToDate" in a.try_("essaim drbd show mirror/web")[1], "the new daemon sees the volume", step=2)
    wait_for(lambda: "UNREACHABLE" in a.try_("essaim doctor")[1], "its doctor reports the dead host", step=2)
    expect("DRBD_WRITE_FAILED" not in a.try_("sleep 10; essaim doctor")[1], "a new daemon does not report it again")
