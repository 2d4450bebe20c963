"""Dockerfile syntax, secrets, the layer cache and private base images, as Docker's reference describes them."""

import base64
import json
import tarfile
import uuid
from pathlib import Path

import lab
from pipeline_rig import HOST, PipelineCase, answer, write
from test_app import AppCase

SERVE = 'EXPOSE 80\nCMD ["httpd", "-f", "-h", "/www"]\n'
SYNTAX = r"""# syntax=docker/dockerfile:1
ARG BASE=busybox
FROM missing AS unused
FROM --platform=$BUILDPLATFORM ${BASE} AS tools
ARG TARGETOS WORD="it's"
ENV GREETING="$WORD \$here" ARCHIVE=app.tar.gz
WORKDIR /www
COPY --chmod=755 <<-"END" /bin/greet
	#!/bin/sh
	echo "$GREETING"
	END
COPY <<END expanded
${ARCHIVE%%.*} on $TARGETOS ${UNSET:-default}
END
RUN <<END
set -e
# A comment inside.
greet > greeting
echo visible-$((6 * 7))
END
RUN --mount=type=secret,id=token --mount=type=secret,id=token,env=TOKEN \
    # A comment between the lines.
    echo $(wc -c < /run/secrets/token) ${#TOKEN} > lengths
RUN --network=none ip -o link | grep -v DOWN | grep -vc lo: > links || true
COPY --parents --exclude=**/*.md src/./*/* parents/
FROM busybox
LABEL org.example.team="the shop"
VOLUME /www
COPY --link --from=tools /www /www
RUN --mount=from=tools,target=/tools cd /www && find parents -type f > files && ls /tools/run/secrets > left; true
"""


@lab.slow(120)
class Dockerfiles(AppCase):
    def test_current_syntax(self):
        folder = self.folder("syntax", {"Dockerfile": SYNTAX + SERVE, "src/a/b.txt": "", "src/a/c.md": "", "../key": "sesame"})
        output = self.new(folder, "--ephemeral", f"--secret=id=token,src={folder.parent}/key").stdout
        self.assertIn("visible-42", output)
        url = output.split()[-1]
        lab.until(lambda: answer(url + "files"), output)
        expected = {"greeting": "it's $here\n", "expanded": "app on linux default\n", "lengths": "6 6\n",
                    "links": "0\n", "files": "parents/a/b.txt\n", "left": ""}
        self.assertEqual({name: answer(url + name) for name in expected}, expected)
        lab.until(lambda: "org.example.team" in self.kubectl("describe", "pods", "--show-events=true").stdout, "the image's labels")

    def test_triggers_scripts_and_writable_mounts(self):
        dockerfile = ("FROM busybox AS base\nVOLUME /www\nONBUILD COPY version /trigger\nFROM base\n"
                      "RUN --mount=target=/s,rw --mount=from=busybox,source=/etc,target=/e,rw echo dirty | tee /s/version /e/passwd\n"
                      "COPY version /\nRUN <<END\n#!/bin/sh\ncat /trigger /version > /www/both\nEND\n")
        url = self.new(self.folder("triggers", {"Dockerfile": dockerfile + SERVE}), "--ephemeral").stdout.split()[-1]
        self.assertEqual(lab.until(lambda: answer(url + "both"), "the file"), "oneone")

    def test_chown_applies_to_the_files_of_an_archive(self):
        folder = self.folder("archive", {"Dockerfile": (
            "FROM busybox\nADD --chown=5:6 app.tgz /www/\nADD --chown=7:8 version /www/renamed\n"
            "RUN cd /www && stat -c %u:%g inner/file renamed > owners\n" + SERVE)})
        with tarfile.open(folder / "app.tgz", "w:gz") as archive:
            archive.add(folder / "version", "inner/file")
        url = self.new(folder).stdout.split()[-1]
        self.assertEqual(lab.until(lambda: answer(url + "owners"), "the file"), "5:6\n7:8\n")

    def test_a_step_runs_again_only_if_its_inputs_change(self):
        def build(*flags, **files):
            version = str(uuid.uuid4())
            write(folder, files | {"version": version})
            url = self.new(folder, *flags).stdout.split()[-1]
            lab.until(lambda: answer(url + "version") == version, "the new version")
            return answer(url + "run")

        folder = self.folder("cached", {"lock": "1", "Dockerfile": (
            "FROM busybox\nARG MODE\nCOPY lock /www/\nRUN cat /proc/sys/kernel/random/uuid > /www/run\n"
            "COPY version /www/\n" + SERVE)})
        first = build()
        self.assertEqual(build(lock="1"), first)
        self.assertEqual(len({first, build(lock="2"), build("--build-arg=MODE=x"), build("--no-cache")}), 4)

    def test_a_private_base_image_needs_a_pull_secret(self):
        address, directory = f"{HOST}:5002", self.folder("private", {})
        write(directory, {"Dockerfile": f"FROM {address}/library/busybox\nCOPY version /www/\n{SERVE}"})
        certificate, key, users = (f"{directory.parent}/{name}" for name in ("crt", "key", "users"))
        lab.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=registry",
                "-addext", f"subjectAltName=IP:{HOST}", "-out", certificate, "-keyout", key)
        Path(users).write_text("ada:" + lab.run("perl", "-e", f"print crypt('sesame', '$2b$04${'.' * 22}')").stdout)
        self.enterContext(lab.registry(address, {"tls": {"certificate": certificate, "key": key}},
                                       auth={"htpasswd": {"realm": "test", "path": users}}))
        self.create({"kind": "Secret", "metadata": {"name": "login"}, "type": "kubernetes.io/dockerconfigjson",
                     "stringData": {".dockerconfigjson": '{"auths": {}}', "ca.crt": Path(certificate).read_text()}})
        self.patch("default", {"imagePullSecrets": [{"name": "login"}]}, "serviceaccounts")
        self.assertIn("authentication required", self.new(directory, check=False).stdout)
        logins = {"auths": {address: {"auth": base64.b64encode(b"ada:sesame").decode()}}}
        self.patch("login", {"stringData": {".dockerconfigjson": json.dumps(logins)}}, "secrets")
        url = self.new(directory).stdout.split()[-1]
        lab.until(lambda: answer(url + "version") == "one", "the application")


@lab.slow(40)
class TestNamespace(PipelineCase):
    def test_tests_run_in_a_namespace_that_has_agreed(self):
        self.kubectl("create", "namespace", "staging")
        self.addCleanup(self.kubectl, "delete", "namespace", "staging")
        self.cluster.call("POST", "/api/v1/namespaces/staging/secrets",
                          {"metadata": {"name": "git"}, "data": self.get("git", "secrets")["data"]})
        self.push("one")
        self.make_pipeline({"pollSeconds": 0}, testNamespace="staging",
                           tests=[{"name": "where", "command": ["grep", "search", "/etc/resolv.conf"]}])
        self.assertIn("keelson.dev/tests-of", self.pipeline("run", "web", check=False).stdout)
        self.kubectl("annotate", "namespace", "staging", f"keelson.dev/tests-of={self.namespace}")
        self.assertIn("search staging.svc", self.pipeline("run", "web").stdout)
        self.wait_answer("one")
