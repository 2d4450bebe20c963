"""Drives Debian's chromium without a window, by the DevTools protocol over a pair of pipes."""

import base64
import contextlib
import hashlib
import itertools
import json
import os
import queue
import signal
import subprocess
import tempfile
import threading

import lab

KEY_CODES = {"Tab": 9, "Enter": 13, "Escape": 27,
             "ArrowLeft": 37, "ArrowUp": 38, "ArrowRight": 39, "ArrowDown": 40}
DESKTOP = {"width": 1360, "height": 850, "deviceScaleFactor": 1, "mobile": False}
PHONE = {"width": 390, "height": 800, "deviceScaleFactor": 2, "mobile": True}


def key_hash(certificate):
    """Returns the hash of a certificate's public key, by which chromium trusts that one server."""
    pem = lab.run("openssl", "x509", "-pubkey", "-noout", "-in", certificate).stdout
    der = base64.b64decode("".join(pem.splitlines()[1:-1]))
    return base64.b64encode(hashlib.sha256(der).digest()).decode()


class Browser:
    """One chromium with one tab and a new profile, from the start of a `with` block to its end."""

    def __init__(self, certificate):
        lab.need("chromium", "chromium")
        self.trusted_key = key_hash(certificate)
        self.numbers = itertools.count(1)
        self.answers = queue.Queue()
        self.session = {}
        self.requests = []  # Every URL that the tab has asked for.
        self.complaints = []  # Uncaught errors, and whatever a security policy has blocked.

    def __enter__(self):
        profile = tempfile.mkdtemp(prefix="chromium-", dir=lab.SCRATCH)
        self.log = f"{profile}/log"
        # Chromium speaks on the descriptors 3 and 4. Its sandbox does not work for root.
        # Without --kiosk, it draws an invisible toolbar after each change of the address.
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                ["sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >&2', "sh", "--headless",
                 "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run",
                 "--disable-background-networking", "--disable-extensions", "--kiosk",
                 "--remote-debugging-pipe", f"--user-data-dir={profile}",
                 f"--ignore-certificate-errors-spki-list={self.trusted_key}", "about:blank"],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, start_new_session=True)
        self.reader = threading.Thread(target=self.read_messages, daemon=True)
        self.reader.start()
        tab = self.call("Target.createTarget", url="about:blank")
        self.session = self.call("Target.attachToTarget", flatten=True, **tab)
        for domain in ("Runtime", "Network", "Log"):
            self.call(f"{domain}.enable")
        self.emulate(DESKTOP)
        return self

    def __exit__(self, *_):
        with self.process, contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
            self.reader.join()

    def prioritize(self):
        """Gives chromium the processors before the cluster, as on a user's separate computer.

        A kernel with autogroups otherwise gives each daemon as much time as the whole browser.
        """
        with contextlib.suppress(FileNotFoundError):
            with open(f"/proc/{self.process.pid}/autogroup", "r+") as group:
                group.write("-20")

    def read_messages(self):
        rest = b""
        while chunk := self.process.stdout.read1():
            *messages, rest = (rest + chunk).split(b"\0")
            for message in map(json.loads, messages):
                if "id" in message:
                    self.answers.put(message)
                else:
                    self.take_event(message["method"], message["params"])
        with open(self.log) as log:
            self.answers.put({"error": f"chromium has ended:\n{log.read()}"})

    def take_event(self, method, event):
        if method == "Network.requestWillBeSent":
            self.requests.append(event["request"]["url"])
        elif method == "Runtime.exceptionThrown":
            details = event["exceptionDetails"]
            self.complaints.append(details.get("exception", {}).get("description", details["text"]))
        elif method == "Log.entryAdded" and event["entry"]["source"] == "security":
            self.complaints.append(event["entry"]["text"])

    def call(self, method, **parameters):
        message = {"id": next(self.numbers), "method": method, "params": parameters, **self.session}
        self.process.stdin.write(json.dumps(message).encode() + b"\0")
        self.process.stdin.flush()
        answer = self.answers.get(timeout=lab.DEADLINE_SECONDS)
        assert "error" not in answer, f"{method}: {answer['error']}"
        return answer["result"]

    def evaluate(self, script):
        """Returns the value of some JavaScript, or of the promise that it gives."""
        answer = self.call(
            "Runtime.evaluate", expression=script, returnByValue=True, awaitPromise=True)
        assert "exceptionDetails" not in answer, f"{script}: {answer['result']}"
        return answer["result"].get("value")

    def open(self, url):
        self.call("Page.navigate", url=url)

    def each(self, selector, path="textContent"):
        """Returns a property of each element that matches."""
        return self.evaluate(
            f"[...document.querySelectorAll({json.dumps(selector)})].map((each) => each.{path})")

    def until(self, holds, what):
        return lab.until(holds, lambda: (
            f"{what}\nerrors: {set(self.complaints)}\npage: {self.each('body', 'innerText')}"))

    def wait(self, selector, text=""):
        """Waits for an element that holds the text."""
        self.until(lambda: any(text in found for found in self.each(selector)),
                   f"{selector} with {text!r}")

    def wait_count(self, selector, count):
        self.until(lambda: len(self.each(selector)) == count, f"{count} of {selector}")

    def click(self, selector, text=""):
        """Clicks with the mouse, and so fails for an element that something else covers."""
        script = f"""{{
          const found = [...document.querySelectorAll({json.dumps(selector)})]
            .find((each) => each.textContent.includes({json.dumps(text)}));
          found?.scrollIntoView({{ block: "nearest" }});
          found?.getBoundingClientRect().toJSON();
        }}"""
        box = self.until(lambda: self.evaluate(script), f"{selector} with {text!r}")
        for kind in ("mousePressed", "mouseReleased"):
            self.call("Input.dispatchMouseEvent", type=kind, button="left", clickCount=1,
                      x=box["x"] + box["width"] / 2, y=box["y"] + box["height"] / 2)

    def press(self, *keys):
        """Presses each key once the screen shows what came before it."""
        for key in keys:
            self.evaluate("new Promise(requestAnimationFrame)")
            text = "\r" if key == "Enter" else "" if key in KEY_CODES else key
            for kind in ("keyDown", "keyUp"):
                self.call("Input.dispatchKeyEvent", type=kind, key=key, text=text,
                          windowsVirtualKeyCode=KEY_CODES.get(key, 0))

    def emulate(self, screen, scheme="light"):
        self.call("Emulation.setDeviceMetricsOverride", **screen)
        self.call("Emulation.setTouchEmulationEnabled", enabled=screen["mobile"])
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": scheme}])

    def save_picture(self, path):
        with open(path, "wb") as file:
            file.write(base64.b64decode(self.call("Page.captureScreenshot")["data"]))
