"""backup_job.py: the cost of a nightly job for 10 and for 100 guests."""
import time

from disk_copy import closing_clusters
from report import figure
from backup_site import Vault


def backup_job() -> None:
    seconds = {}
    with closing_clusters() as clusters:
        v = Vault(clusters).add()  # The usual key would hide a quadratic cost behind its constant one.
        for first, count in ((0, 10), (10, 100)):
            for number in range(first, count):
                v.run("vm", "create", f"guest{number}", "--node", "n1", "--disk", "1M@local", "--memory", "16M")
            for _ in range(2):
                start = time.monotonic()
                v.run("backup", "run", "--all", "--keep", "1")
                seconds[count] = time.monotonic() - start
    figure("backup_job", 2, "default", "time per guest, 100 guests relative to 10", [seconds[100] / seconds[10] / 10],
           1.2, 2, seconds_10=round(seconds[10], 1), seconds_100=round(seconds[100], 1))
