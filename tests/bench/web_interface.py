"""The web interface in Chromium: the size of its first view, and how soon it shows a filter's result and a change."""
import subprocess
import time
from typing import Any

from crowd import daemon
from report import figure, talk
from web_pages_answers import large_cluster
from web_pages_browser import Browser
from web_pages_tour import small_cluster
from web_site import Web

TRIALS = 21
QUERIES = ("v", "vm9", "vm99", "n42", "", "running", "team3 off", "")
# The first answer to each request, with its headers. Later ones are updates.
FIRST_VIEW = """const first = new Map(performance.getEntries().filter((one) => one.transferSize).reverse()
    .map((one) => [new URL(one.name).pathname + new URL(one.name).search, one.transferSize]));
return Object.fromEntries(first);"""
# A timer that is set in an animation frame runs after that frame's layout and painting.
PAINTED = "const painted = (then) => requestAnimationFrame(() => setTimeout(then));"
FILTER = PAINTED + """const [query, done] = arguments, input = document.querySelector('.filter input');
const status = document.querySelector('.toolbar [role=status]'), start = performance.now();
input.value = query;
input.dispatchEvent(new Event('input'));
painted(() => done([performance.now() - start, status.textContent]));"""
WATCH = PAINTED + """const [state] = arguments, main = document.querySelector('main');
window.shown = new Promise((resolve) => new MutationObserver((_, observer) => {
    if (main.querySelector('tbody .state').textContent !== state) return;
    observer.disconnect();
    painted(() => resolve(Date.now()));
}).observe(main, {subtree: true, childList: true, characterData: true}));"""


def first_view(b: Browser, link: str) -> None:
    b.log_in(link)
    b.sees("Findings", "Synchronized", "Name servers", "Create machine")
    sizes = b.run(FIRST_VIEW)
    sizes = {path: size for path, size in sizes.items() if not path.startswith("/pages-")}  # It is only preloaded.
    talk(str(sizes))
    files = sum(size for path, size in sizes.items() if not path.startswith("/v1/"))
    figure("web_interface", 3, "default", "first view: files, kB", [files / 1000], None, 1)
    figure("web_interface", 3, "default", "first view: files and API answers, kB", [sum(sizes.values()) / 1000], 100, 1)


def changes(b: Browser, socket: str) -> None:
    """The machine is the list's first row. Its host, the command's node and the page's node all differ."""
    b.go("machines")
    b.sees("db running")
    after_end, after_start = [], []
    for i in range(TRIALS):
        verb, state = ("resume", "running") if i % 2 else ("pause", "paused")
        b.run(WATCH, state)
        time.sleep(0.5 + 0.037 * i)  # The page's own polling must not be in step with the trials.
        start = time.time() * 1000
        subprocess.run([daemon.ESSAIM, "--socket", socket, "vm", verb, "db"], check=True, capture_output=True)
        end = time.time() * 1000
        shown = b.driver.execute_async_script("shown.then(arguments[0])")
        after_end.append(shown - end)
        after_start.append(shown - start)
    figure("web_interface", 3, "default", "end of vm pause or resume to the painted list, ms", after_end, 200, 0)
    figure("web_interface", 3, "default", "start of that command to the painted list, ms", after_start, None, 0)


def filters(b: Browser, answers: dict[str, Any]) -> None:
    """The page gets prepared answers: filtering involves no request."""
    b.can(answers)
    b.driver.refresh()
    b.sees("1000 machines")
    results = [b.driver.execute_async_script(FILTER, query) for query in QUERIES * 5]
    assert [text for _, text in results[1:5]] == ["111 of 1000", "11 of 1000", "10 of 1000", "1000 machines"], results
    figure("web_interface", 100, "default", "keystroke to the painted list of 1,000 machines, ms",
           [ms for ms, _ in results], 100, 0)


def web_interface() -> None:
    clusters: list[Any] = []
    try:
        c = small_cluster(clusters).c
        link, b = Web(clusters, c, 3).link(), Browser(clusters, c.folder)
        first_view(b, link)
        changes(b, c[2].socket)
        filters(b, large_cluster(c.essaim(3, "node", "list")[0], c.essaim(3, "vm", "list")["vms"][0]))
    finally:
        for cluster in reversed(clusters):
            cluster.close()
            cluster.forget()
