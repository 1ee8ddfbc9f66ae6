"""The DRBD volume that replicates a guest's TPM state, through restores, reverts and deletions."""
import base64
import hashlib
import json
from typing import Any

from backup_site_real import BackupSite
from case import case
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True


class Guest:
    def __init__(self, lab: BackupSite) -> None:
        self.lab = lab
        lab.run("vm create safe --memory 16M --node b --disk 1M@mirror --tpm")
        uuid = lab.sh("b", "virsh -q -c qemu:///system domuuid safe")
        self.file, self.volume = f"/var/lib/libvirt/swtpm/{uuid}/tpm2/key", f"mirror/state-{uuid}"
        self.wait_for_volume()

    def wait_for_volume(self) -> None:
        wait_for(lambda: f"/dev/essaim/{self.volume}" in [
            one["path"] for one in self.lab.essaim("volume list", "b")["recorded"]], "it has a state volume", 400, 3)

    def on_volume(self, script: str) -> str:
        resource = self.lab.resource(self.volume, "b")
        wait_for(lambda: self.lab.state("b", resource)["role"] == "Secondary", "the state volume is released", step=1)
        return self.lab.as_primary("b", resource, f"volume=/dev/essaim/{self.volume}; {script}")

    def record(self) -> dict[str, Any]:
        slots = self.on_volume(r"tr '\0' '\n' <$volume | grep -a '^{.*sequence'")
        return max(map(json.loads, slots.splitlines()), key=lambda record: int(record["sequence"]))

    def write_file(self, key: str) -> None:
        self.lab.sh("b", f"mkdir -p $(dirname {self.file}); printf '{key}' >{self.file}")

    def lose_power(self, key: str) -> None:
        """Leaves what a power failure can: the key in an open record of the volume, and an empty file."""
        record = self.record()
        record |= {"closed": 0, "files": {"tpm": {"/tpm2/key": base64.b64encode(key.encode()).decode()}}}
        text = json.dumps(record).encode()
        self.lab.b.put("/root/slot", hashlib.sha256(text).hexdigest().encode() + b"\0" + text + b"\0")
        self.on_volume("for i in 0 1; do dd if=/root/slot of=$volume bs=4M seek=$i conv=sync,fsync; done")
        self.write_file("")

    def has(self, key: str, closed: bool = True) -> None:
        """An open record wins over the file at the next start."""
        record = self.record()
        saved = base64.b64decode(record["files"]["tpm"]["/tpm2/key"]).decode()
        expect((saved, bool(record["closed"])) == (key, closed), f"the state volume has '{key}': {record}")
        expect(not closed or self.lab.sh("b", f"cat {self.file}") == key, f"the file has '{key}'")

    def change(self, words: str) -> int:
        """Returns the newest kept state."""
        self.lab.run(f"{words} --confirm safe")
        return max((int(state["id"]) for state in self.lab.essaim("vm history safe", "b")["states"]), default=0)


@case("state volume: a restore, a revert and a deletion keep the TPM state, also after a power failure", lasts=700)
def history(new_site: Any) -> None:
    guest = Guest(BackupSite(new_site))
    guest.write_file("backed up")
    guest.lab.run("backup run safe")
    guest.write_file("first")
    first = guest.change("backup restore safe")
    guest.has("backed up")

    guest.lose_power("second")
    second = guest.change("backup restore safe")
    guest.has("backed up")
    guest.lose_power("third")
    third = guest.change(f"vm revert safe --to {second}")
    guest.has("second")
    guest.change(f"vm revert safe --to {third}")
    guest.has("third")

    guest.lose_power("fourth")
    guest.change(f"vm revert safe --to {guest.change('vm delete safe')}")
    guest.has("fourth", closed=False)

    guest.write_file("fourth")
    deletion = guest.change("vm delete safe")
    guest.change(f"vm revert safe --to {first}")
    guest.wait_for_volume()
    first = guest.change(f"vm revert safe --to {deletion}")
    guest.has("fourth")
    guest.change(f"vm revert safe --to {first}")
    guest.has("first")
