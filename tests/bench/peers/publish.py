"""Turns the comparison's results into the tables and the plot of docs/measured.md."""
import math
import os
import platform
import re
from pathlib import Path
from statistics import median

from swarm import lab

DOCS = Path(__file__).resolve().parents[3] / "docs"
HEADINGS = {"failover": "Seconds until the leader is replaced", "detection": "Seconds until all members know",
            "writes": "3 nodes, 64-byte values", "idle": "Mean per node"}
DECADES = (0.001, 0.01, 0.1, 1, 10)
LEFT, DECADE_WIDTH, ROW_HEIGHT = 240, 110, 20


def number(value, digits=3):
    return f"{float(f'{value:.{digits}g}'):,g}"


def cell(systems, name):
    if name not in systems:
        return ""
    value = median(systems[name])
    return number(value) + ("" if name == "essaim" else f" ({number(median(systems['essaim']) / value, 2)}×)")


def table(results, which):
    rows = {row: systems for (name, row), systems in results.items() if name == which}
    names = list(dict.fromkeys(["essaim"] + [name for systems in rows.values() for name in systems]))
    lines = [[HEADINGS[which], *names], ["---"] * (len(names) + 1)]
    lines += [[row] + [cell(systems, name) for name in names] for row, systems in rows.items()]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def machine(load):
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2 ** 30
    versions = lab.run("dpkg-query", "-W", "-f", "${Package} ${source:Upstream-Version}, ",
                       "etcd-server", "serf", "corosync", "keepalived")
    return (f"Hardware: {os.cpu_count()} cores ({model[1] if model else platform.machine()}), {memory:.0f} GiB, "
            f"load average {load:.1f} before the run.\nDebian's packages: {versions.rstrip(', ')}.")


def sections(results, load):
    return {"machine": machine(load)} | {name: table(results, name) for name in HEADINGS}


def plot(results):
    """Every trial as a dot, on a logarithmic axis."""
    def x(seconds):
        return round(LEFT + DECADE_WIDTH * max(0, math.log10(seconds / DECADES[0])))
    marks, y = [], 0
    for (name, row), systems in results.items():
        if name not in ("failover", "detection"):
            continue
        y += ROW_HEIGHT // 2
        marks.append(f'<text x="10" y="{y + ROW_HEIGHT}" font-weight="bold">{row}</text>')
        for system in sorted(systems, key=lambda one: one != "essaim"):
            y += ROW_HEIGHT
            colour = "#c2570c" if system == "essaim" else "#456"
            marks.append(f'<text x="{LEFT - 10}" y="{y}" text-anchor="end" fill="{colour}">{system}</text>')
            marks += [f'<circle cx="{x(value)}" cy="{y - 4}" r="4" fill="{colour}" opacity=".5"/>'
                      for value in systems[system]]
    axis = [f'<path d="M{x(d)} 10V{y + 10}" stroke="#ddd"/>'
            f'<text x="{x(d)}" y="{y + 26}" text-anchor="middle">{d} s</text>' for d in DECADES]
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" width="{x(100)}" height="{y + 40}" '
                      'font-family="sans-serif" font-size="13"><rect width="100%" height="100%" fill="#fff"/>',
                      *axis, *marks, "</svg>\n"])


def write(texts, results):
    page = (DOCS / "measured.md").read_text()
    for name, text in texts.items():
        begin = page.index(f"<!-- peers: {name} -->")
        page = f"{page[:begin]}<!-- peers: {name} -->\n\n{text}\n\n{page[page.index('<!-- end -->', begin):]}"
    (DOCS / "measured.md").write_text(page)
    (DOCS / "failover.svg").write_text(plot(results))
