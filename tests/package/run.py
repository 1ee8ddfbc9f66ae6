#!/usr/bin/env python3
"""The Debian packages: built from what git has, clean, hardened, and what is in them works.

usage: run.py [--long]

--long also builds and runs the unit tests.
"""
import filecmp
import glob
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
WANTED = ("dpkg-buildpackage", "dh", "lintian", "systemd-analyze")
EXPOSURE_MOST = 30  # of systemd-analyze security, in tenths
CASES = []
SKIPPED = 77


def case(sentence):
    def keep(function):
        CASES.append((sentence, function))
        return function
    return keep


def run(*command, cwd=None, limit=900, env=None):
    done = subprocess.run(command, cwd=cwd, text=True, capture_output=True, timeout=limit,
                          stdin=subprocess.DEVNULL, env=env)
    assert done.returncode == 0, f"{' '.join(command)}: exit {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}"
    return done.stdout


def copy_source(to):
    names = run("git", "-C", ROOT, "ls-files", "-co", "--exclude-standard", "-z").split("\0")
    for name in filter(None, names):
        source, target = os.path.join(ROOT, name), os.path.join(to, name)
        if not os.path.lexists(source):
            continue  # deleted and not committed yet
        os.makedirs(os.path.dirname(target), exist_ok=True)
        shutil.copy2(source, target, follow_symlinks=False)
    with open(os.path.join(ROOT, "node/web/ui/package.json")) as manifest:
        libraries = json.load(manifest)["dependencies"]
    for library in libraries:  # of the pages; tools/install-deps has fetched them
        folder = os.path.join("node/web/ui/node_modules", library)
        shutil.copytree(os.path.join(ROOT, folder), os.path.join(to, folder))


@case("the packages build from the sources, without a network")
def build(folder, copy=copy_source):
    source, checks = os.path.join(folder, "essaim"), __name__ == "__main__" and "--long" in sys.argv
    copy(source)
    said = run(os.path.join(ROOT, "tools/build-packages"), "--no-install", "--source", source, "--output", folder,
               *["--check"] * checks, limit=4200,
               env={"DEB_CFLAGS_APPEND": "-g0", **os.environ, "DEB_BUILD_OPTIONS": "parallel=2 noautodbgsym"})
    assert not checks or re.search(r"^Ok: +[1-9]", said, re.M), f"no unit test has run:\n{said[-3000:]}"
    debs = sorted(name.split("_")[0] for name in os.listdir(folder) if name.endswith(".deb"))
    with open(os.path.join(source, "debian/control")) as control:
        assert debs == sorted(re.findall(r"^Package: (.*)", control.read(), re.M)), debs


@case("lintian has nothing to say of them")
def lintian(folder):
    changes = [name for name in os.listdir(folder) if name.endswith(".changes")][0]
    # (a package of nobody's archive closes no bug report)
    said = run("lintian", "--fail-on", "none", "--suppress-tags", "initial-upload-closes-no-bugs",
               os.path.join(folder, changes))
    lines = [line for line in said.splitlines() if line[:2] in ("E:", "W:")]
    assert not lines, "\n".join(lines)


def unpacked(folder):
    there = os.path.join(folder, "unpacked")
    for name in os.listdir(folder):
        if name.endswith(".deb"):
            run("dpkg-deb", "-x", os.path.join(folder, name), there)
    if not os.path.exists(os.path.join(there, "lib")):  # Debian 13 installs the units below usr.
        os.symlink("usr/lib", os.path.join(there, "lib"))
    return there


@case("they hold the programs, manual pages, completions, the unit and a first configuration")
def contents(folder):
    there = unpacked(folder)
    for path in ("usr/bin/essaim", "usr/sbin/essaimd", "usr/bin/essaim-sim",
                 "usr/libexec/essaim/essaim-hand", "usr/libexec/essaim/essaim-files", "usr/libexec/essaim/essaim-virt", "usr/libexec/essaim/essaim-virt-hook",
                 "usr/libexec/essaim/essaim-backup", "usr/libexec/essaim/essaim-virt-backup", "usr/libexec/essaim/essaim-lxc", "lib/systemd/system/essaim-lxc.socket",
                 "lib/systemd/system/essaim-lxc@.service", "etc/apparmor.d/lxc-essaim",
                 "etc/needrestart/conf.d/essaim.conf", "usr/lib/sysctl.d/40-essaim-lxc.conf",
                 "etc/libvirt/hooks/qemu.d/essaim", "lib/systemd/system/essaim-hand.service",
                 "lib/systemd/system/essaim-hand.socket", "usr/share/man/man8/essaim-hand.8.gz", "lib/systemd/system/essaimd.service",
                 "usr/share/man/man1/essaim.1.gz", "usr/share/man/man8/essaimd.8.gz",
                 "usr/share/man/man1/essaim-sim.1.gz", "usr/share/bash-completion/completions/essaim",
                 "usr/share/zsh/vendor-completions/_essaim", "usr/share/fish/vendor_completions.d/essaim.fish",
                 "usr/share/essaim/essaim.conf", "usr/lib/sysusers.d/essaim.conf", "usr/libexec/essaim/notify",
                 "usr/sbin/essaim-web", "usr/share/essaim/web/index.html.gz", "usr/share/essaim/web/licences.txt",
                 "usr/share/man/man8/essaim-web.8.gz", "etc/default/essaim-web", "lib/systemd/system/essaim-host.service",
                 "usr/sbin/essaim-dns", "usr/share/essaim/dnsmasq.conf"):
        assert os.path.exists(os.path.join(there, path)), f"{path} is not in the packages"
    with open(os.path.join(there, "usr/share/essaim/essaim.conf")) as source:
        text = source.read().replace("@NAME@", "rack1").replace("@LISTEN@", "192.0.2.1:7800")
    config = os.path.join(folder, "first.conf")
    with open(config, "w") as out:
        out.write(text)
    assert "name = rack1" in run(os.path.join(there, "usr/sbin/essaimd"), "--config", config, "--check-config")


@case("they hold every file of docs/, under the name that the other pages link to")
def manual(folder):
    names = run("git", "-C", ROOT, "ls-files", "README.md", "docs").splitlines()
    assert "docs/high-availability.md" in names, names
    for name in names:
        assert filecmp.cmp(os.path.join(ROOT, name), os.path.join(folder, "unpacked/usr/share/doc/essaim", name), False), name


@case("they hold every unit of etc/ unchanged")
def units(folder):
    installed = os.path.join(unpacked(folder), "lib/systemd/system")
    source = os.path.join(ROOT, "etc")
    names = sorted(name for name in os.listdir(source) if name.endswith((".service", ".socket", ".path", ".timer")))
    _, different, missing = filecmp.cmpfiles(source, installed, names, shallow=False)
    assert names and not different + missing, f"different: {different}, missing: {missing}"


@case("only essaim-maintain restarts and stops the units, and the packages of a host ask it before they are removed")
def maintainer_scripts(folder):
    for package in ("essaim", "essaim-virt", "essaim-lxc"):
        deb = glob.glob(os.path.join(folder, f"{package}_*.deb"))[0]
        prerm, postinst = (run("dpkg-deb", "-I", deb, name) for name in ("prerm", "postinst"))
        assert "essaim-maintain check-removal" in prerm, prerm
        assert "deb-systemd-invoke" not in prerm + postinst, prerm + postinst
    assert os.access(os.path.join(folder, "unpacked/usr/libexec/essaim/essaim-maintain"), os.X_OK)


@case("no file is in two of them, and only essaim-virt and essaim-host bring libvirt")
def apart(folder):
    owner = {}
    for name in sorted(name for name in os.listdir(folder) if name.endswith(".deb")):
        package, deb = name.split("_")[0], os.path.join(folder, name)
        for line in run("dpkg-deb", "-c", deb).splitlines():
            path = line.split(None, 5)[5].split(" -> ")[0]
            if not path.endswith("/"):
                assert owner.setdefault(path, package) == package, f"{path} is in {owner[path]} and in {package}"
        needs = run("dpkg-deb", "-f", deb, "Pre-Depends", "Depends", "Recommends")
        assert ("libvirt" in needs) == (package in ("essaim-virt", "essaim-host")), f"{package}: {needs}"
    assert owner, "the packages hold no file"


def settings_of(unit):
    """Every KEY=VALUE of a unit, by key."""
    found = {}
    with open(unit) as lines:
        for line in lines:
            key, equals, value = line.strip().partition("=")
            if equals and not line.startswith("#"):
                found.setdefault(key, []).append(value)
    return found


@case("rados has the same limits and sandbox as restic")
def same_sandbox(folder):
    restic, rados = (settings_of(os.path.join(ROOT, f"etc/essaim-{name}@.service")) for name in ("restic", "rados"))
    different = {key for key in restic | rados if restic.get(key) != rados.get(key)}
    assert different == {"Description", "DefaultDependencies", "Before", "After", "PrivateTmp", "TemporaryFileSystem"}, different


@case("each unit is exposed by at most 3.0 of 10")
def exposure(folder):
    for name in ("essaimd", "essaim-hand", "essaim-web", "essaim-dns", "essaim-restic@", "essaim-rados@"):
        unit = os.path.join(folder, f"unpacked/lib/systemd/system/{name}.service")
        said = run("systemd-analyze", "security", "--offline=true", f"--threshold={EXPOSURE_MOST}", unit)
        print("    ", said.strip().splitlines()[-1].strip())


@case("only the hand is root, only the daemon has a network, and only the daemon reaches the hand")
def privileges(folder):
    units = os.path.join(folder, "unpacked/lib/systemd/system")
    daemon = settings_of(os.path.join(units, "essaimd.service"))
    hand = settings_of(os.path.join(units, "essaim-hand.service"))
    socket = settings_of(os.path.join(units, "essaim-hand.socket"))
    assert daemon["User"] == ["essaim"] and daemon["CapabilityBoundingSet"] == [""], daemon
    allowed = " ".join(daemon["SystemCallFilter"]).split()
    assert "clock_adjtime" in allowed, f"it could not ask the kernel how its clock is kept: {allowed}"
    # drbdadm exits if it cannot open an IP socket. IPAddressDeny keeps the hand off the network.
    assert "User" not in hand and hand["RestrictAddressFamilies"] == ["AF_UNIX AF_NETLINK AF_INET AF_INET6"], hand
    assert hand["IPAddressDeny"] == ["any"] and hand["NoNewPrivileges"] == ["yes"], hand
    assert "--user essaim" in hand["ExecStart"][0] and hand["ExecStart"][0].startswith("/usr/libexec/"), hand
    assert socket["SocketUser"] == ["essaim"] and socket["SocketMode"] == ["0600"], socket
    assert socket["ListenSequentialPacket"][0] in daemon["ExecStart"][0], (socket, daemon)


@case("systemd starts each of them again for as long as it takes, unless its configuration is wrong")
def never_given_up(folder):
    for name in ("essaimd", "essaim-hand", "essaim-web", "essaim-dns"):
        unit = settings_of(os.path.join(folder, f"unpacked/lib/systemd/system/{name}.service"))
        assert (unit["Restart"], unit["StartLimitIntervalSec"], unit["RestartPreventExitStatus"]) == (["on-failure"], ["0"], ["2"]), unit


@case("at a shutdown essaimd is told first, then the guests stop, and only then daemon and hand")
def shutdown_order(folder):
    for name, order in (("essaim-shutdown", "After"), ("essaimd", "Before"), ("essaim-hand", "Before")):
        unit = settings_of(os.path.join(folder, f"unpacked/lib/systemd/system/{name}.service"))
        assert "libvirt-guests.service" in " ".join(unit[order]).split(), unit


@case("the packaged daemon founds a cluster and answers the packaged command")
def works(folder):
    there = os.path.join(folder, "unpacked")
    socket = os.path.join(folder, "s")
    config = os.path.join(folder, "quiet.conf")
    with open(config, "w") as out:
        out.write("[dns]\nobserve = no\n[storage]\nobserve = no\n")
    daemon = subprocess.Popen([os.path.join(there, "usr/sbin/essaimd"), "--name", "rack1", "--listen", "127.0.0.1:7819",
                               "--data", os.path.join(folder, "data"), "--socket", socket, "--http", "off", "--config", config],
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        until = time.monotonic() + 20
        while not os.path.exists(socket) and time.monotonic() < until:
            time.sleep(0.05)
        essaim = os.path.join(there, "usr/bin/essaim")
        run(essaim, "--socket", socket, "init", "rack1")
        run(essaim, "--socket", socket, "kv", "put", "a", "b", "--timeout", "20s")
        assert run(essaim, "--socket", socket, "kv", "get", "a").strip() == "b"
    finally:
        daemon.terminate()
        assert daemon.wait(20) == 0


def main():
    missing = [name for name in WANTED if not shutil.which(name)]
    if missing:
        print(f"skipped: {', '.join(missing)} not installed (tools/install-deps)")
        return SKIPPED
    folder = tempfile.mkdtemp(prefix="essaim-debs-")
    failed = 0
    for sentence, function in CASES:
        started = time.monotonic()
        try:
            function(folder)
            word = "ok"
        except Exception as failure:
            word, failed = "FAIL", failed + 1
            print(failure)
        print(f"{word:4} {time.monotonic() - started:6.1f} s  {sentence}", flush=True)
    shutil.rmtree(folder)
    print(f"{len(CASES) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
