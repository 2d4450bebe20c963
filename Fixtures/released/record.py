"""Records the samples of a release: KEELSON=RELEASED_PROGRAM python3 record.py NUMBER hosts|cluster

It needs root, and writes the archives that README.md describes beside this file.
"""

import glob
import hashlib
import io
import json
import sys
import tarfile
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path += [str(HERE.parents[1] / "Tests/EndToEnd" / name) for name in ("hosts", "containers")]
import lab
import machines
from test_released import Machine

DIRECTORY = "var/lib/keelson"
COMPOSE = """
services:
  my_db:
    image: sample:1
    command: [/bin/sh, -c, "trap exit TERM; sleep 999999 & wait"]
    restart: always
    volumes: ["/bin/busybox:/bin/sh:ro", "my_rows:/rows", /anonymous]
volumes: {my_rows: }
"""
DEFINITION = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions:
  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
"""
WIDGET = {"apiVersion": "example.com/v1", "kind": "Widget", "metadata": {"name": "first"},
          "spec": {"colour": "blue", "sizes": [1, 2]}}


def archive(files: dict[str, bytes]) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    return buffer.getvalue()


def image() -> bytes:
    """Returns an image with one file. To keep it small, containers mount the host's busybox."""
    layer = archive({"greeting": b"from the image\n"})
    config = {"os": "linux", "architecture": "amd64", "config": {"Volumes": {"/cache": {}}},
              "rootfs": {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}}
    manifest = [{"Config": "config.json", "RepoTags": ["sample:1"], "Layers": ["layer.tar"]}]
    return archive({"layer.tar": layer, "config.json": json.dumps(config).encode(),
                    "manifest.json": json.dumps(manifest).encode()})


def create_cluster(host: Machine, command: str) -> None:
    """Creates a cluster whose certificates last as long as possible, from five years ago."""
    lab.need("faketime", "faketime")
    library, = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    host.run(f"LD_PRELOAD={library} FAKETIME=-5y keelson {command} --ca-validity 876000h --certificate-validity 219000h"
             "; keelson down; keelson up")


def pack(host: Machine, name: str, paths: str) -> None:
    content = host.run(f"tar -cJ --sparse --xattrs --numeric-owner -C / --exclude={DIRECTORY}/logs {paths}", text=False)
    (HERE / f"{name}-{sys.argv[1]}.tar.xz").write_bytes(content)


def record_cluster(host: Machine) -> None:
    busybox = Path(lab.need("busybox", "busybox-static")).read_bytes()
    host.run("cat > /bin/busybox; chmod 755 /bin/busybox", input=busybox, text=False)
    create_cluster(host, "up --members 1")
    host.run("keelson image load", input=image(), text=False)
    # The registry's own image is too large to keep. Disabling the add-on removes it and keeps the claim.
    host.run("keelson addon enable registry --set size=16Mi; keelson image push sample:1; keelson addon disable registry")
    host.run("mkdir -p /sample/my_shop; cd /sample/my_shop; cat > compose.yaml; keelson compose up -d --volume-size 16Mi",
             input=COMPOSE)
    host.kubectl("exec", "-n", "my-shop", "deploy/my-db", "--", "/bin/sh", "-c",
                 "echo named > /rows/file; echo anonymous > /anonymous/file; echo container > /file")
    host.kubectl("apply", "-f-", input=DEFINITION)
    host.kubectl("wait", "--for=condition=Established", "crd/widgets.example.com")
    host.kubectl("apply", "--server-side", "-f-", input=json.dumps(WIDGET))
    host.kubectl("create", "secret", "generic", "password", "--from-literal=word=sesame")
    host.run("keelson addon enable rollouts; keelson addon enable marathon")
    token = host.kubectl("-n", "marathon", "create", "token", "operator").strip()
    host.run(f"curl -f --cacert /{DIRECTORY}/addons/marathon/ca.crt -u :{token} https://127.0.0.1:8443/v2/apps -d @-",
             input=json.dumps({"id": "/shop/clock", "cmd": "date", "instances": 0}))
    host.run("keelson addon enable monitoring --set retention=87600h")
    # A restart turns the first samples into a block. The later ones stay in the write-ahead log.
    times = []
    for _ in range(2):
        host.run("keelson up")
        query = f"curl -s 127.0.0.1:9090/api/v1/query --data-urlencode 'query=timestamp(kube_node_info) > {time.time()}' || true"
        lab.until(lambda query=query: '"value"' in host.run(query), "a new sample")
        times.append(json.loads(host.run(query))["data"]["result"][0]["value"][1])
        host.run("keelson store get /registry/ --prefix --keys-only > /sample/keys; keelson down")
    host.run(f"echo {' '.join(times)} > /sample/scrape-times")
    pack(host, "cluster", f"{DIRECTORY} sample")


def record_hosts(first: Machine) -> None:
    with Machine("second", 2) as second, Machine("third", 3) as third:
        first.run(f"mkdir /{DIRECTORY}/pki; umask 077; openssl rand -base64 32 > /{DIRECTORY}/pki/store-encryption.key")
        create_cluster(first, "init --runtime process --roles store,control-plane")
        # A restore writes the keys to a checkpoint, which so few writes would not.
        first.run(f"cd /{DIRECTORY}; keelson store snapshot save /early.db; keelson down; keelson store snapshot restore"
                  " /early.db --in-place --data-dir store/first-store --encryption-key-file pki/store-encryption.key"
                  "; rm -r store/first-store/before-restore-*; keelson up")
        second.join(first, "store,node")
        third.join(first, "store")
        third.run("keelson reset")
        first.run("mkdir /sample; keelson store put greeting before; keelson store snapshot save /sample/backup.db"
                  "; keelson store put greeting after")
        for host in second, first:
            host.run("keelson down")
        pack(first, "first-host", f"{DIRECTORY} sample")
        pack(second, "second-host", DIRECTORY)


def record() -> int:
    with Machine("first", 1) as host:
        {"hosts": record_hosts, "cluster": record_cluster}[sys.argv[2]](host)
    return 0


if __name__ == "__main__":
    sys.exit(machines.main(record) if len(sys.argv) == 3 else __doc__)
