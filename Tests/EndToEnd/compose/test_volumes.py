"""Volumes that several projects or services use, and the files of secrets."""

import json
import os

import lab
from compose_rig import ProjectCase

APP = "services: {app: {image: busybox, command: sleep 600, init: true, restart: always, volumes: ['v:/data']}}\n"


class VolumeCase(ProjectCase):
    def project(self, name, definition):
        """Returns a function that runs commands of a project whose service has this volume at /data."""
        self.write(f"{name}.yaml", APP + f"volumes: {{v: {definition}}}")

        def compose(*words, **options):
            return self.compose("-p", name, "-f", f"{name}.yaml", *words, **options)
        self.addCleanup(compose, "down", "-v")
        return compose

    def inside(self, compose, script, service="app"):
        return compose("exec", "-T", service, "sh", "-c", script).stdout

    def volume(self, *words, **options):
        return lab.cluster.keelson("volume", *words, **options)


class SharedVolumes(VolumeCase):
    def test_a_named_volume_is_shared_until_its_last_project_deletes_it(self):
        first, second = (self.project(name, "{name: my_media}") for name in ("blog", "wiki"))
        first("up", "-d")
        self.inside(first, "echo photo > /data/file")
        second("up", "-d")
        self.assertEqual(self.inside(second, "cat /data/file"), "photo\n")
        self.assertEqual(second("volumes", "-q").stdout, "my_media\n")
        self.assertIn("still used by wiki", first("down", "-v").stderr)
        second("up", "-d", "--force-recreate")
        self.assertEqual(self.inside(second, "cat /data/file"), "photo\n")
        second("down", "-v")
        first("up", "-d")
        self.assertEqual(self.inside(first, "ls /data"), "")

    def test_an_external_volume_is_created_by_hand_and_outlives_its_project(self):
        compose = self.project("blog", "{name: uploads, external: true}")
        self.assertIn("keelson volume create uploads", compose("up", "-d", check=False).stderr)
        self.addCleanup(lab.run, "kubectl", "delete", "namespace", "keelson-volumes", env=lab.cluster.environment)
        self.assertEqual(self.volume("create", "--label=team=a", "uploads").stdout, "uploads\n")
        compose("up", "-d")
        self.inside(compose, "echo kept > /data/file")
        self.assertIn("in use", self.volume("rm", "uploads", check=False).stderr)
        compose("down", "-v")
        self.assertEqual(compose("run", "--rm", "app", "cat", "/data/file").stdout, "kept\n")
        self.assertEqual(json.loads(self.volume("inspect", "uploads").stdout)[0]["Labels"], {"team": "a"})
        compose("down")
        self.volume("rm", "uploads")
        self.assertNotIn("uploads", self.volume("ls", "-q").stdout.split())

    @lab.slow(15)
    def test_a_project_s_own_volume_is_external_under_its_prefixed_name(self):
        owner, backup = self.project("blog", "{}"), self.project("wiki", "{name: blog_v, external: true}")
        owner("up", "-d")
        self.inside(owner, "echo rows > /data/file")
        backup("up", "-d")
        self.assertEqual(self.inside(backup, "cat /data/file"), "rows\n")

    @lab.slow(20)
    def test_two_existing_volumes_of_one_name_keep_their_data(self):
        first, second = (self.project(name, "{name: media}") for name in ("blog", "wiki"))
        first("up", "-d")
        self.inside(first, "echo first > /data/file")
        # Earlier releases did not record the name.
        lab.run("kubectl", "-n", "blog", "annotate", "pv,pvc", "--all", "compose.keelson.dev/volume-name-",
                env=lab.cluster.environment)
        second("up", "-d")
        self.inside(second, "echo second > /data/file")
        self.assertIn("keeps its own data", first("up", "-d", "--force-recreate").stderr)
        self.assertEqual([self.inside(each, "cat /data/file") for each in (first, second)], ["first\n", "second\n"])

    @lab.slow(20)
    def test_an_editor_of_another_namespace_can_neither_mount_nor_delete_a_volume(self):
        def kubectl(*words):
            return lab.run("kubectl", "-n", "rival", *words, env=lab.cluster.environment).stdout

        owner = self.project("blog", "{name: media}")
        owner("up", "-d")
        self.inside(owner, "echo private > /data/file")
        kubectl("create", "namespace", "rival")
        self.addCleanup(kubectl, "delete", "namespace", "rival")
        kubectl("create", "serviceaccount", "editor")
        kubectl("create", "rolebinding", "editor", "--clusterrole=edit", "--serviceaccount=rival:editor")
        config = json.loads(kubectl("config", "view", "--flatten", "--minify", "-o=json"))
        config["users"][0]["user"] = {"token": kubectl("create", "token", "editor").strip()}
        self.write("editor.json", json.dumps(config))
        as_editor = f"--kubeconfig={self.folder}/editor.json"
        external = self.project("rival", "{name: media, external: true}")
        self.assertIn("not found", external("up", "-d", as_editor, check=False).stderr)
        rival = self.project("rival", "{name: media}")
        self.assertIn("not shared", rival("up", "-d", as_editor).stderr)
        self.assertEqual(self.inside(rival, "ls /data"), "")
        self.assertIn("forbidden", self.volume("rm", as_editor, "media", check=False).stderr)
        rival("down", "-v", as_editor)
        self.assertEqual(self.inside(owner, "cat /data/file"), "private\n")

    @lab.slow(40)
    def test_a_backup_restores_a_shared_volume_for_all_its_projects(self):
        def contents(compose):
            return compose("exec", "-T", "app", "cat", "/data/file", check=False).stdout

        first, second = (self.project(name, "{name: media}") for name in ("blog", "wiki"))
        for compose in first, second:
            compose("up", "-d")
        self.inside(first, "echo saved > /data/file")
        lab.cluster.keelson("backup", f"{self.folder}/backup.tar", "--plaintext", "--volumes")
        self.inside(first, "echo later > /data/file")
        lab.cluster.keelson("restore", f"{self.folder}/backup.tar", "--claim=wiki/media", "--yes")
        lab.until(lambda: contents(first) == contents(second) == "saved\n", "the restored file in both projects")


class OtherVolumes(VolumeCase):
    def test_services_share_a_tmpfs_volume(self):
        self.write("compose.yaml", """
            x-app: &app {image: busybox, command: sleep 600, init: true, volumes: ["sockets:/data"]}
            services: {app: *app, proxy: *app}
            volumes: {sockets: {driver_opts: {type: tmpfs, device: tmpfs, o: size=1m}}}
            """)
        self.compose("up", "-d")
        self.inside(self.compose, "echo hello > /data/file")
        self.assertEqual(self.inside(self.compose, "cat /data/file; stat -fc %T /data", "proxy"), "hello\ntmpfs\n")

    def test_a_tmpfs_is_empty_after_a_crash(self):
        self.write("compose.yaml", """
            services:
              app:
                image: busybox
                command: sh -c '[ -e /crashed ] && exec sleep 600; touch /t/file /crashed; exit 1'
                init: true
                restart: always
                tmpfs: /t
            """)
        self.compose("up", "-d")
        script = "pidof sleep >/dev/null && ls /t | wc -l"
        count = lab.until(lambda: self.compose("exec", "-T", "app", "sh", "-c", script, check=False).stdout, "the restart")
        self.assertEqual(count, "0\n")

    def test_secrets_have_their_owners_and_an_empty_bind_volume_gets_the_image_s_files(self):
        self.write("compose.yaml", """
            include: [{path: lib/secrets.yaml, env_file: lib.env}]
            services:
              app:
                image: busybox
                user: "1005"
                secrets: [{source: key, mode: 0400}, {source: token, uid: "1005", gid: "7", mode: 0440}]
                volumes: ["settings:/etc"]
            secrets: {key: {file: key.txt}}
            volumes: {settings: {driver_opts: {type: none, o: bind, device: ./settings}}}
            """)
        self.write("lib/secrets.yaml", "secrets: {token: {environment: TOKEN}}")
        self.write("lib.env", "TOKEN=included")
        self.write("key.txt", "file\n")
        os.chmod(self.folder / "key.txt", 0o644)
        (self.folder / "settings").mkdir()
        script = "cd /run/secrets; stat -c '%a %u %g' token; cat key token"
        self.assertEqual(self.compose("run", "--rm", "app", "sh", "-c", script).stdout, "440 1005 7\nfile\nincluded")
        self.assertIn("root:", (self.folder / "settings/passwd").read_text())

    @lab.slow(15)
    def test_anonymous_volumes_are_renewed_and_an_image_is_mounted(self):
        self.write("compose.yaml", """
            services:
              app:
                image: nginx
                volumes: [/cache, {type: image, source: busybox, target: /other, image: {subpath: etc}}]
                depends_on: [db]
              db: {image: nginx, volumes: [/rows]}
            """)
        self.compose("up", "-d")
        self.assertIn("root:", self.inside(self.compose, "touch /cache/file && cat /other/passwd"))
        self.inside(self.compose, "touch /rows/file", "db")
        self.compose("up", "-d", "-V", "app")
        self.assertEqual(self.inside(self.compose, "ls /cache"), "")
        self.assertEqual(self.inside(self.compose, "ls /rows", "db"), "file\n")

    @lab.slow(20)
    def test_a_driver_names_a_storage_class_and_changes_only_on_request(self):
        compose = self.project("blog", "{labels: {tier: old}}")
        compose("up", "-d")
        self.inside(compose, "echo rows > /data/file")
        self.project("blog", "{driver: rexray/ebs}")
        self.assertIn("StorageClass named rexray-ebs", compose("up", "-d", check=False).stderr)
        self.project("blog", "{driver: local-path, labels: {tier: new}}")
        self.assertIn("keeps its earlier driver", compose("up", "-d").stderr)
        self.assertEqual(self.inside(compose, "cat /data/file"), "rows\n")
        self.assertEqual(self.volume("inspect", "-f", "{{.Labels.tier}}", "blog_v").stdout, "new\n")
        compose("up", "-d", "--yes")
        self.assertEqual(self.inside(compose, "ls /data"), "")
