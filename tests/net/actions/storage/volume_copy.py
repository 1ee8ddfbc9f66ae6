"""volume_copy.py: `volume copy` and `volume migrate` between real daemons, with faults in the middle."""
import json
import os
import re
import signal
import subprocess

import lab
from case import case
from cluster import expect, new, wait_for
from copying import MIB, CopySite
from operations import watch
from volume_verbs import recorded

SLOW = ("--limit-rate", "512K")


@case("volume copy: holes and zeros are not sent; a migration keeps its source until it is confirmed or expires", 15)
def there_and_back(clusters):
    site = CopySite(new(clusters, 2)).start()
    c, source = site.c, site.volume(1, "web", 1, f"{40 * MIB + 512}B")
    with open(source, "r+b") as out:
        out.seek(10 * MIB + 7)
        out.write(b"a" + bytes(16 * MIB) + b"b")
        out.seek(-3, os.SEEK_END)
        out.write(b"end")
    c.refused(2, "volume", "copy", "local/web", says=["already"])
    c.refused(2, "volume", "copy", "local/web", "x", "--limit-rate", "fast", says=["50M"])
    c.refused(2, "volume", "copy", "local/web", "--storage", "locl", says=["'local'"])
    expect("on n2" in site.essaim("volume", "migrate", "local/web", "--to", "n2", "--dry-run")["text"], "the dry run")
    foreign = site.folder(2) / "web.raw"
    foreign.write_text("not ours")
    c.refused(2, "volume", "migrate", "local/web", "--to", "n2", says=["exists"])
    expect(site.files(2) == ["web.raw"] and foreign.read_text() == "not ours", "another's file is left alone")
    foreign.unlink()
    with open(source, "r+b"):
        c.refused(2, "volume", "copy", "local/web", "twin", says=["use"])
    site.essaim("volume", "copy", "local/web", "twin")
    site.expect_copy(source, 1, "twin")

    twin, before = site.folder(1) / "twin.raw", c.network.bytes_in(2)
    site.essaim("volume", "migrate", "local/web", "--to", "n2", "--limit-rate", "100 MiB/s")
    expect(c.network.bytes_in(2) - before < 2 * MIB, f"{c.network.bytes_in(2) - before} bytes were sent")
    site.expect_copy(twin, 2, "web")
    expect(site.files(2) == ["web.raw"] and foreign.stat().st_blocks * 512 < 2 * MIB, "the copy is sparse")
    expect(set(recorded(c, 1)) == {("local", "twin", "n1"), ("local", "web", "n2")}, f"{recorded(c, 1)}")
    site.essaim("volume", "migrate", "local/web", "--to", "n1")
    kept = {row["node"]: os.path.basename(row["path"]) for row in site.essaim("volume", "kept")["kept"]}
    expect(site.files(2) == [kept["n2"]], f"{site.files(2)} and {kept}")
    site.expect_copy(site.folder(1) / kept["n1"], 1, "web")
    with open(site.folder(2) / kept["n2"], "rb"):
        c.refused(1, "volume", "confirm", "local/web", says=["use"])
    site.essaim("volume", "confirm", "local/web")
    expect(site.files(1) + site.files(2) == ["twin.raw", "web.raw"], "only the kept sources are deleted")
    c.refused(1, "volume", "confirm", "local/web", says=["no old disks"])

    site.essaim("volume", "migrate", "local/web", "--to", "n2")
    site.essaim("cluster", "set", "keep-sources", "1s")
    wait_for(lambda: not c[1].ask("volume kept")["kept"], "the source expires", step=0.3)
    expect(site.files(1) == ["twin.raw"], f"{site.files(1)}")
    site.expect_copy(twin, 2, "web")


@case("volume copy: a kept source outlives its lost copy, and confirm --forget leaves the file", 10)
def forgotten(clusters):
    site = CopySite(new(clusters, 2)).start()
    data = site.volume(1, "web", 1).read_bytes()
    site.essaim("volume", "migrate", "local/web", "--to", "n2")
    wait_for(lambda: all(node.ask("volume kept")["kept"] for node in site.c), "both nodes list the kept source")
    kept = site.folder(1) / os.path.basename(site.essaim("volume", "kept")["kept"][0]["path"])
    (site.folder(2) / "web.raw").unlink()
    said = site.c.refused(1, "volume", "confirm", "local/web", says=["only copy", "--forget"])
    forget = re.search(r"essaim (volume confirm \d+ --forget)", said)[1].split()
    expect(f"forget {site.path / kept.name}" in site.essaim(*forget, "--dry-run")["text"], "the dry run names the file")
    expect(site.essaim("volume", "kept")["kept"], "neither has dropped the record")
    site.essaim(*forget)
    wait_for(lambda: not any(node.ask("volume kept")["kept"] for node in site.c), "the record is dropped")
    site.c.refused(1, "volume", "confirm", "local/web", says=["no old disks"])
    expect(kept.read_bytes() == data, "the file is unchanged")
    site.c.refused(1, "volume", "remove", "local/web", says=["volume forget --missing"])
    site.c.refused(1, "volume", "forget", "local/web", says=["add --missing"])
    (site.folder(2) / "web.raw").write_bytes(data)
    site.c.refused(1, "volume", "forget", "local/web", "--missing", says=["it is not missing"])
    (site.folder(2) / "web.raw").unlink()
    site.essaim("volume", "forget", "local/web", "--missing", "--node", "n2")
    wait_for(lambda: not any(node.ask("volume list")["volumes"] for node in site.c), "the lost copy is forgotten")


@case("volume copy: it resumes after the source, the target, its helper and the master are killed", 40)
def resumes(clusters):
    site = CopySite(new(clusters, 3)).start()
    c, source = site.c, site.volume(2, "web", 12)
    before = c.network.bytes_in(3)
    number = site.begin("copy", "local/web", "--to", "n3", *SLOW)
    site.flows(3, 2 * MIB)
    for index in (2, 3):
        site.crash(index)
        if index == 3:  # as if a write had been lost with the power
            with open(next(site.folder(3).glob(".*.copy")), "r+b") as out:
                out.seek(3 * MIB // 2)
                out.write(bytes(100))
        c.start(index)
        site.flows(3)
    os.kill(site.helpers(3)[0], signal.SIGKILL)
    site.flows(3)
    master = wait_for(c.master, "there is a master")
    site.crash(master)
    c.start(master)
    site.ends(number, "done")
    site.expect_copy(source, 3, "web")
    sent = c.network.bytes_in(3) - before
    expect(sent < 15.5 * MIB and site.files(3) == ["web.raw"], f"{sent} bytes were sent; {site.files(3)}")


@case("volume copy: cancel, a full target, a changed source and a bad target disk each leave nothing behind", 30)
def fails_cleanly(clusters):
    site = CopySite(new(clusters, 2))
    lab.run("mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", str(site.folder(2)))
    site.start()
    c, source = site.c, site.volume(1, "web", 4)

    def cancel(number):
        waiter = watch(c, 1, number)
        progress = next(report for report in map(json.loads, waiter.stdout) if report["rate"] > 0)
        expect(progress["left_ms"] > 0 and progress["total_bytes"] >= 4 * MIB, f"the progress: {progress}")
        site.essaim("op", "cancel", number)
        waiter.communicate()

    def fill(_):
        subprocess.run(["dd", "if=/dev/zero", f"of={site.folder(2)}/filler", "bs=1M", "count=8"], capture_output=True)

    def overwrite(path):
        with open(path, "r+b") as out:
            out.write(os.urandom(16))

    for fault, says in ((cancel, "cancel"), (lambda _: overwrite(source), "was written to"),
                        (lambda _: overwrite(next(site.folder(2).glob(".*.copy"))), "verification failed"),
                        (fill, "No space left")):
        number = site.begin("migrate", "local/web", "--to", "n2", *SLOW)
        wait_for(lambda: any(path.stat().st_blocks for path in site.folder(2).glob(".*.copy")), "data arrives")
        fault(number)
        site.ends(number, "undone", says)
        expect(site.files(1) == ["web.raw"] and set(site.files(2)) <= {"filler"}, f"{says}: {site.files(2)}")
    wait_for(lambda: "free, and" in (said := c.refused(1, "volume", "migrate", "local/web", "--to", "n2"))
             and "needed" in said, "the refusal names the free and the needed space", 90, 1)
    expect(set(recorded(c, 1)) == {("local", "web", "n1")}, f"{recorded(c, 1)}")
    lab.run("umount", "-l", str(site.folder(2)))


@case("volume copy: a cut link ends both helpers; the copy resumes, or gives up after --retry-for", 40)
def cut_link(clusters):
    site = CopySite(new(clusters, 3)).start()
    source = site.volume(2, "web", 4)
    site.volume(2, "other", 4)
    patient = site.begin("copy", "local/web", "--to", "n3", *SLOW)
    hasty = site.begin("migrate", "local/other", "--to", "n3", "--retry-for", "2s", "--limit-rate", "64K")
    wait_for(lambda: len(site.helpers(3)) == 2, "both copies run")
    site.flows(3)
    site.c.network.isolate(2)
    site.ends(hasty, "undone", "--retry-for")
    wait_for(lambda: not site.helpers(2), "the source's helpers end")
    site.c.network.heal()
    site.ends(patient, "done")
    site.expect_copy(source, 3, "web")
    expect(site.files(2) + site.files(3) == ["other.raw", "web.raw", "web.raw"], f"{site.files(3)}")


@case("volume copy: saturating the master's link, behind a queue of ten seconds, does not cost the lease", 20)
def keeps_the_lease(clusters):
    site = CopySite(new(clusters, 2)).start()
    source, master = site.volume(2, "web", 8), site.c.agree()
    lab.run("ip", "-n", "n2", "route", "add", site.c.network.ip(1), "via", lab.ROUTER, "dev", "eth0", "onlink",
            "congctl", "reno")  # it fills any queue, unlike BBR
    site.shape(1, 5, 10000)
    site.ends(site.begin("copy", "local/web", "--to", "n1"), "done")
    site.expect_copy(source, 1, "web")
    expect(site.c.agree() == master, f"master and epoch were {master} and are {site.c.agree()}")
