"""Recovery from faults in a cluster's setup, CA rotation and restore, with the procedures of the manual."""

import glob
import re
from pathlib import Path

import lab
from machines import API_ADDRESS
from test_backups import DIRECTORY, Case, findings, read, write

AUTHORITIES = f"{DIRECTORY}/pki/authorities.json"


def is_stopped(host):
    return "keelson" not in host.run("cat /proc/[0-9]*/comm 2> /dev/null || true")


class Restore(Case):
    @lab.slow(60)
    def test_old_members_that_return_do_not_run_as_a_second_cluster(self):
        c1, c2, c3, new = self.machines("c1", "c2", "c3", "new")
        c1.run("keelson init")
        for host in c2, c3:
            host.join(c1, "all")
        c1.run("keelson backup /backup.tar --plaintext")
        write(new, "/backup.tar", read(c1, "/backup.tar"))
        c1.run("keelson store put newest write")
        for host in c1, c2, c3:
            host.power_off()
        new.run("keelson restore /backup.tar")
        for host in c2, c3:
            host.power_on()
            host.run("keelson up --no-wait")
        for host in c2, c3:
            lab.until(lambda host=host: is_stopped(host), host.logs)
            self.assertIn(f"restored on {new.address}", (host.disk / "logs/keeper.log").read_text())
            self.assertIn("--ignore-restore", host.fails("keelson up"))
        self.assertEqual(list(self.hosts(new)), ["new"])

        # The stop can be undone, even while the restored cluster is running.
        c2.run("keelson up --ignore-restore --no-wait")
        c3.run("keelson up --ignore-restore")
        lab.until(lambda: "DuplicateCluster" in findings(c3), c3.logs)
        self.assertEqual(c3.run("keelson store get newest --print-value-only"), "write\n")

    @lab.slow(30)
    def test_the_only_old_control_plane_host_does_not_start_beside_the_restored_one(self):
        old, new = self.machines("old", "new")
        old.run(f"keelson init --api-address {API_ADDRESS}; keelson backup /backup.tar --plaintext")
        write(new, "/backup.tar", read(old, "/backup.tar"))
        old.power_off()
        new.run("keelson restore /backup.tar")
        lab.until(new.is_sound, new.logs)
        old.power_on()
        self.assertIn("another host serves this cluster", old.fails("keelson up"))
        self.assertTrue(is_stopped(old))
        # The check cannot see a host that is unreachable.
        with new.partitioned([old]):
            old.run("keelson up --no-wait")
        lab.until(lambda: is_stopped(old), old.logs)
        self.assertIn("--ignore-restore", old.fails("keelson up"))
        self.assertEqual(findings(old), ["HostReplaced"])

    @lab.slow(60)
    def test_old_members_of_a_restored_host_stop_and_can_rejoin(self):
        c1, c2, c3 = self.machines("c1", "c2", "c3")
        c1.run("keelson init")
        for host in c2, c3:
            host.join(c1, "all")
        c1.run("keelson backup /backup.tar --plaintext")
        for host in c2, c3:
            host.run("keelson down")
        c1.run("keelson restore /backup.tar --yes")
        with c1.partitioned([c2, c3]):
            c2.run("keelson up --no-wait")
            c3.run("keelson up; keelson store put split brain")
        for host in c2, c3:
            lab.until(lambda host=host: is_stopped(host), host.logs)
        for host in c2, c3:
            host.run(f"keelson up --server {c1.address}")
        self.await_ready(c1, [c1, c2, c3])
        self.assertEqual(c3.run("keelson store get split"), "")


class Authorities(Case):
    @lab.slow(50)
    def test_a_rotation_waits_for_a_host_that_is_off(self):
        control, node = self.machines("c1", "n1")
        control.run("keelson init")
        node.join(control)
        node.run("keelson down")
        control.run("keelson certs rotate-ca")
        self.assertIn("would lose access to the cluster: n1", control.fails("keelson certs rotate-ca"))
        node.run("keelson up")
        self.assertIn("no longer trusted", control.run("keelson certs rotate-ca; keelson certs rotate-ca"))
        self.await_ready(control, [control, node])
        node.run("keelson down")
        control.run("keelson certs rotate-ca; keelson certs rotate-ca --force")
        write(node, AUTHORITIES, read(control, AUTHORITIES))
        node.run("keelson up")
        self.assertIn("no longer trusted", control.run("keelson certs rotate-ca"))

    @lab.slow(40)
    def test_a_cluster_that_was_created_with_the_clock_ahead_gets_new_authorities(self):
        lab.need("faketime", "faketime")
        hosts = c1, c2, node = self.machines("c1", "c2", "n1")
        ahead = "export LD_PRELOAD=/faketime.so FAKETIME=+10h FAKETIME_DONT_FAKE_MONOTONIC=1; "
        for host in hosts:
            write(host, "/faketime.so", Path(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0]).read_bytes())
        c1.run(ahead + "keelson init; keelson store put mine kept")
        for host, roles in (c2, "all"), (node, "node"):
            host.run(ahead + c1.run(ahead + f"keelson token create --roles {roles}"))
        for host in reversed(hosts):
            host.run("keelson down")
        self.assertIn("run 'keelson certs replace-ca'", c1.fails("keelson up"))
        self.assertIn("Replaced peer-ca, ", c1.run("keelson certs replace-ca"))
        for host in c2, node:
            write(host, AUTHORITIES, read(c1, AUTHORITIES))
        c1.run("keelson up --no-wait")
        for host in c2, c1, node:
            host.run("keelson up")
        self.assertNotIn("CertificateInvalid", c1.run("keelson status --local || true"))
        self.assertEqual(c2.run("keelson store get mine --print-value-only"), "kept\n")
        self.await_ready(c1, hosts)
        lab.until(lambda: "not begun" not in node.run("keelson certs"), "the retirement of the old CAs")
        self.assertIn("none was replaced", c1.run("keelson certs replace-ca"))


class MemberData(Case):
    @lab.slow(15)
    def test_a_single_host_cluster_does_not_start_empty(self):
        host, = self.machines("m1")
        host.run("keelson up --members 1; keelson store put mine kept; keelson backup /backup.tar --plaintext; keelson down")
        host.run(f"rm -r {DIRECTORY}/store")
        self.assertIn("contains no data", host.fails("keelson up"))
        host.run("keelson restore /backup.tar --yes")
        self.assertEqual(host.run("keelson store get mine --print-value-only"), "kept\n")
        host.run("keelson down --purge; keelson up --members 1")

    @lab.slow(45)
    def test_the_only_member_does_not_start_empty_and_recovers_from_a_damaged_log(self):
        host, = self.machines("m1")
        data = f"{DIRECTORY}/store/m1-store"
        host.run("keelson init; keelson store put early 1; keelson store put late " + "x" * 2000)
        host.run(f"keelson down; mv {data} {data}.unmounted")
        self.assertIn("contains no data", host.fails("keelson up"))
        host.run(f"mv {data}.unmounted {data}")
        log, = host.disk.glob("store/m1-store/wal/*.wal")
        with log.open("r+b") as file:
            file.truncate(file.read().index(b"x" * 2000) + 1000)
        flag = re.search(r"--discard-log-from=[\w/.:]+", host.fails("keelson up"))[0]
        host.run(f"keelson up {flag}")
        self.assertEqual(host.run("keelson store get early --print-value-only; keelson store get late"), "1\n")
        self.assertNotIn("discard", (host.disk / "run/processes.json").read_text())

    @lab.slow(35)
    def test_a_replacement_gets_the_old_roles_and_keeps_its_encryption_key(self):
        c1, c2, c3 = self.machines("c1", "c2", "c3")
        c1.run("keelson init")
        for host in c2, c3:
            host.join(c1, "all")
        c3.run(f"keelson down; rm -rf {DIRECTORY}/*; mkdir -p {DIRECTORY}/pki"
               f"; (umask 077; openssl rand -base64 32 > {DIRECTORY}/pki/store-encryption.key)")
        c3.run(c1.run("keelson token create --replace c3"))
        self.assertIn("store,control-plane,node", self.hosts(c1)["c3"])
        c3.run("keelson store put secret a-plain-value")
        self.assertEqual(c3.run(f"grep -rl a-plain-value {DIRECTORY}/store || true"), "")
        self.assertIn("has 2 members, and tolerates no failure", c3.run("keelson reset 2>&1"))
