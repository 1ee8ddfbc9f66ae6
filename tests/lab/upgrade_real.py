"""A rolling upgrade of the packages from 0.2.0, on two hosts and a witness that are in use.

`web` is an HA machine on DRBD that acknowledges each write, and `box` a running container. `files` has a backup and
the kept source of a migration, and `gone` is deleted. Their disks begin with a word that tells the versions apart.
"""
import json
from typing import Any, Iterator

import container_template
import image
from case import case
from rolling_reboot_real import STEP_LIMIT_S, await_writes
from site_of import expect, wait_for
from soak_checks import check_copies, is_healthy
from soak_faults import power_cut
from soak_guest import Acknowledgements
from soak_site import WITNESS
from upgrade_site import ReleasedSite
from web_package import CURL, URL

NEEDS_WHOLE_IMAGE = True
PASSWORD = "a long password"
LISTINGS = ("status", "node list", "vm list", "volume list", "volume kept", "storage list", "drbd list", "job list",
            "user list", "api-token list", "repository list", "backup list --from on-a", "backup status")


def run(site: ReleasedSite, words: str, node: str = "a") -> Any:
    return site.essaim(node, f"--timeout 5m {words}", limit=STEP_LIMIT_S)


def disk_of(site: ReleasedSite, host: str, name: str) -> str:
    return site[host].sh(f"virsh -q -c qemu:///system domblklist {name}", limit=120).split()[1]


def write_word(site: ReleasedSite, host: str, name: str, word: str) -> None:
    site[host].sh(f"echo {word} | dd of={disk_of(site, host, name)} conv=sync,fsync,nocreat")


def expect_word(site: ReleasedSite, host: str, path: str, word: str) -> None:
    found = site[host].sh(f"dd if={path} count=1 iflag=direct status=none | head -n 1").strip()
    expect(found == word, f"{path} on {host} begins with '{word}': {found!r}")


def in_container(site: ReleasedSite, name: str, script: str) -> list[str]:
    return site["b"].sh(f"essaim --timeout 2m ct exec {name} -- sh -c '{script}'", limit=300).split()


def fields(value: Any, path: str) -> Iterator[str]:
    yield path
    if isinstance(value, list):
        for item in value:
            yield from fields(item, path)
    elif isinstance(value, dict) and not path.endswith(".versions"):  # Its keys are data.
        for key, item in value.items():
            yield from fields(item, f"{path}.{key}")


def listed_fields(site: ReleasedSite) -> set[str]:
    return {field for words in LISTINGS for field in fields(run(site, words), words)}


def await_protection(site: ReleasedSite, guest: Acknowledgements) -> None:
    wait_for(lambda: is_healthy(site, guest), "the guest writes and is protected", STEP_LIMIT_S, 3)


def run_job(site: ReleasedSite) -> None:
    run(site, f"op wait {run(site, 'job run nightly')['operation']}")


def store_data(site: ReleasedSite) -> None:
    for name in ("files", "gone"):
        run(site, f"vm create {name} --memory 16M --disk 1M@thin --node a")
        write_word(site, "a", name, name)
    run(site, "vm delete gone --confirm gone")
    run(site, "backup run files --to on-a")
    write_word(site, "a", "files", "kept")
    run(site, "vm migrate files --to b")
    write_word(site, "b", "files", "moved")

    site["b"].put("/root/box.tar.gz", container_template.busybox())
    run(site, "ct create box --template /root/box.tar.gz --disk 16M@thin --memory 64M --node b", "b")
    run(site, "vm start box")
    in_container(site, "box", "echo saved >/word")
    run(site, "backup run box --to on-b --label old")
    in_container(site, "box", "echo later >/word")


def add_accounts(site: ReleasedSite) -> str:
    """Returns the API token."""
    site["a"].put("/root/password", PASSWORD)
    run(site, "user add ops --role admin --password-file /root/password")
    return str(run(site, "api-token create monitor --role viewer")["token"])


def upgrade_nodes(site: ReleasedSite, guest: Acknowledgements) -> None:
    site.upgrade("a")
    for host in "ba":
        await_protection(site, guest)
        run(site, f"master transfer {host}")
        run(site, f"vm migrate web --to {host}")
        await_writes(guest, f"after a migration to {host}, between the two versions")
    run_job(site)
    site.upgrade(WITNESS)
    expect(site.status("a")["level"] == site.level, "the level waits for the last node")
    site.upgrade("b")
    wait_for(lambda: site.status("a").get("level", 0) > site.level, "the level rises", step=2)
    wait_for(lambda: site.volume().get("ends_compared"), "the ends of the copies are compared", STEP_LIMIT_S, 3)
    await_protection(site, guest)
    await_writes(guest, "after the upgrade")


def check_kept_disks(site: ReleasedSite) -> None:
    expect_word(site, "b", disk_of(site, "b", "files"), "moved")
    run(site, "vm revert files --confirm files")
    expect_word(site, "a", disk_of(site, "a", "files"), "kept")
    run(site, "backup restore files --from on-a --confirm files")
    expect_word(site, "a", disk_of(site, "a", "files"), "files")
    deleted, = (row["name"] for row in run(site, "volume list")["recorded"] if row["name"].startswith("gone"))
    run(site, f"volume rename thin/{deleted} gone --node a")
    expect_word(site, "a", "/dev/vg0/gone", "gone")


def check_container(site: ReleasedSite) -> None:
    """Until its first stop, its supervisor is still the released program."""
    expect(in_container(site, "box", "cat /boots /word") == ["boot", "later"], "the container was not restarted")
    run(site, "backup run box --to on-b")
    run(site, "vm snapshot box upgraded")
    for words, word in (("backup restore box --from on-b --label old", "saved"),
                        ("vm revert box --to upgraded", "later")):
        for command in ("vm stop box", f"{words} --confirm box", "vm start box"):
            run(site, command, "b")
        expect(in_container(site, "box", "cat /word") == [word], f"{words} brings back '{word}'")


def check_job(site: ReleasedSite) -> None:
    def backups() -> set[str]:
        return {row["id"] for row in run(site, "backup list web --from on-a")["backups"]}
    old = backups()
    run_job(site)
    expect(backups() - old, "the job of 0.2.0 makes a backup")


def check_accounts(site: ReleasedSite, token: str) -> None:
    site.install_packages("a", "essaim-web")
    site["a"].sh("systemctl start essaim-web", limit=120)
    wait_for(lambda: site.ask("a", "web").get("fingerprint"), "the web server runs", step=2)
    for options, role in ((f"-d '{json.dumps({'user': 'ops', 'password': PASSWORD})}'", "admin"),
                          (f"-H 'Authorization: Bearer {token}'", "viewer")):
        session = json.loads(site["a"].sh(f"{CURL} {options} {URL}/v1/session", limit=90))
        expect(session.get("role") == role, f"the {role} of 0.2.0 is admitted: {session}")


def check_failover(site: ReleasedSite, guest: Acknowledgements) -> None:
    await_protection(site, guest)
    await_writes(guest, "until the power cut")
    check_copies(site, guest)
    await_protection(site, guest)
    with power_cut(site, ["a"], ""):
        wait_for(lambda: guest.writes[-1].host == "b", "the guest fails over", STEP_LIMIT_S)
    await_protection(site, guest)
    expect(not guest.violations, "\n".join(guest.violations[:5]))
    check_copies(site, guest)


@case("upgrade: the packages replace 0.2.0 under running guests, kept disks, jobs, users and backups", lasts=1200,
      alone=True)  # On an overloaded machine the cluster loses its quorum, and the watchdog resets a host.
def rolling_upgrade(new_site: Any) -> None:
    image.must_have("nbdkit", "as", "restic")
    site, guest = new_site(kind=ReleasedSite), Acknowledgements([])
    site.install()
    store_data(site)
    token = add_accounts(site)
    site.create_guest()
    site.resource = wait_for(site.volume, "the volume is listed")["name"]
    await_protection(site, guest)
    run(site, "job add nightly --at 2099-01-01T00:00 --every 1d -- backup run web --to on-a --keep 3")
    run_job(site)
    run(site, "master transfer a")
    released_fields = listed_fields(site)

    upgrade_nodes(site, guest)
    missing = released_fields - listed_fields(site)
    expect(not missing, f"the listings keep their fields: {sorted(missing)}")
    check_kept_disks(site)
    check_container(site)
    check_job(site)
    check_accounts(site, token)
    check_failover(site, guest)
