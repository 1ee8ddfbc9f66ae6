"""Reverts that end halfway on a real Ceph pool. Every result is read with Ceph's own tools."""
from hashlib import sha256
from typing import Any

from case import case
from ceph import POOL
from ceph_site import CephSite
from ceph_volumes import create, expect_image
from cluster import expect, wait_for
from interrupted_revert import abandon_after, install_gates, is_whole, latest_state, repair


def digests(s: CephSite) -> dict[str, str]:
    return {image: sha256(s.ceph.read(image)).hexdigest() for image in s.ceph.images()}


def repair_leaves_another_image(s: CephSite) -> None:
    s.ceph.run("rbd", "rename", f"{POOL}/web", f"{POOL}/aside")
    s.ceph.run("rbd", "create", "--size", "8M", f"{POOL}/web")
    before = s.ceph.images()
    s.fails("vm", "revert", "web", "--repair", "--confirm", "web", says="lacks essaim's tag")
    expect(s.ceph.images() == before, f"no image was renamed: {s.ceph.images()}")
    s.ceph.run("rbd", "rm", f"{POOL}/web")
    s.ceph.run("rbd", "rename", f"{POOL}/aside", f"{POOL}/web")


def interrupt_and_repair(s: CephSite, state: str) -> None:
    before = digests(s)
    abandon_after(s, "web", "recover", f"vm revert --to {state}")
    expect(digests(s)["web"] != before["web"], "the guest's image has the other state's data")
    s.fails("vm", "start", "web", says="--repair")
    if state == "good":
        repair_leaves_another_image(s)
    repair(s)
    after = digests(s)
    expect(after == before, f"the pool has the same images and data as before: {before}, {after}")


def checked_states(s: CephSite, guest: str) -> list[dict[str, Any]]:
    """On a busy machine, the history may say that it could not check them in time."""
    def ask() -> list[dict[str, Any]]:
        states = s.c.essaim(3, "vm", "history", guest)["states"]
        return [] if any("unchecked" in state for state in states) else states
    return wait_for(ask, "the host checks the images", 60, 1)


def replace_image(s: CephSite, state: dict[str, Any]) -> str:
    image = state["disks"][0]["path"].removeprefix("rbd:")
    s.ceph.run("rbd", "rename", image, f"{POOL}/aside")
    s.ceph.run("rbd", "create", "--size", "8M", image)
    return image


def another_image_takes_the_name(s: CephSite, guest: str, *commands: str) -> None:
    state = checked_states(s, guest)[0]
    image = replace_image(s, state)
    expect(state["whole"] and not checked_states(s, guest)[0]["whole"], "that image is not the kept one")
    for words in commands:
        for more in (["--dry-run"], []):
            done = s.c.essaim(1, "--timeout", "150s", *words.split(), *more, check=False, timeout=170)
            expect(done.returncode == 1 and "lacks the tag" in done.stdout and
                   '"cause": "already_exists"' in done.stdout, f"{words} {more} is refused: {done.stdout}")
    s.ceph.run("rbd", "rm", image)
    s.ceph.run("rbd", "rename", f"{POOL}/aside", image)


def rotation_counts_no_replaced_snapshot(s: CephSite) -> None:
    def run_job() -> None:
        s.do("op", "wait", s.c.essaim(1, "job", "run", "nightly")["operation"])

    create(s, "rotated")
    s.do("job", "add", "nightly", "--every", "1d", "--", "vm", "snapshot", "rotated", "--keep", "2")
    run_job()
    run_job()
    replace_image(s, checked_states(s, "rotated")[1])
    run_job()
    whole = [state["whole"] for state in checked_states(s, "rotated")]
    expect(whole == [True, False, True], f"two usable snapshots remain: {whole}")


@case("ceph: interrupted reverts are repaired, and the history shows a removed or replaced image as lost", lasts=60)
def repairs(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    create(s, "web")
    s.do("vm", "snapshot", "web", "good")
    s.scribble("web")
    another_image_takes_the_name(s, "web", "vm revert web --to good --confirm web", "vm clone web twin --snapshot good")
    create(s, "moved")
    s.do("vm", "migrate", "moved", "--storage", "local")
    another_image_takes_the_name(s, "moved", "vm revert moved --confirm moved")
    install_gates(s)
    interrupt_and_repair(s, "good")

    images = set(s.ceph.images())
    s.do("vm", "revert", "web", "--to", "good", "--confirm", "web")
    expect_image(s, "web")
    (kept,) = set(s.ceph.images()) - images
    state = latest_state(s, "web")
    interrupt_and_repair(s, state)
    expect(is_whole(s, "web", state), "the kept state is whole again")

    s.ceph.run("rbd", "snap", "purge", f"{POOL}/{kept}")
    s.ceph.run("rbd", "trash", "move", f"{POOL}/{kept}")  # The snapshot is its clone.
    rows = checked_states(s, "web")
    expect([(row["whole"], row["disks"][0]["contents"]) for row in rows] == [(True, "kept"), (False, "lost")],
           f"only the kept state has lost its image: {rows}")
    rotation_counts_no_replaced_snapshot(s)
    s.do("vm", "start", "web")
    s.counts_in("web")
