"""Backups are encrypted by default, and leave the cluster only if they can be restored without it."""

import re

import lab
import test_backups
from test_backups import DIRECTORY, findings, read, write
from test_scheduled_backups import UPGRADE, claim, create, files, record, stateful_set

SECRETS = b"plain-text-value", b"PRIVATE KEY"


class Keys(test_backups.Case):
    def assert_encrypted(self, host, path):
        self.assertEqual([text for text in SECRETS if text in read(host, path)], [], path)

    def test_a_backup_leaves_only_after_one_export_and_that_key_restores_it(self):
        old, new = self.machines("old", "new")
        old.run(f"keelson up --members 1; keelson store put secret plain-text-value; keelson backups run; {UPGRADE}"
                "; keelson upgrade apply")
        automatic = [f"{DIRECTORY}/backups/{name}" for name in files(old)]
        self.assertEqual({path.split("/")[-1][:3] for path in automatic}, {"pre", "sch"})
        for path in automatic:
            self.assert_encrypted(old, path)
            old.run(f"keelson backup --verify {path}")
        self.assertIn("export-key", old.run("keelson status"))
        for command in "backup /backup", "backups config --directory /srv/backups":
            self.assertIn("keelson backups export-key", old.fails(f"keelson {command}"))
        self.assertIn("outside", old.fails(f"keelson backups export-key {DIRECTORY}/key"))
        self.assertIn("exists", old.fails("echo mine > /mine; keelson backups export-key /mine"))
        self.assertIn("No space", old.fails("keelson backups export-key - > /dev/full"))
        old.fails("keelson backup /backup")
        self.assertIn(SECRETS[1], read(old, old.run("keelson backup /plain --plaintext > /dev/null; echo /plain").strip()))

        self.assertEqual(old.run("keelson backups export-key /key; keelson backups export-key /key; stat -c %a /key"), "600\n")
        self.assertIn("not a backup", old.fails("keelson backup /key --overwrite"))
        old.run("keelson backup /backup; keelson down; keelson backup /backup --overwrite")
        self.assert_encrypted(old, "/backup")
        key = read(old, "/key")
        self.assertIn("manifest.json", test_backups.untar(test_backups.decrypt(read(old, automatic[0]), key.strip())))
        write(new, "/backup", read(old, "/backup"))
        write(new, "/key", key.replace(b"\n", b"\r\n"))
        self.assertIn("export-key", new.fails("keelson restore /backup"))
        new.run("keelson restore /backup --passphrase-file /key; keelson backup /second")
        self.assertEqual(new.run("keelson store get secret --print-value-only"), "plain-text-value\n")

        # A new cluster in the same directory has a key of its own, and still reads the earlier backups.
        old.run("keelson down --purge; keelson store up --members 1; keelson backup --verify /backup")
        self.assertIn("export-key", old.fails("keelson backup /later"))
        self.assertNotEqual(old.run("keelson backups export-key -").encode(), key)
        self.assertEqual(old.run("keelson backup /later > /dev/null; keelson store get '' --prefix --keys-only"), "")

    @lab.slow(15)
    def test_a_destination_from_an_earlier_release_waits_for_the_export(self):
        host, = self.machines("m1")
        settings = '{"enabled": true, "intervalSeconds": 43200, "retention": 1, "volumes": false, "directory": "/share"}'
        host.run("mkdir /share; keelson up --members 1; keelson store put /backup-settings", input=settings)
        self.assertIn("export-key", host.fails("keelson backups run"))
        self.assertEqual((files(host, "/share"), len(files(host)), findings(host)), ([], 1, ["BackupsPaused"]))
        self.assertIn("stay on this host until", host.run(f"keelson down; echo 0.1.14 > {DIRECTORY}/run/version; keelson up"))
        host.run(UPGRADE)
        for command in "plan", "apply":
            self.assertIn("export-key", host.fails(f"keelson upgrade {command}"))
        host.run("keelson backups export-key /key; keelson upgrade apply")
        lab.until(lambda: record(host, "localhost")["lastSuccess"]["location"].startswith("/share/"), host.logs)
        self.assertEqual(findings(host), [])

    @lab.slow(40)
    def test_a_converted_and_reset_host_restores_with_its_key_and_its_volumes(self):
        host, = self.machines("m1")
        host.run("keelson up --members 1; keelson backups export-key /key; keelson backups run")
        create(host, claim("data"), stateful_set("db", "echo start >> /data/file; exec sleep 3600", ["data"]))
        host.kubectl("rollout", "status", "statefulset/db")
        host.run("keelson init --convert; keelson backup /backup; keelson reset --force; keelson restore /backup")
        self.assertEqual(list(self.hosts(host)), ["n1"])
        lab.until(lambda: host.kubectl("exec", "db-0", "--", "cat", "/data/file", check=False).count("start") > 1, host.logs)
        host.run("keelson reset --force --purge --delete-backups --yes")
        self.assertEqual(host.run(f"find {DIRECTORY} -type f"), "")
        self.assertIn("yourself", host.fails("keelson up --members 1; keelson backups run; keelson down --purge"
                                             "; keelson reset --purge --delete-backups --yes"))

    @lab.slow(40)
    def test_three_new_hosts_share_one_key_and_fail_only_the_items_that_need_a_decision(self):
        c1, *others = hosts = self.machines("c1", "c2", "c3")
        c1.run("keelson init")
        for host in others:
            host.join(c1, "all")
        expected = {"clients reach the API through a single host", "systemd does not start Keelson at boot",
                    "backups stay on the cluster's hosts", "the store's files on this host are not encrypted"}

        def failures(host):
            return set(re.findall(r"^FAIL.{16} *(.*)", host.fails("keelson doctor --production >&2"), re.MULTILINE))
        for host in hosts:
            self.assertEqual(failures(host), expected | {"the backup key has not been exported"})
        key = c1.run("keelson backups export-key -")
        for host in hosts:
            self.assertEqual(failures(host), expected)
        # The key is also available without a quorum.
        for host in hosts[:2]:
            host.power_off()
        hosts[2].run("keelson backup /backup; cat > /key; keelson backup --verify /backup --passphrase-file /key", input=key)
