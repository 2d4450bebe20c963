"""A cluster that `init` and `join` make of three control hosts and further nodes."""

import concurrent.futures
import fcntl
import json
import re
import shutil
import socket
import time

import lab
import machines
from machines import Machine
from test_renewal import Load

BALANCER = "10.50.0.200"


class Joined(machines.Case):
    @classmethod
    def setUpClass(cls):
        names = ["c1", "c2", "c3", "n1"] + ["n2", "n3"] * lab.WHOLE
        cls.hosts = [cls.enterClassContext(Machine(name, number)) for number, name in enumerate(names, 1)]
        cls.controls, cls.nodes, cls.first = cls.hosts[:3], cls.hosts[3:], cls.hosts[0]
        said = cls.first.run(f"keelson init --api-address {machines.API_ADDRESS} --ingress all"
                             f" --load-balancer-pool {BALANCER}")
        as_node, as_control = re.findall("keelson join .*", said)
        # The first node has to learn of the later control hosts by itself. Those join at one moment.
        cls.nodes[0].run(as_node)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda host: host.run(as_control if host in cls.controls else as_node),
                          cls.controls[1:] + cls.nodes[1:]))

    def setUp(self):
        self.await_ready(self.first, self.hosts)
        for host in self.hosts:
            lab.until(host.is_sound, host.logs)

    def run_pod(self, name, host, script):
        self.first.kubectl("apply", "-f-", input=json.dumps(lab.pod(
            name, script, nodeName=host.name, metadata={"labels": {"app": name}})))
        self.addCleanup(self.first.kubectl, "delete", "pod", name)
        self.first.kubectl("wait", "--for=condition=Ready", f"pod/{name}")

    def test_pods_of_different_hosts_reach_each_other_by_name_and_every_server_reaches_them(self):
        self.run_pod("web", self.controls[2], "hostname > /tmp/index.html; exec httpd -f -h /tmp")
        self.first.kubectl("expose", "pod/web", "--port=80")
        self.run_pod("asker", self.nodes[0],
                     machines.FIND + "until nc -w1 $(find kubernetes) 443 && timeout 2 wget -qO- $(find web)"
                     "; do sleep 0.2; done; echo done; exec sleep 99")
        for control in self.controls:
            lab.until(lambda: self.first.kubectl(f"--context=keelson-{control.name}", "logs", "asker").endswith(
                "web\ndone\n"), lambda: self.first.kubectl("logs", "asker"))
        self.first.kubectl("create", "ingress", "web", "--default-backend=web:80")
        self.addCleanup(self.first.kubectl, "delete", "ingress", "web")
        for host in self.hosts:
            lab.until(lambda: lab.run("curl", f"http://{host.address}", check=False).stdout == "web\n", host.logs)

    def test_the_loss_of_any_one_host_costs_no_write(self):
        # No loss is worse than that of the host which has the API's address and leads the store.
        holder, = [host for host in self.controls if "holds the API virtual IP" in host.run("keelson status --local")]
        holder.run(f"keelson store move-leader {holder.name}-store")
        self.assertGreater(self.check_loss(holder, self.hosts), 0.5)
        for victim in self.hosts * lab.WHOLE:
            self.check_loss(victim, self.hosts)

    def test_hosts_announce_the_address_of_a_load_balancer(self):
        def is_served():
            with socket.socket() as client:
                client.settimeout(0.05)
                return client.connect_ex((BALANCER, 80)) == 0

        def chosen():
            record = self.first.run(f"keelson store get /network/balancers/{BALANCER} --print-value-only")
            return json.loads(record)["nodes"] if record.strip() else []

        self.first.kubectl("label", "nodes", *(node.name for node in self.nodes),
                           "node.kubernetes.io/exclude-from-external-load-balancers=")
        self.run_pod("balanced", self.nodes[0], "exec httpd -f")
        self.first.kubectl("expose", "pod/balanced", "--port=80", "--type=LoadBalancer")
        self.addCleanup(self.first.kubectl, "delete", "service/balanced")
        lab.until(lambda: len(chosen()) == 3 and is_served(), "three hosts that watch the address")
        # CI has the time for a lost node only on one host: Tests/EndToEnd/network/cluster/test_balancers.py.
        for _ in range(3 * lab.WHOLE):
            victim = next(host for host in self.controls if host.name == chosen()[0])
            victim.run(f"keelson store move-leader {victim.name}-store")
            begun = time.monotonic()
            victim.power_off()
            lab.until(is_served, "another host to take the address")
            lab.measured("balancer-host-loss", time.monotonic() - begun)
            victim.power_on()
            victim.run("keelson up")
            self.setUp()
            lab.until(lambda: victim.name in chosen()[1:], lambda: f"{victim.name} to be a standby in {chosen()}")

    @lab.slow(20)
    def test_an_api_server_goes_on_when_the_host_of_the_member_that_it_asks_vanishes(self):
        holder, = [host for host in self.controls if "holds the API virtual IP" in host.run("keelson status --local")]
        # Its calls move to the next member of its list, and stay there.
        with machines.Writer(holder) as writer:
            holder.run(f"kill -KILL $(cut -d' ' -f1 /var/lib/keelson/run/{holder.name}-store.pid)")
            writer.goes_on()
        lab.until(holder.is_sound, holder.logs)
        self.check_loss(next(host for host in self.controls if host is not holder), self.hosts)

    @lab.slow(20)
    def test_the_address_leaves_a_host_that_is_cut_off_from_the_other_members(self):
        holder, = [host for host in self.controls if "holds the API virtual IP" in host.run("keelson status --local")]
        with machines.Writer(holder) as writer:
            holder.run("nft 'table ip cut { chain in { type filter hook input priority 0; tcp dport 2379-2380 ip saddr != 127.0.0.1 drop"
                       "; tcp sport 2379-2380 ip saddr != 127.0.0.1 drop; }; }'")
            self.addCleanup(holder.run, "nft delete table ip cut")
            writer.goes_on()
        self.assertNotIn(machines.API_ADDRESS, holder.run("ip address"))

    @lab.slow(20)
    def test_the_address_leaves_a_host_whose_api_server_gets_no_new_connections(self):
        holder, = [host for host in self.controls if machines.API_ADDRESS in host.run("ip address")]
        holder.run("nft 'table ip cut { chain in { type filter hook input priority 0"
                   "; tcp dport 6443 tcp flags == syn reject with tcp reset; }; }'")
        self.addCleanup(holder.run, "nft delete table ip cut")
        lab.until(lambda: machines.API_ADDRESS not in holder.run("ip address"), "the address to move")
        with machines.Writer(holder) as writer:
            writer.goes_on()

    @lab.slow(20)
    def test_no_request_fails_while_all_authorities_are_replaced(self):
        self.run_pod("talker", self.nodes[0], "echo hello; exec sleep 3600")
        second = self.controls[1]

        def trusted():
            return {(host.disk / "pki/node-ca.crt").read_text() for host in self.hosts}

        def is_signed_by_first(host):
            signer = re.match(".*?END CERTIFICATE-----", (host.disk / "pki/agent-ca.crt").read_text(), re.S)[0]
            return lab.run("openssl", "verify", "-CAfile", "/dev/stdin", f"{host.disk}/pki/agents/{host.name}.crt",
                           input=signer, check=False).returncode == 0

        before, = trusted()
        with Load(lambda number: second.kubectl("create", "configmap", f"c{number}"),
                  lambda _: self.assertEqual(second.kubectl("logs", "talker"), "hello\n"),
                  lambda _: self.nodes[0].run("keelson store get /nodes/n1/heartbeat")) as load:
            for control in self.controls:
                control.run("keelson certs rotate-ca")
                lab.until(lambda: len(trusted()) == 1 and all(map(is_signed_by_first, self.hosts)), "all hosts")
                load.pass_a_round()
        self.assertEqual(load.failures, [])
        after, = trusted()
        self.assertTrue(after.count("BEGIN") == 1 and after != before)
        self.nodes[0].run("keelson certs renew; keelson certs")

    @lab.slow(20)
    def test_the_address_stays_while_its_host_waits_for_the_certificate_files(self):
        holder, = [host for host in self.controls if "holds the API virtual IP" in host.run("keelson status --local")]
        others = [host for host in self.controls if host is not holder]

        def await_same_authorities():
            lab.until(lambda: len({(host.disk / "pki/agent-ca.crt").read_text() for host in self.hosts}) == 1, "the CAs")
            for host in self.hosts:
                host.run("keelson certs renew")

        with open(holder.disk / "run/pki.lock") as lock, machines.Writer(holder) as writer:
            fcntl.flock(lock, fcntl.LOCK_EX)
            others[0].run("keelson certs rotate-ca agent-ca")
            # These writes take longer than any host waits for a claim.
            writer.goes_on(150)
            rivals = [host.name for host in others if machines.API_ADDRESS in host.run("ip address")]
        for _ in range(2):
            await_same_authorities()
            others[0].run("keelson certs rotate-ca agent-ca")
        await_same_authorities()
        self.assertEqual(rivals, [])

    def test_kubectl_shows_which_nodes_are_control_hosts(self):
        self.assertEqual(re.findall(r"(\w+) +Ready +control-plane", self.first.kubectl("get", "nodes")), ["c1", "c2", "c3"])

    def test_every_agent_accepts_a_token_and_verifies_with_the_ca_of_pods(self):
        self.first.kubectl("create", "serviceaccount", "scraper")
        self.first.kubectl("create", "clusterrolebinding", "scraper", "--clusterrole=system:kubelet-api-admin",
                           "--serviceaccount=default:scraper")
        token = self.first.kubectl("create", "token", "scraper").strip()
        bundle = self.first.kubectl("get", "configmap/kube-root-ca.crt", r"-ojsonpath={.data.ca\.crt}")
        for host in self.hosts:
            page = lab.run("curl", "-sSf", "--cacert", "/dev/stdin", "-H", f"Authorization: Bearer {token}",
                           f"https://{host.address}:10250/metrics", input=bundle).stdout
            self.assertIn(f'kubelet_node_name{{node="{host.name}"}} 1', page)

    def test_only_control_hosts_can_have_the_keys_of_authorities(self):
        node = self.nodes[0]
        self.assertEqual(list(node.disk.glob("pki/*.key")), [])
        self.assertNotIn("PRIVATE", self.first.run("keelson store get /cluster/ --prefix"))
        for words in "get /join-tokens/ --prefix", "put /cluster/hosts/x y", "get /nodes/c1/ --prefix":
            self.assertIn("permission denied", node.fails(f"keelson store {words}"))

    @lab.slow(25)
    def test_a_host_that_cannot_join_is_told_why_and_the_cluster_hears_nothing_of_it(self):
        host = self.enterContext(Machine("late", 20))
        line = self.first.run("keelson token create").strip()
        id, secret, pin = line.split()[-1].split(".")
        ended = self.first.run("keelson token create --ttl 1s")
        for wrong, said in {
            line.replace(pin, pin[::-1]): "was not sent", line.replace(secret, secret[::-1]): "unknown or has expired",
            line[:-1]: "invalid join token", f"{line} --roles all": "allows only the roles node;",
            f"{line} --name n1": "the name n1 is already used by a host at", f"{line} --address 10.50.0.21": "does not have the address",
            line.replace(self.first.address, self.nodes[0].address): "check that the address is a control plane host",
        }.items():
            self.assertIn(said, host.fails(wrong))
        self.assertIn("is already in use", host.fails(f"keelson init --api-address {self.nodes[0].address}"))
        host.run("rm $(command -v runc) $(command -v crun) $(command -v nft)")
        self.assertIn("apt-get install -y runc nftables", host.fails(line))
        lab.until(lambda: "has expired" in host.fails(ended), "the token's end")
        self.first.run(f"keelson token delete {id}")
        self.assertIn("has expired", host.fails(line))
        self.assertNotIn("late", self.first.run("keelson hosts"))

    @lab.slow(45)
    def test_reset_leaves_nothing_and_a_removed_host_gets_no_new_certificates(self):
        host = self.enterContext(Machine("guest", 21))
        clean = host.traces() - {"registries.yaml"}
        for roles in "node", "all":
            (host.disk / "registries.yaml").write_text(machines.REGISTRIES)
            host.join(self.controls[1], roles)
            self.first.kubectl("apply", "-f-", input=json.dumps(lab.pod(f"guest-{roles}", nodeName="guest")))
            self.first.kubectl("wait", "--for=condition=Ready", f"pod/guest-{roles}")
            host.run("keelson reset")
            self.assertEqual(host.traces(), clean)
            self.assertNotIn("guest", self.first.run("keelson hosts; keelson store member list; keelson get nodes"))
            self.first.kubectl("delete", f"pod/guest-{roles}", "--force", "--ignore-not-found")
        host.join(self.first)
        host.run("keelson certs renew")
        self.assertIn("run 'keelson reset' on it", self.first.fails("keelson hosts remove guest"))
        self.first.run("keelson hosts remove guest --force")
        lab.until(lambda: not any("keelson" in line for line in host.traces() - clean), host.traces)
        for command in "keelson certs renew", "keelson up":
            self.assertIn("was removed", host.fails(command))

    def test_a_member_that_has_lost_its_data_is_replaced_by_up(self):
        self.first.run("keelson store put kept value; keelson down")
        shutil.rmtree(self.first.disk / "store/c1-store")
        self.first.run("keelson up")
        self.assertEqual(self.first.run("keelson store get kept --consistency s"), "kept\nvalue\n")
        self.assertEqual(self.first.run("keelson store member list").count("started"), 3)
