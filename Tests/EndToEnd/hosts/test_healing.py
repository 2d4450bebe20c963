"""Hosts recover without an operator from hung processes, partitions and reboots without a control plane."""

import json
import re
import socket
import time

import lab
import machines
from machines import Machine

DIRECTORY = "/var/lib/keelson"


def log(host, process):
    return (host.disk / f"logs/{process}.log").read_text()


def stays(holds, seconds, what):
    """Fails as soon as `holds()` is false within the period."""
    end = time.monotonic() + seconds

    def is_over():
        assert holds(), f"expected {what}"
        return time.monotonic() > end
    lab.until(is_over, what, seconds + lab.DEADLINE_SECONDS)


def fetch(host, port):
    """Returns the line that a node port sends, or nothing."""
    try:
        with socket.create_connection((host.address, port), 1) as connection:
            return connection.recv(100).decode().strip()
    except OSError:
        return ""


class TwoHosts(machines.Case):
    def setUp(self):
        self.control = self.enterContext(Machine("c1", 1))
        self.node = self.enterContext(Machine("n1", 2))
        self.control.run("keelson init")
        self.node.join(self.control)

    def apply(self, *objects):
        self.control.kubectl("apply", "-f-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def serve(self, name, port):
        """Starts a pod on the node that sends its name, behind a node port. Returns the pod's address."""
        self.apply(
            lab.pod(name, f"exec nc -ll -p 80 -e echo {name}", nodeName="n1", metadata={"labels": {"app": name}}),
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name},
             "spec": {"type": "NodePort", "selector": {"app": name}, "ports": [{"port": 80, "nodePort": port}]}})
        lab.until(lambda: fetch(self.node, port) == name, self.node.logs)
        return self.control.kubectl("get", "pod", name, "-ojsonpath={.status.podIP}")


class Supervisor(TwoHosts):
    @lab.slow(135)
    def test_hung_processes_are_restarted_and_an_outage_of_the_store_restarts_no_other(self):
        self.serve("web", 30080)
        self.control.run("keelson addon enable rollouts")
        hung = {self.control: ["c1-store", "scheduler-1", "addon-rollouts"], self.node: ["n1", "n1-proxy", "keeper"]}
        # The node's processes are adopted ones.
        self.node.run(f"kill {self.node.pid_of('supervise')}")
        lab.until(lambda: "not running" in self.node.run("keelson status || true"), "the supervisor to exit")
        self.node.run("keelson up")

        def pids():
            return {(host, file.stem): host.pid_of(file.stem) for host in hung for file in host.disk.glob("run/*.pid")}

        before, stopped = pids(), {(host, name) for host in hung for name in hung[host]}
        for (host, name), pid in before.items():
            mask = host.run(f"sed -n 's/^SigBlk:.//p' /proc/{pid}/status")
            self.assertTrue(int(mask, 16) >> 22 & 1, f"{name} does not handle the liveness probe")
        for host, name in stopped:
            host.run(f"kill -STOP {before[host, name]}")
        stays(lambda: pids() == before and fetch(self.node, 30080) == "web", 70, "no restart, and a working Service")
        lab.until(lambda: all(pids()[key] != before[key] for key in stopped), self.control.logs)
        for host, names in hung.items():
            lab.until(host.is_sound, host.logs)
            self.assertCountEqual(re.findall(r"liveness probe failed.* process=(\S+)", log(host, "supervise")), names)
        self.assertEqual({key for key, pid in pids().items() if pid != before[key]}, stopped)
        self.assertEqual(self.control.kubectl("get", "pod/web", "-ojsonpath={..restartCount}"), "0")

    @lab.slow(40)
    def test_no_log_line_is_lost_in_a_rotation_or_without_a_supervisor(self):
        # This program numbers its lines and writes them without a pause.
        table = json.loads((self.node.disk / "run/processes.json").read_text())
        script = "i=0; until [ -e /stop ]; do i=$((i+1)); echo $i; done; echo last $i; exec sleep 3600"
        table["processes"].append({"name": "counter", "arguments": ["/bin/sh", "-c", script]})
        current, rotated = self.node.disk / "logs/counter.log", self.node.disk / "logs/counter.log.1"
        self.node.run(f"cd {DIRECTORY}/run; cat > new; mv new processes.json", input=json.dumps(table))
        # The program is paused during the rotation, and only a supervisor resumes it.
        lab.until(lambda: rotated.exists() and not (self.node.disk / "run/counter.paused").exists(), self.node.logs, 120)
        self.node.run(f"kill -KILL {self.node.pid_of('supervise')}")
        size = current.stat().st_size
        lab.until(lambda: current.stat().st_size != size, "more lines")
        self.node.run("touch /stop")
        lab.until(lambda: "last" in current.read_text(), "the last line")
        *numbers, _, last = (rotated.read_text() + current.read_text()).split()
        self.assertTrue(numbers == list(map(str, range(1, int(last) + 1))), f"{len(numbers)} of {last} lines")

    @lab.slow(15)
    def test_failed_tls_handshakes_do_not_fill_the_logs(self):
        def connect(payload):
            for port in [2379, 2380, 6443] * 50:
                with socket.create_connection((self.control.address, port)) as connection:
                    connection.sendall(payload)
                    connection.shutdown(socket.SHUT_WR)
                    while connection.recv(100):
                        pass
            self.control.kubectl("get", "nodes")
            return sum(len(re.findall("WARN.*TLS", file.read_text()))
                       for host in (self.control, self.node) for file in host.disk.glob("logs/*.log"))

        self.assertEqual(connect(b""), 0)
        self.assertIn(connect(b"this is not TLS\r\n"), range(3, 16))


class Nodes(TwoHosts):
    def reboot_alone(self):
        for host in self.control, self.node:
            host.power_off()
        self.node.power_on()
        # The processes keep running after the command has timed out.
        self.node.run("keelson up > /dev/null 2>&1 &")

    def reach(self, source, address):
        """Returns what an address sends to a container of the pod that sends `source`."""
        return self.node.run(
            f"for pid in $(grep -alP 'echo\\x00{source}\\x00' /proc/[0-9]*/cmdline | cut -d/ -f3); do"
            f" nsenter --net=/proc/$pid/ns/net timeout 1 bash -c 'head -1 < /dev/tcp/{address}/80' || true; break; done").strip()

    @lab.slow(70)
    def test_services_and_policies_work_after_a_reboot_without_a_control_plane(self):
        addresses = [self.serve(name, port) for name, port in (("web", 30080), ("db", 30081), ("other", 30082))]
        database = self.control.kubectl("get", "service/db", "-ojsonpath={.spec.clusterIP}")
        self.apply({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "db"}, "spec": {
            "podSelector": {"matchLabels": {"app": "db"}},
            "ingress": [{"from": [{"podSelector": {"matchLabels": {"app": "web"}}}]}]}})
        lab.until(lambda: not fetch(self.node, 30081), "the policy")
        self.assertEqual(self.reach("web", database), "db")
        self.reboot_alone()
        lab.until(lambda: (fetch(self.node, 30080), fetch(self.node, 30082)) == ("web", "other"), self.node.logs)
        lab.until(lambda: self.reach("web", database) == "db", self.node.logs)
        self.assertEqual((self.reach("other", database), fetch(self.node, 30081)), ("", ""))
        self.assertEqual([address for address in addresses if f"{address} " in self.node.run("ip route")], [])

        self.control.power_on()
        self.control.run("keelson up")
        self.control.kubectl("delete", "service/web", "networkpolicy/db")
        lab.until(lambda: (fetch(self.node, 30080), fetch(self.node, 30081)) == ("", "db"), self.node.logs)

    @lab.slow(25)
    def test_a_restarted_proxy_restores_its_rules_from_the_cache_unless_that_is_corrupt(self):
        def restart_without_rules():
            self.node.run(f"pid={self.node.pid_of('n1-proxy')}; kill -STOP $pid; nft delete table ip keelson-services"
                          " || nft delete table ip keelson-ipvs; kill -KILL $pid")

        self.serve("web", 30080)
        cache = self.node.disk / "nodes/n1/proxy/services"
        self.control.power_off()
        restart_without_rules()
        lab.until(lambda: "using the disk cache" in log(self.node, "n1-proxy"), self.node.logs)
        lab.until(lambda: fetch(self.node, 30080) == "web", self.node.logs)
        cache.write_bytes(cache.read_bytes().replace(b"kubernetes", b"kubernetez"))
        restart_without_rules()
        lab.until(lambda: "ignoring the corrupt disk cache" in log(self.node, "n1-proxy"), self.node.logs)
        self.control.power_on()
        self.control.run("keelson up")
        lab.until(lambda: fetch(self.node, 30080) == "web" and b"kubernetez" not in cache.read_bytes(), self.node.logs)

    @lab.slow(25)
    def test_a_deleted_node_stays_deleted_until_its_agent_restarts(self):
        def names(*flags):
            return self.control.kubectl("get", "nodes", "-oname", *flags).split()

        self.control.kubectl("delete", "node/c1")
        lab.until(lambda: "the Node was deleted" in log(self.control, "c1"), self.control.logs)
        self.control.run(f"keelson store lease revoke $(cat {DIRECTORY}/nodes/c1/lease)")
        lab.until(lambda: log(self.control, "c1").count("established a session") > 1, self.control.logs)
        stays(lambda: names() == ["node/n1"], 3, "the Node to stay deleted")
        self.control.run("keelson up --restart")
        lab.until(lambda: names("-lnode-role.kubernetes.io/control-plane") == ["node/c1"], self.control.logs)


@lab.slow(110)
class VirtualIP(machines.Case):
    def holders(self):
        return [host for host in self.hosts if host.holder and machines.API_ADDRESS in host.run("ip address")]

    def check_partition(self, is_holder, directions):
        for host in self.hosts:
            lab.until(host.is_sound, host.logs)
        victim = next(host for host in self.hosts if (host in self.holders()) == is_holder)
        others = [host for host in self.hosts if host is not victim]
        with machines.Writer(victim) as writer, victim.partitioned(others, directions):
            lab.until(lambda: victim not in self.holders(), victim.logs, 20)
            writer.goes_on()
            stays(lambda: victim not in self.holders(), 11 if len(directions) == 2 else 4, f"no claim: {directions}")
            self.assertEqual(len(self.holders()), 1)
        print(f"{directions} {is_holder}: {writer.longest_pause():.1f} s, ", end="", flush=True)

    def test_a_host_without_quorum_holds_it_only_if_no_other_host_does(self):
        self.hosts = [self.enterContext(Machine(f"c{number}", number)) for number in (1, 2, 3)]
        self.hosts[0].run(f"keelson init --roles store,control-plane --api-address {machines.API_ADDRESS}")
        for host in self.hosts[1:]:
            host.join(self.hosts[0], "store,control-plane")
        for directions in ("input", "output"), ("input",), ("output",):
            for is_holder in True, False:
                self.check_partition(is_holder, directions)

        survivor = next(host for host in self.hosts if host not in self.holders())
        for host in self.hosts:
            if host is not survivor:
                host.power_off()
        lab.until(lambda: self.holders() == [survivor], survivor.logs)
        stays(lambda: self.holders() == [survivor], 12, "the last host to keep the address")
        self.assertEqual(survivor.kubectl("get", "--raw", "/livez"), "ok")
