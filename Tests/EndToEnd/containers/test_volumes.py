"""Volumes, and configuration by files and variables, on real containers."""

import http.client
import json
import os
import socket
import ssl
import tempfile
from pathlib import Path

import lab

ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
STAY = "; exec sleep 3600"


def api_object(kind, name, **fields):
    return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **fields}


def pod(name, script, volumes=None, mounts=None, main=None, **spec):
    """Returns a pod that runs once. Without `mounts`, the volume `v` is mounted at `/v`."""
    volumes = volumes or {}
    main = {"volumeMounts": mounts or [mount(each) for each in volumes], **(main or {})}
    spec = {"restartPolicy": "Never", "terminationGracePeriodSeconds": 0, **spec}
    listed = [{"name": each, **source} for each, source in volumes.items()]
    return lab.pod(name, script, main=main, volumes=listed, **spec)


def mount(name, path=None, **fields):
    return {"name": name, "mountPath": path or f"/{name}", **fields}


def host(path, kind=""):
    return {"hostPath": {"path": str(path), "type": kind}}


def variables(**values):
    return [{"name": name, "valueFrom" if isinstance(value, dict) else "value": value}
            for name, value in values.items()]


def field(path):
    return {"fieldRef": {"fieldPath": path}}


def awaiting(condition):
    return f"until {condition}; do sleep 0.1; done"


class Case(lab.Case):
    def setUp(self):
        self.host = Path(tempfile.mkdtemp(dir=lab.SCRATCH))

    def assert_prints(self, name, words):
        self.wait(name, lab.phase("Succeeded", "Failed"))
        self.assertEqual(self.logs(name, container="main").split(), words.split())

    def wait_held(self, name, text):
        """Waits until the container's state gives this as the reason why it does not run."""
        self.wait(name, lambda found: any(
            text in state.get("message", "")
            for state in lab.status(found).get("state", {}).values()))

    def remove(self, name):
        folder = self.pod_folder(name)
        self.delete(name)
        lab.until(lambda: not os.path.exists(folder), f"the removal of {folder}")


class Storage(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # The disk is measured only now and then, so these begin before the other tests.
        limited = {"v": {"emptyDir": {"sizeLimit": "1Mi"}}}
        main = {"resources": {"limits": {"ephemeral-storage": "1Mi"}}}
        write = "head -c {} /dev/zero >{}".format
        cls.create(
            pod("within", write(700_000, "/v/a") + "; ln /v/a /v/b" + STAY, limited, main=main),
            pod("volume", write(2_000_000, "/v/a") + STAY, limited),
            pod("root", write(600_000, "/a") + "; cat /a >/etc/hosts" + STAY, main=main))

    def test_empty_folders_are_shared_survive_a_restart_and_go_with_the_pod(self):
        mounts = [mount("disk"), mount("memory")]
        # The last name is no UTF-8, which must not keep the folder from being removed.
        writer = ("echo run | tee -a /disk/runs /memory/runs /disk/$(printf '\\377');"
                  "[ $(wc -l </disk/runs) = 2 ]")
        reader = awaiting("[ $(cat /*/runs 2>/dev/null | wc -l) = 4 ]") + (
            "; stat -c %a /disk; stat -fc %T /memory;"
            "head -c 2000000 /dev/zero >/memory/big 2>/dev/null || echo full")
        self.create(pod(
            "shared", None,
            {"disk": {"emptyDir": {}},
             "memory": {"emptyDir": {"medium": "Memory", "sizeLimit": "1Mi"}}},
            containers=[lab.container("main", reader, volumeMounts=mounts),
                        lab.container("writer", writer, volumeMounts=mounts)],
            restartPolicy="OnFailure"))
        self.assert_prints("shared", "777 tmpfs full")
        self.remove("shared")

    def test_host_paths_are_checked_made_and_kept(self):
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(f"{self.host}/socket")
        self.create(
            pod("wrong", "true", {"v": host(self.host, "File")}),
            pod("paths",
                "echo kept >/v/file; stat -c '%F %a' /new /file; stat -c %F /socket /null", {
                "v": host(self.host, "Directory"),
                "new": host(self.host / "a/b", "DirectoryOrCreate"),
                "file": host(self.host / "file", "FileOrCreate"),
                "socket": host(self.host / "socket", "Socket"),
                "null": host("/dev/null", "CharDevice")}))
        self.wait_held("wrong", f"hostPath type check failed: {self.host} is not a file")
        self.assert_prints("paths", "directory 755 regular file 644 socket character special file")
        self.remove("paths")
        self.assertEqual((self.host / "file").read_text(), "kept\n")

    def test_a_subpath_follows_links_only_within_its_volume(self):
        volume = self.host / "volume"
        (volume / "real").mkdir(parents=True)
        for name, target in {"inside": "real", "above": "..", "absolute": self.host,
                             "absolute-inside": volume / "real"}.items():
            (volume / name).symlink_to(target)
            self.create(pod(name, "echo kept | tee /v/file", {"v": host(volume)},
                            [mount("v", subPath=f"{name}/new")]))
        for name in ("above", "absolute"):
            self.wait_held(name, "a symbolic link points outside the volume")
        for name in ("inside", "absolute-inside"):
            self.assert_prints(name, "kept")
            self.remove(name)
        self.assertEqual(os.listdir(self.host), ["volume"])
        self.assertEqual((volume / "real/new/file").read_text(), "kept\n")

    def test_mounts_below_a_volume_propagate_and_are_read_only_as_asked(self):
        def mount_memory(path):
            lab.run("mount", "--mkdir", "-t", "tmpfs", "tmpfs", str(path))
        mount_memory(self.host)
        self.addCleanup(lab.run, "umount", "--lazy", str(self.host))
        lab.run("mount", "--make-private", str(self.host))
        follows = mount("v", "/follows", mountPropagation="HostToContainer")
        self.create(pod("private", "true", {"v": host(self.host)}, [follows]))
        self.wait_held("private", "to be on a shared mount")

        lab.run("mount", "--make-shared", str(self.host))
        mount_memory(self.host / "early")
        script = (
            "for each in ro ro/early rro/early; do touch /$each/x 2>/dev/null && echo $each; done;"
            "mkdir /both/own; mount -t tmpfs tmpfs /both/own; echo mounted;"
            + awaiting("[ -e /follows/late/file ]") + "; ls /ro/late")
        mounts = [follows, mount("v", "/ro", readOnly=True),
                  mount("v", "/rro", readOnly=True, recursiveReadOnly="Enabled"),
                  mount("v", "/both", mountPropagation="Bidirectional")]
        self.create(pod("mounts", script, {"v": host(self.host)}, mounts,
                        {"securityContext": {"privileged": True}}))
        self.wait_log("mounts", "mounted")
        mount_memory(self.host / "late")
        (self.host / "late/file").touch()
        self.assert_prints("mounts", "ro/early mounted")
        self.remove("mounts")
        self.assertTrue(all((self.host / name).is_mount() for name in ("early", "late", "own")))

    def test_a_mount_passes_between_containers_through_an_empty_folder(self):
        self.create(pod("passes", None, {"v": {"emptyDir": {}}}, containers=[
            lab.container("main", awaiting("[ -e /v/m/file ]") + "; stat -fc %T /v/m",
                          volumeMounts=[mount("v", mountPropagation="HostToContainer")]),
            lab.container("mounter", "mkdir /v/m && mount -t tmpfs tmpfs /v/m && touch /v/m/file",
                          volumeMounts=[mount("v", mountPropagation="Bidirectional")],
                          securityContext={"privileged": True})]))
        self.assert_prints("passes", "tmpfs")

    def test_files_belong_to_the_pods_group_also_in_a_user_namespace(self):
        self.create(api_object("Secret", "key", stringData={"key": "read"}))
        script = ("touch /v/x /sub/x; stat -Lc %u:%g:%a /v /v/x /sub/x /s/key"
                  f" {ACCOUNT}/token; cat /s/key")
        volumes = {"v": {"emptyDir": {}},
                   "s": {"secret": {"secretName": "key", "defaultMode": 0o400}}}
        mounts = [mount("v"), mount("s"), mount("v", "/sub", subPath="a/b")]
        names = {"host-users": True, "own-users": False}
        self.create(*(pod(name, script, volumes, mounts, hostUsers=shares,
                          securityContext={"runAsUser": 7, "runAsGroup": 8, "fsGroup": 9})
                      for name, shares in names.items()))
        for name in names:
            self.assert_prints(name, "0:9:2777 7:9:644 7:9:644 0:9:440 7:9:640 read")

    def test_a_claim_is_mounted_once_it_is_bound(self):
        (self.host / "old").touch(0o600)
        size, modes = {"storage": "1Gi"}, ["ReadWriteOnce"]
        self.create(
            api_object("PersistentVolumeClaim", "data", spec={
                "accessModes": modes, "resources": {"requests": size}, "volumeName": "disk"}),
            pod("claims", "echo new >/v/old; stat -c %g:%a /v/old",
                {"v": {"persistentVolumeClaim": {"claimName": "data"}}},
                securityContext={"runAsUser": 7, "fsGroup": 9}))
        self.wait("claims", lambda found: "unbound immediate" in str(found["status"]))
        term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
        self.create(api_object("PersistentVolume", "disk", spec={
            "accessModes": modes, "capacity": size, "local": {"path": str(self.host)},
            "claimRef": {"namespace": self.namespace, "name": "data"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}))
        self.assert_prints("claims", "9:660")
        self.remove("claims")
        self.assertEqual((self.host / "old").read_text(), "new\n")

    def test_another_kind_is_refused_by_name(self):
        self.create(pod("driver", "true", {"v": {"flexVolume": {"driver": "disks.example"}}}))
        self.wait_held("driver", "spec.volumes[0].flexVolume")

    def test_a_volume_that_no_container_mounts_is_ignored(self):
        volumes = {"v": {"emptyDir": {}}, "unused": {"nfs": {"server": "nfs.test", "path": "/"}}}
        self.create(pod("unused", "echo started", volumes, [mount("v")]))
        self.assert_prints("unused", "started")

    def test_using_more_than_a_limit_evicts(self):
        for name, text in {"volume": 'Usage of EmptyDir volume "v" exceeds the limit "1Mi"',
                           "root": "exceeds the total limit of containers 1Mi"}.items():
            status = self.wait(name, lab.phase("Failed"))["status"]
            self.assertEqual(status["reason"], "Evicted")
            self.assertIn(text, status["message"])
        self.assertTrue(lab.ready(self.get("within")))


class Configuration(Case):
    def test_values_arrive_as_variables_and_as_files(self):
        name = {"path": "name", **field("metadata.name")}
        volumes = {
            "map": {"configMap": {"name": "values"}},
            "secret": {"secret": {"secretName": "values"}},
            "all": {"projected": {"sources": [
                {"configMap": {"name": "values",
                               "items": [{"key": "a", "path": "x/y", "mode": 0o500}]}},
                {"secret": {"name": "absent", "optional": True}},
                {"downwardAPI": {"items": [name]}}]}}}
        mounts = [mount("secret", "/map/secret"), mount("map"), mount("all")]
        script = ("echo $MAP_a $KEY ${MAP_raw-unset}; od -An -tx1 /map/raw; "
                  "stat -Lc %a /map/a /all/x/y;"
                  "grep -h . /map/a /map/secret/key /all/x/y /all/name; stat -fc %T /map/secret;"
                  "touch /map/new 2>/dev/null || echo read-only")
        self.create(
            api_object("ConfigMap", "values", data={"a": "one"}, binaryData={"raw": "/wE="}),
            pod("values", script, volumes, mounts, {
                "envFrom": [{"prefix": "MAP_", "configMapRef": {"name": "values"}}],
                "env": variables(KEY={"secretKeyRef": {"name": "values", "key": "key"}})}))
        self.wait_held("values", 'secret "values" not found')
        self.create(api_object("Secret", "values", stringData={"key": "two"}))
        self.assert_prints("values",
                           "one two unset ff 01 644 500 one two one values tmpfs read-only")

        def grants():
            return self.cluster.keelson("store", "get", "/nodes/", "--prefix", "--keys-only").stdout
        grant = f"/grants/registry/secrets/{self.namespace}/values"
        self.assertIn(grant, grants())
        self.delete("values")
        lab.until(lambda: grant not in grants(), "the grant to be taken back")

    def test_files_change_together_within_ten_seconds(self):
        volumes = {"v": {"configMap": {"name": "pair"}}, "gone": {"configMap": {"name": "gone"}},
                   "own": {"downwardAPI": {"items": [{"path": "labels",
                                                      **field("metadata.labels")}]}}}
        mounts = [*map(mount, volumes), mount("v", "/pinned", subPath="a")]
        script = ("exec 3</v/a; cd /v; readlink a; old=$(readlink ..data); echo open;"
                  + awaiting('[ "$(readlink ..data)" != $old ]') + "; grep -h . a b - /pinned <&3;"
                  + awaiting("[ -s /own/labels ]") + "; ls; grep -h . /own/labels /gone/a")
        self.create(api_object("ConfigMap", "pair", data={"a": "old", "b": "old", "c": "old"}),
                    api_object("ConfigMap", "gone", data={"a": "stays"}),
                    pod("changes", script, volumes, mounts))
        self.wait_log("changes", "open")
        self.delete("gone", "configmaps")
        self.patch("pair", {"data": {"a": "new", "b": "new", "c": None}}, "configmaps")
        lab.until(lambda: "new" in self.logs("changes"), "the new files", seconds=10)
        self.patch("changes", {"metadata": {"labels": {"k": "v"}}})
        self.assert_prints("changes", '..data/a open new new old old a b k="v" stays')

    def test_a_restart_renews_a_subpath_and_mounts_within_a_volume_outlast_its_change(self):
        mounts = [mount("v"), mount("v", "/v/pinned", subPath="a")]
        script = ("cat /v/pinned;" + awaiting("grep -q new /v/a")
                  + "; cat /v/pinned; cmp -s /v/a /v/pinned")
        self.create(api_object("ConfigMap", "renewed", data={"a": "old\n"}),
                    pod("renewed", script, {"v": {"configMap": {"name": "renewed"}}}, mounts,
                        restartPolicy="OnFailure"))
        self.wait_log("renewed", "old")
        self.patch("renewed", {"data": {"a": "new\n"}}, "configmaps")
        self.assert_prints("renewed", "new new")
        self.assertEqual(self.logs("renewed", previous="true"), "old\nold\n")

    def test_a_deployment_that_asks_for_it_restarts_with_new_variables(self):
        template = lab.pod("", "echo $COLOUR" + STAY, terminationGracePeriodSeconds=0,
                           main={"envFrom": [{"configMapRef": {"name": "paint"}}]})
        labels = {"app": "paint"}
        self.create(api_object("ConfigMap", "paint", data={"COLOUR": "red"}), {
            "apiVersion": "apps/v1", "kind": "Deployment",
            "metadata": {"name": "paint", "annotations": {"keelson.dev/restart-on-change": "true"}},
            "spec": {"selector": {"matchLabels": labels},
                     "template": {"metadata": {"labels": labels}, "spec": template["spec"]}}})

        def colours():
            names = [each["metadata"]["name"] for each in self.get("")["items"]]
            return [self.ask_log(name, {})[1] for name in names if name.startswith("paint")]
        lab.until(lambda: colours() == ["red\n"], colours)
        self.patch("paint", {"data": {"COLOUR": "blue"}}, "configmaps")
        lab.until(lambda: colours() == ["blue\n"], colours)
        self.assertEqual(len(self.get("", "replicasets")["items"]), 2)

    def test_the_token_is_accepted_and_is_on_no_disk(self):
        # Reversed, since the log is on a disk.
        self.create(pod("token",
                        f"cd {ACCOUNT}; echo $(cat namespace) $(rev token); cat ca.crt" + STAY))
        namespace, token, roots = self.wait_log("token", "END CERTIFICATE").split(maxsplit=2)
        token = token[::-1]
        server = http.client.HTTPSConnection(
            "127.0.0.1", self.cluster.port, context=ssl.create_default_context(cadata=roots))
        self.addCleanup(server.close)
        review = {"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}
        server.request("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews",
                       json.dumps(review),
                       {"Authorization": f"Bearer {token}", "Content-Type": "application/json"})
        user = json.load(server.getresponse())["status"]["userInfo"]
        self.assertEqual(user["username"], f"system:serviceaccount:{namespace}:default")
        self.assertEqual(user["extra"]["authentication.kubernetes.io/pod-name"], ["token"])
        holders = lab.run("grep", "-rlsF", "--exclude-dir=rootfs", "--exclude-dir=images", token,
                          self.cluster.folder, check=False).stdout.split()
        self.assertEqual(lab.run("stat", "-fc", "%T", *holders).stdout, "tmpfs\n", holders)

    def test_services_are_told_as_variables(self):
        service = self.create(api_object("Service", "my-db",
                                         spec={"ports": [{"name": "sql", "port": 5432}]}))
        address = service["spec"]["clusterIP"]
        script = "echo $KUBERNETES_PORT $MY_DB_SERVICE_HOST $MY_DB_SERVICE_PORT_SQL"
        self.create(pod("unlinked", script, enableServiceLinks=False), pod("linked", script))
        self.assert_prints("linked", f"tcp://10.96.0.1:443 {address} 5432")
        self.assert_prints("unlinked", "tcp://10.96.0.1:443")

    def test_the_node_adds_the_variables_of_a_namespace_with_many_services(self):
        for number in range(20):
            service = self.create(api_object("Service", f"many-{number}", spec={"ports": [{"port": 80}]}))
            self.addCleanup(self.delete, f"many-{number}", "services")
        created = self.create(pod("many", "echo $(env | grep -c 'MANY.*_SERVICE_HOST') $MANY_19_PORT $KUBERNETES_PORT"))
        self.assert_prints("many", f"20 tcp://{service['spec']['clusterIP']}:80 tcp://10.96.0.1:443")
        key = f"/nodes/{self.get('many')['spec']['nodeName']}/desired/pods/{created['metadata']['uid']}"
        self.assertNotIn("many-19", self.cluster.keelson("store", "get", key).stdout)

    def test_the_class_process_runs_a_program_of_the_host(self):
        self.create(pod("process", f"ls -d {self.host}", runtimeClassName="process"))
        self.assert_prints("process", str(self.host))


class VariableExpansion(Case):
    """The eight cases that Kubernetes' conformance suite has under this name."""

    def with_subpath(self, name, script, value):
        """Starts a pod that mounts at /sub the part of /v which an annotation names."""
        self.create(pod(
            name, script, {"v": {"emptyDir": {}}},
            [mount("v"), mount("v", "/sub", subPathExpr="$(A)/b")],
            {"env": variables(A=field("metadata.annotations['a']"))},
            metadata={"annotations": {"a": value}}))

    def test_variables_are_composed(self):
        composed = variables(A="1", B="2", C="$(A);$(B);$$(A);$(D)", D="late")
        self.create(pod("composed", "echo $C", main={"env": composed}))
        self.assert_prints("composed", "1;2;$(A);$(D)")

    def test_in_the_command(self):
        self.create(pod("command", None,
                        main={"env": variables(A="1"), "command": ["echo", "$(A)"]}))
        self.assert_prints("command", "1")

    def test_in_the_arguments(self):
        self.create(pod("arguments", None,
                        main={"env": variables(A="1"), "args": ["echo", "$(A)"]}))
        self.assert_prints("arguments", "1")

    def test_in_a_subpath(self):
        self.with_subpath("subpath", "find /v", "a")
        self.assert_prints("subpath", "/v /v/a /v/a/b")

    def test_a_subpath_that_climbs_is_refused(self):
        self.with_subpath("climbs", "true", "..")
        self.wait("climbs", lab.waiting("CreateContainerConfigError"))

    def test_an_absolute_subpath_is_refused(self):
        self.with_subpath("absolute", "true", str(self.host))
        self.wait("absolute", lab.waiting("CreateContainerConfigError"))

    def test_a_failing_subpath_can_be_mended(self):
        self.with_subpath("mended", "ls /v", "")
        self.wait_held("mended", "missing value for A")
        self.patch("mended", {"metadata": {"annotations": {"a": "now"}}})
        self.assert_prints("mended", "now")

    def test_a_subpath_is_written_and_stays_while_its_container_runs(self):
        self.with_subpath("written", "exec sleep 3600", "first")
        self.wait("written")
        self.patch("written", {"metadata": {"annotations": {"a": "second"}}})
        found = self.kubectl("exec", "written", "--", "sh", "-c", "touch /sub/x; find /v -type f")
        self.assertEqual(found.stdout, "/v/first/b/x\n")
