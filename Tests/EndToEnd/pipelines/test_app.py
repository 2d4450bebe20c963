"""`keelson app new`, and what the registry's gateway lets a namespace do."""

import hashlib
import os
import tempfile
from pathlib import Path
from urllib.request import Request

import lab
from pipeline_rig import DOCKERFILE, HOST, answer, enable, write


class AppCase(lab.Case):
    def folder(self, name, files):
        folder = Path(tempfile.mkdtemp(dir=lab.SCRATCH), name)
        write(folder, {"Dockerfile": DOCKERFILE, "version": "one"} | files)
        return folder

    def new(self, folder, *flags, **options):
        return self.cluster.keelson(
            "app", "new", str(folder), "-n", self.namespace, *flags, **options)


@lab.slow(25)
class App(AppCase):
    def test_a_folder_answers_at_the_printed_address(self):
        long_name = "ü " * 60
        folder = self.folder("My Shop", {
            "Dockerfile": DOCKERFILE + "ARG WORD\nCOPY --link . /www/\nRUN echo $WORD >/www/word\n",
            ".dockerignore": "**/*.key\r\nDockerfile\r\n", "deep/secret.key": "", long_name: "far"})
        Path(folder, "link").symlink_to(long_name)
        shown = self.new(folder, "--build-arg=WORD=a $(b)").stdout
        url = shown.split()[-1]
        self.assertIn("sending 3 files", shown)
        lab.until(lambda: answer(url) == "one", shown)
        self.assertEqual((answer(url + "word"), answer(url + "link")), ("a $(b)\n", "far"))
        self.assertIsNotNone(self.get("my-shop", "deployments"))
        self.assertEqual(self.get("", "jobs")["items"], [])


class Names(AppCase):
    def test_a_directory_with_a_similar_name_does_not_replace_the_application(self):
        folder = self.folder("my_app", {"Dockerfile": DOCKERFILE + "VOLUME /data\n"})
        self.assertIn("lost at every restart", self.new(folder, check=False).stderr)
        self.assertIsNone(self.get("my-app", "deployments"))
        self.new(folder, "--ephemeral")
        self.assertIn("was built from the directory my_app", self.new(self.folder("my-app", {}), check=False).stderr)


class Gateway(lab.Case):
    def status(self, token, method, path):
        name = "gateway.keelson-pipelines.svc"
        service = self.cluster.call("GET", "/api/v1/namespaces/keelson-pipelines/services/gateway")
        done = lab.run("curl", "-sS", "-o", "/dev/null", "-w", "%{http_code}", "-X", method,
                       "--cacert", f"{self.cluster.folder}/addons/pipelines/ca.crt",
                       "--resolve", f"{name}:443:{service['spec']['clusterIP']}",
                       "--user", f"pod:{token.strip()}", f"https://{name}/v2/{path}")
        return int(done.stdout)

    def test_a_namespace_pushes_only_below_its_name(self):
        token = self.kubectl("create", "token", "default", "--audience=keelson.dev/registry").stdout
        for_api = self.kubectl("create", "token", "default").stdout
        own = f"{self.namespace}/web/blobs/uploads/"
        self.assertEqual(self.status(token, "POST", own), 202)
        self.assertEqual(self.status(token, "POST", "other/web/blobs/uploads/"), 403)
        self.assertEqual(self.status(for_api, "POST", own), 401)


@lab.slow(85)
class MoreApps(AppCase):
    def test_a_relative_mount_lies_in_the_working_folder(self):
        dockerfile = DOCKERFILE.replace("busybox", "busybox AS base") + (
            "USER 0\nENV TOP=/src\nWORKDIR $TOP\nFROM base\nWORKDIR app\r\n"
            "RUN --mount=type=cache,target=/cache --mount=type=cache,target=.cache \\\r\n"
            "    --mount=type=bind,source=version,target=lock cp /src/app/lock /www/both\n"
            "RUN --mount=type=bind,target=. cat version >>/www/both\n")
        url = self.new(self.folder("mounts", {"Dockerfile": dockerfile})).stdout.split()[-1]
        lab.until(lambda: answer(url + "both") == "oneone", "the mounted files")

    def test_a_large_image_serves_as_the_base_of_another(self):
        base = self.folder("base", {"Dockerfile": DOCKERFILE + "COPY large /\n"})
        large = os.urandom(100 << 20)
        Path(base, "large").write_bytes(large)
        self.new(base)
        dockerfile = (f"FROM registry.keelson-registry.svc/{self.namespace}/base AS sum\n"
                      "RUN md5sum /large >/www/sum\nFROM busybox\nRUN false\n")
        self.cluster.up("--ingress", "all")
        self.new(self.folder("top", {"Dockerfile": dockerfile}), "--target=sum", "--port=8080",
                 "--host=top.example")
        request = Request(f"http://{HOST}/sum", headers={"Host": "top.example"})
        page = lab.until(lambda: answer(request), "the Ingress")
        self.assertEqual(page.split()[0], hashlib.md5(large).hexdigest())

    def test_the_add_ons_are_enabled_and_an_editor_may_update(self):
        self.addCleanup(enable, self.cluster)
        for name in "pipelines", "registry":
            self.cluster.keelson("addon", "disable", name)
        folder = self.folder("bare", {"Dockerfile": (
            'FROM scratch\nCOPY . /\nEXPOSE 80\nCMD ["/busybox", "httpd", "-f"]\n')})
        lab.run("cp", lab.need("busybox", "busybox-static"), str(folder))
        url = self.new(folder).stdout.split()[-1]
        write(folder, {"version": "two"})
        self.new(folder, self.editor())
        lab.until(lambda: answer(url + "version") == "two", "the update")

    def editor(self):
        """Returns the flag for a user who has the role `edit` in this namespace, and no other."""
        self.kubectl("create", "rolebinding", "edit", "--clusterrole=edit",
                     f"--serviceaccount={self.namespace}:default")
        token = self.kubectl("create", "token", "default").stdout.strip()
        path = Path(lab.SCRATCH, "editor")
        path.write_text(self.kubectl("config", "view", "--flatten").stdout)
        flag = f"--kubeconfig={path}"
        self.kubectl(flag, "config", "set-credentials", "editor", f"--token={token}")
        self.kubectl(flag, "config", "set-context", "--current", "--user=editor")
        return flag

    def test_bad_input_is_refused_and_deploys_nothing(self):
        self.kubectl("create", "service", "clusterip", "taken", "--tcp=80")
        for files, flags, complaint in [
            ({}, ["--file=Other"], "bad/Other"),
            ({}, ["--name=taken"], "was not created by 'keelson app new'"),
            ({}, ["--port=0"], "--port"),
            ({}, ["--host=http://shop"], "host"),
            ({}, ["--env=A"], "NAME=VALUE"),
            ({".dockerignore": "a\n[b"}, [], ".dockerignore: line 2"),
            ({"Dockerfile": "FROM busybox\nRUN exit 7"}, [], "code 7"),
        ]:
            with self.subTest(complaint):
                done = self.new(self.folder("bad", files), *flags, check=False)
                self.assertIn(complaint, done.stderr)
                self.assertIsNone(self.get("bad", "deployments"))
