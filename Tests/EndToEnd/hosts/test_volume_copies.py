"""Copies of volumes that are being written, and the restore and the move of single claims."""

import io
import json
import struct
import subprocess
import sys
import tarfile

import lab
import test_backups
from test_backups import DIRECTORY, read, write
from test_scheduled_backups import claim, create, stateful_set

# Appends a number, and then prints it. A printed number counts as acknowledged.
COUNTER = ("trap exit TERM; i=$(tail -n1 /{0}/log 2> /dev/null)"
           "; while :; do i=$((i+1)); echo $i >> /{0}/log; echo $i; usleep 20000; done")


class Case(test_backups.Case):
    def volume(self, control, name, field):
        volume = control.kubectl("get", "pvc", name, "-ojsonpath={.spec.volumeName}")
        return control.kubectl("get", "pv", volume, f"-ojsonpath={{{field}}}")

    def path(self, control, name):
        return self.volume(control, name, ".spec.local.path")

    def start(self, control, node, *objects):
        """Starts the workloads on `node`, without tying them to it."""
        others = [name for name in control.kubectl("get", "nodes", "-ojsonpath={.items[*].metadata.name}").split() if name != node.name]
        for name in others:
            control.kubectl("cordon", name)
        create(control, *objects)
        for each in objects:
            if each["kind"] == "StatefulSet":
                control.kubectl("rollout", "status", "statefulset", each["metadata"]["name"])
        for name in others:
            control.kubectl("uncordon", name)

    def wait_on(self, control, pod, node):
        def is_ready():
            found = json.loads(control.kubectl("get", "pod", pod, "-ojson", check=False) or "null")
            return found and lab.ready(found) and found["spec"]["nodeName"] == node.name

        lab.until(is_ready, lambda: control.kubectl("describe", "pod", pod, check=False))


class Copies(Case):
    BLOCKS, BLOCK_BYTES = 20_011, 4096
    # Step n writes n to block n * 7919 of the file, half of the time through a mapping. It syncs nothing.
    WRITER = f"""import mmap, os, struct, time
file = os.open("random", os.O_RDWR)
mapping = mmap.mmap(file, 0)
for step in range(1, 10**9):
    offset, value = step * 7919 % {BLOCKS} * {BLOCK_BYTES}, struct.pack("<Q", step)
    if step % 2:
        os.pwrite(file, value, offset)
    else:
        mapping[offset:offset + 8] = value
    if step % 50 == 0:
        open("next", "w").write(str(step))
        os.rename("next", "last")
        time.sleep(0.01)"""

    def write_in_pod(self, host, name):
        """Runs the writer with the test's Python, in the cgroups of the claim's pod."""
        uid = host.kubectl("get", "pod", f"{name}-0", "-ojsonpath={.metadata.uid}")
        directory = f"/proc/{host.pid}/root{self.path(host, name)}"
        lab.run("sh", "-ec", f"head -c {self.BLOCKS * self.BLOCK_BYTES} /dev/zero > random; mkdir -m 751 old"
                "; head -c 9m /dev/urandom > old/large; chown 12:34 old old/large", cwd=directory)
        writer = self.enterContext(subprocess.Popen([sys.executable, "-c", self.WRITER], cwd=directory))
        self.addCleanup(writer.kill)
        member = lab.run("sh", "-c", f"grep -l {uid} /proc/[0-9]*/cgroup; true").stdout.split()[-1].split("/")[2]
        for group in lab.run("find", "/sys/fs/cgroup", "-path", f"*{uid}*", "-name", "cgroup.procs").stdout.split():
            with open(group, "r+") as processes:
                if member in processes.read().split():
                    processes.write(str(writer.pid))
        return directory

    @lab.slow(40)
    def test_a_copy_has_all_writes_up_to_one_point_in_time_and_no_later_one(self):
        host, = self.machines("m1")
        host.run("keelson init")
        names = "image", "plain"
        self.start(host, host, *(claim(name, "256Mi", plain=name == "plain") for name in names),
                   *(stateful_set(name, "exec sleep 3600", [name]) for name in names))
        directories = {name: self.write_in_pod(host, name) for name in names}
        write(host, "/usr/local/bin/cp", b'#!/bin/sh\n/usr/bin/cp --verbose "$@" >> /copied\n')
        host.run("chmod +x /usr/local/bin/cp")
        last = dict.fromkeys(names, 0)
        for _ in range(3):
            lab.until(lambda: all(lab.run("find", f"{each}/old/large", "-not", "-newerct", "3 seconds ago").stdout
                                  for each in directories.values()), "the age of the large file")
            host.run(f"keelson backup {DIRECTORY}/backup.tar --plaintext --volumes --overwrite")
            entries = test_backups.untar((host.disk / "backup.tar").read_bytes())
            for volume in json.loads(entries["volumes/index.json"])["volumes"]:
                name, prefix = volume["claim"].split("/")[1], f"volumes/{volume['part']}.tar"
                contents = b"".join(data for entry, data in entries.items() if entry.startswith(prefix))
                with tarfile.open(fileobj=io.BytesIO(contents)) as archive:
                    step = self.check(archive, f"{volume['name']}/data", directories[name])
                self.assertGreater(step, last[name])
                last[name] = step
        # While the pods were frozen, cp copied only the files that had changed.
        copied = host.run("cat /copied")
        self.assertIn(f"{self.path(host, 'plain')}/random", copied)
        self.assertNotIn("old/large", copied)
        self.assertNotIn(self.path(host, "image"), copied)
        lab.until(lambda: not (host.disk / "nodes/m1/snapshot").exists(), host.logs)

    def check(self, archive, root, original):
        data = archive.extractfile(f"{root}/random").read()
        found = [struct.unpack_from("<Q", data, block * self.BLOCK_BYTES)[0] for block in range(self.BLOCKS)]
        last, expected = max(found), [0] * self.BLOCKS
        for step in range(max(1, last - self.BLOCKS), last + 1):
            expected[step * 7919 % self.BLOCKS] = step
        self.assertEqual([block for block in range(self.BLOCKS) if found[block] != expected[block]][:10], [])
        self.assertIn(last - int(archive.extractfile(f"{root}/last").read()), range(51))
        with open(f"{original}/old/large", "rb") as large:
            self.assertTrue(archive.extractfile(f"{root}/old/large").read() == large.read())
        old = archive.getmember(f"{root}/old")
        self.assertEqual((old.mode, old.uid, archive.getmember(f"{root}/old/large").gid), (0o751, 12, 34))
        return last


class Transfer(Case):
    def cluster(self):
        control, source, target = hosts = self.machines("c1", "n1", "n2")
        control.run("keelson init --roles store,control-plane")
        for node in source, target:
            node.join(control)
        control.kubectl("cordon", "n2")
        create(control, claim("data"), stateful_set("db", COUNTER.format("data"), ["data"]))
        self.wait_on(control, "db-0", source)
        control.kubectl("uncordon", "n2")
        return hosts

    def numbers(self, control):
        return [int(line) for line in control.kubectl("exec", "db-0", "--", "cat", "/data/log").split("\n")[:-1]]

    @lab.slow(50)
    def test_a_move_loses_no_write_and_can_be_reversed(self):
        control, source, target = self.cluster()
        source.run(f"head -c 20m /dev/urandom > {self.path(control, 'data')}/large")
        digest = source.run(f"cksum < {self.path(control, 'data')}/large")
        self.assertIn("use --yes", control.fails("keelson hosts move-claim default/data --node n2"))
        for old, new in (source, target), (target, source):
            follower = self.enterContext(subprocess.Popen(
                [lab.KUBECTLS[max(lab.KUBECTLS)], f"--kubeconfig={control.disk}/kubeconfig", "logs", "-f", "db-0"],
                stdout=subprocess.PIPE, text=True))
            follower.stdout.readline()
            control.run(f"keelson hosts move-claim default/data --node {new.name} --yes")
            acknowledged = int(follower.stdout.read().split()[-1])
            self.wait_on(control, "db-0", new)
            first = int(lab.until(lambda: control.kubectl("logs", "db-0").split(), "a write")[0])
            self.assertEqual(first, acknowledged + 1)
            numbers = self.numbers(control)
            self.assertEqual(numbers, list(range(1, len(numbers) + 1)))
            self.assertEqual(new.run(f"cksum < {self.path(control, 'data')}/large"), digest)
            self.assertEqual([path.name for path in old.disk.glob("nodes/*/volumes/*")], [".deleted"])
        self.assertIn("No space left", source.fails(f"head -c 40m /dev/zero > {self.path(control, 'data')}/full"))

    @lab.slow(50)
    def test_a_move_can_be_repeated_after_the_restore_of_an_older_backup(self):
        control, _, target = self.cluster()
        move = "keelson hosts move-claim default/data --node n2 --yes"
        control.run(f"keelson backup /backup.tar --plaintext; {move}")
        target.run(f"echo newest > {self.path(control, 'data')}/mark")
        control.run("keelson restore /backup.tar --yes")
        lab.until(lambda: "move-claim" in control.run("keelson why pvc/data || true"), control.logs)
        self.await_ready(control, [target])
        self.assertIn("already has", lab.until(lambda: control.run(f"{move} > /out 2>&1 && cat /out || true"), control.logs))
        self.wait_on(control, "db-0", target)
        self.assertEqual(control.kubectl("exec", "db-0", "--", "cat", "/data/mark"), "newest\n")

    @lab.slow(25)
    def test_a_restore_during_an_expansion_has_the_new_size(self):
        host, = self.machines("m1")
        host.run("setpriv --bounding-set=-sys_resource keelson init")
        self.start(host, host, claim("data"), stateful_set("db", "exec sleep 3600", ["data"]))
        host.run("keelson backup /backup.tar --plaintext --volumes")
        host.kubectl("patch", "pvc", "data", "-p", json.dumps({"spec": {"resources": {"requests": {"storage": "64Mi"}}}}))
        host.kubectl("wait", "--for=condition=FileSystemResizePending", "pvc/data")
        host.run("keelson restore /backup.tar --claim default/data --yes")
        host.run(f"head -c 40m /dev/zero > {self.path(host, 'data')}/large")

    @lab.slow(60)
    def test_a_claim_returns_to_a_backup_on_its_node_and_on_another(self):
        control, source, target = self.cluster()
        self.start(control, source, claim("other"), stateful_set("other", "exec sleep 3600", ["other"]))
        mark = "echo {} | tee " + " ".join(f"{self.path(control, name)}/mark" for name in ("data", "other"))
        source.run(mark.format("saved"))
        control.run("keelson backup /backup.tar --plaintext --volumes")
        source.run(mark.format("later"))
        restore = "keelson restore /backup.tar --claim default/data"
        for flags, message in [("", "use --yes"), ("--node n9", "does not exist"), ("--claim x", "NAMESPACE/NAME"),
                               ("--claim default/none", "it contains default/data"), ("--volumes", "cannot be combined")]:
            self.assertIn(message, control.fails(f"{restore} {flags}"))
        control.run(f"{restore} --yes")
        self.wait_on(control, "db-0", source)
        self.assertEqual(control.kubectl("exec", "db-0", "--", "cat", "/data/mark"), "saved\n")
        self.assertEqual(control.kubectl("exec", "other-0", "--", "cat", "/other/mark"), "later\n")
        replaced, = source.disk.glob("nodes/n1/volumes/.deleted/*.replaced-*/image")
        self.assertEqual(lab.run("debugfs", "-R", "cat data/mark", str(replaced)).stdout, "later\n")

        source.power_off()
        self.assertIn("--claim", control.fails("keelson hosts move-claim default/data --node n2 --yes"))
        control.run("keelson hosts remove n1")
        control.run(f"{restore} --node n2 --yes")
        self.wait_on(control, "db-0", target)
        self.assertEqual(control.kubectl("exec", "db-0", "--", "cat", "/data/mark"), "saved\n")

    @lab.slow(60)
    def test_a_failed_or_killed_move_leaves_the_data_where_it_was(self):
        control, source, target = self.cluster()
        move = "keelson hosts move-claim default/data --yes --node"
        write(target, "/usr/local/bin/tar", b"#!/bin/sh\ntouch /extracting; while [ -e /hold ]; do sleep 0.1; done; exit 1\n")
        target.run("chmod +x /usr/local/bin/tar")
        control.fails(f"{move} n2")
        self.wait_on(control, "db-0", source)
        before = self.numbers(control)

        target.run("rm /extracting; touch /hold")
        with subprocess.Popen(control.command(f"echo $$ > /client; exec {move} n2"), stdout=subprocess.DEVNULL):
            lab.until(lambda: "extracting" in target.run("ls /"), target.logs)
            control.run("kill -9 $(cat /client)")
        target.run("rm /hold /usr/local/bin/tar")
        self.assertIn("volume-transfer", self.volume(control, "data", ".spec.nodeAffinity"))
        control.run(f"{move} n1")
        self.wait_on(control, "db-0", source)
        control.run(f"{move} n2")
        self.wait_on(control, "db-0", target)
        self.assertEqual(self.numbers(control)[:len(before)], before)

    @lab.slow(40)
    def test_pods_never_start_with_only_some_of_their_claims_restored(self):
        host, = self.machines("m1")
        host.run("keelson init")
        self.start(host, host, *map(claim, "ab"), stateful_set("pair", "exec sleep 3600", ["a", "b"]))
        mark = f"echo {{}} | tee {self.path(host, 'a')}/mark {self.path(host, 'b')}/mark"
        host.run(f"{mark.format('saved')}; keelson backup /backup.tar --plaintext --volumes; {mark.format('later')}")
        write(host, "/usr/local/bin/tar", b'#!/bin/sh\nmkdir /once && exec /usr/bin/tar "$@"\n')
        host.run("chmod +x /usr/local/bin/tar")
        restore = "keelson restore /backup.tar --claim default/a --claim default/b --yes"
        for _ in range(2):
            self.assertIn("stay Pending", host.fails(restore))
            self.assertIn("volume-transfer", self.volume(host, "a", ".spec.nodeAffinity"))
        host.run(f"rm /usr/local/bin/tar; {restore}")
        self.wait_on(host, "pair-0", host)
        self.assertEqual(host.kubectl("exec", "pair-0", "--", "cat", "/a/mark", "/b/mark"), "saved\nsaved\n")

    @lab.slow(30)
    def test_a_move_that_would_strand_a_pod_is_refused(self):
        host, = self.machines("m1")
        host.run("keelson up --members 1 --nodes 2")
        host.kubectl("cordon", "n2")
        bare = stateful_set("bare", "exec sleep 3600", ["c"])["spec"]["template"]["spec"]
        create(host, *map(claim, "abc"), stateful_set("pair", "trap exit TERM; sleep 3600 & wait", ["a", "b"]),
               {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "bare"}, "spec": bare})
        host.kubectl("wait", "--for=create", "pod/pair-0")
        host.kubectl("wait", "--for=condition=Ready", "pod/bare", "pod/pair-0")
        move = "keelson hosts move-claim --yes --node n2"
        self.assertIn("cordoned", host.fails(f"{move} default/a default/b"))
        host.kubectl("uncordon", "n2")
        host.kubectl("taint", "node", "n2", "gpu:NoSchedule")
        self.assertIn("does not tolerate", host.fails(f"{move} default/a default/b"))
        host.kubectl("taint", "node", "n2", "gpu-")
        lab.until(lambda: "also uses the PVC default/b" in host.fails(f"{move} default/a"), "the removal of the taints")
        self.assertIn("has no controller", host.fails(f"{move} default/c"))
        self.assertIn("does not exist", host.fails(f"{move} default/d"))
        create(host, claim("j"), {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "job"}, "spec": {"template": {
            "spec": stateful_set("job", "exec sleep 3600", ["j"], restartPolicy="Never",
                                 nodeSelector={"kubernetes.io/hostname": "n1"})["spec"]["template"]["spec"]}}})
        lab.until(lambda: host.kubectl("get", "job", "job", "-ojsonpath={.status.ready}") == "1", host.logs)
        self.assertIn("could fail the Job", host.fails(f"{move} default/j"))
        host.run(f"{move} default/a default/b")
        host.kubectl("rollout", "status", "statefulset/pair")
        self.assertEqual(host.kubectl("get", "pod", "pair-0", "-ojsonpath={.spec.nodeName}"), "n2")

    @lab.slow(15)
    def test_only_the_control_plane_can_send_volumes(self):
        host, = self.machines("m1")
        host.run("keelson init")
        token = host.kubectl("create", "token", "default").strip()
        host.kubectl("create", "clusterrolebinding", "all", "--clusterrole=cluster-admin", "--serviceaccount=default:default")

        def post(action, body):
            return lab.run("curl", "-sk", "--http1.1", "-w%{http_code}", "--data-binary", body, f"-HAuthorization: Bearer {token}",
                           f"https://{host.address}:10250/volumes/x/{action}?id=1&offset=0").stdout

        for action in "upload", "install", "discard":
            lab.until(lambda action=action: "only the control plane" in post(action, "x"), "the refusal")
        self.assertIn("413", post("upload", "x" * 5000))


class StoppedHost(Case):
    @lab.slow(40)
    def test_a_backup_has_the_last_writes_and_the_volumes_and_changes_nothing(self):
        host, new = self.machines("m1", "new")
        host.run("keelson up")
        create(host, claim("data"), stateful_set("db", "trap exit TERM; sleep 3600 & wait", ["data"]))
        host.kubectl("rollout", "status", "statefulset/db")
        host.run(f"echo saved > {self.path(host, 'data')}/file; keelson store put last write; keelson down")
        state = f"cd {DIRECTORY}; find store -type f -exec cksum {{}} +; ls run"
        before = host.traces(), host.run(state)
        host.run("keelson backup /backup.tar --plaintext --volumes")
        self.assertEqual((host.traces(), host.run(state)), before)
        write(new, "/backup.tar", read(host, "/backup.tar"))
        new.run("keelson restore /backup.tar --volumes")
        self.assertEqual(new.run(f"keelson store get last --print-value-only; cat {self.path(new, 'data')}/file"), "write\nsaved\n")

    @lab.slow(15)
    def test_a_signal_leaves_no_partial_file(self):
        host, = self.machines("m1")
        host.run("keelson init; mkdir /out")
        self.start(host, host, claim("data", plain=True), stateful_set("db", "exec sleep 3600", ["data"]))
        write(host, "/usr/local/bin/cp", b"#!/bin/sh\nwhile [ -e /hold ]; do sleep 0.1; done; exit 1\n")
        host.run("chmod +x /usr/local/bin/cp; touch /hold")
        for signal in "TERM", "INT", "HUP":
            with subprocess.Popen(host.command("echo $$ > /client; exec env --default-signal keelson backup /out --plaintext --volumes"),
                                  stdout=subprocess.DEVNULL):
                lab.until(lambda: "partial" in host.run("ls /out"), "the partial file")
                host.run(f"kill -{signal} $(cat /client)")
            self.assertEqual(host.run("ls /out"), "")
