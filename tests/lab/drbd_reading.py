"""Copies, clones and backups of DRBD volumes: without the link, in a split brain, and with a dead host."""
import hashlib
import json
import shutil
from pathlib import Path
from typing import Any

from case import case
from drbd_tutorial import await_machines, form, prepare
from import_files import MIB, contents, vma_parts
from site_of import expect, wait_for
from stack_site import StackSite

NEEDS_WHOLE_IMAGE = True
DISK = "/dev/essaim/mirror/web"
SIZE = 2 * MIB


def write(lab: StackSite, host: str) -> str:
    """Fills the volume, and returns its hash."""
    script = f"head -c {SIZE} /dev/urandom | dd of={DISK} bs=64k conv=fsync 2>/dev/null; md5sum {DISK}"
    return str(lab.as_primary(host, lab.resource("mirror/web"), script).split()[0])


def data(lab: StackSite, volume: str, host: str = "a") -> str:
    storage, name = volume.split("/")
    if storage == "fast":
        return str(lab.sh(host, f"head -c {SIZE} /dev/vg0/{name} | md5sum").split()[0])
    return str(lab.as_primary(host, lab.resource(volume), f"md5sum /dev/essaim/{volume}").split()[0])


def roles_and_marks(lab: StackSite, host: str) -> tuple[str, str, int]:
    resource = lab.resource("mirror/web")
    generation = lab.sh(host, f"drbdadm get-gi {resource}")
    return lab.state(host, resource)["role"], generation, json.dumps(lab.essaim("audit")).count("outdate")


def diverge(lab: StackSite, verdict: str) -> None:
    """The link must be down. The ledger calls b's copy current."""
    resource = lab.resource("mirror/web")
    write(lab, "b")
    lab.sh("a", f"drbdadm disk-options --fencing=dont-care {resource}")
    write(lab, "a")
    lab.sh("a", f"drbdadm disk-options --fencing=resource-and-stonith {resource}")
    lab.verdict(resource, verdict)


# ---- volumes ----

def cached_backing(lab: StackSite, resource: str) -> None:
    """An open device keeps its page cache, and DRBD holds the backing volume open."""
    lab.sh("a", f"md5sum $(drbdadm sh-ll-dev {resource})")
    wanted = write(lab, "b")
    lab.essaim("volume copy mirror/web fast/fresh")
    expect(data(lab, "fast/fresh") == wanted, "the copy has the peer's last writes")
    sizes = {one["size"] for one in lab.essaim("volume list")["recorded"]}
    expect(sizes == {SIZE}, f"DRBD's metadata is not copied: {sizes}")


def primary_stays(lab: StackSite, resource: str) -> None:
    lab.sh("b", f"drbdadm primary {resource}")
    lab.fails("volume copy mirror/web fast/held --node a", "Primary on the other host")
    wait_for(lambda: "on b to" in str(lab.essaim("volume copy mirror/web fast/held --dry-run")), "b is the source")
    lab.essaim("volume copy mirror/web fast/held")
    expect(lab.state("b", resource)["role"] == "Primary", "the source is still Primary")
    expect(data(lab, "fast/held") == data(lab, "mirror/web", "b"), "it was read there")


def peer_writes_meanwhile(lab: StackSite, resource: str) -> None:
    number = lab.essaim("volume copy mirror/web fast/torn --node a --limit-rate 128K --detach")["operation"]
    first = lab.sh("a", "head -c 4096 /dev/vg0/held | md5sum")
    wait_for(lambda: lab.sh("a", "head -c 4096 /dev/vg0/torn | md5sum") == first, "the copy has begun", step=1)
    write(lab, "b")
    lab.fails(f"op wait {number}", "was written to")


def without_the_link(lab: StackSite, resource: str) -> None:
    wanted = write(lab, "a")
    lab.cut(resource)
    before = roles_and_marks(lab, "a")
    lab.essaim("volume copy mirror/web fast/alone")
    expect(data(lab, "fast/alone") == wanted, "the copy has the data")
    expect(roles_and_marks(lab, "a") == before, f"role, generation and marks are still {before}")
    lab.sh("a", f"touch /var/lib/drbd/{resource}.failed")
    lab.fails("volume copy mirror/web fast/newer", "the other copy may be newer")
    lab.sh("a", f"rm /var/lib/drbd/{resource}.failed")
    wanted = write(lab, "b")
    expect(roles_and_marks(lab, "a") != before, "a write does leave a mark")
    lab.fails("volume copy mirror/web fast/newer --node a", "is outdated")
    lab.essaim("volume copy mirror/web fast/newer")
    expect(data(lab, "fast/newer") == wanted, "the current copy is chosen")
    diverge(lab, "diverged")
    lab.fails("volume copy mirror/web fast/half --node b", "essaim drbd recover")


@case("drbd reading: a copy of a volume has current data, and leaves roles and marks as they were", lasts=200)
def volumes(new_site: Any) -> None:
    lab = StackSite(new_site).add_mirror()
    lab.essaim(f"volume create mirror/web {SIZE}B")
    for part in (cached_backing, primary_stays, peer_writes_meanwhile, without_the_link):
        print(f"     {part.__name__}", flush=True)
        part(lab, lab.resource("mirror/web"))


# ---- guests ----

class GuestSite(StackSite):
    """Two hosts with libvirt, and a witness. The stopped machines are on b, and each host has a repository."""

    def __init__(self, new_site: Any) -> None:
        self.site = new_site(count=3, whole="ab")
        for host in "ab":
            self.site[host].words += " apparmor=1"
        self.site.boot().at_once(self.prepare_host, "ab")
        form(self.site)
        self.add_mirror()
        for host in "ab":
            self.essaim(f"repository add on-{host} /srv/on-{host}", host)
        self.essaim(f"vm create web --memory 16M --node b --disk {SIZE}B@mirror")

    @staticmethod
    def prepare_host(host: Any) -> None:
        prepare(host)
        host.put("/usr/bin/restic", Path(shutil.which("restic") or "/usr/bin/restic").read_bytes())
        host.sh(f"chmod +x /usr/bin/restic; mkdir /srv/on-{host.name}")


def stopped_guest_without_the_link(lab: GuestSite) -> None:
    wanted = write(lab, "b")
    lab.cut(lab.resource("mirror/web"))
    before = roles_and_marks(lab, "b")
    said = str(lab.essaim("backup run web --to on-b"))
    expect("is complete" in said and "may not hold" not in said, f"the backup is not in doubt: {said}")
    lab.essaim("vm clone web twin --storage fast")
    expect(data(lab, "fast/twin", "b") == wanted, "the clone has the data")
    expect(roles_and_marks(lab, "b") == before, f"role, generation and marks are still {before}")


def split_guest(lab: GuestSite) -> None:
    diverge(lab, "split-brain")  # They have not met, but without a carrier both are StandAlone.
    for words in ("vm start web", "vm clone web half --storage fast", "vm migrate web --storage fast"):
        lab.fails(words, "has a split brain")
    said = str(lab.essaim("backup run web --to on-b --keep 1"))
    expect("is complete" in said and "has a split brain" in said, f"the backup names the split: {said}")
    expect(len(lab.essaim("backup list web --from on-b", "b")["backups"]) == 2, "the older backup stays")
    lab.rejoin(lab.resource("mirror/web"))
    lab.essaim("drbd recover mirror/web --keep b")
    lab.verdict(lab.resource("mirror/web"), "fine")
    said = str(lab.essaim("backup restore web --from on-b --dry-run", "b"))
    expect("may have differed" in said, f"a restore warns of that backup: {said}")
    lab.essaim("backup run web --to on-b --keep 2")
    doubts = [one["doubtful"] for one in lab.essaim("backup list web --from on-b", "b")["backups"]]
    expect(doubts == [False, True, False], f"it does not displace the older backup later: {doubts}")


def tpm_folder(lab: GuestSite, host: str) -> str:
    return f"/var/lib/libvirt/swtpm/{lab.sh(host, 'virsh -q -c qemu:///system domuuid keys')}/tpm2"


def guest_with_state(lab: GuestSite) -> None:
    """A restore fills the state volume, and is much faster here than a start."""
    lab.essaim("vm create keys --memory 16M --node b --disk 1M@mirror --tpm")
    wait_for(lambda: "state-" in str(lab.essaim("volume list")["recorded"]), "it has a state volume", 400, 3)
    folder = tpm_folder(lab, "b")
    lab.sh("b", f"mkdir -p {folder}; printf secret >{folder}/key")
    lab.essaim("backup run keys --to on-b")
    lab.essaim("backup restore keys --from on-b --confirm keys", "b")


def state_moves_first(lab: GuestSite) -> None:
    lab.site.follow("a", "backup run keys --to on-a", "its host is dead")
    expect(lab.sh("a", f"cat {tpm_folder(lab, 'a')}/key") == "secret", "a has the TPM state")
    lab.essaim("backup run keys --to on-a")


def host_dies(lab: GuestSite) -> None:
    lab.essaim("vm create safe --memory 16M --node b --disk 1M@mirror")
    wanted = write(lab, "b")
    number = lab.essaim("vm clone twin late --limit-rate 64K --detach")["operation"]
    lab.site["b"].power_off()
    wait_for(lambda: lab.site["a"].try_("essaim node declare-dead b --confirm b", 120)[0] == 0, "b is dead", 300, 3)
    lab.fails(f"op wait {number}", "dead")
    wait_for(lambda: lab.state("a", lab.resource("mirror/web"))["connection"] != "Connected", "DRBD notices", step=1)

    before = roles_and_marks(lab, "a")
    lab.essaim("backup run web --to on-a")
    expect(roles_and_marks(lab, "a") == before, f"role, generation and marks are still {before}")
    lab.essaim("backup restore web --from on-a --confirm web")
    expect(data(lab, "mirror/web-restored") == wanted, "the backup of a's copy is restored onto the mirror")


def one_copy(lab: GuestSite) -> None:
    lab.fails("vm clone safe second", "essaim vm migrate safe --to a")
    lab.site.follow("a", "vm attach safe --disk 1M@mirror", "its host is dead")
    await_machines(lab.site, ["safe"], node="a", state="off")
    lab.essaim("vm clone safe second")
    expect(data(lab, "mirror/second") == data(lab, "mirror/safe"), "the clone has the data")
    lab.essaim("vm attach safe --disk 1M@mirror")
    expect("mirror/safe-disk2" in lab.sh("a", "virsh -c qemu:///system domblklist safe"), "the disk is attached")

    disk, settings = contents(4 * MIB), "name: shop\nmemory: 16\nvga: none\nvirtio0: local-lvm:vm-104-disk-0\n"
    lab.site["a"].put("/srv/104.vma", b"".join(vma_parts(settings, {"drive-virtio0": disk})))
    lab.essaim("vm import /srv/104.vma --storage mirror")
    expect(data(lab, "mirror/shop") == hashlib.md5(disk).hexdigest(), "the import has the data")

    lab.essaim("vm set second --ha restart")
    lab.essaim("vm start second")
    await_machines(lab.site, ["second"], state="running", ha="restart", protected=False)


@case("drbd reading: guests are backed up, cloned and restored in a split brain and with a dead host", lasts=900)
def guests(new_site: Any) -> None:
    lab = GuestSite(new_site)
    for part in (stopped_guest_without_the_link, split_guest, guest_with_state, host_dies, state_moves_first, one_copy):
        print(f"     {part.__name__}", flush=True)
        part(lab)
