"""The base of this folder's tests: PyPI's client with a token, and a view of the real pods."""

import collections.abc
import contextlib
import json
import logging
import queue
import threading

import lab
import marathon
import requests

# The client's last release still uses this name, which Python 3.10 has removed.
collections.Iterable = collections.abc.Iterable
logging.getLogger("marathon").disabled = True

URL = "https://127.0.0.1:8443"
IMAGE = lab.container()["image"]
# The page /health is missing while the variable SICK is set.
SERVE = """
echo -n "$WORD" > word; env > env; [ -n "$SICK" ] || touch health
trap exit TERM; httpd -f -p $PORT0 & wait
"""
CHECK = {"path": "/health", "intervalSeconds": 1, "timeoutSeconds": 5}


def web(id, word="one", **fields):
    """Returns the JSON of an app that serves its sandbox."""
    return {"id": id, "cmd": SERVE, "cpus": 0.01, "mem": 32, "env": {"WORD": word}, **fields}


def sick(id, **fields):
    """Returns an app whose deployment waits until somebody heals its task."""
    return web(id, env={"SICK": "yes"}, healthChecks=[CHECK], **fields)


def session():
    """Returns a session that takes neither proxies nor authorities from the environment."""
    made = requests.Session()
    made.trust_env = False
    return made


def page(host, port, name):
    """Returns the text of a page as soon as it is served."""
    def fetch():
        with session() as browser, contextlib.suppress(requests.ConnectionError):
            return browser.get(f"http://{host}:{port}/{name}", timeout=10)

    return lab.until(fetch, f"{host}:{port}/{name}").content.decode()


class Case(lab.Case):
    namespace = "marathon"

    @classmethod
    def setUpClass(cls):
        cls.cluster = lab.cluster
        cls.authority = f"{cls.cluster.folder}/addons/marathon/ca.crt"
        cls.session = cls.enterClassContext(session())
        cls.token = cls.token_of("operator")
        cls.client = cls.connect(auth_token=cls.token)

    def tearDown(self):
        self.finish(self.request("DELETE", "/v2/groups/?force=true").json())

    @classmethod
    def token_of(cls, account):
        return cls.kubectl("create", "token", account).stdout.strip()

    @classmethod
    def connect(cls, **credentials):
        return marathon.MarathonClient(URL, verify=cls.authority, session=cls.session,
                                       sse_session=cls.session, timeout=60, **credentials)

    def request(self, method, path, body=None, token=None, **options):
        headers = {"Authorization": f"Bearer {token or self.token}"}
        return self.session.request(method, URL + path, json=body, headers=headers,
                                    verify=self.authority, timeout=lab.DEADLINE_SECONDS, **options)

    def begin(self, *apps):
        answer = self.request("PUT", "/v2/apps", apps)
        self.assertEqual(answer.status_code, 200, answer.text)
        return answer.json()

    def deploy(self, *apps):
        return self.finish(self.begin(*apps))

    def finish(self, result):
        """Waits for the end of a deployment, and returns its version."""
        def has_ended():
            running = self.request("GET", "/v2/deployments").json()
            return result["deploymentId"] not in [deployment["id"] for deployment in running]

        self.until(has_ended)
        return result["version"]

    def until(self, holds):
        def troubles():
            return self.kubectl("describe", "pods").stdout + self.cluster.log("addon-marathon")

        return lab.until(holds, troubles)

    def pods(self, name):
        listing = self.kubectl("get", "pods", "-ojson", f"-lmarathon.keelson.dev/app={name}")
        pods = json.loads(listing.stdout)["items"]
        return [pod for pod in pods if lab.phase("Pending", "Running")(pod)]

    def pod_names(self, name):
        return {pod["metadata"]["name"] for pod in self.pods(name)}

    def words(self, name):
        """Asks each pod of an app for its word."""
        return [page(pod["status"]["podIP"],
                     pod["spec"]["containers"][0]["ports"][0]["containerPort"], "word")
                for pod in self.pods(name)]

    def run_in(self, name, script):
        (pod,) = self.until(lambda: list(filter(lab.phase("Running"), self.pods(name))))
        return self.kubectl("exec", pod["metadata"]["name"], "--", "sh", "-ec", script).stdout

    def listen(self, *types):
        """Attaches to the event stream, and returns a function that waits for the next event."""
        # The client sends a password with this call, but no `auth_token`.
        client = self.connect(username="anybody", password=self.token)
        stream = client.event_stream(event_types=types and ("event_stream_attached", *types))
        self.assertEqual(next(stream).event_type, "event_stream_attached")
        events = queue.Queue()

        def read():
            with contextlib.suppress(requests.RequestException):
                for event in stream:
                    events.put(event)

        threading.Thread(target=read, daemon=True).start()
        return lambda: events.get(timeout=lab.DEADLINE_SECONDS)
