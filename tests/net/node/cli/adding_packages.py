"""`node add --all-packages`. Each side has a real dpkg with a database of its own."""
import os
import re
from pathlib import Path

import daemon
from adding import DPKG, new, run, write
from case import case
from cluster import expect

CONTROL = Path(daemon.REPOSITORY, "debian/control")


class Database:
    def __init__(self, folder, programs):
        self.folder, self.dpkg = folder, (f"{programs}/dpkg", "--log=/dev/null")
        for path in (folder / "info", folder / "updates", Path(programs)):
            path.mkdir(parents=True, exist_ok=True)
        (folder / "status").touch()
        for tool in ("dpkg", "dpkg-query"):
            write(f"{programs}/{tool}", DPKG.replace("ADMIN", str(folder)), 0o755)

    def install(self, name, version="9.9-1"):
        tree, program, settings = self.folder / f"{name}.tree", self.folder / name, f"/etc/default/{name}"
        files = {program: "", settings: "# Options\n", "DEBIAN/conffiles": settings + "\n",
                 "DEBIAN/control": f"Package: {name}\nVersion: {version}\nArchitecture: all\nRecommends: for-{name}\n"
                                   "Maintainer: nobody <nobody@example.org>\nDescription: for a test\n"}
        for path, text in files.items():
            Path(f"{tree}/{path}").parent.mkdir(parents=True, exist_ok=True)
            write(f"{tree}/{path}", text)
        run("dpkg-deb", "-b", tree, f"{tree}.deb")
        run(*self.dpkg, "-i", f"{tree}.deb")


def received(far):
    return sorted(Path(word).stem for word in far.was_asked("apt-get")[-1].split() if word.endswith(".deb"))


@case("adding: --all-packages installs the packages of this node that the host lacks, without their settings", lasts=15,
      long=True)
def all_packages(clusters):
    run("mount", "-t", "tmpfs", "tmpfs", "/etc/default")  # The case has its own mount namespace.
    c = new(clusters, 4, here=False)
    here = Database(Path(c.folder, "here"), f"{c.folder}/bin")
    env = {"PATH": f"{c.folder}/bin:{os.environ['PATH']}"}
    c.not_added("--all-packages", env=env, says=("not installed as a package",))
    names = sorted(re.findall("^Package: (.*)", CONTROL.read_text(), re.M))
    for name in names:
        here.install(name)
    expect(c.added("--all-packages", "--dry-run", env=env)["packages"] == names, "it knows all of debian/control")
    expect(b"essaim-virt" in c.add("--all-packages", "--dry-run", env=env).stdout, "the plan names the packages")
    write(here.folder / "essaim-lxc", "changed")
    c.not_added("--all-packages", env=env, says=("dpkg --verify essaim-lxc",))
    expect(not c.fars[2].was_asked(), "nothing has run there")

    run(*here.dpkg, "--remove", "essaim-lxc")
    names.remove("essaim-lxc")
    write("/etc/default/essaim-web", "OPTIONS=local\n")
    expect(c.added("--all-packages", env=env)["packages"] == names == received(c.fars[2]), c.fars[2].was_asked())
    expect("update" in c.fars[2].was_asked("apt-get")[0], "apt's lists are updated first")
    web = f"{c.fars[2].folder}/essaim-web.deb"
    expect(run("dpkg-deb", "-f", web, "Recommends") == "for-essaim-web\n", "the copy keeps its dependencies")
    run("dpkg-deb", "-x", web, f"{c.folder}/web")
    expect(Path(c.folder, "web/etc/default/essaim-web").read_text() == "#OPTIONS=local\n", "the settings stay here")

    c.added(where=f"root@{c.fars[3].ip}", env=env)
    expect(received(c.fars[3]) == ["essaim"], "without the option, only essaim is installed")

    far = c.fars[4]
    far.programs(here=True)
    there = Database(Path(c.folder, "there"), far.bin)
    there.install("essaim", "9.8-1")
    c.not_added("--all-packages", where=f"root@{far.ip}", env=env, says=("9.8-1", "9.9-1", "nothing was changed"))
    there.install("essaim")
    c.added("--all-packages", where=f"root@{far.ip}", env=env)
    expect(received(far) == names[1:], far.was_asked())
    c.not_added("--all-packages", where=f"root@{far.ip}", env=env, says=("member", "such as essaim-dns", "with apt"))
