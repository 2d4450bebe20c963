"""Runs the tests in go_client_test.go, which use Debian's Go client library, on a store of three members."""

import os
import sys
from pathlib import Path

import lab
import supplies
from three_members import PASSWORD, USER, ThreeMembers, main

GOPATH = "/usr/share/gocode"


def build():
    """Returns the path of the test binary."""
    assert os.path.isdir(f"{GOPATH}/src/go.etcd.io/etcd"), "apt-get install -y golang-etcd-server-dev"
    directory = f"{supplies.BUILD}/go-client"
    os.makedirs(directory, exist_ok=True)
    environment = {"GO111MODULE": "off", "GOPATH": GOPATH, "GOCACHE": f"{directory}/cache", "CGO_ENABLED": "0"}
    lab.run(supplies.need("go", "golang-go"), "test", "-c", "-vet=off", "-o", f"{directory}/tests", "go_client_test.go",
            cwd=Path(__file__).parent, env=environment, timeout=900)
    return f"{directory}/tests"


@lab.slow(120)
class GoClient(ThreeMembers):
    def run_go_tests(self, *flags):
        endpoints = ",".join(member.client for member in self.members)
        output = lab.run(TESTS, "-test.v", "-test.timeout=200s", f"-endpoints={endpoints}", *flags, timeout=240).stdout
        print(output)
        self.assertEqual(output.count("--- PASS"), 8)

    def test_without_auth(self):
        self.run_go_tests()

    def test_as_a_user_that_is_limited_to_its_prefix(self):
        self.enable_auth("Test")
        self.run_go_tests(f"-user={USER}", f"-password={PASSWORD}")


if __name__ == "__main__":
    TESTS = build()
    sys.exit(main())
