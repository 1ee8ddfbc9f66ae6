"""Commands that reach a daemon before its start is on disk."""
from concurrent.futures import ThreadPoolExecutor, wait

from case import case
from cluster import Cluster, expect, new
from storage import StalledSync


@case("commands that need the master wait for a daemon that is still starting")
def commands_wait_for_start(clusters: list[Cluster]) -> None:
    c = new(clusters, 1).start().form()
    c.put(1, "old", "1")
    c[1].terminate()
    disk = StalledSync(c[1])
    disk.freeze()
    value = "x" * 65536
    commands = (("kv", "put", "new", value), ("kv", "get", "old"), ("event", "send", "next"),
                ("lock", "acquire", "report"), ("node", "sync"))
    with ThreadPoolExecutor(len(commands) + 1) as pool:
        try:
            c[1].start(disk.environment)
            waiting = [pool.submit(c.essaim, 1, "--timeout", "50s", *words) for words in commands]
            waiting.append(pool.submit(c.refused, 1, "--timeout", "50s", "vm", "start", "absent", says=("absent",)))
            c.refused(1, "--timeout", "1s", "kv", "put", "late", "3", code=3, says=("still starting",))
            expect(c.essaim(1, "kv", "get", "old", "--local")["value"] == "1", "a local read does not wait")
            expect(c[1].status()["standing"] == "starting", c[1].status())
            ended = wait(waiting, 0).done
            expect(not ended, [command.exception() for command in ended])
        finally:
            disk.thaw()
        results = [command.result() for command in waiting]
    expect(results[1]["value"] == "1" and c.get(1, "new")["value"] == value, results)
    expect(c.essaim(1, "kv", "get", "late", check=False).returncode == 1, "the refused write was not made")
