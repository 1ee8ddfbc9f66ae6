"""`essaim lock run`. Each command also takes a kernel file lock without waiting, which shows any overlap."""
import os
import signal
import subprocess
from pathlib import Path

from case import case
from cluster import expect, new, wait_for
from scripts import error_of, lines, start

# Ignores SIGTERM, and keeps the file lock in a child too.
STUBBORN = ('trap "" TERM; exec 9>"$ESSAIM_LOCK.guard"; flock -n 9 || echo $ESSAIM_LOCK >>overlaps; '
            'echo $ESSAIM_FENCE $PPID >>"$ESSAIM_LOCK"; sleep $0 & wait')


def run(c, i, name, seconds=600, ttl="3s"):
    return start(c, i, "essaim", "lock", "run", name, "--ttl", ttl, "--", "sh", "-c", STUBBORN, seconds,
                 start_new_session=True, stderr=subprocess.DEVNULL)


def hold(c, i, name, ttl="3s"):
    holder = run(c, i, name, ttl=ttl)
    wait_for(lambda: lines(c, name), f"n{i} holds '{name}'")
    return holder


def queue(c, i, name):
    return [one["node"] for lock in c[i].ask("lock list") if lock["name"] == name
            for one in [lock["holder"], *lock["waiters"]]]


def expect_exclusion(c, name, count):
    fences = [int(line.split()[0]) for line in lines(c, name)]
    expect(len(fences) == count and fences == sorted(set(fences)), f"fences of '{name}': {fences}")
    expect(not lines(c, "overlaps"), f"two holders at once: {lines(c, 'overlaps')}")


@case("scripting: a lock's command is dead before the next one starts, whatever happens to its holder", lasts=20)
def holder_fails(clusters):
    c = new(clusters, 3).start().form()
    holders = {name: hold(c, 2, name) for name in ("killed", "paused", "supervisor")}
    holders["cut"] = hold(c, 3, "cut")
    waiters = [run(c, 1, name, 0) for name in holders]
    os.killpg(holders["killed"].pid, signal.SIGKILL)
    os.killpg(holders["paused"].pid, signal.SIGSTOP)
    os.kill(int(lines(c, "supervisor")[0].split()[1]), signal.SIGKILL)
    c.network.isolate(3)
    expect([waiter.wait(60) for waiter in waiters] == [0] * 4, "each waiter gets its lock")
    holders["paused"].send_signal(signal.SIGCONT)
    expect(error_of(c, 3, "lock", "run", "x", "--timeout", "300ms", "true")[0] == 3, "no lock without a master")
    c.network.heal()
    c.wait_whole()
    holders["daemon"] = hold(c, 3, "daemon")
    c[3].crash()
    expect(run(c, 1, "daemon", 0).wait(60) == 0, "the lock of a dead daemon expires")
    for name, holder in holders.items():
        expect_exclusion(c, name, 2)
        expect(holder.wait(60) == (-signal.SIGKILL if name == "killed" else 76), f"{name}: {holder.returncode}")


@case("scripting: locks queue in order, pass on exit codes and signals, and outlast a change of master", lasts=20)
def queueing(clusters):
    c = new(clusters, 3).start().form()
    expect([p.wait(60) for p in [run(c, 1 + k % 3, "busy", 0.01, "30s") for k in range(6)]] == [0] * 6, "all run")
    expect_exclusion(c, "busy", 6)
    c.refused(2, "lock", "run", "x", "--", "sh", "-c", "sleep 600 & exit 42", code=42)
    c.refused(2, "lock", "run", "x", "--no-wait", "--", "./missing", code=127, says=("cannot run",))
    c.refused(2, "lock", "run", "x", "--ttl", "2h", "true", code=2, says=("1 h",))
    c.refused(2, "lock", "run", "x" * 129, "true", code=2, says=("128",))

    master = c.master()
    here = c.other(master)
    there = c.other(master, here)
    holder = hold(c, here, "kept", "10s")
    for option in ("--no-wait", "--timeout=1s"):
        expect(error_of(c, there, "lock", "run", "kept", option, "true") == (75, "lock_held"), option)
    impatient = run(c, master, "kept", ttl="1h")
    wait_for(lambda: queue(c, there, "kept") == [f"n{here}", f"n{master}"], "one waiter")
    waiter = run(c, there, "kept", 0, "10s")
    wait_for(lambda: queue(c, there, "kept") == [f"n{here}", f"n{master}", f"n{there}"], "two waiters, in order")
    for name, ahead in (("kept", 3), ("free", 0)):
        answer = c.essaim(there, "lock", "run", name, "--dry-run", "false")
        expect(answer == {"name": name, "ahead": ahead}, f"a dry run only counts the queue: {answer}")
    impatient.kill()
    wait_for(lambda: queue(c, there, "kept") == [f"n{here}", f"n{there}"], "a waiter that dies leaves the queue")
    c[here].terminate()
    c[here].start()
    c.wait_whole()
    c[there].ask("lock acquire", {"name": "abandoned", "ttl_ms": 10000})
    c[master].kill()
    c[there].ask("lock acquire", {"name": "abandoned"}, 60)  # By now the new master has seen a whole TTL pass.
    expect(holder.poll() is None and len(lines(c, "kept")) == 1, "the holder is undisturbed")
    masters = [event["master"] for event in c[there].ask("event list") if event["type"] == "master-change"]
    expect(f"n{master}" in masters and {f"n{here}", f"n{there}"} & set(masters), f"the change is an event: {masters}")
    holder.send_signal(signal.SIGUSR1)
    expect((holder.wait(60), waiter.wait(60)) == (128 + signal.SIGUSR1, 0), "the signal ends the command")
    expect_exclusion(c, "kept", 2)

    Path(c.folder, "typed").write_text("7\n")
    Path(c.folder, "ask").write_text("read n </dev/tty; echo $n >>answers\n")
    for count, redirection in enumerate(("", "| cat", "</dev/null"), 1):
        terminal = start(c, here, "sh", "-c", f"script -qec 'essaim lock run tty sh ask {redirection}' <typed",
                         stdout=subprocess.DEVNULL)
        expect(terminal.wait(60) == 0 and lines(c, "answers") == ["7"] * count,
               f"the command can read from the terminal: '{redirection}'")


@case("scripting: a process that the supervisor may not signal is named, and the lock waits for it")
def foreign_process(clusters):
    c = new(clusters, 1).start().form()
    os.chmod(Path(c.folder), 0o777)
    job = ("setpriv --reuid 65534 sh -c 'echo $$ >>foreign; exec sleep 600' >/dev/null 2>&1 & "
           "until [ -s foreign ]; do sleep 0.1; done")
    # Without CAP_KILL, root may signal another user's process as little as a user may signal one under sudo.
    holder = start(c, 1, "setpriv", "--bounding-set", "-kill", "essaim", "lock", "run", "job", "--ttl", "30s", "--",
                   "sh", "-c", job, stderr=subprocess.PIPE)
    warning, pid = holder.stderr.readline(), lines(c, "foreign")[0]
    expect(f"process {pid} (" in warning and "cannot be stopped" in warning, warning)
    expect(error_of(c, 1, "lock", "run", "job", "--timeout", "4s", "true") == (75, "lock_held"),
           "the lock is held beyond the time for SIGKILL")
    os.kill(int(pid), signal.SIGKILL)
    expect(holder.wait(60) == 0, "the command's own exit code is kept")
    c.essaim(1, "lock", "run", "job", "--timeout", "50s", "true")
