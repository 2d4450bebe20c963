"""Reads, runs and writes the files of Fixtures/workloads/recordings. The README.md there explains their lines."""

import dataclasses
import itertools
import os
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import lab

HERE = Path(__file__).resolve().parent
KUBECTL = "1.36"
NODES = 4
# These nodes are labelled and tainted `for=<script>`, so all other scripts' pods share the first.
RESERVED_NODES = {"daemonset": ["hollow-2", "hollow-3"], "budget": ["hollow-4"]}

RANDOM = "[bcdfghjklmnpqrstvwxz24-9]"
AGE = r"(?:\d+[smhdy]){1,2}"
VARYING = [
    (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "<uid>"),
    (r"\d{4}-\d\d-\d\dT[\d:]{8}Z|\w{3}, \d\d \w{3} \d{4} [\d:]{8} \+0000", "<time>"),
    (r'(?<=resourceVersion: ")\d+', "<revision>"),
    (r"\d{4}(?=-01-01T)", "<year>"),
    (r"(?<=yearly-)\d{8}", "<minute>"),
    (rf"(?<=-){RANDOM}{{5}}\b", "<id>"),
    # How often a controller repeats an event depends on how often it looks.
    (rf"^(  (?:Normal|Warning) +\w+ +){AGE}(?: \(x\d+ over {AGE}\))?", r"\1<age>"),
    (rf"^(Duration: +|.*\(lasts ){AGE}", r"\1<age>"),
    # The widths of columns follow from all of the above.
    (r"(?<=\S) {2,}", "  "),
    (r"\s+$", ""),
]
# A controller of Kubernetes that loses a race for a write says so in an event, and tries again.
# kubectl sometimes logs that it has waited, or that it has cancelled a watch of its own.
OMITTED = r"\s*$|  Warning .*the object has been modified|[IWE]\d{4} [\d:.]{15} "
TEMPLATE_HASH = r"\b[bcdf4-9]{6,10}\b"


@dataclasses.dataclass
class Step:
    line: int
    source: list  # The lines that a person wrote: remarks, the command and its input.
    command: str
    is_repeated: bool
    input: str = ""
    output: list = dataclasses.field(default_factory=list)


def paths(names):
    """Returns the recordings with these names, or all of them."""
    folder = HERE.parents[2] / "Fixtures/workloads/recordings"
    return [folder / f"{name}.txt" for name in names] or sorted(folder.glob("*.txt"))


def read(path):
    steps, remarks = [], []
    for number, line in enumerate(path.read_text().splitlines(), 1):
        mark, _, rest = line.partition(" ")
        if not line or mark == "#":
            remarks.append(line)
        elif mark in ("$", "$$"):
            steps.append(Step(number, [*remarks, line], rest, is_repeated=mark == "$$"))
            remarks = []
        elif mark == "<":
            steps[-1].source.append(line)
            steps[-1].input += rest + "\n"
        else:
            steps[-1].output.append(line)
    return steps


def write(path, steps):
    path.write_text("".join(f"{line}\n" for step in steps for line in step.source + step.output))


def normalised(text):
    """Returns the lines that are not blank, without what differs between two runs."""
    lines = list(without_ages(line for line in text.splitlines() if not re.match(OMITTED, line)))
    for pattern, replacement in VARYING:
        lines = [re.sub(pattern, replacement, line) for line in lines]
    # Events are ordered by whole seconds, and pods by their random names.
    runs = itertools.groupby(lines, lambda line: bool(re.match(r"  (Normal|Warning) |\S+<id>", line)))
    return [line for is_shuffled, run in runs for line in (sorted(run) if is_shuffled else run)]


def without_ages(lines):
    """Finds ages by their tables' headings, since `50m` may as well be an amount of processor."""
    columns = []
    for line in lines:
        if line.startswith("NAME "):
            columns = [found.start() for found in re.finditer(r"\b(AGE|DURATION|LAST)\b", line)]
        yield re.sub(rf"\b{AGE}\b", lambda age: "<age>" if age.start() in columns else age[0], line)


class Shell:
    """Runs the steps of one script, in a folder and a namespace of its own."""

    def __init__(self, name, kubectl, kubeconfig, scratch):
        self.folder = tempfile.mkdtemp(dir=scratch)
        self.environment = {
            "PATH": f"{os.path.dirname(kubectl)}:{os.environ['PATH']}", "HOME": self.folder,
            "KUBECONFIG": shutil.copy(kubeconfig, self.folder), "TZ": "UTC",
            "BASH_ENV": str(HERE / "functions.sh"),
            # kubectl is too short-lived to need its garbage collector, which takes much of its time.
            "GOGC": "off"}
        self.hashes = []
        self.step, self.earlier_hashes = None, []
        done = self.bash(f"kubectl config set-context --current --namespace={name}")
        assert done.returncode == 0, done.stdout

    def bash(self, command, text=""):
        return subprocess.run(
            ["bash", "-o", "pipefail", "-c", command], input=text, text=True, cwd=self.folder,
            env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            timeout=3 * lab.DEADLINE_SECONDS)

    def run(self, step):
        """Returns the step's output as a recording has it."""
        # Hashes are numbered as they appear, and of a step only the last attempt counts.
        if step is not self.step:
            self.step, self.earlier_hashes = step, self.hashes
        self.hashes = list(self.earlier_hashes)
        done = self.bash(step.command, step.input)
        lines = [re.sub(TEMPLATE_HASH, self.numbered, line) for line in normalised(done.stdout)]
        return lines + ([f"= {done.returncode}"] if done.returncode else [])

    def numbered(self, found):
        if found[0] not in self.hashes:
            self.hashes.append(found[0])
        return f"<hash{self.hashes.index(found[0]) + 1}>"


def prepare(call, names):
    """Reserves the nodes and makes the scripts' namespaces. `call` sends a request to the API."""
    for script, nodes in RESERVED_NODES.items():
        for node in nodes:
            call("PATCH", f"/api/v1/nodes/{node}", {
                "metadata": {"labels": {"for": script}},
                "spec": {"taints": [{"key": "for", "value": script, "effect": "NoSchedule"}]}})
    for name in names:
        call("POST", "/api/v1/namespaces",
             {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})
        lab.until(lambda: call("GET", f"/api/v1/namespaces/{name}/serviceaccounts")["items"],
                  f"the service account of {name}")
