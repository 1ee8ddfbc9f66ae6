"""drbd_real.py: a real DRBD pair, made by hand, taken through what can befall it.

Each time both nodes' `drbd list` must give the same verdict, which needs both sides' words, and the doctor
the same code, or none.
"""
import contextlib

from case import case
from site_of import drbd_resource, expect, wait_for
from smoke import make_backing, make_pair

RESOURCE = "/etc/drbd.d/r0.res"


class Pair:
    def __init__(self, site):
        self.site = site
        make_backing(site)
        self.configure("a", "b")
        site.both("drbdadm create-md --force r0 && drbdadm up r0")

    def configure(self, *names, instead=("", "")):
        for name in names:
            self.site[name].put(RESOURCE, drbd_resource().replace(*instead))

    def on(self, name, script):
        return self.site[name].sh(script)

    def seen(self, viewer):
        """The resource as that node shows it; {} if there is none."""
        answer = self.site.essaim(viewer, "drbd show r0", check=False)
        return (answer.get("resources") or [{}])[0]

    def codes(self, viewer):
        found = self.site.essaim(viewer, "doctor examine", check=False).get("findings", [])
        return {(f["code"], f["about"]) for f in found if f["code"].startswith("DRBD_")}

    def judged(self, verdict, code=None, about=None):
        """Both nodes say so, and their doctors nothing else."""
        def agreed(viewer):
            codes = self.codes(viewer)
            return self.seen(viewer).get("verdict") == verdict and {c for c, _ in codes} == ({code} if code else set()) and \
                (about is None or {who for _, who in codes} == {about})
        try:
            wait_for(lambda: all(agreed(viewer) for viewer in "ab"), f"{verdict}, {code}")
        except AssertionError as failure:
            told = {viewer: (self.seen(viewer), self.codes(viewer)) for viewer in "ab"}
            raise AssertionError(f"{failure}; seen: {told}") from None

    def link(self, up):
        for machine in self.site:
            machine.link(1, up)

    def reconnect(self):
        """Both are asked, as either may stand alone; who is connecting already says so, and that is fine."""
        for name in "ab":
            self.site[name].try_("drbdadm connect r0")
        # The verdict can still be "fine" from before a short disconnection, so the kernels are asked first.
        wait_for(lambda: all("cs:Connected" in text for text in self.site.both("cat /proc/drbd").values()), "they connect")
        self.judged("fine")

    def write(self, name, text):
        self.on(name, f"echo {text} | dd of=/dev/drbd0 bs=512 conv=notrunc,fsync")

    def roles(self, viewer):
        return {side["node"]: side["role"] for side in self.seen(viewer).get("sides", [])}


def first_sync(pair):
    pair.judged("empty")
    metrics = pair.on("a", "busybox wget -qO- http://127.0.0.1:7801/metrics")
    expect('essaim_drbd_healthy{name="r0",peer="b",verdict="empty"} 0' in metrics and
           'essaim_drbd_out_of_sync_bytes{name="r0",peer="b"} ' in metrics, metrics)
    pair.site.both("drbdsetup disk-options 0 --c-plan-ahead=0 --resync-rate=256K")  # else it is over before it is seen
    pair.on("a", "drbdadm primary --force r0")
    pair.judged("resyncing")
    wait_for(lambda: 0 < (pair.seen("b").get("done_percent") or 0) < 100, "b knows how far it is")
    pair.site.both("drbdsetup disk-options 0 --c-plan-ahead=0 --resync-rate=100M")
    pair.judged("fine")
    holder = lambda: {side["node"]: side["volumes"][0]["holder"] for side in pair.seen("b")["sides"]}
    pair.on("a", "dmsetup create above --table '0 8192 linear /dev/drbd0 0'")
    wait_for(lambda: holder() == {"a": "above", "b": ""}, "b knows who uses it on a")
    pair.on("a", "dmsetup remove above")
    wait_for(lambda: holder() == {"a": "", "b": ""}, "and that nobody does")


def split_brain(pair):
    pair.link(False)
    pair.judged("connecting", "DRBD_CONNECTING")
    pair.link(True)
    pair.judged("fine")
    pair.on("b", "drbdadm primary r0")
    wait_for(lambda: all(pair.roles(v) == {"a": "Primary", "b": "Primary"} for v in "ab"), "both are Primary")
    pair.judged("fine")
    pair.link(False)
    pair.judged("diverged", "DRBD_DIVERGED")  # each goes on by itself from here on
    pair.write("a", "one")
    pair.write("b", "another")
    pair.link(True)
    pair.judged("split-brain", "DRBD_SPLIT_BRAIN")
    pair.on("b", "drbdadm disconnect r0; drbdadm secondary r0 && drbdadm connect --discard-my-data r0")
    pair.reconnect()


def refused(pair):
    """What keeps two sides from connecting that is no split brain."""
    pair.on("b", "drbdadm disconnect r0")
    pair.judged("disconnected", "DRBD_STANDALONE", "b")
    with unlike(pair, '"lab"', '"other"'):
        pair.judged("authentication", "DRBD_AUTHENTICATION")
    with unlike(pair, "two-primaries yes", "two-primaries no"):
        pair.judged("options", "DRBD_OPTIONS")
    pair.reconnect()


@contextlib.contextmanager
def unlike(pair, *instead):
    """Both try to connect while b's configuration says something else there."""
    pair.configure("b", instead=instead)
    pair.site.both("drbdadm connect r0 || true")  # a may be connecting already
    yield
    pair.configure("b")
    pair.site.both("drbdadm disconnect r0 || true")


def stale(pair):
    """b's disk goes while a, whose pings are rare, cannot hear of it: a believes it up to date."""
    pair.configure("a", "b", instead=("ping-int 3", "ping-int 120"))
    pair.site.both("drbdadm disconnect r0 && drbdadm connect r0")
    pair.reconnect()
    pair.link(False)
    pair.on("b", "drbdadm detach --force r0")
    pair.judged("stale", "DRBD_STALE", "b")
    pair.link(True)
    pair.judged("degraded", "DRBD_DEGRADED", "b")
    pair.on("b", "drbdadm attach r0")
    pair.judged("fine")


def differs(pair):
    """A block that changed below DRBD, found by a verify; then b is taken down."""
    pair.on("b", "drbdadm down r0")
    pair.judged("down", "DRBD_DOWN", "b")
    pair.on("b", "dd if=/dev/urandom of=/dev/vg_back/r0 bs=4096 seek=3000 count=3 conv=notrunc,fsync && drbdadm up r0")
    pair.judged("fine")
    pair.on("a", "drbdadm verify r0")
    pair.judged("differs", "DRBD_DIFFERS")


def unrelated(pair):
    pair.on("b", "drbdadm down r0; drbdadm create-md --force r0 && drbdadm up r0 && drbdadm disconnect r0; drbdadm primary --force r0")
    pair.on("b", "drbdadm secondary r0; drbdadm connect r0")
    pair.judged("unrelated", "DRBD_UNRELATED")
    pair.on("b", "drbdadm down r0; drbdadm create-md --force r0 && drbdadm up r0")  # a disk without a past takes a's
    pair.reconnect()


def without_tools(pair):
    """DRBD runs and nobody can ask it: LVM would not know what to stay away from."""
    refused = lambda: str(pair.site.essaim("a", "volume create back/web 4M", limit=120, check=False))
    pair.site.essaim("a", "storage add back --type lvm --vg vg_back --nodes b", limit=120)
    pair.on("b", "mv /usr/sbin/drbdsetup /run/")
    pair.judged("unknown", "DRBD_TOOLS", "b")
    lvm = lambda: {n["node"]: n["lvm"] for n in pair.site.essaim("a", "storage list")["nodes"]}
    wait_for(lambda: lvm()["b"] == "blind", "LVM is not asked either")
    expect("apt install drbd-utils" in refused(), f"nor changed: {refused()}")
    pair.on("b", "mv /run/drbdsetup /usr/sbin/")
    pair.judged("fine")
    wait_for(lambda: lvm()["b"] == "seen", "LVM is seen again")
    pair.site.essaim("a", "volume create back/web 4M", limit=120)


@case("a DRBD pair through sync, two primaries, a cut, split brain, refusals, stale and differing disks: judged right from both sides", lasts=200)
def judged_from_both_sides(new_site):
    site = new_site(count=2).boot().form()
    wait_for(lambda: site.status("b").get("level", 0) >= 3, "the level is 3")
    pair = Pair(site)
    for part in (first_sync, split_brain, refused, stale, differs, unrelated, without_tools):
        part(pair)
    expect(site.whole(), "the cluster never noticed")


@case("a volume group on a DRBD pair: there where it is Primary, standing by at its other side, and never another", lasts=60)
def group_on_drbd(new_site):
    site = new_site(count=2).boot()
    make_pair(site)
    a, b = site["a"], site["b"]
    a.sh("pvcreate -q /dev/drbd0 && vgcreate -q vg_r /dev/drbd0 && lvcreate -q -y -L 8M -n web vg_r")
    site.form()
    wait_for(lambda: site.status("b").get("level", 0) >= 3, "the level is 3")
    site.essaim("b", "storage add r --type drbd-lvm --vg vg_r --resource r0", limit=120)
    site.essaim("b", "storage add wrong --type drbd-lvm --vg vg_back --resource r0", limit=120)
    seen = lambda name, key: {s["node"]: s[key] for s in site.essaim("b", f"storage show {name}", check=False).get("seen", [])}

    def become(**states):
        try:
            wait_for(lambda: seen("r", "state") == states, f"{states}")
        except AssertionError as failure:
            raise AssertionError(f"{failure}; seen: {seen('r', 'state')} {seen('r', 'why')}") from None
    become(a="fine", b="standby")
    uuid = seen("r", "uuid")["a"]
    wait_for(lambda: seen("wrong", "why")["a"] == "'vg_back' is not on the DRBD resource 'r0'", "it lies beside it")
    volumes = lambda: {(v["node"], v["storage"], v["name"]) for v in site.essaim("b", "volume list", check=False).get("volumes", [])}
    wait_for(lambda: ("a", "vg_r", "web") in volumes(), "what is on it is seen where it is used")
    expect(not any(node == "b" and group == "vg_r" for node, group, _ in volumes()), "and not through b's backing device")
    a.sh("vgchange -q -an vg_r && drbdadm secondary r0")
    b.sh("drbdadm primary r0")
    become(a="standby", b="fine")
    expect(seen("r", "uuid")["b"] == uuid, "it is the same group")
