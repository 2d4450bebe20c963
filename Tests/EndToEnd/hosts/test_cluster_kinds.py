"""What the clusters of `store up`, `up` and `init` have in common."""

import json
import subprocess

import lab
import machines
import shop
from machines import Machine

SIDECARS = "for name in controller-manager scheduler agent proxy dns; do keelson $name > /$name.log 2>&1 & done"


class Case(machines.Case):
    def machine(self, number: int) -> Machine:
        return self.enterContext(Machine(f"h{number}", number))

    def curl(self, host: Machine, address: str) -> str:
        return lab.run("nsenter", f"--target={host.pid}", "--net", "curl", "-sm1", address, check=False).stdout


class ThreeStoreHosts(Case):
    def setUp(self):
        self.hosts = [self.machine(number) for number in (1, 2, 3)]
        self.hosts[0].run("keelson init --roles store")
        for host in self.hosts[1:]:
            host.join(self.hosts[0], "store")

    @lab.slow(40)
    def test_sidecars_without_flags_serve_a_deployment_across_hosts(self):
        first, _, last = self.hosts
        for host in self.hosts:
            host.run(SIDECARS)
        self.await_ready(first, self.hosts)
        self.assertEqual(first.kubectl("get", "nodes", "-ojsonpath={..addresses[?(@.type=='InternalIP')].address}").split(),
                         [host.address for host in self.hosts])
        pod = lab.pod("web", shop.BACK, nodeSelector={"kubernetes.io/hostname": "h2"}, restartPolicy="Always")
        labels = {"app": "web"}
        first.run("keelson apply -f -", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": [
            {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": {
                "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod["spec"]}}},
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
             "spec": {"clusterIP": "10.96.0.80", "selector": labels, "ports": [{"port": 80}]}},
            lab.pod("client", nodeName="h3", terminationGracePeriodSeconds=0)]}))
        for host in self.hosts:
            lab.until(lambda host=host: self.curl(host, "10.96.0.80") == "ok", lambda host=host: host.run("tail /*.log"))
        lab.until(lambda: first.kubectl("exec", "client", "--", "sh", "-c", machines.FIND + "timeout 2 wget -qO- $(find web)",
                                        check=False) == "ok", lambda: last.run("tail /*.log"))
        self.assertRegex(last.run("keelson status"), "agent h3 .* running")
        self.assertRegex(first.run("keelson hosts retire h2 --yes"), "pods +evicted")
        self.assertEqual(first.kubectl("get", "nodes", "-oname").split(), ["node/h1", "node/h3"])
        self.assertNotIn("h2", first.kubectl("get", "pods", "-ojsonpath={..nodeName}"))
        last.run("keelson down")
        self.assertEqual([line for line in last.traces() if "table ip keelson" in line or "/pods/" in line], [])
        self.assertEqual(last.run("grep -laE 'keelson.(agen[t]|prox[y]|dn[s])' /proc/[0-9]*/cmdline || true"), "")

    @lab.slow(60)
    def test_the_first_host_is_replaced_and_a_remote_reconciler_follows_the_members(self):
        first, second, third = self.hosts
        client = self.machine(9)
        first.run("keelson certs issue upper --desired /desired/ --actual /actual/ --out /upper")
        client.run("tar -xC /", input=first.run("tar -cC / upper", text=False), text=False)
        client.run("KEELSON_DIR=/upper keelson reconcile --desired /desired/ --actual /actual/ -- tr a-z A-Z > /log 2>&1 &")

        def reconciles(host: Machine, word: str) -> None:
            host.run(f"keelson store put /desired/a {word}")
            lab.until(lambda: word.upper() in host.run("keelson store get /actual/a"), lambda: client.run("cat /log"))

        reconciles(first, "before")
        first.power_off()
        lab.until(lambda: lab.run(*second.command("keelson hosts remove h1"), check=False).returncode == 0, second.logs)
        survivor = second
        for number, old in enumerate([None, second, third], 4):
            new = self.machine(number)
            new.join(survivor, "store")
            reconciles(new, f"joined{number}")
            if old:
                new.run(f"keelson hosts retire {old.name} --yes")
            survivor = new
        reconciles(survivor, "after")
        self.assertIn("Saved", survivor.run("keelson backups run"))


class SingleHost(Case):
    @lab.slow(15)
    def test_a_standalone_store_has_settings_and_scheduled_backups(self):
        host = self.machine(1)
        host.run("keelson store up; keelson store put a b; keelson backups run")
        self.assertEqual(host.run("keelson store get '' --prefix --keys-only").split(), ["a"])
        self.assertRegex(host.run("keelson status"), "scheduled-localhost-|backup")
        self.assertIn("requires a control plane", host.fails("keelson backups config --volumes"))
        host.run("keelson settings set --quota-backend-bytes 104857600")
        self.assertIn("104857600", host.run("keelson settings"))
        self.assertIn("104857600", host.run(f"cat /proc/{host.pid_of('s1')}/cmdline"))

    @lab.slow(25)
    def test_a_service_range_avoids_the_network_of_the_host(self):
        host = self.machine(1)
        host.run("ip address add 10.0.0.5/8 dev eth0")
        ranges = "--members 1 --cluster-cidr 172.20.0.0/16 --node-cidr 172.22.0.0/24"
        self.assertIn("--service-cidr", host.fails(f"keelson up {ranges}"))
        self.assertIn("a test pod reached another pod, DNS and the API", host.run(f"keelson up {ranges} --service-cidr 172.21.0.0/16"))
        self.assertEqual(host.kubectl("get", "service/kubernetes", "-ojsonpath={.spec.clusterIP}"), "172.21.0.1")
        host.run("keelson addon enable registry; keelson image pull busybox; keelson image push busybox app:1")
        shop.apply(host, lab.pod("web", shop.BACK, image="registry.keelson-registry.svc/app:1", metadata={"labels": {"app": "web"}}))
        host.kubectl("expose", "pod/web", "--port=80")
        address = host.kubectl("get", "service/web", "-ojsonpath={.spec.clusterIP}")
        self.assertTrue(address.startswith("172.21."), address)
        lab.until(lambda: self.curl(host, address) == "ok", host.logs)
        self.assertIn("cannot be changed", host.fails("keelson up --service-cidr 172.23.0.0/16"))

    @lab.slow(20)
    def test_the_sidecars_of_a_store_avoid_the_network_of_the_host(self):
        host = self.machine(1)
        host.run("ip address add 10.0.0.5/8 dev eth0")
        ranges = "--members 1 --cluster-cidr 172.20.0.0/16 --node-cidr 172.22.0.0/24"
        self.assertIn("--service-cidr", host.fails(f"keelson store up {ranges}"))
        for _ in range(2):
            host.run(f"keelson store up {ranges} --service-cidr 172.21.0.0/16")
        host.run(SIDECARS)
        host.run("keelson apply -f -", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": [
            lab.pod("web", shop.BACK, metadata={"labels": {"app": "web"}}),
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
             "spec": {"clusterIP": "172.21.0.80", "selector": {"app": "web"}, "ports": [{"port": 80}]}}]}))
        lab.until(lambda: self.curl(host, "172.21.0.80") == "ok", lambda: host.run("tail /*.log"))
        host.run(f"keelson store up {ranges} --service-cidr 172.21.0.0/16")
        self.assertIn("store down", host.fails("keelson store up --cluster-cidr 172.24.0.0/16"))
        host.run("keelson store down")
        for command in "store up", "up":
            self.assertIn("cannot be changed", host.fails(f"keelson {command} --service-cidr 172.23.0.0/16"))

    @lab.slow(10)
    def test_the_foreground_process_stops_the_cluster_on_a_signal(self):
        host = self.machine(1)
        command = host.command("echo $$ > /pid; exec keelson up --members 1 --foreground")
        with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as process:
            self.assertTrue(any("Running in the foreground" in line for line in process.stderr))
            self.assertTrue(host.is_sound())
            host.run("kill $(cat /pid)")
            self.assertEqual(process.wait(lab.DEADLINE_SECONDS), 0)
        self.assertNotIn("keelson", host.traces())

    @lab.slow(15)
    def test_a_component_restarts_on_a_full_disk(self):
        host = self.machine(1)
        host.run("mount -t tmpfs -o size=900m disk /var/lib/keelson; keelson up --members 1 --nodes 0")
        host.run("cat /dev/zero > /var/lib/keelson/fill || true")

        def pid() -> str:
            return host.run("grep -la 'keelson.apiserve[r]' /proc/[0-9]*/cmdline | cut -d/ -f3").strip()

        old = pid()
        host.run(f"kill -9 {old}")
        lab.until(lambda: pid() not in ("", old), lambda: host.run("tail /var/lib/keelson/logs/*.log"))
        lab.until(lambda: "ready" in host.run("keelson status | grep apiserver-1 || true"), lambda: host.run("keelson status || true"))
