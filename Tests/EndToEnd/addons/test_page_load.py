"""The page over 1,000 pods on hollow nodes, and through the loss of its API server.

Without KEELSON_WHOLE=1 there are 200 pods.
"""

import json
import os
import signal
import time

import hollow
import lab
import page_rig

NODES, WORKLOADS = 12, 20
REPLICAS = 50 if lab.WHOLE else 10
PODS = WORKLOADS * REPLICAS

RECORD_FRAMES = """
  window.frameTimes = [];
  requestAnimationFrame(function record() {
    frameTimes.push(performance.now());
    requestAnimationFrame(record);
  });
"""
# The promise gives the time of the frame after the one that first had the element.
AWAIT_ELEMENT = """
  void (window.appearance = new Promise(function look(resolve) {
    const isThere = document.querySelector(%s);
    requestAnimationFrame(() => (isThere ? resolve(Date.now()) : look(resolve)));
  }));
"""


class Crowd(page_rig.BrowserCase):
    flags = ("--nodes=0",)

    @classmethod
    def prepare(cls):
        hollow.start_nodes(cls, NODES)
        for number in range(WORKLOADS):
            usage = f"cpu={1 + number ** 3 // 40}m,memory={8 + 5 * number}Mi"
            name, annotations = f"app-{number}", {"keelson.dev/hollow-usage": usage}
            cls.create(page_rig.workload(name, REPLICAS, annotations=annotations),
                       page_rig.service(name, 80))

        def available():
            deployments = cls.get("", "deployments")["items"]
            return sum(each["status"].get("availableReplicas", 0) for each in deployments)
        lab.until(lambda: available() == PODS, f"{PODS} pods", seconds=300)

    def add_waiting_pod(self, name):
        self.create(lab.pod(name, schedulerName="nobody"))
        self.addCleanup(self.delete, name)

    def test_every_view_renders(self):
        if lab.WHOLE:
            self.page.prioritize()
        self.show("store")
        self.page.wait("td")
        link = self.link()
        self.page.evaluate(RECORD_FRAMES)
        # A new session drops what the page knows, so every pod is loaded while frames are timed.
        self.sign_in(f"{link}&view=pods")
        self.page.wait_count(".cell.good", PODS)
        for key, selector in zip("134578", (".box", ".lane", ".picker", ".notice", "td", "td")):
            self.page.press(key)
            self.page.wait(selector)
        self.page.press("2", *"jjjlll", "Enter")
        self.page.wait("aside .explanation", "is ready")
        self.page.press("Escape", "/", *"app-7-")
        self.page.wait_count(".tile", REPLICAS)
        self.page.press("Escape", "Escape")
        for replicas in (0, REPLICAS):
            self.patch("app-0", {"spec": {"replicas": replicas}}, "deployments")
            self.page.wait_count(".cell.good", PODS - REPLICAS + replicas)
        self.page.click(".choice button", "CPU")
        self.page.wait_count(".cell.heat-5[aria-label*='app-19-']", REPLICAS)
        self.page.wait_count(".cell.heat-1[aria-label*='app-1-']", REPLICAS)
        times = self.page.evaluate("frameTimes")
        self.look("crowd-cpu")
        lab.measured("dashboard-frame", max(end - start for start, end in zip(times, times[1:])) / 1000)

    def test_changes_show(self):
        self.show("pods")
        self.page.wait_count(".cell.good", PODS)
        delays = []
        for name in (f"new-{number}" for number in range(10)):
            self.page.evaluate(AWAIT_ELEMENT % json.dumps(f".cell[data-item$='/{name}']"))
            sent = 1000 * time.time()
            self.add_waiting_pod(name)
            delays.append(self.page.evaluate("appearance") - sent)
        self.look("crowd")
        lab.measured("dashboard-update", max(delays) / 1000)

    def test_watches_resume_after_a_lost_server(self):
        self.show("pods")
        self.page.wait_count(".cell.good", PODS)
        known = len(self.page.requests)
        with self.tunnel.cut():
            os.kill(self.cluster.pid("apiserver-1"), signal.SIGKILL)
            self.page.wait(".banner", "may be out of date")
            self.look("stale")
            missed = json.dumps(lab.pod("missed", schedulerName="nobody"))
            self.cluster.keelson("apply", "-n", self.namespace, "-f", "-", input=missed)
        self.page.wait(".cell[data-item$='/missed']")
        self.page.wait(".liveness", "Live")
        self.delete("missed")
        asked = [url for url in self.page.requests[known:] if "/api/v1/" in url and "/pods" in url]
        self.assertTrue(asked)
        for url in asked:
            self.assertRegex(url, r"watch=true.*resourceVersion=[1-9]")
