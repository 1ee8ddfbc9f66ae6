"""Spellings, repeated options, times and the layout of tables."""
import shlex

from cases import case, done

STARTED = {"op start": done({"operation": 7})}
ADDED = {"job add": done({"name": "j"})}
LONG_KEY = {"kv list": done([{"key": "services/frontend/production/" * 3 + "url", "version": 7, "size": 1}])}
KEY_WITH_BLANKS = {"kv list": done([{"key": "notes/" + "several words " * 7 + "end", "version": 7, "size": 1}])}
BERLIN = "CET-1CEST,M3.5.0,M10.5.0/3"


def job_at(time):
    return ["--json", "job", "add", "j", "--at", time, "--", "hook", "run", "n2", "backup"]


CASES = [
    case("input-lists", "repeated lists add up, and any boolean is a choice",
         shlex.split("storage set vms --nodes 'n1, n2' --nodes n3 --shared True --detach"), STARTED),
    case("input-twice", "an option with two values is refused", "token create --uses 1 --uses 2"),
    case("input-size", "a size is sent as every release reads it",
         shlex.split("volume extend fast/web '+1.5 GB' --detach"), STARTED),
    case("input-path", "a path may end with a slash", "storage add vms --type DIR --path /srv/vms/ --detach", STARTED),
    case("input-time-local", "a time may have a blank", job_at("2027-03-01 14:30"), ADDED, zone=BERLIN),
    case("input-time-offset", "a time may have an offset", job_at("2027-03-01T14:30+01:00"), ADDED),
    case("input-time-impossible", "an impossible date is refused", job_at("2027-02-30T10:00")[1:]),
    case("input-time-skipped", "a time that the clocks skip is refused", job_at("2027-03-28 02:30")[1:], zone=BERLIN),
    case("input-synonym", "a verb of other tools leads to the one with its meaning", "kv set a b"),
    case("table-pipe", "in a pipe a row is one line", "kv list", KEY_WITH_BLANKS),
    case("table-terminal", "on a terminal a table is wrapped at blanks", "kv list", KEY_WITH_BLANKS, terminal=True),
    case("table-long-word", "a name is never broken", "kv list", LONG_KEY, terminal=True, wide=True),
]
