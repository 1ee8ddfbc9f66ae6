"""Runs the commands that essaim suggests, as an administrator would paste them."""
import json
import re
import shlex

from cluster import expect


def restart(node):
    if node.running():
        node.terminate()
    node.start()


def follow(c, i, line):
    """Runs a suggested line on node i. Every command must succeed; returns the result of the last one."""
    result = None
    for command in re.split("&&|;", line.partition("#")[0]):
        words = shlex.split(command)
        if words == ["systemctl", "restart", "essaimd"]:
            restart(c[i])
        else:
            expect(words[0] == "essaim", f"a command that this test can run: {line}")
            result = c.essaim(i, *words[1:], cwd=c.folder)
    return result


def refusal(c, i, *args, code=1):
    """The JSON of a command that must be refused."""
    done = c.essaim(i, *args, check=False)
    expect(done.returncode == code, f"essaim {args}: exit {done.returncode}: {done.stdout}{done.stderr}")
    return json.loads(done.stdout)


def hint(c, i, *args, code=1):
    return refusal(c, i, *args, code=code)["error"]["hint"]


def status_text(c, i):
    """The output of `essaim status` without its line breaks."""
    return " ".join(c.essaim(i, "status", as_json=False).split())
