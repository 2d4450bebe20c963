"""Debian's nginx with the `location` blocks that ingress-nginx writes for a list of Ingress rules.

The blocks follow "Ingress Path Matching" in the ingress-nginx user guide.
"""

import contextlib
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import lab
import supplies


@dataclass(frozen=True)
class Rule:
    ingress: str
    host: str
    path: str
    kind: str
    uses_regex: bool


def locations(rules: list[Rule]) -> dict[str, str]:
    """Returns the name of the Ingress for each location of one host. The oldest rule comes first."""
    ordered = sorted(rules, key=lambda rule: (len(rule.path), rule.path), reverse=True)
    host_uses_regex = any(rule.uses_regex for rule in rules)
    exact_paths = {rule.path for rule in rules if rule.kind == "Exact"}
    found: dict[str, str] = {}
    for rule in ordered:
        blocks = [("= " if rule.kind == "Exact" else "", rule.path)]
        if rule.kind == "Prefix" and rule.path != "/" and not rule.uses_regex:
            blocks = [("", rule.path.removesuffix("/") + "/")] + [("= ", rule.path)] * (rule.path not in exact_paths)
        for modifier, path in blocks:
            found.setdefault(f'~* "^{path}"' if host_uses_regex else f'{modifier}"{path}"', rule.ingress)
    return found


@contextlib.contextmanager
def serving(rules: list[Rule], port: int) -> Iterator[None]:
    """Responds on a loopback port with the name of the Ingress whose location matches the request."""
    servers = ""
    for host in sorted({rule.host for rule in rules}):
        blocks = locations([rule for rule in rules if rule.host == host])
        servers += f"server {{ listen 127.0.0.1:{port}; server_name {host}; location @none {{ return 404; }}\n"
        servers += "".join(f"  location {location} {{ return 200 {name}; }}\n" for location, name in blocks.items())
        servers += "  try_files /absent @none; }\n"
    directory = Path(tempfile.mkdtemp(dir=lab.SCRATCH))
    paths = "".join(f"{name}_temp_path {directory};" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (directory / "nginx.conf").write_text(
        f"daemon off; master_process off; pid {directory}/pid; events {{}}\n"
        f"http {{ access_log off; server_names_hash_max_size 8192; {paths}\n{servers} }}")
    command = [f"{supplies.nginx()}/usr/sbin/nginx", "-e", "stderr", "-c", str(directory / "nginx.conf")]
    with subprocess.Popen(command) as nginx:
        try:
            lab.until(lambda: nginx.poll() is not None or lab.is_listening(f"127.0.0.1:{port}"), "nginx")
            assert nginx.poll() is None, "nginx has rejected its configuration"
            yield
        finally:
            nginx.kill()
