"""Docker's three steps on empty machines with a real sshd: machine, swarm and compose. It needs $KEELSON_WHOLE."""

import time
from pathlib import Path

import lab
import machines
from machines import Machine


@lab.slow(200)
class DockerVerbs(machines.Case):
    def test_machine_swarm_and_compose_serve_a_published_port(self):
        self.assertTrue(lab.WHOLE, "only the root from debootstrap has an sshd: set KEELSON_WHOLE=1")
        hosts = manager, worker, late = [self.enterContext(Machine(name, number, bare=True))
                                         for number, name in enumerate(["c1", "n1", "n2"], 1)]
        for host in manager, worker:
            lab.run(lab.KEELSON, "machine", "create", host.name, f"--generic-ip-address={host.address}",
                    f"--ssh-config={lab.SCRATCH}/ssh_config", "--no-join")
        (manager.disk / "registries.yaml").write_text(machines.REGISTRIES)
        manager.run(f"keelson swarm init --advertise-addr {manager.address}")
        token = manager.run("keelson swarm join-token -q worker").strip()
        worker.run(f"keelson swarm join --token {token} {manager.address}:2377")

        manager.run("umask 077; cat > /root/key; echo StrictHostKeyChecking no > /root/.ssh/config",
                    input=Path(lab.SCRATCH, "key").read_text())
        create = f"keelson machine create n2 --generic-ip-address {late.address} --generic-ssh-key /root/key"
        start = time.monotonic()
        manager.run(create)
        self.await_ready(manager, hosts)
        print(f"Ready after {time.monotonic() - start:.1f} s")
        self.assertIn("already belongs to a cluster", manager.fails(create))

        (worker.disk / "registries.yaml").write_text(machines.REGISTRIES)
        manager.run("keelson compose -p shop -f - up --wait --node n1", input="services: {web: {image: nginx, ports: ['8080:80']}}")
        lab.until(lambda: "nginx-ok" in lab.run("curl", "-m2", f"{worker.address}:8080", check=False).stdout, "the port")
