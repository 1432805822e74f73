#!/usr/bin/python3
"""The web console in Chromium.

    test_console.py PROGRAM [--pictures FOLDER]

With --pictures it tests nothing, and writes a screenshot of every page, in both themes and in a narrow window.
"""
import os, shutil, sys, time

from confluent_kafka import Producer
from selenium import webdriver
from selenium.common.exceptions import WebDriverException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from common import Node, Tap, arguments, port_free, require, wire
from lib import folder, message
from lib.console import TIMEOUT_S, Api, commit, orders

HOSTILE = '<img src=x onerror="document.title=1"><script>document.title=1</script>'
MANY = 10000
# The address of each page, and something that it shows.
PAGES = {"overview": ("", "All is well"), "topics": ("topics", "shipments"), "messages": ("topic?name=orders&open=2/99", "edsger"),
         "topic-groups": ("topic?name=orders&tab=groups", "billing"), "partitions": ("topic?name=orders&tab=partitions", "In sync"),
         "settings": ("topic?name=orders&tab=settings", "retention.ms"), "produce": ("topic?name=orders&tab=produce", "Headers"),
         "groups": ("groups", "billing"), "group": ("group?name=billing", "No consumer"), "cluster": ("cluster", "leader"),
         "transactions": ("transactions", "checkout-1"), "access": ("access", "no access control entry")}

class Browser:
    def __init__(self, port, directory):
        options = webdriver.ChromeOptions()
        options.binary_location = shutil.which("chromium")
        for flag in ("--headless=new", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--no-proxy-server",
                     "--disable-component-update", "--disable-sync", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                     f"--user-data-dir={directory}", *(["--no-sandbox"] if os.geteuid() == 0 else [])):
            options.add_argument(flag)
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        options.ignore_local_proxy_environment_variables()
        self.driver = webdriver.Chrome(service=Service(shutil.which("chromedriver")), options=options)
        self.url = f"http://127.0.0.1:{port}/"
        self.resize(1280, 800)

    def resize(self, width, height):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False})

    def until(self, what, condition):
        """A page that is being redrawn may lose an element under our hands: that is tried again, too."""
        end = time.monotonic() + TIMEOUT_S
        while True:
            try:
                if result := condition():
                    return result
            except WebDriverException:
                pass
            require(time.monotonic() < end, f"{what}; the page shows: {self.text()[:600]}")
            time.sleep(0.03)

    def text(self):
        return self.driver.execute_script("return document.body.innerText")

    def shows(self, text):
        self.until(f"no {text!r}", lambda: text in self.text())

    def go(self, place, text):
        self.driver.get("about:blank")
        self.driver.get(f"{self.url}#/{place}")
        self.shows(text)

    def find(self, selector):
        return self.until(f"no {selector}", lambda: self.driver.find_element(By.CSS_SELECTOR, selector))

    def click(self, text, inside=""):
        path = f"{inside}//*[self::a or self::button][normalize-space()='{text}' and not(@disabled)]"
        self.until(f"nothing to click: {text}", lambda: self.driver.find_element(By.XPATH, path).click() or True)

    def type(self, *keys):
        self.driver.switch_to.active_element.send_keys(*keys)

    def values(self):
        return self.driver.execute_script("return [...document.querySelectorAll('.records tbody td:last-child')].map((cell) => cell.textContent)")

    def complaints(self):
        return [entry["message"] for entry in self.driver.get_log("browser") if entry["level"] in ("SEVERE", "WARNING")]

def furnish(node, api):
    for topic, partitions in ("orders", 3), ("shipments", 6), ("hostile", 1):
        api.post("topic", topic=topic, partitions=partitions)
    orders(node.bootstrap, "orders", 600, 3)
    commit(node.port, ["billing", HOSTILE], "orders", 120)
    Producer({"bootstrap.servers": node.bootstrap, "transactional.id": "checkout-1", "log_level": 0}).init_transactions(TIMEOUT_S)

def every_page(b, node, api):
    for place, text in PAGES.values():
        b.go(place, text)
        b.resize(360, 740)
        require(b.driver.execute_script("return document.documentElement.scrollWidth <= innerWidth"), f"{place} is wider than a phone")
        b.resize(1280, 800)

def messages(b, node, api):
    """By the keyboard; and the address shows a colleague the same."""
    b.go("topic?name=orders", "order-599")
    require(b.values()[0].startswith('{"id": 599,'), "the newest is not first")
    b.click("Show older")
    b.until("older records", lambda: len(b.values()) > 200)
    require([int(value.split()[1].rstrip(",")) for value in b.values()] == list(range(599, 599 - len(b.values()), -1)), "gaps, or out of order")
    b.find(".foot").click()
    b.type("/")
    b.type("$.customer.name=ada header:trace=t30", Keys.ENTER)
    b.shows("2 records found; searched 600 of 600")
    b.find(".records tbody tr").send_keys(Keys.ENTER, Keys.DOWN)
    b.shows("Partition 0, offset 10")
    b.driver.refresh()
    b.shows("Partition 0, offset 10")
    b.shows("2 records found")
    b.click("Hex")
    b.shows("6f 72 64 65 72")
    b.click("Send again")
    b.shows("Sent again, to offset 200")

def markup_stays_text(b, node, api):
    api.post("produce", topic="hostile", key=HOSTILE, value=f'{{"{HOSTILE[:10]}": "<b>x</b>", "n": 12345678901234567890}}', name0=HOSTILE, value0=HOSTILE)
    for place, text in ("topic?name=hostile&open=0/0", "12345678901234567890"), ("groups", HOSTILE):
        b.go(place, text)
        b.shows(HOSTILE)
        require(not b.driver.find_elements(By.CSS_SELECTOR, "main :is(img, script, .body b)") and b.driver.title != "1", "markup became elements")

def changes(b, node, api):
    b.go("topics", "orders")
    b.click("New topic")
    b.type("made", Keys.ENTER)
    b.shows("There are no records here")
    b.click("Produce")
    b.find("textarea").send_keys("first")
    b.click("Send")
    b.click("Partition 0, offset 0")
    b.until("the record", lambda: b.values() == ["first"])
    b.driver.back()
    b.click("Settings")
    b.until("the button", lambda: b.find("[aria-label='Edit retention.ms']").click() or True)
    b.type(Keys.CONTROL, "a")
    b.type("1d", Keys.ENTER)
    b.shows("86400000")
    b.go("group?name=billing", "No consumer")
    b.click("Reset offsets")
    b.click("Preview")
    b.shows("reads 120 again")
    require(api.get("group", group="billing")["offsets"][0]["committed"] == 120, "the preview has reset it")
    b.click("Reset", "//dialog")
    b.until("the reset", lambda: [p["committed"] for p in api.get("group", group="billing")["offsets"]] == [0, 0, 0])

def tail_through_a_kill(b, node, api):
    def send(value):
        with wire.Connection(node.port) as connection:
            connection.topic_ready("shipments")
            b.until("the broker takes it", lambda: connection.produce("shipments", wire.batch([value.encode()]))[0] == 0)
        b.until(f"{value} is not in the tail", lambda: value in b.values())
    b.go("topic?name=shipments&live=1", "● Live")
    b.driver.execute_script("""window.delays = [];
        new MutationObserver(() => delays.push(Date.now() - +document.querySelector('.records tbody td:last-child').textContent))
            .observe(document.querySelector('.records tbody'), { childList: true })""")
    sent = [send(str(int(time.time() * 1000))) for _ in range(9)]
    print(f"# from the producer to the page: {sorted(b.driver.execute_script('return delays'))} ms")
    require(not b.complaints(), "the browser complains")
    node.kill()
    b.shows("Trying again")
    node.start()
    send("after the kill")
    require(len(b.values()) == len(sent) + 1, f"{b.values()}")
    b.complaints()      # about the connections that failed

def ten_thousand(b, args):
    first = port_free(2)
    with Node(args.program, port=first, settings={
            "http.listeners": f"127.0.0.1:{first + 1}", "log.durability": "os", "offsets.topic.num.partitions": 2}) as node:
        api = Api(first + 1)
        api.post("topic", topic="orders")
        commit(node.port, [f"g{n:05}" for n in range(MANY)], "orders", 0)
        for start in range(0, MANY, 1000):
            message.ask(node.port, "create_topics", 7, TIMEOUT_S, topics=[
                {"name": f"t{n:05}", "num_partitions": 1, "replication_factor": 1} for n in range(start, start + 1000)])
        b.url = f"http://127.0.0.1:{api.port}/"
        for page, letter in ("topics", "t"), ("groups", "g"):
            b.go(f"{page}?filter={letter}0", "1 to 50 of 10,000")
            b.click("Next")
            b.shows(f"{letter}00099")
            b.find("input[type=search]").send_keys("9999")
            b.shows(f"{letter}09999\t")
            took = []
            for _ in range(9):
                began = time.monotonic()
                api.get(page, page=100)
                took.append(round(1000 * (time.monotonic() - began)))
            print(f"# a page of {MANY} {page}: {sorted(took)} ms")
        b.driver.get("about:blank")
        node.kill()

def pictures(b, node, api, target):
    def write_for(seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            orders(node.bootstrap, "shipments", 200 + int(time.monotonic() * 97) % 400, 6)
    api.post("settings", topic="orders", name="retention.ms", value="3d")
    write_for(45)
    for look, scheme, size in ("light", "light", (1280, 760)), ("dark", "dark", (1280, 760)), ("narrow", "light", (360, 740)):
        b.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]})
        b.resize(*size)
        for name, (place, text) in PAGES.items():
            b.go(place, "Close" if name == "messages" else text.replace("In sync", "Leader"))
            write_for(5 if name in ("topics", "group", "partitions") and look == "light" else 0.2)
            b.driver.save_screenshot(os.path.join(target, f"{name}-{look}.png"))

def main():
    args = arguments(__doc__, lambda parser: parser.add_argument("--pictures"))
    tap = Tap()
    first = port_free(2)
    node = Node(args.program, port=first, settings={"http.listeners": f"127.0.0.1:{first + 1}", "offsets.topic.num.partitions": 2,
                                                    "transaction.state.log.num.partitions": 2})
    api = Api(first + 1)
    with folder.temporary("browser") as directory, node:
        furnish(node, api)
        b = Browser(api.port, directory)
        try:
            if args.pictures:
                tap.run("pictures", pictures, b, node, api, args.pictures)
                return tap.done()
            for name, function in (("every page, also narrow", every_page), ("messages", messages), ("markup stays text", markup_stays_text),
                                   ("changes", changes), ("the tail, through a kill", tail_through_a_kill)):
                tap.run(name, lambda: function(b, node, api) or require(not (said := b.complaints()), f"the browser complains: {said}"))
            tap.run("ten thousand topics and groups", ten_thousand, b, args)
        finally:
            b.driver.quit()
    return tap.done()

sys.exit(main())
