"""The error of a command whose master stops answering."""
from typing import Any

from case import case
from cluster import new


@case("operations: a dry run without an answer does not say that it may still be applied")
def unanswered(clusters: list[Any]) -> None:
    c = new(clusters, 2)
    c.start().form()
    words = ("storage", "add", "vms", "--type", "dir", "--path", c.folder, "--timeout", "1s")
    for more, text in ((["--dry-run"], "not answered the dry run"), ([], "may still be applied")):
        c.wait_whole()
        master = c.master()
        c[master].stop()
        c.refused(c.other(master), *words, *more, code=4, says=(text,))
        c[master].cont()
