"""Host metrics from Debian's node exporter, in a single-host cluster with two nodes."""

import os
import shutil
import signal
import socket
import tempfile
from pathlib import Path
from unittest import mock

import lab
import supplies
from test_monitor import query

SERVER = "http://127.0.0.1:9090"


class HostMetrics(lab.Case):
    flags = ("--nodes", "2")
    own_host = True

    @classmethod
    def setUpClass(cls):
        cls.programs = tempfile.mkdtemp(dir=lab.SCRATCH)
        os.chmod(cls.programs, 0o755)
        with mock.patch.dict(os.environ, PATH=f"{cls.programs}:{os.environ['PATH']}"):
            super().setUpClass()
        cls.cluster.keelson("addon", "enable", "monitoring", "--set=interval=2s", "--set=authentication=none")

    def await_series(self, expression):
        found = lab.until(lambda: query(SERVER, expression), lambda: f"{expression}\n{self.cluster.log('n1')}")
        return [series["metric"] for series in found]

    def test_a_missing_package_is_reported_and_an_installed_one_is_scraped(self):
        self.await_series('keelson_node_exporter_installed{node="n1"} == 0')
        self.await_series('up{job="node-exporter"} == 1')
        self.assertIn("apt-get install prometheus-node-exporter", self.cluster.log("n1"))

        shutil.copy(f"{supplies.monitoring_tools()}/prometheus-node-exporter", f"{self.programs}/new")
        os.rename(f"{self.programs}/new", f"{self.programs}/prometheus-node-exporter")
        (uname,) = self.await_series("node_uname_info")
        self.assertEqual([uname[name] for name in ("job", "instance", "nodename", "hostname")],
                         ["node-exporter", "n1", "n1", socket.gethostname()])
        self.assertEqual(list(Path(self.cluster.folder).glob("nodes/*/node-exporter*")), [])
        kibibytes = Path("/proc/meminfo").read_text().split()[1]
        self.await_series(f"sum(node_memory_MemTotal_bytes) == {kibibytes} * 1024")
        self.await_series('node_cpu_seconds_total{mode="idle"} and on (node) kube_node_info')
        for counter in "Tcp_MaxConn", "TcpExt_TCPOFOQueue", "Udp_InErrors":
            self.await_series(f"node_netstat_{counter}")
        interfaces = {name for _, name in socket.if_nameindex() if not name.startswith("veth")}
        self.assertEqual({each["device"] for each in self.await_series("node_network_receive_bytes_total")}, interfaces)

        exporter = int(lab.run("pgrep", "-P", str(self.cluster.pid("n1")), "prometheus-node").stdout)
        self.assertEqual(os.stat(f"/proc/{exporter}").st_uid, 60902)
        self.assertFalse(lab.is_listening("127.0.0.1:9100"))
        os.kill(self.cluster.pid("n1"), signal.SIGKILL)
        lab.until(lambda: not os.path.exists(f"/proc/{exporter}/exe"), "the exporter to exit with its agent")
        now = query(SERVER, "time()")[0]
        self.await_series(f"node_time_seconds > {now}")
