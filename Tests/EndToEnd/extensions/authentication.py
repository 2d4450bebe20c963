"""--authentication-config, with two OIDC issuers on loopback."""

import json
import os
import signal
import sys
import time
from pathlib import Path
from typing import Any

import lab
import script_case
import supplies
from oidc_issuer import Issuer
from peers import Client, Cluster, administrator

STAFF = "https://staff.example"


class AuthenticationConfiguration(script_case.ScriptCase):
    def setUp(self) -> None:
        super().setUp()
        self.staff, self.robots = (self.issuer(name) for name in ("staff", "robots"))
        self.staff.name = STAFF
        self.file = Path(self.scratch, "public", "authentication.yaml")
        self.file.parent.mkdir()
        self.file.parent.chmod(0o755)
        self.flag = f"--apiserver-flag=authentication-config={self.file}"

    def issuer(self, name: str) -> Issuer:
        Path(self.scratch, name).mkdir()
        issuer = Issuer(f"{self.scratch}/{name}")
        self.addCleanup(issuer.stop)
        return issuer

    def staff_entry(self) -> dict[str, Any]:
        return {
            "issuer": {"url": STAFF, "discoveryURL": f"{self.staff.url}/.well-known/openid-configuration",
                       "certificateAuthority": Path(self.staff.authority).read_text(),
                       "audiences": ["web", "cluster"], "audienceMatchPolicy": "MatchAny"},
            "claimValidationRules": [{"claim": "tenant", "requiredValue": "ours"},
                                     {"expression": "claims.exp - claims.iat <= 3600", "message": "too long"}],
            "claimMappings": {"username": {"expression": "'staff:' + claims.sub"}, "uid": {"claim": "sub"},
                              "groups": {"expression": "claims.groups"},
                              "extra": [{"key": "example.com/tenant", "valueExpression": "claims.tenant"}]},
            "userValidationRules": [{"expression": "user.groups.all(g, !g.startsWith('system:'))", "message": "reserved"}]}

    def robots_entry(self) -> dict[str, Any]:
        return {"issuer": {"url": self.robots.url, "audiences": ["cluster"],
                           "certificateAuthority": Path(self.robots.authority).read_text()},
                "claimMappings": {"username": {"claim": "sub", "prefix": "robot:"}}}

    def write(self, version: str = "v1", mode: int = 0o644, **fields: Any) -> None:
        new = self.file.with_suffix(".new")
        new.write_text(json.dumps({"apiVersion": f"apiserver.config.k8s.io/{version}",
                                   "kind": "AuthenticationConfiguration", **fields}))
        new.chmod(mode)
        new.replace(self.file)

    def staff_token(self, **changes: Any) -> str:
        return str(self.staff.token("ES256", **{"tenant": "ours", "iat": int(time.time())} | changes))

    def user(self, token: str) -> Any:
        """Returns the token's user, or the status code of the rejection."""
        code, body = Client(Cluster(self.cluster), token).ask("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", {})
        return body["status"]["userInfo"] if code == 201 else code

    def anonymous(self, path: str) -> int:
        return int(Client(Cluster(self.cluster)).ask("GET", path)[0])

    def keelson(self, *arguments: str) -> str:
        done = lab.run(lab.KEELSON, *arguments, f"--dir={self.cluster}", check=False)
        return str(done.stdout + done.stderr)

    def test_maps_and_validates_the_tokens_of_two_issuers(self) -> None:
        self.write("v1beta1", jwt=[self.staff_entry(), self.robots_entry()],
                   anonymous={"enabled": True, "conditions": [{"path": "/livez"}]})
        self.up("--nodes=0", self.flag)
        self.assertEqual(self.user(self.staff_token()), {
            "username": "staff:ann", "uid": "ann", "groups": ["divers", "system:authenticated"],
            "extra": {"example.com/tenant": ["ours"]}})
        self.assertEqual(self.user(self.robots.token("RS256")), {"username": "robot:ann", "groups": ["system:authenticated"]})
        invalid: list[dict[str, Any]] = [{"aud": "other"}, {"tenant": "theirs"}, {"iat": 1}, {"groups": ["system:masters"]}, {"sub": 1}]
        for changes in invalid:
            self.assertEqual(self.user(self.staff_token(**changes)), 401, changes)
        self.assertEqual(self.user(self.staff_token(iss=self.robots.url)), 401)
        review = administrator(Cluster(self.cluster)).must(
            "POST", "/apis/authentication.k8s.io/v1/tokenreviews", {"spec": {"token": self.staff_token(iat=1)}})
        self.assertIn("failed: too long", review["status"]["error"])
        self.assertEqual([self.anonymous(path) for path in ("/livez", "/livez/ping", "/version")], [200, 401, 401])

    def test_reloads_a_valid_file_and_reports_an_invalid_one(self) -> None:
        self.write(jwt=[self.robots_entry()])
        self.up("--nodes=0", self.flag)
        robot = self.robots.token("ES256")
        self.assertEqual((self.user(robot)["username"], self.user(self.staff_token())), ("robot:ann", 401))
        self.write(jwt=[self.staff_entry() | {"userValidationRule": []}])
        lab.until(lambda: "cannot reload" in self.keelson("status"), "the problem in the status")
        self.assertIn("jwt[0].userValidationRule", Path(self.cluster, "logs/apiserver-1.log").read_text())
        self.assertRegex(self.keelson("up"), "(?s)Warning: the API server could not start again.*jwt")
        plan = Path(self.cluster, "cluster.json").read_text()
        for flag in ("--restart", "--api-servers=2"):
            self.assertRegex(self.keelson("up", flag), "(?s)the API server could not start again.*then try again")
        self.assertEqual(Path(self.cluster, "cluster.json").read_text(), plan)
        self.assertEqual((self.user(robot)["username"], self.anonymous("/version")), ("robot:ann", 200))
        self.write(jwt=[self.staff_entry()], anonymous={"enabled": False})
        lab.until(lambda: self.user(robot) == 401, "the removal of the issuer")
        self.assertEqual((self.user(self.staff_token())["username"], self.anonymous("/livez")), ("staff:ann", 401))
        lab.until(lambda: "cannot reload" not in self.keelson("status"), "a status without the problem")

    def test_reloads_a_file_that_only_its_owner_can_read(self) -> None:
        self.write(jwt=[self.robots_entry()], mode=0o600)
        self.up("--nodes=0", self.flag)
        robot = self.robots.token("ES256")
        self.assertEqual(self.user(robot)["username"], "robot:ann")
        self.write(jwt=[], mode=0o600)
        lab.until(lambda: self.user(robot) == 401, "the removal of the issuer")
        self.file.write_text(json.dumps(json.loads(self.file.read_text()) | {"jwt": [self.robots_entry()]}))
        lab.until(lambda: self.user(robot) != 401, "the change in place")
        self.assertEqual(self.file.stat().st_mode & 0o777, 0o600)
        self.assertIn("No problems found", self.keelson("status"))
        self.file.unlink()
        lab.until(lambda: "cannot reload" in self.keelson("status"), "the missing file in the status")

    @lab.slow(15)
    def test_a_restore_brings_back_the_file(self) -> None:
        self.write(jwt=[self.robots_entry()], anonymous={"enabled": False})
        self.up("--nodes=0", self.flag)
        lab.run(lab.KEELSON, "backup", f"{self.scratch}/backup.tar", "--plaintext", f"--dir={self.cluster}")
        self.down()
        self.file.unlink()
        lab.run(lab.KEELSON, "restore", f"{self.scratch}/backup.tar", f"--dir={self.cluster}")
        self.assertEqual((self.user(self.robots.token("ES256"))["username"], self.anonymous("/livez")), ("robot:ann", 401))

    def test_up_names_the_file_that_became_invalid_while_the_cluster_was_down(self) -> None:
        self.write(jwt=[])
        self.up("--nodes=0", self.flag)
        self.keelson("down")
        log = Path(self.cluster, "logs/supervise.log").read_text()
        self.write(jwt=[], unknown=1)
        self.assertIn(f"{self.file}: unknown: unknown field", self.keelson("up"))
        self.assertEqual(Path(self.cluster, "logs/supervise.log").read_text(), log)

    def test_a_restart_by_up_is_not_a_crash_and_up_ends_the_backoff(self) -> None:
        def logged(message: str) -> int:
            lines = Path(self.cluster, "logs/supervise.log").read_text().splitlines()
            return sum(message in line and "apiserver-1" in line for line in lines)

        self.write(jwt=[])
        self.up("--nodes=0")
        self.up(self.flag)
        lab.until(lambda: logged("process stopped for a restart"), "the restart in the log")
        self.assertEqual(logged("process exited"), 0)
        self.write(jwt=[], unknown=1)
        lab.until(lambda: "cannot reload" in self.keelson("status"), "the problem in the status")
        os.kill(int(Path(self.cluster, "run/apiserver-1.pid").read_text().split()[0]), signal.SIGKILL)
        lab.until(lambda: logged("process exited") >= 5, "the crash loop")
        self.write(jwt=[])
        self.up()
        self.assertFalse(Path(self.cluster, "run/apiserver-1.crashes").exists())

    def test_up_refuses_what_it_cannot_honor(self) -> None:
        entry = self.robots_entry()
        entry["issuer"]["egressSelectorType"] = "cluster"
        self.write(jwt=[entry])
        self.assertIn("jwt[0].issuer.egressSelectorType", self.keelson("up", self.flag))
        self.write(jwt=[])
        self.assertIn("cannot be combined with --oidc-client-id", self.keelson("up", self.flag, "--apiserver-flag=oidc-client-id=a"))
        self.assertFalse(Path(self.cluster).exists())


if __name__ == "__main__":
    supplies.need("openssl", "openssl")
    sys.exit(script_case.main())
