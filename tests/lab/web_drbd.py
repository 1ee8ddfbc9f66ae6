"""The DRBD page in Chromium, on real DRBD, from a healthy pair through a split brain to its repair."""
from pathlib import Path
from typing import Any

import daemon
from case import case
from site_of import SOCKET, expect, wait_for
from split_brain import ONE, TWO, build_by_hand
from stack_site import StackSite
from web_pages_browser import DESKTOP, PHONE, Browser

ADDRESS, PORT = "10.0.2.15", 7843
# A third card, which only brings that port from the scenario's own loopback.
BROWSER_CARD = ["-netdev", f"user,id=web,restrict=on,hostfwd=tcp:127.0.0.1:{PORT}-{ADDRESS}:{PORT}",
                "-device", "virtio-net-pci,netdev=web,romfile="]


def serve(lab: StackSite) -> str:
    """Starts essaim-web on a, and returns a link to log in."""
    for asset in Path(daemon.BUILD, "node/web/assets").iterdir():
        lab.site["a"].put(f"/run/assets/{asset.name}", asset.read_bytes())
    lab.sh("a", f"ip addr add {ADDRESS}/24 dev eth2; ip link set eth2 up; "
                f"setsid /usr/sbin/essaim-web --socket {SOCKET} --listen {ADDRESS}:{PORT} --data /run/web "
                "--assets /run/assets </dev/null >>/run/essaim.log 2>&1 &")
    wait_for(lambda: lab.essaim("web show")["running"], "essaim-web is ready", step=1)
    return f"https://127.0.0.1:{PORT}/#{lab.essaim('web login')['url'].partition('#')[2]}"


def split(lab: StackSite, b: Browser) -> None:
    b.go("drbd")
    b.sees("a Primary", "b Primary", "UpToDate", "fine", within=".mirror")
    b.shot("drbd-real-fine")
    lab.cut("data2")
    b.lacks(".mirror-link.good")
    lab.write("a", ONE, blocks=32)
    lab.write("b", TWO)
    b.shot("drbd-real-cut")
    lab.rejoin("data2")
    b.sees("split-brain", within=".mirror-link.bad")
    b.lacks(".side .state.good")
    b.shot("drbd-real-split")


def repair(lab: StackSite, b: Browser) -> None:
    """It keeps the side that is not suggested, to prove that the user's choice counts."""
    kept, lost = {device: lab.hash("b", device) for device in (ONE, TWO)}, lab.hash("a", ONE)
    b.click("Preview and repair")
    b.sees("Keep a suggested", "Discards the 132 KiB written on a")
    b.press("[name=repair][value=b]")
    b.sees("The dry run passed")
    b.disabled("Repair")
    b.shot("drbd-real-preview")
    b.fill(confirm="data2")
    b.submit("Repair")
    wait_for(lambda: not lab.essaim("op list"), "the repair ends", limit=900, step=3)
    b.shot("drbd-real-repaired")
    b.succeeds("Split brain of data2")
    b.sees("fine", within=".mirror-link.good")
    b.resize(*PHONE)
    b.shot("drbd-real-phone")
    b.resize(*DESKTOP)
    lab.expect_data(kept)
    expect(lab.hash("a", lab.copy_of("a", "one")) == lost, "the discarded data has an undo copy")


@case("web interface: the DRBD page shows a real split brain, and repairs it", lasts=200)
def in_the_browser(new_site: Any) -> None:
    def with_card(**options: Any) -> Any:
        site = new_site(**options)
        site["a"].more_devices += BROWSER_CARD
        return site
    lab = StackSite(with_card, count=2)
    b = Browser([], lab.site.folder)
    try:
        b.log_in(serve(lab))
        build_by_hand(lab)
        lab.essaim("drbd adopt data2")
        split(lab, b)
        repair(lab, b)
        latest = lab.essaim("node usage b")["nodes"][0]["samples"][-1]
        expect(latest["network_in_bps"] > 0, f"real cards are counted, which namespaces lack: {latest}")
    finally:
        errors = b.close()
    expect(not errors, errors)
