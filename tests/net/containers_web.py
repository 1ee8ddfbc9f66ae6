"""A container in the web interface."""
from typing import Any

from case import case
from container_site import site
from container_template import busybox
from web_pages_browser import Browser
from web_site import Web


@case("containers: the browser starts one, and types into its console from another node", lasts=40, long=True)
def in_the_browser(clusters: list[Any]) -> None:
    with site(clusters) as s:
        s.create("web", s.template("tiny.tar.gz", busybox()))
        b = Browser(clusters, s.c.folder).log_in(Web(clusters, s.c, 3).link())
        b.go("machines/web")
        b.sees("container", within=".page-head")
        b.click("Start", ".page-head")
        b.succeeds("Start web")
        s.has_booted("web", 1, 1)
        b.click("Serial console", ".tabs")
        b.has(".console[data-phase=connected]")
        b.press(".serial")

        def answers() -> bool:
            b.type("\necho answer $((6 * 7))\n")  # A getty discards early input.
            return "answer 42" in b.text(".serial")
        b.until(answers, "the guest's shell answers")
        b.click("Hardware", ".tabs")
        b.sees("vms/web")
