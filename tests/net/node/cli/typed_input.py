"""Host names, the installed configuration and file arguments, as administrators use them."""
import gzip
import os
import stat
import subprocess
from pathlib import Path

import daemon
from case import case
from cluster import expect, new, wait_for


def run(*words, code=0, says="", stdin=b""):
    done = subprocess.run(words, input=stdin, capture_output=True, timeout=60, env=daemon.SANITIZED)
    output = (done.stdout + done.stderr).decode()
    expect(done.returncode == code and says in output, f"{words}: exit {done.returncode}: {output}")
    return done.stdout


def private_etc(folder, files):
    """Returns the words that run a command with an /etc of these files, and without DNS."""
    etc = Path(folder, "etc")
    (etc / "essaim").mkdir(parents=True)
    for name, text in {"nsswitch.conf": "hosts: files\n", "host.conf": "multi on\n", **files}.items():
        (etc / name).write_text(text)
    return ["unshare", "-m", "--propagation", "private", "sh", "-c", 'mount --bind "$0" /etc && exec "$@"', etc]


@case("input: host names work in the installed configuration, in doctor auth and in join")
def host_names(clusters):
    c = new(clusters, 2).start()
    template = Path(daemon.REPOSITORY, "etc/essaim.conf").read_text()
    inside = private_etc(c.folder, {
        "hosts": f"{c.network.ip(1)} one.test both\n{c.network.ip(1, 6)} both\n127.0.1.1 debian\n",
        "essaim/essaim.conf": template.replace("@NAME@", "pve1").replace("@LISTEN@", "both")})
    check = [*inside, daemon.ESSAIMD, "--check-config"]
    printed = run(*check).decode()
    for wanted in ("name = pve1", c[1].address, c[1].address_in(0, 6), "readers = group"):
        expect(wanted in printed, f"{wanted} is in {printed}")
    run(*check, "--config", "-", stdin=printed.encode(), says=printed)
    run(*check, "--name", "a", "--listen", "one.test", says="readers = all")
    run(*check, "--listen", "debian", code=2, says="loopback")
    run(*check, "--listen", "10.0.1", code=2, says="not a numeric address")

    c.essaim(1, "init", "n1")
    wait_for(c.master, "the founder is master")
    essaim = [*inside, daemon.ESSAIM, "--socket", c[2].socket, "--timeout", "40s"]
    token = c.token(1)
    run(*essaim, "join", "absent.test", "--token", token, code=2, says="cannot look up the host 'absent.test'")
    run(*essaim, "doctor", "auth", "one.test:7801", code=1, says=f"{c.network.ip(1)}:7801")
    run(*essaim, "join", "absent.test", "one.test", "--token", token, says="warning")
    c.wait_whole()
    expect(c.essaim(2, "cluster", "set", "voter-patience", "1h30m")["value"] == "90m", "older members can read it")


@case("input: a backup passes through pipes and links, and replaces neither")
def backup_files(clusters):
    c = new(clusters, 2).start()
    c.essaim(1, "init", "n1")
    c.put(1, "k", "v")
    backup = [daemon.ESSAIM, "--socket", c[1].socket, "cluster", "backup"]
    fifo, link, target, output = (Path(c.folder, name) for name in ("fifo", "link", "target", "output"))
    output.symlink_to("/proc/self/fd/1")
    copies = [run(*backup, "-"), run(*backup, output)]
    link.symlink_to(target)
    run(*backup, link, code=1, says="link to a missing file")
    target.write_text("old")
    run(*backup, link)
    copies.append(target.read_bytes())
    os.mkfifo(fifo)
    with open(os.open(fifo, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        run(*backup, fifo)
        copies.append(reader.read())
    expect(fifo.is_fifo() and link.is_symlink() and output.is_symlink(), "nothing was replaced")
    expect(stat.S_IMODE(target.stat().st_mode) == 0o600, "the backup is private")
    for copy in copies:
        expect(b'"checksum"' in copy.splitlines()[-1], f"the backup ends with its checksum: {copy}")

    c[1].terminate()
    restore = [daemon.ESSAIM, "--socket", c[2].socket, "cluster", "restore"]
    run(*restore, "/dev/stdin", stdin=gzip.compress(copies[0]), code=1, says="zcat")
    run(*restore, "-", stdin=copies[0].replace(b'"k"', b'"x"'), code=1, says="nothing was changed")
    run(*restore, "-", stdin=b"\xef\xbb\xbf" + copies[0].replace(b"\n", b"\r\n") + b"\r\n")
    expect(c.get(2, "k")["value"] == "v", "the value was restored")


@case("input: a storage path may have accents, a size a fraction, and a hook a suffix")
def ordinary_names(clusters):
    c = new(clusters, 1)
    folder, hooks = Path(c.folder, "données"), Path(c.folder, "hooks")
    folder.mkdir()
    for name, script in (("run.d/backup.sh", f"touch {hooks}/ran"), ("before.d/refuse.disabled", "exit 1")):
        (hooks / name).parent.mkdir(parents=True)
        (hooks / name).write_text(f"#!/bin/sh\n{script}\n")
        (hooks / name).chmod(0o755)
    c[1].before = [daemon.HAND, "--hooks", str(hooks), "--"]
    c[1].more = ["--hooks", str(hooks)]
    c.start().form()
    wait_for(lambda: c[1].status()["level"] >= 5, "the level is 5")
    c.essaim(1, "hook", "run", "n1", "backup.sh", as_json=False)
    expect((hooks / "ran").exists(), "the hook ran, and the disabled one did not stop it")
    c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", f"{folder}/", as_json=False)
    c.essaim(1, "volume", "create", "vms/web", "1.5 MB", as_json=False)
    sizes = [file.stat().st_size for file in folder.glob("web*")]
    expect(sizes == [1536 * 1024], f"the volume has 1.5 MiB: {sizes}")
