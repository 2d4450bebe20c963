"""The lifecycle of Compose containers. The expected behavior is that of Docker Compose's reference."""

import json
import os
import re

import lab
import postgresql
from compose_rig import ProjectCase, objects, page

SHOP = """
    x-client: &client {image: "postgres:15", init: true, environment: {PGHOST: db.shop.local}}
    services:
      db:
        image: postgres:15
        restart: unless-stopped
        stop_signal: SIGINT
        command: >-
          sh -c "[ -d /data/db ] || { initdb && echo host all all all trust >> /data/db/pg_hba.conf; };
          exec postgres -k '' -h '*'"
        healthcheck: {test: [CMD, psql, -c, select], interval: 1s, retries: 30}
        networks: {default: {aliases: [db.shop.local]}}
        volumes: ["rows:/data"]
      migration:
        <<: *client
        command: [psql, -c, "create table if not exists orders (id int)"]
        depends_on: {db: {condition: service_healthy}}
      worker:
        <<: *client
        restart: always
        command: sh -c 'psql -Atc "select count(*) from orders" && sleep 3600'
        depends_on: {migration: {condition: service_completed_successfully}}
      web:
        image: nginx
        restart: always
        ports: ["18083:80"]
        depends_on: [db]
    volumes: {rows: }
    """


class Lifecycle(ProjectCase):
    def states(self):
        rows = map(json.loads, self.compose("ps", "-a", "--format=json").stdout.splitlines())
        return {row["Service"]: row["State"] + (f" {row['ExitCode']}" if row["State"] == "exited" else "")
                for row in rows}

    def await_states(self, **expected):
        lab.until(lambda: expected.items() <= self.states().items(), self.states)

    @lab.slow(120)
    def test_no_verb_and_no_reboot_loses_a_row(self):
        def sql(text):
            return self.compose("exec", "-T", "worker", "psql", "-At", input=text, check=False).stdout.strip()

        lab.cluster.keelson("image", "load", input=postgresql.image(), text=False)
        self.write("compose.yaml", SHOP)
        self.compose("up", "--wait")
        steps = ["stop; start", "restart", "restart db", "kill; start", "kill db; up -d", "rm -sf; up --wait",
                 "pull web; up -d", "run --rm migration", "up -d --force-recreate", "down; up --wait",
                 "ls; top; images; port web 80; logs; version; config; build; cp web:/etc/passwd .", "reboot"]
        for number, step in enumerate(steps, 1):
            self.assertEqual(sql("insert into orders select generate_series(1, 100)"), "INSERT 0 100")
            if step == "reboot":
                lab.cluster.down()
                lab.cluster.up()
            else:
                for command in step.split(";"):
                    self.compose(*command.split())
            rows = lab.until(lambda: sql("select count(*), sum(id) from orders"), lambda step=step: (step, self.states()))
            self.assertEqual(rows, f"{100 * number}|{5050 * number}", step)
            self.assertIn("nginx-ok", page("127.0.0.1:18083"))
            self.await_states(db="running", migration="exited 0")
        print(f"{rows} after {len(steps)} steps")

    def test_only_a_restart_policy_restarts_a_container(self):
        self.write("compose.yaml", """
            x-all: &all {image: busybox, expose: [80], volumes: [".:/log"]}
            services:
              never: {<<: *all, command: sh -c 'echo >> /log/never; exit 3'}
              done: {<<: *all, command: sh -c 'echo >> /log/done', restart: on-failure}
              again: {<<: *all, command: sh -c 'echo >> /log/again', restart: always}
            """)
        self.write("again", "")
        self.compose("up", "-d", check=False)
        self.await_states(never="exited 3", done="exited 0")
        lab.until(lambda: len((self.folder / "again").read_text()) > 1, "a restart")
        self.assertEqual([(self.folder / name).read_text() for name in ("never", "done")], ["\n", "\n"])
        self.assertIn("exited (3)", self.refusal("up", "--wait", "never"))

    def test_commands_run_in_containers(self):
        self.write("compose.yaml", """
            services:
              1st: {image: nginx, ports: ["18084:80"], networks: {default: {aliases: [front.example]}}}
              box: {image: busybox, init: true, command: sh -c 'echo started; exec sleep 600'}
            """)
        self.compose("up", "-d")
        script = "cat; echo $A $(id -u) $PWD; exit 4"
        for verb in ["exec"], ["run", "--rm"]:
            done = self.compose(*verb, "-T", "-e", "A=a $(b)", "-u", "33", "-w", "/tmp", "box", "sh", "-c", script,
                                input="in ", check=False)
            self.assertEqual((done.returncode, done.stdout), (4, "in a $(b) 33 /tmp\n"), done.stderr)
        for name in "1st", "front.example", "shop-1st-1":
            lab.until(lambda name=name: self.shell("box", f"wget -qO- {name} || true") == "nginx-ok", name)
        data = os.urandom(300_000)
        self.write("in/a b", "")
        (self.folder / "in/a b").write_bytes(data)
        (self.folder / "in/link").symlink_to("a b")
        for _ in range(2):
            self.compose("cp", "in", "box:/tmp")
        self.compose("cp", "box:/tmp/in/a b", "copy")
        self.assertEqual((self.folder / "copy").read_bytes(), data)
        self.assertRegex(self.compose("port", "1st", "80").stdout, r":18084\n$")
        self.assertIn("sleep 600", self.compose("top", "box").stdout)
        self.assertRegex(self.compose("ls").stdout, r"shop +running\(2\)")
        self.assertEqual(sorted(re.findall("nginx|busybox", self.compose("images").stdout)), ["busybox", "nginx"])
        self.compose("stop", "box")
        self.assertEqual(self.states(), {"1st": "running", "box": "exited 143"})
        lab.until(lambda: "started" in self.compose("logs", "box").stdout, "the log of the stopped container")
        self.assertIn("not running", self.refusal("exec", "box", "true"))
        self.compose("start", "box")
        self.compose("kill", "box")
        self.await_states(box="exited 137")
        self.compose("rm", "-f")
        self.assertEqual(self.states(), {"1st": "running"})

    @lab.slow(15)
    def test_wait_fails_for_an_unhealthy_container_and_a_missing_image(self):
        self.write("compose.yaml", """
            services:
              sick: {image: nginx, healthcheck: {test: "echo no disk; exit 1", interval: 1s, timeout: 1h, retries: 2}}
              absent: {image: missing}
            """)
        self.assertRegex(self.refusal("up", "--wait", "sick"), "not healthy.*no disk")
        self.assertEqual(json.loads(self.compose("ps", "--format=json").stdout)["Health"], "unhealthy")
        self.assertIn("manifest unknown", self.refusal("up", "--wait", "absent"))

    @lab.slow(10)
    def test_a_volume_has_a_size_limit_only_on_request(self):
        self.write("compose.yaml", "services: {web: {image: nginx, volumes: ['a:/a']}}\nvolumes: {a: }")
        self.compose("up", "-d", "--volume-size=64Mi")
        self.compose("up", "-d", "--volume-size=128Mi")
        self.compose("up", "-d")
        (claim,) = objects("shop", "persistentvolumeclaims")
        self.assertEqual(claim["spec"]["resources"]["requests"]["storage"], "128Mi")
        self.compose("down", "-v")
        self.compose("up", "-d")
        size = os.statvfs(lab.cluster.folder)
        self.assertEqual(self.shell("web", "stat -fc %b /a"), str(size.f_blocks))

    def test_groups_are_added_by_name_and_by_number(self):
        self.write("compose.yaml", """
            services:
              known: {image: busybox, user: "7:7", group_add: [root, 44], init: true, command: sleep 600}
              unknown: {image: busybox, group_add: [absent]}
            """)
        self.compose("up", "-d", "known")
        for command, group in ("run --rm", "7"), ("exec -u 9:9", "9"):
            groups = self.compose(*command.split(), "-T", "known", "id", "-G", input="").stdout.split()
            self.assertCountEqual(groups, [group, "0", "44"])
        self.assertIn('no group "absent"', self.refusal("up", "-d", "unknown"))

    def test_a_device_needs_no_privileged_container(self):
        self.write("compose.yaml", """
            x-all: &all {image: busybox, command: sh -c 'true < /dev/mine/tun && echo opened'}
            services:
              file: {<<: *all, devices: ["/dev/net/tun:/dev/mine/tun:r"]}
              directory: {<<: *all, devices: ["/dev/net:/dev/mine"]}
              other: {<<: *all, runtime: absent}
              allowed: {<<: *all, devices: ["/dev/loop-control:/dev/mine/tun"]}
              denied: {<<: *all, volumes: ["/dev/loop-control:/dev/mine/tun"]}
            """)
        for service in "file", "directory", "allowed":
            self.assertEqual(self.compose("run", "--rm", "-T", service, input="").stdout, "opened\n")
        self.assertIn("not permitted", self.compose("run", "--rm", "-T", "denied", input="", check=False).stderr)
        self.assertIn("unknown runtime absent", self.refusal("up", "other"))
