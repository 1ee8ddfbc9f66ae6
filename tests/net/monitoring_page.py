"""Checks the page of monitoring.py's cluster in Chromium.  usage: monitoring_page.py URL MARKUP"""
import os
import sys
from pathlib import Path

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.support.wait import WebDriverWait

sys.path.append(str(Path(__file__).parents[1] / "golden"))
from cases import DRBDS  # noqa: E402

URL, MARKUP = sys.argv[1:3]
FINDINGS = [{"code": code, "severity": "warning", "what": MARKUP, "why": "", "command": MARKUP, "where": [f"n{i}"]}
            for i, code in enumerate(["ONE"] + ["MANY"] * 12)]
# DRBD needs a kernel module, and many findings a broken cluster, so the page is given those answers.
REPLACE = """const answers = arguments[0], real = fetch;
window.fetch = (path, options) => path in answers ? Response.json(answers[path]) : real(path, options);
refreshSlow();"""

options = webdriver.ChromeOptions()
options.binary_location = "/usr/bin/chromium"
for word in "--headless=new --no-sandbox --disable-gpu --disable-dev-shm-usage --window-size=1100,1700".split():
    options.add_argument(word)
with webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options) as browser:
    def texts(selector):
        return browser.execute_script("return [...document.querySelectorAll(arguments[0])]"
                                      ".filter((e) => e.checkVisibility()).map((e) => e.innerText)", selector)

    def shows(selector, *words):
        WebDriverWait(browser, 60).until(lambda _: any(all(word in text for word in words) for text in texts(selector)),
                                         f"{selector} does not show {words}")

    browser.get(URL)
    shows("#nodes tr", "n2", "note=" + MARKUP)
    shows("#vms tr", MARKUP, "n1", "off")
    shows("#storages tr", "vms", "dir", "fine", "iB")
    shows("#operations tr:has(progress)", "hook run", "running")
    browser.execute_script(REPLACE, {"/api/drbd": DRBDS, "/api/findings": {"findings": FINDINGS, "silent": []}})
    shows("#drbd tr:first-child", "r1", "split-brain")
    shows("#drbd tr:has(progress)", "r2", "32 %")
    shows("#findings summary", "MANY", "12")
    assert len(texts("#findings .finding")) == 2 and len(texts("#findings code")) == 1, "a group is folded"
    if "ESSAIM_SHOTS" in os.environ:
        browser.save_screenshot(os.environ["ESSAIM_SHOTS"] + "/inventory.png")
    browser.execute_script("document.querySelector('#findings summary').click()")
    assert texts("#findings code") == [MARKUP] * 13, "an open group shows every command"
    assert browser.execute_script("return document.images.length") == 0, "markup became an element"
