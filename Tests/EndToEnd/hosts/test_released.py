"""The directories that the releases 6325264e and 3922476e wrote: see Fixtures/released/README.md."""

import base64
import json
import lzma
from pathlib import Path

import lab
import machines

DIRECTORY = "/var/lib/keelson"


class Machine(machines.Machine):
    """A machine whose clients run in its network, because the servers of `keelson up` listen on loopback."""

    def client(self, *command, **options):
        return lab.run("nsenter", f"--target={self.pid}", "--net", *command, **options).stdout

    def kubectl(self, *words, **options):
        return self.client(lab.KUBECTLS[max(lab.KUBECTLS)], f"--kubeconfig={self.disk}/kubeconfig", *words, **options)


class Released(machines.Case):
    def unpack(self, archive, name, number):
        host = self.enterContext(Machine(name, number))
        content = lzma.decompress((machines.HERE.parents[2] / "Fixtures/released" / archive).read_bytes())
        host.run("tar -x --xattrs --numeric-owner -C /", input=content, text=False)
        return host

    def test_a_cluster_opens_with_its_containers_claims_objects_and_add_ons(self):
        self.check_cluster("cluster-2.tar.xz", keeps_files=False)

    @lab.slow(30)
    def test_a_cluster_of_the_last_release_opens_with_the_files_of_its_containers(self):
        self.check_cluster("cluster-3.tar.xz", keeps_files=True)

    def check_cluster(self, archive, keeps_files):
        host = self.unpack(archive, "first", 1)
        busybox = Path(lab.need("busybox", "busybox-static")).read_bytes()
        host.run("cat > /bin/busybox; chmod 755 /bin/busybox", input=busybox, text=False)
        host.run("keelson up")
        recorded = {key for key in host.run("cat /sample/keys").split() if "/events/" not in key}
        self.assertGreater(len(recorded), 100)
        self.assertEqual(recorded - set(host.run("keelson store get /registry/ --prefix --keys-only").split()), set())
        self.assertEqual(json.loads(host.kubectl("get", "widget/first", "-ojson"))["spec"],
                         {"colour": "blue", "sizes": [1, 2]})
        self.assertEqual(base64.b64decode(host.kubectl("get", "secret/password", "-ojsonpath={.data.word}")), b"sesame")
        self.check_project(host, keeps_files)
        self.check_add_ons(host)
        lab.until(host.is_sound, host.logs)

    def check_project(self, host, keeps_files):
        def files(script="cat /greeting /rows/file /anonymous/file"):
            return host.kubectl("exec", "-n", "my-shop", "deploy/my-db", "--", "/bin/sh", "-c", script, check=False)

        def compose(arguments):
            return host.run(f"cd /sample/my_shop; keelson compose {arguments} 2>&1")

        self.assertEqual(lab.until(files, host.logs), "from the image\nnamed\nanonymous\n")
        lab.until(lambda: "running" in compose("ps"), "the container's status")
        pod = compose("ps -q")
        output = compose("up -d")
        if keeps_files:
            self.assertEqual(files("cat /file"), "container\n")
        else:
            self.assertIn("the data in /cache exists only in the running container", output)
        self.assertEqual(compose("ps -q"), pod)
        compose("up -d --force-recreate --volume-size 16Mi")
        self.assertEqual(files(), "from the image\nnamed\nanonymous\n")
        self.assertIn("removed Namespace my-shop", compose("down -v"))

    def check_add_ons(self, host):
        def get(arguments):
            return json.loads(lab.until(lambda: host.client("curl", "-sf", *arguments.split(), check=False), host.logs))

        in_block, in_log = map(float, host.run("cat /sample/scrape-times").split())
        for time in in_block, in_log:
            response = get(f"127.0.0.1:9090/api/v1/query -d query=timestamp(kube_node_info) -d time={time + 0.5}")
            self.assertEqual([float(series["value"][1]) for series in response["data"]["result"]], [time])
        token = host.kubectl("-n", "marathon", "create", "token", "operator").strip()
        apps = get(f"--cacert {host.disk}/addons/marathon/ca.crt -u :{token} https://127.0.0.1:8443/v2/apps")["apps"]
        self.assertEqual([(app["id"], app["cmd"]) for app in apps], [("/shop/clock", "date")])
        host.run("keelson addon enable registry; keelson addon list")
        host.run("keelson image rm sample:1; keelson image pull registry.keelson-registry.svc/sample:1")

    def test_two_hosts_open_with_their_member_list_encrypted_store_and_backup(self):
        def start():
            second.run("keelson up --no-wait")
            for host in first, second:
                host.run("keelson up")
            return [host.run("keelson store get greeting --print-value-only").strip() for host in (first, second)]

        first = self.unpack("first-host-2.tar.xz", "first", 1)
        second = self.unpack("second-host-2.tar.xz", "second", 2)
        # Only the first member is encrypted.
        first.fails(f"grep -r greeting {DIRECTORY}/store")
        second.run(f"grep -r greeting {DIRECTORY}/store")
        self.assertEqual(start(), ["after", "after"])
        members = json.loads(first.run("keelson store member list -w json"))["members"]
        self.assertEqual(sorted(member["name"] for member in members), ["first-store", "second-store"])
        self.await_ready(first, [second])
        second.run("keelson certs renew")
        backup = first.run("cat /sample/backup.db", text=False)
        for host, flags in (first, f"--encryption-key-file {DIRECTORY}/pki/store-encryption.key"), (second, ""):
            host.run("cat > /backup.db; keelson down; keelson store snapshot restore /backup.db --in-place"
                     f" --data-dir {DIRECTORY}/store/{host.name}-store {flags}", input=backup, text=False)
        self.assertEqual(start(), ["before", "before"])
