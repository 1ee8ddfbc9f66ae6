#!/usr/bin/env python3
"""`essaim-sim check`, plays with names, and their reports.  usage: topologies.py SIM_BINARY [WORD]"""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import textwrap
import traceback
from xml.etree import ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXAMPLES = ROOT / "examples/simulator"
BINARY = os.path.abspath(sys.argv[1])
THREE = "[room east]\nnodes = pve1\n[room west]\nnodes = pve2\n[room office]\nwitness = pi\n"


def sim(*words, code=0, text=None):
    done = subprocess.run([BINARY, *words], input=text, capture_output=True, text=True)
    assert done.returncode == code, f"{words}: exit {done.returncode}\n{done.stdout[-1500:]}{done.stderr}"
    return done


def check(source, *options, code=0):
    """The report, and its rows by name."""
    text = source if "\n" in source else (EXAMPLES / source).read_text()
    report = json.loads(sim("check", "-", "--json", *options, code=code, text=text).stdout)
    return report, {row["name"]: row for row in report["rows"]}


def points(report):
    return {point["name"]: point["removed_by_advice"] for point in report["single_points_of_failure"]}


def test_two_hosts_and_a_witness_survive_every_failure():
    report, rows = check("two-hosts-and-witness.ini")
    assert report["passed"] and not points(report) and len(rows) == 29, (points(report), len(rows))
    down = rows["node pve1 down"]
    assert down["master"]["name"] == "pve2" and 400 < down["master"]["after_ms"] < 1500, down
    assert down["cannot_write"] == ["pve1"], down
    assert down["machines"][0]["host"] == "pve2" and 40000 < down["machines"][0]["after_ms"] < 46000, down
    cut = rows["link pve1 <-> pve2 cut"]
    assert cut["cannot_write"] == [] and cut["machines"][0]["host"] == "pve1", cut
    assert 5000 <= cut["machines"][0]["after_ms"] < 7000, "I/O is frozen until the peer is marked as outdated"


def test_a_fast_machine_moves_in_seconds_and_needs_only_one_network():
    machine = "[machine web]\nhost = pve1\nFailover = Fast\n"
    assert "needs 'ha = restart', and a DRBD pair" in sim("check", "-", code=2, text=THREE + machine).stderr
    report, rows = check(f"{THREE}[drbd mirror]\nnodes = pve1 pve2\n{machine}drbd = mirror\n")
    assert not points(report), points(report)
    web = {name: row["machines"][0] for name, row in rows.items()}
    for name in ("node pve1 down", "node pve1 cut off"):
        assert web[name]["host"] == "pve2" and web[name]["after_ms"] < 7000, web[name]
    for name in ("node pve1 cut off except for DRBD", "DRBD link of mirror cut", "daemon on pve1 paused",
                 "link pve1 -> pve2 cut", "link pve2 -> pve1 cut"):
        assert web[name]["host"] == "pve1", (name, web[name])


def test_failures_one_after_the_other_are_tried_in_both_orders():
    five = "[room east]\nnodes = a b c d e\n[machine web]\nhost = a\n"
    _, rows = check(five, "--sequential", "--only", "node")
    first = rows["node a down"]["machines"][0]["host"]
    second = rows[f"node a down, then node {first} down"]
    assert second["survives"] and second["machines"][0]["host"] not in ("a", first), second
    assert f"node {first} down, then node a down" in rows and len(rows) == 1 + 5 + 5 * 4, list(rows)


def test_two_hosts_need_a_witness_and_failing_rows_replay_as_plays():
    report, rows = check("two-hosts.ini", "--write-plays", "plays", "--junit", "out.xml", code=1)
    assert len(report["advice"]) == 1 and "witness" in report["advice"][0] and all(points(report).values()), report
    assert rows["node pve2 down"]["machines"][0]["state"] == "off", "its permit expires without a master"
    cases = ElementTree.parse("out.xml").findall("testsuite/testcase")
    assert len(cases) == len(rows)
    assert [c.get("name") for c in cases if c.find("failure") is not None] == ["node pve1 down", "node pve2 down"]
    for row in map(rows.get, points(report)):
        played = json.loads(sim("play", row["play"], "--json", code=1).stdout)["rows"][0]
        assert all(played[key] == row[key] for key in ("cause", "master", "writers", "machines")), (played, row)


def test_following_the_advice_removes_the_weak_room():
    report, _ = check("two-rooms.ini", "--only", "room")
    assert points(report) == {"room east down": True} and "witness in a room" in report["advice"][0], points(report)
    text = (EXAMPLES / "two-rooms.ini").read_text().replace("any-node, any-link", "any-room")
    check(text + "[room office]\nwitness = pi\n", "--only", "room")


def test_short_ha_times_apply_from_the_failure_on():
    settings = "[settings]\nha-permit = 10s\nha-watchdog = 4s\n"
    _, rows = check(THREE + "[machine web]\nhost = pve1\n" + settings, "--only", "node")
    web = rows["node pve1 down"]["machines"][0]
    assert web["host"] == "pve2" and 14000 < web["after_ms"] < 17000, web


def test_a_classic_pair_can_split():
    report, rows = check("drbd-split-brain.ini", code=1)
    assert rows["DRBD link of r0 cut"]["split_brain"] == ["r0"] and not rows["node pve1 down"]["split_brain"]
    assert len(report["advice"]) == 1 and "type drbd" in report["advice"][0], report["advice"]


def test_a_machine_moves_only_to_its_replica():
    for kind, fence in (("managed", "no"), ("classic", "yes")):
        _, rows = check(f"[machine web]\nhost = b\ndrbd = r0\n[drbd r0]\nnodes = b, d\ntype = {kind}\n"
                        f"[cluster]\nnodes = a b c d e\nfence = {fence}\n", "--only", "node")
        machine = rows["node b down"]["machines"][0]
        assert machine["host"] == "d" and (machine["after_ms"] < 30000) == (fence == "yes"), machine


def test_voters_are_spread_over_rooms():
    east = " ".join(f"e{i}" for i in range(12))
    report, _ = check(f"[room e]\nnodes = {east}\n[room w]\nnodes = w1 w2\n[room n]\nnodes = n1\n"
                      "[expect]\nsurvives = any-room\n", "--only", "room")
    assert [name[0] for name in report["voters"]] == list("eewwn"), report["voters"]


def test_pairs_of_failures_and_settings():
    five = "[cluster]\nnodes = a b c d e\nmaster = e\nvoting = c d e\n[expect]\nsurvives = any-node + any-node\n"
    assert len(check(five, "--only", "node")[1]) == 1 + 5 + 10
    report, rows = check(five + "[settings]\nvoters = 3\nprofile = default\n", "--only", "node", code=1)
    assert report["voters"] == ["c", "d", "e"] and rows["node e down"]["master"]["after_ms"] > 1200, report["voters"]
    assert sum(row["result"] == "failed" for row in rows.values()) == 3
    _, rows = check(THREE, "--depth", "2", "--only", "node,pause")
    assert rows["node pve1 down + daemon on pi paused"]["result"] == "outage"
    assert "node pi down + daemon on pi paused" not in rows


def test_delay_and_loss_have_their_effect():
    _, rows = check(THREE + "[link east office]\ndelay = 40 ms\n", "--only", "node")
    assert 80 <= rows["node pve2 down"]["writers"][0]["after_ms"] < 200, rows["node pve2 down"]
    report, rows = check("[cluster]\nnodes = a b\n[link a b]\nloss = 80%\n", "--only", "node", code=1)
    assert rows["no failure"]["result"] == "failed" and points(report)["no failure"]


def test_spelling_and_jobs_do_not_change_the_result():
    other = ("\ufeff; a comment\r\n[ Room \"east\" ] # first\r\n  Nodes =\r\n    pve1,\r\n[room west]\r\n"
             "node:\u00a0'pve2' ; second\r\n[room office]\r\n\twitnesses=pi")
    assert check(THREE, "--jobs", "1") == check(other, "--jobs=5")


def test_a_bad_file_is_refused_with_line_and_cause():
    for text, line, cause in (
            ("[rooms x]", 7, "unknown section"), ("hosts = a", 7, "unknown key"), ("nodes = pi", 7, "twice"),
            ("[room x]\n[room y]", 7, "needs 'nodes"), ("pve3", 7, "key = value"), ("[room a b]", 7, "one word"),
            ("[machine web]\nhost = pi", 8, "witness"), ("[machine web]", 7, "needs 'host"),
            ("[machine web]\nhost = pve1\ndrbd = r0", 9, "no section"), ("[drbd r0]\nnodes = pve1", 8, "two"),
            ("[link east north]", 7, "'north'"), ("[link east west]\nloss = 5", 8, "%"),
            ("[link east west]\ndelay = 1ms\ndelay = 2ms", 9, "twice"), ("[settings]\nvoters = 4", 8, "auto, 3"),
            ("[expect]\nsurvives = any-nod", 8, "any-node"), ("[expect]\nsurvives = pi+pi", 8, "matches no"),
            ("[expect]\nsurvives =", 7, "survives = any-node"),
            ("nodes = " + " ".join(f"n{i}" for i in range(58)), 7, "at most 60")):
        said = sim("check", "-", code=2, text=THREE + text).stderr
        assert f"standard input:{line}: " in said and cause in said, (text, said)
    pathlib.Path("three.ini").write_text(THREE)
    for options in (["--depth", "3"], ["--only", "nothing"], ["--nodes", "3"], ["--html", "three.ini"],
                    ["--junit", "missing/out.xml"], ["--json", "--html", "-"], ["three.ini"]):
        sim("check", "three.ini", *options, code=2)
    assert pathlib.Path("three.ini").read_text() == THREE


def test_a_play_without_narration_is_judged_by_its_expectations():
    sim("play", EXAMPLES / "stale-copy.play")
    play = "room east a1 a2\nroom west b1\nmachine web b1\nform\ncut east west\nsettle\n"
    sim("play", "-", text=play + "expect master east\nexpect no write west\nexpect machine web east\nexpect survival")
    for wrong in ("master west", "write b1", "no write east", "machine web b1", "no machine web", "split-brain"):
        assert "-:7: " in sim("play", "-", code=1, text=f"{play}expect {wrong}").stderr
    assert "-:8: " in sim("play", "-", code=2, text=play + "expect no master\ndance").stderr
    assert "no step" in sim("play", "-", code=2, text="# nothing\n").stderr
    rooms = "[room east]\nnodes = a, b\n[room west]\nnodes = c\n[link east west]\ndelay = 400ms\n"
    said = sim("check", "-", code=2, text=rooms + "[link west east]\ndelay = 1ms\n").stderr
    assert "standard input:7: [link east west] describes this link already" in said, said


def test_a_very_large_play_is_refused_without_being_read():
    with open("zeros.play", "wb") as sparse:
        sparse.truncate(2 << 30)
    assert "zeros.play:1: the file contains NUL bytes" in sim("play", "zeros.play", code=2).stderr
    os.unlink("zeros.play")
    play = "nodes 1\ninit a\n"
    for line, text in ((3, play + "#" * 65536 + "\n"), (1000001, play + "\n" * 1000000)):
        assert f"-:{line}: a play can have at most" in sim("play", "-", code=2, text=text).stderr


def test_the_manual_shows_what_the_program_prints():
    blocks = re.findall(r"\n\n((?:    .*\n\n?)+)", (ROOT / "docs/simulator.md").read_text())
    topology, output, play = (textwrap.dedent(next(block for block in blocks if mark in block))
                              for mark in ("[expect]", "FAILURE", "settle"))

    def shapes(text):
        return {" ".join(re.sub(r"after [\d.]+ m?s", "after", line).split()) for line in text.splitlines()}
    pathlib.Path("cluster.ini").write_text(topology)
    missing = shapes(output) - shapes(sim("check", "cluster.ini", code=1).stdout) - {"..."}
    assert not missing, missing
    sim("play", "-", text=play)


def main():
    tests = [test for name, test in globals().items() if name.startswith("test_") and "".join(sys.argv[2:]) in name]
    failed = 0
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        for test in tests:
            try:
                test()
                print("ok", test.__name__[5:].replace("_", " "))
            except Exception:
                failed += 1
                print("not ok", test.__name__[5:].replace("_", " "), traceback.format_exc())
    print(f"{len(tests) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
