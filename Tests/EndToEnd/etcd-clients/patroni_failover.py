"""Runs Patroni with two PostgreSQL servers on a store of three members."""

import base64
import json
import os
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import lab
import pypi
import supplies
from three_members import PASSWORD, USER, ThreeMembers, free_url, main, until

# The shortest lifetime of the leader key that Patroni accepts.
TTL_SECONDS = 20
# PostgreSQL does not run as root. The capability lets `nobody` read Python and the checkout in any directory.
AS_NOBODY = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "--inh-caps=+dac_read_search",
             "--ambient-caps=+dac_read_search"]


class Database:
    """A Patroni process and its PostgreSQL server."""

    def __init__(self, directory, etcd3):
        self.directory, self.address = directory, free_url().removeprefix("http://")
        directory.mkdir()
        shutil.chown(directory, "nobody")
        api = free_url().removeprefix("http://")
        configuration = {
            "scope": "shop", "name": directory.name, "etcd3": etcd3,
            "restapi": {"listen": api, "connect_address": api}, "watchdog": {"mode": "off"},
            "bootstrap": {"dcs": {"ttl": TTL_SECONDS, "loop_wait": 2, "retry_timeout": 9}, "initdb": ["no-sync"]},
            "postgresql": {
                "listen": self.address, "connect_address": self.address, "bin_dir": POSTGRESQL,
                "data_dir": f"{directory}/data", "pgpass": f"{directory}/pgpass",
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "replicator"}},
                "pg_hba": ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
                "parameters": {"unix_socket_directories": ""}, "basebackup": {"checkpoint": "fast"}},
        }
        (directory / "patroni.yml").write_text(json.dumps(configuration))
        with open(directory / "log", "w") as log:
            self.process = subprocess.Popen([*AS_NOBODY, PYTHON, "-m", "patroni", "patroni.yml"], cwd=directory,
                                            stdout=log, stderr=log, env={"PATH": os.environ["PATH"]})

    def query(self, statement):
        """Returns the output, or None if the statement fails."""
        assert self.process.poll() is None, "Patroni has exited"
        done = lab.run(f"{POSTGRESQL}/psql", "-AtX", f"postgresql://postgres@{self.address}", "-c", statement,
                       check=False)
        return done.stdout.strip() if done.returncode == 0 else None

    def await_output(self, statement, expected):
        until(lambda: self.query(statement) == expected, f"{self.directory.name}: {statement}", seconds=120, pause=0.3)

    def kill(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
            for file in self.directory.glob("data/postmaster.pid"):
                os.kill(abs(int(file.read_text().split()[0])), signal.SIGKILL)


class Failover(ThreeMembers):
    def database(self, name, credentials):
        hosts = [member.client.removeprefix("http://") for member in self.members]
        database = Database(Path(self.folder, name), {"hosts": hosts, **credentials})
        self.addCleanup(lambda: print((database.directory / "log").read_text()[-4000:]))
        self.addCleanup(database.kill)
        return database

    def check_failover(self, **credentials):
        os.chmod(self.folder, 0o755)
        primary = self.database("first", credentials)
        primary.await_output("SELECT pg_is_in_recovery()", "f")
        replica = self.database("second", credentials)
        self.assertTrue(primary.query("CREATE TABLE orders (item text); INSERT INTO orders VALUES ('first')"))
        replica.await_output("SELECT item FROM orders", "first")
        replica.await_output("SELECT status FROM pg_stat_wal_receiver", "streaming")

        rows = 1 + self.write_while_the_store_loses_its_leader(primary, replica)
        replica.await_output("SELECT count(*) FROM orders", str(rows))

        primary.kill()
        replica.await_output("SELECT pg_is_in_recovery()", "f")
        self.assertEqual(self.get("/service/shop/leader")["value"], base64.b64encode(b"second").decode())
        self.assertTrue(replica.query("INSERT INTO orders VALUES ('last')"))
        self.assertEqual(replica.query("SELECT count(*), min(item) FROM orders"), f"{rows + 1}|first")

    def write_while_the_store_loses_its_leader(self, primary, replica):
        """Returns the number of rows written. The primary must accept all of them, for longer than its lease."""
        leader_key, rows = self.get("/service/shop/leader"), 0
        self.kill_leader()
        end = time.monotonic() + TTL_SECONDS + 8

        def has_outlived_the_lease():
            nonlocal rows
            self.assertTrue(primary.query("INSERT INTO orders VALUES ('more')"), "the primary was demoted")
            self.assertEqual(replica.query("SELECT pg_is_in_recovery()"), "t")
            rows += 1
            return time.monotonic() > end
        until(has_outlived_the_lease, "the lease's lifetime to pass", seconds=120, pause=0.3)
        self.assertEqual(self.get("/service/shop/leader"), leader_key)
        return rows

    @lab.slow(75)
    def test_only_the_loss_of_the_primary_causes_a_failover(self):
        self.check_failover()

    @lab.slow(75)
    def test_the_same_as_a_user_that_is_limited_to_its_prefix(self):
        self.enable_auth("/service/shop/")
        self.check_failover(username=USER, password=PASSWORD)


if __name__ == "__main__":
    PYTHON = pypi.patroni()
    POSTGRESQL = supplies.postgresql() + "/usr/lib/postgresql/15/bin"
    sys.exit(main())
