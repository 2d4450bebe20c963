"""Measures for how long `keelson backup --volumes` pauses a PostgreSQL server under random updates.

    python3 Bench/backupbench.py [GIBIBYTES [OTHER_KEELSON]]

It needs root and four times the size in disk space, and runs on a machine of Tests/EndToEnd/hosts. The backup is
then restored and checked with pg_amcheck. With another binary, that one is measured first on the same volume.
"""

import itertools
import json
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "Tests/EndToEnd/hosts"))
import machines

# isort: split
import lab
import postgresql
from machines import Machine
from test_backups import DIRECTORY, write
from test_scheduled_backups import claim, create, stateful_set

GIBIBYTES = float(sys.argv[1]) if len(sys.argv) > 1 else 5
# One unit of pgbench's scale has about 15 MiB.
SCALE = round(GIBIBYTES * 1024 / 15)
BACKUP = f"{DIRECTORY}/backup.tar"


def in_database(host: Machine, *command: str, check: bool = True) -> str:
    return host.kubectl("exec", "db-0", "--", *command, check=check, timeout=3600)


def wait_for_database(host: Machine) -> None:
    lab.until(lambda: in_database(host, "psql", "-c", "select 1", check=False), host.logs, 600)


def frozen_seconds(uid: str, is_finished: threading.Event) -> float:
    """Samples the freezer of the pod's cgroup every 5 ms."""
    files = lab.run("find", "/sys/fs/cgroup", "-path", f"*{uid}*", "-name", "freezer.state", "-o",
                    "-path", f"*{uid}*", "-name", "cgroup.freeze").stdout.split()
    total, last = 0.0, time.monotonic()
    while not is_finished.wait(0.005):
        now = time.monotonic()
        if any(Path(file).read_text().strip() not in ("THAWED", "0") for file in files):
            total += now - last
        last = now
    return total


def measure(host: Machine, name: str) -> None:
    """Four clients update random rows. The pause is the longest time in which none of them commits."""
    uid = host.kubectl("get", "pod", "db-0", "-ojsonpath={.metadata.uid}")
    wait_for_database(host)
    in_database(host, "sh", "-c", "rm -f /data/log.*")
    script = "pgbench -n -c4 -R400 -T3600 -l --log-prefix /data/log & read line; kill $!"
    command = [lab.KUBECTLS[max(lab.KUBECTLS)], f"--kubeconfig={host.disk}/kubeconfig", "exec", "-i", "db-0", "--", "sh", "-c", script]
    logs = f"cat {DIRECTORY}/nodes/*/volumes/*/files/data/log.* 2> /dev/null || true"
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL):
        lab.until(lambda: host.run(logs).count("\n") > 4000, "the load", 40)
        is_finished, frozen = threading.Event(), []
        sampler = threading.Thread(target=lambda: frozen.append(frozen_seconds(uid, is_finished)))
        sampler.start()
        start = time.time()
        try:
            host.run(f"rm -f {BACKUP}; keelson backup {BACKUP} --plaintext --volumes", timeout=3600)
        finally:
            is_finished.set()
        end = time.time()
        sampler.join()
    commits = sorted(int(fields[4]) + int(fields[5]) / 1e6 for fields in map(str.split, host.run(logs).split("\n")[:-1]))
    pause = max(later - earlier for earlier, later in itertools.pairwise(commits) if start < later and earlier < end)
    print(f"{name}: frozen for {frozen[0]:.2f} s, no commit for {pause:.2f} s, backup in {end - start:.0f} s", flush=True)


def main() -> int:
    with Machine("m1", 1) as host:
        if len(sys.argv) > 2:
            write(host, "/other", Path(sys.argv[2]).read_bytes())
        program = "chmod +x /other; /other" if len(sys.argv) > 2 else "keelson"
        host.run(f"{program} init; keelson backups config --schedule off")
        host.run("keelson image load", input=postgresql.image("pgbench", "pg_amcheck"), text=False)
        create(host, claim("data", f"{round(GIBIBYTES * 1.2) + 3}Gi"), stateful_set(
            "db", "[ -e $PGDATA ] || initdb --data-checksums; exec postgres -k '' -c jit=off", ["data"], image="postgres:15"))
        wait_for_database(host)
        in_database(host, "pgbench", "-i", "-I", "dtGvp", "-s", str(SCALE))
        print(in_database(host, "psql", "-AtXc", "checkpoint", "-c", "select pg_size_pretty(pg_database_size('postgres'))").split("\n")[1])
        if len(sys.argv) > 2:
            measure(host, sys.argv[2])
            host.run("keelson up --restart", timeout=600)
        measure(host, lab.KEELSON)
        host.run(f"keelson restore {BACKUP} --claim default/data --yes", timeout=3600)
        wait_for_database(host)
        in_database(host, "pg_amcheck", "--install-missing", "--heapallindexed", "postgres")
        sums = json.loads(in_database(host, "psql", "-AtXc", (
            "select json_build_array((select sum(abalance) from pgbench_accounts), (select sum(delta) from pgbench_history))")))
        print(f"pg_amcheck passed; the balances sum to {sums[0]}, and their changes to {sums[1]}")
        return int(sums[0] != sums[1])


sys.exit(machines.main(main))
