"""`node add` follows ~/.ssh/config and the markers of known_hosts, against a real sshd."""
import base64
import os
import signal
from pathlib import Path

from adding import new, run, write
from case import case
from cluster import expect, wait_for


def public(key):
    return " ".join(Path(key + ".pub").read_text().split()[:2])


def reload_sshd(far, more=""):
    def starts():
        return Path(far.log.name).read_text().count(f"listening on {far.ip} port 22.")
    before = starts()
    with open(os.path.join(far.folder, "sshd.conf"), "a") as config:
        config.write(more)
    far.sshd.send_signal(signal.SIGHUP)
    wait_for(lambda: starts() > before, "sshd listens again")


def logs_in(c, *says, **more):
    """The far machine has no essaim, so the command gets as far as installing it."""
    c.not_added("--no-install", says=("install:", *says), **more)


@case("adding: ~/.ssh/config gives host, user, port, key, known_hosts and proxy; the command line wins", lasts=5)
def configured(clusters):
    c = new(clusters, here=False)
    far = c.fars[2]
    reload_sshd(far, "ListenAddress 127.0.0.1:2222\n")
    key, known = os.path.join(c.folder, "key"), os.path.join(c.folder, "known")
    os.rename(c.identity, key)
    c.know()
    write(known, f"{far.ip},[127.0.0.1]:2222 {public(far.key)}\n")
    write(c.ssh + "/config", f"""Host direct
  HostName {far.ip}
Host wrong
  HostName {far.ip}
  Port 23
  User nobody
Host behind
  HostName 127.0.0.1
  Port 2222
  ProxyCommand ssh -F {c.ssh}/config -W %h:%p direct
Host *
  User root
  IdentityFile {key}
  UserKnownHostsFile {known}
  StrictHostKeyChecking no
""")
    logs_in(c, f"port 22 of {far.ip}", "as root", where="direct")
    c.not_added(says=(f"port 23 of '{far.ip}'",), where="root@wrong")
    logs_in(c, "as root", where="root@wrong:22")
    logs_in(c, "port 2222 of 127.0.0.1", where="behind")
    write(known, far.known_line() + f"@revoked * {public(far.key)}\n")
    c.not_added(says=("@revoked in " + known,), where="direct")
    write(known, "")
    c.not_added(says=("not known here",), where="direct")


@case("adding: a revoked key is refused, and a host certificate counts only while it is valid", lasts=8)
def markers(clusters):
    c = new(clusters, here=False)
    far = c.fars[2]
    for hosts in ("*", f"other,{far.ip}"):
        c.know(far, text=f" @revoked\t{hosts}  {public(far.key)} stolen\r\n")
        c.not_added("--host-key", far.fingerprint(), says=("@revoked",))
    expect("Accepted" not in Path(far.log.name).read_text(), "nobody logged in")
    c.know(far, text=f"@revoked * {public(c.identity)}\n@revoked *,!{far.ip} {public(far.key)}\n@revoked\n")
    logs_in(c, "known")

    authority = os.path.join(c.folder, "authority")
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", authority)

    def certify(signer=authority, name=far.ip, period="-1h:+1h"):
        run("ssh-keygen", "-s", signer, "-h", "-I", "test", "-n", "other," + name, "-V", period, far.key + ".pub")

    trusted = f"@cert-authority * {public(authority)}\n"
    certify()
    reload_sshd(far, f"HostCertificate {far.key}-cert.pub\n")
    c.know(text=trusted)
    logs_in(c, "certified")
    expect(c.known() == trusted, "a certified key is not recorded")
    c.know(text=trusted + f"@revoked * {public(authority)}\n")
    c.not_added(says=("@revoked",))
    c.know(text=trusted.replace("*", f"*,!{far.ip}"))
    c.not_added(says=("not known here",))

    # sshd does not serve a certificate with a broken signature, so a stand-in for ssh-keyscan delivers it.
    c.know(text=trusted)
    kind, text = public(far.key + "-cert").split()
    altered = base64.b64encode(base64.b64decode(text).replace(b"other", b"Other")).decode()
    for certificate, says in ((text, "certified"), (altered, "not known here")):
        write(c.home + "/ssh-keyscan", f"#!/bin/sh\necho {kind} {certificate}\n", 0o755)
        c.not_added("--no-install", says=(says,), env={"PATH": c.home + ":" + os.environ["PATH"]})
    for wrong in ({"signer": c.identity}, {"name": "elsewhere"}, {"period": "-2h:-1h"}, {"period": "+1h:+2h"}):
        certify(**wrong)
        reload_sshd(far)
        c.not_added(says=("no valid certificate", "not known here"))
