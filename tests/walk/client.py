"""Gives a command to the cluster in one of several ways, and waits for its end."""
import json
import re
import time
from dataclasses import dataclass, replace
from typing import Any, Callable
from urllib.parse import quote

from access import Cluster
from cluster import expect, wait_for
from script import Command

USAGE, UNKNOWN = 2, 4  # exit codes
READS_FILES = ("vm define", "volume upload")


@dataclass(frozen=True)
class Outcome:
    result: str  # as in docs/api.md, or "refused"
    text: str = ""
    operation: int = 0

    @property
    def done(self) -> bool:
        return self.result == "done"

    def gist(self) -> str:
        """The beginning of the reason for a refusal, without names and numbers."""
        reason = " ".join(self.text.removeprefix("refused: ").split())
        return " ".join(re.findall(r"(?<!\S)[a-z]+(?=[ ,:;]|$)", reason.partition("essaim ")[0])[:8])

    def advice(self) -> list[tuple[str, ...]]:
        """The commands that the text suggests."""
        found = re.findall(r"\bessaim ((?:vm|volume|backup|node) .*?)(?=[;,)\n]|\. | or |$)", self.text)
        return [tuple(line.split()) for line in dict.fromkeys(found)]


def outcome_of(answer: dict[str, Any]) -> Outcome:
    if error := answer.get("error"):
        commands = [reason.get("command") for reason in error.get("reasons", [])]
        result = "unknown" if answer.get("code") == UNKNOWN else \
            "failed" if error["what"].endswith("' failed") else "refused"
        return Outcome(result, "\n".join(filter(None, [error["why"], error.get("hint"), *commands])))
    return Outcome(answer.get("result", "done"), answer.get("text", ""), answer.get("operation", 0))


def last_object(output: str) -> dict[str, Any]:
    """Reports of progress come before the result."""
    return json.loads(output[output.rfind("\n{") + 1:] or "{}")


class Client:
    def __init__(self, site: Cluster) -> None:
        self.site = site
        self.rows = {row["name"]: row for row in self.get("commands") if not row["internal"]}

    def get(self, path: str, node: str = "") -> Any:
        status, answer = self.site.request(node or self.site.hosts[0], "GET", f"/v1/{path}")
        expect(status == 200, f"GET {path}: {status} {answer}")
        return answer

    def history(self, uuid: str) -> list[dict[str, Any]]:
        status, answer = self.site.request(self.site.hosts[0], "GET", self.rows["vm history"]["path"].format(name=uuid))
        expect(status in (200, 404), f"vm history {uuid}: {answer}")
        return answer["states"] if status == 200 else []

    def essaim(self, node: str, *words: str) -> Outcome:
        return outcome_of(last_object(self.site.essaim(node, list(words))[1]))

    def wait_until(self, condition: Callable[[], Any], what: str) -> Any:
        return wait_for(condition, what, self.site.limit_s, self.site.poll_s)

    def wait(self, node: str, outcome: Outcome) -> Outcome:
        def ended() -> Outcome | None:
            status, answer = self.site.request(node, "GET", f"/v1/operations/{outcome.operation}/result")
            return None if status in (503, 504) else outcome_of(answer)
        return self.wait_until(ended, f"operation {outcome.operation} ends") if outcome.operation else outcome

    def dry_run(self, command: Command) -> Outcome:
        way = "http" if command.way == "http" else "cli"
        return self.give(replace(command, way=way, words=(*command.words, "--dry-run")))

    def give(self, command: Command) -> Outcome:
        """A command that cannot be given in its way goes through the command line."""
        ways = {"cli": self.directly, "job": self.as_job, "http": self.over_http,
                "kill": self.interrupted, "cancel": self.interrupted}
        return ways[command.way.split(":")[0]](command) or self.directly(command)

    def directly(self, command: Command) -> Outcome:
        return self.essaim(command.node, *command.words)

    def as_job(self, command: Command) -> Outcome | None:
        node, name = command.node, f"walk-{command.label}"
        code, output = self.site.essaim(node, ["job", "add", name, "--at", "2099-01-01T00:00", "--", *command.words])
        if code and command.name == "vm revert" and 'not_found"' in output:  # A job's guest must exist.
            return None
        if code:
            return None if code == USAGE else outcome_of(last_object(output))
        outcome = self.wait(node, self.essaim(node, "job", "run", name))
        expect(self.essaim(node, "job", "remove", name).done, f"the job {name} is removed")
        return outcome

    def over_http(self, command: Command) -> Outcome | None:
        if command.name in READS_FILES:
            return None
        row = self.rows[command.name]
        keys = [parameter["key"] for parameter in row["parameters"] if parameter["positional"]]
        if len(command.arguments) > len(keys):
            return None
        body: dict[str, Any] = dict(zip(keys, command.arguments), timeout_ms=50000)
        for parameter in row["parameters"]:
            if command.has(parameter["option"]):
                body[parameter["key"]] = api_value(parameter, command.values(parameter["option"]))
        path = re.sub(r"\{(\w+)\}", lambda key: quote(body.pop(key[1])), row["path"])
        return self.wait(command.node, outcome_of(self.site.request(command.node, row["method"], path, body)[1]))

    def interrupted(self, command: Command) -> Outcome | None:
        if command.name == "volume upload":  # It has no --detach.
            return None
        way, delay_ms, *victim = command.way.split(":")
        started = self.essaim(command.node, *command.words, "--detach")
        if started.operation:
            time.sleep(int(delay_ms) / 1000)
            if way == "kill":
                self.site.crash(*victim)
            else:
                self.essaim(command.node, "op", "cancel", str(started.operation))
        return self.wait(command.node, started)


def api_value(parameter: dict[str, Any], values: list[str]) -> Any:
    if parameter["type"] == "flag":
        return True
    if parameter["type"] == "texts":
        return ",".join(values).split(",")
    return int(values[0]) if parameter["type"] == "number" else values[0]
