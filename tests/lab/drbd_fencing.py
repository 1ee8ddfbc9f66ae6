"""Fencing through the ledger, and the order of boots, with real DRBD. Machines a and b have the copies.

These machines have no libvirt, so the scenarios call essaim-drbd as the steps of `vm start` do.
"""
import re
import time

from case import case
from mirror_site import NETWORK, MirrorSite
from site_of import expect, wait_for
from stack_site import ACCEPT_PARTITIONS


class Pair(MirrorSite):
    """One resource, and a device on it that holds one word."""
    name = device = ""

    def power_on(self, name, **options):
        super().power_on(name, **options)
        self.sh(name, ACCEPT_PARTITIONS)  # lvm.conf does not survive a boot.

    def noted_row(self, host):
        """Waits for the file in which the host notes the resource's row, and returns its path."""
        row = f"/run/essaim-drbd/{self.name}.row"
        wait_for(lambda: self.site[host].try_(f"test -s {row}")[0] == 0, f"{host} brings the resource up", step=1)
        return row

    def helper(self, host, word):
        """The noted row has no marks, like the row of a host whose ledger is behind."""
        return self.site[host].try_(f"/usr/sbin/essaim-drbd {word} <{self.noted_row(host)} 2>&1", limit=120)

    def run(self, host, word):
        status, said = self.helper(host, word)
        expect(status == 0, f"{word} on {host}: {said}")

    def refuses(self, host, word, reason):
        status, said = self.helper(host, word)
        expect(status != 0 and reason in said, f"{word} on {host} is refused with '{reason}': {said}")

    def write(self, host, word):
        self.begin_write(host, word)
        self.await_write(host)

    def begin_write(self, host, word):
        self.sh(host, f"rm -f /run/written; setsid sh -c 'echo {word} | dd of={self.device} bs=4096 conv=sync,fsync "
                      "&& touch /run/written' </dev/null >/dev/null 2>&1 &")

    def written(self, host):
        return self.site[host].try_("test -e /run/written")[0] == 0

    def await_write(self, host):
        wait_for(lambda: self.written(host), f"the write on {host} completes")

    def holds(self, host, word):
        found = self.sh(host, f"head -n 1 {self.device}")
        expect(found == word, f"{host} reads '{found}' instead of '{word}'")

    def await_state(self, host, **wanted):
        wait_for(lambda: wanted.items() <= self.state(host, self.name).items(), f"{host}: {wanted}", step=1)

    def await_outdated(self, *hosts):
        def marked():
            shown = self.essaim(f"drbd show {self.name}", on="c", check=False).get("resources") or [{}]
            return shown[0].get("outdated")
        wait_for(lambda: marked() == list(hosts), f"the outdated copies are {hosts}", step=1)

    def await_master(self, host):
        wait_for(lambda: self.site.status(host).get("master"), f"{host} has a master", step=1)
        wait_for(lambda: "error" not in self.essaim("kv put probe 1", on=host, check=False), "it commits")

    def healthy(self):
        self.settled(self.name)
        self.await_outdated()


def per_disk(pair):
    pair.add_mirror().essaim("volume create mirror/web 1M")
    pair.name, pair.device = pair.resource("mirror/web"), "/dev/essaim/mirror/web"
    pair.essaim("master transfer c")
    return pair


def stale_copy_is_refused(pair):
    pair.run("a", "promote")
    pair.refuses("b", "promote", "Primary on the other host")
    pair.site["a"].link(1, False)
    pair.write("a", "alone")
    pair.site["a"].power_off()
    pair.await_state("b", connection="Connecting", disk="UpToDate")
    pair.refuses("b", "take-over", "outdated")
    expect(pair.site["b"].try_(f"drbdadm primary {pair.name}")[0] != 0, "DRBD's own promotion asks the ledger too")
    pair.power_on("a")
    pair.healthy()
    pair.run("b", "promote")
    pair.holds("b", "alone")


def freeze(pair, word):
    """Cuts the Primary b off from everything, and waits until DRBD's handler has given up."""
    pair.sh("b", "dmesg -c")
    for link in (0, 1):
        pair.site["b"].link(link, False)
    pair.begin_write("b", word)
    wait_for(lambda: "fence-peer helper broken" in pair.sh("b", "dmesg"), "the handler gives up", step=1)
    expect(not pair.written("b"), "no write completes without a master")


def late_commit_resumes(pair):
    freeze(pair, "late")
    pair.site["b"].link(0, True)
    pair.await_write("b")
    pair.await_outdated("a")
    pair.site["b"].link(1, True)
    pair.healthy()


def administrator_resumes(pair):
    freeze(pair, "forced")
    pair.site.refused("b", "drbd resume mirror/web --confirm web", "must repeat the name")
    pair.essaim("drbd resume mirror/web --confirm mirror/web", on="b")
    pair.await_write("b")
    pair.site["b"].link(0, True)
    pair.await_outdated("a")
    pair.site["b"].link(1, True)
    pair.healthy()


def stop_daemon(pair, host):
    pair.sh(host, "pid=$(cat /run/essaimd.pid); kill $pid; while [ -e /proc/$pid/exe ]; do sleep 0.2; done")


def dead_daemon_is_taken_over(pair):
    stop_daemon(pair, "b")
    pair.sh("a", "dmesg -c")
    pair.run("a", "take-over")
    pair.holds("a", "forced")
    pair.write("a", "taken")
    pair.await_state("b", connection="StandAlone")
    pair.site.start_daemon("b")
    pair.healthy()
    pair.await_state("b", role="Secondary", suspended="no")
    resyncs = re.findall(r"will sync (\d+) KB", pair.sh("a", "dmesg"))
    expect(sum(map(int, resyncs)) == 4, f"only the written block is resynchronized: {resyncs} KiB")


def two_primaries_end(pair):
    """As if a migration had been abandoned while b's daemon was away."""
    guest = pair.sh("a", f"setsid sleep 600 <{pair.device} >/dev/null 2>&1 & echo $!")
    stop_daemon(pair, "b")
    for host in "ab":
        pair.run(host, "share")
    pair.run("b", "promote-second")
    pair.holds("b", "taken")
    pair.site.start_daemon("b")
    pair.await_state("b", role="Secondary")
    wait_for(lambda: not any("allow-two-primaries" in pair.sh(host, "drbdsetup show") for host in "ab"),
             "both hosts forbid two primaries", step=1)
    pair.sh("a", f"kill {guest}")


def frozen_reader_is_released(pair):
    """The reader stands for the QEMU on the target of a migration whose link broke."""
    stop_daemon(pair, "a")
    pair.sh("a", f"drbdadm primary {pair.name}")
    pair.run("b", "take-over")
    pair.write("b", "moved")
    pair.await_state("a", connection="StandAlone")
    pair.sh("a", f"setsid sh -c 'head -n 1 {pair.device}; echo $? >/run/read' </dev/null >/dev/null 2>&1 & sleep 1")
    pair.sh("a", "test ! -e /run/read")
    pair.run("a", "fail-io")
    wait_for(lambda: pair.site["a"].try_("test -s /run/read")[0] == 0, "the reader ends")
    pair.site.start_daemon("a")
    pair.healthy()
    pair.run("b", "demote")
    pair.run("a", "promote")
    pair.holds("a", "moved")


@case("drbd fencing: a stale copy is refused, and frozen I/O resumes after a late commit", lasts=240)
def fencing(new_site):
    pair = per_disk(Pair(new_site))
    stale_copy_is_refused(pair)
    late_commit_resumes(pair)
    administrator_resumes(pair)
    dead_daemon_is_taken_over(pair)
    two_primaries_end(pair)
    frozen_reader_is_released(pair)


def boot_alone(pair, host):
    for name in "ab":
        pair.site[name].power_off()
    pair.power_on(host)
    pair.await_master(host)
    pair.await_state(host, role="Secondary")
    time.sleep(3)  # A new daemon demotes an unused Primary when it first sees the resource.


def secondary_boots_first(pair):
    pair.run("a", "promote")
    pair.write("a", "first")
    boot_alone(pair, "b")
    pair.run("b", "promote")
    pair.holds("b", "first")
    pair.write("b", "second")
    pair.await_outdated("a")


def outdated_host_boots_first(pair):
    boot_alone(pair, "a")
    pair.refuses("a", "promote", "outdated")


def current_host_boots_first(pair):
    boot_alone(pair, "b")
    pair.run("b", "promote")
    pair.power_on("a")
    pair.healthy()


def outdated_copy_is_chosen(pair):
    """a shuts down in order, so DRBD itself calls its disk Outdated."""
    command = "drbd use-copy mirror/web --node a --confirm mirror/web"
    pair.site.refused("a", command, "is not lost")
    stop_daemon(pair, "a")
    pair.run("a", "take-down")
    pair.write("b", "lost")
    pair.await_outdated("a")
    boot_alone(pair, "a")
    pair.refuses("a", "promote", "outdated")
    pair.essaim(command)
    pair.await_outdated("b")
    pair.sh("a", f"drbdadm primary {pair.name}")
    pair.holds("a", "second")


@case("drbd comes up in each order of boots, and an outdated copy is used only when named", lasts=240)
def boots(new_site):
    pair = per_disk(Pair(new_site))
    secondary_boots_first(pair)
    outdated_host_boots_first(pair)
    current_host_boots_first(pair)
    outdated_copy_is_chosen(pair)


def classic(pair):
    pair.site.both(ACCEPT_PARTITIONS)
    pair.essaim(f"drbd create r0 --legacy-stack --nodes a,b --on fast --size 8M --network {NETWORK}")
    pair.essaim("volume create r0/web 4M --node a")
    pair.name, pair.device = "r0", "/dev/r0/web"
    return pair


def stack_holds(pair, host, word):
    pair.await_state(host, role="Primary")
    wait_for(lambda: pair.site[host].try_("/usr/sbin/essaim-lvm activate r0/web")[0] == 0,
             f"{host} has the volume group", step=1)
    pair.holds(host, word)


def stack_comes_up_in_order(pair):
    pair.write("a", "first")
    boot_alone(pair, "b")
    stack_holds(pair, "b", "first")
    pair.write("b", "second")
    pair.await_outdated("a")
    boot_alone(pair, "a")
    pair.refuses("a", "promote", "outdated")
    pair.power_on("b")
    for host in "ab":
        stack_holds(pair, host, "second")
    pair.healthy()
    stop_daemon(pair, "a")
    pair.run("a", "take-down")
    expect(pair.state("a", "r0") == {}, "the stack is down")
    pair.await_outdated("a")
    pair.essaim("drbd forget r0", on="b")
    wait_for(lambda: "r0.row" not in pair.sh("b", "ls /run/essaim-drbd"), "a shutdown leaves a forgotten stack alone")


@case("a classic drbd stack comes up after a bounded wait for its peer, and goes down in reverse", lasts=200)
def classic_boots(new_site):
    stack_comes_up_in_order(classic(Pair(new_site)))
