"""The walls of a container, as the kernel tells them to those inside."""

import hashlib
import io
import json
import os
import shutil
import tarfile

import lab

IS_V2 = os.path.exists("/sys/fs/cgroup/cgroup.controllers")
KINDS = {"net", "uts", "ipc", "pid", "mnt", "user"}
DOCKERS_CAPABILITIES = 0xa80425fb

# Prints lines of `name: value` about the process that runs it.
REPORT = r"""
grep -E '^(Uid|Gid|Groups|Umask|Cap...|NoNewPrivs|Seccomp):' /proc/self/status
for kind in net uts ipc pid mnt user cgroup; do echo $kind: $(readlink /proc/self/ns/$kind); done
for file in cgroup oom_score_adj uid_map; do echo /$file: $(cat /proc/self/$file); done
echo place: $HOME $PWD; echo devices: $(ls /dev); echo descriptors: $(ls /proc/self/fd)
echo masks: $(awk '$2 ~ "^/proc/" { print $2 }' /proc/mounts)
echo answer: $(sh -c "$QUESTION" 2>&1)
"""


def fields(text):
    return {name: " ".join(value.split())
            for name, _, value in (line.partition(":") for line in text.splitlines())}


def read(path):
    with open(path) as file:
        return file.read()


def reporter(name="main", question="", **more):
    """Returns a container that logs its own report, and then that of its startup probe."""
    file = f"/dev/shm/{name}"
    hook = f"({REPORT}) > {file}.new; mv {file}.new {file}"
    script = (f"{REPORT} until [ -f {file} ]; do sleep 0.1; done; "
              f"echo ---; cat {file}; echo the-end; exec sleep 3600")
    return lab.container(name, script, env=[{"name": "QUESTION", "value": question}],
                         startupProbe={"exec": {"command": ["sh", "-c", hook]}, "timeoutSeconds": 60}, **more)


def archive(files):
    """Returns a tar file. Bytes become a file, a text a link to it, and None a fifo."""
    with tarfile.open(fileobj=(whole := io.BytesIO()), mode="w") as tar:
        for name, contents in files.items():
            entry = tarfile.TarInfo(name)
            entry.mode = 0o755
            if isinstance(contents, bytes):
                entry.size = len(contents)
            else:
                entry.type = tarfile.SYMTYPE if contents else tarfile.FIFOTYPE
                entry.linkname = contents or ""
            tar.addfile(entry, io.BytesIO(contents) if entry.size else None)
    return whole.getvalue()


class Reporting(lab.Case):
    def report(self, pod, container="main"):
        """Returns a container's report, and fails unless its probe was confined just as it is."""
        own, hooks = self.wait_log(pod, "the-end", container=container).split("---\n")
        self.assertEqual(fields(hooks.removesuffix("the-end\n")), fields(own))
        return fields(own)

    def expect(self, pod, container, **expected):
        report = self.report(pod, container)
        self.assertEqual({name: report[name] for name in expected}, expected)

    def expect_refusal(self, pod, text, container="main"):
        found = self.wait(pod, lambda found: text in json.dumps(lab.status(found, container)))
        self.assertNotIn("running", lab.status(found, container)["state"])


class Namespaces(Reporting):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        fetch = "until wget -qO- 127.0.0.1:8080 2>/dev/null; do sleep 0.1; done"
        mark = "httpd -p 127.0.0.1:8080 -h /www 2>/dev/null; touch /keelson-mark; ls /keelson-mark"
        volumes = [{"name": "data", "emptyDir": {}}]
        both = [reporter("a"), reporter("b")]
        owners = ("touch /bin/new /data/new; stat -c %u:%g / /bin/sh /data/new; "
                  "ls /run/secrets/kubernetes.io/serviceaccount")
        cls.create(
            lab.pod("plain", containers=[reporter("a", mark), reporter("b", f"{fetch}; ls /kee*")]),
            lab.pod("shared", containers=both, shareProcessNamespace=True),
            lab.pod("host", containers=[reporter()], hostNetwork=True, hostPID=True),
            lab.pod("users", hostUsers=False, volumes=volumes, containers=[
                reporter("main", owners, volumeMounts=[{"name": "data", "mountPath": "/data"}]),
                reporter("open", securityContext={
                    "procMount": "Unmasked", "readOnlyRootFilesystem": True, "runAsUser": 33})]))

    def common(self, one, other=None):
        other = other or {kind: os.readlink(f"/proc/self/ns/{kind}") for kind in KINDS}
        return {kind for kind in KINDS if one[kind] == other[kind]}

    def test_a_pod_shares_net_uts_and_ipc_and_only_users_with_others(self):
        a, b = self.report("plain", "a"), self.report("plain", "b")
        self.assertEqual(self.common(a, b), {"net", "uts", "ipc", "user"})
        self.assertEqual(self.common(a), {"user"})
        self.assertEqual(self.common(a, self.report("shared", "a")), {"user"})

    def test_processes_are_shared_on_request(self):
        a, b = self.report("shared", "a"), self.report("shared", "b")
        self.assertEqual(self.common(a, b), KINDS - {"mnt"})
        self.assertEqual(self.common(a), {"user"})
        self.assertEqual(self.common(self.report("host")), KINDS - {"mnt", "ipc"})

    def test_containers_talk_on_loopback_and_keep_their_files_apart(self):
        self.expect("plain", "a", answer="/keelson-mark")
        self.expect("plain", "b", answer="hello ls: /kee*: No such file or directory")
        self.assertFalse(os.path.exists("/keelson-mark"))
        self.assertFalse(lab.is_listening("127.0.0.1:8080"))

    def test_root_of_a_user_namespace_owns_its_image_and_is_nobody_outside(self):
        self.expect("users", "main", Uid="0 0 0 0", answer="0:0 0:0 0:0 ca.crt namespace token")
        self.expect("users", "open", Uid="33 33 33 33", masks="")
        report = self.report("users")
        self.assertEqual(self.common(report), set())
        self.assertGreaterEqual(int(report["/uid_map"].split()[1]), 65536)

    def test_the_node_names_its_runtime(self):
        version = lab.run("runc", "--version").stdout.split()[2].split("+")[0]
        self.assertEqual(self.get("n1", "nodes")["status"]["nodeInfo"]["containerRuntimeVersion"],
                         f"runc://{version}")


class Security(Reporting):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        os.makedirs(profiles := f"{cls.cluster.folder}/nodes/n1/seccomp", exist_ok=True)
        with open(f"{profiles}/full.json", "w") as file:
            json.dump({"defaultAction": "SCMP_ACT_ALLOW", "syscalls": [
                {"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO", "errnoRet": 28}]}, file)
        cls.load("piped", "", [{"etc/passwd": None}])
        cls.load("tall", "ann", [
            {"etc/passwd": "/accounts", "accounts": b"ann:x:1000:1001::/ann:/bin/sh\n",
             "etc/group": b"staff:x:50:bob,ann\nother:x:51:anna\n"},
            *({f"layers/{number}": b"", "top": b"%d" % number} for number in range(125))])

        def secured(name, question="", image="busybox", **context):
            return reporter(name, question, image=image, securityContext=context)

        def local(name):
            return {"type": "Localhost", "localhostProfile": name}

        groups = {"supplementalGroups": [4000], "fsGroup": 2000}
        cls.create(
            lab.pod("walls", containers=[
                secured("usual"), secured("unconfined", "linux32 -R true", seccompProfile={"type": "Unconfined"}),
                secured("few", allowPrivilegeEscalation=False,
                        capabilities={"drop": ["ALL"], "add": ["NET_ADMIN"]}),
                secured("privileged", privileged=True),
                secured("default", "linux32 -R true", allowPrivilegeEscalation=False,
                        seccompProfile={"type": "RuntimeDefault"}),
                secured("local", "mkdir /tmp/new", runAsUser=33, seccompProfile=local("full.json")),
                secured("sealed", "touch /data/a /tmp/b", "redis", readOnlyRootFilesystem=True)]),
            lab.pod("merge", securityContext=groups, containers=[
                secured("main", "ls /layers | wc -l; cat /top", "tall"),
                secured("stranger", runAsUser=1234)]),
            lab.pod("strict", containers=[secured("main", "", "tall", runAsGroup=7)],
                    securityContext={**groups, "runAsGroup": 8,
                                     "supplementalGroupsPolicy": "Strict"}),
            lab.pod("slip", main={"resources": {"limits": {"memory": "100m"}}}),
            lab.pod("root", securityContext={"runAsNonRoot": True}),
            lab.pod("refused", restartPolicy="Never", containers=[
                secured("piped", image="piped"), secured("lost", seccompProfile=local("lost.json")),
                secured("armored", appArmorProfile={"type": "RuntimeDefault"})]))

    @classmethod
    def load(cls, name, user, layers):
        """Loads an image of busybox and these layers, in the form of `docker save`."""
        with open(shutil.which("busybox"), "rb") as file:
            layers = [archive(files) for files in [{"bin/sh": file.read()}, *layers]]
        files = {f"{number}.tar": layer for number, layer in enumerate(layers)}
        manifest = [{"Config": "config.json", "RepoTags": [f"{name}:latest"],
                     "Layers": list(files)}]
        config = {"os": "linux", "config": {"User": user},
                  "architecture": cls.get("n1", "nodes")["status"]["nodeInfo"]["architecture"],
                  "rootfs": {"type": "layers", "diff_ids": [
                      "sha256:" + hashlib.sha256(layer).hexdigest() for layer in layers]}}
        with open(f"{lab.SCRATCH}/{name}.tar", "wb") as file:
            file.write(archive({**files, "manifest.json": json.dumps(manifest).encode(),
                                "config.json": json.dumps(config).encode()}))
        cls.cluster.keelson("image", "load", file.name)

    def test_capabilities(self):
        hosts = int(fields(read("/proc/self/status"))["CapEff"], 16)
        for name, held in ("usual", DOCKERS_CAPABILITIES), ("few", 1 << 12), ("privileged", hosts):
            self.expect("walls", name, CapEff=f"{held:016x}", CapBnd=f"{held:016x}",
                        CapInh="0" * 16, NoNewPrivs="1" if name == "few" else "0")
        self.expect("walls", "local", CapEff="0" * 16)

    def test_only_a_privileged_container_sees_the_hosts_devices_and_all_of_proc(self):
        usual, privileged = self.report("walls", "usual"), self.report("walls", "privileged")
        self.assertIn("kmsg", set(privileged["devices"].split()) - set(usual["devices"].split()))
        self.assertLess({"/proc/sys", "/proc/timer_list"}, set(usual["masks"].split()))
        self.assertEqual(privileged["masks"], "")

    def test_seccomp(self):
        self.expect("walls", "usual", Seccomp="2")
        self.expect("walls", "unconfined", Seccomp="0", answer="")
        self.assertRegex(self.report("walls", "default")["answer"], "personality.*not implemented")
        self.assertRegex(self.report("walls", "local")["answer"], "No space left on device")

    def test_a_read_only_root_keeps_the_images_volumes_writable(self):
        self.expect("walls", "sealed", Uid="999 999 999 999", place="/home /data",
                    answer="touch: /tmp/b: Read-only file system")

    def test_users_and_groups_come_from_the_image_unless_the_pod_names_them(self):
        self.expect("merge", "main", Uid="1000 1000 1000 1000", Gid="1001 1001 1001 1001",
                    Groups="50 1001 2000 4000", place="/ann /")
        self.expect("merge", "stranger", Uid="1234 1234 1234 1234", Groups="0 2000 4000")
        self.expect("strict", "main", Gid="7 7 7 7", Groups="7 2000 4000")

    def test_127_layers_lie_in_their_order(self):
        self.expect("merge", "main", answer="125 124")

    def test_a_container_that_cannot_be_confined_does_not_run(self):
        self.expect_refusal("slip", "limits.memory is too low")
        self.expect_refusal("root", "container has runAsNonRoot and image will run as root")
        self.expect_refusal("refused", "/etc/passwd in the image must be a regular file", "piped")
        self.expect_refusal("refused", "seccomp/lost.json: No such file", "lost")
        # confined_node.py covers hosts that have AppArmor.
        if os.path.exists(flag := "/sys/module/apparmor/parameters/enabled") and read(flag) == "Y\n":
            return
        self.expect_refusal("refused", "securityContext.appArmorProfile", "armored")
        self.assertEqual(lab.status(self.get("refused"), "armored")["state"]["waiting"]["reason"],
                         "CreateContainerConfigError")


def amounts(cpu, mebibytes):
    return {"cpu": cpu, "memory": f"{mebibytes}Mi"}


def guaranteed(cpu, mebibytes):
    return {"resources": dict.fromkeys(["requests", "limits"], amounts(cpu, mebibytes))}


class Resources(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        burstable = {"requests": amounts("100m", 32), "limits": amounts("500m", 64)}
        fill = "dd if=/dev/zero of=/dev/shm/fill bs=1M count=40; exec sleep 3600"
        cls.create(
            lab.pod("best-effort"),
            # Every control group of version 1 has a file named "tasks".
            lab.pod("burstable", containers=[
                lab.container(name, resources=burstable) for name in ("main", "tasks")]),
            lab.pod("guaranteed", main=guaranteed("250m", 64)),
            lab.pod("restarting", main={**guaranteed("500m", 64), "resizePolicy": [
                {"resourceName": "cpu", "restartPolicy": "RestartContainer"}]}),
            lab.pod("on-host", main=guaranteed("250m", 64), runtimeClassName="process"),
            lab.pod("full", fill, main=guaranteed("250m", 64)),
            lab.pod("greedy", "exec dd if=/dev/zero of=/dev/null bs=100M count=1",
                    main={"resources": {"limits": {"memory": "32Mi"}}}, restartPolicy="Never"))

    def file(self, pod, group, name):
        home = f"/sys/fs/cgroup/{'' if IS_V2 else name.split('.')[0]}/keelson"
        uid = self.get(pod)["metadata"]["uid"]
        [folder] = [folder for folder in os.listdir(home) if uid in folder]
        if group:
            [group] = [each for each in os.listdir(f"{home}/{folder}") if each.startswith(f"{group}-")]
        return f"{home}/{folder}/{group}/{name}"

    def first_process(self, pod):
        folder = os.path.dirname(self.file(pod, "container-main", "cpu.stat"))
        return int(read(f"{folder}/cgroup.procs"))

    def expect(self, pod, group, shares, weight, quota=None, mebibytes=None):
        memory = mebibytes and mebibytes << 20
        most = memory or 2**63 - os.sysconf("SC_PAGESIZE")
        expected = {"cpu.weight": weight, "cpu.max": f"{quota or 'max'} 100000",
                    "memory.max": memory or "max", "memory.swap.max": 0} if IS_V2 else {
                    "cpu.shares": shares, "cpu.cfs_quota_us": quota or -1,
                    "cpu.cfs_period_us": 100000,
                    "memory.limit_in_bytes": most, "memory.memsw.limit_in_bytes": most}
        self.assertEqual({name: read(self.file(pod, group, name)) for name in expected},
                         {name: f"{value}\n" for name, value in expected.items()})

    def resize(self, pod, wanted):
        self.patch(f"{pod}/resize", {"spec": {"containers": [{"name": "main", **wanted}]}})

    def test_a_pods_group_holds_the_sum_of_its_containers(self):
        self.wait("burstable")
        self.expect("burstable", "container-tasks", 102, 4, 50000, 64)
        self.expect("burstable", "", 204, 8, 100000, 128)
        self.wait("best-effort")
        self.expect("best-effort", "", 2, 1)

    def test_a_process_of_the_host_has_its_limits_in_the_same_home(self):
        self.wait("on-host")
        names = ["cpu.max", "memory.max"] if IS_V2 else [
            "cpu.cfs_quota_us", "memory.limit_in_bytes"]
        self.assertEqual([int(read(self.file("on-host", "", name)).split()[0]) for name in names],
                         [25000, 64 << 20])

    def test_the_quality_of_service_decides_who_is_killed_first(self):
        for name, quality, scores in [("best-effort", "BestEffort", [1000]),
                                      ("burstable", "Burstable", range(900, 1000)),
                                      ("guaranteed", "Guaranteed", range(-997, 900))]:
            self.assertEqual(self.wait(name)["status"]["qosClass"], quality)
            self.assertIn(int(read(f"/proc/{self.first_process(name)}/oom_score_adj")), scores)

    def test_a_container_over_its_memory_is_killed(self):
        ended = lab.status(self.wait("greedy", lab.phase("Failed")))["state"]["terminated"]
        self.assertEqual((ended["reason"], ended["exitCode"]), ("OOMKilled", 137))

    def test_a_container_grows_and_shrinks_in_place(self):
        self.wait("guaranteed")
        process = self.first_process("guaranteed")
        for cpu, values in ("500m", (512, 20, 50000, 128)), ("125m", (128, 5, 12500, 48)):
            self.resize("guaranteed", wanted := guaranteed(cpu, values[-1]))
            self.wait("guaranteed", lambda pod: lab.status(pod)["resources"] == wanted["resources"])
            for group in "", "container-main":
                self.expect("guaranteed", group, *values)
        self.assertEqual(self.first_process("guaranteed"), process)

    def test_a_container_can_ask_to_be_restarted_for_a_resize(self):
        self.wait("restarting")
        self.resize("restarting", guaranteed("250m", 64))
        pod = self.wait("restarting",
                        lambda pod: lab.ready(pod) and lab.status(pod)["restartCount"])
        self.assertEqual(lab.status(pod)["restartCount"], 1)
        for group in "", "container-main":
            self.expect("restarting", group, 256, 10, 25000, 64)

    def test_a_limit_is_not_lowered_below_what_is_in_use(self):
        self.wait_log("full", "records out")
        self.resize("full", guaranteed("250m", 24))
        self.wait("full", lambda pod: "below current usage" in json.dumps(pod["status"]["conditions"]))
        self.expect("full", "container-main", 256, 10, 25000, 64)
        self.assertEqual(lab.status(self.wait("full"))["restartCount"], 0)
