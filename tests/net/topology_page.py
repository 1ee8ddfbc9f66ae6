"""Reads the report of topology.py in headless Chromium.  usage: topology_page.py FILE SHOTS"""
import sys

from selenium import webdriver
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys


def find(element, selector):
    return element.find_elements(By.CSS_SELECTOR, selector)


options = webdriver.ChromeOptions()
options.binary_location = "/usr/bin/chromium"
for word in ("--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--window-size=1200,1300"):
    options.add_argument(word)
with webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options) as browser:
    browser.get("file://" + sys.argv[1])
    rows = {find(row, "summary span")[0].text: row for row in find(browser, "details")}
    assert browser.title.startswith("Failed") and "room east down: no master" in find(browser, "pre")[0].text
    assert [name for name, row in rows.items() if row.get_attribute("open")] == ["room east down"]
    assert "room <img/src&amp down" in rows and not find(browser, "img, script, link, [src], [href]"), rows.keys()

    row = rows["node pve1 down"]
    find(row, "summary")[0].send_keys(Keys.ENTER)
    old_master, new_master = find(row, ".master")
    old_copy, new_copy = find(row, ".running")
    assert new_copy.is_displayed() and new_copy.text == "<script"
    assert old_master.rect["x"] + old_master.rect["width"] < new_master.rect["x"] < new_copy.rect["x"]
    assert old_copy.rect["y"] < new_copy.rect["y"]
    row = rows["room east cut off"]
    find(row, "summary")[0].click()
    assert [bar.text for bar in find(row, ".cut")] == ["cut from pve3", "cut from pve3", "cut from pve1, pve2"]
    assert browser.execute_script("return document.documentElement.scrollWidth <= innerWidth")
    browser.save_screenshot(sys.argv[2] + "/check.png")
