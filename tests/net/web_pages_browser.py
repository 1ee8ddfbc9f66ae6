"""Headless Chromium on the web interface. It finds things by their visible names, as a user does."""
import json
import os
import shutil
import sys
from pathlib import Path
from typing import Any, Callable, Optional

import daemon
from case import Skip
from cluster import Failure, expect, wait_for

sys.path.append("/usr/lib/python3/dist-packages")  # Cases start without site packages.

FLAGS = ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars",
         "--ignore-certificate-errors", "--disable-background-networking", "--disable-component-update",
         "--disable-extensions", "--no-first-run", "--force-prefers-reduced-motion",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.*")
# An open menu or dialog hides the rest of the page from the user, and so from these searches.
SCOPE = """const scope = (within) => document.querySelector(within || '.menu-list') ?? (within ? null :
    document.querySelector('dialog') ?? document.body);"""
FIND = SCOPE + """const [name, within] = arguments;
return [...scope(within)?.querySelectorAll('button, a, summary, input[aria-label]') ?? []].find((one) =>
    one.checkVisibility() && (one.ariaLabel ?? one.textContent).trim() === name);"""
# Answers some requests in the page itself. `window.sent` collects their bodies.
CANNED = """window.canned = %s; window.sent = [];
const realFetch = window.fetch;
window.fetch = async (path, options) => {
    const answer = canned[`${options.method} ${path}`];
    if (answer === undefined) return realFetch(path, options);
    if (options.body) sent.push(JSON.parse(options.body));
    return new Response(JSON.stringify(answer));
};"""
PHONE, DESKTOP = (390, 800), (1360, 860)


class Browser:
    """The runner ends it with the case's clusters. An error in the page's own code fails the case."""

    def __init__(self, clusters: list[Any], folder: str) -> None:
        if not shutil.which("chromium") or not shutil.which("chromedriver"):
            raise Skip("chromium and chromium-driver are not installed: tools/install-deps")
        expect(Path(daemon.BUILD, "node/web/assets/main.js").exists(), "the pages were not built: tools/install-deps")
        from selenium import webdriver
        options = webdriver.ChromeOptions()
        options.binary_location = "/usr/bin/chromium"
        for flag in (*FLAGS, f"--user-data-dir={folder}/chromium{len(clusters)}"):
            options.add_argument(flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        self.driver = webdriver.Chrome(service=webdriver.chrome.service.Service("/usr/bin/chromedriver"),
                                       options=options)
        clusters.append(self)
        self.resize(*DESKTOP)

    def run(self, script: str, *arguments: Any) -> Any:
        return self.driver.execute_script(script, *arguments)

    def until(self, condition: Callable[[], Any], what: str) -> Any:
        """An element may be replaced or covered between finding and using it, so that is tried again."""
        from selenium.common import exceptions

        def attempt() -> Any:
            try:
                return condition()
            except (exceptions.StaleElementReferenceException, exceptions.ElementClickInterceptedException,
                    exceptions.ElementNotInteractableException):
                return None
        try:
            return wait_for(attempt, what, 90, 0.1)
        except Failure as failure:
            self.shot("failure")
            raise Failure(f"{failure}\nThe page says:\n{self.text('body')[:3000]}") from None

    # ---- windows ----

    def open(self, url: str) -> None:
        self.driver.get(url)

    def new_window(self, url: str) -> str:
        self.driver.switch_to.new_window("window")
        self.resize(*DESKTOP)
        self.open(url)
        return self.window

    @property
    def window(self) -> str:
        return str(self.driver.current_window_handle)

    def switch(self, window: str) -> None:
        self.driver.switch_to.window(window)

    def go(self, page: str) -> None:
        self.run("location.hash = arguments[0]", f"#/{page}")

    def resize(self, width: int, height: int) -> None:
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                    {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})

    def can(self, answers: dict[str, Any]) -> None:
        """From the next load on, these requests ("GET /v1/drbd") get these answers."""
        self.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": CANNED % json.dumps(answers)})

    def shot(self, name: str) -> None:
        """Saves a screenshot if ESSAIM_SHOTS names a folder."""
        if folder := os.environ.get("ESSAIM_SHOTS"):
            os.makedirs(folder, exist_ok=True)
            self.driver.save_screenshot(f"{folder}/web-{name}.png")

    # ---- looking ----

    def text(self, within: Optional[str] = None) -> str:
        return " ".join(self.run(SCOPE + "return scope(arguments[0])?.innerText ?? ''", within).split())

    def sees(self, *texts: str, within: Optional[str] = None) -> None:
        self.until(lambda: (shown := self.text(within)) and all(text in shown for text in texts),
                   f"{within or 'the page'} shows {texts}")

    def has(self, selector: str) -> Any:
        return self.until(lambda: self.run("return document.querySelector(arguments[0])", selector),
                          f"the page has {selector}")

    def lacks(self, selector: str) -> None:
        self.until(lambda: self.run("return !document.querySelector(arguments[0])", selector), f"{selector} is gone")

    def disabled(self, name: str, why: str = "", within: Optional[str] = None) -> None:
        self.until(lambda: (button := self.run(FIND, name, within)) and not button.is_enabled()
                   and why in button.get_attribute("title"), f"'{name}' is disabled, because of '{why}'")

    # ---- acting ----

    def click(self, name: str, within: Optional[str] = None) -> None:
        self.until(lambda: (one := self.run(FIND, name, within)) and one.is_enabled() and not one.click(),
                   f"'{name}' can be clicked")

    def press(self, selector: str) -> None:
        self.until(lambda: not self.has(selector).click(), f"{selector} can be clicked")

    def fill(self, **fields: str) -> None:
        def enter(name: str, text: str) -> bool:
            field = self.has(f"[name={name}]")
            if field.tag_name == "select":
                self.press(f"[name={name}] option[value='{text}']")
            elif field.get_attribute("type") == "file":
                field.send_keys(text)
            else:
                field.send_keys("\ue009a\ue000\ue003" + text)  # Ctrl-A and Backspace come first.
            return True
        for name, text in fields.items():
            self.until(lambda: enter(name, text), f"{name} can be filled in")

    def type(self, keys: str) -> None:
        self.driver.switch_to.active_element.send_keys(keys)

    def submit(self, name: str) -> None:
        """A busy machine can be without a master for a while. That refusal changes nothing, so it is repeated."""
        def closed() -> bool:
            if "no master" in self.text("dialog footer [role=alert]").lower():
                self.click(name, "dialog footer")
            return bool(self.run("return !document.querySelector('dialog')"))
        self.click(name, "dialog footer")
        self.until(closed, f"'{name}' is accepted")

    def succeeds(self, title: str) -> None:
        """Waits for an operation's last toast. Toasts fade, so a list in the page records them."""
        said = self.until(lambda: next((text for text in self.run("return window.toasts") if text.startswith(
            f"{title}: ") and not text.startswith(f"{title}: started")), None), f"'{title}' has ended")
        expect(said.startswith(f"{title}: done"), said)
        self.run("toasts.length = 0; document.querySelectorAll('.toast > button').forEach((one) => one.click())")

    def log_in(self, link: str) -> "Browser":
        self.open(link)
        self.watch_toasts()
        return self

    def watch_toasts(self) -> None:
        self.run("""window.toasts = [];
            new MutationObserver((changes) => changes.forEach(({addedNodes}) => addedNodes.forEach((node) =>
                toasts.push(node.textContent)))).observe(arguments[0], {childList: true});""", self.has(".toasts"))

    # ---- what the runner asks of a cluster ----

    def __iter__(self) -> Any:
        return iter(())

    def close(self) -> list[str]:
        """Refused requests and lost connections are part of the cases, and the browser logs them as `network`."""
        try:
            return [f"the page failed: {entry}" for entry in self.driver.get_log("browser")
                    if entry["level"] == "SEVERE" and entry["source"] != "network"]
        finally:
            self.driver.quit()

    def forget(self) -> None:
        pass
