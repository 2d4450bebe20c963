"""Runs the scripts of the manual's page `reconciler-recipes` with nginx, PostgreSQL and kubectl.

    Tests/EndToEnd/run store/recipes
"""

import http.server
import json
import os
import re
import shutil
import subprocess
import sys
import threading
import unittest
from pathlib import Path

from members import KEELSON, ROOT, Case, free_url, run, until

sys.path.append(f"{ROOT}/Tests/EndToEnd/containers")
import supplies

PAGE = Path(ROOT, "Sources/Programs/Manual/Pages/store/reconciler-recipes.md").read_text()


class Recipes(Case):
    def setUp(self):
        super().setUp()
        supplies.need("jq", "jq")
        os.chmod(self.folder, 0o777)
        for script, name in re.findall(r"```sh\n(#!/bin/sh\n# (\w+\.sh).*?)```", PAGE, re.DOTALL):
            Path(self.folder, name).write_text(script)
            os.chmod(f"{self.folder}/{name}", 0o755)
        self.environment = {"PATH": f"{os.path.dirname(KEELSON)}:{os.environ['PATH']}", "HOME": self.folder,
                            "KEELSON_DIR": f"{self.folder}/store", "KUBECONFIG": f"{self.folder}/store/kubeconfig"}
        self.addCleanup(self.shell, "keelson store down")
        self.shell("keelson store up --members=1")

    def shell(self, script, check=True, **options):
        done = subprocess.run(["sh", "-ec", script], cwd=self.folder, env=self.environment, capture_output=True, text=True,
                              timeout=60, check=False, **options)
        assert not check or done.returncode == 0, f"{script}: {done.stderr}"
        return done.stdout

    def start(self, command, **options):
        process = self.enterContext(
            subprocess.Popen(["sh", "-c", f"exec env {command}"], cwd=self.folder, env=self.environment, **options))
        self.addCleanup(process.terminate)

    def reconcile(self, script):
        """Returns the page's command that runs a script."""
        return re.search(rf"^(.*keelson reconcile .*\./{script}.*) &$", PAGE, re.MULTILINE)[1]

    def add_programs(self, directory):
        self.environment["PATH"] = f"{directory}:{self.environment['PATH']}"

    def test_nginx(self):
        self.add_programs(f"{supplies.nginx()}/usr/sbin")
        backend = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), http.server.BaseHTTPRequestHandler))
        threading.Thread(target=backend.serve_forever, daemon=True).start()
        self.addCleanup(backend.shutdown)
        url, file = free_url(), Path(self.folder, "app.conf")
        file.write_text("upstream app { server 127.0.0.1:1 down; }")
        paths = "".join(f"{kind}_temp_path {self.folder};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        Path(self.folder, "nginx.conf").write_text(f"""pid {self.folder}/pid; error_log stderr; events {{}}
            http {{ access_log off; {paths} include {file};
                server {{ listen {url.removeprefix("http://")}; location / {{ proxy_pass http://app; }} }} }}""")
        flags = f"-e stderr -c {self.folder}/nginx.conf"
        self.start(f"nginx {flags} -g 'daemon off;'")
        self.start(self.reconcile("nginx.sh").replace("/etc/nginx/conf.d/app.conf", f"{file} {flags}"))

        def await_status(code):
            until(lambda: run("curl", "-so/dev/null", "-w%{http_code}", url, check=False).stdout == code, f"status {code}")
        self.shell("keelson store get --wait /rendered/ --prefix")
        self.shell(f"keelson store put /upstreams/web-1 127.0.0.1:{backend.server_port}")
        # The backend implements no method.
        await_status("501")
        working, difference = file.read_text(), f"keelson store diff /upstreams/ /rendered/{os.uname().nodename}/"
        for value, error in ("x; include /etc/passwd", "not an address"), ("127.0.0.1:99999", "test failed"):
            self.shell("keelson store put /upstreams/bad", input=value)
            until(lambda error=error: error in self.shell(difference), error)
        until(lambda: file.read_text() == working, "the previous configuration")
        self.shell("keelson store del /upstreams/ --prefix")
        await_status("502")

    def test_postgresql_roles(self):
        # PostgreSQL does not run as root, and other users may not be able to enter the build directory.
        shutil.copytree(f"{supplies.postgresql()}/usr", f"{self.folder}/usr", symlinks=True,
                        ignore=shutil.ignore_patterns("bitcode", "locale", "man", "doc"))
        self.add_programs(f"{self.folder}/usr/lib/postgresql/15/bin")
        self.environment |= {"PGHOST": self.folder, "PGUSER": "postgres", "PGDATA": f"{self.folder}/data"}
        self.shell("initdb --no-sync -U postgres", user=65534)
        self.start(f"postgres -h '' -k {self.folder}", user=65534)

        def await_roles(*rows):
            query = "select rolname, rolcanlogin, rolconnlimit from pg_roles where rolname !~ '^pg_' order by oid"
            until(lambda: self.shell("psql -At", input=query, check=False).splitlines() == ["postgres|t|-1", *rows], rows)
        await_roles()
        self.start(self.reconcile("roles.sh"))
        self.shell(re.search(r"^keelson store put /roles/.*", PAGE, re.MULTILINE)[0])
        await_roles("app|t|10")
        self.shell("""keelson store put "/roles/a'; \\"b" '{}'; keelson store put /roles/postgres '{}'""")
        await_roles("app|t|10", "a'; \"b|f|-1")
        until(lambda: "already exists" in self.shell("keelson store diff /roles/ /applied-roles/"), "the refusal")
        self.shell("keelson store del /roles/ --prefix")
        until(lambda: "no keys" in self.shell("keelson store diff /roles/ /applied-roles/"), "the deletions")
        await_roles()

    def test_a_custom_resource(self):
        self.add_programs(f"{ROOT}/.build/kubectl-1.37")
        self.start("keelson apiserver")
        self.start("keelson controller-manager")

        def apply(manifest):
            until(lambda: self.shell("kubectl apply -f -", input=manifest, check=False), "the API server")

        def await_field(name, path, value):
            until(lambda: self.shell(f"kubectl get {name} --ignore-not-found -o jsonpath='{path}'") == value, f"{name} {value}")
        apply(re.search(r"```yaml\n(.*?)```", PAGE, re.DOTALL)[1])
        self.shell(re.search(r"^keelson certs issue .*", PAGE, re.MULTILINE)[0])
        self.start(self.reconcile("websites.sh"))
        for generation, html in enumerate(["<p>$(one)</p>", '"two"'], 1):
            apply(json.dumps({"apiVersion": "example.com/v1", "kind": "Website", "metadata": {"name": "shop"},
                              "spec": {"html": html}}))
            await_field("website/shop", "{.status.observedGeneration}", str(generation))
            await_field("configmap/shop", r"{.data.index\.html}", html)
        self.shell("kubectl delete website shop")
        await_field("configmap/shop", "{.metadata.name}", "")


if __name__ == "__main__":
    unittest.main()
