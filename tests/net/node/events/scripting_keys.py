"""Keys that expire, watches that resume, and both across a restore and an upgrade."""
import itertools
import json
from pathlib import Path

import daemon
import release
from case import case
from cluster import expect, new, wait_for
from observing import swarm
from scripts import error_of
from upgrade import change, level, mixed


def changes(c, i, after, count):
    frames = daemon.frames(c[i].socket, "kv watch", {"prefix": "a/", "after": after}, 60)
    return [frame["event"] for frame in itertools.islice(frames, count)]


@case("scripting: keys expire, a watch resumes or says that it cannot, and a restore keeps tags and TTLs", lasts=12)
def keys(clusters):
    c = new(clusters, 2).start().form()
    wait_for(lambda: c[2].status()["position"] == c[1].status()["position"], "n2 has caught up")
    position = c[1].status()["position"]
    c.put(1, "kept", "1", ttl_ms=1000)
    c.put(1, "kept", "2")
    c.essaim(2, "kv", "put", "a/short", "x", "--ttl", "1s")
    c.put(1, "long", "y", ttl_ms=3600000)
    seen = changes(c, 1, position, 2)
    expect([(e["key"], e["value"]) for e in seen] == [("a/short", "x"), ("a/short", None)], seen)
    expect(changes(c, 2, seen[0]["position"], 1) == seen[1:], "another node resumes from the same position")
    expect(c.get(1, "kept")["value"] == "2", "a put without a TTL removes the TTL")
    expect(error_of(c, 2, "kv", "get", "a/short") == (1, "key_not_found"), "a missing key")
    expect(error_of(c, 2, "kv", "put", "kept", "3", "--if-version", 0) == (1, "version_mismatch"), "a lost race")
    for _ in range(14):
        c.put(1, "big", "x" * 60000)
    for after in (position, 10 ** 9):
        expect(error_of(c, 1, "kv", "watch", "--after", after) == (1, "history_lost"), f"position {after}")

    c.essaim(1, "node", "set", "n1", "--tag", "role=db")
    expiring = c[1].ask("kv list", {"prefix": "long"})
    for k in range(80):  # more than one batch of deletes
        c.put(1, f"b/{k}", "", ttl_ms=3000)
    backup = f"{c.folder}/backup"
    c.essaim(1, "cluster", "backup", backup)
    c.put(1, "lost", "with the restore")
    fence = c[1].ask("lock acquire", {"name": "l"})["fence"]
    c.essaim(2, "leave", "--yes", "--timeout", "50s")
    wait_for(lambda: "left" in [event.get("reason") for event in c[1].ask("event list")], "leaving is an event")
    for node in c:
        node.terminate()
    expect(error_of(c, 1, "kv", "get", "kept") == (1, "daemon_unavailable"), "a stopped daemon")
    c[1].data += "-restored"
    c[1].start()
    c.essaim(1, "cluster", "restore", backup, "--yes")
    expect(c[1].ask("lock acquire", {"name": "l"})["fence"] > fence, "the fence grows across a restore")
    expect(error_of(c, 1, "kv", "watch", "--after", fence) == (1, "history_lost"), "a position from before it")
    c[1].terminate()
    c[1].start()
    expect(c[1].ask("node show", {"name": "n1"})["tags"] == {"role": "db"}, "tags are restored")
    expect("expires" in expiring[0] and c[1].ask("kv list", {"prefix": "long"}) == expiring, "so is the expiry")
    wait_for(lambda: not c[1].ask("kv list", {"prefix": "b/"}), "restored keys expire")


@case("scripting: a restore on a host whose clock is far ahead gives each key the time that it had left")
def restored_ttl(clusters):
    c = swarm(clusters, 1)
    c.put(1, "hour", "x", ttl_ms=3600000)
    c.put(1, "refreshed", "x", ttl_ms=3600000)
    c[1].set_clock(86400)
    c.essaim(1, "kv", "refresh", "refreshed", "--ttl", "8s")
    backup = Path(c.folder, "backup")
    c.essaim(1, "cluster", "backup", backup)
    left = {row["key"]: row["ttl_left_ns"] / 1e9 for row in map(json.loads, backup.read_text().splitlines())
            if row.get("table") == "kv"}
    expect(3400 < left["hour"] <= 3600 and left.get("refreshed", 0) <= 8, f"the backup has the time left: {left}")
    c[1].terminate()
    c[1].data += "-restored"
    c[1].start()
    c.essaim(1, "cluster", "restore", backup, "--yes")
    c.put(1, "marker", "x", ttl_ms=2000)
    wait_for(lambda: [row["key"] for row in c[1].ask("kv list", {"local": True})] == ["hour"],
             "only the short TTLs end")


@case("scripting: new kinds of write wait for the last upgrade, and error codes work with an old master")
def rolling_upgrade(clusters):
    c = mixed(clusters, 2, old=(1,), wire=4)
    c[2].settings = "tags = role=web"
    c.start().form()
    for words in ("kv put k v --ttl 5s", "node set n1 --tag a=b", "event send e", "lock run l true"):
        expect(error_of(c, 2, *words.split()) == (1, "upgrade_required"), words)
    expect(error_of(c, 2, "kv", "put", "k", "v", "--if-version", 1) == (1, "version_mismatch"), "a lost race")
    expect(error_of(c, 2, "kv", "delete", "k") == (1, "key_not_found"), "a missing key")
    change(c, 1, daemon.ESSAIMD)
    wait_for(lambda: level(c, 2) == release.LEVEL, "the level rises")
    wait_for(lambda: c[1].ask("node list", {"tag": "role=web"}), "the tags of essaim.conf take effect", 90)
    c.essaim(2, "lock", "run", "l", "true")


@case("scripting: a daemon that was not restarted after the upgrade refuses what it would misunderstand")
def old_daemon(clusters):
    c = mixed(clusters, 1, old=(1,), wire=5).start().form()
    c.put(1, "k", "v")
    for words in ("lock acquire l", "lock acquire l --ttl 1h", "lock release l", "lock run l --holders 2 true",
                  "lock run l --check web true", "node list --check web", "kv list --values", "kv watch --progress",
                  "kv delete k --prefix", "kv refresh k --ttl 5s"):
        expect(error_of(c, 1, *words.split()) == (1, "upgrade_required"), words)
    c.refused(1, "lock", "acquire", "l", says=("older than this command", "systemctl restart essaimd"))
    expect(not c[1].ask("lock list") and c.get(1, "k")["value"] == "v", "nothing was changed")
    c.essaim(1, "lock", "run", "l", "--timeout", "50s", "true")
    c.essaim(1, "kv", "delete", "k")
