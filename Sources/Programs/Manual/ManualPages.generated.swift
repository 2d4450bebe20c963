// Written by generate.py from the files in Pages/. Do not edit.
// swift-format-ignore-file

public let manualPages: [ManualPage] = [
  ManualPage(topic: "getting-started", aliases: [], chapter: "Getting started", title: "Getting started", text: #"""
# Getting started

In this tutorial you start a cluster on one host, deploy a web server, send it a request, and find out why a pod is
pending. It takes about five minutes. You do not need kubectl.

Run the commands as root. First install the Keelson package (`keelson help install`), or add the repository's
`.build/release` directory to your `PATH`.

## Start a cluster

```sh
keelson up
keelson status
```

`keelson up` returns when the cluster is ready. If the cluster is already running, the command changes nothing.

## Deploy an application

Write a manifest with a Deployment and a Service, and apply it. The node pulls the nginx image from Docker Hub.

```sh
cat > hello.yaml <<'END'
apiVersion: apps/v1
kind: Deployment
metadata: {name: hello}
spec:
  replicas: 2
  selector: {matchLabels: {app: hello}}
  template:
    metadata: {labels: {app: hello}}
    spec:
      containers:
      - {name: nginx, image: nginx}
---
apiVersion: v1
kind: Service
metadata: {name: hello}
spec:
  type: NodePort
  selector: {app: hello}
  ports:
  - {port: 80, nodePort: 30080}
END
keelson apply -f hello.yaml --wait     # prints: deployment.apps/hello ready
keelson get pods,services -o wide
```

## Send a request

The Service's node port, 30080, is open on every address of the host except `localhost`. One of these addresses is
10.243.0.1, on the network bridge that `keelson up` created.

```sh
curl -i http://10.243.0.1:30080        # prints: 200 OK
```

## Read logs and run commands

```sh
keelson logs -l app=hello --prefix     # prints: GET /
keelson exec deploy/hello -- hostname  # prints: hello-
keelson dashboard
```

`keelson dashboard` prints a sign-in link for the web dashboard.

## Find out why a pod is pending

This pod requests more CPU than any node has. `keelson why` explains the problem and suggests a fix.

```sh
keelson apply -f - <<'END'
apiVersion: v1
kind: Pod
metadata: {name: large}
spec:
  containers:
  - {name: nginx, image: nginx, resources: {requests: {cpu: 1000}}}
END
keelson why pod/large                  # prints: cpu
keelson delete pod large
```

## Clean up

```sh
keelson delete -f hello.yaml
keelson down
```

`keelson down` stops the cluster and keeps its data. Add `--purge` to delete the data too.

## Next steps

| To | Run |
|---|---|
| Use kubectl, or add nodes on this host | `keelson help up` |
| Set up three hosts for high availability | `keelson help hosts` |
| Run only the store, and write a reconciler | `keelson help sidecars`, `keelson help own-reconcilers` |
| Give a team a namespace | `keelson help teams` |
| Back up and restore | `keelson help backups` |
| Fix a problem | `keelson help troubleshooting` |

## In this chapter

| Page | Covers |
|---|---|
| `install` | The Debian package, the static archive, kubectl, systemd and shell completion |
| `up` | A single-host cluster: its components, flags and network |
| `demo` | Live demonstrations and sample applications |
| `differences` | How Keelson differs from Kubernetes and etcd |
| `glossary` | Keelson's terms and their Kubernetes equivalents |

"""#),
  ManualPage(topic: "install", aliases: [], chapter: "Getting started", title: "Install Keelson", text: #"""
# Install Keelson

This page shows how to build and install Keelson as a Debian package or a static archive, and how to get kubectl and
etcdctl. You need Swift only on the machine that builds Keelson, not on the hosts that run it.

Run these commands as root in a clone of the repository, on Debian 12 with Swift installed:

```sh
apt-get install -y libssl-dev python3 dpkg-dev git
Fixtures/package/build
apt-get install -y ./.build/package/keelson_*.deb
keelson version
```

Installing does not start anything. To start a cluster, see `keelson help up`.

## Package or archive

The build writes the package and the archive (a `.tar.gz` file) to `.build/package`. Each contains the `keelson` binary,
systemd units, the manual as man pages (`man keelson`), and shell completion. `keelson help credits` lists the
third-party data that the binary contains.

- **The Debian package** is for Debian 12. It installs dependencies such as runc and nftables, and uses the host's
  OpenSSL library.
- **The archive** is for other Linux distributions. Its binary is statically linked, so you must rebuild Keelson to get
  OpenSSL security fixes. The binary resolves hostnames only through `/etc/hosts` and DNS, not through other sources in
  `/etc/nsswitch.conf`.

To install from the archive, first install runc, nftables, e2fsprogs, zstd, ca-certificates and containers-common with
your distribution's package manager. Then unpack the archive:

```sh
tar -C /usr/local -xf .build/package/keelson_*.tar.gz
```

## Install kubectl and etcdctl

Both clients are optional: `keelson get`, `keelson apply` and `keelson store` work without them.

Keelson requires kubectl 1.27 or later. The kubectl in Debian 12's `kubernetes-client` package is too old, so download
the official binary as described at https://kubernetes.io/docs/tasks/tools/install-kubectl-linux/.

Debian's etcdctl, in the package `etcd-client`, works with Keelson. `keelson up` prints an etcdctl command with the
correct endpoints and certificates.

## Start the cluster at boot with systemd

The `keelson` unit starts the cluster (`keelson up`) at every boot, and stops it (`keelson down`) at shutdown. For a
multi-host cluster, run `keelson init` or `keelson join` before you enable the unit (`keelson help hosts`).

```sh
systemctl enable --now keelson
```

- **Configuration.** Set the flags of `keelson up` as environment variables in `/etc/default/keelson`. For example,
  `KEELSON_MEMBERS=1` is the same as `--members 1`. Write this file before you first start the unit, because some flags
  apply only to a new cluster.
- **Logs.** `journalctl -u keelson` shows the output of `keelson up`. The logs of the components are in
  `/var/lib/keelson/logs`.
- **Restarts.** `systemctl restart keelson` runs `keelson up --restart`, which restarts the components one at a time.
  Pods keep running, and Services, cluster DNS and the API stay available. If the cluster is unhealthy, all components
  restart at the same time instead. `systemctl stop keelson` also stops the pods.
- **Crashes.** The cluster supervisor starts and monitors the other components. If the supervisor crashes, systemd
  restarts it while the components keep running. systemd retries a failed start every 5 seconds, indefinitely.
- **Disk space.** A new cluster requires 512 MiB of free space. With less free space, `keelson up` still starts an
  existing cluster, but prints a warning. The file `/var/lib/keelson/run/reserved-space` reserves 4 MiB. If the disk is
  full, `keelson up` deletes this file so that the cluster can start.

## Run a single component with systemd

The `keelson@NAME` unit runs one Keelson process that you configure yourself, and restarts the process when it exits.
Put the arguments and any environment variables in `/etc/keelson/NAME.conf`:

```sh
mkdir -p /etc/keelson
echo 'ARGUMENTS=store serve --data-dir /srv/store' > /etc/keelson/store.conf
systemctl enable --now keelson@store
```

If you stop the unit of a node agent (Keelson's kubelet), the node's pods keep running. To stop the pods too, first run
`keelson node shutdown` (`keelson help nodes`).

## Shell completion

The package and the archive include completion for bash, zsh and fish. Bash requires the `bash-completion` package. If
you installed Keelson another way, load completion manually:

```sh
source <(keelson completion bash)      # bash
source <(keelson completion zsh)       # zsh, after compinit
keelson completion fish | source       # fish
```

The Tab key completes commands and flags, and also the cluster's namespaces, objects, store keys and images.

## Upgrade

Install or unpack the new version over the old one. Running processes use the old version until you run
`keelson upgrade apply` or `systemctl restart keelson`. Pods keep running in both cases. See `keelson help upgrades`.

## Uninstall

Before you uninstall, stop every cluster whose directory is not `/var/lib/keelson`, because you need the `keelson`
binary to remove its pods, mounts and firewall rules. If you started node agents manually, also stop their pods.

| Command | Effect |
|---|---|
| `apt-get remove keelson` | Stops and disables the units, and stops the cluster in `/var/lib/keelson`. Keeps all data. |
| `apt-get purge keelson` | Also deletes that cluster's store data, history and private keys, `/etc/default/keelson` and `/etc/keelson/*.conf`. Keeps volumes, add-on data and backups, and prints their paths. |

`apt-get purge` fails while anything is mounted inside `/var/lib/keelson`. If you installed from the archive, stop the
cluster and delete the unpacked files, which `tar -tf` lists.

## Limits

- There is no apt repository, and the package is not signed.
- The package and the archive run only on the CPU architecture of the machine that built them.
- `apt-get purge` does not remove the host from a multi-host cluster. Run `keelson reset` first.

"""#),
  ManualPage(topic: "up", aliases: [], chapter: "Getting started", title: "Start a single-host cluster", text: #"""
# Start a single-host cluster

`keelson up` starts a complete cluster on one host.

Run these commands as root. You need kubectl 1.27 or later (`keelson help install`).

```sh
keelson up
export KUBECONFIG=/var/lib/keelson/kubeconfig
kubectl create deployment web --replicas=3 --image=nginx
kubectl rollout status deployment/web
kubectl get pods -o wide
kubectl logs deployment/web
keelson status
keelson down
```

`keelson down` stops the cluster and its pods but keeps the data, so the next `keelson up` resumes the same cluster. To
delete the cluster and its data, run `keelson down --purge`.

For a non-root user, the kubeconfig is `~/.keelson/kubeconfig`, and pods run directly on the host, without a container
or an image. This manual calls such pods host processes. To try the example without root, replace `--image=nginx` with
`--image=none -- sleep 3600`.

To use several hosts, see `keelson help hosts`. To run the store (Keelson's equivalent of etcd) without an API server,
see `keelson help sidecars`. For health checks, logs and reboots, see `keelson help operations`.

## Components

`keelson up` checks the host's prerequisites, and issues each component a certificate with only the permissions that the
component needs. By default, it then starts these processes:

| Component | Count | Purpose |
|---|---|---|
| Store member | 3 | Stores the cluster state, like etcd. Revisions older than five minutes are compacted, as in Kubernetes. |
| API server | 1 | Serves the Kubernetes API. |
| Controller manager | 2 | Runs the reconcilers (controllers). Each reconciler is active in only one controller manager, chosen by leader election. |
| Scheduler | 2 | Assigns pods to nodes. One instance is active and one is on standby. |
| Node agent | 1 per node | Runs pods, like the kubelet. |
| Proxy and DNS server | 1 of each per node | Implement Services and cluster DNS. Both require root and `--runtime containers`. |
| Cluster supervisor | 1 | Restarts components that exit, and renews certificates. |

Data, certificates and logs are in the cluster directory (`--dir`).

## Flags

| Flag | Description | Default |
|---|---|---|
| `--dir DIR` | Cluster directory | `$KEELSON_DIR` if set; otherwise `/var/lib/keelson` for root and `~/.keelson` for other users |
| `--members N` | Number of store members: 1, 3 or 5 | 3 |
| `--nodes N` | Number of nodes, up to 100. Use 0 if you start the node agents yourself, for example to simulate nodes with `keelson agent --hollow`. | 1 |
| `--api-servers N` | Number of API servers, up to 5 | 1 |
| `--merge-kubeconfig` | Add the cluster to your own kubeconfig as the current context | off |
| `--demo` | Run a timed demo of scaling, a rolling update and leader failover | off |
| `--no-wait` | Return without waiting for the cluster to be ready | off |
| `--pid-file FILE` | Write the cluster supervisor's PID to this file, for systemd | none |
| `--tls-san NAME`, `--force-new-cluster` | Only for multi-host clusters: `keelson help hosts` | none |

The cluster saves the following flags, so you do not need to repeat them. If you change a saved flag, `keelson up`
restarts the affected components without stopping pods.

| Flag | Description | Default |
|---|---|---|
| `--runtime RUNTIME` | How pods run by default: `containers`, or `process` (directly on the host) | `containers` if the host supports them |
| `--cluster-cidr CIDR` | Pod address range, /17 or larger. Each node gets a /24. | 10.244.0.0/16 |
| `--node-cidr CIDR` | Node address range, /25 or larger | 10.243.0.0/24 |
| `--overlay MODE` | Encapsulation of pod traffic between nodes: `none` (direct routing), `vxlan`, `ipip` or `wireguard` (encrypted) | `none` |
| `--bgp-peer IP=AS`, `--bgp-as NUMBER` | Advertise pod and LoadBalancer routes to a router (`keelson help bgp`) | No peers, 64512 |
| `--dual-stack` | Use both IPv4 and IPv6: `keelson help dual-stack` | off |
| `--load-balancer-pool ADDRESSES`, `--load-balancer-provider PROVIDER` | Addresses for LoadBalancer Services: `keelson help load-balancers` | none |
| `--ingress NODES` | Nodes that serve Ingresses, as `all` or a label selector: `keelson help ingress` | `off` |
| `--policy MODE` | Enforce NetworkPolicies: `on` or `off` | `on` |
| `--firewall-rules MODE` | Add rules for the cluster's traffic to the host's firewall, `on` or `off`: `keelson help firewalls` | `on` |
| `--proxy-mode MODE` | Service proxy mode: `ipvs`, `nftables`, or `auto` (IPVS if the kernel supports it) | `auto` |
| `--ipvs-scheduler NAME` | IPVS load-balancing algorithm: `keelson help proxy` | `wrr` |
| `--apiserver-flag NAME=VALUE` | Flag for every API server, for example for OIDC or audit logging; repeatable: `keelson help apiserver` | none |
| `--agent-flag NAME=VALUE` | Flag for every node agent (`keelson agent`); repeatable | none |
| `--certificate-validity DURATION`, `--ca-validity DURATION` | Validity periods of certificates and CAs: `keelson help pki` | 8760h, 87600h |
| `--pki simple` | Use one certificate authority (CA) instead of five; only for a new cluster: `keelson help pki` | `separate` |
| `--static-pods` | Run the control plane as static pods; only for a new cluster: `keelson help manual-setup` | off |
| `--quota-backend-bytes N` | Storage quota of the store, at least 4 MiB. A change restarts this host's store members. | 2 GiB |

- To change `--cluster-cidr`, `--node-cidr`, `--overlay` or `--dual-stack`, run `keelson down` first.
- If you pass any `--agent-flag`, the new list replaces all saved agent flags. `--agent-flag=` clears the list.
  `--apiserver-flag` works the same way.

## Run pods as containers or host processes

If you are root and runc is installed, a new cluster runs pods as containers. If the host does not support containers,
pods run as host processes, and `keelson up` prints the reason. After you fix the problem, for example by installing the
packages `runc` and `nftables`, switch to containers:

```sh
keelson up --runtime containers
```

Changing `--runtime` does not affect pods that are already running. Pods with the image `none` always run as host
processes. See `keelson help pods`.

## Cluster network

If the cluster runs as root with `--runtime containers`, the Linux bridge `keelson0` connects the nodes. The first node
is the host itself. Each additional node (`n2`, `n3` and so on) is a network namespace with its own node agent, proxy
and DNS server. Traffic from these nodes to other hosts uses this host's source address (masquerading). In this example,
`DIR` is the cluster directory:

```text
NODE  NAMESPACE       INTERFACE  ADDRESS     POD RANGE
n1    the host        keelson0   10.243.0.1  10.244.0.0/24
n2    DIR/run/n2.net  eth0       10.243.0.2  10.244.1.0/24
```

The Service range is 10.96.0.0/16, and the cluster DNS address is 10.96.0.10.

- `keelson up` tests the network with real packets before it reports success (`keelson help firewalls`).
- Other hosts can reach a NodePort Service at this host's addresses.
- On every node except the first, a pod that uses `hostPort` or `hostNetwork` listens on the node's address. Other hosts
  cannot reach that address.
- To run a command in the network namespace of node `n2`, use `nsenter --net=DIR/run/n2.net ip route`, for example.
  `DIR` is the cluster directory.
- All nodes pull images and send upstream DNS queries from the host's network namespace, so a registry mirror or DNS
  resolver on 127.0.0.1 works.
- The Service proxy (port 10249) and the DNS server (port 9153) serve `/metrics` at their node's IP address.

If `keelson up` cannot create the cluster network, it starts the cluster anyway and prints the reason on the `network`
line. All nodes then share the host's network, and Services and cluster DNS do not work. Every later `keelson up` tries
again. Two causes of this failure are common:

- **The pod, node and Service address ranges overlap each other or a network of the host.** If you passed
  `--cluster-cidr`, `--node-cidr` or `--dual-stack`, an overlap prevents the whole cluster from starting.
- **Another cluster on this host already uses the bridge `keelson0`.** Only one cluster per host can have a cluster
  network. The pods of a second cluster get addresses in 10.245.0.0/16, unless you set `--cluster-cidr`.

## Limits

- You cannot change the number of store members after the first `keelson up`. You can add nodes and API servers later,
  but you cannot remove them. A running node agent does not use a new API server until the agent restarts.
- Store members and API servers listen only on 127.0.0.1 and on the bridge `keelson0`, so other hosts cannot reach them.
- Store members use the client ports 12379, 22379, 32379 and so on. Each member also uses the next two ports, such as
  12380 for its peers and 12381 for connections from nodes. API servers use ports from 6443 upward. If a port is in use
  during the first `keelson up`, a free port is chosen instead. Ports 32379 and 32381 are in the NodePort range, so the
  third member uses them only on 127.0.0.1. On the bridge `keelson0`, that member uses 29379 and 29381.
- `--merge-kubeconfig` writes the context `keelson`, or `keelson2` and so on for clusters at other addresses.
  `keelson down` does not remove the context.
- The Service range cannot be changed.
- After `nft flush ruleset`, Keelson restores its nftables tables within 10 seconds. If the Linux bridge `keelson0` is
  deleted, run `keelson up` to recreate it.
- On every node except the first, a pod that uses `hostNetwork` cannot reach a DNS resolver on the host's loopback
  address. Set `dnsPolicy: ClusterFirstWithHostNet` in the pod.

"""#),
  ManualPage(topic: "demo", aliases: ["samples"], chapter: "Getting started", title: "Demos and sample applications", text: #"""
# Demos and sample applications

`keelson demo NAME` demonstrates one Kubernetes feature on the cluster on this host. Each demo takes a few seconds.

```sh
keelson up
keelson demo                      # list the demos
keelson demo self-healing
keelson demo rollouts --keep      # keep the demo's namespace so that you can inspect it
```

For each step, the demo prints a description, the equivalent kubectl command and the observed result:

```text
One of the pods is deleted.
  $ kubectl delete pod web-69f78598d6-kp6xk
   0.6 s  web-69f78598d6-k7wrk replaced the deleted pod and is ready on n2
```

If a step has an unexpected result or does not complete within 45 s, the demo prints the state that it observed and exits
with code 1.

## Available demos

| Name | Description |
|---|---|
| `bin-packing` | The scheduler uses resource requests to spread pods or pack them onto few nodes. An oversized pod stays Pending. Best with two or more nodes. |
| `self-healing` | A deleted pod is replaced, and a crashed container is restarted. |
| `scaling` | A Deployment is scaled from one pod to six, and then to two. |
| `discovery` | A client resolves a Service by name and reaches both of its pods. Requires containers. |
| `rollouts` | Three pods stay ready during an update, a failed update and a rollback. |
| `configuration` | A pod reads a ConfigMap and a Secret as environment variables. With containers, a mounted file is also updated in a running pod. |
| `storage` | A file on a persistent volume remains after its pod is deleted. Requires containers. |
| `batch` | An Indexed Job divides a calculation among four pods. |
| `undo` | A deleted namespace is restored, with the file on its volume. Requires containers. |
| `limits` | A pod is throttled at its CPU limit, and killed at its memory limit. Requires containers. |

To see a failover, run `keelson up --demo`, which kills the active scheduler and the store's leader.

The demos do not need an image registry. They build an image from this host's busybox binary
(`apt-get install busybox-static`). If the cluster runs pods directly on the host (`--runtime process`), no image is
needed.

## Cleanup

Each demo runs in a new namespace with the label `keelson.dev/demo`, so several demos can run at the same time. Demo pods
use a separate PriorityClass with a very low priority: they never preempt other pods, and other pods can preempt them.

A demo deletes its namespace and its PriorityClass when it finishes, fails or is interrupted with Ctrl-C. If you press
Ctrl-C twice or kill the process, clean up with `kubectl delete namespace -l keelson.dev/demo`.

## Sample applications

The directory `Fixtures/samples` in the source repository contains tested sample manifests. They use only the images
`busybox`, `nginx` and `redis`. A comment at the top of each file explains how to try it.

| File | Description |
|---|---|
| `sidecar.yaml` | A sidecar container that ships the nginx log file |
| `ambassador.yaml` | A proxy on the pod's loopback address that forwards requests to remote servers and retries failures |
| `adapter.yaml` | A container that converts Redis statistics to the Prometheus text format |
| `database.yaml` | A StatefulSet whose PersistentVolumeClaim is preserved when its pod is deleted |
| `three-tiers.yaml` | A frontend, an application and a PodDisruptionBudget; requires the database in `database.yaml` |
| `network-plugin.yaml` | A DaemonSet that installs a CNI configuration on each node |

```sh
export KUBECONFIG=/var/lib/keelson/kubeconfig
cd Fixtures/samples
kubectl apply -f database.yaml -f three-tiers.yaml
kubectl wait --for=condition=Ready pod -l 'app in (front,counter,database)' --timeout=5m
curl http://$(kubectl get service front -o jsonpath='{.spec.clusterIP}')      # prints: visit
kubectl delete -f database.yaml -f three-tiers.yaml
kubectl delete pvc data-database-0        # the data is preserved until you delete the PVC
```

## Limits

- A demo runs with the administrator credentials from the cluster directory (`--dir`), and ignores `$KUBECONFIG`. The
  demo uses only the nodes on this host that are ready, not cordoned and not tainted.
- A demo prints `kubectl apply -f FILE` commands, but does not write the manifest files to disk. To see the objects, run
  the demo with `--keep` and use `kubectl get -o yaml`.
- The `bin-packing` demo requires the built-in scheduler profile `most-allocated`. If the cluster directory contains a
  `scheduler.yaml`, you must define `most-allocated` in that file, because the file replaces the built-in profiles.
- The image `keelson-demo-busybox:1` remains on the host until you delete it with `keelson image rm`. `keelson gone -A`,
  which lists deleted pods, shows the demo's pods for 24 hours.

"""#),
  ManualPage(topic: "differences", aliases: [], chapter: "Getting started", title: "Differences from Kubernetes and etcd", text: #"""
# Differences from Kubernetes and etcd

This page lists the most common differences that affect manifests and tools written for Kubernetes, k3s or etcd. For
details, run `keelson help PAGE`, where `PAGE` is the value in a table's Page column.

Keelson is an independent implementation. It serves the **Kubernetes 1.36** API and the **etcd v3** API. Where etcd
versions differ, it follows **etcd 3.6**.

```sh
kubectl version                   # show the Kubernetes version that the API server reports
kubectl api-resources             # list the supported resource types
keelson store version             # show the etcd API version
```

## Unsupported Kubernetes features

| Feature | Status in Keelson | Page |
|---|---|---|
| `iscsi` and cloud disk volumes | A pod that uses them does not start; use a CSI driver | `volumes`, `csi` |
| CRI runtimes, gVisor, Kata Containers | Not supported; containers run with runc, crun or a compatible OCI runtime | `runtimes` |
| SELinux labels | Not set; where SELinux is enforcing, options that would confine a container are rejected | `containers` |
| Scheduler extenders | Not supported | `scheduler` |
| Cluster-wide Pod Security defaults and exemptions | Not supported; label each namespace | `pod-security` |
| Audit webhooks | Not supported; audit events are written to a log file | `audit` |
| IPv6-only clusters | Not supported; dual-stack is supported, with IPv4 as the primary family | `dual-stack` |
| A custom IPv4 Service range | The first range is always 10.96.0.0/16; you can add ServiceCIDRs | `services` |
| Topology-aware routing hints | Ignored; use `trafficDistribution` | `services` |

Keelson has no feature gates. Alpha features are not implemented, nor are the following features of Kubernetes 1.34 to
1.36. If a pod, a Service or a PersistentVolumeClaim sets a field that Keelson does not implement, the API server rejects
the request or returns a warning that names the field.

| Feature | Behavior in Keelson |
|---|---|
| Resizing of pod-level resources | The request is rejected; resize the containers instead |
| Several features of Dynamic Resource Allocation | See `keelson help devices` |
| Constrained impersonation | Only the verb `impersonate` permits impersonation |
| Credential checks for cached images | Every pod can use an image that is already on its node, unless its `imagePullPolicy` is `Always` |
| Strict validation of IP addresses | An ambiguous address, such as one with leading zeros, causes a warning |
| Device health in pod status, pressure stall metrics, `declaredFeatures` of nodes, `observedGeneration` of CRDs | Not reported |
| `/statusz` and `/flagz` | Not served; use `keelson status` |

## Cluster components

| Kubernetes or k3s | Keelson | Page |
|---|---|---|
| System components are visible as pods in `kube-system` | By default, components run directly on the host; `keelson status` lists them | `up` |
| Controllers and nodes use the API server | Controllers and nodes connect directly to the store (Keelson's etcd), so the audit log does not include their writes | `audit` |
| Pods always run as containers | Without root or runc, pods run directly on the host, without containers, Services or DNS | `up` |
| A CNI plugin provides the pod network | The pod network and network policies are built in; CNI plugins are optional | `cni` |
| CoreDNS, configured with a Corefile | A built-in DNS server on each node, without stub domains or rewrites | `dns` |
| metrics-server provides `kubectl top` | Resource metrics are built in | `top` |
| k3s includes Traefik | A built-in ingress controller uses haproxy; enable it with `--ingress` | `ingress` |
| k3s includes ServiceLB | A `LoadBalancer` Service stays pending until you set `--load-balancer-pool nodes`, or configure an address pool or a cloud provider | `load-balancers` |
| A single-node cluster can be expanded | Before other hosts can join a cluster created with `keelson up`, run `keelson init --convert` | `host-changes` |

## Workload behavior

| Area | Behavior in Keelson | Page |
|---|---|---|
| Pod termination | A pod is removed from its Services before it receives SIGTERM, so it needs no `preStop` sleep | `pods` |
| Readiness without a probe | A container that exits immediately is never reported as ready | `pods` |
| Preemption | Preemption can violate a PodDisruptionBudget only to schedule a pod with one of the two system-critical priority classes | `scheduler` |
| `local-path` volumes | Where possible, the node reserves and enforces the requested size; k3s uses a plain directory | `storage` |
| CSI volumes of a failed node | Never detached after a timeout; use the `out-of-service` taint | `csi` |
| Validation errors | Many messages are worded as in Kubernetes 1.33 | `apiserver` |
| `kubectl explain` | The descriptions of fields are Keelson's own, which fails one conformance test | `apiserver` |
| CronJob time zones | Schedules use UTC unless you set `timeZone`; the host's time zone is ignored | `jobs` |

## Network behavior

| Area | Behavior in Keelson | Page |
|---|---|---|
| Node ports | Not reachable on `localhost`; use a node IP or `kubectl port-forward` | `networking` |
| Proxy mode | IPVS if the kernel supports it, otherwise nftables; there is no iptables mode | `proxy` |
| `Local` traffic policy without a local endpoint | Keelson refuses connections, whereas kube-proxy drops the packets | `services` |
| Annotations of other ingress controllers | The common ingress-nginx annotations work. Requests to an Ingress with an unsupported access control annotation get status 503 | `ingress-annotations` |
| MetalLB annotations and resources | Not supported; use `loadBalancerIP`, `--load-balancer-pool` and `--bgp-peer` | `load-balancers`, `bgp` |

## Differences from etcd

| Area | Behavior in Keelson | Page |
|---|---|---|
| Data directory | The format is different; migrate with a snapshot or `keelson store import` | `snapshots`, `import` |
| Cluster membership | Keelson and etcd members cannot be mixed; a cluster has at most 32 members | `members` |
| v2 API, discovery, proxy mode, tracing | Not supported | `store` |
| Tuning flags such as `--snapshot-count` | Accepted with a warning, but have no effect | `store` |
| Leases | After a restart or leader change, a lease keeps its remaining TTL; etcd resets it to the full TTL | `store` |
| Request size | `--max-request-bytes` is at most 15 MiB | `store` |
| Corruption checks | Always enabled | `corruption` |
| Watch permissions | An open watch is canceled when its permission is revoked | `users` |
| Transactions with authentication enabled | Every transaction requires an authenticated user, even if it accesses no keys | `users` |
| JWT authentication | A token stays valid when other users or roles change | `users` |
| Elections | `Campaign` fails if the candidate's key is deleted while the candidate waits | `store-cli` |
| JSON gateway | The client certificate identifies the caller; WebSocket is not supported | `gateway` |

## Additional features

| Feature | Description | Page |
|---|---|---|
| `keelson why` | Explains why an object is not ready, and suggests a fix | `why` |
| `keelson history`, `undo` and `plan` | Show past changes, revert them, and predict the effect of manifests | `history`, `undo`, `plan` |
| `keelson net check` | Finds the step at which a connection fails | `net` |
| `keelson dashboard` | Shows the cluster in a web browser | `dashboard` |
| `keelson gone` | Shows the last log lines, exit codes and events of pods that were deleted in the last 24 hours | `gone` |
| Rollout annotations | Automatically roll back a failed rollout, or start a rollout when a ConfigMap or Secret changes | `rollouts` |
| Weighted Services | Split traffic between groups of pods by percentage | `services` |
| Add-ons | Monitoring, an image registry, pipelines, canary rollouts, Gateway API and ACME | `addons` |
| Other orchestrators' formats | Run Docker Compose files, Swarm stacks and Marathon apps | `orchestrators` |
| Store encryption | Encrypts the store's data files on disk | `encryption` |
| Certificate roles | Restrict the store keys that each client certificate can access | `roles` |
| Sidecar reconcilers | Run built-in or custom controllers as separate processes that need only the store, not an API server | `sidecars`, `own-reconcilers` |

"""#),
  ManualPage(topic: "glossary", aliases: ["words"], chapter: "Getting started", title: "Glossary", text: #"""
# Glossary

This page defines Keelson's terms and lists their closest equivalents in Kubernetes or etcd. All other terms, such as
revision, lease, informer and pod sandbox, have their usual Kubernetes or etcd meaning.

To list the processes of a running cluster, including most of those defined below, run:

```sh
keelson status
```

## Processes

| Term | Definition | Equivalent |
|---|---|---|
| store | The replicated key-value database that contains all cluster state. It implements the etcd v3 API. | etcd |
| member | One server process of the store. | etcd member |
| reconciler | A control loop that compares desired and actual state, and writes changes directly to the store. | controller |
| component | A process of the cluster, such as the controller manager or the scheduler. | component |
| sidecar | A reconciler that runs as a separate process and uses the store without an API server. Not the same as a sidecar container. | custom controller |
| dispatcher | The reconciler that copies each scheduled pod to the store keys that the pod's node watches. | none |
| node agent | The process that runs the pods of one node (`keelson agent`). | kubelet |
| proxy | The process that implements Services on one node (`keelson proxy`). | kube-proxy |
| pod supervisor | The process that runs the containers of one pod, and keeps the containers running while the node agent restarts. | containerd shim |
| cluster supervisor | The process that starts and restarts the Keelson processes on one host. Its process name is `supervise`. | systemd, or the kubelet for static pods |
| host agent | The process that synchronizes one host's configuration with the rest of a multi-host cluster. Its process name is `keeper`. | none |
| bootstrap server | The part of the host agent that admits new hosts and signs their certificates. | kubeadm join, TLS bootstrapping |
| add-on | An optional feature, such as monitoring, that you turn on with `keelson addon enable`. | add-on |
| dashboard | The built-in web UI (`keelson dashboard`). | Kubernetes Dashboard |

## Hosts and nodes

| Term | Definition | Equivalent |
|---|---|---|
| host | A physical or virtual machine. One host can run several nodes. | machine |
| control plane host | A host that runs an API server and the other control plane components. | control plane node |
| fleet | A set of hosts that `keelson fleet` sets up over SSH, as described in one file. | none |
| hollow node | A simulated node that runs no containers. | kubemark hollow node |
| process runtime | The mode in which pods run as host processes (`--runtime process`). | none |
| host process | A pod that runs directly on the host, without a container, an image or isolation. | none |
| cluster directory | The directory with a cluster's data, certificates and logs on one host (`--dir`). | `/etc/kubernetes` and `/var/lib/etcd` |
| trust domain | A group of servers and clients whose certificates are signed by the same certificate authority (CA). A cluster has five by default. | the cluster CA and the etcd CA |
| attempt | One run of a container. Each restart begins a new attempt. | container attempt in the CRI |

## Store and reconcilers

| Term | Definition | Equivalent |
|---|---|---|
| desired state | The pods that a node must run, stored under `/nodes/<node>/desired/`. | pod `spec` |
| actual state | The state that a node reports, stored under `/nodes/<node>/actual/`. Also called observed state. | pod and node `status` |
| store role | A set of store keys that a user or certificate can read or write. It is separate from Kubernetes RBAC. | etcd role |
| grant | A store key that allows one node to read a ConfigMap or Secret that its pods use. | Node authorizer |
| fence | A transaction condition that rejects the write if the writer is no longer the leader. | fencing token |
| plan | The changes that one run of a reconciler computes, as a list of steps. | none |
| step | The part of a plan that is committed as one store transaction. | etcd transaction |
| intent | One change in a step, such as creating or deleting an object. | API write request |
| cluster time | The time in milliseconds that is recorded in each Raft log entry. Leases expire based on this time. | none |
| checkpoint | A copy of a member's state on disk, from which the member restarts. | Raft snapshot |
| segment | An immutable 1 MiB part of the revision history. Each segment is written to its own file once, and then memory-mapped for reading. | none |

"""#),
  ManualPage(topic: "store", aliases: [], chapter: "Store", title: "The store", text: #"""
# The store

The store is Keelson's replicated key-value database. It runs as one or more server processes, called members. The store
uses Raft, implements the etcd v3 API and works with etcd clients such as `etcdctl`. You can run the store without any
Kubernetes components and without root.

```sh
keelson store up                    # start three members on this host
keelson store put greeting hello
keelson store get greeting          # prints the key and its value
keelson store down                  # stop the members; add --purge to delete the data
```

`keelson store up` configures the members and creates their TLS certificates for you (`keelson help sidecars`). The rest
of this page describes members that you configure and start yourself with `keelson store serve`.

| Task | Page |
|---|---|
| Read and write keys; use locks and elections | `keelson help store-cli` |
| Back up and restore | `keelson help snapshots` |
| Set up users, passwords and tokens | `keelson help users` |
| Restrict access by client certificate | `keelson help roles` |
| Encrypt data at rest | `keelson help encryption` |

## Run your own three members

`keelson store serve` runs one member in the foreground and accepts etcd's flags. Without flags, it runs a single-member
cluster on `localhost:2379`. For high availability, run three members: the cluster is available while any two are
running. This example runs all three on one host, without TLS:

```sh
CLUSTER=m1=http://127.0.0.1:12380,m2=http://127.0.0.1:22380,m3=http://127.0.0.1:32380
for i in 1 2 3; do
  keelson store serve --name m$i --data-dir m$i.etcd --initial-cluster $CLUSTER \
    --listen-client-urls http://127.0.0.1:${i}2379 --advertise-client-urls http://127.0.0.1:${i}2379 \
    --listen-peer-urls http://127.0.0.1:${i}2380 --initial-advertise-peer-urls http://127.0.0.1:${i}2380 \
    2> m$i.log &
done
export KEELSON_ENDPOINTS=127.0.0.1:12379,127.0.0.1:22379,127.0.0.1:32379
keelson store put greeting hello
keelson store endpoint status -w table
```

The example above uses the same ports as `keelson store up` and `keelson up`. If you ran either command, first run
`keelson store down` or `keelson down`. To stop the example's members, run `kill $(jobs -p)`.

On three hosts, run one member on each, and replace `127.0.0.1` with the address of each host. Every member needs its
own name, data directory and URLs. All members use the same `--initial-cluster`.

The client port serves gRPC (including `grpc.health.v1` and etcd 3.7's `RangeStream`), `/health`, `/livez`, `/readyz`,
`/version` and `/metrics`.

## Configuration

Each flag has an equivalent `ETCD_*` environment variable. With `--config-file`, the member reads etcd's YAML file and
ignores flags and environment variables. However, `--encryption-key-file`, `--certificate-roles`, `--cors` and
`--host-whitelist` still apply. These TLS settings also apply if you pass them as flags with `--config-file`: client
certificate authentication, trusted CAs, revocation lists, allowed certificate names, TLS versions and cipher suites.

`--version` prints the etcd version that the
store reports to clients.

The store does not implement every etcd setting:

| Setting | Result |
|---|---|
| Tuning of etcd's internals, such as `--snapshot-count` | Ignored with a warning |
| `--enable-pprof`, `--metrics extensive`, `--enable-v2`, `--unsafe-no-fsync`, `--socket-reuse-port` | Ignored with a warning |
| Discovery, proxy mode, tracing, log rotation, `--memory-mlock` | Error. If the setting comes from an environment variable and the member already has data, only a warning |
| An unknown flag or configuration file key | Error |
| An unknown `ETCD_*` variable | Ignored with a warning |

### Replace etcd in a systemd unit

Units with `Type=notify` work: a member sends `READY=1` to `NOTIFY_SOCKET` once it has caught up with a leader. To reuse
Debian's etcd unit, keep `/etc/default/etcd`, run `systemctl edit etcd` and add these lines in the editor:

```ini
[Service]
ExecStart=
ExecStart=/usr/bin/keelson store serve $DAEMON_ARGS
```

A member cannot use etcd's data directory. First restore an etcd snapshot into a new directory: `keelson help snapshots`.

### Listen URLs

| URL | Meaning |
|---|---|
| `http://ADDRESS:PORT`, `https://ADDRESS:PORT` | TCP; `0.0.0.0` and `[::]` each listen on both IPv4 and IPv6 |
| `unix:///run/store.sock` | A Unix socket with an absolute path |
| `unix://localhost:2379` | The socket file `localhost:2379` in the working directory |
| `unixs://...` | A Unix socket with TLS; the TLS server name is the part of the file name before the colon |

The client, peer and metrics ports accept every URL format in the table. At startup, a member replaces an existing
socket file that no process listens on. If the socket is in use or the file is not a socket, the member fails to start.

`--listen-metrics-urls` adds ports that serve only health checks and metrics. `--listen-client-http-urls` adds client
ports. Unlike in etcd, client ports serve both gRPC and HTTP. However, if the JSON API (`keelson help gateway`) is
disabled, the ports in `--listen-client-http-urls` serve only health checks and metrics.

### Put the write-ahead log on a separate disk

`--wal-dir DIR` stores the write-ahead log (WAL) in `DIR/wal`. The data directory contains a symbolic link to `DIR/wal`.
A `wal-id` file in each directory lets the member check that the two belong together. To copy or move a member's data,
stop the member and include both directories.

| Situation | Result |
|---|---|
| You add `--wal-dir` to a member that has data | The member moves its log at startup |
| `ETCD_WAL_DIR` is set, but the log is in the data directory | The member logs a warning; start it once with `--wal-dir` to move the log |
| You moved the WAL directory and pass its new path | The member updates the link |
| You omit `--wal-dir` for a member that has a WAL directory | The member fails to start |
| The WAL directory is missing, is empty or belongs to another member | The member fails to start |
| A restore or a repair replaces the member's data | The previous log is moved to `DIR/before-...` |

If the WAL disk is lost, start the member once with `--discard-log-from=wal` to confirm that its log is gone. The member
then copies all data from the other members. In a single-member cluster, you lose all writes since the last Raft
snapshot in the data directory.

To stop using `--wal-dir DIR`, stop the member and replace the `wal` link in the data directory with `DIR/wal` itself.
`keelson store snapshot restore` also accepts `--wal-dir`.

### Logging

| Flag | Values |
|---|---|
| `--log-level` | `debug`, `info`, `warn` or `error`; `panic` and `fatal` are treated as `error` |
| `--log-format` | `console` (default), or `json` with the keys `ts`, `level`, `logger` and `msg`; details are part of `msg` |
| `--log-outputs` | `stderr` (default), `stdout` or file paths; `systemd/journal` is treated as `stderr`. You can rotate the files with logrotate at any time |

Logging never blocks a member. If the log output is too slow, the member drops lines and counts them in
`keelson_log_lines_dropped_total`.

## TLS

| Flag | Effect |
|---|---|
| `--cert-file`, `--key-file`, `--peer-cert-file`, `--peer-key-file` | Set the certificates of the client port and the peer port |
| `--peer-client-cert-file`, `--peer-client-key-file` | Set a separate certificate for outgoing connections to other members |
| `--auto-tls`, `--peer-auto-tls` | Generate a self-signed certificate, valid for `--self-signed-cert-validity` years |
| `--trusted-ca-file`, `--peer-trusted-ca-file` | Require clients or peers to present a certificate signed by this CA |
| `--client-crl-file`, `--peer-crl-file` | Reject the certificates in this revocation list (PEM or DER) |
| `--client-cert-allowed-hostname`, `--peer-cert-allowed-hostname` | Require one of these subject alternative names |
| `--peer-cert-allowed-cn` | Require one of these common names |
| `--tls-min-version`, `--tls-max-version` | Set the minimum and maximum TLS version of all ports: `TLS1.2` or `TLS1.3` |
| `--cipher-suites` | Limit all ports to these cipher suites (IANA names); a list without TLS 1.3 suites does not restrict TLS 1.3 |

- Every certificate in a CA file is trusted, including intermediate certificates.
- Private keys with a passphrase are rejected. Remove the passphrase with `openssl pkey -in FILE -out NEW_FILE`.
- Like etcd with `--peer-skip-client-san-verification`, a member does not check a connecting peer's IP address against
  the peer's certificate. To restrict peers, use `--peer-cert-allowed-cn` or `--peer-cert-allowed-hostname`.
- With `--auto-tls`, clients can use `fixtures/client/cert.pem` in the data directory as their CA file. At startup, the
  member regenerates this certificate if it expires within 30 days or is not valid for every host in the member's URLs.
- As in etcd, `--peer-auto-tls` encrypts peer traffic but does not authenticate peers.
- The member reads the revocation list at every TLS handshake, and rejects all certificates while the list is
  unreadable. As in etcd, existing connections stay open. The list in `--client-crl-file` also applies to connections
  from Kubernetes nodes (`--listen-node-urls`).
- If you require client or peer certificates, the corresponding listen URLs must use TLS, or the member fails to start.
  The default peer URL (`http://localhost:2380`) causes only a warning. So does a loopback address or Unix socket
  without TLS, if the same flag also lists a TLS URL.

## Operation

- **Compaction.** Automatic compaction is off by default, as in etcd. With `--auto-compaction-retention 5m`, the leader
  compacts history older than five minutes, every five minutes. If the retention exceeds one hour, the leader compacts
  hourly. `--auto-compaction-mode revision` retains a number of revisions instead of a duration.
- **Defragmentation.** A member releases disk space automatically: it stores data in 1 MiB files, and rewrites a file
  when a quarter of it is obsolete. `keelson store defrag` releases the remaining space without blocking the member.
- **Space quota.** When data and history reach 2 GiB (`--quota-backend-bytes`), the store raises the NOSPACE alarm and
  rejects puts, as etcd does. To recover, delete keys and run `keelson store compact REVISION`. The alarm clears when
  usage drops below 95% of the quota. Nodes, controllers and schedulers can still write until usage exceeds the quota by
  10% or 8 MiB, whichever is larger (`keelson help roles`).
- **Leases.** Leases do not expire during an outage. An outage is a period in which the store is paused, has no leader
  or cannot commit writes. Only periods longer than both the election timeout and one second count as outages. After an
  outage, each lease's remaining TTL is extended by the length of the outage, up to 10 seconds.
- **Connection limit.** Every Keelson server reserves one eighth of its open file limit for internal use. This reserve
  is at least 256 file descriptors, but never more than half of the limit. When only the reserve is left, the server
  closes new connections and logs a warning. Peer and metrics connections can still use part of the reserve.
- **Restart.** A restarted member delays watches and serializable reads until it has recovered the revision that it had
  before the restart. After a power loss, the member cannot determine that revision, so it delays these requests at
  least until it finds a leader.
- **Shutdown.** On SIGTERM, a member transfers leadership, completes in-flight requests, closes watches and exits.
- **Large reads.** Large reads and hash computations do not delay small reads. A large response is produced only as fast
  as the client reads it. If more than 100,000 requests are pending, a member rejects new ones with `too many requests`.
- **Compression.** Clients may compress requests with gzip. Responses are not compressed.
- **Metrics.** Metrics have the same names as in etcd, so etcd's alerts and dashboard work. `grpc_server_handling_seconds`
  is not exported. A request that takes longer than `--warning-apply-duration` to apply is logged and counted in
  `etcd_server_slow_apply_total`.

## Limits

- `--max-request-bytes` can be at most 15 MiB. In older Keelson releases, the maximum is 6 MiB. While any member runs
  such a release, the lower maximum applies to the whole cluster.
- If a member's disk is full, the member exits with an error message. No acknowledged write is lost.
- While the store applies a very large `DeleteRange`, other requests wait, but no leader election is triggered. A member
  serves no other requests while it executes a transaction (`Txn`), expires a lease or installs a snapshot from a peer.
- A `Txn` is rejected if its key ranges contain too many keys in total. The limit is 4,000,000 keys or eight times the
  number of keys in the store, whichever is larger.
- A `Txn` returns an error if its response reaches 256 MiB before all of its range requests have run. Its writes still
  take effect.
- Where etcd versions differ, the store behaves like etcd 3.6. The file `Tests/EndToEnd/store/differences.py` in the
  source repository lists how the store differs from etcd 3.4 and 3.5.
- After a restart or a leader change, etcd resets each lease to its full TTL. In Keelson, each lease resumes with its
  remaining TTL as of the store's last write.

## In this chapter

| Page | Covers |
|---|---|
| `sidecars` | Run the store alone, with reconcilers as separate processes |
| `own-reconcilers` | Write your own sidecar reconciler, as a script or in Swift |
| `store-cli` | `keelson store` commands: keys, passwords, locks, mirroring and load tests |
| `members` | Add, replace and remove members, and recover from quorum loss |
| `snapshots` | Save and restore snapshots of the store, including to and from etcd |
| `gateway` | Use the store's JSON API over HTTP |
| `import` | Migrate a running etcd cluster and its kube-apiserver to the store |
| `corruption` | Detect and repair data corruption |
| `keys` | The keys that Keelson stores, and which components read and write them |

"""#),
  ManualPage(topic: "sidecars", aliases: [], chapter: "Store", title: "Run the store with sidecar reconcilers", text: #"""
# Run the store with sidecar reconcilers

You can run the store alone and start each reconciler (controller) as a separate process that connects directly to the
store. Such a process is called a sidecar; it is unrelated to sidecar containers in pods. This setup needs neither root
nor an API server.

```sh
keelson store up                                 # start three members and wait until they are ready
keelson controller-manager --only deployment &   # run the Deployment reconciler as a sidecar
keelson store get / --prefix
```

To write a sidecar of your own, see `keelson help own-reconcilers`.

## Start and stop the store

| Command | Effect |
|---|---|
| `keelson store up` | Starts any members (store servers) that are not running, for example after a reboot. Prints an `etcdctl` command that connects to them |
| `keelson status` | Shows the status of the members; exits with status 1 if any member is not serving |
| `keelson store down` | Stops the members and keeps the data; `--purge` also deletes the data |

`keelson store up` accepts `--dir`, `--members`, `--quota-backend-bytes` and `--pid-file`, which work as they do for
`keelson up`. It also uses the same directory, ports and log files as `keelson up` (`keelson help up`). A background
process, the cluster supervisor, renews the members' certificates and restarts any member that exits. Revisions older
than five minutes are compacted automatically.

The members listen on 127.0.0.1 and require a client certificate. Only your user account can read the certificates, so
other users of the host cannot read or write the store. If another user also runs `keelson store up`, that user's store
gets different ports.

To turn a standalone store into a full cluster with a control plane and a node, run `keelson up` with the same
directory. The existing data is kept. While the full cluster is running, `keelson store up` has no effect and
`keelson store down` fails. After `keelson down`, `keelson store up` starts the store without the control plane or node.

## How commands find the store

If neither `--endpoints` nor `KEELSON_ENDPOINTS` is set, a `keelson` command that connects to the store uses the first
of the following stores that exists:

1. The store whose endpoints are listed in the file `$KEELSON_DIR/client.json`. `KEELSON_DIR` defaults to
   `/var/lib/keelson` for root and `~/.keelson` for other users. If that store is stopped, the command fails without
   trying another store.
2. A store whose members listen without TLS on ports 12379, 22379 and 32379 of 127.0.0.1.
3. A store on 127.0.0.1:2379, the default address of `keelson store serve`. Commands do not try this address if
   `KEELSON_DIR` is set. A command that uses this address prints a note to standard error.

## Run the built-in reconcilers as sidecars

The following commands start the reconcilers that a Deployment needs, and two hollow nodes (simulated nodes that run no
containers).

```sh
keelson controller-manager --only deployment &
keelson controller-manager --only replicaset,serviceaccount &
keelson controller-manager --only node-lifecycle,dispatcher,pod-status &
keelson scheduler &
keelson agent --hollow 2 &                       # two hollow nodes
```

You can start any number of sidecars. Different reconcilers run independently, and replicas of the same reconciler elect
a leader (`keelson help reconcilers`). The controller manager and the scheduler automatically use their own client
certificates from the cluster directory (the `--dir` of `keelson store up`). Each certificate's organization (O) names a
role, which lists the keys in the store that the process can read and write (`keelson help roles`). If a sidecar's
default port for metrics is in use, the sidecar chooses a free port and logs the port number.

Create a Deployment by writing its key. `keelson store put` bypasses the API server, so you must set the Deployment's
`uid` yourself. You must also create the Namespace. `keelson apply -f` does both for you.

```sh
keelson store put /registry/namespaces/default '{"metadata": {"name": "default"}}'
keelson store put /registry/deployments/default/web '{
  "metadata": {"name": "web", "namespace": "default", "uid": "web-1"},
  "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}},
    "template": {"metadata": {"labels": {"app": "web"}},
      "spec": {"containers": [{"name": "main", "image": "nginx"}]}}}}'
keelson store get /registry/ --prefix --keys-only
```

Shortly after you write the Deployment's key, the output of `keelson store get` includes the keys of one ReplicaSet and
two pods. `keelson help keys` shows which reconciler writes each key. When you are done, stop the sidecars with
`kill $(jobs -p)` and the store with `keelson store down`.

## Compare desired and actual state

```sh
keelson store diff                     # all nodes: heartbeats, pods, volumes and Ingresses
keelson store diff hollow-1            # one node; fails if the node does not exist
keelson store diff /desired/ /actual/  # two prefixes; keys are paired by the part after the prefix
keelson store diff --watch             # keep running, and print each row that changes
```

`keelson store diff NODE` compares what a node should run (the keys under `/nodes/NODE/desired/`) with what the node
reports (the keys under `/nodes/NODE/actual/`). The command reads all keys at the same revision. It exits with status 0
even if there are differences. The default output truncates long values and quotes values that contain control
characters. `-w json` prints full values. The value for an Ingress contains TLS private keys, so even `-w json` prints
only a summary of that value.

| Value in the DIFFERENCE column | Meaning |
|---|---|
| `not reported`, `no actual value` | Only the desired key exists |
| `not desired` | Only the actual key exists. When you compare nodes, `-w json` prints this as `not wanted` |
| `not running`, `stopping`, `not ready`, `not deleted`, `not served`, `partly served` | The state that the node reports differs from the desired state |
| `unreadable` | A value is not valid JSON |
| `no heartbeat`, `stale report` | The lease of the node agent (for an Ingress, of the node's Service proxy) has expired, so the reported state may be outdated |
| `values differ` | The values differ, and the actual key is at least as recent as the desired key. This is normal if a reconciler stores its output in the actual key |
| `desired is newer` | The values differ, and the desired key was written later. For a node, the reported state is based on an older desired value, and `-w json` prints `newer wish not taken up` |
| `removed` | Both keys were deleted; shown only with `--watch` |

"""#),
  ManualPage(topic: "own-reconcilers", aliases: ["reconcile"], chapter: "Store", title: "Write your own sidecar reconciler", text: #"""
# Write your own sidecar reconciler

A sidecar reconciler is a process that watches desired state in the store, acts on it, and writes the result back. With
`keelson reconcile`, you write only the action, as a program in any language. Keelson handles watching, retries and leader
election.

```sh
keelson store up
keelson reconcile --desired /desired/ --actual /actual/ -- tr a-z A-Z &
keelson store put /desired/greeting hello
sleep 1
keelson store get /actual/greeting        # the value is HELLO
```

For each key under the `--desired` prefix, `keelson reconcile` runs the program that follows `--` and passes the key's
value on standard input. `keelson reconcile` then writes the program's standard output to the key with the same name
under the `--actual` prefix. A desired key is a key under `--desired`, and an actual key is a key under `--actual`.

`keelson reconcile` finds the store's endpoints in the same way as the `keelson store` commands
(`keelson help sidecars`). It also works with etcd.

## Write a reconciler as a script

1. Save this script as `greet.sh`, and run `chmod +x greet.sh`:

   ```sh
   #!/bin/sh
   set -eu
   if [ "$RECONCILE_EVENT" = delete ]; then
     echo "cleaning up $RECONCILE_KEY" >&2    # undo the key's effects here
     exit 0
   fi
   printf 'hello, %s' "$(cat)"                # read the desired value, print the actual value
   ```

2. Start the reconciler. Choose an output prefix (`--actual`) that no other reconciler uses.

   ```sh
   keelson reconcile --desired /greetings/desired/ --actual /greetings/actual/ -- ./greet.sh &
   ```

3. Create a key under the `--desired` prefix, check the reconciler's output, and delete the key:

   ```sh
   keelson store put /greetings/desired/first world
   keelson store get /greetings/actual/first       # the value becomes "hello, world"
   keelson store diff /greetings/desired/ /greetings/actual/
   keelson store del /greetings/desired/first      # runs the cleanup, then deletes the actual key
   ```

`keelson store diff` compares the values under two prefixes byte by byte. The report `values differ` is therefore
expected if your program's output differs from its input.

For high availability, start more replicas with the same command on any host. Replicas that write their results under
the same key prefix (`--actual`) elect a leader, and only the leader runs the program. In the source repository,
`Fixtures/reconcilers/files.sh` is an example that manages files.

## Program interface

| Input or output | Meaning |
|---|---|
| `RECONCILE_KEY` variable | The key without the prefix. Validate it before you use it in a path: it may contain `/` and `..` |
| `RECONCILE_EVENT` variable | `put` if the desired key exists, `delete` if it does not |
| Standard input | The desired value; empty for `delete`. The program does not have to read it |
| Standard output | The actual value, stored exactly, including any final newline; at most 1 MiB; ignored for `delete` |
| Standard error | Forwarded to the standard error of `keelson reconcile` |
| Exit status 0 | Success. For `put`, the actual value is written if it has changed. For `delete`, the actual key is deleted |
| Any other exit status | Failure. The actual key is unchanged, and the key is retried |

If the program fails for a key, the reconciler retries that key after 100 ms. The delay doubles after each failure, up to
30 s. A change to the key's desired value also triggers a retry.

The program inherits the reconciler's environment, including `ETCDCTL_PASSWORD` if it is set. The program is started
without a shell, in its own process group. A run is complete when the program has exited and its standard output is
closed. If the program starts a background process, redirect that process's standard output, or the run does not
complete while the process is running.

If a run times out, or the reconciler shuts down or loses leadership, the program's process group receives SIGTERM,
followed by SIGKILL at most one second later.

## When the program runs

The program that you pass to `keelson reconcile` must be idempotent. It runs at least once after the last change to each
key under the `--desired` prefix, and often runs again with the same value. In the following table, "`put` runs" means
that the program runs with `RECONCILE_EVENT=put`, and likewise for `delete`.

| Event | Result |
|---|---|
| A key changes while the program is running for it | The output is discarded, and the program runs again with the latest value |
| A key is deleted and recreated before the program runs | Only `put` runs |
| The reconciler restarts, or a new leader is elected | `put` runs for every key, in case the program or the host has changed. Keys that have not changed are processed last |
| A key was deleted while no replica was running | `delete` runs, even if `put` never completed for that key |
| Another client changes or deletes an actual key | `put` runs and restores the actual key |
| An actual key has no desired key | `delete` runs and **the actual key is deleted**; a warning is logged if the desired key never existed |
| The store compacts revisions that the reconciler has not yet received | The reconciler relists the prefix and runs the program only for changed keys |

## Flags

| Flag | Default | Description |
|---|---|---|
| `--desired`, `--actual` | Required | Key prefixes, which must not be empty or overlap. End each with `/`, because `/a` also matches `/ab` |
| `--concurrency` | 8 | Maximum number of keys reconciled concurrently; runs for the same key never overlap |
| `--timeout` | 1m | Timeout for one run of the program |
| `--lease-duration` | 10s | Time until a standby replica replaces a crashed leader; at least 3s. After SIGTERM, failover is immediate |
| `--resync` | Off | Interval at which unchanged keys are reconciled again, to correct drift outside the store |
| `--metrics-address` | 127.0.0.1:10270 | Metrics and health address; if the default port is in use, a free port is chosen and logged |

`--endpoints`, `--cacert`, `--cert`, `--key`, `--user` and `--password`, and their environment variables, work as in
`keelson store`. If the store is unavailable, the reconciler waits for it. The reconciler exits with status 1 if the store
denies access, and with status 2 if its arguments are invalid.

## Monitor a reconciler

The metrics port serves `/healthz`, `/readyz` and `/metrics`. A replica that is not the leader reports that it is ready.
The leader is ready once it has listed the keys under the reconciler's `--desired` and `--actual` prefixes. Alert if
`keelson_reconcile_failing_keys` or `keelson_reconcile_skipped_keys` is above zero. Also alert if the sum of
`keelson_reconcile_leader` over all replicas is not 1.

## Give a reconciler its own certificate

By default, a reconciler on the store's host uses the administrator's certificate. To restrict the reconciler to its own
prefixes, issue a separate certificate:

```sh
keelson certs issue greeter --desired /desired/ --actual /actual/
KEELSON_DIR=./greeter keelson reconcile --desired /desired/ --actual /actual/ -- tr a-z A-Z
```

`keelson certs issue greeter` adds the certificate role `reconciler:greeter`, which defines the keys that the
certificate can access. The role grants read access to the prefix that you pass to that command as `--desired`. It
grants read and write access to the `--actual` prefix, and to the prefix under `/reconcilers/` where the reconciler
keeps its own state (see "Fencing and state"). If you use passwords instead of certificates, grant the reconciler's
store user the same access to these three prefixes.

`keelson certs issue` writes the certificate, its private key, the CA certificate and a `client.json` file to the
directory `greeter`. Use `--out` to choose another directory. To run the reconciler on another host, copy the directory
to that host, and pass the store's addresses to `keelson reconcile --endpoints`.

The certificate has the same validity period as the cluster's certificates, one year by default. To renew the
certificate, run `keelson certs issue` again with the same arguments. Also rerun the command after each step of a CA
rotation (`keelson help pki`). To revoke access, remove the certificate role `reconciler:NAME` (`keelson help roles`).

## Write a reconciler in Swift

The Keelson package provides two libraries, `KeelsonReconciler` and `KeelsonStore`. Both require Linux, Swift 6.3 and
`libssl-dev`. Each release has a git tag with its version number.

Create `Package.swift`, and replace `URL` with the location of your copy of Keelson's git repository:

```swift
// swift-tools-version: 6.2
import PackageDescription

let package = Package(
  name: "greeter",
  dependencies: [.package(url: "URL/keelson.git", from: "0.1.9")],
  targets: [
    .executableTarget(name: "greeter", dependencies: [.product(name: "KeelsonReconciler", package: "keelson")])
  ])
```

`KeelsonReconciler` works like `keelson reconcile`, but runs no external program. Instead, it calls your `reconcile` and
`delete` methods. Create `Sources/greeter/Greeter.swift`:

```swift
import KeelsonReconciler

@main struct Greeter: Reconciler {
  static func main() { Greeter().runAsCommand() }   // accepts the flags of keelson reconcile

  func reconcile(key: String, desired: [UInt8]) async throws -> [UInt8] { Array("hello ".utf8) + desired }
  func delete(key: String) async throws {}
}
```

Build and run the reconciler:

```sh
swift run greeter --desired /desired/ --actual /actual/
```

If your `reconcile` or `delete` method throws an error, the reconciler tries the same key again later. The method's task
is canceled on timeout, shutdown or loss of leadership. A unit test can call both methods directly, without a store.

To embed a reconciler in a larger program, call its method `run(ReconcilerOptions(desired:actual:), on: store)`. To stop
the reconciler, cancel the task that called `run`. In the source repository, `Fixtures/reconcilers/swift` is a complete
package with tests.

### The store client library

Importing `KeelsonReconciler` also imports `KeelsonStore`, the client for the store.

```swift
import KeelsonStore

let store = try await Store()   // or Store(Store.Options(endpoints: ["10.0.0.1:2379"]))
try await store.put("/jobs/a", Array("new".utf8))
let (entries, revision) = try await store.list(prefix: "/jobs/")
for try await change in store.watch(prefix: "/jobs/", after: revision) { print(change) }
```

| API | Description |
|---|---|
| `get`, `list(prefix:)` | Linearizable reads; a list is read in pages, all at the same revision |
| `put`, `delete`, `transaction(if:then:)` | Writes; a transaction returns nil if a condition is false |
| `watch(prefix:after:)` | Every change in order, across reconnections; throws `compacted` if the next revision has been compacted |
| `grantLease`, `keepAlive`, `revoke` | Create, renew and revoke leases |
| `Store.Failure` | The only error type. If its kind is `unavailable`, a write may or may not have been applied |

## Fencing and state

When a replica of a reconciler writes a result, the store checks two conditions: the replica is still the leader, and
the input key (under `--desired`) has not changed since the run started. This atomic check, called fencing, prevents a
former leader from writing, even after a long pause. A leader that cannot renew its lease stops all runs of your program
before the lease expires.

A reconciler keeps its own state under `/reconcilers/PREFIX/`, where PREFIX is the percent-encoded value of
`keelson reconcile --actual`. For example, `/reconcilers/%2Factual%2F/` contains these keys:

| Key | Description |
|---|---|
| `election/LEASE` | One key per replica, with its host name and process ID; the oldest key is the leader |
| `keys/KEY` | Created before the first run for a key, and removed after its `delete` succeeds |
| `desired` | The value of `--desired`. A replica that is started with a different value exits, because it would otherwise delete every actual key |

The `--actual` prefixes of different reconcilers must not overlap. At startup, a reconciler looks up the other
reconcilers under `/reconcilers/`, and exits if it finds an overlap. A reconciler that uses a certificate from
`keelson certs issue` has no permission for this lookup, and starts without it. Instead, `keelson certs issue` refuses
to issue a certificate whose `--actual` prefix overlaps that of another reconciler's role.

## Limits

- The part of a key after the `--desired` or `--actual` prefix must be 1 to 4,096 bytes of UTF-8 without NUL. The
  reconciler skips a key that does not meet this requirement, and logs a warning.
- A reconciler's output prefix (`--actual`) must not overlap the prefixes that Keelson itself uses
  (`keelson help keys`). Neither `--desired` nor `--actual` may overlap `/reconcilers/`.
- The replica that is the leader keeps all keys and values under the reconciler's `--desired` and `--actual` prefixes in
  memory.
- Your program's output is discarded if the key under `--desired` changes during the run. If that key changes
  constantly, the output might never be written under `--actual`.
- Fencing prevents a former leader from writing to the store, but not from acting outside the store. If the leader's
  process is paused (for example, by SIGSTOP), the programs that it started keep running, even if another replica has
  become the leader. If the reconciler is killed with SIGKILL, its programs are also killed, but their child processes
  are not.
- If a method of your Swift reconciler ignores task cancellation, the key that it is processing is not reconciled again
  until the method returns. Until then, the call counts toward the reconciler's limit on concurrent runs
  (`--concurrency`).
- Keelson's internal modules have short names, such as `Crypto` and `JSON`. If another dependency has a module with the same
  name, set `moduleAliases` in `Package.swift`.

"""#),
  ManualPage(topic: "store-cli", aliases: ["locks"], chapter: "Store", title: "The store command line", text: #"""
# The store command line

Use `keelson store` to read, write and watch keys, and to administer the store. The command has the same subcommands,
flags and exit codes as etcdctl 3.6, and also works with etcd servers.

```sh
keelson store up
keelson store put /app/color blue
keelson store get /app/ --prefix
keelson store del /app/color
```

`keelson store SUBCOMMAND --help` lists the flags of a subcommand. You can also set connection flags as `KEELSON_*` or
`ETCDCTL_*` environment variables, such as `KEELSON_ENDPOINTS` or `ETCDCTL_USER`. If you specify no endpoints, the
command connects to the local store (`keelson help sidecars` lists the addresses that it tries).

| Purpose | Subcommands |
|---|---|
| Run the store | `up`, `down`, `serve`, `verify` |
| Read and write keys | `get`, `put`, `del`, `txn`, `watch`, `lease`, `compact`, `diff` |
| Locks and elections | `lock`, `elect` |
| Access control | `auth`, `user`, `role`, `certificate-roles` |
| Cluster maintenance | `member`, `move-leader`, `endpoint`, `alarm`, `defrag`, `downgrade` |
| Backup and migration | `snapshot`, `import`, `make-mirror` |
| Load tests | `check perf`, `check datascale` |
| Client version and shell completion | `version`, `completion` |

## Authenticate with a password

```sh
keelson store user add root
keelson store auth enable
keelson store get greeting --user root
```

On a terminal, `--user NAME` prompts for the password. If standard input is not a terminal, the command reads the
password from the first line of input. In scripts, use `ETCDCTL_PASSWORD`, because other users of the host can see
`--user NAME:PASSWORD` and `--password` in the process list.

The client automatically renews an expired authentication token, unless you passed the token with `--auth-jwt-token`. To set
up users and roles, see `keelson help users`.

## Locks and leader elections

```sh
keelson store lock migration --ttl 10 ./migrate.sh   # run the script while holding the lock "migration"
keelson store elect primary host-1                   # campaign as "host-1", and stay leader until interrupted
keelson store elect --listen primary                 # print each leader of the election "primary"
```

If you do not specify a program to run, `keelson store lock` holds the lock until you send the command SIGINT or
SIGTERM. With a program, `lock` forwards those signals to the program and exits with the program's exit status.

If the lease expires or the lock's key is deleted, `keelson store lock` exits with status 1 and the message
`session expired`. The program that the command started receives SIGTERM, followed by SIGKILL 2 seconds later. If
standard input is not a terminal, the program's child processes also receive these signals.

### Fencing

A lock is released when its lease expires, so another client may acquire it before the previous holder detects the loss.
With fencing, writes from the previous holder are rejected. For fencing, `keelson store lock` sets two environment
variables for the program that it runs:

| Variable | Meaning |
|---|---|
| `ETCD_LOCK_KEY` | The holder's key, which exists only while the lock is held |
| `ETCD_LOCK_REV` | A revision that is higher for each new holder |

To protect a write to the store, use a transaction that succeeds only if the lock's key still has the create revision
that it had when you acquired the lock. The environment variable `ETCD_LOCK_KEY` contains the key's name. To protect a
write to another system, send the key's create revision as a fencing token. The other system can then reject writes with
a lower token.

### The Lock and Election APIs

The store serves etcd's Lock and Election services over gRPC and the JSON gateway. Each client that requests the lock
`NAME` creates the key `NAME/LEASE`, where `LEASE` is the client's lease ID in hexadecimal. The client with the oldest
key holds the lock. A user needs `readwrite` permission on the prefix `NAME/`.

`keelson store`, etcdctl and the `concurrency` package of etcd's Go client all use the same keys, so they can share a lock.

| Case | Result |
|---|---|
| The request has no lease | The store grants a 60-second lease that is never renewed |
| A client repeats the request with the same lease | The client keeps its key and its position in the queue |
| A waiting client cancels or disconnects | The client's key is deleted. If the client has already acquired the lock, the key remains until the lease expires or the lock is released |
| The lease of a waiting client expires | The client waits until the client ahead of it leaves the queue, then gets the error `mutex: session is expired` or `election: not leader` |

If a candidate's lease expires while it campaigns, the store returns an error, whereas etcd reports success. Lock and
election errors have gRPC code 2 (Unknown), as in etcd. However, an unavailable store member returns code 14
(Unavailable), so that clients retry on another member.

## Mirror keys to another store

`keelson store make-mirror DESTINATION` copies the keys under `--prefix` to another store, and then replicates each change.
Leases and revision numbers are not preserved. The command prints the number of writes every 30 seconds, and exits on the
first error.

If you delete keys from the source while `make-mirror` is stopped, restarting it does not delete them from the
destination. To replicate those deletions, set `--rev` to a source revision from before you deleted the keys.

## Run a load test

`keelson store check perf` measures write throughput and latency for 60 seconds (`--duration`).
`keelson store check datascale` writes 10,000 keys and measures the store's memory use. To write more keys, set `--load`
to `m`, `l` or `xl`. Each command fails if its test prefix already contains keys. Both commands delete their test keys
when they finish or are interrupted.

## Differences from etcdctl

- `endpoint status` and `endpoint hashkv` print the same columns as etcdctl 3.4. `-w json` also includes the fields that
  later etcd versions added.
- `endpoint hashkv` prints a warning to standard error if members report different hashes for the same revision.
- `--hex` has no effect on the `fields` output format.
- Subcommands cannot be abbreviated.
- The client does not limit the request size unless you set `--max-request-bytes`.
- With `--discovery-srv DOMAIN --insecure-discovery=false`, the client uses only endpoints that use TLS and have a host
  name in `DOMAIN`. Each server certificate must be valid for its endpoint's host name.
- The DNS response for `--discovery-srv` must fit in one UDP datagram of 1,232 bytes.
- `completion` supports bash, zsh and fish.

## Limits

- As in etcd, each request for the lock `NAME` reads all keys under `NAME/`. These keys are also read each time the lock
  passes to another client. Do not store other data under that prefix, and keep the number of waiting clients below a
  few thousand.

"""#),
  ManualPage(topic: "members", aliases: [], chapter: "Store", title: "Add, replace and remove store members", text: #"""
# Add, replace and remove store members

A member is one server process of the store, like an etcd member. You can add, replace, move and remove members while
the store is serving requests. This page covers members that you start with `keelson store serve`. For a cluster created
with `keelson init` and `keelson join`, see `keelson help hosts`.

```sh
export KEELSON_ENDPOINTS=10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379   # list all members
keelson store member list -w table
keelson store member add m4 --peer-urls http://10.0.0.4:2380
```

The `etcdctl member` commands also work, but they require a member ID. The `keelson store member` commands accept a
member's ID, peer URL or name. You can use the name only after the member has started once.

The store rejects a membership change that would leave too few reachable members for a quorum. Remove failed members
before you add new ones.

## Add or remove a member

```sh
keelson store member add m4 --peer-urls http://10.0.0.4:2380
keelson store member remove m1
keelson store move-leader m2      # transfer leadership to m2
```

`keelson store member add` prints the environment variables that the new member needs, including
`ETCD_INITIAL_CLUSTER_STATE="existing"`. Unlike in etcd, the new member does not vote until it has caught up with the
leader, so a wrong peer URL cannot cause quorum loss. If you entered a wrong URL, remove the member by its ID.

A removed member exits with status 0. If that member is the leader, it first transfers leadership. The member's data
directory cannot be reused.

With `member add --learner`, the new member does not vote until you run `keelson store member promote NAME`. A learner
serves only status requests and serializable reads, so do not include it in your clients' endpoints. To allow more than
one learner, raise the `--max-learners` flag of `keelson store serve` on every member.

## Replace a member that lost its disk

```sh
keelson store member replace m3
```

After you run `keelson store member replace`, start the member (here, `m3`) with its usual flags and an empty data
directory. The member contacts the other members in its `--initial-cluster`, joins under a new ID and copies all data
from them.

If a member's files are damaged but not lost, the store repairs the files automatically (see `keelson help corruption`).

## Start a member from an old copy of its disk

If you start a member from an old copy of its data directory, such as a virtual machine snapshot, the member loses its
later writes and Raft votes. The other members can detect the loss, because they track which writes each member has
acknowledged. The outdated member then logs a message that contains `refused` and moves its files to a
`before-rebuild-...` directory. It rejoins under a new ID and copies all data.

A member that starts from an old copy rejoins automatically, but only if the other members have a quorum. Without a
quorum, the outdated member exits with status 1 and tries to rejoin at its next start.

The store does not always detect an old copy. At least one running member must have communicated with the copied member
after the copy was made. Even then, the store might not detect a copy that lacks only the last five seconds of writes.
To return a whole cluster to an earlier state, restore a backup.

## Change a member's address

1. Update the member's peer URLs in the member list. If you skip this step, the other members keep connecting to the old
   address, and the moved member finds no leader.

   ```sh
   keelson store member update m2 --peer-urls http://10.0.0.7:2380
   ```

2. Start the moved member (here, `m2`) with its new peer URLs. Also update the `m2` entry in its `--initial-cluster`.

When you move a member, you do not need to change the flags of the other members: each member reads the cluster ID and
the member list from the `peers` file in its data directory. To change a member's client URLs, restart it with a new
`--advertise-client-urls`.

## Recover from quorum loss

Use this procedure if a majority of members is permanently lost. If no member survives, restore a backup instead:
`keelson help snapshots`.

1. Check which members are still running. These commands work without a quorum:

   ```sh
   keelson store member list --consistency s
   keelson store endpoint status --cluster
   ```

2. Make sure that the lost members cannot start again. Otherwise, they could form a quorum and run as a second,
   independent cluster.
3. Stop the surviving member, and start it once with `--force-new-cluster` in addition to its usual flags.
4. Add new members as described in "Add or remove a member".

With `--force-new-cluster`, the surviving member becomes a single-member cluster that contains all writes in its Raft
log. Writes that reached only the other members are lost. To force every client to relist, the member adds one billion
to the revision and compacts all earlier history.

A member ignores `--force-new-cluster` if the flag was also set at its previous start. To use the flag again, first
start the member once without it. This step is required even after `keelson store snapshot restore --in-place`. A member
refuses to start with the flag if the cluster still has a quorum.

## Upgrade members

For clusters created with `keelson up` or `keelson init`, use `keelson upgrade` (`keelson help upgrades`). Otherwise, restart
the members one at a time with the new binary.

Each member reports the newest version of the Raft log format that it supports. Features that require a newer format are
unavailable until all members support that format. Until then, operations such as membership changes and
`keelson store import` fail with `not capable`. The previous Keelson release might be unable to open the data
directories after any of these operations: upgrading all members, using `--force-new-cluster`, or restoring a backup.

## Limits

- A cluster can have at most 32 members.
- If a member fails before you have upgraded it, membership changes can fail with `not capable`. To remove the failed
  member, first finish upgrading all other members.
- A member that was offline knows only the peer URLs in its saved member list. If all other members were replaced in the
  meantime and all their URLs changed, replace the offline member too.
- `keelson up` always starts the members that it created, at their original addresses, even if you have since added,
  removed or moved members.

"""#),
  ManualPage(topic: "snapshots", aliases: [], chapter: "Store", title: "Save and restore store snapshots", text: #"""
# Save and restore store snapshots

Use snapshots to back up members that you run with `keelson store serve`, and to move data to or from etcd. A snapshot
is a single file in etcd's format: etcd can restore Keelson snapshots, and Keelson can restore etcd 3 snapshots. To back
up a cluster with its keys and settings, use `keelson backup` instead (`keelson help backups`).

```sh
keelson store snapshot save backup.db --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
keelson store snapshot status backup.db -w table    # verify the file
```

`keelson store snapshot save` reads from the most up-to-date member, and works even if the store has no leader. The file
appears under its name only after it is complete, verified and synced to disk. If the store requires authentication,
pass `--user root`, or the administrator's TLS files with `--cacert`, `--cert` and `--key`. If
`keelson store snapshot status` succeeds, the snapshot can be restored.

A snapshot contains every key with its retained history, and the leases, users, roles, password hashes and certificate
roles (`keelson help roles`). **A snapshot is never encrypted.** Protect it as carefully as the data directories. Also
keep a copy of each member's flags, TLS files and encryption key file.

## Restore in place

1. Stop all members.
2. Restore every member from the same snapshot. If a member is encrypted, add `--encryption-key-file`.

   ```sh
   keelson store snapshot restore backup.db --data-dir /srv/m1 --in-place
   ```

3. Start the members with their usual flags, and check them with `keelson store endpoint health --cluster`.

Each member keeps its name and peers. Its previous data is moved to a `before-restore-...` subdirectory, which you can
delete.

This also restores a cluster of which you have only a snapshot. Run `keelson down` on every store host, restore each
directory in `/var/lib/keelson/store`, and run `keelson up --no-wait` on every store host. The encryption key file, if
any, is `pki/store-encryption.key`. A multi-host cluster also needs its original `cluster.json` and `pki` directory.

## Restore into new data directories

Use this procedure if the data directories are lost, or to restore to a different set of members.

1. Stop any remaining old members.
2. On each new member, restore the same snapshot into an empty directory. Specify that member's name and peer URL. Use
   the same `--initial-cluster` on every member:

   ```sh
   keelson store snapshot restore backup.db --data-dir /srv/m1 --name m1 \
     --initial-advertise-peer-urls http://10.0.0.1:2380 \
     --initial-cluster m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380
   ```

3. Start each member with the same `--data-dir`, `--name`, `--initial-advertise-peer-urls` and `--initial-cluster` that
   you used to restore it (`keelson help store`).

## Effects of a restore

- **The revision increases by one billion** from the snapshot's revision, and all earlier history is compacted. The
  compaction cancels watches, so clients reload their caches. Reloading discards any cached data that is newer than the
  snapshot. You do not need to restart clients. To keep the revision and history, restore with `--bump-revision 0`. Use
  that setting only if no client has used the store since you saved the snapshot.
- **Increase `--bump-revision` each time you restore the cluster**, even from another snapshot, so that no revision
  number is reused. This flag sets the amount added to the snapshot's revision. For example, use 3000000000 for the
  second restore. Use the same value on every member. With `--in-place`, the restore fails if the value is so low that
  revisions could be reused. Without `--in-place`, the restore cannot check the value.
- **Leases** restart with their full TTL. Authentication tokens of type `simple` become invalid, so their users must log
  in again.
- **The cluster gets a new ID**, derived from the snapshot, the member IDs and `--bump-revision`. Members reject peers
  that have a different cluster ID, including peers that were not restored. Restore either all members or none with
  `--in-place`, because only `--in-place` preserves every member ID. A restore without `--in-place` changes the ID of
  any member that was added after the cluster was created or that has a new address.

## Restore an etcd snapshot

A Keelson store member cannot use an etcd data directory. Instead, restore an etcd snapshot as described in "Restore
into new data directories". To migrate a running etcd cluster, see `keelson help import`.

Keelson uses certificate roles to limit the data that each client certificate can access. An etcd snapshot has no such
roles, so any certificate would have full access. You must therefore supply roles with `--certificate-roles FILE`
(`keelson help roles`), or accept full access with `--certificate-roles none`.

The restore keeps etcd's users and roles, and whether authentication is enabled. It does not keep etcd's alarms. A copy
of etcd's `member/snap/db` file has no checksum, so add `--skip-hash-check` to restore it.

## Limits

- A member sends at most four snapshots at a time. While a client downloads a snapshot, compaction cannot free old
  revisions. The member therefore cancels the download if the client reads nothing for 30 seconds.
- `keelson store snapshot status` and `keelson store snapshot restore` need as much memory as a store member that holds
  the snapshot's data.
- `keelson store snapshot status` counts the keys that existed when the snapshot was saved. etcdctl 3.4 reports a higher
  number, because it also counts old revisions and internal entries.

"""#),
  ManualPage(topic: "gateway", aliases: [], chapter: "Store", title: "The JSON gateway", text: #"""
# The JSON gateway

The store serves the etcd v3 API as JSON on its client port, over HTTP/1.1 and HTTP/2. Use this gateway from clients
that do not support gRPC, such as Patroni, etcd3gw and curl. Keys and values are base64-encoded. This example writes,
reads and watches the key `foo` with the value `bar`.

```sh
keelson store serve &
sleep 2
curl localhost:2379/v3/kv/put -d '{"key": "Zm9v", "value": "YmFy"}'
curl localhost:2379/v3/kv/range -d '{"key": "Zm9v"}'
curl -N localhost:2379/v3/watch -d '{"create_request": {"key": "Zm9v"}}'
```

A gateway request has the same permissions, limits and metrics as a gRPC request. The metrics port does not serve the
gateway.

## Paths

Send every gateway request with the POST method. `/v3beta/` is an alias of `/v3/`.

| Path prefix | Operations |
|---|---|
| `/v3/kv/` | `range`, `put`, `deleterange`, `txn`, `compaction` |
| `/v3/` | `watch` |
| `/v3/lease/` | `grant`, `keepalive`, `revoke`, `timetolive`, `leases`; the last three are also under `/v3/kv/lease/` |
| `/v3/cluster/member/` | `add`, `remove`, `update`, `list`, `promote` |
| `/v3/maintenance/` | `alarm`, `status`, `defragment`, `hash`, `hashkv`, `snapshot`, `transfer-leadership`, `downgrade` |
| `/v3/auth/` | `enable`, `disable`, `status`, `authenticate` |
| `/v3/auth/user/` | `add`, `get`, `list`, `delete`, `changepw`, `grant`, `revoke` |
| `/v3/auth/role/` | `add`, `get`, `list`, `delete`, `grant`, `revoke` |
| `/v3/lock/` | `lock`, `unlock` |
| `/v3/election/` | `campaign`, `proclaim`, `leader`, `observe`, `resign` |

## Request and response format

Bodies follow the protobuf JSON mapping. The gateway ignores `Content-Type` and treats an empty body as `{}`.

| Element | In a request | In a response |
|---|---|---|
| Field names | As in etcd's `.proto` files (`range_end`, `ID`), or lowerCamelCase (`rangeEnd`) | As in the `.proto` files |
| Bytes | Standard or URL-safe base64; padding is optional | Standard base64 |
| 64-bit integers | Number or string | String |
| Enums | Name or number | Name |
| Zero values | Optional; `null` values and unknown fields are ignored | Omitted, so a failed transaction has no `succeeded` field |

| Header | Effect |
|---|---|
| `Authorization: TOKEN` | Authenticates with a token from `/v3/auth/authenticate` (`keelson help users`) |
| `Grpc-Metadata-hasleader: true` | Fails the request if the member has no leader |
| `Grpc-Timeout: 5S` | Fails the request with gRPC code 4 after this time; `S` is seconds, `m` milliseconds, `M` minutes |

## Streams

`watch`, `lease/keepalive`, `maintenance/snapshot` and `election/observe` return a stream. Each message is one line of
the form `{"result": ...}`, sent in its own HTTP chunk. The request body of `watch` or `lease/keepalive` may contain up to
10,000 concatenated JSON objects. A keepalive stream closes after its last response; a watch stream stays open.

Closing the connection cancels a `watch` or `observe` stream. It also cancels a waiting `lock` or `campaign` request. If
a client stops reading a watch, the store pauses the watch. When the client reads again, the watch continues with the
next revision.

## Errors

An error response has the gRPC `code` and a `message`, as in etcd 3.6. The fields `error`, `grpc_code` and `http_code`
are for compatibility with etcd 3.4 and 3.5 clients.

```json
{"error": "etcdserver: permission denied", "code": 7, "message": "etcdserver: permission denied"}
```

If a stream fails, the last line of the response contains the error. If the stream has already returned a result, the
HTTP status is 200 despite the error.

```json
{"error": {"grpc_code": 14, "http_code": 503, "code": 14, "message": "etcdserver: no leader"}}
```

| gRPC code | 3, 9, 11 | 16 | 7 | 5 | 6, 10 | 8 | 12 | 14 | 4 | Others |
|---|---|---|---|---|---|---|---|---|---|---|
| HTTP status | 400 | 401 | 403 | 404 | 409 | 429 | 501 | 503 | 504 | 500 |

## Restrict access from browsers

By default, as with etcd, any web page can send requests to a store that the browser can reach over plain HTTP, even on
`localhost`. To block these requests, require client certificates, enable authentication, or disable the gateway.

| Flag | Default | Effect |
|---|---|---|
| `--enable-grpc-gateway` | `true` | If `false`, all gateway paths return 404 |
| `--cors` | `*` | Origins whose web pages may read responses, such as `https://ui.example.com`. Pages from other origins can still send write requests |
| `--host-whitelist` | `*` | `Host` headers allowed without TLS, to prevent DNS rebinding; other hosts get status 421 |

`--cors` takes a comma-separated list of origins, and `--host-whitelist` takes a comma-separated list of hosts. Both
flags also apply to `/health`, `/version` and `/metrics` on the client port, but not to gRPC or the metrics port.

## Differences from etcd

- In Keelson's gateway, the client certificate identifies the caller and determines which data the caller can access
  (`keelson help roles`). In etcd, the gateway does not forward the client certificate.
- A request with an unknown name for an enum value fails, as in etcd 3.5. In etcd 3.6, the unknown name is ignored.
- The gateway processes a request only after it has received the whole body, so a client cannot send more requests on an
  open stream. WebSocket is not supported.
- If the body of a streaming request contains invalid JSON, Keelson rejects the whole request. In contrast, etcd
  processes the JSON objects that precede the invalid part.
- The maximum body size is 2 × (`--max-request-bytes` + 512 KiB), which is 4 MiB by default. A larger body gets status 413.

"""#),
  ManualPage(topic: "import", aliases: [], chapter: "Store", title: "Migrate from etcd", text: #"""
# Migrate from etcd

`keelson store import` copies a running etcd cluster into an empty store and then replicates each new change. The
Kubernetes API servers need to stop only for the final cutover. Every key keeps its revisions and its lease, so the
resource versions that clients have cached stay valid. The import does not modify etcd's data.

1. Start the members of the new Keelson store with empty data directories (`keelson help store`). Do not let any other
   client write to them yet.
2. Run `keelson store import`. In its `--from-*` flags, pass the certificates that kube-apiserver uses to connect to
   etcd:

   ```sh
   keelson store import --endpoints https://10.0.1.1:2379,https://10.0.1.2:2379,https://10.0.1.3:2379 \
     --cacert ca.crt --cert root.crt --key root.key \
     --from https://10.0.0.1:2379 --from-cacert /etc/kubernetes/pki/etcd/ca.crt \
     --from-cert /etc/kubernetes/pki/apiserver-etcd-client.crt --from-key /etc/kubernetes/pki/apiserver-etcd-client.key
   ```

   The import copies all keys, verifies the copy against etcd, and then keeps applying etcd's changes to the store.
3. Stop **all** API servers, and press Enter in the terminal where the import is running. After one second without a
   write to etcd, the import copies the remaining TTL of each lease and exits. If a client is still writing, the import
   prints the modified key and keeps waiting. The import cannot tell an idle API server from a stopped one, so verify
   that all have stopped.
4. Start the API servers with the `--etcd-servers` value that the import prints, and with client certificates for the new
   members.

Until the API servers start using the new store (step 4), you can return to etcd by starting them with their original
configuration.

If the import is interrupted after the initial copy, run it again: it verifies the copy and resumes. To import without
pressing Enter, for example in a script, first stop all clients that write to etcd. Then run `keelson store import` with
`--cut-over`.

## Users and passwords

If etcd has authentication enabled, add `--from-user NAME` for an etcd user with the role `root`. The import prompts for
the password, unless you pass `--from-user NAME:PASSWORD` or `--from-password`.

At the cutover (step 3), the import copies users, password hashes, roles and grants. If etcd has authentication enabled,
the import then enables authentication in the store too. **Until the cutover, the store does not require passwords**,
and the import warns you of this. To require passwords from the start, create the user `root` and enable authentication
in the store. Then run the import with `--user root`. A user that already exists in the store keeps its password and its
roles.

etcd exposes password hashes only in snapshots. If etcd has any users or roles, the import therefore downloads a snapshot,
and needs free space for it in `TMPDIR` (default `/var/tmp`).

## Limits

- The store treats revisions from before the import as compacted, so clients cannot read or watch them. The import does
  not copy etcd's alarms or authentication tokens.
- The import command holds all keys in memory during the initial copy, because the store must receive them in revision
  order.
- You cannot resume an import if the initial copy was interrupted or another client wrote to the new store. The import
  also fails if etcd compacts revisions before they are copied. In each case, the import reports the problem; restart
  the new members with empty data directories and import again.
- If the store restricts access by client certificate (`keelson help roles`), the import requires an administrator
  certificate (`O=root`).
- You cannot import into the store of a `keelson up` cluster, because that store is never empty.
- On the new store members, set `--quota-backend-bytes` and `--max-request-bytes` to at least the values that the etcd
  cluster uses.

"""#),
  ManualPage(topic: "corruption", aliases: [], chapter: "Store", title: "Detect and repair data corruption", text: #"""
# Detect and repair data corruption

The store detects damaged files and repairs them automatically from other members. Use this page to check a data
directory, to understand a CORRUPT alarm, or to recover a member that has no peers.

```sh
keelson store alarm list          # list the members that currently report corruption
keelson store verify /srv/m1      # check the data directory of a stopped member
```

A member verifies checksums before it uses data for a client request, a hash comparison, a backup, compaction or
replication. If the member finds damage, it logs `alarm CORRUPT` with the file name, closes its connections, gives up
leadership and starts a repair. Clients fail over to the other members, which keep serving as long as they have a
quorum.

A data directory contains these files:

- The **write-ahead log** (WAL, or log) records recent writes.
- The **checkpoint** is an on-disk copy of the data. It consists of **segment** files and a **manifest** that lists them.
- The identity files `member` and `peers` record the member's ID, the cluster's ID and the list of other members.

## Automatic checks

| Check | When |
|---|---|
| Checksums of all files, and the length of the log | At startup |
| Checksums of a record | Each time the record is read from a file |
| The data directory, the log and the manifest still exist | Every second |
| Checksums of the log and the manifest | At shutdown |
| Background scan (scrub) of the checksums of all files | Every 30 s, at about 8 MiB/s; 2 GiB takes over four minutes |
| Comparison of the member's key-value hash with the hashes of the other voting members | After startup, then every 5 minutes |

`--corrupt-check-time` and `--compact-hash-check-time`, with or without the `experimental-` prefix, set the interval
between hash comparisons. If this interval is less than 30 s, the background scan that verifies file checksums also runs
at this interval. Unlike in etcd, 0 selects the default interval: the checks cannot be disabled.

With `--feature-gates InitialCorruptCheck=true` or `--experimental-initial-corrupt-check`, a starting member first
compares its key-value hash with its peers' hashes. The member rejects client requests until the comparison finishes or
times out. Peers are skipped if their Keelson version is too old to compare hashes.

## Check a stopped member

`keelson store verify DIR` checks the files in a member's data directory, and replays the write-ahead log (WAL) in
memory. The command modifies no files. For an encrypted directory, add `--encryption-key-file`. If you have moved the
WAL since the member last ran, add `--wal-dir`.

| Exit code | Meaning |
|---|---|
| 0 | All files are intact. The command prints the revision and the number of keys |
| 1 | Files are damaged. The command prints each damaged checkpoint file, the first damaged position in the log, and how to recover |
| 2 | The check could not run: the member is running, or the encryption key or WAL directory is missing |

## Automatic repair

| Damage | Repair | Requires |
|---|---|---|
| A running member finds that its log or manifest is damaged, or that a file was deleted | The file is rewritten from memory | Nothing |
| The `member` or `peers` file is damaged | The damaged file is recreated from the other identity file | Nothing |
| A segment is damaged, or a starting member finds a damaged manifest | The file is copied from a peer; the member keeps its ID | One peer with intact data |
| A starting member finds a damaged log, or a member's hash differs from the hash of the majority | The member rejoins under a new ID; its old files are moved to `before-rebuild-...` | A quorum of the other members |

A member that must replace a damaged file with a peer's copy waits until a peer is available. A member that must rejoin
under a new ID waits up to 10 s for a quorum of the other members. Without a quorum, it exits with status 1 and retries
at its next start. A member also exits with status 1 if its data directory is deleted.

During a repair from peers, `keelson store alarm list` and `keelson store endpoint status` show a CORRUPT alarm for the
damaged member. This alarm clears automatically and does not block writes. The other members increment the metric
`keelson_peer_corruptions_total`. Check the damaged member's disk for hardware faults.

If the members' key-value hashes differ and no hash has a majority, the cluster raises a CORRUPT alarm and rejects
writes, as etcd does. Compare the members' data, replace the members whose data is wrong (`keelson help members`), and
run `keelson store alarm disarm`.

## Recover a single-member store

A single-member store has no peer from which to copy intact data. If the member cannot repair a damaged file by itself,
it prints the file's name and exits with status 1. Restore a backup (`keelson help backups`) or a snapshot
(`keelson help snapshots`).

If only the write-ahead log is damaged, you can keep the writes that precede the damage instead of restoring a backup.
Add the flag from the error message to `keelson up`, or to the usual command of a member that you start yourself:

```sh
keelson up --discard-log-from=wal/0000000000000001.wal:2560
```

When you start a member with `--discard-log-from`, all writes after the given log position are lost. The member moves
the damaged log to a directory named `before-discard-TIMESTAMP`. It also increases the store's revision by one billion,
which forces clients to relist. If a multi-host cluster had other members and all of them are lost, add
`--force-new-cluster` to the same command. If a single host has several members and all their logs are damaged, restore a
backup.

## Limits

- If the last batch of log entries is damaged after a power failure, the member might discard the batch as an incomplete
  write. This can happen if power fails within about 30 s of the write. The member tells damage from an incomplete write
  by the log length recorded in the `log-end` file, and that record can take about 30 s to reach the disk.
- If the format version or encryption key name in a file header is damaged, startup fails and reports the version or key
  as unknown. Startup also fails if the `member` file is missing. After any of these failures, replace the member or
  restore a backup.
- With `--wal-dir`, the data directory and the WAL directory each contain a `wal-id` file, which the background scan
  does not check. If either file is missing, the member does not start. To fix this, copy `wal-id` from the directory
  that still has it.
- The background scan that verifies file checksums reads through the kernel's page cache. It therefore detects a bad
  disk sector only after the cached page has been evicted.

"""#),
  ManualPage(topic: "keys", aliases: [], chapter: "Store", title: "Key layout", text: #"""
# Key layout

Keelson stores both the desired state and the observed state of the cluster as keys in the store, its equivalent of
etcd. Each component watches some keys and writes others. Use this page to look up a key while you debug a cluster or
write a reconciler.

```sh
keelson store get /registry/deployments/ --prefix --keys-only   # list the keys of all Deployments
keelson store watch / --prefix                                  # print every change
keelson store diff --watch                                      # compare desired and observed state of the nodes
```

In the tables, names such as `pod-status` refer to reconcilers, Keelson's controllers (`keelson help reconcilers`). The
`dispatcher` reconciler copies each scheduled pod to a key that the pod's node watches. A **leased** key is attached to
a lease and is deleted when that lease expires.

## API objects

| Key | Value | Written by | Read by |
|---|---|---|---|
| `/registry/<plural>/[<namespace>/]<name>` | An API object, as JSON | API servers, `keelson apply`, reconcilers | All components |
| `/registry/<group>/<plural>/[<namespace>/]<name>` | A custom resource, as JSON | API servers, reconcilers | API servers, reconcilers |
| `/allocations/<pool>/<name>` | The Service to which this IP address or port is allocated | API servers, reconcilers | API servers, reconcilers |

## Nodes

| Key | Value | Written by | Read by |
|---|---|---|---|
| `/nodes/<node>/desired/pods/<uid>` | A pod that the node must run, with up to 16 Services, its PVCs, CSI drivers, runtime handler, owner and namespace UID | `dispatcher` | Node agent |
| `/nodes/<node>/grants<key>` | Permission for the node to read `<key>`, such as a Secret; the value lists the node's pods that use it | `dispatcher` | The store, to authorize the node |
| `/nodes/<node>/actual/pods/<uid>` | The status of a pod on the node; for a static pod, also its manifest | Node agent | `pod-status`, `mirror-pods` |
| `/nodes/<node>/desired/volumes/<name>` | A request to create, keep or delete a local volume, or to use or release a CSI volume; removing this key does not delete the data | `local-provisioner`, `attachdetach` | Node agent |
| `/nodes/<node>/actual/volumes/<name>` | The result of a volume request: the volume's path or an error | Node agent | `local-provisioner`, `attachdetach` |
| `/nodes/<node>/desired/ingress/<namespace>.<name>` | An Ingress that the node serves, with its certificates and private keys | `ingress` | Node proxy |
| `/nodes/<node>/actual/ingress` | Which Ingresses haproxy serves, and which parts of them were skipped | Node proxy | `ingress` |
| `/nodes/<node>/actual/node` | The node's properties, resources and CSI drivers, and whether the agent has seen its Node | Node agent | `node-lifecycle`, `node-storage` |
| `/nodes/<node>/actual/proxy` | Leased: the proxy's mode and errors, how often it restored modified kernel rules, and a store revision up to which it has applied all changes | Node proxy | `drain`, `node-lifecycle` |
| `/nodes/<node>/actual/balancer` | Leased: the node's networks, the load balancer addresses that it announces, and the IP families of its BGP sessions | Node proxy | `load-balancer` |
| `/nodes/<node>/heartbeat` | Leased and empty: the key exists while the node agent is running | Node agent | `node-lifecycle` |

Each node reports its status in the keys under `/nodes/<node>/actual/`. The store (Keelson's equivalent of etcd) allows
the controller manager to delete these keys, but not to write them. The controller manager also cannot write
`/nodes/<node>/heartbeat`. A member of the store that runs an earlier Keelson release does not enforce these
restrictions.

## Networking

| Key | Value | Written by | Read by |
|---|---|---|---|
| `/network/services/<namespace>/<name>` | A Service's addresses, ports and policies | `network` | Node proxies, DNS servers |
| `/network/endpoints/<namespace>/<service>/<slice>` | The endpoints of an EndpointSlice that are ready, or terminating but still serving | `network` | Node proxies, DNS servers, `drain` |
| `/network/nodes/<node>` | A node's address, pod CIDR and zone | `network` | Node proxies |
| `/network/wireguard/<node>` | The node's WireGuard public key in Base64, with `--overlay wireguard` | The node's proxy | Node proxies |
| `/network/drains/<uid>` | Empty: marks a pod that is being deleted. The pod is stopped once the proxies have applied all changes up to this key's revision | `drain` | Node proxies |
| `/network/policy/{policies,pods,namespaces}/…` | NetworkPolicy specs, and the labels, addresses and named ports that policies can select. Present only while a NetworkPolicy exists | `network-policy` | Node agents |
| `/network/balancers/<address>` | JSON: the Service that has this load balancer address, and the nodes that announce it | `load-balancer` | Node proxies |
| `/allocations/balancer/<uid>` | The last cloud provider call for a Service's load balancer, and its result | `load-balancer` | `load-balancer` |

The `network` reconciler (controller) stores Services, endpoints and node addresses in a compact binary format, because
every node reads them all. To read the same information, run `kubectl get services,endpointslices,nodes`. The reconciler
rewrites deleted or damaged values.

On a terminal or with `--pretty`, `keelson store get` and `keelson store watch` print the binary values under
`/network/` as JSON. Values under other prefixes are quoted if they contain control characters. If the output is a pipe,
both commands write the stored bytes unchanged.

## Cluster management

Each host of a multi-host cluster runs a host agent, the process named `keeper`. See `keelson help hosts`.

| Key | Value | Written by | Read by |
|---|---|---|---|
| `/election/<reconciler>/<lease>` | A candidate in a reconciler's leader election; the candidate with the oldest key is the leader | Controller managers, schedulers | Other candidates; API servers, for `componentstatuses` |
| `/cluster/hosts/<name>` | A host's address, roles and pod CIDR | `keelson init`, `keelson join`, host agents on control plane hosts | Host agents |
| `/cluster/removed-hosts/<uid>` | The name, roles and removal time of a removed or replaced host; earlier releases leave it empty | `keelson reset`, `keelson hosts remove`, control plane hosts | All hosts |
| `/cluster/settings` | The values of `keelson settings`, encrypted | `keelson settings` | Host agents |
| `/cluster/settings-lock` | Leased: the uid of the host that is applying the settings | Host agents on control plane hosts | Host agents |
| `/cluster/host-agents/<uid>` | A host's version, and whether it has applied the settings | Host agents on store and control plane hosts | Host agents, `keelson settings` |
| `/cluster/backups/<host>` | The last success and failure of the host's scheduled backups | That control plane host | All hosts |
| `/cluster/backups/<host>/manual` | The last manual backup on the host | That control plane host | All hosts |
| `/backup-settings` | The settings of scheduled backups, with the passphrase and the S3 credentials | `keelson backups config` | Store and control plane hosts |
| `/cluster/authorities` | The certificate authorities (CAs), with encrypted private keys | Control plane hosts | Host agents |
| `/join-tokens/<id>` | Leased: a join token's roles and the hash of its secret | `keelson token` | Host agents on control plane hosts |
| `/page/{links,sessions}/<hash>` | Leased: the credentials of a dashboard login link or session, encrypted with that link's or session's secret | API servers | API servers |
| `/history/key`, `/history/purges/<key>` | The encryption key of the cluster history, and the objects whose history was purged | API servers | API servers |

"""#),
  ManualPage(topic: "workloads", aliases: ["daemonsets"], chapter: "Workloads", title: "Workloads", text: #"""
# Workloads

Keelson runs the standard Kubernetes workloads. This page helps you choose a controller and describes DaemonSets.

```sh
kubectl create job once --image=busybox -- echo done
kubectl wait job/once --for=condition=Complete
kubectl logs job/once
```

If a workload does not start, `keelson why KIND/NAME` and `kubectl describe KIND/NAME` show the reason. See also
`keelson help troubleshooting`. For complete example applications, see `keelson help demo`.

## Choose a controller

Create pods through a controller. A pod that you create directly is not replaced if its node fails.

| Kind | Use it for | Behavior | Main limit | `keelson help` |
|---|---|---|---|---|
| Deployment | Stateless servers | Maintains the replica count; rolling updates and rollbacks | Pod readiness is the only health check for an update | `rollouts` |
| ReplicaSet | Normally created by a Deployment | Maintains the replica count; adopts pods that match its selector | Changing the template does not replace pods | `rollouts` |
| ReplicationController | Older manifests | Like a ReplicaSet, with an equality-based selector | Changing the template does not replace pods | `rollouts` |
| StatefulSet | Databases and queues | Starts numbered pods in order, each with a stable name and its own storage | You must manually replace a pod on an unreachable node | `statefulsets` |
| DaemonSet | Per-node agents | Runs one pod on each eligible node | On a full node, the pod needs a priority that allows preemption | `workloads` |
| Job | Tasks that run to completion | Runs pods until enough succeed or too many fail | A task can run twice if a node becomes unreachable | `jobs` |
| CronJob | Scheduled tasks | Creates a Job at each scheduled time | Only the most recent missed run is started | `jobs` |

You can combine a controller with the following objects:

| Kind | Use it for | Behavior | Main limit | `keelson help` |
|---|---|---|---|---|
| HorizontalPodAutoscaler | Varying load | Sets the replica count from the pods' resource usage | Custom metrics need the `monitoring` add-on or an adapter | `autoscaling` |
| PodDisruptionBudget | Node maintenance | Delays a drain until enough other pods are ready | Applies only to evictions and preemption | `nodes` |
| PersistentVolumeClaim | Data that outlives pods | Provisions a volume of the requested size on the pod's node | The data stays on that node, unless you use NFS or a CSI driver | `storage`, `csi` |

## DaemonSets

A DaemonSet runs one pod on every eligible node. Eligibility follows the scheduler's rules:

| Node | DaemonSet pod |
|---|---|
| Matches `nodeSelector` and the required node affinity, and has only tolerated taints | Is created |
| Has a `NoSchedule` taint that is not tolerated | Is not created; an existing pod keeps running and is counted in `status.numberMisscheduled` |
| No longer matches the selector or affinity, or has a `NoExecute` taint that is not tolerated | Is deleted |

As in Kubernetes, the scheduler binds the pods. DaemonSet pods keep running during a drain or a node outage, because
they automatically tolerate these `node.kubernetes.io/` taints:

- The taints `not-ready` and `unreachable`, with the effect `NoExecute`.
- The taints `disk-pressure`, `memory-pressure`, `pid-pressure` and `unschedulable`, with the effect `NoSchedule`. Pods
  with `hostNetwork` also tolerate `network-unavailable`.

### Update a DaemonSet

`kubectl rollout status`, `history`, `undo` and `restart` work with DaemonSets. Up to `revisionHistoryLimit` (default
10) old pod templates are stored as ControllerRevisions. A pod is available when it has been ready for
`minReadySeconds`. Percentages in `updateStrategy` are rounded up.

| Field of `updateStrategy` | Effect |
|---|---|
| `rollingUpdate.maxUnavailable` (default 1) | Maximum number of nodes without an available pod. The old pod is deleted before the new pod is created |
| `rollingUpdate.maxSurge`, with `maxUnavailable: 0` | Maximum number of nodes that run both an old and a new pod. The old pod is deleted when the new pod is available |
| `type: OnDelete` | A pod is updated only when you delete it |

A rolling update immediately replaces old pods that are already unavailable, regardless of `maxUnavailable` and
`maxSurge`.

### Failed DaemonSet pods

A pod that reaches the `Failed` phase, for example after an eviction, is replaced immediately. If the replacements on a
node also fail, the controller waits 1 s, 2 s, 4 s and so on, up to 15 minutes, before it creates the next pod. The pod
annotation `keelson.dev/failed-predecessors` contains the failure count. The count is reset when the pod template
changes, when a pod runs for 30 minutes, or when you delete the failed pod.

### DaemonSet limits

- On a full node, a DaemonSet pod stays `Pending` unless its priority allows it to preempt other pods. See
  `keelson help scheduler`.
- `maxSurge` does not work with a `hostPort`, because the old pod is still using the port.
- An unreachable node counts toward `maxUnavailable` or `maxSurge` and can block an update. To continue the update,
  raise the limit that the DaemonSet uses, or delete the Node.

## In this chapter

| Page | Covers |
|---|---|
| `apply` | Apply, list and delete objects without kubectl or an API server |
| `plan` | Predict which pods restart or stay Pending before you apply manifests |
| `pods` | Pod lifecycle, waiting reasons, readiness, and pods that run without containers |
| `containers` | Security contexts, resource requests and limits, and probes |
| `runtimes` | Run containers with runc, crun or another OCI runtime |
| `exec` | Run commands in containers, copy files, forward ports and debug pods |
| `images` | Pull, build and load images; registry mirrors and credentials |
| `volumes` | Volume types, ConfigMaps, Secrets and service account tokens |
| `storage` | PersistentVolumeClaims, StorageClasses and local volumes |
| `rollouts` | Deployment rolling updates, rollbacks and configuration changes |
| `csi` | NFS exports and CSI drivers, for data that outlives a node |
| `devices` | GPUs and other devices, and huge pages |
| `statefulsets` | Pods with stable names and their own storage |
| `jobs` | One-time and scheduled tasks with Jobs and CronJobs |
| `autoscaling` | `kubectl top` and the HorizontalPodAutoscaler |
| `scheduler` | Node selection, preemption, gang scheduling and scheduler profiles |
| `custom-resources` | CustomResourceDefinitions: schemas, validation rules and versions |

"""#),
  ManualPage(topic: "apply", aliases: ["objects"], chapter: "Workloads", title: "Apply, get and delete objects", text: #"""
# Apply, get and delete objects

Use `keelson apply`, `keelson get` and `keelson delete` to manage objects without kubectl.

```sh
keelson apply -f web.yaml --wait
keelson get deployments,pods -o wide
keelson get pods --watch
keelson delete deployment web --cascade=foreground
```

These commands access the store (Keelson's equivalent of etcd) directly, using the API server's validation and merge
rules. They need a running API server only if an admission webhook must check the write (`keelson help admission`).

By default, `apply`, `get` and `delete` connect to the cluster on this host, or to the cluster whose directory is set in
`$KEELSON_DIR`. They ignore kubeconfig files. The commands print a warning if `$KUBECONFIG` names a file that differs
from `kubeconfig` in the cluster directory. To connect to the store of another cluster, pass `--endpoints`, `--cacert`,
`--cert` and `--key`.

## Apply manifests

`keelson apply` validates all of its input before it writes anything. An error names the file, line and field:

```
web.yaml:6:3: Deployment.apps "web" is invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0
```

- `keelson apply -f` accepts files, directories (recursively with `-R`), comma-separated lists, URLs, and `-` for
  standard input. `-k DIR` builds a kustomization, and requires kubectl or kustomize.
- Objects that other objects depend on are applied first: namespaces, CustomResourceDefinitions, classes (such as
  StorageClasses), service accounts, ConfigMaps and Secrets.
- Changes are merged as in kubectl's client-side apply, so fields that other clients set are preserved.
- Custom resources can be applied together with their definitions. If a custom resource needs a conversion webhook,
  apply it with kubectl instead of `keelson apply`.
- If the input contains an unknown kind, nothing is applied. Use `--skip-unknown-kinds` to apply the other objects.
- `--server-side`, `--force-conflicts` and `--field-manager` work as in kubectl. A manifest larger than 256 KiB requires
  `--server-side`, because client-side apply stores a copy of the manifest in an annotation.
- YAML is parsed as in kubectl. A duplicate key causes a warning, and the last value is used.

## Wait until objects are ready

`keelson apply --wait` prints the progress of each object, and exits with status 0 when all objects are ready.

| Kind | Ready when |
|---|---|
| Deployment, StatefulSet, DaemonSet, ReplicaSet | The rollout is complete and all pods are available |
| Pod | The pod is ready or has succeeded |
| Job | The Job is complete or suspended |
| PersistentVolumeClaim | The PVC is bound. With a `WaitForFirstConsumer` StorageClass, a PVC that no pod uses yet also counts as ready |
| Service of type LoadBalancer | The Service has an address |
| CustomResourceDefinition, APIService, Rollout (`keelson help canaries`) | Its status is `Established`, `Available` or `Healthy`, respectively |
| Any other kind | Its `Ready` condition is true. An object without a `Ready` condition counts as ready. |

`keelson apply --wait` exits with status 1 when `--timeout` expires (default 5 minutes), or as soon as an applied object
fails or is deleted. For example, a pod or Job can fail. A Deployment fails if it exceeds its progress deadline or is
rolled back.

If `keelson apply --wait` fails, it explains why an object is not ready, as `keelson why` does. It does not undo the
changes.

## Limits

`keelson apply` does not support `--dry-run`, `--prune`, or downloading manifests through an HTTP proxy. `keelson get`
does not support `-o jsonpath` or `--show-labels`. Use kubectl for these features.

"""#),
  ManualPage(topic: "plan", aliases: [], chapter: "Workloads", title: "Predict the effect of manifests", text: #"""
# Predict the effect of manifests

`keelson plan` shows what `keelson apply` or `kubectl apply` would do, and writes nothing. It applies the manifests to a
copy of the cluster's state, and runs the real admission rules, controllers and scheduler on that copy.

```sh
keelson plan -f manifests/
keelson plan -k overlays/production --server-side -o json
```

```text
update deployment.apps/web -n shop
    ~ spec.template.spec.containers[web].image: "web:1.4" -> "web:1.5"
update service/api -n shop
    ~ spec.selector.app: "api" -> "apy"

Pods:
  deployment.apps/web -n shop: 2 restarted (stops web-5dc566f68c-52h9d, web-5dc566f68c-x7k2p)

Problems:
  service/api -n shop: loses all of its endpoints

Not predicted:
  whether new containers start and pass their probes; the plan assumes that they do
```

| Section | Contents |
|---|---|
| Pods | For each workload, the pods that are restarted, stopped or started, including preempted pods of other workloads |
| Warnings | Warnings from admission, PVCs that are deleted, and Services that have no endpoints during the rollout |
| Problems | Manifests and pods that validation, a policy or a quota refuses; pods that fit on no node, or lack a ConfigMap or Secret; Services that lose all endpoints |
| Not predicted | What else the result depends on: webhooks, which are not called, operators, autoscalers, CronJobs, and outside schedulers and provisioners |

The exit code is 1 if there is a problem. Like `keelson apply`, the command reads the store directly, so run it on a control
plane host (`keelson help apply`).

## Limits

- The plan shows one possible order of events, in which controllers act before new pods become ready. If workloads
  compete for the last free space, or only some of a workload's pods are stopped, the cluster can choose other pods.
- The plan stops after 100,000 simulated writes, and reports that as a problem.

"""#),
  ManualPage(topic: "pods", aliases: [], chapter: "Workloads", title: "Pod lifecycle", text: #"""
# Pod lifecycle

This page describes how a node starts, restarts and terminates a pod, and how to find out why a container is waiting.
The following example runs a pod with a sidecar container:

```sh
kubectl apply -f - <<EOF
apiVersion: v1
kind: Pod
metadata: {name: hello}
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 2
  initContainers:
  - {name: sidecar, image: "busybox:1.37", restartPolicy: Always, command: [sleep, "3600"]}
  containers:
  - {name: main, image: "busybox:1.37", command: [echo, hello]}
EOF
kubectl wait pod/hello --for=jsonpath='{.status.phase}'=Succeeded --timeout=60s
kubectl logs hello -c main
```

Most pods need only one container. Add another, such as a log shipper or proxy, only if it must share the pod's network
or files. Declare it as a sidecar: an init container with `restartPolicy: Always`. `keelson apply` prints a warning if a
pod that runs to completion has several main containers. For more examples, see `keelson help demo`.

## Startup and termination order

1. The node admits the pod, or fails it with a reason such as `OutOfcpu` or `NodePorts`.
2. The node starts pulling all of the pod's images. Each container waits only for its own image. While the images are
   being pulled, the node creates the sandbox (the pod's shared namespaces), the network and the volumes.
3. Init containers run one at a time. The container after a sidecar starts as soon as the sidecar has started.
4. The main containers start. For each container, the node runs the `postStart` hook, then the startup probe, and then
   the other probes.
5. To terminate a container, the node runs the `preStop` hook, sends the stop signal, and sends SIGKILL when the grace
   period expires. A deleted pod is first removed from its Services, as described under "Graceful termination".
6. The node removes the network, the volumes and the sandbox. Logs are retained until the pod is deleted. The last lines
   of each log remain available for one day after that. See `keelson help gone`.

The grace period includes the time spent in the `preStop` hook. If the hook is still running when the grace period
expires, the hook is interrupted and the container gets 2 more seconds. Sidecars stop last, in reverse order, and do not
prevent a pod from succeeding.

An init container can write environment variables for later containers to an `emptyDir` volume, as lines of the form
`KEY='value'`. Read one with `valueFrom: {fileKeyRef: {volumeName: VOLUME, path: FILE, key: KEY}}`.

## Troubleshoot a waiting container

`keelson why pod/NAME` and `kubectl describe pod` show why a container is waiting. The node keeps trying to start the
container.

| Reason | Meaning |
|---|---|
| `ContainerCreating` | The sandbox, the network, a service account token or a volume is not ready. |
| `ErrImagePull`, `ImagePullBackOff`, `ErrImageNeverPull`, `InvalidImageName` | The image is not available. See `keelson help images`. |
| `CreateContainerConfigError` | A ConfigMap, Secret or key for an environment variable is missing, or a field is not supported. The message has the details. |
| `CreateContainerError` | The pod supervisor (the process that runs the pod's containers) cannot run, for example because the disk is full. |
| `CrashLoopBackOff` | The container exited again soon after a restart, or failed to start, for example because of a mistyped command. |

If a container fails to start and its restart policy prevents a retry, it terminates with the reason `StartError`.

## Restarts and back-off

The first restart of a container is immediate. The second waits 10 seconds, and the delay then doubles up to 5 minutes.
To change the initial delay, set `--restart-backoff` on the node agent (Keelson's kubelet). The delay is reset after the
container has run for 10 minutes. Failed image pulls are retried with the same back-off as container restarts.

Each time a container starts, the node resolves the container's environment variables again and applies
`imagePullPolicy`. After a reboot of the host, init containers run again.

A container's own `restartPolicy` overrides the pod's. With it, `restartPolicyRules` can select an action by exit code.
`Restart` restarts the container. `RestartAllContainers` kills all of the pod's containers, and starts them again from
the first init container. The pod keeps its IP address and its volumes.

```yaml
  - name: main
    restartPolicy: Never
    restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [42]}}]
```

## Readiness

A container without a readiness probe becomes ready after 1 second, or earlier if all of its processes are idle (for
example, waiting for a connection). Unlike in Kubernetes:

- A container that exits immediately is never reported as ready.
- If a container exits within 5 seconds of starting, it becomes ready after a restart only when it has run longer than
  before the restart.

A pod created by `kubectl run -i` without `--restart` is ready as soon as it runs, as in Kubernetes, so that kubectl can
attach to it.

Until a readiness probe succeeds for the first time, it runs every second. If a probe's command does not exist, the node
records an event and counts the probe as neither a success nor a failure, as the kubelet does.

## Graceful termination

When you delete a ready pod, its node waits until every Service proxy (Keelson's kube-proxy) sends new connections to
other endpoints. The node then runs `preStop` and sends the stop signal, with the full grace period. You therefore do
not need a `preStop` sleep for Service traffic. The application must still complete the requests that it has already
accepted.

| Situation | Delay before `preStop` |
|---|---|
| Every proxy responds | A few milliseconds |
| A proxy or the controller manager hangs | 5 seconds, or the grace period if that is shorter |
| The cluster has more than 100 nodes | 1 second; the node does not wait for the proxies |
| No proxy is running, no Service selects the pod, or the pod is force-deleted | None |
| The pod's Services are headless or set `publishNotReadyAddresses` | None |

When terminating a pod, a node does not wait for a Service proxy that has been unresponsive for 10 seconds. The node
never waits for third-party ingress controllers or load balancers that watch EndpointSlices directly. If a Service has
no ready pod left, a terminating pod receives connections until it exits.

## Update a running pod

| Change | Effect |
|---|---|
| A container's `image` | The container is replaced, unless it has terminated and will not be restarted. |
| Resources, with `--subresource resize` | The container is resized in place, or restarted if its `resizePolicy` requires that. |
| `kubectl debug` | An ephemeral container runs once. |

If the node does not have enough resources for a resize, the pod gets the `PodResizePending` condition with the reason
`Deferred` or `Infeasible`.

## Run a pod as host processes

A pod with the image `none` or with `runtimeClassName: process` runs its commands directly on the host, without a
container, **as the node agent's user and without isolation**. On a node started with `--runtime process`, this is the
default for all pods. To get a container on such a node, use a RuntimeClass with the handler `runc`. Anyone who can
create pods can run commands on the host, unless you disable host processes for the namespace or node. See
`keelson help pod-security`.

Pods that run as host processes share the host's files, network, IP address and users. They support init containers,
sidecars, probes, lifecycle hooks, resource limits, `activeDeadlineSeconds`, and environment variables from ConfigMaps
and Secrets. They differ from container pods as follows:

- Fields that need a container, such as volumes and `securityContext`, are rejected. The error names the field.
- Host processes get no service account token, Service environment variables or termination messages.
- Environment variables are not updated when a process restarts.
- A missing ConfigMap or Secret prevents all of the pod's processes from starting.
- Changing a pod's resource limits restarts its processes, but changing the image does not.
- Init containers do not run again after a reboot.

## Limits

- A pod that mounts a service account token, as most pods do, can start only while an API server is available.

"""#),
  ManualPage(topic: "containers", aliases: ["confinement"], chapter: "Workloads", title: "Container security, resource limits and probes", text: #"""
# Container security, resource limits and probes

You can restrict a container's privileges with `securityContext`, limit its CPU and memory, and check its health with
probes. The following example runs a container as a non-root user, and then raises its memory limit without a restart:

```sh
kubectl apply -f - <<EOF
apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  containers:
  - name: web
    image: busybox:1.37
    command: [httpd, -f, -p, "8080"]
    securityContext: {runAsUser: 1000, readOnlyRootFilesystem: true, allowPrivilegeEscalation: false}
    resources: {limits: {memory: 128Mi}}
    readinessProbe: {tcpSocket: {port: 8080}}
EOF
kubectl wait pod/web --for=condition=Ready
kubectl patch pod web --subresource resize \
  -p '{"spec":{"containers":[{"name":"web","resources":{"limits":{"memory":"256Mi"}}}]}}'
```

A pod's containers share the network, host name and IPC namespace, but not the file system. They share the PID namespace
only with `shareProcessNamespace`. A container that uses an unsupported field does not start, and `kubectl describe pod`
names the field.

## Security context

| Field | Effect | Default |
|---|---|---|
| `runAsUser`, `runAsGroup` | Sets the user and the primary group. | The image's user, looked up in its `/etc/passwd` |
| `runAsNonRoot` | Rejects a container that would run as root, or whose user is a name from the image instead of a UID. | |
| `supplementalGroups`, `fsGroup` | Adds groups. | |
| `supplementalGroupsPolicy: Strict` | Ignores the groups in the image's `/etc/group`. | The image's groups are added, even with `USER name:group` |
| `capabilities` | Adds and drops capabilities. You can add only capabilities that the node agent (Keelson's kubelet) has. | Docker's 14 default capabilities |
| `privileged` | Grants all of the node agent's capabilities and the host's devices. Disables masked paths, seccomp and AppArmor. A `Localhost` AppArmor profile still applies. | |
| `allowPrivilegeEscalation: false` | Sets `no_new_privs`. | |
| `readOnlyRootFilesystem` | Only `/dev` and volumes, including those that the image declares, are writable. | |
| `procMount: Unmasked` | Exposes all of `/proc`. | Parts of `/proc` are hidden or read-only |
| `appArmorProfile`, or the deprecated annotation | `Localhost` selects a profile that is loaded on the host. `RuntimeDefault` is described below. Both are rejected on a host without AppArmor. | `RuntimeDefault` if the host has AppArmor |
| `seccompProfile` | `Localhost` selects a file under `seccomp/` in the node directory (`/var/lib/keelson/nodes/NAME` by default). `RuntimeDefault` is described below. | Unconfined |
| `seLinuxOptions` | Has no effect unless SELinux is in enforcing mode. In that mode it is rejected, unless the type is `spc_t` or `unconfined_t`. | |
| `spec.hostUsers: false` | Runs the pod in a user namespace, so root in the pod is not root on the host. Requires Linux 5.19. | The host's users |

The pod annotation `keelson.dev/image-user: NAME[:GROUP]` overrides the `USER` of the pod's images. Unlike `runAsUser`,
the annotation accepts user and group names. `runAsUser` takes precedence over the annotation.

### Seccomp profiles

The `RuntimeDefault` profile is `/usr/share/containers/seccomp.json` (from the Debian package
`golang-github-containers-common`), minus the system calls that containerd's default profile denies. A container needs
the `SYS_ADMIN` capability to create Linux namespaces or mounts. Keyrings, io_uring, `AF_VSOCK` and `AF_ALG` are denied.
The profile allows only the host's native architecture, so 32-bit programs are killed.

The built-in `Localhost` profile `keelson.dev/builds` is like `RuntimeDefault`, but allows creating Linux namespaces and
mounts. To use `keelson.dev/builds`, the pod must set `hostUsers: false`, and the container must have the `SETUID`
capability.

### The default AppArmor profile

On a host with AppArmor, the node agent loads the profile `keelson-default` when it starts. This requires
`apparmor_parser`, from the Debian package `apparmor`. If the profile cannot be loaded, the node agent logs a warning
and rejects containers that request the `RuntimeDefault` AppArmor profile. Containers that specify no profile then run
unconfined.

The `keelson-default` profile prevents a container from mounting file systems and from changing host-wide settings in
`/proc` and `/sys`. It also denies signals and `ptrace` to processes that have another profile. A container that mounts
file systems must be privileged or set `appArmorProfile.type` to `Unconfined`. Containers with the seccomp profile
`keelson.dev/builds` have no AppArmor profile by default.

## Resource requests and limits

The cgroup of a container is `/keelson/pod-UID-*/container-NAME-ID`. For the pod's cgroup, the node adds up the requests
of containers that run at the same time. It uses the highest such sum, plus the pod's `overhead`. The limits of the
pod's cgroup are calculated in the same way. The node also limits the number of processes in each pod
(`keelson help nodes`).

| Field | cgroup v1 and hybrid | cgroup v2 |
|---|---|---|
| `requests.cpu` | `cpu.shares` | `cpu.weight` |
| `limits.cpu` | `cpu.cfs_quota_us` | `cpu.max` |
| `limits.memory` (includes swap) | `memory.limit_in_bytes` | `memory.max` |

A container that exceeds its memory limit terminates with the reason `OOMKilled` and exit code 137. When the host itself
runs out of memory, BestEffort pods are killed first and Guaranteed pods last.

A pod's `spec.resources` sets CPU and memory for all its containers together. These amounts replace the containers' sums
for scheduling, quotas and the QoS class. A container without a limit of its own gets that of the pod. Such a pod cannot
be resized. Huge pages (`keelson help devices`) can be set only in containers.

You can resize the CPU and memory of a running container, but you cannot remove a request or a limit, or change the
pod's QoS class. A pod that started without any requests or limits therefore cannot be resized.
A memory limit below the current usage is not applied, and
the `PodResizeInProgress` condition reports the error.

## Probes and lifecycle hooks

HTTP, TCP and gRPC probes are sent from the node. An exec probe runs with the same isolation as its container, and is
killed when its timeout expires. While a pod is terminating, only its readiness probes run.
An HTTP probe that is redirected to another host succeeds, and the node records a `ProbeWarning` event.

Exec probes are normally started without runc, by `keelson probe-runner` (a child process of the node agent). Lifecycle
hooks use the slower `runc exec`. Exec probes also use `runc exec` in the following cases:

- The container uses a runtime other than runc or crun (`keelson help runtimes`).
- The container has the `SYS_ADMIN`, `SYS_PTRACE`, `PERFMON` or `CHECKPOINT_RESTORE` capability.
- The container has a seccomp profile and uses crun.
- The container has a seccomp filter that the kernel does not let the node agent read.

A lifecycle hook might run twice. An HTTP hook succeeds with any status code. If a hook leaves a background process
running, the output of that process is discarded.

## Annotations for Compose

`keelson compose` uses these pod annotations, which have the prefix `keelson.dev/`. They connect only pods of the same
namespace on the same node. NetworkPolicies do not apply to such a connection, so `private-addresses` and `join-*` are
refused unless the namespace has the label `keelson.dev/allow-pod-sharing=true`. Removing it does not affect existing pods.

| Annotation | Effect |
|---|---|
| `keep-files: NAME` | Files outside volumes survive restarts, and pass to the next pod with this annotation. Ignored with an `ephemeral-storage` limit or `hostUsers: false`. |
| `reserve-files: NAME` | Keeps those files while this pod exists |
| `private-addresses: 172.20.0.2/24` | Adds an interface in a subnet that only pods with this annotation can reach. `172.20.0.0/24` requests any address that is not in `reserved-addresses`. |
| `shared-name: NAME` | Lets other pods join this pod's Linux namespaces with `join-network`, `join-pid` or `join-ipc` |
| `image-groups: video,audio` | Adds groups from the image's `/etc/group`, unless `supplementalGroupsPolicy` is `Strict` |

## Limits

- Containers require root, runc or crun, and Linux 5.12 or later. The node agent's `--dir` must not be on overlayfs. If you run
  Keelson inside a container on a cgroup v2 host, that container's root cgroup must contain no processes.
- An HTTP probe must receive the entire response, up to 16 MiB, within its timeout.
- After `$(VAR)` references are expanded, each environment variable or argument must be smaller than 128 KiB. All
  variables and arguments of a container are limited to 2 MiB in total. In a pod with more than eight containers, the
  limit per container is 16 MiB divided by the number of containers. A container that exceeds a limit waits with
  `CreateContainerConfigError`.
- A pod can have up to 256 containers, 256 init containers and 1,024 volumes. Its volumes can reference up to 1,024
  ConfigMaps, Secrets and service account tokens in total. The pod's files from ConfigMaps, Secrets and the downward API
  are limited to 64 MiB in total.
- An image can have up to 200 layers.
- Files that a container writes outside the pod's volumes are never synced to disk, and are deleted with the container,
  unless the pod has the annotation `keelson.dev/keep-files`.

"""#),
  ManualPage(topic: "runtimes", aliases: [], chapter: "Workloads", title: "Container runtimes and RuntimeClasses", text: #"""
# Container runtimes and RuntimeClasses

Containers run with runc by default. To use another OCI runtime for a pod, install the runtime on the node and create a
RuntimeClass for it. This example uses crun, which does not support hosts with hybrid cgroups:

```sh
apt-get install -y crun
kubectl apply -f - <<EOF
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: crun}
handler: crun
EOF
kubectl run web --image=nginx --overrides='{"spec":{"runtimeClassName":"crun"}}'
```

## Runtime handlers

Once a minute, the node agent (Keelson's kubelet) looks for the following programs in its `PATH` and in
`/usr/local/nvidia/toolkit`. The Node's `status.runtimeHandlers` field lists the available handlers.

| Handler | Program |
|---|---|
| `runc`, `crun` | `runc`, `crun` |
| `nvidia` | `nvidia-container-runtime` |
| `nvidia-cdi` | `nvidia-container-runtime.cdi` |
| `nvidia-experimental` | `nvidia-container-runtime-experimental` |

The handler `process` runs a pod without containers (`keelson help pods`). To configure the container runtime handlers,
pass the following flags to the node agent with `--agent-flag NAME=VALUE`.

| Flag | Description |
|---|---|
| `--runtime-handler NAME=PATH` | Adds a handler, or changes the program of one. Can be repeated. |
| `--default-runtime NAME` | The handler for pods without a RuntimeClass. The default is runc, or crun if runc is not installed. |

If a node lacks the handler of a pod's RuntimeClass, the containers wait with the reason `CreateContainerConfigError`.
Their status message lists the node's handlers. To keep such pods off the node, set `scheduling.nodeSelector` in the
RuntimeClass.

## Limits

- A runtime must accept runc's command line, and run the container as a process of the host kernel. containerd shims,
  gVisor and Kata Containers are not supported.
- Only runc and crun are tested.
- Container IDs start with `runc://`, regardless of the runtime.

"""#),
  ManualPage(topic: "exec", aliases: ["logs", "streams"], chapter: "Workloads", title: "Logs, exec and port forwarding", text: #"""
# Logs, exec and port forwarding

Read a container's logs and run commands in it, with `keelson` or with kubectl.

```sh
keelson logs deploy/web --tail 20
keelson logs -l app=web --prefix --follow
keelson exec deploy/web -- ls -l /
keelson exec -it deploy/web -- sh
```

`keelson logs` and `keelson exec` accept a pod name or `KIND/NAME`. For a workload or Service, they select one pod,
preferably a ready one. If no pod has the given name, they look for a Deployment, StatefulSet, DaemonSet or Job with
that name. Use `-c` to select a container and `-n` to select a namespace.

`keelson logs` and `keelson exec` use the first available kubeconfig, in this order: `--kubeconfig`, `$KUBECONFIG`, the
admin kubeconfig of this host's cluster, `~/.kube/config`. `keelson exec` exits with the exit code of the command, or
with 1 if the connection is lost. For the logs of a deleted pod, see `keelson help gone`.

## Attach, copy, forward ports and debug

Use kubectl for these tasks:

```sh
kubectl attach -it web                                 # attach to the container's main process
kubectl cp ./site web:/www                             # in either direction; the image must contain tar
kubectl port-forward service/web 8080:80               # also pod/NAME and deployment/NAME
kubectl run -it --rm once --image=busybox              # a temporary pod
kubectl debug -it web --image=busybox --target=web     # add a container with debugging tools
```

The API server authorizes each exec, attach or port-forward request and forwards the stream to the HTTPS port of the
pod's node agent (`keelson agent --port`). Only API servers can use that port. If the client or container reads slowly,
the sender waits, so no data is dropped.

- **Permissions.** To exec, attach or forward ports, you need the verb `create` on `pods/exec`, `pods/attach` or
  `pods/portforward`. A WebSocket client also needs `get`. The `edit` and `admin` roles include these permissions.
  `kubectl debug` also needs `patch` on `pods/ephemeralcontainers`, which those roles do not include.
- **Forwarded ports** are on the pod's loopback interface: Keelson tries 127.0.0.1, then ::1. If the pod uses
  `hostNetwork` or runs directly on the host (RuntimeClass `process`), Keelson uses the host's loopback interface. At
  least one container of the pod must be running.

| Transport | Protocols for exec and attach | Protocols for port-forward |
|---|---|---|
| WebSocket | `v5.`, `v4.`, `v4.base64.`, `base64.` and plain `channel.k8s.io` | `SPDY/3.1+portforward.k8s.io`; `v4.` and `v4.base64.channel.k8s.io` with `?ports=` |
| SPDY/3.1 | `v4.`, `v3.`, `v2.` and plain `channel.k8s.io` | `portforward.k8s.io` |

Clients can also read logs over WebSocket, with the protocol `binary.k8s.io` or `base64.binary.k8s.io`. A browser can
send its token as the additional protocol `base64url.bearer.authorization.k8s.io.TOKEN`.

## Send HTTP requests through the API server

The `proxy` subresource of a pod or Service forwards GET, HEAD, OPTIONS, POST, PUT, PATCH, DELETE and WebSocket requests:

```sh
kubectl get --raw /api/v1/namespaces/default/services/web:80/proxy/
```

While `kubectl proxy` is running, a browser can open the path of a `proxy` subresource at `http://127.0.0.1:8001`.

- In the URL path, write the pod or Service as `NAME`, `NAME:PORT` or `https:NAME:PORT`. For a pod, the port is a
  number, and defaults to the first declared port. For a Service, the port is a name or a number, and defaults to the
  unnamed port. The request goes to a random ready pod of the Service.
- To send a request, you need permission on `pods/proxy` or `services/proxy`, with the verb that corresponds to the HTTP
  method.
- The API server does not forward the client's credentials to the pod. Over HTTPS, it does not verify the pod's
  certificate, because no known CA signed that certificate.
- The API server rewrites redirects to use the `proxy` subresource. It also rewrites links in HTML pages of up to 4 MiB.
- The API server connects directly to the pod's IPv4 address, so the API server's host needs a route to the pod.
  `keelson up` creates that route. The API server refuses to connect to a loopback or link-local pod IP. A request body
  can be at most 3 MiB.
- The `proxy` subresource of a node serves only read-only endpoints (`keelson help kubelet-api`).
- The `proxy` subresource of a Service forwards only to pods. To forward a Service's requests to a program on a host
  instead, create the ConfigMap `host-service.NAMESPACE.SERVICE` in `kube-system`. In the ConfigMap, use the name of the
  Service port as the key and `ADDRESS:PORT` as the value. `ADDRESS` can be a loopback address.

## Limits

- An exec, attach or port-forward session closes when its API server or node agent stops, or after four hours without
  traffic. The container keeps running. If the connection to the API server breaks or the node agent crashes, SPDY
  clients (kubectl before 1.30) exit with code 0, as if the command had succeeded.
- Permissions are checked only when an exec, attach or port-forward session starts.
- One `port-forward` session supports at most 512 forwarded connections. The session uses a single TCP connection, so a
  stalled reader on one forwarded connection blocks all the others. A WebSocket port-forward request can list at most 40
  ports in its `?ports=` query parameter.
- After a `port-forward` client closes its side of a connection, the pod has 10 seconds to finish responding. The limit
  exists because kubectl does not distinguish half-closed connections from disconnected clients.
- A WebSocket message can be at most 32 MiB. WebSocket protocols before `v5` cannot signal the end of input.
- `keelson logs` has no `--all-pods`; use `-l` instead.
- `keelson logs --follow` follows at most 50 containers, and ignores pods that start later.
- Hollow nodes (simulated nodes that run no containers) do not support logs, exec, attach or port forwarding.

"""#),
  ManualPage(topic: "images", aliases: [], chapter: "Workloads", title: "Images and registries", text: #"""
# Images and registries

Use `keelson image` to pull, build, load, save and remove container images. Configure registry mirrors and credentials
in `registries.yaml`. The following example builds an image from a program on the host and runs it, without a registry:

```sh
keelson image build tools:1 --from-host busybox
keelson image list
kubectl run tools --image=tools:1 --restart=Never -- echo hello
```

## Manage images

Images are stored in `DIR/images`, where `DIR` is the cluster directory (`/var/lib/keelson` by default). All nodes that
use this directory share the images. The `keelson image` commands require root and accept `--dir DIR`. Only
`keelson image push` needs a running cluster.

```sh
keelson image pull nginx redis:7
keelson image save nginx -o nginx.tar
docker save app:1 | keelson image load
keelson image rm nginx
```

- `keelson image pull` expands short names as Docker does: `nginx` means `docker.io/library/nginx:latest`.
- `keelson image build` copies programs from this host into the image's `/usr/bin`. It adds their dynamic loader, the
  libraries that `ldd` lists, and basic files such as `/etc/passwd`. For busybox, it adds a symbolic link for each
  command. The build does not add data files or script interpreters.
- `keelson image load` accepts OCI archives and `docker save` archives, either uncompressed or compressed with gzip or
  zstd. If the archive does not name the image, set a name with `--name`.
- `keelson image save` writes one file that is valid as both an OCI archive and a `docker save` archive.
- `keelson image push` copies an image to the registry of a running cluster. See `keelson help registry`.
- `keelson image rm` accepts a name or an image ID. It does not remove an image that a pod is using.

When you build or load an image, use a tag other than `latest`. With `latest`, the default `imagePullPolicy` is
`Always`, so the node tries to pull the image from a registry.

## Registry mirrors and credentials

The file `registries.yaml` in the cluster directory uses the same format as `/etc/rancher/k3s/registries.yaml` in k3s,
and is read on every pull. An unknown key makes every pull fail, and `keelson up` and `keelson doctor` report it. To send
the file to all nodes of a multi-host cluster, see `keelson help host-changes`.

```yaml
mirrors:
  docker.io:                  # or "*" for all other registries
    endpoint:
      - https://mirror.example:5000
    rewrite:
      "^library/(.*)": "hub/$1"
configs:
  mirror.example:5000:        # or "*" for all other servers
    auth: {username: ada, password: secret}    # or auth, identity_token or token
    tls: {ca_file: /etc/mirror.crt}            # also cert_file, key_file, insecure_skip_verify
auths: {}                     # deprecated; maps a server to the keys of auth
disable-default-registry-endpoint: true
stall-timeout: 60s
```

| Key | Description |
|---|---|
| `endpoint` | The URLs of the mirrors. An address without a scheme uses HTTPS. On localhost, HTTP is tried next. |
| `rewrite` | Maps regular expressions to replacements for the repository path. The first rule that changes the path applies, and only at the listed endpoints. The image keeps its name. |
| `auth` | `username` and `password`; or `auth`, which is `USERNAME:PASSWORD` in Base64; or `identity_token`, an OAuth 2.0 refresh token; or `token`, a bearer token. |
| `tls` | Applies to the server, and to its token service and redirect targets unless they have their own entry. `ca_file` is trusted in addition to the host's CA certificates. |
| `stall-timeout` | A download fails if the server sends no data for this long. The default is 60s and the maximum is 1h. |

The node tries the mirrors in order, and then the registry itself. If `registries.yaml` sets
`disable-default-registry-endpoint`, the node skips the registry itself, unless the registry has no mirrors. If a pull
fails, the error includes the result from each endpoint.

The node reads the host's CA certificates from the usual paths of Debian, Fedora, RHEL, SUSE and Alpine. To use other
paths, set `SSL_CERT_FILE` or `SSL_CERT_DIR`. The node follows a redirect from HTTPS to HTTP only for content whose digest
it already knows, such as a layer. Credentials are never sent to another scheme, host or port after a redirect.

### Image pull secrets

The node selects credentials from a pod's `imagePullSecrets` by the kubelet's matching rules. A registry mirror receives
the credentials that match either the mirror's address or the original image name. The node tries the pod's secrets
before the credentials in `registries.yaml`. If a cached image was pulled with a secret, another pod can use the image
only with the same secret or with credentials that the registry accepts.

If an image was pulled with a secret, access to its cached layers is also restricted. A pod without that secret might
use an image from another repository that has one of the same layers. The node then downloads the layer again from the
other repository.

### Credential providers

For registries with short-lived passwords, such as Amazon ECR, the node runs kubelet credential providers. Install the
provider's executable and a `CredentialProviderConfig` on each host:

```yaml
apiVersion: kubelet.config.k8s.io/v1
kind: CredentialProviderConfig
providers:
  - name: ecr-credential-provider
    apiVersion: credentialprovider.kubelet.k8s.io/v1
    matchImages: ["*.dkr.ecr.*.amazonaws.com"]
    defaultCacheDuration: 6h
    env: [{name: AWS_PROFILE, value: nodes}]
```

```sh
keelson up --agent-flag image-credential-provider-config=/etc/keelson/providers.yaml \
  --agent-flag image-credential-provider-bin-dir=/usr/local/libexec/providers
```

The node agent reads the `CredentialProviderConfig` at startup. It runs a provider for at most one minute, and caches
the response as `cacheKeyType` and `cacheDuration` specify. A provider's credentials are tried after the pod's
`imagePullSecrets` and before the credentials in `registries.yaml`. Every pod on the node can use a provider's
credentials. If a provider fails, the pull continues without it.

## Pull through an HTTP proxy

Set `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`, or their lowercase forms, in the environment of `keelson up`,
`keelson join` or `keelson image pull`. With systemd, add them to `/etc/default/keelson`:

```sh
HTTPS_PROXY=http://ada:secret@proxy.example:3128
HTTP_PROXY=http://ada:secret@proxy.example:3128
NO_PROXY=.corp.example,mirror.example:5000,10.0.0.0/8
```

To change the variables of a running cluster, run `systemctl restart keelson`, or run `keelson up` with all of the new
values. If no proxy variable is set, `keelson up` keeps the values of a running cluster. `sudo` removes the variables
unless you run `sudo -E`. Pods do not inherit them. As in k3s, `CONTAINERD_HTTPS_PROXY`, `CONTAINERD_HTTP_PROXY` and
`CONTAINERD_NO_PROXY` take precedence for image pulls.

`NO_PROXY` is a comma-separated list, with the same rules as in Go and containerd. `corp.example` matches that domain
and its subdomains, and `.corp.example` only the subdomains. An IP address or CIDR range matches only a registry that is
specified by IP address. A domain or IP address in the list can end in `:PORT`. The entry `*` matches all hosts.
Loopback addresses and the cluster's registry are always reached directly. If the proxy inspects TLS, add its CA to the
host's CA certificates.

## Image pulls

A node pulls up to 8 images in parallel, and up to 3 layers of each image. Every blob is verified against its digest, and
every unpacked layer against its `diff_id`. An interrupted download resumes where it stopped, even if the process was
killed. If the server rejects the range request, the download starts again from the beginning.

- For a cached image, the node normally sends only a HEAD request. It downloads the manifest again if the tag has
  changed, or if the image is private and the pod's pull secret is new for that image. Docker Hub does not count HEAD
  requests toward its rate limit.
- If a registry closes the connection or returns HTTP 408, 429, 500, 502, 503 or 504, the node retries up to four times.
  For a manifest, the limit is one retry while there is still another mirror or the registry itself to try. The node
  honors a `Retry-After` delay of up to 30 seconds. If the delay is longer, the node tries the next server, or fails the
  pull if none is left.
- If a registry has several IP addresses, the node tries the next one after 250 ms, and alternates between IPv6 and
  IPv4.

A failed pull is reported in the pod's status as `ErrImagePull`, and is retried with a back-off.

## Platforms and file metadata

From a multi-platform image, the node pulls the variant for its own architecture. If there is none, an amd64 node pulls
the 32-bit x86 variant (`386`), and an arm64 node pulls the 32-bit `arm` variant. A single-platform Linux image is
pulled regardless of the architecture that it declares. If the node cannot run the image's programs, the container fails
with `exec format error`.

Files have the same names, modes, owners, links, extended attributes and modification times as with containerd. If a
layer contains files in a directory but no entry for the directory itself, the directory inherits its mode, owner and
extended attributes from the lower layers. Keelson unpacks layers differently from containerd in three ways:

- A file's access time is set to its modification time.
- SELinux labels in a layer are ignored.
- If one layer deletes a directory and then creates it again, the directory's previous contents stay deleted.

## Disk usage and garbage collection

Each layer is stored in both compressed and unpacked form, and is shared by all images that contain it. When disk usage
reaches the node agent's `--image-gc-high-threshold` (default 85%), the node removes the least recently used images until
usage falls to `--image-gc-low-threshold` (default 80%). Images that a pod used within `--minimum-image-ttl-duration`
(default 2m) are kept. Images from `keelson image build` or `load` are not garbage collected while they have a tag.

## Limits

- Unpacking requires the `gzip` and `zstd` programs, from the Debian packages of the same names.
- Signature verification, `https://` and `socks5://` proxy URLs, and proxy authentication other than Basic are not
  supported.
- `keelson image pull` does not run kubelet credential providers. The node agent rejects a `CredentialProviderConfig`
  that contains `tokenAttributes`.
- The following are rejected: digests other than SHA-256, schema 1 manifests, sparse files in the old GNU tar format, hard
  links into another layer, zstd windows larger than 128 MiB, and images without layers.
- Layers are never downloaded from the `urls` that an image manifest lists for them.
- After a Keelson upgrade, the files of cached images keep the metadata that the earlier release set. To have an image
  unpacked again, run `keelson image rm` on it and on all images that share its layers.
- If a layer contains `bin/x` but no entry for `bin`, then `bin` becomes a directory, as with containerd. This directory
  hides any symbolic link named `bin` in a lower layer.
- Each layer is unpacked separately for overlayfs. If a layer deletes a file that no lower layer contains, the whiteout
  (deletion marker) can appear in directory listings. An opaque whiteout in a layer's root directory does not hide the
  files of lower layers.
- A container's image can have up to 200 distinct layers.
- A pull continues to completion even if its pod is deleted.

"""#),
  ManualPage(topic: "volumes", aliases: [], chapter: "Workloads", title: "Volumes, ConfigMaps and Secrets", text: #"""
# Volumes, ConfigMaps and Secrets

Use volumes to share files between the containers of a pod, and to mount ConfigMaps and Secrets. The following example
mounts a ConfigMap as a directory:

```sh
kubectl create configmap settings --from-literal=color=blue
kubectl apply -f - <<EOF
apiVersion: v1
kind: Pod
metadata: {name: reader}
spec:
  containers:
  - name: reader
    image: busybox:1.37
    command: [sleep, "3600"]
    volumeMounts: [{name: settings, mountPath: /etc/settings}]
  volumes: [{name: settings, configMap: {name: settings}}]
EOF
kubectl wait pod/reader --for=condition=Ready
kubectl exec reader -- cat /etc/settings/color
```

## Volume types

Every container in a pod can mount the pod's volumes, and their contents survive container restarts. Pods with the
RuntimeClass `process` run directly on the host, without containers, and cannot have volumes.

| Type | Description | Supported fields |
|---|---|---|
| `emptyDir` | A directory on the node's disk or in memory, deleted with the pod | `medium`, `sizeLimit` |
| `hostPath` | A file or directory on the node. Without a `type`, a missing path is created as a directory. | Every `type` |
| `configMap`, `secret` | One file per key | `items`, `defaultMode`, `optional` |
| `downwardAPI` | The pod's name, labels, annotations and resources as files | `items`, `defaultMode` |
| `projected` | ConfigMaps, Secrets, the downward API and `serviceAccountToken` in one directory | The fields of each source, `audience`, `expirationSeconds` |
| `persistentVolumeClaim` | Data that outlives the pod. See `keelson help storage`. | `readOnly` |
| `image` | The files of a container image, read-only. The image is pulled when the pod starts. | `reference`, `pullPolicy` |
| `nfs`, `csi` | Storage outside the node. See `keelson help csi`. | All |
| `ephemeral` | A PersistentVolumeClaim (PVC) named `<pod>-<volume>`, created and deleted with the pod | `volumeClaimTemplate` |

A pod waits to start if a volume requires a missing ConfigMap, Secret, data key, PVC or host path.
`kubectl describe pod` shows what is missing.

## ConfigMap and Secret updates

The files in `configMap`, `secret`, `downwardAPI` and `projected` volumes are read-only. They are stored in memory,
never on the node's disk. When the source changes, the node updates all files in the volume atomically by replacing the
`..data` symbolic link. A file mounted with `subPath` does not change while the container runs. If a required ConfigMap
or Secret is deleted, the volume keeps its files.

Environment variables never change in a running container. A Deployment can start a rolling restart when a ConfigMap or
Secret in `env` or `envFrom` is re-created or gets new data. To enable this, run:

```sh
kubectl annotate deployment web keelson.dev/restart-on-change=true
```

Keelson can also send a signal such as SIGHUP to a container when its mounted files change, or test a change on a canary
pod and roll it back on failure. See `keelson help rollouts`.

## Service environment variables

Containers get `KUBERNETES_SERVICE_HOST` and the related variables for the `kubernetes` Service. They also get variables
for each Service that existed in their namespace when the pod was assigned to its node. `enableServiceLinks: false` disables
these additional variables. If the namespace has more than 16 Services, the node reads them itself when it receives the
pod, and can miss a Service that was created moments earlier or while no controller manager was running.

## Mount options

| Field | Behavior |
|---|---|
| `subPath`, `subPathExpr` | Mounts part of the volume and creates missing directories, except in an `image` volume. Symbolic links that point outside the volume are rejected. |
| `readOnly` | Mounts the volume read-only. Other mounts inside the volume remain writable, unless `recursiveReadOnly` is also set. |
| `mountPropagation` | For a `hostPath` volume, requires the path to be on a shared mount (`mount --make-rshared`). |
| The pod's `fsGroup` | Sets the group of the files in all volume types except `hostPath`, `image` and `nfs`. For `local` and CSI volumes, `fsGroupChangePolicy` applies. |

## Size limits and ephemeral storage

A memory-backed `emptyDir` cannot grow beyond the memory limit that the pod had when it started. Writes fail when the
volume is full.

For storage on disk, the node measures usage and evicts a pod that exceeds a `sizeLimit` or an `ephemeral-storage`
limit. A container's `ephemeral-storage` limit covers its logs and the files that it writes outside volumes. The pod's
limit is the sum of its containers' limits, and also covers its disk-backed `emptyDir` volumes.

## Volumes declared by an image

Each `VOLUME` in an image becomes a directory on the node's disk, initialized with a copy of the image's files at that
path. The directory is deleted with the container, including when the container restarts. To keep the data, mount a PVC at
that path.

## Limits

- Keelson rejects any volume type that is not listed on this page. The error identifies the field. A volume that no
  container mounts is ignored.
- A pod with `hostUsers: false` gets `hostPath` volumes and PVCs as ID-mapped mounts, so files keep their owners. The file
  system must support this, as ext4, XFS and btrfs do. Mounts inside such a volume are not visible to the pod.
- If an image declares a `VOLUME` at a path inside a volume that you mount, files at that path are stored in your
  volume. In contrast, containerd stores them in a separate directory, which it deletes with the container.
- An environment variable cannot contain binary data. A container does not start while its `env` refers to a ConfigMap
  or Secret key with a binary value. `envFrom` skips values that contain a NUL byte, and replaces invalid UTF-8. Mount
  binary keys as a volume instead.

"""#),
  ManualPage(topic: "storage", aliases: [], chapter: "Workloads", title: "Persistent storage", text: #"""
# Persistent storage

Use a PersistentVolumeClaim (PVC) for data that must outlive a pod. Keelson provisions a local volume on the node of the
first pod that uses the PVC. Save this manifest as `data.yaml`:

```yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: Pod
metadata: {name: writer}
spec:
  containers:
  - name: writer
    image: busybox
    command: [sh, -c, "date >> /data/log; sleep 3600"]
    volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
```

```sh
kubectl apply -f data.yaml
kubectl get pvc data        # Bound, after the pod is scheduled
```

The data never moves to another node. Later pods that use the PVC are scheduled to the same node, or stay `Pending`
until that node is available. For data that must outlive a node, see `keelson help csi`. If a PVC is `Pending`,
`keelson why pvc/data` and `kubectl describe pvc data` show the reason. A PVC is not removed while a pod uses it, and a
PersistentVolume is not removed while it is bound.

## StorageClasses

Every cluster has the StorageClass `local-path`. It is the default class. To make another class the default, give it the
annotation `storageclass.kubernetes.io/is-default-class: "true"`. To have no default, remove that annotation from
`local-path`. If you create a PVC while no default class exists, the PVC gets the default class as soon as there is one.

To create your own class, set `provisioner: keelson.dev/local` and `volumeBindingMode: WaitForFirstConsumer`. You can
also set `reclaimPolicy`, `allowVolumeExpansion` and `allowedTopologies`.

You can replace the built-in `local-path` class by applying a class of the same name with another provisioner, such as
Rancher's local-path-provisioner. Deleting your class restores the built-in class.

## Local volumes

A local volume is an ext4 file system inside a file whose disk space is reserved in advance. The file has the size that
the PVC requests. Requests below 16 MiB are rounded up to 16 MiB. The file is stored under `volumes/` in the node
directory (`/var/lib/keelson/nodes/NAME` by default). A new volume is empty and writable by all users. File system
metadata uses part of the space: a 1 GiB volume has room for about 957 MiB of files. `keelson down` unmounts volumes and
keeps their data, and `keelson down --purge` deletes the data.

The scheduler prefers the nodes that can reserve the space of a pod's new volumes. Each node publishes its limit in the
Node annotation `keelson.dev/reservable-storage`.

Because a volume's disk space is reserved, writes to the volume succeed even if the node's disk is full. If Keelson
cannot reserve the space, it creates the volume as a plain directory, as k3s does. These rules apply:

- Keelson reserves at most half of the free disk space for a new volume.
- Keelson always leaves 1 GiB unreserved. On a disk smaller than 10 GiB, it leaves 10%.
- Space cannot be reserved on a copy-on-write file system (btrfs, ZFS or bcachefs).
- To reserve space, the node needs loop devices and the packages `e2fsprogs` and `mount`.

A volume that is a plain directory has no size limit, and writes fail with `ENOSPC` while the disk is full. When Keelson
creates a plain directory, the PVC gets a warning event and the PersistentVolume gets the annotation
`keelson.dev/size-not-enforced`.

A new claim with the annotation `keelson.dev/unlimited-size: "true"` gets a plain directory without a size limit, as
Compose volumes do. The annotation has no effect in a namespace with a ResourceQuota or LimitRange.

### Volume health checks

The node agent runs `e2fsck -p` before each mount and checks each volume every 5 s. If a file system has failed, the PVC
and its pods get a `VolumeConditionAbnormal` event. The node agent then kills the containers that mount the volume,
checks the file system and mounts it again.

The file that contains a volume can be sparse, for example after `fstrim` or because an earlier Keelson release created
it. The node agent reserves disk space for the unallocated parts of a sparse file. If the disk is too full or uses
copy-on-write, the reservation fails and the PVC gets `VolumeConditionAbnormal` events. If the reservation fails and
less than 8 GiB is free, the volume is mounted with the `sync` option, so that applications get an error when a write
fails.

## Resize a volume

To expand a volume, increase the storage request in its PVC. The node must be able to reserve the additional space.
Lowering the request afterward does not shrink the volume.

To resize a mounted file system, the node agent needs `CAP_SYS_RESOURCE`. If the kernel rejects the online resize, the
PVC has the condition `FileSystemResizePending` until no pod is using the volume. For a StatefulSet, run
`kubectl rollout restart` to release the volume briefly. Once the volume is unused, the node agent expands a copy of it,
because an offline resize must not be interrupted. The resize fails if the copy would leave less than 5% of the disk
free.

## Delete a volume

| You delete | Reclaim policy `Delete` (default) | Reclaim policy `Retain` |
|---|---|---|
| The PVC | The PersistentVolume is deleted, and its data after 24 hours | The PersistentVolume becomes `Released` and keeps its data |
| The released PersistentVolume | Not applicable | The data stays on disk, and you can create a `local` PersistentVolume for its path |

Until then, `keelson undo pvc/NAME` recovers the PVC with its data (`keelson help undo`). The node keeps the data under
`volumes/.deleted`. It removes the oldest data early if a volume or a backup needs the space, or if less than 1 GiB is free (10% on a
small disk). It removes all of it before it evicts a pod for disk space. To change the time, use
`keelson up --agent-flag deleted-volume-retention=72h`; `0` removes data at once.

The recovered PVC has the annotation `keelson.dev/recover-volume`, which names the deleted volume. It works only for a PVC
with the same namespace and name. If the data is gone, remove the annotation to get an empty volume.

To reuse a `Released` volume, remove its `claimRef` and create a PVC with `volumeName` set to the volume's name. To
delete the volume and its data, change its reclaim policy to `Delete`.

If a node is permanently lost, remove it with `keelson hosts remove`, and delete the PVC and the pod, so that the workload
can start on another node. If the lost node ever reconnects, the volume's data on that node is deleted.

## Static PersistentVolumes

Before it provisions a new volume, Keelson tries to bind the PVC to an available PersistentVolume of the same
StorageClass. Keelson chooses the smallest volume that satisfies the PVC's size, access modes, volume mode and
`selector`.

- To bind to a volume that has no class, set `storageClassName: ""` in the PVC.
- To bind a specific pair, set `volumeName` in the PVC or `claimRef` in the PersistentVolume.
- Pods are scheduled only to nodes that match the volume's `nodeAffinity`.
- With `WaitForFirstConsumer`, the pod's node is chosen first, and only the available volumes of that node are
  considered.

The `path` of a `local` volume is a directory or a block device, and `mountOptions` apply to both. The node formats an
empty device with `fsType` (by default, ext4), and never formats one that has a file system or a partition table. With
`volumeMode: Block`, the container gets the device itself through `volumeDevices`.

Keelson never deletes the files of a PersistentVolume that you created. With the reclaim policy `Delete` or `Recycle`,
your PersistentVolume becomes `Failed` when its PVC is deleted.

## Volumes without a claim

A node keeps a volume's data even if its PersistentVolume and PVC are missing, for example after you restore an older
backup. To recover the data, create a PersistentVolume for the volume's path, and set a PVC's `volumeName` to the name
of that PersistentVolume. If the node was renamed, first move the volume's directory to `nodes/NEW_NAME/volumes/`.

```yaml
apiVersion: v1
kind: PersistentVolume
metadata: {name: recovered}
spec:
  storageClassName: local-path
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  local: {path: /var/lib/keelson/nodes/n1/volumes/pvc-UID/files/data}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}
```

## Limits

- The provisioner `keelson.dev/local` creates no volume for a PVC with `ReadWriteMany`, `ReadOnlyMany`, `volumeMode: Block`, a `selector`
  or a `dataSource`. The same applies if the PVC's StorageClass has `parameters` or `mountOptions`.
- A PersistentVolume refers to its data by an absolute path, so do not move the node directory (by default,
  `/var/lib/keelson/nodes/NAME`).
- A pod that sets `nodeName` bypasses the scheduler. For that pod, Keelson neither provisions volumes nor enforces
  `ReadWriteOncePod`.

"""#),
  ManualPage(topic: "rollouts", aliases: ["deployments"], chapter: "Workloads", title: "Deployments: rolling updates and rollbacks", text: #"""
# Deployments: rolling updates and rollbacks

This page shows how to update a Deployment, roll it back, and roll out changes to its ConfigMaps and Secrets. For canary
and blue-green releases with the `rollouts` add-on and the `keelson rollout` command, see `keelson help canaries`.

```sh
kubectl create deployment web --image=nginx --replicas=3
kubectl set env deployment/web MODE=fast      # any change to the pod template starts a rolling update
kubectl rollout status deployment/web
kubectl rollout history deployment/web
kubectl rollout undo deployment/web           # roll back to the previous revision
```

Deployments, ReplicaSets and ReplicationControllers work as in Kubernetes, including `kubectl rollout` and
`kubectl scale`. If a rollout is stuck, `keelson why deploy/web` shows the reason.

Keelson removes a pod from its Services before it sends the stop signal. No connections are lost, provided that another
pod is ready and the terminating pod finishes serving its open connections. Pods are stopped in this way during updates,
rollbacks, scaling down, node drains and graceful node shutdowns.

If you scale a Deployment during a rollout, no ReplicaSet is scaled up beyond twice the new `replicas` of the
Deployment, even with a `maxSurge` above 100%.

## Annotations

The following annotations enable features that Kubernetes does not have. They do not require an add-on.

| Annotation (prefix `keelson.dev/`) | Set on | Effect |
|---|---|---|
| `revert-on-failure: "true"` | Deployment | Rolls back automatically if a rollout exceeds `progressDeadlineSeconds` |
| `rollout-on-change: "true"` | Deployment | Rolls out each ConfigMap or Secret change as a new revision, starting with one canary pod |
| `canary-seconds: "10"` | Deployment | Sets how many seconds the canary pod must stay ready (default 10); capped at half of `progressDeadlineSeconds` |
| `restart-on-change: "true"` | Deployment | Starts a rolling restart when a ConfigMap or Secret used for environment variables changes |
| `signal-on-change: SIGHUP` | Pod or pod template | Sends a signal to containers when their mounted ConfigMap or Secret files change |

## Automatic rollback

If a Deployment with the annotation `keelson.dev/revert-on-failure` exceeds its progress deadline, it returns to the pod
template of its last completed rollout. Keelson records a `RolloutReverted` event. The Deployment is not rolled back
again until another rollout completes, so it cannot alternate between two broken revisions. A Deployment's first rollout
and a paused rollout are never rolled back. If you apply the broken manifest again, the rollout is retried.

## Roll out ConfigMap and Secret changes

```sh
kubectl create configmap settings --from-literal=MODE=plain
kubectl set env deployment/web --from=configmap/settings
kubectl annotate deployment web keelson.dev/rollout-on-change=true
kubectl edit configmap settings
kubectl rollout undo deployment/web
```

With the annotation `keelson.dev/rollout-on-change`, Keelson creates an immutable copy, such as `settings-x7k2p`, of
each ConfigMap and Secret that the pods use for environment variables or volumes. The pods read these copies. The
annotation `keelson.dev/configuration` on the pod template lists the copies. The pod template still refers to the
original ConfigMaps and Secrets by name. Adding or removing `rollout-on-change` replaces the pods once.

1. When the data in a ConfigMap or Secret changes, one new pod, the canary, starts with the new data. All other pods,
   and any pods that replace them, still use the old data. With `maxSurge: 0`, one old pod is stopped to make room for
   the canary. The `Recreate` strategy has no canary.
2. When the canary has been ready for 10 seconds (configurable with the Deployment's annotation
   `keelson.dev/canary-seconds`), the rolling update continues normally.
3. `kubectl rollout undo` or an automatic rollback returns the pods to the earlier ConfigMap and Secret data, without a
   canary. Keelson never modifies your original ConfigMap or Secret. After a rollback, reapplying the ConfigMap or
   Secret with unchanged data does not start a rollout. The next change to its data is rolled out as usual.

With `rollout-on-change`, each change to a ConfigMap or Secret creates a Deployment revision. To combine changes, such
as a new image and its configuration, into one revision, make them between `kubectl rollout pause` and
`kubectl rollout resume`. Keelson's immutable copy of a ConfigMap or Secret is deleted together with the last revision
that uses it (see `revisionHistoryLimit`).

## Reload configuration with a signal

If a pod has the annotation `keelson.dev/signal-on-change: SIGHUP`, each container receives the signal when a ConfigMap
or Secret that it mounts changes. To choose the containers, use a value such as `web=SIGHUP,logs=SIGUSR1`. The node
agent sends the signal to the container's main process after the new files are in place. `kubectl describe pod` shows a
`Signalled` event, or a `FailedSignal` event with the reason. If the node agent crashes, a signal can be sent twice, but
it is never lost.

## Limits

- Only pod readiness decides whether a rollout is healthy, so give the pods a readiness probe. As in Kubernetes, a
  crashing pod that becomes ready after each restart counts as progress and extends the progress deadline. With
  `rollout-on-change`, one pod tests the new ConfigMap or Secret data first. If that pod keeps crashing, it does not
  extend the deadline.
- The ConfigMap and Secret copies that `rollout-on-change` creates count toward resource quotas. If a copy cannot be
  created, the Deployment still scales but does not roll out changes. Its `Progressing` condition shows the reason.
- After you change a Secret, the copies that `rollout-on-change` made for earlier revisions still contain the old data.
- Do not delete the ConfigMap and Secret copies that `rollout-on-change` creates. Automatic rollback does not return to
  a revision whose copy is missing. If you return to that revision with `kubectl rollout undo`, Keelson uses the latest
  data of the ConfigMap or Secret and records a `CopyLost` warning.
- `rollout-on-change` does not copy `imagePullSecrets`. If you create an optional ConfigMap or Secret after a pod has
  started, that pod reads the object itself, not an immutable copy.
- `kubectl rollout undo` also restores the Deployment's earlier annotations, including those that start with
  `keelson.dev/`. If you run `kubectl replace` on a Deployment that has `rollout-on-change`, its pods switch to the
  latest ConfigMap and Secret data, even after a rollback.
- The `signal-on-change` annotation has no effect on `subPath` mounts or on workloads that use `rollout-on-change`,
  because the mounted files never change in either case. If a `projected` volume includes a ConfigMap or Secret, a
  change to any file in the volume triggers the signal, even a token renewal.
- The signal that the `signal-on-change` annotation specifies can terminate a process that has not yet installed a
  signal handler. A container's main process is normally PID 1, which ignores unhandled signals. With
  `shareProcessNamespace`, `hostPID` or the RuntimeClass `process`, the main process is not PID 1, so an unhandled
  `SIGHUP` terminates it.

"""#),
  ManualPage(topic: "csi", aliases: [], chapter: "Workloads", title: "NFS and CSI volumes", text: #"""
# NFS and CSI volumes

Use an NFS export or a Container Storage Interface (CSI) driver for data that must outlive a node, or that pods on
several nodes share. Keelson does not replicate data itself. This example makes an NFS export available as a
PersistentVolumeClaim (PVC). Install the package `nfs-common` on every node first.

```yaml
apiVersion: v1
kind: PersistentVolume
metadata: {name: shared}
spec:
  accessModes: [ReadWriteMany]
  capacity: {storage: 100Gi}
  mountOptions: [nfsvers=4.1]
  nfs: {server: 192.0.2.10, path: /srv/shared}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: shared}
spec:
  accessModes: [ReadWriteMany]
  storageClassName: ""
  volumeName: shared
  resources: {requests: {storage: 100Gi}}
```

Use the PVC in a pod as described in `keelson help storage`. A pod can also list an `nfs` volume directly.

## NFS

The node mounts the export for each pod. The node resolves the server's name, so it cannot be the DNS name of a Service.
`fsGroup` does not apply to NFS volumes, and the requested size is not enforced. If a mount fails, the pod gets a
`FailedMount` event and the node retries.

Nothing prevents two nodes from mounting the same export, whatever the access mode is. Before you force-delete a
database's pod on a node that is not responding, power the node off.

## CSI drivers

Install a driver with its own manifests or Helm chart, and keep the default kubelet directory `/var/lib/kubelet`. The
standard sidecars, such as external-provisioner, external-attacher, external-resizer and node-driver-registrar, run
unchanged. These commands show the drivers of each node, and the attached volumes:

```sh
kubectl get csinodes
kubectl get volumeattachments
```

A node has a CSINode once a driver has registered on it.

| Feature | Behavior |
|---|---|
| Topology | The driver's topology becomes labels of the Node. If a label already has another value, the Node gets an `InvalidTopology` event and the driver is not listed in the CSINode. |
| Scheduling | The scheduler respects the driver's volume limit for each node, and its CSIStorageCapacity objects. |
| Expansion | Increase the PVC's request. The node expands the file system while a pod has it mounted. |
| Block volumes | Set `volumeMode: Block` in the PVC, and use `volumeDevices` in the container. The device file belongs to root. |
| Inline volumes | A pod's `csi` volume requires a CSIDriver with the lifecycle mode `Ephemeral`. Attributes that begin with `csi.storage.k8s.io/` are not passed to the driver. |
| CSIDriver fields | `attachRequired`, `podInfoOnMount`, `fsGroupPolicy`, `tokenRequests` and `storageCapacity` work as in Kubernetes. With `requiresRepublish`, a volume is published again every minute. |
| Secrets | The node reads a volume's Secrets for each call to the driver, and does not store them. |
| Statistics | The node asks for usage every minute, and exports it as `kubelet_volume_stats_*`. |

A deleted pod stays `Terminating` until its NFS and CSI volumes are unmounted. Therefore, delete a driver's pods and
volumes before you uninstall the driver.

To change the parameters of a volume, create a VolumeAttributesClass and set `volumeAttributesClassName` in the PVC. The
driver's resizer applies the change.

## When a node fails

A `ReadWriteOnce` volume is attached to one node at a time. A pod on another node waits with a `Multi-Attach error`
event until the first node has confirmed that the volume is unmounted. Kubernetes forces the detach after six minutes.
Keelson never does, because a node that is only disconnected may still be writing.

To move the volumes of a failed node, power the node off, and then run the following command or delete the Node:

```sh
kubectl taint node n2 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute
```

After a reboot, a node mounts CSI volumes only once it has reached the store (Keelson's etcd), because they may have
been attached to another node in the meantime.

## The kubelet directory

Drivers and device plugins have their sockets in `/var/lib/kubelet`, and volumes are mounted there. The first node on a
host uses that directory, unless a Kubernetes kubelet has used it. The link `/var/lib/kubelet/keelson-node` shows which
node that is.

Any other node on the host, such as the second node of `keelson up --nodes 2`, uses `kubelet/` in its node directory.
Its pods get that directory for `hostPath` volumes in `/var/lib/kubelet`. Drivers that mount volumes in the host's mount
namespace do not work on such a node.

## Limits

- `keelson backup` copies only local volumes. Back up NFS and CSI volumes with the tools of their storage system.
- `keelson down` unmounts CSI volumes without calling their drivers, as a reboot does. The volumes stay attached.
- NFS does not support ID-mapped mounts, so a pod with `hostUsers: false` cannot use it.
- Volume types that Kubernetes has migrated to CSI, such as `awsElasticBlockStore`, are not translated. Use `csi` in the
  PersistentVolume.

"""#),
  ManualPage(topic: "devices", aliases: [], chapter: "Workloads", title: "GPUs, devices and huge pages", text: #"""
# GPUs, devices and huge pages

Install a device plugin to give containers a GPU or another device. Keelson implements the kubelet's device plugin API
`v1beta1`, so a vendor's DaemonSet runs unchanged. The plugin's resource then appears in `kubectl describe node`, and a
container requests it as a limit:

```yaml
apiVersion: v1
kind: Pod
metadata: {name: trainer}
spec:
  containers:
  - name: trainer
    image: busybox
    command: [sh, -c, "ls /dev; sleep 3600"]
    resources: {limits: {nvidia.com/gpu: 1}}
```

## Device plugins

A device belongs to one pod until that pod's containers have ended. The allocation is stored on the node, so it lasts
across restarts of containers, the plugin and the node agent. A container can reuse the devices of the init containers
that ran before it.

Unhealthy devices, and all devices of a plugin that has disconnected, are not allocatable. Running pods keep theirs. If
no device is free or the plugin is not registered, a pod waits in `ContainerCreating` with a `FailedAllocateDevices`
event. In Kubernetes such a pod fails.

A node remembers the resources of its plugins in the file `device-resources` in its node directory. After you uninstall a
plugin, the resource's capacity is 0. An extended resource that no plugin has provided is only counted for scheduling.

Plugins register in `/var/lib/kubelet`. For several nodes on one host, see `keelson help csi`.

## Dynamic Resource Allocation

With Dynamic Resource Allocation (DRA), a driver publishes the devices of each node in ResourceSlices, and a pod selects
devices by their attributes. Keelson serves `resource.k8s.io/v1` and the kubelet's DRA APIs `v1` and `v1beta1`. Install
the driver, which also creates a DeviceClass, and then request a device:

```yaml
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata: {name: large-gpu}
spec:
  spec:
    devices:
      requests:
      - name: gpu
        exactly:
          deviceClassName: gpu.example.com
          selectors:
          - cel: {expression: "device.capacity['gpu.example.com'].memory.compareTo(quantity('16Gi')) >= 0"}
---
apiVersion: v1
kind: Pod
metadata: {name: trainer}
spec:
  resourceClaims: [{name: gpu, resourceClaimTemplateName: large-gpu}]
  containers:
  - {name: trainer, image: busybox, command: [sleep, "3600"], resources: {claims: [{name: gpu}]}}
```

A template gives each pod its own ResourceClaim. To share devices between pods, create a ResourceClaim and name it in
`resourceClaimName`. `kubectl get resourceclaims` shows each claim's state, and `kubectl describe pod` shows why no
devices were found.

The scheduler supports `firstAvailable`, `allocationMode: All`, constraints, shared counters and the taints in
ResourceSlices. DeviceTaintRules are not served.
`adminAccess` requires the label `resource.kubernetes.io/admin-access=true` on the namespace.

The driver prepares a claim before the pod's first container starts, and unprepares it after the claim's last pod on the
node has ended. The node records this on disk. After a forced deletion, the next pod waits until the device is
unprepared. If a driver stops for more than 30 seconds, the node deletes that driver's ResourceSlices.

## Container Device Interface

A plugin or DRA driver can name Container Device Interface (CDI) devices. The node reads their definitions from `/etc/cdi` and
`/var/run/cdi` at each start of the container. It applies device files, mounts, environment variables, groups, and the
hooks that run before the container starts. A definition with any other edit, or with a `poststart` or `poststop` hook,
keeps the container from starting, and the error names the field.

For a plugin that needs its own OCI runtime, such as `nvidia-container-runtime`, see `keelson help runtimes`.

## Host devices without a plugin

A container can open the devices of a `hostPath` volume below `/dev` if the volume's name starts with `keelson-device-`
and the permissions, as in `keelson-device-rw-gpu`. `keelson compose` uses this for `devices`. Allow such host paths only
for users whom you trust with those devices. The `baseline` Pod Security Standard forbids them.

## Huge pages

Reserve pages on the host, for example with `sysctl vm.nr_hugepages=512`. Within a minute, the node reports them as a
resource such as `hugepages-2Mi`, and subtracts them from its allocatable memory. The host needs the `hugetlb` cgroup
controller.

```yaml
  containers:
  - name: db
    image: postgres
    resources: {limits: {hugepages-2Mi: 256Mi, memory: 1Gi}}
    volumeMounts: [{name: pages, mountPath: /hugepages}]
  volumes: [{name: pages, emptyDir: {medium: HugePages}}]
```

A container can use only the huge pages that it requests. Beyond that, `mmap` fails. The volume is optional. If the pod
requests several page sizes, name one in the medium, as in `HugePages-2Mi`.

## Limits

- The pod resources API is not supported.
- DRA does not support `extendedResourceName`, `allowMultipleAllocations` or `bindingConditions`, and a `NoExecute` taint
  evicts no pods. The API server warns about each of these.
- Permission to update `resourceclaims/status` covers the whole status. Kubernetes 1.36 also requires permissions for
  `resourceclaims/binding` and `resourceclaims/driver`.
- The node does not align devices with CPUs by NUMA node.
- Pods that run directly on the host, without containers, get no allocation. They can access all devices.

"""#),
  ManualPage(topic: "statefulsets", aliases: [], chapter: "Workloads", title: "StatefulSets", text: #"""
# StatefulSets

A StatefulSet runs numbered pods that keep their names and their storage when they are replaced. Use it for databases
and queues. Save this manifest as `db.yaml`:

```yaml
apiVersion: v1
kind: Service
metadata: {name: peers}
spec: {clusterIP: None, selector: {app: db}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: peers
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
      - name: db
        image: busybox
        command: [sleep, "3600"]
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
```

```sh
kubectl apply -f db.yaml
kubectl rollout status statefulset/db
kubectl get pods,pvc -l app=db
```

## Pod names and start order

| Item | Name in this example |
|---|---|
| Pod name and hostname | `db-0`, `db-1` and so on, starting at `ordinals.start` |
| DNS name, if `serviceName` is a headless Service | `db-0.peers.<namespace>.svc.cluster.local` |
| PersistentVolumeClaim (PVC) from `volumeClaimTemplates` | `data-db-0` |
| Labels added to each pod | `statefulset.kubernetes.io/pod-name`, `apps.kubernetes.io/pod-index`, `controller-revision-hash` |

Pods start in ascending ordinal order. Each pod starts when all pods with lower ordinals are available (ready for
`minReadySeconds`). Scaling down removes the highest ordinal first. With `podManagementPolicy: Parallel`, pods are
created and removed all at the same time. Deleting a StatefulSet stops its pods in no particular order.

## Rolling updates

Changing the pod template replaces the pods, starting with the highest ordinal. `kubectl rollout status`, `history`,
`undo` and `restart` work with StatefulSets. Up to `revisionHistoryLimit` (default 10) old pod templates are stored as
ControllerRevisions.

| Field of `updateStrategy` | Effect |
|---|---|
| None (default) | Updates one pod at a time, waiting until all pods are available. With `podManagementPolicy: Parallel`, only pods with higher ordinals must be available |
| `rollingUpdate.partition: 2` | The first two pods keep the old template, even if you delete them |
| `rollingUpdate.maxUnavailable` | The maximum number of pods that can be unavailable during the update. A percentage is rounded down, to at least 1 |
| `type: OnDelete` | A pod is updated only when you delete it |

An update stops at a pod that does not become ready. **If you roll back or correct the template, Keelson replaces that
pod automatically.** In Kubernetes, you must delete the pod manually. Keelson replaces the pod only if it meets both of
the following conditions:

- The pod that blocks the update must never have been ready.
- The pod that blocks the update must belong to a revision that either never finished rolling out or never had a ready
  pod.

An unready pod that does not meet both conditions for automatic replacement might be recovering its data. Keelson
replaces such a pod only in the normal update order.

## PVC retention

By default, PVCs are kept when their pods are removed. To change this, set `persistentVolumeClaimRetentionPolicy`:

- `whenScaled: Delete` deletes the PVCs of pods that are removed by scaling down.
- `whenDeleted: Delete` deletes the PVCs when the StatefulSet is deleted.

If a pod's PVC is still being deleted, the pod is not recreated until the deletion finishes. The retention policy does
not apply to a PVC that is owned by another controller.

## Unreachable nodes

Pods on an unreachable node might still be running and writing data. They stay `Terminating` and are not replaced until
the node reports that they have stopped. If you know that the host is powered off, mark the node as out of service:

```sh
kubectl taint node n2 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute
```

Instead of marking the node as out of service, you can delete the Node object or run `kubectl delete pod --force`.
Either action allows the pod to be replaced. If the host is still running when the pod is replaced, two copies of the
pod run at the same time.

## Limits

- A local volume stays on its node, so its pod can run only on that node. To start with an empty volume on another node,
  delete the PVC and the pod.
- As in Kubernetes, `whenScaled: Delete` keeps a PVC if its pod did not exist at the time that you scaled down.
- You cannot change `volumeClaimTemplates`. To resize volumes, edit the PVCs directly. To use different templates,
  delete the StatefulSet with `--cascade=orphan` and create it again.
- A StatefulSet whose name is longer than 52 characters cannot create pods, because the name becomes part of a label
  value.
- Because timestamps have one-second precision, Keelson assumes that a pod was never ready if it became unready within a
  second of starting. If such a pod blocks a rolling update, Keelson can replace it automatically when you roll back the
  StatefulSet.

"""#),
  ManualPage(topic: "jobs", aliases: [], chapter: "Workloads", title: "Jobs and CronJobs", text: #"""
# Jobs and CronJobs

Use a Job to run a task to completion, and a CronJob to create Jobs on a schedule. This example creates a CronJob and
runs it once immediately:

```sh
kubectl create cronjob backup --image=busybox --schedule='30 4 * * *' -- echo saved
kubectl create job trial --from=cronjob/backup
kubectl wait job/trial --for=condition=Complete
kubectl logs job/trial
```

## Jobs

| Field of `spec` | Effect |
|---|---|
| `completions` | The number of pods that must succeed |
| `parallelism` | The number of pods that run at the same time. If `completions` is not set, no more pods are created after one pod has succeeded |
| `completionMode: Indexed` | Each index, starting at 0, must succeed once |
| `backoffLimit` (default 6) | The Job fails when more pods than this have failed. With `restartPolicy: OnFailure`, it also fails after this many container restarts |
| `backoffLimitPerIndex`, `maxFailedIndexes` | Each index fails independently. The other indexes continue until more than `maxFailedIndexes` have failed |
| `podFailurePolicy` | Selects an action (`FailJob`, `FailIndex`, `Ignore` or `Count`) by exit code or pod condition |
| `successPolicy` | An Indexed Job succeeds when the specified indexes have succeeded, and its other pods are stopped |
| `podReplacementPolicy` | With `TerminatingOrFailed`, a deleted pod counts as failed immediately. With `Failed`, the pod is replaced only after terminating |
| `activeDeadlineSeconds` | The Job fails this long after it started. In the pod template, the same field fails only the pod |
| `suspend` | Deletes the active pods without counting them as failures. The deadline restarts when the Job is resumed |
| `ttlSecondsAfterFinished` | Deletes the Job and its pods this long after the Job finishes |
| `managedBy` | Another controller manages the Job and its pods |

A pod of an Indexed Job gets its index in the environment variable `JOB_COMPLETION_INDEX`, and its hostname is
`<job-name>-<index>`. To scale an Indexed Job up or down, set `completions` and `parallelism` to the same new value.

### Retries and completion

After a pod fails, the next pod starts after a back-off delay of 10 s, then 20 s, and so on up to 10 minutes. When a pod
succeeds, the next failure has a delay of 10 s again. To prevent node drains from counting toward `backoffLimit`, add a
`podFailurePolicy` rule that ignores the `DisruptionTarget` condition.

A Job gets the `SuccessCriteriaMet` or `FailureTarget` condition as soon as its result is known. It gets the `Complete`
or `Failed` condition when all its pods have stopped.

If a helper container never exits, define it as a sidecar container: put it in `initContainers` with
`restartPolicy: Always`. Sidecars stop when the main containers finish.

### Delete a Job

`kubectl delete job` also deletes the Job's pods. As in Kubernetes, a DELETE request without `propagationPolicy` keeps
the pods. The finalizer `batch.kubernetes.io/job-tracking` keeps each pod until the Job's status has counted the pod as
succeeded or failed. If the Job is deleted or no longer owns the pod, the finalizer is removed even if the pod has not
been counted.

## CronJobs

| Field of `spec` | Effect |
|---|---|
| `schedule` | Five cron fields (minute, hour, day, month, weekday), or `@hourly`, `@daily`, `@weekly`, `@monthly`, `@yearly`, `@every 90m` |
| `timeZone` (default UTC) | A time zone name, such as `Europe/Berlin` |
| `concurrencyPolicy` | If the previous Job is still running: run both (`Allow`), wait for it (`Forbid`), or delete it (`Replace`) |
| `startingDeadlineSeconds` | Skips a run that would start more than this many seconds late |
| `suspend` | Stops creating Jobs; running Jobs continue |
| `successfulJobsHistoryLimit` (default 3) | The number of completed Jobs to keep |
| `failedJobsHistoryLimit` (default 1) | The number of failed Jobs to keep |

A CronJob never creates two Jobs for the same scheduled time (in UTC). After any downtime or suspension, only the most
recent missed run starts. If a wrong clock has left `lastScheduleTime` more than 5 minutes in the future, the field is
reset to the current time, and the CronJob gets a `FutureScheduleTime` event.

A Job that you create with `kubectl create job --from` counts toward the CronJob's `successfulJobsHistoryLimit` or
`failedJobsHistoryLimit`, but not toward `concurrencyPolicy`. The CronJob records an `UnexpectedJob` event for that Job.

## Limits

- As in Kubernetes, a daylight saving time change affects schedules: a run in the skipped hour does not start, and a run
  in the repeated hour starts twice. To run exactly once a day, choose another hour or use UTC.
- Time zone rules are built in, from version 2026f of the [IANA database](https://www.iana.org/time-zones). Unlike in
  Kubernetes, the host's time zone is never used.
- A CronJob starts at most one Job per minute, and its name can have at most 52 characters. In a schedule, Sunday is 0,
  not 7.
- A pod on an unreachable node might still be running when its replacement starts. To prevent this, set
  `podReplacementPolicy: Failed`. Regardless of `podReplacementPolicy`, the Job finishes only after the node reconnects,
  is deleted, or is marked out of service. See `keelson help nodes`.
- With `backoffLimitPerIndex`, the failure count of each completion index is stored in a pod annotation. To preserve the
  count, a finalizer prevents the deletion of a failed pod until the replacement pod is created, even while the Job is
  suspended.
- A controller manager failover resets a Job's back-off delay, but not its failure count.
- The Kubernetes metrics `job_controller_*` and `cronjob_controller_*` are not available.

"""#),
  ManualPage(topic: "autoscaling", aliases: [], chapter: "Workloads", title: "Resource metrics and autoscaling", text: #"""
# Resource metrics and autoscaling

You can view CPU and memory usage with `kubectl top` and scale workloads with a HorizontalPodAutoscaler (HPA). You do
not need to install metrics-server, because the API server serves the `metrics.k8s.io/v1beta1` API.

```sh
kubectl top node
kubectl top pod -A --containers --sort-by=cpu
kubectl create deployment web --image=nginx
kubectl set resources deployment web --requests=cpu=100m
kubectl autoscale deployment web --min=2 --max=10 --cpu-percent=60     # kubectl 1.34 and later: --cpu=60%
kubectl describe hpa web
```

To compare usage with resource requests, see `keelson help top`. For the nodes' metrics, see `keelson help kubelet-api`.

## How usage is measured

| Scope | CPU | Memory |
|---|---|---|
| Container | Average usage of its cgroup over the last 5 to 15 s | Usage of its cgroup, excluding inactive page cache |
| Node | Usage of the entire host | `MemTotal` minus `MemAvailable` |

The node agent (Keelson's equivalent of the kubelet) samples usage every 10 s and when it receives a metrics request. A
pod has metrics after its containers have run for one second. If a pod runs as host processes (RuntimeClass `process`)
and has no cgroup, Keelson adds up the usage of the pod's running processes. A process that starts a new session
(`setsid`) is not counted.

If several nodes run on one host, each reports the usage of the entire host. Metrics are not stored, so the metrics API
has no history and does not support watch requests. The `view` ClusterRole can read metrics.

For each metrics request, the API server queries the ready nodes that have the requested metrics, 32 at a time. It stops
waiting for responses after 5 s in total, or after 2 s without a response from any node. If a node stops responding, the
API server omits the node from the results after 10 s. During those 10 s, the API server returns the node's last metrics
if they are less than one minute old.

## HorizontalPodAutoscaler

An HPA can scale a Deployment, ReplicaSet, StatefulSet or ReplicationController. It can also scale a custom resource
whose scale subresource has a `labelSelectorPath`. The resource metrics are `cpu` and `memory`, for entire pods (type
`Resource`) or for one container (type `ContainerResource`).

The HPA controller calculates the replica count once per sync period (15s by default) and whenever the HPA's spec
changes:

1. For each metric, the HPA recommends `ceil(pods * usage / target)` replicas, where `pods` is the number of pods and
   `usage` is their average usage. It recommends no change if usage is within `tolerance` of the target. A `Utilization`
   target requires a resource request in every container that the metric includes.
2. When scaling up, the HPA assumes zero usage for pods that have no metrics or are still starting. When scaling down,
   it ignores pods that are still starting, and assumes that pods without metrics are exactly at the target. If the
   target is a `Utilization` below 100%, pods without metrics are instead assumed to use 100% of their requests.
3. The HPA uses the highest of the recommended replica counts. If one metric cannot be read, the HPA can still scale up
   based on the other metrics, but it does not scale down.
4. The HPA never scales down below the highest replica count recommended during the stabilization window.
5. The policies in `behavior` limit the scaling rate. Without `behavior`, the new replica count is at most 4 or twice
   the current count, whichever is greater.

A workload with 0 replicas is not scaled. If an HPA does not scale, its conditions in `kubectl describe hpa` show the
reason. If the same warning recurs, the HPA records only one event.

## Custom and external metrics

For the metric types `Pods`, `Object` and `External`, the HPA queries the adapter that is registered for
`custom.metrics.k8s.io` or `external.metrics.k8s.io`, such as KEDA. Without an adapter, it queries the monitoring add-on
(`keelson addon enable monitoring`):

```yaml
  metrics:
  - type: Pods
    pods: {metric: {name: http_requests}, target: {type: AverageValue, averageValue: "50"}}
```

With the add-on, the metric `NAME` is the gauge `NAME`, or the per-second rate of the counter `NAME_total` over two
minutes. The metric's `selector` matches series labels. An HPA cannot read series of other namespaces.

| Type | Series that are added up |
|---|---|
| `Pods` | For each pod, those with its name in the label `pod` |
| `Object` | Those with the object's name in the label of its lowercase kind, such as `service` |
| `External` | All in the HPA's namespace, and all without a `namespace` label |

## Controller flags

Set the following flags on `keelson controller-manager` or on `keelson up`. `keelson up` saves the flags and passes them
to the controller manager.

| Flag (prefix `--horizontal-pod-autoscaler-`) | Default | Meaning |
|---|---|---|
| `sync-period` | 15s | Time between calculations; at least 1s |
| `downscale-stabilization` | 5m | Stabilization window for scaling down; `behavior` can override it |
| `tolerance` | 0.1 | Relative deviation from the target that is ignored; `behavior` can override it |
| `cpu-initialization-period` | 5m | Period after a pod starts in which CPU samples count only if the pod was ready throughout the sample |
| `initial-readiness-delay` | 30s | A pod that became unready within this time after its start counts as still starting |

The controller manager requests metrics only while an HPA exists. It connects to the API servers in `--master`, using
`--api-cacert`, `--api-cert` and `--api-key`. `keelson up` sets these flags for you.

## Simulate usage on hollow nodes

A hollow node is a simulated node that runs no containers. To simulate usage, add an annotation such as
`keelson.dev/hollow-usage: cpu=250m,memory=64Mi` to a pod on a hollow node. Each running container of the pod reports
these values, and you can change them at any time.

Hollow nodes report usage over HTTPS, so they need a port and a serving certificate. If you create the cluster without
nodes (`keelson up --nodes 0`), Keelson creates such a certificate for the node names `hollow-1` to `hollow-1000`. To
start 100 hollow nodes, run the following command in the cluster's `pki` directory (by default, `/var/lib/keelson/pki`
for root and `~/.keelson/pki` for other users):

```sh
keelson agent --hollow 100 --cacert client-ca.crt --cert clients/root.crt --key clients/root.key \
  --port 0 --tls-cert-file agents/hollow.crt --tls-private-key-file agents/hollow.key --client-ca-file agent-ca.crt
```

## Limits

- The controller manager keeps each HPA's scaling history only in memory, so a newly elected leader starts with no
  history. The new leader waits a full stabilization window before it scales down. It does not know how many replicas
  the previous leader added or removed, so the HPA can temporarily scale faster than the policies in `behavior` allow.
- As in Kubernetes, an HPA includes every pod that matches the workload's selector, regardless of the pod's owner. A
  matching pod without a resource request prevents scaling by `Utilization`, even after it completes. Therefore, give
  the pods of Jobs labels that do not match the workload's selector.

"""#),
  ManualPage(topic: "scheduler", aliases: [], chapter: "Workloads", title: "Scheduling", text: #"""
# Scheduling

The scheduler assigns each pod to a node. You can control placement with the standard Kubernetes fields, start a group
of pods together, and configure scheduler profiles. This example creates a pod that stays `Pending` until a node has the
required label:

```sh
kubectl run cache --image=nginx --overrides='{"spec": {"nodeSelector": {"disk": "ssd"}}}'
keelson why pod/cache --all        # shows why each node is rejected, or the score of each node
kubectl label node n1 disk=ssd
kubectl get pod cache -o wide
```

## Filters and scores

The scheduler processes pods in order of priority, and then oldest first. Filters remove the nodes that cannot run the
pod. The remaining node with the highest score is chosen, and ties are broken randomly. To make that choice
repeatable, run `keelson scheduler --seed N`.

| Filter | The node must |
|---|---|
| NodeUnschedulable, TaintToleration | Be uncordoned and untainted, unless the pod has matching tolerations |
| NodeAffinity | Match `nodeSelector` and the required node affinity, by labels or by node name |
| NodePorts | Have the pod's host ports free |
| NodeResourcesFit | Have capacity for one more pod and for its CPU, memory, ephemeral storage, huge pages and extended resources |
| VolumeBinding, VolumeZone, VolumeRestrictions | Be able to access or provision the pod's volumes |
| NodeVolumeLimits | Stay within the number of volumes that its CSI drivers allow |
| PodTopologySpread | Satisfy every `DoNotSchedule` topology spread constraint |
| InterPodAffinity | Satisfy the pod's required affinity and anti-affinity, and the anti-affinity of other pods |

| Score plugin | Weight | Prefers nodes that |
|---|---|---|
| TaintToleration | 3 | Have fewer `PreferNoSchedule` taints |
| NodeAffinity | 2 | Match the preferred node affinity |
| PodTopologySpread | 2 | Reduce the skew of `ScheduleAnyway` constraints. The default constraints spread a controller's pods across nodes and zones |
| InterPodAffinity | 2 | Match the preferred pod affinity of this pod and of existing pods |
| NodeResourcesFit | 1 | Have more unrequested resources |
| NodeResourcesBalancedAllocation | 1 | Have about the same percentage of CPU and of memory requested |
| ImageLocality | 1 | Already have the pod's images |

## Unschedulable pods

A pod that does not fit on any node gets the condition `PodScheduled=False`, with a message in the Kubernetes format.
The annotation `keelson.dev/scheduling-verdicts` lists the filter results for up to 50 nodes. The condition and the
annotation are updated at most once every 10 s. An event is recorded each time the reason changes.

The scheduler retries an unschedulable pod when a change in the cluster could make it fit. It does not retry
periodically. A pod with `schedulingGates` is not scheduled until all gates are removed.

## Priority and preemption

A pod can preempt pods with lower priority, unless its PriorityClass has `preemptionPolicy: Never`.

1. The scheduler chooses the node whose victims (the pods to evict) have the lowest priority. Among equal nodes, it
   chooses the one with the fewest victims.
2. The scheduler sets `status.nominatedNodeName` on the pending pod. Only pods with higher priority can then take the
   capacity that preemption frees on that node.
3. The preempted pods get the `DisruptionTarget` condition and a `Preempted` event, and they terminate with their full
   grace period.

Unlike in Kubernetes, preemption respects PodDisruptionBudgets. If a budget protects the victims, the preempting pod
stays `Pending` and its `PodScheduled` condition explains why. Only pods in the PriorityClasses
`system-cluster-critical` and `system-node-critical` can violate a budget.

The scheduler preempts no pods on a node if evicting all its lower-priority pods would violate the pending pod's
required pod affinity. The scheduler never evicts pods from one node to make a pod fit on another node.

## Pod groups (gang scheduling)

To form a pod group, set the following two keys, as labels or as annotations, on pods in the same namespace. No pod of
the group is scheduled until at least `min-available` of its pods fit. The group preempts other pods only if preemption
frees enough capacity for that minimum. Additional pods of the group are scheduled individually.

```yaml
pod-group.scheduling.sigs.k8s.io/name: training
pod-group.scheduling.sigs.k8s.io/min-available: "4"
```

## Scheduler profiles and bin packing

There are two built-in profiles: `default-scheduler` and `most-allocated`. For bin packing, set
`schedulerName: most-allocated` in the pod spec. The pod is then assigned to the fullest node on which it fits. Among
this profile's pending pods, the largest are scheduled first.

To define your own profiles, write a KubeSchedulerConfiguration. The profiles in the file replace both built-in
profiles.

```yaml
apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
- schedulerName: default-scheduler
  plugins:
    score:
      enabled: [{name: ImageLocality, weight: 5}]
  pluginConfig:
  - name: NodeResourcesFit
    args:
      scoringStrategy: {type: MostAllocated}
```

`keelson up` reads the scheduler configuration from `scheduler.yaml` in the cluster directory (by default,
`/var/lib/keelson` for root and `~/.keelson` for other users). After you change the file, run `keelson down` and
`keelson up`. For a multi-host cluster, see `keelson help host-changes`. To start a scheduler manually, pass the file with `--config`:

```sh
keelson scheduler --config scheduler.yaml --endpoints https://127.0.0.1:12379 --cacert ca.crt --cert c.crt --key c.key \
  --metrics-address 127.0.0.1:10299
```

| Setting | Supported values |
|---|---|
| `plugins` | Weights of score plugins. `disabled` accepts score plugins and `DefaultPreemption`, but not filters |
| `NodeResourcesFit` | `LeastAllocated`, `MostAllocated` or `RequestedToCapacityRatio`, with resource weights |
| `InterPodAffinity` | `hardPodAffinityWeight` |
| `PodTopologySpread` | `defaultConstraints` with `ScheduleAnyway`, by hostname or zone |
| `percentageOfNodesToScore` | Percentage of nodes to score, but at least 100 nodes. The default decreases from 50% in small clusters to 10% at 5,000 nodes |
| `leaderElection`, `clientConnection`, `parallelism`, back-off and profiling settings | Ignored, with a warning |

The scheduler rejects KubeSchedulerConfiguration settings that the preceding table does not list, because ignoring them
would change pod placement. The error gives the line number.

If you set a bin-packing strategy such as `MostAllocated` for `NodeResourcesFit`, the scheduler disables
`NodeResourcesBalancedAllocation` and the default topology spread constraints. To keep that plugin or those constraints,
configure them explicitly.

You can run a second scheduler if none of its profiles is named `default-scheduler`. It elects its leader separately, so
both schedulers are active.

When the scheduler places many identical pods, it ignores `percentageOfNodesToScore` and chooses the best of all nodes.
The time per pod does not grow with the number of nodes. This optimization does not apply if placement depends on other
pods, as with anti-affinity.

## Limits

- Scheduler extenders are not supported.
- `matchLabelKeys` in a pod affinity term uses the pod's current labels. Unlike Kubernetes, Keelson does not add the
  label values to the term's `labelSelector`. The stored selector therefore stays the same as in your manifest, so you
  can reapply the manifest.
- PodGroup objects and the label `scheduling.x-k8s.io/pod-group` are ignored.
- The scheduler binds each pod of a pod group (gang scheduling) in a separate write. If a node is removed between
  writes, only part of the group starts. The remaining pods are scheduled when they fit.
- Two schedulers with different profiles do not coordinate. If both assign a pod to the same node at once and only one
  pod fits, the node rejects the pod that does not fit.
- Bin packing can use more nodes if you create pods one at a time, because the scheduler cannot place the largest pods
  first.

"""#),
  ManualPage(topic: "custom-resources", aliases: ["aggregation"], chapter: "Workloads", title: "Custom resources and API extensions", text: #"""
# Custom resources and API extensions

A CustomResourceDefinition (CRD) adds a new kind of object to the API. This example defines the kind `Widget` and
creates one object:

```sh
kubectl apply -f - <<EOF
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.shop.example}
spec:
  group: shop.example
  scope: Namespaced
  names: {plural: widgets, kind: Widget}
  versions:
  - name: v1
    served: true
    storage: true
    additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.size}]
    schema:
      openAPIV3Schema:
        type: object
        properties:
          spec:
            type: object
            properties:
              size: {type: integer, default: 1}
            x-kubernetes-validations: [{rule: self.size <= 10, message: size must be at most 10}]
EOF
kubectl apply -f - <<EOF
apiVersion: shop.example/v1
kind: Widget
metadata: {name: a}
spec: {}
EOF
kubectl get widgets
keelson store get /registry/shop.example/widgets/ --prefix
```

You can create objects of the new kind as soon as `kubectl apply` has created the CRD. You do not need to wait for the
`Established` condition.

## Supported CRD features

| Field | Behavior |
|---|---|
| `schema` | Unknown fields are pruned, defaults are applied, and values are validated. An update is accepted even if an unchanged value is invalid (validation ratcheting). |
| `x-kubernetes-validations` | CEL validation rules, with the Kubernetes CEL libraries and cost limits |
| `x-kubernetes-list-type`, `x-kubernetes-map-type` | Control how server-side apply merges lists and maps |
| `subresources.status` | The status is updated separately from the rest of the object |
| `subresources.scale` | Enables `kubectl scale`, HorizontalPodAutoscalers and PodDisruptionBudgets |
| `additionalPrinterColumns` | Adds columns to `kubectl get` |
| `categories` | `kubectl get CATEGORY` includes the kind |
| `selectableFields` | Enables field selectors, such as `--field-selector spec.color=red` |

A custom resource is deleted with its owner or its namespace. A custom resource can also own any other object. To limit
the number of custom resources, add a key such as `count/widgets.shop.example` to a ResourceQuota. The `keelson`
subcommands `apply`, `get`, `delete` and `why` support custom resources.

## Versions and conversion webhooks

Objects are stored in one version, and are converted to the other served versions on request. Without a conversion
webhook, conversion changes only `apiVersion`, and fields that the storage version does not define are lost.

With `conversion.strategy: Webhook`, the API server calls the webhook whenever the requested version differs from the
object's stored version. Each call converts up to 100 objects. While the webhook is unavailable, you can still request
objects in their stored version. Deleting the CRD, or a namespace that contains the custom resources, also works without
the webhook.

To remove a version:

1. Set `storage: true` on a version that you are keeping.
2. Run the commands below, which rewrite every object and remove the old version from `status.storedVersions`.
3. Remove the old version from `spec.versions`.

```sh
kubectl get widgets -A -o json | kubectl replace -f -
kubectl patch crd widgets.shop.example --subresource=status --type=merge -p '{"status":{"storedVersions":["v2"]}}'
```

Changing a CRD closes all watches on its kind. Clients can resume these watches without losing events.

## Delete or troubleshoot a CRD

Deleting a CRD deletes all of its custom resources. Until the finalizers of those resources are removed, the CRD remains
and new objects of its kind are rejected. `kubectl describe crd NAME` shows the CRD's conditions, including name
conflicts with other CRDs.

## Differences from Kubernetes

- Only established CRDs reserve the names in their `spec.names`, so a new CRD with a name conflict does not block other
  CRDs. If two new CRDs request the same name, only the one that was created first is established.
- A CRD is established even if the `caBundle` of its conversion webhook contains no valid certificate. Only requests
  that need a conversion fail. An update that replaces a valid `caBundle` with an invalid one is rejected.
- You can list and delete objects that are still stored in a removed version. Keelson reads them as if they were stored
  in the current storage version.
- If an object does not match the schema, server-side apply returns status 400, whereas Kubernetes returns 500. A
  request that sends a custom resource as protobuf fails with status 415.
- Server-side apply detects conflicts by field path, without version conversion. If a conversion webhook moves a field
  to a different path, conflicts on that field between different versions go undetected.
- As in Kubernetes, server-side apply fails with status 422 if a non-nullable field would become null. This
  happens, for example, if you remove a map's last entry by setting the map to `{}`. Omit the map from the manifest
  instead.
- Server-side apply treats a list of objects with `x-kubernetes-list-type: set` as atomic.
- Watch events are converted separately for each watch. The load on a conversion webhook therefore grows with the number
  of watches on versions other than the storage version.

## Extension API servers (API aggregation)

An APIService delegates one version of an API group to your own server. Keelson's API server authenticates and
authorizes each request, and then proxies it to your extension API server. Watches and upgraded connections, such as
WebSockets, are also proxied.

```yaml
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1.sea.example}
spec:
  group: sea.example
  version: v1
  groupPriorityMinimum: 1000
  versionPriority: 15
  service: {namespace: kube-system, name: sea, port: 443}
  caBundle: LS0tLS1CRUdJTi...
```

Requests are sent to a ready endpoint of the Service, or to its `externalName`. Your server's certificate must be valid
for the Service's DNS name, in this example `sea.kube-system.svc`. The certificate is verified against `caBundle`, or
against the system's CAs if `caBundle` is not set. Only `insecureSkipTLSVerify: true` disables this verification. For a
complete example server, see `Tests/EndToEnd/extensions/fish_server.py` in the source repository.

### Authentication of proxied requests

The API server sends the user's identity in the headers `X-Remote-User`, `X-Remote-Uid`, `X-Remote-Group` and
`X-Remote-Extra-*`. It removes the user's token and any user-supplied values of these headers. Before trusting the
headers, your server must verify the API server's client certificate against the ConfigMap
`kube-system/extension-apiserver-authentication`:

| ConfigMap key | Value with `keelson up` or `init` | Flag for a manual setup |
|---|---|---|
| `requestheader-client-ca-file` | The certificate `pki/agent-ca.crt` | `keelson controller-manager --requestheader-client-ca-file` |
| `requestheader-allowed-names` | `system:auth-proxy` | `keelson controller-manager --requestheader-allowed-names` |

The API server authenticates to your extension API server with the client certificate from `--proxy-client-cert-file`
and `--proxy-client-key-file`. `keelson up`, `keelson init` and `keelson upgrade` create this certificate as
`pki/agents/front-proxy` in the cluster directory. The controller manager adds the CAs and names from its
`--requestheader-*` flags to the ConfigMap `extension-apiserver-authentication`, but never removes old entries. To
remove old CAs and names, delete the ConfigMap; the controller manager recreates it.

### Troubleshoot an unavailable APIService

Each API server sends a discovery request to the extension API server every 10 seconds, and immediately when the
APIService, the Service or its endpoints change. `kubectl get apiservices` shows the condition `Available`, and
`kubectl describe apiservice NAME` shows the condition's message.

| Reason | Cause |
|---|---|
| `ServiceNotFound`, `ServicePortError` | The Service or its port does not exist |
| `EndpointsNotFound`, `MissingEndpoints` | No pod of the Service is ready |
| `FailedDiscoveryCheck` | The server did not respond within 5 seconds, rejected the request, or has an invalid certificate |

While an APIService is unavailable, requests for its API fail immediately with status 503, and aggregated discovery
marks the API as stale. Other requests are not delayed. An available APIService appears in aggregated discovery, in
legacy discovery and in `/openapi/v3`.

## Limits

- A custom resource is rejected if checking its `pattern`, `allOf`, `anyOf` and `oneOf` constraints takes more than 50
  million steps. Running one instruction of a regular expression, or reading one byte of a value, counts as a step.
- When the API server validates one object, it evaluates CEL rules at most one million times in total. The time to match
  a regular expression is linear in the length of the input.
- `kubectl get` shows at most 100 additional printer columns. The output for one object is limited to about 16 times the
  object's size in bytes. After the limit is reached, the remaining cells are empty. Each step in evaluating a column's
  JSONPath also counts as one byte toward the limit.
- To replace Keelson's built-in metrics API with a server such as metrics-server, set `spec.service` in the APIService
  `v1beta1.metrics.k8s.io`. Before you install metrics-server with Helm, run
  `kubectl delete apiservice v1beta1.metrics.k8s.io`, because Helm does not adopt existing objects. You cannot replace other built-in API groups: Keelson ignores `spec.service` in their
  APIServices.
- `/openapi/v2` does not include the APIs of extension API servers.
- Keelson does not delete the objects that an extension API server stores when their namespace or owner is deleted.

"""#),
  ManualPage(topic: "networking", aliases: ["network"], chapter: "Networking", title: "Networking", text: #"""
# Networking

Expose an application with a Service and connect to it from the host, from pods or from other machines. Keelson includes
the pod network, the Service proxy and the DNS server, so there is no network plugin to install.

## Expose an application

For this example, pods must run as containers. Install runc and nftables, and run `keelson up` as root.

```sh
kubectl create deployment web --image=nginx
kubectl expose deployment web --port 80 --type NodePort
kubectl rollout status deployment/web
NODE_PORT=$(kubectl get service web -o jsonpath='{.spec.ports[0].nodePort}')
curl http://10.243.0.1:$NODE_PORT
```

**A NodePort does not work on `localhost` or 127.0.0.1.** The port is open on all other addresses of every node. If you
created the cluster with `keelson up`, use the first node's IP, 10.243.0.1, or your machine's LAN address. In other
clusters, use an `INTERNAL-IP` from `kubectl get nodes -o wide`.

| Client | Address to use |
|---|---|
| A pod in the same namespace | `http://web` |
| The host | A node IP and the node port, or the cluster IP that `kubectl get service web` shows |
| The host, through `localhost` | Run `kubectl port-forward service/web 8080:80`, then use `http://localhost:8080` |
| Another machine | The host's LAN address and the node port |

To serve on ports 80 and 443, see `keelson help ingress`. To give a Service its own external IP address, see
`keelson help load-balancers`. If a client outside the cluster cannot connect, `keelson net check outside svc/web`
reports the cause.

## Pod network

Each pod has its own network namespace with one IPv4 address. To add IPv6, see `keelson help dual-stack`. Pods and nodes
connect to each other without NAT, and pods can connect to addresses outside the cluster.

The node agent (`keelson agent`, the equivalent of the kubelet) sets up each pod's network. The proxy
(`keelson proxy`, the equivalent of kube-proxy) adds routes to the pods on other nodes. Both require root. The node
agent also requires the `nft` program from the `nftables` package.

```text
pod    eth0       10.244.0.2/32     default via 169.254.1.1
host   vethkp...  169.254.1.1/32    10.244.0.2 dev vethkp...
```

- Pod IPs are allocated from the node's range in round-robin order, so a released IP is not reused immediately. Two
  nodes on one host never allocate the same IP, even if they have the same pod range.
- A crash of the node agent cannot leak a pod IP or cause it to be allocated twice.
- The IP ranges for pods, Services and nodes must not overlap each other or any network of the host.
- Traffic between pods keeps its source IP, and a pod cannot spoof another source IP. Traffic that leaves the cluster is
  masqueraded with the host's IP.
- A pod sees the source IP 169.254.1.1 for connections from its host, and the node IP for connections from another node.
- A pod's MTU is set when the pod starts. It is the MTU of the host's outbound route or the MTU between nodes, whichever
  is smaller.
- A `hostPort` is reachable from other machines, pods and the host. The host can also use 127.0.0.1. TCP, UDP,
  SCTP and `hostIP` are supported. Host ports are nftables rules, so `nft list ruleset` shows them but `ss` does not.

| Flag of `keelson agent` | Default | Description |
|---|---|---|
| `--address` | 127.0.0.1 | The Node's `InternalIP`; must match the proxy's `--node-ip` |
| `--pod-cidr` | 10.244.0.0/24 | The pod range of this node (`spec.podCIDR`) |
| `--cluster-cidr` | 10.244.0.0/16 | The range that contains the pod ranges of all nodes |
| `--service-cidr` | 10.96.0.0/16 | The Service range; must match the proxy's value |
| `--overlay` | `none` | `none`, `vxlan`, `ipip` or `wireguard`; must match the proxy's value |
| `--non-masquerade-cidr` | none | Additional destination ranges for which pod IPs are not masqueraded |
| `--cni-conf-dir` | none | Use the CNI configuration in this directory instead of the built-in pod network (`keelson help cni`) |
| `--cni-bin-dir` | /opt/cni/bin, /usr/lib/cni | Directories that contain the CNI plugins |
| `--cluster-dns`, `--cluster-domain` | none, cluster.local | DNS server and domain for `dnsPolicy: ClusterFirst` |
| `--resolv-conf` | the host's file | The resolver configuration that pods inherit |
| `--allowed-unsafe-sysctls` | none | Names of sysctls, or prefixes that end in `*` |

Each node that `keelson up` creates gets a /24 from `--cluster-cidr`. To set other node agent flags with `keelson up`,
use `--agent-flag`, for example `--agent-flag cni-conf-dir=/etc/cni/net.d`.

## Routing between nodes

| `--overlay` | Network requirement | Device | Pod MTU | Encrypted |
|---|---|---|---|---|
| `none` (host routes) | One layer 2 network that allows pod IPs, or routers that use BGP (`keelson help bgp`) | none | The link's MTU | No |
| `vxlan` | UDP port 8472 open between nodes | `keelson-vxlan` (VNI 107) | 50 bytes less | No |
| `ipip` | IP protocol 4 open between nodes; the kernel module `ipip`; no dual-stack | `keelson-ipip` | 20 bytes less | No |
| `wireguard` | UDP port 51871 open between nodes; the kernel module `wireguard` | `keelson-wg` | 60 bytes less | Yes (`keelson help wireguard`) |

Each node has one route to the pod range of every other node, such as `10.244.1.0/24 via NODE`. With an overlay, routing
table 107 also sends traffic from pods to other nodes through the tunnel, so those nodes see the pod's source IP. With
host routes, they see it only if their IPs are in `--non-masquerade-cidr`, which `keelson up` sets.

- `ip route show table all proto 107` lists the proxy's routes. If these routes are changed, the proxy restores them.
  They remain after the proxy exits, until you run `keelson proxy --cleanup`. A route that you add for the same range
  takes precedence.
- Packets for unallocated pod IPs are rejected instead of being sent to the default gateway.
- Routes to nodes on other subnets require an overlay or BGP. Give each node its own `--pod-cidr`: if the pod ranges of nodes on
  different hosts overlap, the proxy adds no route to the new node. The proxy's log and `keelson status` report missing
  routes.
- `spec.podCIDR` is immutable. If you restart a node agent with a different `--pod-cidr`, the new range is stored in the
  Node annotation `keelson.dev/pod-cidr`. Keelson then uses the annotation instead of `spec.podCIDR`.

## Host names, sysctls and user namespaces

- The pod fields `hostname`, `subdomain`, `setHostnameAsFQDN`, `hostAliases`, `dnsPolicy` and `dnsConfig` determine the
  contents of `/etc/hostname`, `/etc/hosts` and `/etc/resolv.conf`.
- If the node agent has no `--cluster-dns` flag, pods with `dnsPolicy: ClusterFirst` use the host's DNS servers. If the
  host runs systemd-resolved, pods use systemd-resolved's upstream servers. If the host runs another resolver on a
  loopback address, set `--resolv-conf` to a file that lists DNS servers that pods can reach.
- A pod can set the sysctls that Kubernetes considers safe, and those in `--allowed-unsafe-sysctls`. A pod that sets any
  other sysctl fails with `SysctlForbidden`. By default, all users in a pod can use `ping` and listen on ports below
  1024.
- With `hostUsers: false`, a pod can set only network sysctls. Each such pod is mapped to its own 65,536 host UIDs and
  GIDs. The IDs come from the range 1879048192 to 2147352575, so do not assign that range in `/etc/subuid`.
- `/dev/shm` is limited to 64 MiB. For more space, mount an `emptyDir` volume with `medium: Memory` at that path.

## Limits

- VXLAN and IP-in-IP traffic is not encrypted or authenticated. Allow only nodes to send it, or use WireGuard.
- With `--overlay ipip`, pods cannot send IP-in-IP packets themselves.
- With an overlay and strict reverse path filtering (`rp_filter=1`), programs that run directly on a node cannot reach the
  node ports and host ports of other nodes. To avoid this, set `rp_filter` to 2.
- If a UDP server on a node listens on 0.0.0.0, its replies to pods on that node have the source IP 169.254.1.1, even if
  the pod sent its request to the node IP. To avoid this, bind the server to the node IP.
- The built-in pod network does not enforce bandwidth annotations. To enforce them, see `keelson help cni`.
- Keelson enables `net.ipv4.ip_forward`, and `keelson down` does not disable it.
- `nft flush ruleset` disables masquerading and host ports. It also lets pods with host ports reach the host's loopback
  addresses. The node agent recreates deleted tables within 10 s, but does not revert edits to individual rules.
- If two nodes share a host and their pods use the same `hostPort`, only one of the pods receives the traffic.

## In this chapter

| Page | Covers |
|---|---|
| `services` | Cluster IPs, node ports, traffic policies and traffic splitting |
| `proxy` | The IPVS and nftables proxy modes, and load balancing algorithms |
| `dns` | DNS records for Services and pods, and upstream DNS servers |
| `ingress` | Routing external HTTP and HTTPS requests by host name and path |
| `ingress-annotations` | Authentication, allow lists, rewrites and other ingress-nginx annotations |
| `gateway-api` | Gateway, HTTPRoute and GRPCRoute |
| `acme` | Automatic TLS certificates from Let's Encrypt |
| `load-balancers` | LoadBalancer Services on bare metal or in a cloud |
| `bgp` | Advertising pod and LoadBalancer routes to routers |
| `wireguard` | Encrypting pod traffic between nodes |
| `network-policies` | Restricting which pods can connect to each other |
| `cni` | CNI plugins, bandwidth limits and bridges |
| `dual-stack` | IPv4 and IPv6 for pods, Services and DNS |
| `firewalls` | Running on hosts with Docker, ufw or firewalld |
| `net` | Troubleshooting a connection with `keelson net check` |

"""#),
  ManualPage(topic: "services", aliases: [], chapter: "Networking", title: "Services", text: #"""
# Services

Create a Service to give a changing set of pods one stable IP address and DNS name.

```sh
kubectl expose deployment web --port 80 --type NodePort
kubectl get service web       # show the cluster IP and the node port
kubectl run client -it --rm --image=busybox -- wget -qO- http://web
keelson status                # show each node's proxy mode and any repaired rules
```

On each node, `keelson proxy` replaces kube-proxy. It watches the store (Keelson's equivalent of etcd) and configures
the kernel to forward Service traffic, so packets do not pass through the proxy process. When run as root, `keelson up`
starts the proxy.

## Cluster IPs, node ports and external IPs

| Address | Reachable from | Source IP that the pod sees |
|---|---|---|
| `clusterIP` | Pods and nodes | The client's IP if the client is a pod; otherwise the node's IP |
| `nodePort`, on every node address except loopback (`localhost`) | Anywhere | The node's IP |
| `externalIPs`, and the IPs in the status of a `LoadBalancer` Service | Any network that routes the IP to a node | The node's IP |

- TCP, UDP and SCTP are supported.
- A Service without endpoints refuses connections immediately. Connections to unused addresses and ports in the Service
  IP range are also refused.
- Headless and `ExternalName` Services exist only as DNS records. See `keelson help dns`.
- A Service without a selector uses the EndpointSlices or Endpoints that you create. When you delete a Service, its
  Endpoints object is deleted immediately, regardless of finalizers.
- The proxy ignores a Service that has the label `service.kubernetes.io/service-proxy-name` or
  `service.kubernetes.io/headless`.

For external access, see `keelson help load-balancers` and `keelson help ingress`. For IPv6, see
`keelson help dual-stack`.

To get more cluster IPs, add a ServiceCIDR. It becomes `Ready` unless it overlaps a node's address or pod range. Its
deletion waits until no Service needs it.

```yaml
apiVersion: networking.k8s.io/v1
kind: ServiceCIDR
metadata: {name: extra}
spec: {cidrs: [10.200.0.0/24]}
```

## Session affinity and traffic policies

New connections go to a ready endpoint. If no endpoint is ready, they go to a terminating endpoint that is still
serving.

| Field | Effect |
|---|---|
| `sessionAffinity: ClientIP` | A client keeps its endpoint; by default, affinity expires three hours after the last connection |
| `internalTrafficPolicy: Local` | The cluster IP forwards only to endpoints on the same node |
| `externalTrafficPolicy: Local` | Node ports and external IPs forward only to endpoints on the same node, and the client IP is preserved |
| `trafficDistribution` | Prefers endpoints in the same zone (`PreferClose`, `PreferSameZone`) or on the same node (`PreferSameNode`) |
| `publishNotReadyAddresses` | All endpoints are treated as ready |

When an endpoint is removed from a Service, TCP connections to that endpoint stay open, and UDP flows move to another
endpoint immediately. A deleted pod receives SIGTERM only after the proxies have stopped sending it new connections. See
`keelson help pods`.

## Split traffic by weight

```sh
kubectl annotate service web keelson.dev/weights='track: stable=95, canary=5'
```

The `keelson.dev/weights` annotation groups a Service's pods by the value of a label, such as `track`. A group's weight
(0 to 100) determines its share of new connections and Ingress requests, regardless of its pod count. In nftables mode,
each node changes all weights atomically. To shift the weights in automated steps, see `keelson help canaries`.

- If a group has no ready pods, its traffic goes to the other groups. Groups with weight 0 receive traffic only if no
  other pod is ready.
- With a `Local` traffic policy, each node applies the weights only to its own ready pods.
- `trafficDistribution` does not change the weights. It prefers nearby pods only within each weighted group of pods.
- A pod that is in none of the weighted groups gets the share of traffic that it would get without weights: for example,
  10% if the Service has ten ready pods.
- With session affinity, a client keeps using the same pod until that pod's share of traffic drops to zero.
- Weights are ignored by headless Services, by other programs that read EndpointSlices, and by nodes that run a Keelson
  release without this feature.

## Configure the proxy

| Flag of `keelson proxy` | Default | Description |
|---|---|---|
| `--node`, `--node-ip` | | The node's name and IP address |
| `--cluster-cidr`, `--service-cidr` | 10.244.0.0/16, 10.96.0.0/16 | Pod and Service ranges; must not overlap each other or a host network |
| `--proxy-mode` | `auto` | `ipvs` if the kernel supports it, otherwise `nftables`; see `keelson help proxy` |
| `--overlay`, `--pod-routes` | `none`, `true` | Routing to pods on other nodes; see `keelson help networking` |
| `--sync-period` | 10s | How often to check whether another program changed the rules; Service changes apply without this delay |
| `--metrics-address` | 127.0.0.1:10249 | Serves `/healthz`, `/metrics`, `/proxyMode` and `/readyz`; `/readyz` succeeds when the rules are synced |
| `--healthz-bind-address` | 0.0.0.0:10256 | Serves `/healthz` for external load balancers: status 200 when the rules are synced, otherwise 503 |

To connect `keelson proxy` to the store, set `--endpoints`, `--cacert`, `--cert` and `--key`, as for `keelson agent`.

- Only one proxy can run in a network namespace. A second proxy fails to start.
- The forwarding rules remain in the kernel if the proxy exits or loses its connection to the store. A restarted proxy
  first loads all Services and then updates only the outdated rules.
- If you restart the proxy with a different `--proxy-mode`, it removes the rules of the previous mode. Open connections
  can break.
- If another program changes the proxy's rules or routes (drift), the proxy reverts the change. The proxy also
  increments `keelson_proxy_drift_repairs_total` and records the event `DriftRepaired` on the Node.
- If the kernel rejects an update of the forwarding rules, the proxy retries with a backoff of up to 5 s. The Node
  condition `ServiceProxyReady` and the event `ProxyFault` report the error.

### Connection tracking (conntrack)

At startup, the proxy sets the following sysctls under `net.netfilter` to kube-proxy's defaults. `keelson down` does not
reset them.

| Sysctl | Value | Not changed if |
|---|---|---|
| `nf_conntrack_max` | 32,768 per CPU, and at least 131,072 | The current value is higher |
| `nf_conntrack_buckets` | A quarter of that number | The current value is higher |
| `nf_conntrack_tcp_timeout_established` | 24 hours | You have changed it from the kernel's default |
| `nf_conntrack_tcp_timeout_close_wait` | 1 hour | You have changed it from the kernel's default |

### Run the proxy without the store

The proxy can read Services, EndpointSlices and Nodes from a file instead of the store.

```sh
kubectl get services,endpointslices,nodes -A -o yaml > table.yaml
keelson proxy --node n1 --node-ip 192.0.2.10 --table table.yaml
keelson proxy --cleanup       # after stopping the proxy: remove the rules and routes of both modes
```

To update the file that you passed to `keelson proxy --table`, write a new file and rename it over the old one. The
proxy logs `synced Service rules` after it has applied each version. If the new file is empty or invalid, the proxy
keeps the previous rules.

## Limits

- With a `Local` traffic policy, a node without local endpoints refuses connections, whereas kube-proxy drops the
  packets. With `externalTrafficPolicy: Local`, a node port forwards only to local endpoints, even if the client is a
  pod or node.
- With `externalTrafficPolicy: Local`, a node without local endpoints drops packets that other machines send to the
  Service's external IP. Connections to that IP from the node or its pods can go to endpoints on any node.
- If a machine on the nodes' network routes the Service IP range to a node, that machine can reach cluster IPs. In IPVS
  mode, nodes also reply to ARP requests for cluster IPs, unless `net.ipv4.conf.all.arp_ignore` is 1.
- Any user who can set `externalIPs` can intercept the cluster's traffic to those addresses. External IPs inside the pod
  range or the Service range are ignored.
- If one Service's node port has the same address and port as another Service's external IP, the node port gets the
  traffic. If neither Service uses the port as a node port, the older Service receives the traffic.
- On each node, one Service can have up to 50,000 combinations of IP address and port, 250,000 endpoints, and 5,000
  source ranges. Each endpoint counts once for every such combination. For example, it counts twice if the Service has
  two IP addresses and one port. The proxy ignores entries beyond these limits and logs a warning.
- In nftables mode, a node supports 190,000 pairs of Service IP address and port, and 750,000 endpoints, in total for
  all Services. Use a ResourceQuota to limit the number of Services.
- Topology hints and the `topology-mode` annotation are ignored. Use `trafficDistribution` instead.
- If you remove an external IP while the proxy is not running, existing UDP flows to that IP still reach the same pod
  until they become idle.

"""#),
  ManualPage(topic: "proxy", aliases: ["ipvs", "nftables"], chapter: "Networking", title: "Proxy modes: IPVS and nftables", text: #"""
# Proxy modes: IPVS and nftables

Choose how nodes load-balance Service traffic, and inspect the resulting kernel rules. By default, `keelson proxy` uses
IPVS, the Linux kernel's load balancer. If the kernel lacks IPVS, the proxy uses nftables.

```sh
keelson status                                     # show each node's proxy mode
modprobe ip_vs                                     # load the IPVS kernel module
keelson up --proxy-mode ipvs --ipvs-scheduler lc   # prefer the endpoint with the fewest connections
ipvsadm -Ln                                        # list the Services and their endpoints
```

Except as listed in "Limits", Services behave the same in both modes (`keelson help services`).

## IPVS mode

If the kernel does not load IPVS on demand, run `modprobe ip_vs` first.

Kubernetes has deprecated the IPVS mode of kube-proxy. That mode needed its own firewall rules, because IPVS cannot
reject or masquerade connections. Features and fixes that were added to kube-proxy's other modes were missing from those
rules. In Keelson, IPVS only selects the endpoint. Keelson's IPVS mode needs little maintenance, because it shares its
firewall rules, Service tracking code and tests with nftables mode. IPVS also provides features that nftables lacks:
least-connection scheduling, consistent hashing and per-endpoint statistics.

### Load balancing algorithms (schedulers)

| `--ipvs-scheduler` | Endpoint for a new connection |
|---|---|
| `wrr` (default), `rr` | Round robin, with or without weights |
| `lc`, `wlc` | The endpoint with the fewest connections; recently closed connections count less than open ones |
| `sed`, `nq` | The endpoint with the fewest open connections |
| `sh` | Selected by a hash of the client IP |
| `mh` | Selected by a consistent hash of the client IP and port, so few clients move when endpoints change |

Each node counts only the connections that it forwarded itself. A Service that splits its traffic by weight (the
`keelson.dev/weights` annotation) always uses `wrr`.

Changing the scheduler does not break open connections, but the kernel can briefly refuse new ones. If your cluster uses
`rr`, run `keelson up --ipvs-scheduler wrr` once before you use canary rollouts. Otherwise, every canary rollout can
cause refused connections, because it switches its Service to `wrr` to split traffic by weight.

### Connection draining

When an endpoint is removed from a Service, the proxy sets the endpoint's IPVS weight to 0. The endpoint keeps its
existing connections and receives no new ones. The proxy deletes the endpoint from IPVS when no tracked connections to
the endpoint remain, or after 15 minutes. Restarting the proxy resets the 15-minute timer. UDP endpoints are deleted
immediately.

### Inspect the IPVS rules

| Command | Output |
|---|---|
| `ipvsadm -Ln` | Services and their endpoints; Keelson's entries are marked `flag-3` |
| `nft list table ip keelson-ipvs` | Rules that reject connections, masquerade clients and block access to the host's ports through Service IPs |
| `ip rule` | One routing rule per Service port on an external IP; the IP's other ports and ARP are unaffected |

The proxy does not modify the virtual services of other programs, such as keepalived. However, it overwrites or deletes
any virtual service that is in the Service IP range or uses a Service's address and port. The proxy also overwrites or
deletes any virtual service for which `ipvsadm` shows `flag-3`, because Keelson marks its own entries with this flag.

Under `net.ipv4.vs`, the proxy sets `conntrack`, `expire_nodest_conn` and `expire_quiescent_template` to 1. It sets
`conn_reuse_mode` to 1 on Linux 5.9 or later, and to 0 on older kernels. These sysctls also affect other programs that use
IPVS, and `keelson proxy --cleanup` does not reset them.

## nftables mode

This mode requires Linux 6.1 or later. The proxy maintains one nftables table per IP family. You need the `nft` program
only to inspect the rules:

```text
nft list table ip keelson-services
nft list map ip keelson-services endpoints
    10.96.0.20 . tcp . 80 . 0 : 10.244.0.2 . 8080,
    10.96.0.20 . tcp . 80 . 1 : 10.244.1.7 . 8080
```

A frontend is one combination of a Service's address, protocol and port. In the `endpoints` map, each key is a frontend
plus an index (0, 1, and so on), and each value is an endpoint. A new connection uses a random entry of its frontend. An
endpoint normally has one entry. If the Service splits its traffic by weight, endpoints with higher weights have more
entries; the average is about 20.

| Set or map | Contents |
|---|---|
| `services`, `endpoints` | Frontends that have endpoints, and the numbered entries for those endpoints |
| `no-endpoints` | Frontends that refuse new connections |
| `hiding-clients` | Node ports and external IPs whose traffic is masqueraded with the node's IP |
| `keeping-clients` | Frontends with `externalTrafficPolicy: Local`, which preserve the client IP |
| `restricted`, `open-to-192.0.2.0/24` | Frontends with source range restrictions, and the frontends that the named range can reach |
| `hairpin` | Pods that used a Service in the last few seconds; used to masquerade a pod's connection to itself |
| `affinity-10800s`, `affinity-endpoints` | Frontends with `sessionAffinity`, grouped by timeout, and their endpoints |
| `affinity-clients` | The endpoint assigned to each client; `nft flush map` resets all assignments |

IPVS mode uses the same nftables rules to reject connections, restrict source ranges and masquerade traffic, but keeps
them in the table `keelson-ipvs`.

- Each update is applied as one transaction. Open TCP connections keep their endpoint, even after the endpoint leaves
  the Service.
- Connections from pods to a cluster IP keep their source IP. For other connections to a cluster IP, the source IP is
  replaced with the node's IP.
- Traffic to unused addresses and ports in the Service range is rejected, including pings. TCP clients get a reset, and
  other clients get an ICMP error.
- Session affinity is preserved when the proxy restarts and when other endpoints change.
- The proxy does not set packet or connection marks, and does not modify other tables. If a Service and a pod's
  `hostPort` use the same address and port, the Service receives the traffic.
- If another program modifies the proxy's nftables table, the proxy reverts the change. Put your own rules in a separate
  table.
- After `nft flush ruleset`, you can restore the proxy's table by passing saved `nft list ruleset` output to `nft -f`.

## Start without the store

The proxy caches Services, endpoints and nodes in `nodes/NAME/proxy/services` (`keelson proxy --data-dir`). It appends each
change to this file, and syncs the file within 5 seconds. If the store does not respond within 2 seconds after the proxy
starts, the proxy writes its rules from the cache, in either mode. Port 10256 then reports the node as healthy, but
`/readyz` fails until the store responds. A corrupt cache is ignored with a warning. If only its latest changes are
corrupt, the proxy uses the state before them.

After a reboot, the node's pods have new IP addresses. The proxy reads them from the node agent's directory
(`keelson proxy --agent-dir`). A pod that was an endpoint becomes one again when it listens on the Service's TCP or UDP
target port; its readiness probe is not used. A Service that has such a pod uses only this node's pods until the store
responds, because the cached addresses of other nodes' pods may be outdated too.

Ingress, BGP and the announcement of load balancer IPs do not use the cache, and wait for the store. For network policies,
see `keelson help network-policies`.

## Limits

### IPVS mode

- IPVS drops its entry for a TCP connection that is idle for 15 minutes. Use TCP keep-alives, or raise the timeout with
  `ipvsadm --set`.
- Deleting a Service breaks its open connections.
- The kernel treats every IP in the Service range as a local address. After `nft flush ruleset`, host processes that
  listen on 0.0.0.0 are therefore reachable on Service IPs until the proxy restores its firewall rules.
- Each Service port on an external IP or a load balancer IP adds a routing rule (`ip rule`), and the kernel evaluates
  these rules sequentially. For hundreds of such ports, use nftables mode.
- IPVS has no change notifications, so the proxy reads the entire IPVS table periodically
  (`keelson proxy --sync-period`).

### nftables mode

- Each node supports up to 190,000 combinations of Service address, protocol and port. Its nftables map `endpoints`
  holds up to 750,000 entries. Above either limit, the kernel keeps the previous table, and the proxy reports the kernel
  error "Too many open files in system".
- Endpoints are selected at random. `keelson up --ipvs-scheduler` has no effect in this mode.
- The kernel checks a connection's first packet against a list of nftables rules. Services with the same number of
  endpoints share one rule in this list. Each distinct CIDR in `loadBalancerSourceRanges` adds one rule, and each
  distinct session affinity timeout adds three.
- When one endpoint changes, the proxy might rewrite all of the Service's entries in the nftables map `endpoints`.
- Session affinity is tracked separately for each address and port of a Service, for up to 262,144 clients per node.
  Additional clients are served without affinity. If a Service uses affinity and several of its endpoints have the same
  IP, only the endpoint with the lowest port gets traffic.
- If the proxy runs in a user namespace, recent Linux kernels reject the nftables rules for session affinity.
- The kernel rate-limits ICMP (`net.ipv4.icmp_ratelimit`), so not every rejected datagram produces an ICMP error. A
  process on the node itself gets "Operation not permitted" when its datagram is rejected.
- If a rule in another program's nftables table drops Service traffic, the proxy cannot override that rule. For host
  firewalls, see `keelson help firewalls`.

"""#),
  ManualPage(topic: "dns", aliases: [], chapter: "Networking", title: "DNS for Services and pods", text: #"""
# DNS for Services and pods

Pods can connect to a Service by name, such as `web` or `web.shop.svc.cluster.local`. To test cluster DNS, run this
command on a node:

```sh
dig +short @10.96.0.10 kubernetes.default.svc.cluster.local
```

Keelson does not use CoreDNS. Instead, every node runs `keelson dns`, which `keelson up` starts. This DNS server listens
on 10.96.0.10 (the tenth address of the Service range), over UDP and TCP. The Service `kube-system/kube-dns` has no
pods, because the DNS server on each node answers the queries from that node's pods.

## DNS records

The records follow version 1.1.0 of the Kubernetes DNS specification. Changes are visible immediately, and records have a
TTL of 5 s.

| Name (without `.cluster.local`) | Records |
|---|---|
| `web.shop.svc` | A and AAAA for the cluster IPs; SRV for all ports |
| `web.shop.svc`, headless Service | A, AAAA and SRV for the ready endpoints; NXDOMAIN if there are none |
| `web.shop.svc`, ExternalName Service | CNAME, followed by the records of the target |
| `db-0.web.shop.svc`, `10-244-0-5.web.shop.svc` | A and AAAA for one ready endpoint, identified by host name or IP |
| `_http._tcp.web.shop.svc` | SRV for a named port; a headless Service has one record per endpoint, with the target port |
| `10-244-0-5.shop.pod`, `fd00-10-244--5.shop.pod` | A or AAAA for the IP in the name, even if no pod has that IP |
| `dns-version` | TXT `1.1.0` |

For compatibility with Compose files, an underscore in a Service name is treated as a hyphen: `my_db` resolves to the Service `my-db`. Compose names with dots or a leading digit resolve too (`keelson help compose`).

PTR records in `in-addr.arpa` and `ip6.arpa` exist for Services, for the endpoints of headless Services, and for
endpoints that have a host name. Reverse lookups for IPs in the pod range (`--cluster-cidr`) or the Service range
(`--service-cidr`) are never forwarded upstream. A Service has records only for its own IP families. See
`keelson help dual-stack`.

## Pod DNS policy and resolv.conf

| `dnsPolicy` | DNS servers and search list |
|---|---|
| `ClusterFirst` (default) | 10.96.0.10; `shop.svc.cluster.local svc.cluster.local cluster.local` plus the host's search list; `ndots:5` |
| `ClusterFirstWithHostNet` | Same as `ClusterFirst`, but also applies to pods with `hostNetwork` |
| `Default`, or `ClusterFirst` with `hostNetwork` | The host's settings |
| `None` | No settings |

A pod's `dnsConfig` adds to the settings of any `dnsPolicy`. A pod gets at most three DNS servers, because resolvers
ignore the rest. Unlike the kubelet, Keelson records no `DNSConfigForming` event when it omits servers.

### Server-side search list expansion

To resolve `api.example.com`, a pod in the namespace `shop` first queries `api.example.com.shop.svc.cluster.local`. The
DNS server then tries the rest of the search list in the pod's resolv.conf, and returns a CNAME to the first match. The
pod therefore sends one query instead of four.

In the following cases, the DNS server does not expand the search list for the pod. It returns NXDOMAIN, and the pod
tries the remaining search domains itself:

- Names with only one or two labels, such as `db-0.app`, are not expanded. Such a name might belong to a pod or Service
  that is temporarily absent, and expansion could return the address of an internet host with the same name.
- Expansion stops if the lookup in one of the search domains fails or returns no addresses. The pod's resolver then
  decides whether to try the next domain: glibc does, but musl does not.
- Queries for record types other than A and AAAA are not expanded.
- Queries are not expanded if the DNS server cannot read the pod's resolv.conf. To give the server access, pass the node
  agent's data directory (`keelson agent --dir`) to `keelson dns --agent-dir`.

## Upstream DNS servers

Queries for names outside the cluster are forwarded to the servers that you list in the `--forward` flag of
`keelson dns`. Without that flag, the servers come from the `--resolv-conf` file (default `/etc/resolv.conf`). Changes
to that file take effect within 2 s. `keelson up` sets `--upstream-netns` so that all nodes send upstream queries from
the host's network namespace, where they can reach the host's systemd-resolved.

- Up to three upstream servers are tried in order. The timeout is 1 s per server, and 3 s for the last one.
- An upstream server that does not respond is moved to the end of the list for 30 s.
- If an upstream server forwards queries back to the cluster DNS server, Keelson skips the upstream server for 30 s and
  logs `forwarding loop`.
- If there is no route to any upstream server, the client receives SERVFAIL immediately.
- Positive and negative responses are cached for their TTL, up to 30 s. The cache uses about 16 MiB at most.
- Up to 1,000 queries can be waiting for an upstream response at the same time; identical queries count as one. Each
  client can have up to 500 queries waiting. Additional queries receive SERVFAIL.
- The cluster DNS server answers queries only from nodes, the local host and the pod range (`--cluster-cidr`). Other
  clients receive REFUSED, unless you pass their CIDR ranges to `keelson dns --allow`.

## DNS during a control plane outage

If the store (Keelson's equivalent of etcd) is unavailable, the DNS server continues to serve its last known records.
The server saves the records to disk (`keelson dns --data-dir`) within about 5 s of each change, and loads them at
startup. If neither the store nor saved records are available, queries for cluster names receive SERVFAIL. Unlike
NXDOMAIN, SERVFAIL does not imply that a name was deleted.

## Troubleshoot DNS: logs and metrics

To log every query, pass `--log-level debug` to `keelson dns`. The DNS server serves `/readyz` and `/metrics` at
`--metrics-address` (default 127.0.0.1:9153). The metrics are `coredns_dns_requests_total`,
`coredns_dns_responses_total`, `coredns_dns_request_duration_seconds`, `coredns_cache_*`, `coredns_forward_*`,
`keelson_dns_forward_failures_total` and `keelson_dns_services`.

To test name resolution from inside a pod, run `keelson net check POD NAME`.

## Limits

- There is no Corefile, so stub domains, rewrites and zone transfers are not supported. Configure these features on an
  upstream server.
- DNSSEC records are passed through but not validated.
- Clients must query the server over IPv4. Upstream servers can have IPv6 addresses, except link-local addresses.
- Server-side search list expansion ignores a container's `LOCALDOMAIN` variable, and any volume mounted at
  `/etc/resolv.conf`. Set search domains in the pod's `dnsConfig` instead.
- If a name ends in the pod's first search domain, the DNS server tries the other search domains even if the name is
  fully qualified. For example, `dig api.example.com.shop.svc.cluster.local` in a pod of the namespace `shop` returns a
  CNAME to `api.example.com`.
- If another DNS server on the host listens on 0.0.0.0:53, Keelson cannot serve DNS over TCP and logs a warning that
  contains `UDP only`. TCP queries go to the other server. If the other server is dnsmasq, set its option
  `bind-interfaces`.

"""#),
  ManualPage(topic: "ingress", aliases: [], chapter: "Networking", title: "Ingress", text: #"""
# Ingress

Create an Ingress to route HTTP and HTTPS requests to Services by host name and path. The built-in ingress controller is
disabled by default. It requires haproxy 2.6 or later with Lua support, as in Debian's package.

```sh
apt-get install -y haproxy       # on each node that serves Ingresses; its systemd service is not used
keelson up --ingress all         # on any control plane host; the cluster can be running
kubectl create ingress web --rule 'web.example/*=web:80'
kubectl get ingress web          # show the addresses of the ready nodes that serve the Ingress
curl -H 'Host: web.example' http://10.243.0.1     # use one of those addresses
keelson why ingress/web          # troubleshoot the Ingress
```

Nodes serve Ingresses on ports 80 and 443, over IPv4 and IPv6. A node's Service proxy (`keelson proxy`) runs haproxy
only while the node has an Ingress to serve. Both `keelson up` and `keelson init` accept `--ingress`, which enables the
ingress controller.

## TLS certificates

```sh
kubectl create secret tls web --cert tls.crt --key tls.key
kubectl create ingress web-tls --rule 'secure.example/*=web:80,tls=web'
```

The server name that the client sends (SNI) selects the certificate. A `tls` entry without `hosts` applies to all hosts
in the rules of its Ingress. If no certificate matches the server name, Keelson uses a `tls` entry without `hosts` from
an Ingress that has a rule without a host, or no rules. If there is no such entry, Keelson uses an untrusted default
certificate. For certificates from Let's Encrypt, see `keelson help acme`.

## Ingress classes and node selection

Keelson serves an Ingress only if the `spec.controller` of its IngressClass is `keelson.dev/ingress`. An Ingress selects
its class with `ingressClassName` or the annotation `kubernetes.io/ingress.class`. An Ingress that selects no class uses
the default IngressClass.

`keelson up --ingress` creates the IngressClass `keelson`, and marks it as the default if no other class exists. The
flag's value selects the nodes that serve Ingresses: `all`, or a label selector such as `edge=true`. `--ingress off`
deletes the class.

| Annotation | Object | Effect |
|---|---|---|
| `keelson.dev/node-selector: edge=true` | IngressClass | Only matching nodes serve the Ingresses and receive their private keys |
| `keelson.dev/ingress-ports: 8080,8443` | Node | Sets the node's HTTP and HTTPS ports |
| `keelson.dev/https-redirect: "true"` | Ingress | Redirects HTTP requests for this Ingress to HTTPS with status 308 |
| `keelson.dev/access-log: "true"` | IngressClass | Writes one line per request to the log of the node's Service proxy |
| `keelson.dev/proxy-protocol: 10.0.0.0/24` | IngressClass | Connections from these CIDRs must start with a PROXY protocol header (version 1 or 2), which provides the client's address |

For authentication, allow lists, rewrites, redirects, CORS and session affinity, see `keelson help ingress-annotations`.

## Reserve host names for a namespace

By default, an Ingress in any namespace can add paths to any host. To prevent that, reserve the host:

```sh
kubectl annotate namespace shop keelson.dev/hosts='shop.example,*.shop.example'
```

Other namespaces then receive no requests for these hosts, not even through a wildcard or a default backend, and cannot
provide their certificates. To share a host, list it on several namespaces. The most specific entry applies, and `*`
reserves all remaining hosts.

## Request routing

Rules for the request's exact host are tried first, then rules for a matching wildcard host, then rules without a host.
The wildcard in `*.example.com` matches exactly one DNS label. Among rules for the same host, the longest matching path
is selected, and `Exact` takes precedence over `Prefix`.

| `pathType` | `/docs` matches | `/docs` does not match |
|---|---|---|
| `Exact` | `/docs`, `/docs?page=2` | `/docs/` |
| `Prefix`, `ImplementationSpecific` | `/docs`, `/docs/`, `/docs/a` | `/docsets`, `/Docs` |

- A request that matches no rule is sent to a `defaultBackend`. If several Ingresses have a default backend, Keelson
  prefers an Ingress that lists the request's host, then an Ingress without hosts. In a tie, the oldest Ingress is used.
  Without a default backend, the response is 404.
- If the backend has no endpoints, the response is 503.
- Paths are matched and forwarded without URL decoding. A request with a `.` or `..` path segment is rejected with 400.
- If Keelson does not support a rule (for example, its Ingress has a rate limit annotation), requests for the
  rule's path receive 503. So do requests for the same path with URL encoding or repeated slashes, such as `//%61dmin`
  for `/admin`.
- Requests are distributed round-robin across the ready endpoints. If a connection fails, the next endpoint is tried.
- Keelson sets `X-Forwarded-For`, `X-Forwarded-Host`, `X-Forwarded-Port`, `X-Forwarded-Proto` and `X-Real-IP`, and
  overwrites any values that the client sent.
- Clients can use HTTP/2 and WebSocket. Requests are forwarded to endpoints over HTTP/1.1 by default. To forward them
  over HTTP/2, set the Service port's `appProtocol` to `kubernetes.io/h2c` or `grpc`.
- Connections to endpoints use TLS only with the annotation `backend-protocol`.

## Ingress and network policies

The source IP of an Ingress request to a pod is the IP of the node that received the request. If the pod runs on that
same node, the source IP is 169.254.1.1, the pod's default gateway. A network policy must therefore allow traffic from
the nodes. For a cluster created with `keelson up`, allow the default node address ranges with
`from: [{ipBlock: {cidr: 10.243.0.0/24}}, {ipBlock: {cidr: "fd00:10:243::/64"}}]`.

If a network policy blocks traffic from the nodes to the backend pods, clients receive 503. To find that policy, run
`keelson net check NODE_ADDRESS svc/NAME` with a node's IP address and the name of the backend Service.

## Configuration reloads

Endpoint changes do not restart haproxy. When you delete a pod, Keelson stops the pod only after haproxy has removed its
endpoint. Changes to rules or certificates start a new haproxy process, which takes over the listening sockets.

After a new haproxy process takes over (a reload), the old process continues to serve its WebSocket connections. It
accepts one more request on each keep-alive connection, passes that request to the new haproxy process, and then closes
the connection. The haproxy processes keep running even if `keelson proxy` or the store (Keelson's equivalent of etcd)
is unavailable.

## Troubleshoot an Ingress

| Event | Cause | Effect |
|---|---|---|
| `NotServed` | No class or node matches; haproxy is not installed; or a port is in use | The node's address is omitted from the Ingress status, and the node keeps retrying |
| `NotServed` | An access restriction is invalid or unsupported | All rules of the Ingress return 503 |
| `HostReserved` | Another namespace has reserved the host | The rule is ignored |
| `BadBackend` | The Service or port is missing, or the backend is unsupported (`ExternalName`, `resource` or `appProtocol: https`) | The rule returns 503 |
| `BadCertificate` | The Secret is missing or invalid, or its key or signature is too weak | Keelson ignores the certificate of that `tls` entry |
| `Conflict` | An older Ingress has the same host and path, or a certificate for the same host | The older Ingress takes precedence |
| `BadPath` | The path looks like a regular expression or wildcard | The path is matched literally |
| `BadPath` | The path is longer than 1,024 bytes | The path is ignored |
| `IgnoredAnnotation` | The annotation belongs to another controller or has an invalid value | The annotation is ignored |

The haproxy configuration files and the admin socket, `admin.sock`, are in `/run/keelson-ingress-*`. `keelson down` and
`keelson proxy --cleanup` stop haproxy.

## Limits

- Keelson does not check the host names or expiration dates of certificates.
- If a pod's `hostPort` and haproxy use the same port on a node, traffic to that port goes to the pod, not to haproxy.
- The default idle timeout is 75 s between requests, 5 minutes during a request, and one hour for a WebSocket connection.
- If more than 64 old haproxy processes still have open connections after reloads, the oldest is killed.
- Before you downgrade to a release without Ingress support, run `keelson up --ingress off`.

"""#),
  ManualPage(topic: "ingress-annotations", aliases: [], chapter: "Networking", title: "Ingress annotations", text: #"""
# Ingress annotations

Keelson implements the common annotations of ingress-nginx. All names on this page have the prefix
`nginx.ingress.kubernetes.io/`. This example protects the Ingress `web` with a password:

```sh
htpasswd -c auth ada
kubectl create secret generic users --from-file auth
kubectl annotate ingress web nginx.ingress.kubernetes.io/auth-type=basic nginx.ingress.kubernetes.io/auth-secret=users
```

## Restrict access

If one of these annotations is invalid, or its Secret is missing, the Ingress returns 503 and gets a `NotServed` event.
A Secret must be in the namespace of the Ingress.

| Annotation | Effect |
|---|---|
| `auth-type: basic`, `auth-secret`, `auth-realm` | Requires a password from the htpasswd file in the Secret's key `auth`. With `auth-secret-type: auth-map`, each key is a user. |
| `auth-url`, `auth-method` | Sends the request's headers to this URL first. 2xx allows the request, and 401 or 403 denies it. Any other result returns 500. |
| `auth-signin`, `auth-signin-redirect-param` | Redirects to this URL instead of returning 401 |
| `auth-response-headers` | Copies these headers from the authentication response to the request, and removes the client's own values |
| `allowlist-source-range`, `whitelist-source-range`, `denylist-source-range` | Allows or denies clients by CIDR; a denied client gets 403 |
| `backend-protocol` | `HTTP`, `HTTPS`, `GRPC` or `GRPCS` |
| `proxy-ssl-verify`, `proxy-ssl-secret`, `proxy-ssl-name` | Verifies the backend's certificate with the Secret's `ca.crt`. As in ingress-nginx, it is not verified by default. |

`auth-url` can name a Service, as in `http://auth.shop.svc.cluster.local/check`, or an external IPv4 host. The
certificate of an external host is verified. Loopback and link-local addresses are refused.

## Change requests and responses

An invalid value of these annotations is ignored, and reported in an event.

| Annotation | Effect |
|---|---|
| `use-regex` | Paths are case-insensitive regular expressions in RE2 syntax |
| `rewrite-target` | Replaces the path. With the path `/api/(.*)`, the target `/$1` forwards `/api/a` as `/a`. |
| `upstream-vhost`, `x-forwarded-prefix` | Sets the `Host` or `X-Forwarded-Prefix` header |
| `force-ssl-redirect`, or `ssl-redirect` with `tls` | Redirects HTTP to HTTPS |
| `permanent-redirect`, `temporal-redirect`, each with `-code` | Redirects to a URL |
| `app-root`, `from-to-www-redirect` | Redirects `/` to a path, or between a host and its `www.` name |
| `proxy-body-size` | Rejects a larger body with 413, or with 400 if the body has no `Content-Length` |
| `proxy-connect-timeout`, `proxy-read-timeout`, `proxy-send-timeout` | Timeouts in seconds. The longer of the last two applies in both directions. |
| `enable-cors` | Handles CORS, with `cors-allow-origin`, `-methods`, `-headers`, `-credentials`, `cors-expose-headers` and `cors-max-age` |
| `affinity: cookie` | Keeps a client on one endpoint, with `session-cookie-name`, `-path`, `-domain`, `-max-age`, `-expires`, `-samesite` and `-secure` |
| `enable-access-log` | Turns the access log on or off for this Ingress |

URLs can contain `$scheme`, `$host`, `$http_host`, `$uri`, `$is_args`, `$args`, `$request_uri`, `$escaped_request_uri`
and `$request_method`.

Unlike ingress-nginx, Keelson has no default body size limit, and redirects to HTTPS only if an annotation requests it.

## Other annotations

Keelson also recognizes the annotations of F5 NGINX, Traefik, HAProxy, Kong, APISIX, Contour, Pomerium, Higress,
Skipper, Cilium, Voyager, BunkerWeb, ngrok and cloud load balancers.

| Annotation that is not listed above | Effect |
|---|---|
| Access restrictions: authentication, client certificates, allow and deny lists, rate limits, firewalls, TLS options, snippets, middlewares, plugins | **The Ingress is not served.** It gets no address, and its paths return 503 |
| `canary: "true"` | The Ingress is not served, and the main Ingress receives all requests |
| `allow-http: "false"`, and equivalents of `ssl-redirect` | HTTP is redirected to HTTPS |
| Any other annotation | Ignored, and reported in an event |

A restriction that Keelson cannot enforce is reported in a kubectl warning, in an event and by `keelson why`. If a
backend Service has such an annotation, rules that use the Service return 503.

Annotation values are data for a fixed routing script. They never become haproxy directives, so snippets are not
supported.

"""#),
  ManualPage(topic: "gateway-api", aliases: [], chapter: "Networking", title: "Gateway API", text: #"""
# Gateway API

The `gateway` add-on installs the Gateway API resources and the GatewayClass `keelson`. Gateways are served by the same
haproxy as Ingresses (`keelson help ingress`), on the nodes' own addresses.

```yaml
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: public}
spec:
  gatewayClassName: keelson
  listeners: [{name: http, port: 80, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web}
spec:
  parentRefs: [{name: public}]
  hostnames: [web.example]
  rules:
  - backendRefs: [{name: web, port: 80}]
```

Save this as `gateway.yaml`, and run:

```sh
apt-get install -y haproxy       # on each node
keelson addon enable gateway
kubectl apply -f gateway.yaml
kubectl get gateway public       # show an address
curl -H 'Host: web.example' http://10.243.0.1
kubectl describe httproute web   # the conditions explain a route that is not served
```

## Supported features

| Resource | Features |
|---|---|
| Gateway | `HTTP` and `HTTPS` listeners with `hostname`, one certificate each, and `allowedRoutes` |
| HTTPRoute matches | Path, headers, query parameters and method |
| HTTPRoute filters | `RequestHeaderModifier`, `ResponseHeaderModifier`, `RequestRedirect` and `URLRewrite` |
| GRPCRoute | Service, method and header matches; header modifiers |
| Backends | Services, with weights. The share of an invalid backend gets 500. |
| ReferenceGrant | Services and certificates in other namespaces |

The listener ports 80 and 443 stand for the node's Ingress ports, which `keelson.dev/ingress-ports` can change. A
GatewayClass accepts the same `keelson.dev/` annotations as an IngressClass, and reserved host names apply to routes too.
For automatic certificates, see `keelson help acme`.

A Gateway opens ports on the nodes, so the `edit` role can change routes but not Gateways.

## Limits

- TCPRoute, TLSRoute, UDPRoute and BackendTLSPolicy are not installed.
- A Gateway with `spec.addresses` or `spec.tls` is not accepted.
- The filters `RequestMirror`, `CORS` and `ExtensionRef`, and filters on a single backend, are not supported. The route's
  conditions report them, and the rule forwards no requests.
- All Gateways share the nodes' addresses, so Gateways on the same port need different host names.

"""#),
  ManualPage(topic: "acme", aliases: [], chapter: "Networking", title: "Automatic certificates with ACME", text: #"""
# Automatic certificates with ACME

The `acme` add-on gets TLS certificates for Ingresses and Gateways from Let's Encrypt or another ACME server, and renews
them. Enabling it accepts that server's terms of service.

```sh
keelson addon enable acme --set email=ops@example.com
kubectl create ingress shop --rule 'shop.example.com/*=web:80,tls=shop' --annotation kubernetes.io/tls-acme=true
kubectl describe ingress shop    # the events show the result
```

Each host name must resolve to nodes that serve the Ingress, and the ACME server must be able to reach their port 80.
The nodes answer its HTTP-01 challenge even if the Ingress requires a password or redirects to HTTPS.

On a Gateway, the same annotation fills the Secret of each `HTTPS` listener that has a `hostname`. The Gateway also needs
an `HTTP` listener on port 80.

| Setting | Description | Default |
|---|---|---|
| `server` | URL of the ACME directory | Let's Encrypt |
| `email` | Contact address of the account | `none` |
| `ca-file` | Absolute path of the CA certificates that verify a private ACME server | `none` |

## Renewal

A certificate is renewed after two thirds of its lifetime, or when you add a host. The nodes load it without closing
connections. After a failure, the old certificate stays in use, and the add-on retries after 15 seconds. The delay grows
to one hour.

The add-on marks its Secrets with the annotation `keelson.dev/acme-server`, and never overwrites any other Secret.

## Limits

- Wildcard certificates, the DNS-01 challenge and external account binding are not supported.
- The add-on can read and write the Secrets of all namespaces.

"""#),
  ManualPage(topic: "load-balancers", aliases: ["cloud-balancers"], chapter: "Networking", title: "Load balancers", text: #"""
# Load balancers

Create a Service of type `LoadBalancer` to give an application its own external IP address. On bare metal or a LAN, Keelson
allocates the IP from an address pool that you configure. In a cloud, Keelson runs a program that you write, called the
provider, to manage cloud load balancers.

```sh
keelson up --nodes 3 --load-balancer-pool 10.243.0.200-10.243.0.250
kubectl create deployment web --image=nginx
kubectl expose deployment web --port 80 --type LoadBalancer
kubectl get service web          # show the EXTERNAL-IP
kubectl describe service web     # show which node announces the IP
keelson why service/web          # troubleshoot an IP that stays <pending>
```

Each IP from the address pool is announced by one node at a time, using ARP or IPv6 neighbor discovery. Most cloud
networks ignore these announcements. For cloud nodes, see "Cloud load balancers".

## Use the nodes' own addresses

If you have no spare addresses, run `keelson up --load-balancer-pool nodes`. Like ServiceLB in k3s, this serves each
LoadBalancer Service on the addresses of all ready nodes.

Each port can belong to only one Service. A Service stays pending with the reason `PortInUse` if an older Service, SSH,
the ingress controller or another Keelson component uses one of its ports. The Service takes over the port of any other
program on the nodes.

## Configure the address pool

`--load-balancer-pool` accepts a comma-separated list of CIDRs, ranges and single addresses, in IPv4 or IPv6. An example is
`192.0.2.16/28,2001:db8::100/120`. Choose addresses on a subnet that the nodes are connected to, outside of any DHCP
range. For a single-host cluster, choose addresses on the host's LAN to make Services reachable from that LAN.

The controller manager allocates the IPs. `keelson up` saves `--load-balancer-pool` for later runs. Hosts that join the
cluster use the pool that you passed to `keelson init`. To change the pool, run `keelson up --load-balancer-pool` on
each control plane host. A Service keeps its IP even if you remove that IP from the pool.

Node IPs are never allocated. IPs that end in `.0` or `.255` are allocated only if a Service requests them.

| Service field | Effect |
|---|---|
| `ipFamilies` | One IP is allocated per family; `PreferDualStack` uses only the families that the pool has |
| `loadBalancerIP` | Requests this IP from the pool; the Service gets the IP as soon as it is free |
| `loadBalancerClass` | `keelson.dev/local` selects the address pool; `keelson.dev/cloud` selects the provider; Keelson ignores Services of other classes |
| `loadBalancerSourceRanges` | Only these clients can connect to the IP; node ports remain open to all clients |
| `allocateLoadBalancerNodePorts: false` | No node ports are allocated; pool IPs do not need them |
| `externalTrafficPolicy: Local` | Only a node with an endpoint announces the IP, and the client IP is preserved |
| `healthCheckNodePort` | With `externalTrafficPolicy: Local`, each node returns HTTP 200 on this port if it has a ready endpoint, and 503 otherwise |

A Service without a `loadBalancerClass` uses the provider (your program for cloud load balancers), if one is configured.
Otherwise, the Service uses the address pool. A Service that already has a pool IP or a cloud load balancer does not
switch to the other kind. If neither a pool nor a provider is configured, Keelson ignores the Service, so that another
controller can handle it.

The Service condition `LoadBalancerReady` shows which node announces the IP, or the reason why the load balancer is not
ready.

## High availability and failover

Keelson assigns an ordered list of up to three nodes to each IP, and saves the list in the store (its equivalent of
etcd). The Service proxy on the first listed node announces the IP. The other nodes are standbys. All listed nodes
exchange eight heartbeats per second. The heartbeats are multicast Ethernet frames (EtherType 0x88B5), not IP packets,
so they need no open firewall port.

To prevent a node from announcing IPs, label the node `node.kubernetes.io/exclude-from-external-load-balancers`. A
cordoned node still announces IPs.

| Situation | Result |
|---|---|
| The first listed node sends no heartbeat for 0.75 s | The next node immediately announces the IP, and then moves to the top of the list |
| The failed node recovers | The IP does not move back |
| Two nodes announce the IP and receive each other's heartbeats | The first listed node keeps the IP |
| A node receives no heartbeats from either of the other two | The node announces the IP only while it is first in the list saved in the store |
| A node receives no heartbeats and cannot reach the store for 15 s | The node stops announcing the IP, unless the list has no other nodes |
| The store or the controller managers are unavailable | IPs stay assigned, and failover among the three nodes still works |

## Cloud load balancers

Write a provider program that creates, updates and deletes load balancers, usually by calling the cloud's CLI. Install
the program at the same path on every control plane host.

```sh
keelson init --overlay vxlan --load-balancer-provider /usr/local/bin/balancer
```

The elected controller manager runs your provider program for each `LoadBalancer` Service whose `loadBalancerClass` is
unset or `keelson.dev/cloud`. A Service with no class that already has a pool IP keeps that IP instead.

| Invocation | Required behavior | Standard output |
|---|---|---|
| `PROGRAM ensure NAME` | Create the load balancer if it does not exist, and update it to match the input | `{"ingress": [{"ip": "198.51.100.7"}]}` |
| `PROGRAM delete NAME` | Delete the load balancer; succeed if it does not exist | None |

The provider's `NAME` argument is `keelson-` followed by the UID of the Service. An `ingress` entry in the provider's
output can have a `hostname` instead of an `ip`. By default, connections from pods to the `ip` go directly to the
Service's endpoints. To send them through the load balancer, add `"ipMode": "Proxy"` to the entry.

When called with `ensure`, the provider receives the following JSON on standard input. The JSON also contains
`loadBalancerIP`, `loadBalancerSourceRanges` and `healthCheckNodePort` if the Service sets them.

```json
{"service": "default/web", "annotations": {}, "ipFamilies": ["IPv4"],
 "ports": [{"protocol": "TCP", "port": 80, "targetPort": 80, "nodePort": 31080}],
 "sessionAffinity": "None", "externalTrafficPolicy": "Cluster",
 "nodes": [{"name": "n1", "providerID": "", "addresses": ["10.0.0.1"]}]}
```

Configure the load balancer to forward each `port` in the provider's JSON input to the corresponding `nodePort` on the
nodes. Add health checks, because the input's `nodes` list includes nodes that are not ready. The list omits only nodes
with the label `node.kubernetes.io/exclude-from-external-load-balancers`. Treat the annotations as untrusted input,
because any user who can edit the Service can set them.

### Retries and timeouts

- Keelson runs your load balancer provider program again whenever the JSON that it passes to the program changes. Calls
  for the same load balancer never overlap. Keelson does not detect changes that you make directly in the cloud.
- A call fails if your provider program exits with a nonzero code. The last line of the program's standard error appears
  in an Event and in the output of `keelson why` for the Service.
- Keelson retries a failed call to your provider program with a backoff from 1 s to 5 minutes. If the load balancer has
  no address yet, the program should exit with a nonzero code so that Keelson retries.
- Your provider program is killed after the controller manager's `--load-balancer-timeout` (default 60s), or when that
  controller manager exits.

### Crash recovery and cleanup

Before the controller manager calls your provider program, it records the call in the store. If a newly elected
controller manager finds an unfinished call, it waits for that call's timeout. It then runs the provider with the
current desired state.

A controller manager crash can leave a duplicate or orphaned cloud load balancer in only two cases. In the first, your
provider program times out, but the cloud completes the requested operation later. In the second, the controller manager
hangs for longer than `--load-balancer-timeout`, so your provider program keeps running past its timeout.

The finalizer `keelson.dev/load-balancer` delays the deletion of a Service until its load balancer is deleted. Keelson
deletes the load balancer even if you remove the finalizer. Delete all Services that have cloud load balancers before
you remove the provider or the cluster.

## Limits

These limits apply to IPs from the address pool that are announced on layer 2.

- All traffic for one IP enters the cluster through one node. A failover to another node breaks existing connections. A
  failover also occurs if a restart of the Service proxy interrupts the node's heartbeats for 0.75 s.
- A pool IP is not assigned to a network interface, so it does not answer `ping`, and services on the host, such as SSH,
  are not reachable at that IP. Test the IP with `arping`.
- Two Services cannot share an IP. Keelson does not check whether a machine outside the cluster already uses the IP.
- If an IP has only one standby node, and the active and standby nodes can reach the store but not each other, both
  announce the IP.
- If the node that announces an IP and one of that IP's two standby nodes fail at the same time, failover takes up to
  10 s.
- MetalLB annotations are ignored. To request a specific IP, set the Service's `spec.loadBalancerIP`.
- When `keelson up` runs several nodes on one host, the first node uses the host's network namespace. That node's
  Service proxy handles all traffic to pool IPs that passes through the host or the host's Linux bridge. With
  `externalTrafficPolicy: Local`, other machines can therefore connect only if the first node has an endpoint.
- An IP outside the nodes' subnets is not announced on layer 2. Advertise it with BGP (`keelson help bgp`), or route it to a node.

"""#),
  ManualPage(topic: "bgp", aliases: [], chapter: "Networking", title: "BGP", text: #"""
# BGP

With BGP, each node advertises its pod range and the IPs of LoadBalancer Services to your routers. Machines outside the
cluster can then reach those addresses, and nodes in different subnets need no overlay. Keelson configures and runs
BIRD 2, so install the package `bird2` on every node.

```sh
apt-get install -y bird2
keelson init --bgp-as 64512 --bgp-peer 192.0.2.1=65000 --load-balancer-pool 203.0.113.0/24
keelson status                      # reports each BGP session that is not established
```

Configure the router to accept a session from each node's IP. For example, if the router also runs BIRD:

```text
protocol bgp nodes {
  local as 65000;
  neighbor range 192.0.2.0/24 as 64512;
  ipv4 { import all; export none; };
}
```

| Flag of `up`, `init` and `proxy` | Default | Description |
|---|---|---|
| `--bgp-peer IP=AS` | none | A router and its autonomous system (AS) number. Repeat the flag for up to 64 routers. An empty value disables BGP. |
| `--bgp-as NUMBER` | 64512 | The AS number of the nodes |

A host that joins inherits both flags from the control plane host. To change them, run `keelson up` with the new values
on each host. A session carries the routes of its own IP family, so a dual-stack cluster needs an IPv4 and an IPv6 peer.
A host that runs a Keelson release without BGP support cannot join the cluster.

## Advertised routes

| Route | Advertised by | Withdrawn when |
|---|---|---|
| A node's pod range | That node, except with `--overlay wireguard` | The Node is deleted |
| An IP from `--load-balancer-pool`, with `externalTrafficPolicy: Cluster` | Every node | The Service or the Node is deleted |
| The same, with `externalTrafficPolicy: Local` | Each node that has a ready endpoint | The node has no ready endpoint |

If the router supports equal-cost multipath (ECMP) routing, it distributes connections across the nodes. If a host fails,
the router withdraws its routes after the hold time of 30 seconds. `keelson down` withdraws them immediately. The
Service condition `LoadBalancerReady` is true while a node advertises the IP over an established session.

Cluster IPs and `externalIPs` are never advertised. Nodes accept no routes from their peers. With `--overlay none`, a node
sends packets for the pods of a node in another subnet to the router through which it reaches that node.

## The BIRD process

The Service proxy starts one BIRD process as the user `nobody`, and restarts it if it exits. BIRD keeps running while the
proxy restarts, so the sessions stay up. `keelson down` and `keelson proxy --cleanup` stop it. Keelson does not use
`/etc/bird` or the package's systemd service. To inspect the sessions on a node, run:

```sh
birdc -s /run/keelson-bgp-$(stat -Lc %i /proc/self/ns/net)/bird.ctl show protocols all
```

## Limits

- BGP passwords, communities and BFD are not supported. No other program can use TCP port 179 at the node's IP.
- The label `node.kubernetes.io/exclude-from-external-load-balancers` does not affect BGP.
- The rules that Keelson adds to a host firewall do not allow other machines to connect directly to pod IPs.
- In a cluster that `keelson up --nodes` creates on one host, only routers on the bridge `keelson0` can peer with the nodes.

"""#),
  ManualPage(topic: "wireguard", aliases: [], chapter: "Networking", title: "Encrypting pod traffic with WireGuard", text: #"""
# Encrypting pod traffic with WireGuard

Use `--overlay wireguard` if the network between your hosts is not trusted. Traffic between the pods of different nodes,
and between a pod and another node's IP, is then encrypted and authenticated.

```sh
keelson init --overlay wireguard
wg show keelson-wg                  # optional; requires the package wireguard-tools
```

Every node needs the kernel module `wireguard`, which Linux includes since version 5.6, and must accept UDP port 51871
from the other nodes. `keelson init` and `keelson join` fail if the module is missing. A host that runs a Keelson release
without WireGuard support cannot join the cluster.

## Keys

The Service proxy generates the node's private key when it creates the device `keelson-wg`. The private key is kept only
in the node's kernel. The proxy writes the public key to the store key `/network/wireguard/NODE`, which no other node can
write. With `keelson proxy --table`, put each public key in the Node annotation `keelson.dev/wireguard-public-key` instead.

The key survives a restart of the proxy, and changes after a reboot or `keelson down`. To rotate it, run
`ip link delete keelson-wg`. The node's pod traffic is interrupted until the proxy recreates the device, within 10 seconds.

## Traffic that cannot be encrypted is dropped

- If a node has not published a key, other nodes drop the pod traffic to it. `keelson status` names the node.
- A node drops packets for pod IPs that would leave on another device, even if you add a route for them.
- A node drops unencrypted packets from other machines that have a pod IP as their source or destination.

These rules also apply to pods that CNI plugins connect. The plugins must allocate pod IPs from the node's pod range.

## Limits

- WireGuard does not carry traffic between the hosts' own addresses, which includes pods that use `hostNetwork` and
  connections from a host to the node ports of another host. It also does not carry traffic to hosts that have no `node`
  role. Keelson's own components use TLS for these connections.
- Nodes must reach each other at their node IPs, without NAT.
- The public key of a deleted Node stays in the store, but is not used. To remove it, run
  `keelson store del /network/wireguard/NODE`.

"""#),
  ManualPage(topic: "network-policies", aliases: [], chapter: "Networking", title: "Network policies", text: #"""
# Network policies

Create a NetworkPolicy to restrict the incoming and outgoing connections of pods. This policy allows only the `web` pods to
connect to the `db` pods, and only on port 5432:

```yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db}
spec:
  podSelector: {matchLabels: {app: db}}
  ingress:
  - from: [{podSelector: {matchLabels: {app: web}}}]
    ports: [{port: 5432}]
```

```sh
kubectl apply -f policy.yaml
keelson why netpol/db                 # show how many pods the policy isolates, or why it has no effect
keelson net check client db:5432      # show which policy allows or denies this connection
```

Policies are enforced by default, without a plugin. The node agent (Keelson's equivalent of the kubelet) applies them
with nftables. Policies work with IPv4 and IPv6, with or without VXLAN, and in both proxy modes (IPVS and nftables).
They cover connections to both pod IPs and Services.

## Allowed and denied traffic

A pod accepts and sends all traffic until a policy selects it. In the directions listed in that policy's `policyTypes`,
traffic is then dropped unless some policy allows it. Rules support `podSelector`, `namespaceSelector`, `ipBlock` with
`except`, port numbers, named ports, and port ranges with `endPort`.

- A pod's containers start only after its nftables rules are installed, so policies apply from the first packet.
- Reply packets are always allowed. Changes to policies or labels do not affect open connections.
- After a server resets a connection, the kernel tracks it for another 10 s. During that time, a new connection with the
  same addresses and ports is not checked against policies.
- A node can always connect to its own pods, so probes work. A pod can always connect to itself, and IPv6 neighbor
  discovery is always allowed.
- For connections through a Service, policy rules match the endpoint's IP and port. Specify the `targetPort` in the
  policy, not the Service port.
- If a node forwards traffic from a node port or external IP to a pod on another node, policy rules match the forwarding
  node's IP, not the client's. With `externalTrafficPolicy: Local`, rules always match the client's IP.
- An `ipBlock` matches any IP in its range, including pod IPs. An IPv4 range never matches IPv6 addresses, and vice
  versa.
- A pod with `hostNetwork` is never isolated. Policies treat the pod's traffic as traffic of its node.

## Allow DNS

A pod with an egress policy needs a rule that allows DNS queries. The standard rule for CoreDNS pods also allows queries
to Keelson's built-in DNS server, which runs on each node:

```yaml
  egress:
  - to:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
      podSelector: {matchLabels: {k8s-app: kube-dns}}
    ports: [{port: 53, protocol: UDP}, {port: 53}]
```

## Disable enforcement

To disable enforcement, for example because a CNI plugin enforces policies, pass `--policy off` to `keelson up`,
`keelson init` or `keelson agent`. The node agent then removes its nftables policy rules. Policies are still stored, but
each one gets the warning event `NotEnforced`, which lists the affected nodes. `keelson why netpol/NAME` also shows this
warning.

Even without `--policy off`, a policy gets the `NotEnforced` event in the following cases:

- A node cannot enforce policies because it runs pods as host processes (`--runtime process`).
- A node agent is too old to enforce policies.
- A node cannot enforce policies because it uses a bridge without the `br_netfilter` kernel module.

Policies on a bridge work only if bridged packets pass through netfilter. With the CNI `bridge` plugin, the node agent
therefore keeps the sysctls `bridge-nf-call-iptables` and `bridge-nf-call-ip6tables` enabled.

## Implementation

The `network-policy` controller copies policies, pod IPs, and pod and namespace labels to keys under `/network/policy/`
in the store (Keelson's equivalent of etcd). Each node agent watches these keys and maintains one nftables table per IP
family, named `keelson-policy-...`. Run `nft list ruleset` to see the tables.

Each policy becomes a few nftables chains named `np/NAMESPACE/NAME`, and pod IPs are stored in nftables sets. Only the
first packet of a connection traverses these chains. If no policy selects a node's pods, the node has no nftables table
for policies.

The nftables tables for policies remain in place while the node agent or the store is unavailable. If another program
changes or deletes a table, the node agent restores it within 10 s.

The node agent saves policies and namespace labels in `nodes/NAME/network-policies` before it applies them. After a reboot,
it enforces the saved policies if the store does not respond within 3 s. Pod IPs are not saved, because they may have
changed. Until the store responds, selectors therefore match only the node's own pods.

## Limits

- In a namespace with the label `keelson.dev/allow-pod-sharing=true`, two pods can request a direct connection to which
  policies do not apply (`keelson help containers`).
- Other nodes do not match a new pod against policy selectors until the pod's status contains its IP.
- A node that starts without the store does not know the policies that changed while the node was off. If its saved
  policies are corrupt, or if only the node agent restarted and the nftables tables still exist, the node starts only
  `hostNetwork` pods until the store responds.
- If any policy exists, every node can read the labels of all pods.
- Policy rules identify a pod by the IPs in the pod's status. With CNI plugins, a pod can therefore bypass policies to
  reach its node through an IPv6 link-local address. If the plugin connects pods to a bridge, the pod can also reach
  other pods through link-local addresses or broadcast.
- With CNI plugins, Keelson does not prevent a pod from spoofing its source IP.

"""#),
  ManualPage(topic: "cni", aliases: [], chapter: "Networking", title: "CNI plugins", text: #"""
# CNI plugins

Replace the built-in pod network with CNI plugins, for example to limit the bandwidth of pods or to connect them to a
bridge. Keelson implements version 1.1 of the CNI specification. The built-in pod network is also available as a plugin.

## Limit the bandwidth of pods

Install the package `containernetworking-plugins`, and save this configuration as `/etc/cni/net.d/10-pods.conflist`:

```json
{"cniVersion": "1.0.0", "name": "pods", "plugins": [
  {"type": "keelson", "capabilities": {"ipRanges": true, "portMappings": true},
   "clusterCIDRs": ["10.244.0.0/16"], "nonMasqueradeCIDRs": ["10.243.0.0/24"]},
  {"type": "bandwidth", "capabilities": {"bandwidth": true}}]}
```

```sh
keelson up --agent-flag cni-conf-dir=/etc/cni/net.d
kubectl run web --image=nginx --annotations kubernetes.io/egress-bandwidth=10M
```

The annotations `kubernetes.io/ingress-bandwidth` and `kubernetes.io/egress-bandwidth` specify bits per second, from `1k`
to `1P`. They are read when the pod's network is set up. If no plugin has the capability `bandwidth`, or the pod uses the
built-in pod network or the host network, the pod gets the warning event `BandwidthNotEnforced`.

## How the node agent calls plugins

The node agent uses the alphabetically first `.conflist`, `.conf` or `.json` file in `--cni-conf-dir`, and rereads it for
each new pod. CHECK and DEL use the pod's original configuration. Plugins can request the capabilities `portMappings`,
`bandwidth` and `ipRanges` (the node's pod range).

| Operation | Minimum `cniVersion` | When it runs | If it fails |
|---|---|---|---|
| ADD | any | When a pod starts | The pod's status shows the error. The agent calls DEL and retries. |
| DEL | any | When a pod is removed | The agent retries. |
| STATUS | 1.1.0 | Every 5 s, and every second while it fails | The node is `NotReady`. |
| CHECK | 0.4.0 | After the agent starts, then every 5 minutes, unless `disableCheck` is set | The pod gets the warning event `NetworkCheckFailed` and keeps running. |
| GC | 1.1.0 | At the same times as CHECK, unless `disableGC` is set | The agent logs the error. |

The node is also `NotReady` while the configuration is missing or invalid, or a plugin is not installed.
`kubectl describe node` shows the reason. A DaemonSet that uses `hostNetwork` and tolerates the taint
`node.kubernetes.io/not-ready` still starts, so it can install the configuration. For an example, see
`Fixtures/samples/network-plugin.yaml` in the repository.

- STATUS has a timeout of 5 s, and the other operations of one minute. To stop the retries of DEL, delete
  `/var/lib/keelson/nodes/NODE/pods/UID/sandbox/attachment` (the default path).
- GC releases the resources of all containers that are not pods of this host's nodes. If another runtime, such as Podman,
  uses the same network, set `disableGC`.
- For Services and routing between nodes to work, the plugins must allocate pod IPs from the node's pod range.
- Configure the MTU and masquerading in the plugins. With the plugin option `ipMasq`, pods on other nodes see the node's
  IP instead of the sending pod's IP.
- If the plugins set up routing between nodes, start the proxy with `--pod-routes=false`.

## The keelson plugin

The plugin `keelson` creates the same interfaces, routes and nftables rules as the built-in pod network. It supports
`cniVersion` 0.3.0 to 1.1.0. The node agent needs no installed copy. For another runtime, link the `keelson` program into
that runtime's plugin directory, such as `/opt/cni/bin`. The plugin requires the `nft` program, but no running cluster.

| Field | Default | Description |
|---|---|---|
| `podCIDRs` | the capability `ipRanges` | The node's IPv4 pod range and, optionally, its IPv6 range |
| `clusterCIDRs` | `podCIDRs` | The pod ranges of the whole cluster; traffic to them is not masqueraded |
| `nonMasqueradeCIDRs` | none | Other destinations that are not masqueraded, such as the nodes |
| `serviceCIDRs` | 10.96.0.0/16 | The Service ranges; host ports are not open on these addresses |
| `overlay` | `none` | The value of the proxy's `--overlay` flag; other values than `none` require `mtu` |
| `mtu` | the MTU of the outbound route | The MTU of pods |
| `dataDir` | /run/cni/keelson | The directory for the plugin's state |
| `mode` | `routed` | `routed` or `arp-suppression`, which uses only `dataDir` |

## Connect pods to a bridge

With this configuration, the pods of a node share one layer 2 network. Run `modprobe br_netfilter` first, because
Services and network policies require it. The node agent enables the sysctl `bridge-nf-call-iptables`.

```json
{"cniVersion": "1.0.0", "name": "pods", "plugins": [
  {"type": "bridge", "isGateway": true, "hairpinMode": true, "capabilities": {"ipRanges": true},
   "ipam": {"type": "host-local", "routes": [{"dst": "0.0.0.0/0"}]}},
  {"type": "keelson", "mode": "arp-suppression"}]}
```

For pods to reach addresses outside the cluster, add a masquerading rule or the option `ipMasq` (see its effect above).
For host ports, add the plugin `portmap`.

A bridge sends every ARP request to every pod. With `arp-suppression`, a pod receives only the requests for its own IP,
and the gratuitous ARP requests of other pods on the bridge.

## Limits

- All plugin settings must be in one configuration file.
- After `nft flush ruleset`, the `keelson` plugin restores its rules only when the next pod is added, and does not
  restore host ports. CHECK reports the missing tables.
- With `arp-suppression`, other pods cannot resolve an additional IP that a pod assigns to itself. Other broadcasts and
  IPv6 neighbor discovery are not filtered, and the kernel still copies each request before the rule drops it.

"""#),
  ManualPage(topic: "dual-stack", aliases: [], chapter: "Networking", title: "IPv4/IPv6 dual-stack", text: #"""
# IPv4/IPv6 dual-stack

Dual-stack networking gives every node and pod an IPv4 and an IPv6 address. Each Service selects its own IP
families. Routes, VXLAN, node ports and host ports support both families. IPv4 is always the cluster's primary family.

```sh
keelson up --dual-stack       # keelson init has the same flag
kubectl create deployment web --image=nginx
kubectl expose deployment web --port 80
kubectl patch service web -p '{"spec": {"ipFamilyPolicy": "RequireDualStack"}}'
kubectl get service web -o jsonpath='{.spec.clusterIPs}'
```

## IPv6 address ranges

| Used for | Default range | How to change it | Shown in |
|---|---|---|---|
| Pods | fd00:10:244::/56, with a /64 per node | `--cluster-cidr IPV4,IPV6` | Pod `status.podIPs`, Node `spec.podCIDRs` |
| Services | fd00:10:96::/112 | See "Manual configuration" below | `spec.clusterIPs`, `kubectl get servicecidr,ipaddress` |
| Nodes created by `keelson up` | fd00:10:243::/64 | `--node-cidr IPV4,IPV6` | Node `InternalIP`, Pod `status.hostIPs` |

A host that runs `keelson init` or `keelson join` must have its own IPv6 address. In every pod, the default IPv6 gateway
is fe80::1. IPv6 traffic from pods to destinations outside the cluster is masqueraded with the host's IPv6 address. The
downward API provides `status.podIPs` and `status.hostIPs` as comma-separated lists.

## IP families of a Service

| Service `spec` | IP families |
|---|---|
| No IP family fields | IPv4 |
| `ipFamilies: [IPv6]`, or an IPv6 `clusterIP` | IPv6 |
| `ipFamilyPolicy: PreferDualStack` | Both; if the cluster has no IPv6, only IPv4 |
| `ipFamilyPolicy: RequireDualStack` | Both; the Service is rejected if the cluster has no IPv6 |
| `PreferDualStack` or `RequireDualStack` with `ipFamilies: [IPv6, IPv4]` | Both, with IPv6 as the primary family |
| `clusterIP: None` without a selector | Both, even in an IPv4-only cluster |

The primary cluster IP never changes. If you make an existing Service dual-stack, it gets a secondary cluster IP.
Setting `SingleStack` releases that IP.

- Each family has its own EndpointSlices and its own A or AAAA records. See `keelson help dns`.
- `clusterIP`, the Endpoints object and environment variables such as `WEB_SERVICE_HOST` use the primary family.
- Traffic is not translated between IPv4 and IPv6. A server that listens on 0.0.0.0 refuses IPv6 clients, so bind the
  server to `::`.

## Add IPv6 to an existing cluster

Run `keelson down`, then `keelson up --dual-stack`. Pods restart with both addresses. Existing Services, including
`PreferDualStack` Services, stay IPv4-only until you edit their `ipFamilyPolicy` or `ipFamilies`. A Node's
`spec.podCIDRs` is immutable, so Keelson records the node's IPv4 and IPv6 pod CIDRs in the Node annotation
`keelson.dev/pod-cidr`.

## Manual configuration

If you start the components yourself, set these flags in the form `IPV4,IPV6`:

| Command | Flags |
|---|---|
| `keelson controller-manager` | `--service-cidr`; the IPv4 range must be 10.96.0.0/16 |
| `keelson agent` | `--address`, `--pod-cidr`, `--cluster-cidr`, `--service-cidr` |
| `keelson proxy`, `keelson dns` | `--node-ip`, `--cluster-cidr`, `--service-cidr` |

The controller manager writes the IPv6 range from its `--service-cidr` flag to the ServiceCIDR object `kubernetes`. API
servers and `keelson apply` read the range from that object. Changing the flag later does not update the object. To
change the range:

1. Remove the IPv6 addresses from all Services.
2. Restart `keelson controller-manager`, `keelson agent`, `keelson proxy` and `keelson dns` with the new range in
   `--service-cidr`.
3. Run `kubectl delete servicecidr kubernetes`.

## Limits

- IPv6-only and IPv6-primary clusters are not supported.
- Once dual-stack is enabled, you cannot disable it: `keelson up --dual-stack=false` fails. With `keelson init`, you can
  enable dual-stack only when you create the cluster.
- Probes, VXLAN tunnels between nodes, the API server's `proxy` subresource, and the `kubernetes` and `kube-dns`
  Services always use IPv4.
- Host ports are not reachable on ::1.
- Keelson enables IPv6 forwarding and never disables it. If a host interface accepts router advertisements, Keelson sets
  `accept_ra=2` so that the interface still accepts them with forwarding enabled.

"""#),
  ManualPage(topic: "firewalls", aliases: ["firewall", "firewalld", "iptables", "ufw"], chapter: "Networking", title: "Host firewalls", text: #"""
# Host firewalls

Keelson works on hosts that run Docker, ufw or firewalld. `keelson up`, `keelson init` and `keelson join` add rules for
the cluster's traffic to the host's firewall, and print what they allowed. `keelson down` and `keelson reset` remove the
rules.

```sh
keelson doctor                      # show the allowed traffic, and test the pod network
iptables -S KEELSON-FORWARD         # with Docker or ufw
nft list chain inet firewalld KEELSON-FORWARD
keelson up --firewall-rules off     # remove the rules, and manage the firewall yourself
```

## Allowed traffic

| From | To | Chain |
|---|---|---|
| Pods | Other pods, and addresses outside the host | `KEELSON-FORWARD` |
| The cluster's other hosts | Pods | `KEELSON-FORWARD` |
| Any address | NodePort and LoadBalancer Services, and the `hostPort` of a pod | `KEELSON-FORWARD`; with IPVS also `KEELSON-SERVICES` |
| Pods | Cluster IPs, cluster DNS, the API server, TCP port 10250, and the ports of enabled add-ons | `KEELSON-INPUT` |
| The cluster's other hosts | The cluster's ports (`keelson help hosts`) | `KEELSON-INPUT` |
| BGP peers (`--bgp-peer`) | TCP port 179 | `KEELSON-INPUT` |
| Any address, while a join token is valid | TCP port 6444 of control plane hosts | `KEELSON-INPUT` |
| This host | Pods, cluster IPs, and the cluster's ports on other hosts | `KEELSON-OUTPUT` |

**NodePort and LoadBalancer Services and host ports are reachable through the firewall**, as with kube-proxy. To
restrict the clients of a LoadBalancer Service, set `loadBalancerSourceRanges`. NetworkPolicies still apply to traffic
that Keelson's firewall rules allow.

Keelson opens the firewall only for the traffic in the table above. Other blocked ports stay closed, both to other
machines and to pods. Open the following ports yourself if you need them, for example with `ufw allow 6443/tcp` or
`firewall-cmd --permanent --add-port=6443/tcp`:

- Open TCP port 6443 to use kubectl from a machine outside the cluster.
- Open TCP ports 80 and 443 to serve Ingresses.
- To reach a pod that uses `hostNetwork`, or the `healthCheckNodePort` of a Service, open the corresponding port.

Keelson's rules allow traffic from a host while that host belongs to the cluster. TCP port 6444 is open to any address
while a join token is valid. To close it earlier, delete the tokens with `keelson token delete`.

## How the rules are added

| Firewall | Location of the rules | Precedence |
|---|---|---|
| Docker, ufw and other users of iptables or iptables-legacy | The `filter` table, in each built-in chain that drops packets by default | Rules in `DOCKER-USER`, rules from `ufw deny` and `ufw route deny`, and your other rules apply first. Only `KEELSON-SERVICES` precedes ufw's rules. |
| firewalld | The nftables table `inet firewalld` | Keelson's rules apply before zones and policies. |

Packets for node ports and host ports are forwarded after their destination has been translated, so `ufw deny PORT` does
not block them. To block a client, use a rule such as `ufw route deny proto tcp from 192.0.2.9`.

Keelson changes no configuration file, and adds nothing on a host without a firewall. If a firewall is reloaded or is
enabled later, the cluster supervisor adds the rules again within about one second, or within 10 seconds with
iptables-legacy. Until then, new connections can fail. `logs/supervise.log` records each update.

## Manage the firewall yourself

If you pass `--firewall-rules off` to `keelson up`, `init` or `join`, Keelson adds no rules. Each host saves this flag,
and a host that joins inherits it from the control plane host. You must then allow the traffic in the table above. Do
the same if your firewall is an nftables ruleset of your own, such as `/etc/nftables.conf`, because Keelson does not
change such rulesets. The following nftables rules are enough for a single-host cluster with the default address ranges:

```text
# in the forward chain
iifname { "vethkp*", "keelson0" } accept
ct state established,related accept
ct status dnat accept
# in the input chain
ct state established,related accept
iifname { "vethkp*", "keelson0" } ip daddr 10.96.0.0/16 accept
iifname { "vethkp*", "keelson0" } tcp dport { 6443, 10250 } accept
iifname "keelson0" ip saddr 10.243.0.0/24 accept
```

## Pod network check

Before `keelson up`, `keelson init` and `keelson join` report success, they create two temporary network namespaces that
are connected like pods. These test pods need no image. Each one connects to the other, to the cluster DNS server, and
to the Service `kubernetes`. If a connection fails for 20 seconds, the command fails and names the connection. The
cluster keeps running. Fix the cause, and then run `keelson up` to repeat the check.

## Limits

- firewalld 2.2 and later can prevent other programs from changing its table. Keelson then prints a warning. Set
  `NftablesTableOwner=no` in `/etc/firewalld/firewalld.conf`, and restart firewalld.
- If a Service's endpoint is a port on the host itself, clients can reach that port through the Service, even if the
  firewall blocks the port.
- Before you run `keelson join` on a host, its firewall must allow outgoing connections to TCP port 6444 of the control
  plane host.
- In a cluster with `--overlay none`, Keelson's rules use the source address to allow traffic from pods on other hosts.
  For IPv6, the rules also allow any address in the hosts' subnet to reach pods.
- The pod network check of `keelson up`, `init` and `join` does not test connections to pods on other hosts. It is
  skipped if you use CNI plugins. In both cases, test connections with `keelson net check`.
- Components that you start manually (`keelson help manual-setup`) add no firewall rules.

"""#),
  ManualPage(topic: "net", aliases: ["net-check"], chapter: "Networking", title: "Troubleshoot network connectivity", text: #"""
# Troubleshoot network connectivity

Run `keelson net check SOURCE DESTINATION[:PORT]` to diagnose a failing connection. The command checks DNS, the Service,
network policies, kernel rules, routes and the listening process, and then opens a test connection.

```text
$ keelson net check client web
ENDS at policy: pod/default/web is isolated by wall, and no ingress rule allows TCP port 8080 from pod/default/client

ok  name     web resolves to 10.96.3.7
ok  service  10.96.3.7:80/TCP is svc/default/web, which n2 forwards to 10.244.2.2:8080
```

The first line of the output is the result. `OPEN` means that no problem was found. `ENDS at STAGE` names the stage that
failed. In this example, the NetworkPolicy `wall` blocks the connection. The remaining lines list the stages that
passed. The exit code is 0 only for `OPEN`.

| Argument or flag | Description |
|---|---|
| `SOURCE` | `POD`, `pod/NAMESPACE/POD`, the IP of a pod, node or other host, or `outside` for a client outside the cluster |
| `DESTINATION` | A DNS name that the source pod resolves, an IP, `svc/[NAMESPACE/]NAME` or `pod/[NAMESPACE/]NAME` |
| `:PORT` | Defaults to the first port of the Service or pod; for IPv6, write `[fd00::1]:80` |
| `-n` | The namespace |
| `--protocol` | TCP (default), UDP or SCTP |
| `--family` | IPv4 or IPv6. Default, in order of precedence: the family of an IP argument, the Service's primary family, IPv4 |

If the `SOURCE` of `keelson net check` is outside the cluster, the destination `svc/NAME` means the Service's external
IP. If the Service has no external IP, the command checks the Service's node port on the first node in
`kubectl get nodes`.

## Stages

| Stage | Checks | Example problems |
|---|---|---|
| `pod` | The Pod objects | A pod is not running (`keelson why` output is included) |
| `name` | The pod's `hosts` and `resolv.conf` files, and a DNS query from the pod | A typo, the wrong namespace, a DNS server that is not responding |
| `service` | The Service and its EndpointSlices | The wrong port, no ready endpoint, a `Local` traffic policy, source ranges |
| `policy` | The network policies of the source and of every endpoint | A policy blocks the connection or the DNS query |
| `rule` | The node's nftables maps or IPVS table | An endpoint is missing from the kernel's rules |
| `route` | The routes of both pods and their nodes, in both directions | A route is missing, IP forwarding is disabled |
| `process` | The listening sockets of the destination pod | The wrong `targetPort`, a server that listens only on 127.0.0.1 |
| `packets` | A TCP connection to each endpoint, and then to the Service | A firewall blocks the connection |

The node agent (Keelson's kubelet) runs the checks for `keelson net check`, so container images need no debugging tools.
Test connections are closed without sending data.

## Limits

- Run `keelson net check` on a control plane host. The command reads the store (Keelson's equivalent of etcd). It also
  queries node agents, using the API server's client certificate. On a host outside the control plane, pass
  `--endpoints`, `--cacert`, `--cert` and `--key` for the store. For the node agents, also pass
  `--kubelet-certificate-authority`, `--kubelet-client-certificate` and `--kubelet-client-key`.
- `keelson net check` sends no test packets for UDP, SCTP or clients outside the cluster. In these cases, it cannot
  detect a blocking firewall. It also cannot detect that no node answers ARP or neighbor discovery requests for a load
  balancer IP.
- Only the first ten endpoints of a Service and the first IP of a DNS name are tested.
- `keelson net check` does not trace a connection through an Ingress or a `hostPort` to the pod.

"""#),
  ManualPage(topic: "security", aliases: ["security-model"], chapter: "Security", title: "Security model", text: #"""
# Security model

This page describes which components Keelson trusts, which ports it opens, and what an attacker gains from each
credential. Before you give other people access to a cluster, check these settings:

```sh
keelson certs                                                     # certificates and their expiry dates
kubectl get namespaces -L pod-security.kubernetes.io/enforce      # an empty column allows privileged pods
kubectl get clusterrolebindings -o wide                           # users and groups with cluster-wide permissions
```

This security model applies to clusters created with `keelson up` or `keelson init`. Processes that you start manually
use only the TLS and authentication settings that you pass as flags.

## Defaults that you should review

| Default | How to change it |
|---|---|
| Anyone who can create a pod can become root on a node | Set a Pod Security level on each namespace: `keelson help pod-security` |
| Pods with the image `none` run on the host without a container. They run as the same user as the node agent (Keelson's kubelet) | `keelson up --agent-flag host-processes=off` |
| If you are not root or runc is missing, `keelson up` runs all pods on the host without containers | Install runc, run as root, and pass `--runtime containers` |
| Containers have no seccomp profile | Set `seccompProfile`: `keelson help containers` |
| Every pod can connect to every other pod | Create NetworkPolicies: `keelson help network-policies` |
| The store's files, including Secrets, are not encrypted | `keelson help encryption` |
| An Ingress in any namespace can add paths to any host name | Reserve host names: `keelson help ingress` |
| There is no audit log | `keelson help audit` |
| Anonymous clients can read the API server's version and health endpoints | Edit the ClusterRoleBinding `system:public-info-viewer`, and set its annotation `rbac.authorization.kubernetes.io/autoupdate` to `false` |

## What is trusted

- **The store (Keelson's etcd)** is trusted, as is every host with the role `store` or `control-plane`. Anyone with root
  access to one of these hosts controls the cluster.
- **The cluster directory** (`/var/lib/keelson` by default). It contains private keys and the store's data, and only its
  owner can read it. Also restrict access to any copy of this directory.
- **The controller manager and the scheduler.** Unlike in Kubernetes, these two components connect directly to the
  store. RBAC and the audit log do not apply to them. Instead, each can access only the stored data that is granted to
  its client certificate (`keelson help roles`).
- **The administrator's commands.** The `keelson` subcommands `apply`, `get`, `delete`, `why` and `store` connect
  directly to the store. Admission control applies to `keelson apply` and `keelson delete`, but not to
  `keelson store put`.

A node can modify only the pods that are assigned to it. Regular users and all pods use the API server, which
authenticates each request and authorizes it with RBAC.

## Trust domains and certificate authorities

A trust domain is a group of servers and clients whose certificates are signed by the same certificate authority (CA). A
cluster has five trust domains. A certificate is accepted only in its own domain. Certificates are renewed automatically
(`keelson help pki`).

| CA | Server | Clients |
|---|---|---|
| `peer-ca` | The store's peer port | Store members |
| `client-ca` | The store's client port | API servers, controller managers, schedulers, the administrator |
| `node-ca` | The store's port for nodes; the bootstrap server, which handles `keelson join` | Node agents, service proxies, DNS servers, host agents (`keeper`) |
| `api-ca` | API servers | Users, nodes and controllers; pods use service account tokens instead |
| `agent-ca` | Node agents | API servers, which also present certificates from this CA to extension API servers; other clients use tokens |

In a cluster created with `--pki simple`, one CA signs all certificates, and servers distinguish clients by the
certificate's subject.

## Ports and firewall rules

A cluster created with `keelson up` listens on loopback and on the local bridge `keelson0`, so pods can reach it but
other machines cannot. The store uses ports from 12379 upward. Each node agent (Keelson's kubelet) uses port 10250. A
cluster created with `keelson init` listens on each host's address, on these ports:

| Port | Server | Authentication | Allow from |
|---|---|---|---|
| TCP 6443 | API server | Client certificate or token | Users, pods and all hosts |
| TCP 2379 | Store, client port | `client-ca` certificate | Control plane and store hosts |
| TCP 2380 | Store, peer port | `peer-ca` certificate | Store hosts |
| TCP 2381 | Store, port for nodes | `node-ca` certificate | All hosts |
| TCP 6444 | Bootstrap server | Join token or host certificate | All hosts, and hosts that will join |
| UDP 6444 | Failover of the API's virtual IP (`--api-address`) | The shared key `pki/cluster.key` | Control plane hosts |
| TCP 10250 | Node agent: logs, exec, metrics | `agent-ca` certificate or token (`keelson help kubelet-api`) | Control plane hosts, and pods that collect metrics |
| UDP 8472 | VXLAN, with `--overlay vxlan` | **None** | Nodes only |
| IP protocol 4 | IP-in-IP, with `--overlay ipip` | **None** | Nodes only |
| UDP 51871 | WireGuard, with `--overlay wireguard` | The nodes' public keys | Nodes |
| TCP 179 | BGP, with `--bgp-peer` | **None**; nodes accept no routes | The BGP peers only |
| TCP 10256 | Health of the service proxy; `keelson up` also opens this port on all addresses | **None** | External load balancers |
| TCP 10249, 9153 | Metrics of the service proxy and DNS server | **None** | Monitoring only |

In every cluster, the controller manager and the scheduler serve metrics on 127.0.0.1 without authentication. NodePort
Services, Ingresses and add-ons open additional ports. With the `monitoring` add-on, every pod, and anyone logged in to
a cluster host, can read all metrics, unless you set `authentication=token`.

On a host with iptables, ufw or firewalld, Keelson adds rules for the cluster's own traffic (`keelson help firewalls`).

## Impact of a compromise

| An attacker has | The attacker can | Recovery |
|---|---|---|
| Permission to create pods | Use all Secrets and service accounts of that namespace; become root on nodes, unless Pod Security is enforced | Delete the RoleBinding; rotate the Secrets |
| Root on a node | Control that node's pods; read their Secrets, ConfigMaps and tokens; read the cluster's host, Service and endpoint lists | `keelson hosts remove NAME`; rotate those Secrets and `agent-ca` |
| A join token for nodes | Add nodes under unused names, and read the Secrets of pods that are scheduled there | `keelson token delete ID`; treat each added host as a compromised node |
| A user's certificate | Use the RBAC permissions of that user and its groups until the certificate expires | Delete the bindings, or rotate `api-ca` |
| The administrator's `kubeconfig` | Do everything, including becoming root on all nodes; RBAC cannot restrict the group `system:masters` | Rotate `api-ca`; check all nodes |
| `pki/clients/root.key` | Read and write all data in the store as its administrator, without admission control or audit logging | Rotate `client-ca`; rotate all Secrets |
| Root on a store or control plane host, or a join token for either role | Control the whole cluster | Create a new cluster; rotate all Secrets |
| A store snapshot | Read all Secrets, but not the CA keys | Rotate all Secrets |
| An unencrypted file of `keelson backup` | Read all Secrets and the CA keys, and so control the whole cluster | Create a new cluster; rotate all Secrets |

With a node's credentials, an attacker can read only the Secrets that the node's pods use, and cannot modify other nodes
or their pods. However, by default, control plane hosts are also nodes and run pods. An attacker who becomes root
through one of those pods controls the cluster.

Removing a host revokes its certificates (`keelson help host-changes`). Other certificates cannot be revoked. To
invalidate one before it expires, rotate its CA with
`keelson certs rotate-ca` (`keelson help pki`). By default, a token for `keelson join` expires after 24 hours. For a
token that lets store hosts or control plane hosts join, the default is 2 hours.

## Encryption

| Data | Encrypted |
|---|---|
| Connections to the store, API servers, node agents and the bootstrap server | Yes, with TLS |
| Traffic between the pods of different nodes | Only with `--overlay wireguard` (`keelson help wireguard`) |
| DNS queries; metrics on unauthenticated ports | No |
| The store's files on disk | Only if you enable encryption at rest: `keelson help encryption` |
| Store snapshots | No, even with encryption at rest |
| Files of `keelson backup` | Only with `--passphrase-file` (`keelson help backups`) |
| CA keys in the store of a multi-host cluster | Yes, with `pki/cluster.key`, which only control plane hosts have |
| Private keys in the cluster directory; volumes and logs of pods | No; use disk encryption |

## Report a vulnerability

Report vulnerabilities privately to the maintainers of the Keelson repository.

## Limits

- Containers share the node's kernel. There is no sandboxed container runtime.
- The cluster has no default level for Pod Security admission. Set the label `pod-security.kubernetes.io/enforce`
  on every new namespace.
- The service account signing key and `pki/cluster.key` are not rotated automatically.

## In this chapter

| Page | Covers |
|---|---|
| `teams` | Give a team a namespace, with RBAC, a kubeconfig, quotas and network isolation |
| `authentication` | User certificates, service account tokens, OIDC and bootstrap tokens |
| `pki` | TLS certificates: the five CAs, certificate renewal and CA rotation |
| `pod-security` | Enforce the baseline or restricted Pod Security Standard in a namespace |
| `admission` | Admission webhooks and admission policies |
| `audit` | Audit logging of API requests |
| `encryption` | Encryption at rest for the store, and key rotation |
| `users` | Users, passwords and tokens of the store |
| `roles` | Restrict access to the store's keys by client certificate |

"""#),
  ManualPage(topic: "teams", aliases: ["namespaces", "rbac"], chapter: "Security", title: "Give a team a namespace", text: #"""
# Give a team a namespace

These steps create a namespace with resource limits and network isolation for the team `shop`, and a kubeconfig for the
team member `ada`. Run them in order as the cluster administrator. You need kubectl and openssl.

## 1. Create the namespace and grant access with RBAC

```sh
export KUBECONFIG=${KEELSON_DIR:-/var/lib/keelson}/kubeconfig    # without root: ~/.keelson/kubeconfig
kubectl create namespace shop
kubectl -n shop create rolebinding ada --clusterrole=edit --user=ada
```

| ClusterRole | Permissions in the namespace |
|---|---|
| `view` | Read most objects, but not Secrets |
| `edit` | Create and change workloads, Services, Secrets and NetworkPolicies; run `kubectl exec` |
| `admin` | Everything in `edit`; manage Roles and RoleBindings |

The roles `view`, `edit` and `admin` cannot change the namespace's labels, ResourceQuota or LimitRange. Create one
RoleBinding for each person. You can also bind a group with `--group=shop`. However, a user's groups are listed in the
user's certificate, so the user stays in those groups until the certificate expires.

## 2. Set the Pod Security level

**Do not skip this step.** By default, anyone who can create a pod can run commands as root on a node. For example, the
pod can use a privileged container, or the special image name `none`, which makes Keelson run the command on the host
without a container.

```sh
kubectl label namespace shop pod-security.kubernetes.io/enforce=baseline
```

The level `baseline` accepts ordinary pods unchanged. For the stricter level `restricted`, see
`keelson help pod-security`. With either level, the team's pods do not start on nodes that were started with
`--runtime process`, because those nodes run pods directly on the host by default.

## 3. Set resource limits with a ResourceQuota and a LimitRange

The ResourceQuota limits the namespace's total usage. If a container omits a request or limit that the quota restricts,
its pod is rejected. The LimitRange prevents this by providing defaults.

```sh
kubectl -n shop apply -f - <<EOF
apiVersion: v1
kind: ResourceQuota
metadata: {name: team}
spec:
  hard: {pods: "20", requests.cpu: "4", requests.memory: 8Gi, limits.memory: 16Gi, requests.storage: 50Gi}
---
apiVersion: v1
kind: LimitRange
metadata: {name: defaults}
spec:
  limits:
  - type: Container
    defaultRequest: {cpu: 100m, memory: 128Mi}
    default: {memory: 256Mi}
EOF
```

## 4. Isolate the network with a default-deny NetworkPolicy

The first policy denies all traffic to and from the team's pods. The second policy allows DNS queries and traffic within
the namespace.

```sh
kubectl -n shop apply -f - <<EOF
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: default-deny}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: allow-namespace-and-dns}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
  - from: [{podSelector: {}}]
  egress:
  - to: [{podSelector: {}}]
  - to:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}
      podSelector: {matchLabels: {k8s-app: kube-dns}}
    ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
EOF
```

Add a policy for any other traffic that the team needs, such as requests from an Ingress or to the internet. See
`keelson help network-policies`.

## 5. Issue a client certificate for the user

The certificate's common name (CN) is the user name, and each organization (O) is a group. This certificate is valid
for 30 days. To renew it, run `kubectl delete csr ada --ignore-not-found`, and repeat steps 5 and 6.

```sh
openssl req -new -newkey rsa:2048 -nodes -keyout ada.key -subj /O=shop/CN=ada -out ada.csr
kubectl create -f - <<EOF
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: ada}
spec:
  request: $(base64 -w0 ada.csr)
  signerName: kubernetes.io/kube-apiserver-client
  usages: [client auth]
  expirationSeconds: 2592000
EOF
kubectl certificate approve ada
kubectl wait csr/ada --for=jsonpath='{.status.certificate}'
kubectl get csr ada -o jsonpath='{.status.certificate}' | base64 -d > ada.crt
```

A cluster created with `keelson up --pki simple` does not sign CertificateSigningRequests. Instead, use OIDC
(`keelson help authentication`) or a service account token (see "Create a token for CI or other automation").

## 6. Write the user's kubeconfig

```sh
SERVER=$(kubectl config view --minify -o jsonpath='{.clusters[0].cluster.server}')
kubectl config view --minify --raw -o jsonpath='{.clusters[0].cluster.certificate-authority-data}' | base64 -d > ca.crt
kubectl --kubeconfig=ada.yaml config set-cluster keelson --server="$SERVER" --certificate-authority=ca.crt --embed-certs
kubectl --kubeconfig=ada.yaml config set-credentials ada --client-certificate=ada.crt --client-key=ada.key --embed-certs
kubectl --kubeconfig=ada.yaml config set-context shop --cluster=keelson --user=ada --namespace=shop
kubectl --kubeconfig=ada.yaml config use-context shop
```

The user needs only the file `ada.yaml`. It contains the private key, so send it over a secure channel.

Other machines can reach the API server directly if you created the cluster with `keelson init`. If you used
`keelson up`, users on other machines need a tunnel, such as `ssh -N -L 6443:127.0.0.1:6443 HOST`.

## 7. Verify the permissions

```sh
kubectl --kubeconfig=ada.yaml auth whoami                          # user ada, group shop
kubectl --kubeconfig=ada.yaml auth can-i create deployments        # yes
kubectl --kubeconfig=ada.yaml auth can-i list secrets -n default   # no
kubectl --kubeconfig=ada.yaml auth can-i update resourcequotas     # no
kubectl --kubeconfig=ada.yaml run test --image=none -- id          # Forbidden: violates PodSecurity "baseline:latest"
kubectl -n shop describe resourcequota team                        # current usage and limits
```

To check permissions without the user's kubeconfig, run `kubectl auth can-i --list -n shop --as=ada --as-group=shop`.

## Create a token for CI or other automation

For automation, use a service account token instead of a certificate. Deleting the service account invalidates its
tokens. The following commands use the variable `$SERVER` and the file `ca.crt` from step 6.

```sh
kubectl -n shop create serviceaccount ci
kubectl -n shop create rolebinding ci --clusterrole=edit --serviceaccount=shop:ci
TOKEN=$(kubectl -n shop create token ci --duration=720h)
kubectl --kubeconfig=ci.yaml config set-cluster keelson --server="$SERVER" --certificate-authority=ca.crt --embed-certs
kubectl --kubeconfig=ci.yaml config set-credentials ci --token="$TOKEN"
kubectl --kubeconfig=ci.yaml config set-context shop --cluster=keelson --user=ci --namespace=shop
kubectl --kubeconfig=ci.yaml config use-context shop
kubectl --kubeconfig=ci.yaml auth can-i create deployments         # yes
```

## Revoke access

A certificate cannot be revoked. Delete the user's RoleBinding instead: the user can still authenticate, but has no
access to the namespace.

```sh
kubectl -n shop delete rolebinding ada
kubectl --kubeconfig=ada.yaml auth can-i list pods                 # no
kubectl -n shop delete serviceaccount ci
kubectl --kubeconfig=ci.yaml get pods                              # Unauthorized
```

A user with the role `edit` can read the namespace's Secrets and create tokens for its service accounts. When such a
user leaves, also rotate those Secrets, and delete and recreate the service accounts. To remove the team and all of its
objects, run `kubectl delete namespace shop`.

## Limits

- The roles `edit` and `admin` can change or delete the NetworkPolicies. To prevent that, bind a custom Role without
  `networkpolicies` instead.
- Some permissions in one namespace affect other namespaces. An Ingress can add paths to an unreserved host name that another team
  uses, and a Service can intercept traffic to any address that it lists in `externalIPs`. Reserve host names
  (`keelson help ingress`), and restrict `externalIPs` with an admission policy (`keelson help admission`).
- Team members can use kubectl, `keelson logs` and `keelson exec`, with `KUBECONFIG` set to their kubeconfig.
  The `keelson` subcommands `apply`, `get`, `delete` and `why` are for administrators. They connect directly to the
  store with the administrator's certificate, bypassing RBAC.
- All teams share the kernel of each node. For other security boundaries, see `keelson help security`.

"""#),
  ManualPage(topic: "authentication", aliases: ["certificates"], chapter: "Security", title: "Authentication", text: #"""
# Authentication

Users and programs authenticate to the API server with a client certificate, a service account token, an OIDC ID token
or a bootstrap token. RBAC then authorizes each request. To set up a new user step by step, see `keelson help teams`.

```sh
kubectl auth whoami                    # show your user name and groups
kubectl create serviceaccount robot
kubectl create token robot             # print a bearer token for system:serviceaccount:default:robot
```

The API server checks the client certificate first, and then the bearer token. A request with neither runs as the user
`system:anonymous`. A request with an invalid token fails with status 401.

| Credential | User name | Setup |
|---|---|---|
| Client certificate | The subject's CN; each O is a group | See "Client certificates for users and nodes" |
| Service account token | `system:serviceaccount:NAMESPACE:NAME` | `kubectl create token NAME` |
| Token in a Secret | `system:serviceaccount:NAMESPACE:NAME` | See "Tokens that do not expire" |
| OIDC ID token | The value of a configurable claim | `--oidc-issuer-url`, `--oidc-client-id` |
| Bootstrap token | `system:bootstrap:ID` | `--enable-bootstrap-token-auth` |

## Tokens that do not expire

For a tool that cannot renew its token, create a Secret of the type `kubernetes.io/service-account-token` with the
annotation `kubernetes.io/service-account.name`. Once that service account exists, Keelson adds the keys `token`, `ca.crt`
and `namespace`. To revoke the token, delete the Secret. The Secret is deleted with its service account.

The controller manager signs these tokens with `--service-account-private-key-file`. `keelson up` and `keelson init` set
this flag.

## Client certificates for users and nodes

The controller manager signs a CertificateSigningRequest (CSR) after it is approved. The subject's common name (CN) is
the user name, and each organization (O) is a group.

```sh
openssl req -new -newkey rsa:2048 -nodes -keyout ada.key -subj /O=dev/CN=ada -out ada.csr
kubectl create -f - <<END
apiVersion: certificates.k8s.io/v1
kind: CertificateSigningRequest
metadata: {name: ada}
spec:
  request: $(base64 -w0 ada.csr)
  signerName: kubernetes.io/kube-apiserver-client
  usages: [client auth]
  expirationSeconds: 86400
END
kubectl certificate approve ada
kubectl wait csr/ada --for=jsonpath='{.status.certificate}'
kubectl get csr ada -o jsonpath='{.status.certificate}' | base64 -d > ada.crt
kubectl config set-credentials ada --client-certificate=ada.crt --client-key=ada.key
kubectl --user=ada auth whoami
```

| Signer (`kubernetes.io/...`) | Issues | CA in `keelson up` |
|---|---|---|
| `kube-apiserver-client` | Client certificates, except for the group `system:masters` and the users `kube-apiserver-kubelet-client` and `system:auth-proxy` | `api-ca` |
| `kube-apiserver-client-kubelet` | Client certificates for `/O=system:nodes/CN=system:node:NAME`, without subject alternative names | `api-ca` |
| `kubelet-serving` | Server certificates for `/O=system:nodes/CN=system:node:NAME`, with host names or IP addresses, but not wildcards, another node's name, or the names and addresses of the `kubernetes` Service | `agent-ca` |

If the signer does not allow the requested certificate, the CSR gets the condition `Failed` with an explanation. Keelson
signs CSRs only for the three signers in the table above. Approving a CSR requires the RBAC verb `approve` on the
resource `signers`. Adding a certificate to a CSR requires the verb `sign`. Issued, denied and failed CSRs are deleted
after one hour, and other CSRs after one day.

To automatically approve nodes' requests to renew their client certificates, create this binding:

```sh
kubectl create clusterrolebinding node-renewals --group=system:nodes \
  --clusterrole=system:certificates.k8s.io:certificatesigningrequests:selfnodeclient
```

A new node typically requests its first certificate with a bootstrap token. To approve such requests automatically, bind
the ClusterRole `system:certificates.k8s.io:certificatesigningrequests:nodeclient` to the requester. Unlike Kubernetes,
Keelson denies the request if a Node with the requested name exists. To replace a node, delete its Node object first.

### Signing flags of the controller manager

| Flag | Description |
|---|---|
| `--cluster-signing-cert-file`, `--cluster-signing-key-file` | The CA for all three signers; without a CA, no CSR is signed |
| `--cluster-signing-SIGNER-cert-file`, `--cluster-signing-SIGNER-key-file` | A separate CA for one signer: `kubelet-serving`, `kubelet-client` or `kube-apiserver-client` |
| `--cluster-signing-duration` | Maximum validity (default 8760h); a certificate never expires later than its CA |

Never sign CSRs with a CA that the store trusts. The store grants access based on a certificate's organization (O), so a
CSR with `O=root` would give full access to the store. The controller manager refuses to sign CSRs with the CA that
issued its own client certificate for the store (`keelson controller-manager --cert`).

## Single sign-on with OpenID Connect (OIDC)

```sh
keelson up --apiserver-flag oidc-issuer-url=https://id.example.com --apiserver-flag oidc-client-id=cluster \
  --apiserver-flag oidc-username-claim=email --apiserver-flag oidc-groups-claim=groups \
  --apiserver-flag oidc-groups-prefix=oidc:
kubectl create clusterrolebinding readers --clusterrole=view --group=oidc:staff
kubectl --kubeconfig=/dev/null --server=https://127.0.0.1:6443 --token="$ID_TOKEN" \
  --certificate-authority=/var/lib/keelson/pki/api-ca.crt auth whoami
```

| Flag | Description | Default |
|---|---|---|
| `--oidc-issuer-url` | The issuer's https URL, exactly as it appears in the `iss` claim | |
| `--oidc-client-id` | A value that the `aud` claim must contain | |
| `--oidc-ca-file` | CA certificates that verify the issuer's TLS certificate | The system's CAs |
| `--oidc-jwks-file` | The issuer's signing keys as a JWK Set; the API server then never contacts the issuer | OIDC discovery |
| `--oidc-signing-algs` | Accepted signing algorithms: `RS`, `PS` or `ES`, followed by 256, 384 or 512, such as `ES384` | `RS256` |
| `--oidc-username-claim` | The claim with the user name. If you choose `email`, the claim `email_verified` must be true or absent | `sub` |
| `--oidc-username-prefix` | Prefix for user names; `-` disables the prefix | The issuer URL followed by `#`; no prefix if the claim is `email` |
| `--oidc-groups-claim` | The claim with the user's groups, as a string or a list of strings | No groups |
| `--oidc-groups-prefix` | Prefix for group names | None |
| `--oidc-required-claim NAME=VALUE` | A claim that every token must contain; can be repeated | |

Always set `--oidc-groups-prefix`. Without a prefix, the issuer can put users in the group `system:masters`.

The API server fetches the issuer's keys at startup and every minute. A token signed with an unknown key also triggers a
fetch, at most every 2 seconds. A new key is therefore accepted immediately, and a removed key is accepted for at most
one minute. While the issuer is unreachable, the API server uses the last keys that it fetched and logs the error.

To troubleshoot a rejected token, submit it in a TokenReview. The response contains the reason.

## Bootstrap tokens

The API server supports Kubernetes bootstrap tokens. These tokens are unrelated to the join tokens of `keelson join`
(`keelson help hosts`).

```sh
keelson up --apiserver-flag enable-bootstrap-token-auth=true
kubectl -n kube-system create secret generic bootstrap-token-abc123 --type=bootstrap.kubernetes.io/token \
  --from-literal=token-id=abc123 --from-literal=token-secret=0123456789abcdef \
  --from-literal=usage-bootstrap-authentication=true --from-literal=expiration=2030-01-01T00:00:00Z
```

The Secret in this example defines the token `abc123.0123456789abcdef`. The token is valid until the `expiration` time,
or until you delete the Secret. A client that uses the token belongs to the group `system:bootstrappers`. To add groups,
list them in the Secret's key `auth-extra-groups`. These group names must start with `system:bootstrappers:`. Secrets of
expired tokens are not deleted automatically.

## Delegated authentication and authorization

With the ClusterRole `system:auth-delegator`, your own server can delegate authentication and authorization to the
cluster. A TokenReview returns the user for any of the token types on this page. A SubjectAccessReview checks whether
that user may perform an action. If a TokenReview specifies audiences for an OIDC ID token or a bootstrap token, at
least one must be in the API server's `--api-audiences`.

## Limits

- User certificates cannot be revoked. Use short validity periods, and delete a user's RBAC bindings to remove access.
- Unlike kubelets, Keelson's node agents do not use CSRs. Their certificates are renewed automatically (`keelson help pki`).
- You can create a CSR object that contains a malformed request, but no certificate is issued for it.
- The controller manager reads the signing CA files only at startup.
- Only one OIDC issuer is supported. An ID token can be at most 256 KiB. The API server follows the issuer's redirects
  only to https URLs.
- The kube-apiserver flag `--authentication-config` is not supported. For OIDC, Keelson supports neither distributed
  claims nor RSA keys shorter than 2,048 bits.
- Authentication webhooks, authorization webhooks and authenticating proxies in front of the API server are not supported.

"""#),
  ManualPage(topic: "pki", aliases: ["certs"], chapter: "Security", title: "TLS certificates and certificate authorities", text: #"""
# TLS certificates and certificate authorities

`keelson up` and `keelson init` create the cluster's certificate authorities (CAs) and TLS certificates, and Keelson
renews them automatically. This page shows how to check expiry, renew certificates immediately, and rotate a CA.

```sh
keelson certs             # show the expiry time and next scheduled action of each certificate
keelson certs renew       # issue new certificates and keys now, signed by the same CAs
```

`keelson certs` exits with code 1 if a certificate is missing, expired, not yet valid, or overdue for renewal. In its
output, the `DOOR` column is the trust domain (the group of servers and clients that share a CA), `ENDS` is the expiry
time, and `LEFT` is the remaining validity.

The certificates and private keys are in the `pki` directory inside the cluster directory. To issue a certificate for a
user, see `keelson help authentication`.

## Trust domains

A trust domain is a group of servers and clients whose certificates are signed by the same CA. A cluster has five trust
domains, and each rejects certificates from the other four. Connections use mutual TLS.

| CA | Servers | Clients |
|---|---|---|
| `peer-ca` | The store's peer port | Store members |
| `client-ca` | The store's client port | API servers, controller managers, schedulers and administrators |
| `node-ca` | The store's port for nodes | Node agents, service proxies and DNS servers. These clients always get the store permissions of a node (`keelson help roles`), regardless of the certificate's subject. |
| `api-ca` | API servers | Users, nodes and controller managers. Pods use tokens instead. |
| `agent-ca` | Node agents and extension API servers | API servers. Pods use tokens instead (`keelson help kubelet-api`). |

## Certificate renewal

A certificate is valid for one year. After two thirds of that time, the cluster supervisor replaces the certificate and
its key. The supervisor is the background process that manages a host's components. No restart is needed, because
components reload the files for each new connection. When you start a stopped single-host cluster, `keelson up` renews
the certificates, even if they expired years ago.

The `kubeconfig` in the cluster directory is also renewed, but copies of it are not. A copy works until its client
certificate expires, by default at least four months after you make the copy. Before then, copy the file again or rerun
`keelson up --merge-kubeconfig`.

To change the validity periods, pass `--certificate-validity` (default 8760h) and `--ca-validity` (default 87600h) to
`keelson up`. Later runs of `keelson up` reuse both values. The CA validity must be at least four times the certificate
validity. If you shorten the certificate validity, the certificates are replaced immediately. An existing CA keeps its
validity period until it is rotated.

## Rotate a CA

Keelson rotates each CA automatically in three steps, while the cluster keeps running:

| Step | When | Result |
|---|---|---|
| 1 | After two thirds of the CA's validity period | A new CA is created. Both CAs are trusted, including in the kubeconfig and in the pods' `ca.crt`. |
| 2 | One certificate validity period later | The new CA starts signing. The old CA's certificates are reissued with new keys. |
| 3 | When the old CA expires | The old CA stops being trusted. |

A kubeconfig copied before the new CA is created does not trust that CA. In an automatic rotation, the copy's client
certificate expires before the new CA starts signing. The controller managers publish `api-ca` and `agent-ca` in the
ConfigMap `kube-root-ca.crt`, and sign CertificateSigningRequests with these CAs. Each rotation step for these two CAs
therefore restarts the controller managers.

If a private key may be compromised, run all three rotation steps immediately. Each run of `keelson certs rotate-ca`
performs one step for the named CAs (by default, all CAs):

```sh
keelson certs rotate-ca api-ca      # step 1; then copy the kubeconfig, and restart pods that read ca.crt only once
keelson certs rotate-ca api-ca      # step 2; then copy the kubeconfig again, and reissue user certificates
keelson certs rotate-ca api-ca      # step 3; all certificates signed by the old CA are rejected
```

## Certificates in a multi-host cluster

Control plane hosts have the CA keys and sign their own certificates. Every other host generates a key and requests its
certificates from a control plane host, authenticating with a certificate from `node-ca`.

Control plane hosts accept an expired host certificate in a renewal request. A cluster therefore recovers automatically
if its certificates expire while it is powered off. Renewal is refused if the host was removed from the cluster, or if
its Node object was deleted while the host was off.

The CAs are kept in the store, Keelson's etcd, and each host has a copy in `pki/authorities.json`. The CAs' private keys
are encrypted with `pki/cluster.key`, which only control plane hosts have.

Run `keelson certs rotate-ca` on a control plane host. A host that misses two rotation steps can no longer connect, so
steps 2 and 3 wait until every host has applied the previous step:

- `keelson certs rotate-ca` waits for 20 seconds, then fails and names the hosts. `--force` continues without them.
- An automatic step 2 waits for at most half of the validity that the old CA had left at step 1. An automatic step 3
  waits without a limit.
- Hosts that run version 0.1.6 or earlier do not report their CAs. Keep them running during a rotation.

If a host has missed steps 1 and 2, copy `pki/authorities.json` to it from a control plane host, and run `keelson up`. If
it has also missed step 3, run `keelson reset --force` on it, and join it again with a token from
`keelson token create --replace NAME`.

## Replace CAs that are not valid

The components cannot start if a CA was created while the clock was ahead. The same applies to a multi-host cluster that
was powered off until its CAs expired. To recover without losing data:

1. Correct the clock of every host.
2. Run `keelson certs replace-ca`. In a multi-host cluster, run it on one control plane host, and then copy
   `pki/authorities.json` from that host to all other hosts.
3. Run `keelson up` on every host, starting with the control plane hosts. The command times out until a majority of the
   store members is running; the started processes keep running.
4. Update every copy of the kubeconfig.

`keelson certs replace-ca` does not change a CA that is valid.

## Use a single CA

In a cluster created with `keelson up --pki simple` or `keelson init --pki simple`, one CA named `ca` signs all
certificates. Each server then authorizes clients by the certificate's subject:

| Server | Authorizes clients by |
|---|---|
| The store's client port, which nodes also use in this mode | Organization (O) |
| The store's peer port | Common name (CN), set with `--peer-cert-allowed-cn` |
| API server | RBAC |
| Node agent | Common name (CN) |

With a single CA, CertificateSigningRequests are not signed, because anyone allowed to approve them could obtain a store
administrator's certificate.

## Troubleshoot certificates

| Problem | Effect and fix |
|---|---|
| A certificate or its key is missing or damaged | Both are reissued within an hour, or immediately by `keelson certs renew`. A node that loses `pki/hosts/client.crt` or its key must join again. |
| A CA's certificate or key is missing or damaged | That CA's certificates are not renewed, and `keelson certs` and `keelson up` fail. The error is logged in `logs/supervise.log`. Restore the file from a backup. |
| Both the certificate and the key of a CA are missing | In a single-host cluster, `keelson up` creates a new CA, which existing copies of the kubeconfig do not trust. In a multi-host cluster, it writes both files again. |
| The clock is earlier than the start of a CA's validity | No certificates are replaced, and `keelson up` fails. Set the clock. If it is correct, see "Replace CAs that are not valid". |
| The clock was temporarily years ahead | The wrong time may have started a CA rotation. If only step 1 has run, `keelson up` undoes it. If step 2 has run, `keelson up` fails. To recover, run `keelson certs replace-ca`. |

Restoring a copy of the cluster directory undoes any CA rotations since the copy was made.

## Limits

- Rotating a CA does not close existing connections. To disconnect a client that uses a stolen key, complete the CA
  rotation, and then run `keelson down` and `keelson up`.
- The service account signing key and `cluster.key` are never rotated. To replace the signing key in a single-host
  cluster, delete `pki/service-accounts.key` while the cluster is stopped. This invalidates all service account tokens.
- Keelson does not renew the certificates of components that you start manually. Replace their certificate files
  yourself; no restart is needed.

"""#),
  ManualPage(topic: "pod-security", aliases: [], chapter: "Security", title: "Pod Security", text: #"""
# Pod Security

Label a namespace to enforce a Pod Security Standard (a level) on its pods. An unlabeled namespace accepts all pods,
including privileged ones.

```sh
kubectl create namespace shop
# List the existing pods that would violate the level, without changing anything:
kubectl label --dry-run=server namespace shop pod-security.kubernetes.io/enforce=restricted
kubectl label namespace shop pod-security.kubernetes.io/enforce=baseline pod-security.kubernetes.io/warn=restricted
```

| Label (`pod-security.kubernetes.io/...`) | If a pod violates the level | If a workload's pod template violates the level |
|---|---|---|
| `enforce` | The request fails with status 403 | The workload is stored; its pods are rejected, and its events show the reason |
| `warn` | The client gets a warning | The client gets a warning |
| `audit` | The audit event gets the annotation `pod-security.kubernetes.io/audit-violations` | The same as for a pod |

The labels `enforce`, `warn` and `audit` each accept `privileged`, `baseline` or `restricted`. If there is no `warn`
label, the `enforce` level also produces warnings.

The namespace labels `enforce-version`, `warn-version` and `audit-version` (prefix `pod-security.kubernetes.io/`) pin a
level to its definition in a Kubernetes version, such as `v1.25`. The default, `latest`, uses the definition in
Kubernetes 1.36. From `v1.34`, `baseline` also forbids the field `host` in probes and lifecycle hooks.
Invalid label values are rejected.

## Levels

The level `privileged` allows everything. The level `baseline` has these rules:

- Pods must not have privileged containers or run directly on the host (see "Host processes").
- Pods must not use host namespaces, host ports or `hostPath` volumes.
- Containers may add only the 13 capabilities that the Kubernetes baseline standard allows.
- Pods must not use an `Unconfined` seccomp or AppArmor profile, or an unmasked `/proc`.
- Pods must not set a custom SELinux user or role, or a nonstandard SELinux type.
- Pods must not set unsafe sysctls.

The level `restricted` includes all `baseline` rules. In addition, volumes must be of type `configMap`, `csi`,
`downwardAPI`, `emptyDir`, `ephemeral`, `image`, `persistentVolumeClaim`, `projected` or `secret`. Containers must not
run as user ID 0, and may add only the capability `NET_BIND_SERVICE`.

With `restricted`, each container also needs the following settings. `runAsNonRoot` and `seccompProfile` can also be set
once for the whole pod.

```yaml
securityContext:
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
  runAsNonRoot: true
  seccompProfile: {type: RuntimeDefault}
```

## Host processes

A host process is a pod that runs directly on the host without a container (`keelson help pods`). It has the privileges
of the node agent (Keelson's kubelet), so only the level `privileged` allows it.

| Pod | Result with `baseline` or `restricted` |
|---|---|
| Uses the image `none`, or a RuntimeClass with the handler `process` | The request fails with status 403 |
| Is scheduled on a node that runs all pods as host processes (`--runtime process`) | The pod does not start, and shows `CreateContainerConfigError` |

The node agent's flag `--host-processes=off` forbids host processes on that node in all namespaces, and stops any that
are already running. The flag does not affect static pods.

```sh
keelson up --agent-flag host-processes=off              # this host; replaces all of its saved agent flags
keelson settings set --agent-flag host-processes=off    # all hosts of a multi-host cluster
```

## When pods are checked

A pod is checked when a client, a controller or `keelson apply` creates it. It is checked again when one of its
container images changes or an ephemeral container is added (`kubectl debug`).

Changing a namespace to a stricter level does not stop running pods. The API server checks up to 3,000 existing pods in
the namespace, and returns warnings for those that violate the new level.

## Limits

- There is no cluster-wide default level, and you cannot exempt users, RuntimeClasses or namespaces.
- Pod Security checks only the pod's specification. For the isolation that nodes enforce, see `keelson help containers`.

"""#),
  ManualPage(topic: "admission", aliases: ["policies", "webhooks"], chapter: "Security", title: "Admission policies and webhooks", text: #"""
# Admission policies and webhooks

Admission control lets you reject or modify objects before they are stored. A ValidatingAdmissionPolicy checks objects
with Common Expression Language (CEL) expressions, and a MutatingAdmissionPolicy modifies them. An admission webhook is
your own HTTPS server. Policies and webhooks work as in Kubernetes 1.36, except as noted on this page.

This policy limits Deployments to five replicas in namespaces with the label `stage=test`:

```sh
kubectl apply -f - <<EOF
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: few-replicas}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [deployments]}
  validations:
  - expression: object.spec.replicas <= 5
    messageExpression: "'at most 5 replicas, not ' + string(object.spec.replicas)"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: few-replicas}
spec:
  policyName: few-replicas
  validationActions: [Deny]
  matchResources: {namespaceSelector: {matchLabels: {stage: test}}}
EOF
kubectl label namespace default stage=test
kubectl create deployment web --image=nginx --replicas=6     # fails: at most 5 replicas, not 6
```

A policy has no effect until a binding refers to it. To apply a policy for Deployments to `kubectl scale`, also list the
subresource `deployments/scale` in the policy's rules.

## Order of admission steps

1. The object's name, UID and default values are set. A pod also gets its priority, its default resource limits, and the
   volume for its service account token.
2. Mutating admission policies are applied. Then mutating webhooks are called one at a time, sorted by the names of their
   configurations. After a modification, the values from step 1 are filled in again. A policy or webhook with
   `reinvocationPolicy: IfNeeded` runs again if the object changed after its first run.
3. The object is validated.
4. Validating admission policies are evaluated.
5. Validating webhooks are called in parallel.
6. ResourceQuota usage is updated, and the object is stored.

All admission steps run for each attempt to write an object. If a patch conflicts with another client's write, the patch
is retried and the steps run again. Dry-run requests also call webhooks, with `dryRun: true`.

## Matching requests

Policies and webhooks match requests in the same way.

| Request | Content of the admission request |
|---|---|
| Create, update or patch, including subresources such as `status` | The complete new object and the old object |
| Delete | The old object; deleting a collection sends one admission request for each object |
| The subresources `scale`, `binding`, `eviction` and `token`; access reviews and TokenReviews | The submitted object, such as a Scale, Binding, Eviction or TokenRequest |
| `exec`, `attach`, `portforward`, `proxy` | The operation `CONNECT` and the connection's options |

The resource `*` excludes subresources, and `*/*` includes them. With the default `matchPolicy: Equivalent`, a rule also
matches requests for other API versions of the resource. The object is converted to the API version in the matching rule
before it is sent to a webhook. The `matchConditions` of webhooks and policies are CEL expressions.

Requests for webhook configurations, policies and policy bindings are exempt from all policies and webhooks.
TokenReviews and access reviews, such as SubjectAccessReviews, are exempt from policies only.

## Validating admission policies

### CEL variables

| Variable | Value |
|---|---|
| `object`, `oldObject` | The new object and the old object; null if the request has no such object |
| `request` | The operation, resource, name, namespace, `userInfo`, `dryRun` and options |
| `namespaceObject` | The object's Namespace; null for a cluster-scoped object |
| `params` | Each object of the policy's `paramKind` that matches the binding's `paramRef` |
| `variables.NAME` | One of the policy's `variables`; a variable can refer to earlier variables |
| `authorizer` | RBAC checks, such as `authorizer.group('').resource('pods').namespace('a').check('create').allowed()` |

`matchConditions` cannot use `variables`, and a `messageExpression` cannot use `authorizer`. The CEL cost limit is
1,000,000 for each expression. The total for a policy's expressions is limited to 10,000,000 for each binding. Each
`authorizer` check costs 350,000.

### Validation actions

| Action | Effect of a failed validation |
|---|---|
| `Deny` | The request fails with the message of the first failed validation. The status is 422, unless that validation sets a `reason` |
| `Warn` | The client gets a warning for each failure |
| `Audit` | The first failed validation of each binding is recorded in the audit log |

If a policy's CEL expression causes a runtime error, the validation fails, unless the policy has
`failurePolicy: Ignore`. If no object matches the binding's `paramRef`, the request is rejected, unless the binding has
`parameterNotFoundAction: Allow`. Each entry in a policy's `auditAnnotations` is written to the audit log as
`POLICY/KEY`: the policy's name, then the entry's `key`.

You cannot create or update a policy if its expressions do not compile. The controller manager also type-checks the
expressions against the kinds in the policy's rules, and reports problems as warnings in `status.typeChecking`.

## Mutating admission policies

This policy adds a label to new Deployments. It has the same variables, parameters and `failurePolicy` as a validating
policy:

```yaml
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: team}
spec:
  matchConstraints:
    resourceRules:
    - {apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}
  reinvocationPolicy: Never
  mutations:
  - patchType: ApplyConfiguration
    applyConfiguration: {expression: "Object{metadata: Object.metadata{labels: {'team': 'shop'}}}"}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata: {name: team}
spec: {policyName: team}
```

An `ApplyConfiguration` is merged as in server-side apply, and cannot change an atomic list such as `args` or
`tolerations`. For those, and to remove a field, use `patchType: JSONPatch`, with a `jsonPatch.expression`
such as `[JSONPatch{op: 'remove', path: '/spec/paused'}]`.

## Admission webhooks

This configuration calls the Service `injector` for each new pod in namespaces with the label `inject=yes`:

```yaml
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: injector}
webhooks:
- name: sidecars.example.com
  clientConfig:
    service: {namespace: tools, name: injector, path: /inject}
    caBundle: LS0tLS1CRUdJTi...
  rules:
  - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
  namespaceSelector: {matchLabels: {inject: "yes"}}
  sideEffects: None
  admissionReviewVersions: [v1]
```

Create a TLS certificate for the webhook server, and print the value for `caBundle`:

```sh
openssl req -x509 -newkey rsa:2048 -nodes -days 365 -keyout tls.key -out tls.crt -subj /CN=injector \
  -addext subjectAltName=DNS:injector.tools.svc
kubectl -n tools create secret tls injector --cert=tls.crt --key=tls.key
base64 -w0 tls.crt
```

### Connections and TLS

- The API server resolves a webhook's `url` with the host's DNS resolver, not with cluster DNS.
- If a webhook specifies `clientConfig.service`, the API server connects to a ready endpoint of that Service, or to the
  Service's `externalName`. The API server's host therefore needs a route to the pods. The webhook's certificate must be
  valid for `NAME.NAMESPACE.svc`.
- The API server verifies the webhook's certificate against `caBundle`, or against the system's CAs if `caBundle` is not
  set.
- The API server uses persistent HTTP/1.1 connections and sends no client certificate. A webhook's response can be up to
  16 MiB.
- The API server sends an AdmissionReview of version `v1` or `v1beta1`, whichever comes first in the webhook's
  `admissionReviewVersions`.

### Troubleshoot a failing webhook

A webhook call fails if no valid AdmissionReview is returned within `timeoutSeconds` (default 10). With the default
`failurePolicy: Fail`, the API request then fails with status 500 and an explanation. With `failurePolicy: Ignore`, the
request continues, and the failure is recorded in the audit log.

You can always delete the configuration of a failing webhook:

```sh
keelson delete mutatingwebhookconfiguration injector
```

## Admission for controllers and `keelson apply`

Unlike in Kubernetes, the controller manager, the scheduler, `keelson apply` and `keelson delete` write directly to the
store. Admission control still applies to these direct writes.

Controllers, the scheduler, `keelson apply` and `keelson delete` evaluate admission policies themselves, so policies are
enforced even when no API server is running. These evaluations are not recorded in the audit log, and controllers
discard any warnings. A controller or command asks an API server to run admission in these cases:

- The controller or command makes a write that matches a webhook's rules.
- The controller or command makes a write that matches a policy with the CEL variable `authorizer`.
- A controller makes a write that matches a policy with parameters, and the controller does not cache objects of the
  policy's `paramKind`.

When a controller or command asks an API server to run admission, the API server does not store the object. The
controller or command writes the object to the store afterward. The write fails if the controller manager loses
leadership while it waits for the API server.

Webhooks also apply to objects that controllers create, such as a ReplicaSet's pods. If a webhook rejects one of those
pods, `kubectl describe replicaset` shows the reason.

If no API server is available, writes that match a webhook fail, even with `failurePolicy: Ignore`. Controllers and
commands can still make writes that match no webhook, unless a matching policy needs an API server (see the list above).

| Client | User name in the admission request |
|---|---|
| A controller | `system:serviceaccount:kube-system:NAME`, where NAME is the controller's name in Events, such as `replicaset-controller` |
| Pod status reported by nodes | `system:serviceaccount:kube-system:pod-status-controller` |
| The scheduler | `system:kube-scheduler` |
| `keelson apply`, `keelson delete` | `kubernetes-admin` |

In a cluster created with `keelson up`, controllers, the scheduler and commands find the API servers automatically.
Otherwise, give each of these programs the flags `--master`, `--api-cacert`, `--api-cert` and `--api-key`. The
`--api-cert` certificate needs the common name `system:kube-controller-manager` or `system:kube-scheduler`, or the
organization `system:masters`.

## Limits

- Unlike in Kubernetes, the object's UID and generated name are set before mutating webhooks run. A webhook can still
  change `name` or `generateName`.
- Keelson's built-in controllers write Event objects directly to the store without calling webhooks. Webhooks are called
  for Events that API clients and nodes create.
- `keelson apply` validates all manifests before it writes any of them, but calls webhooks only when it writes each
  object. A webhook can therefore reject a manifest after earlier manifests have been applied.
- If a webhook matches `customresourcedefinitions/status`, a new CustomResourceDefinition is not usable immediately. The
  controller manager sets the definition's `Established` condition shortly after the create request returns.
- `/metrics` has no per-webhook metrics.
- A time zone in a CEL expression must be `UTC` or an offset, as in `getHours('+02:00')`. Unlike in Kubernetes, names such
  as `Europe/Berlin` cause an error.

"""#),
  ManualPage(topic: "audit", aliases: [], chapter: "Security", title: "Audit logging", text: #"""
# Audit logging

The API server can record who sent each request and what the result was. It writes one line of JSON for each
`audit.k8s.io/v1` event. To enable the audit log, save this audit policy as `policy.yaml`:

```yaml
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
omitManagedFields: true
rules:
- level: None
  nonResourceURLs: ["/readyz*", "/livez*"]
- level: RequestResponse
  resources: [{group: rbac.authorization.k8s.io}]
- level: Metadata
```

Then pass `policy.yaml` to the API servers:

```sh
keelson up --apiserver-flag audit-policy-file=policy.yaml --apiserver-flag audit-log-path=/var/log/keelson/audit.log \
  --apiserver-flag audit-log-maxbackup=10
```

| Flag | Description | Default |
|---|---|---|
| `--audit-policy-file` | The audit policy, read at startup; unknown fields are errors | No audit log |
| `--audit-log-path` | The log file, or `-` for standard output; API servers on one host can share a file | |
| `--audit-log-maxsize` | Size in MiB at which the file is rotated to `audit-TIME.log` | 100 |
| `--audit-log-maxbackup` | Number of rotated files to keep | All |
| `--audit-log-maxage` | Number of days to keep rotated files | No limit |

## Audit policy rules

The first rule that matches a request sets its audit level. A request that matches no rule is not logged. A rule can
match on `users`, `userGroups`, `verbs`, `namespaces`, `resources` and `nonResourceURLs`. Rules match the authenticated
user, not an impersonated user. If a request uses impersonation, its audit event records the impersonated user in the
field `impersonatedUser`.

| Level | Content of the event |
|---|---|
| `None` | No event is logged |
| `Metadata` | User, verb, object reference, source addresses, response status, and RBAC and admission annotations |
| `Request` | Metadata and the request body, converted to JSON |
| `RequestResponse` | Metadata and both bodies. Streamed responses, responses from extension API servers and responses over 8 MiB are omitted |

The levels `Request` and `RequestResponse` log the contents of Secrets and tokens. To prevent this, add a first rule
with `level: Metadata` that matches `secrets`, `serviceaccounts/token` and `tokenreviews`.

| Stage | Logged when |
|---|---|
| `RequestReceived` | The user has been authenticated |
| `ResponseStarted` | A watch, `log`, `exec`, `attach`, `portforward` or `proxy` request starts. A request that fails authentication (status 401) is logged only at this stage |
| `ResponseComplete` | The response is complete, or the client has disconnected |

The response header `Audit-Id` contains the ID of the request's audit events. A client can choose the ID by sending that
header in the request.

## Limits

- Requests do not wait for audit events to be written. Events are lost if the disk is full, or if 64 MiB of events are
  waiting to be written. The API server then logs a warning and increments the metric `apiserver_audit_error_total`.
- If an API server is killed, events that it has not yet written are lost.
- Only requests to an API server are logged. Unlike in Kubernetes, the built-in controllers and node agents write
  directly to the store. Their changes are not logged, nor are changes made with `keelson apply`, which also writes
  directly to the store.
- The audit webhook backend is not supported.

"""#),
  ManualPage(topic: "encryption", aliases: [], chapter: "Security", title: "Encryption at rest", text: #"""
# Encryption at rest

Use `--encryption-key-file` to encrypt the store's data on disk, including Secrets. Each store member then encrypts its
write-ahead log and its checkpoints (the on-disk copies of its data). Clients need no changes.

```sh
(umask 077; openssl rand -base64 32 > store.keys)
keelson store serve --data-dir m1.etcd --encryption-key-file store.keys
```

For a cluster created with `keelson up`, save the key file as `pki/store-encryption.key` in the cluster directory, and restart the
cluster:

```sh
(umask 077; openssl rand -base64 32 > /var/lib/keelson/pki/store-encryption.key)   # without root: ~/.keelson/pki
keelson down
keelson up
```

In a multi-host cluster, do this on each host with the `store` role. You can also create the file before `keelson init` or
`keelson join`.

## Key file format

The file contains one key per line. Each key is 32 bytes, encoded in base64 or hexadecimal. `#` starts a comment. The first key is
used for encryption, and all keys are used for decryption.

Keep the key file on a different disk from the data, and back it up: **a data directory cannot be read without its
key.** Members may use different keys. If one member loses its key, you can replace that member
(`keelson help members`).

## Enable encryption, rotate the key, or disable encryption

Before a member starts serving requests, it re-encrypts any data that does not use the first key in the key file. It
also logs that key's identifier. If re-encryption is interrupted, the member resumes at its next start. To enable or
disable encryption or to rotate the key, edit the key file and restart the members one at a time:

| Goal | Key file contents | After the restart |
|---|---|---|
| Enable encryption | The key | No further action |
| Rotate the key | The new key on the first line, the old key on the second | Delete the old key from the file |
| Disable encryption | `none` on the first line, the key on the second | Remove `--encryption-key-file` |

If you pass `--encryption-key-file` to `keelson store snapshot restore`, the restored data is never written to disk
unencrypted.

## Threat model

Encryption protects the stored key-value data from an attacker who obtains the disk or a copy of it. Each log entry and
checkpoint file is encrypted with AES-256-GCM, using a separate key derived with HMAC-SHA256. If encrypted data has been
modified, the member rejects it as corrupted.

## Limits

- Snapshots are **not** encrypted, because etcd's tools must be able to read them.
- This feature does not encrypt network traffic; use TLS for that.
- File names, file sizes, member IDs and member addresses are not encrypted.
- Files written before you enabled encryption or rotated the key are deleted, but not securely overwritten. A restore or
  repair keeps the old files in a `before-...` subdirectory of the data directory. Those files are not re-encrypted.
- Encryption does not protect against an attacker who can write to the data directory, because a member also accepts unencrypted
  files.
- With encryption, a store member keeps all of its data in memory instead of reading it from disk through the page
  cache.

"""#),
  ManualPage(topic: "users", aliases: [], chapter: "Security", title: "Store users and passwords", text: #"""
# Store users and passwords

You can require the store's clients to log in with a password, and limit each user to certain keys. The store implements
etcd's users, roles and tokens, so the `user`, `role` and `auth` subcommands work with both `keelson store` and
`etcdctl`. For users of the Kubernetes API, see `keelson help authentication` instead.

```sh
keelson store user add root                      # prompts for the password
keelson store user grant-role root root
keelson store role add app
keelson store role grant-permission app readwrite /app/ --prefix
keelson store user add app
keelson store user grant-role app app
keelson store auth enable
keelson store put /app/greeting hello --user app
```

Use TLS, because passwords and tokens are otherwise sent in plain text. Users are replicated to all members, and are
included in snapshots and in imports from etcd.

## Required permissions

| Request | Required permission |
|---|---|
| Get or watch keys, compare keys in a transaction, or request previous values (`--prev-kv`) | `read` on the whole key range |
| Put or delete | `write` on the whole key range |
| Renew or revoke a lease, or attach a key to it | `write` on all keys attached to the lease |
| List leases or their keys | `read` on the attached keys |
| Grant a lease, get the status, list alarms, or read your own user and roles | Any authenticated user |
| Compact, snapshot, hash, defragment, or change members, alarms, users or roles | The role `root` |
| `/health`, `/metrics`, `/version`, or list members | None |

Unlike etcd, the store cancels an open watch if the user loses read permission or the user's token is invalidated.

## Combine users with client certificates

With `keelson store serve --client-cert-auth`, if a client sends no token, the store uses the common name (CN) of the
client's certificate as the user name. This also applies to JSON requests over HTTP (etcd's gRPC gateway). The CN is not
used as a user name for certificates with `O=node`, or for clients of the store's port for nodes (`--listen-node-urls`).

Certificate roles grant access to keys based on the client certificate (`keelson help roles`). Certificate roles still
apply after `auth enable`, so the components of a `keelson up` cluster keep their access. A client's permissions depend
on the organization (O) in its certificate, and on whether it sends an authentication token:

| Certificate's O | Without a token | With a token |
|---|---|---|
| `root` | Full access | The user's permissions |
| The name of another certificate role | That role's permissions | Only what both the role and the user allow |
| Any other value, or no certificate | The permissions of the user in the CN; no access if there is no such user | The user's permissions |

If Keelson's controllers use the store, give them client certificates and matching certificate roles before you run
`auth enable` (`keelson help manual-setup`). Otherwise, the controllers would lose access. As a safeguard, `auth enable`
requires certificate roles if the store contains the controllers' data (keys under both `/election/` and `/registry/`).

## Authentication tokens

| Flag of `keelson store serve` | Default | Description |
|---|---|---|
| `--auth-token` | `simple` | Token type: `simple`, or `jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=5m` |
| `--auth-token-ttl` | `300` | Seconds after which an unused simple token expires; each member counts separately |
| `--bcrypt-cost` | `10` | Cost of password hashes; each increment doubles the time to check a password |

A token is valid on every member, even after a restart. Pass the same `--auth-token`, `--auth-token-ttl` and
`--bcrypt-cost` to `keelson store serve` on all members, and keep the members' clocks synchronized.

A token becomes invalid when the user's password changes, the user is deleted, or authentication is disabled. Role
changes do not invalidate it. An open gRPC stream, such as a watch, stays open when its token expires.

The supported JWT signing methods are `RS256`, `PS256`, `ES256`, `HS256`, their 384 and 512 variants, and `EdDSA`. If
you set `pub-key` but not `priv-key` in `keelson store serve --auth-token`, the store accepts tokens from an external
issuer and issues none itself. External tokens need the JWT claims `username` and `revision`. Set `revision` to the
authentication revision that `auth status` shows. The store rejects a token if the user's password was set at a later
revision than the token's `revision` claim.

Password checks do not delay other requests. If 1,024 logins are already queued, further logins fail with
`too many requests`.

## Upgrade

Users and passwords require version 4 of the store's data format. `keelson version --store-format` prints the version
that a binary supports. Start every member at least once with a release that supports version 4. Until all members have
run such a release, changes to users and roles fail with `etcdserver: not capable`. Once you have created a user or
role, older releases cannot open the data directories.

## Limits

- A password can be at most 72 bytes long. A user or role name can be at most 1,024 bytes long.
- If you lose the passwords of all users with the role `root`, use a client certificate with `O=root` to set a new
  password. This works only if the store has certificate roles, which grant access by certificate
  (`keelson help roles`). If certificate roles were never configured, define the roles in a file and restart the store
  with `--certificate-roles FILE`.

"""#),
  ManualPage(topic: "roles", aliases: [], chapter: "Security", title: "Certificate roles", text: #"""
# Certificate roles

Certificate roles control which keys of the store a client may read and write, based on its TLS client certificate. The
certificate's common name (CN) is the user, and its organization (O) is the role. A certificate with `O=root` has full
access.

```sh
keelson store certificate-roles get > roles.json     # then edit roles.json
keelson store certificate-roles apply roles.json
```

`keelson store certificate-roles apply FILE` replaces all roles, so it removes any role that `FILE` omits. Always create
`FILE` by editing the output of `keelson store certificate-roles get`. To set the initial roles of a new cluster, pass
`--certificate-roles FILE` to `keelson store serve`.

If the store has neither certificate roles nor password authentication, every client may read and write every key. Once
certificate roles exist, a client must either present a certificate whose organization is the name of a role, or
authenticate as a user of the store (`keelson help users`). Certificate roles are separate from Kubernetes RBAC, which
applies to the API server.

## File format

Each role has a name and a list of permissions:

```json
{"roles": [{"name": "node", "permissions": [
  {"key": "/nodes/{cn}/actual/", "prefix": true, "access": "readwrite"},
  {"key": "/nodes/{cn}/heartbeat", "access": "readwrite"},
  {"key": "/nodes/{cn}/", "prefix": true, "access": "read"},
  {"grants": "/nodes/{cn}/grants", "access": "read"}]}]}
```

In a permission, the store replaces `{cn}` with the common name of the client's certificate.

A permission with the field `grants` gives read access to individual keys. The client can read a key while a matching
marker key exists. The marker key's name is the value of `grants` followed by the readable key's name. For example, the
marker key `/nodes/n1/grants/registry/secrets/ns/db` lets the node n1 read `/registry/secrets/ns/db`. If the marker key
is deleted, the store cancels open watches that depend on it.

The controller manager gives a node read access to individual objects by creating a marker key for each object under
`/nodes/NODE/grants`. A node can read a ConfigMap or Secret only while one of the node's pods references that object.
However, the public ConfigMap `kube-root-ca.crt` stays readable until the node or the namespace is deleted.

Every store member checks permissions for every key and key range in a request. The checks cover both branches of a
transaction, previous values (`prev_kv`), leases and watches.

## Add a role for your own reconciler

`keelson certs issue NAME --desired PREFIX --actual PREFIX` adds the role `reconciler:NAME` and issues a certificate for
it. The role can read the keys under the `--desired` prefix, and read and write those under the `--actual` prefix
(`keelson help own-reconcilers`). `keelson up`, `keelson store up` and upgrades preserve the roles that you have added.
To revoke a reconciler's access, run `keelson store certificate-roles get > roles.json`, remove the reconciler's role
from that file, and run `keelson store certificate-roles apply roles.json`.

## Use a separate port for nodes

`keelson store serve --listen-node-urls URL` opens an additional HTTPS port, configured with `--node-cert-file`,
`--node-key-file` and `--node-trusted-ca-file`. Every client of that port has only the role `node`, regardless of the
organization (O) in its certificate. The CA that signs node certificates therefore cannot be used to create an
administrator.

If the store has no certificate roles, clients of the port for nodes (`keelson store serve --listen-node-urls`) are not
limited to the permissions of the role `node`.

## Node quotas

A client with the role `node` gets the error `node quota exceeded` if it exceeds a limit in the table below. The limits
apply to the node's own keys, such as those under `/nodes/NODE/actual/`. A key counts as the node's own if the
permission that lets the node write it contains `{cn}`, the placeholder for the node's name. Only the store member that
receives the request checks the limits. Members that run a Keelson release from before node quotas were added do not
check them.

| Limit per node | Value |
|---|---|
| Current keys, while the store uses at most half of its space quota | 20,000 keys, and a total size of 1/16 of the space quota, up to 32 MiB |
| Keys and their uncompacted history, while the store uses more than half of its space quota | 100,000 revisions, and a total size of 1/16 of the space quota |
| Leases | 1,024 per store member; only leases granted through that member since it started are counted |

When the store reaches its space quota, it raises the NOSPACE alarm and rejects users' writes. Clients with the role
`node`, `controller-manager` or `scheduler` can still write until the store exceeds that quota by 10% or 8 MiB,
whichever is larger. Nodes can therefore still reconnect, and controllers can replace pods and update Service endpoints.

## Default roles created by `keelson up`

Each role can also read the keys that it can write.

| Role | Reads | Writes |
|---|---|---|
| `node` | `/nodes/{cn}/`, `/network/`, `/cluster/`, and individually granted keys | `/nodes/{cn}/actual/`, `/nodes/{cn}/heartbeat`, `/network/wireguard/{cn}` |
| `controller-manager` | `/election/` | All resource types under `/registry/`; `/nodes/`, `/network/`, `/allocations/`; its controllers' keys under `/election/` |
| `scheduler` | `/election/`, Nodes, Namespaces, LimitRanges, ResourceQuotas, PriorityClasses, RuntimeClasses, StorageClasses, webhook configurations, admission policies and their bindings | Pods, PersistentVolumeClaims, PersistentVolumes, PodDisruptionBudgets, Events; the schedulers' keys under `/election/` |
| `apiserver` | `/election/`, `/nodes/`, `/network/policy/` | `/registry/`, `/allocations/`, `/page/`, `/history/` |

"""#),
  ManualPage(topic: "operations", aliases: [], chapter: "Operations", title: "Operate a cluster", text: #"""
# Operate a cluster

This page covers day-to-day tasks: checking health, finding logs, stopping and starting the cluster, and locating its
files.

```sh
keelson status                                  # health of the cluster, with a fix for each problem
keelson certs                                   # certificate expiry
tail /var/lib/keelson/logs/supervise.log        # recent component restarts
keelson backup backup.tar                       # back up the store, keys and settings
```

The default cluster directory is `/var/lib/keelson` for root, and `~/.keelson` for other users. To run `keelson`
commands on a cluster in another directory, set `KEELSON_DIR`.

## Check cluster health

`keelson status` lists each process on this host with its PID, memory usage and state. It also shows the cluster's IP
address ranges and the Service proxy mode (IPVS or nftables). If the proxy's state includes `drift repaired`, another
program changed the proxy's kernel rules, and the proxy restored them.

`keelson status` also checks the store and all other hosts, and exits with code 1 if you must act
(`keelson help status`).

| To check | Run |
|---|---|
| Nodes | `kubectl get nodes` |
| The API server | `kubectl get --raw '/readyz?verbose'` |
| Store members | `keelson store endpoint health` |
| Certificates | `keelson certs` |
| Add-ons | `keelson addon list` |
| Why a pod is not running | `keelson why pod/NAME` |

For help with a specific symptom, see `keelson help troubleshooting`.

## Find logs

Each component writes its log to `logs/NAME.log` in the cluster directory. A single-host cluster has these log files:

| File | Component |
|---|---|
| `supervise.log` | Cluster supervisor, the process that starts the other components. It logs every exit and restart of a component. |
| `s1.log`, `s2.log`, `s3.log` | Members of the store, Keelson's equivalent of etcd |
| `apiserver-1.log` | API server |
| `controller-manager-1.log`, `scheduler-1.log` | Controller manager and scheduler (one file per instance) |
| `n1.log`, `n1-proxy.log`, `n1-dns.log` | Node agent (Keelson's kubelet), Service proxy and DNS server of node `n1` |
| `addon-NAME.log` | Process of an add-on |

In a multi-host cluster, the node's log files are named after the host, and the store member's log is `HOST-store.log`.
The host agent, which synchronizes the host's configuration with the cluster, writes `keeper.log`.

When a component's log `NAME.log` exceeds 10 MiB, it is rotated to `NAME.log.1`, which replaces the previous rotated
file. For container logs, use `kubectl logs`, or see `keelson help logging`.

## Stop and start the cluster

```sh
keelson down          # stop the cluster and its pods, and keep the data
keelson up            # start the cluster again, or start any components that are not running
```

`keelson down` gives pods up to 10 seconds to exit. It then removes the pods' processes, mounts, network interfaces,
firewall tables and cgroups. This cleanup works even if the processes that managed the pods were killed earlier. The
command also removes the cluster network and its rules, but leaves IPv4 forwarding enabled. If a CNI plugin fails to
clean up a pod, `keelson down` prints a warning and continues.

For pods, `keelson down` has the same effect as a reboot. After `keelson up`, containers restart with new IP addresses
and new root file systems. Pods keep their logs and their disk-backed `emptyDir` volumes.
Compose containers also keep their root file systems.

## Reboot a host

After a reboot, run `keelson up`. To start the cluster automatically at boot, enable the systemd unit
(`keelson help install`):

```sh
systemctl enable --now keelson
```

To drain or shut down a node gracefully, see `keelson help nodes`.

## Back up, upgrade and renew certificates

- **Back up** the running cluster with `keelson backup FILE`, and restore it with `keelson restore FILE`. See
  `keelson help backups`.
- **Upgrade** with `keelson upgrade apply` after you install a new version. `keelson up` does not replace running
  processes. See `keelson help upgrades`.
- **Certificates** are renewed automatically, but a kubeconfig that you copied elsewhere keeps its old certificate. See
  `keelson help pki`.

To back up a single-host cluster together with its volumes and keys, copy the cluster directory while the cluster is
stopped:

```sh
keelson down
cp -a /var/lib/keelson /srv/keelson-backup
keelson up
```

To restore the cluster, stop it and replace the cluster directory with your backup copy. Then restart all clients that
watch the cluster, because the restore resets `resourceVersion` to an earlier value.

## Delete a cluster

`keelson down --purge` stops a single-host cluster and deletes the cluster directory. To remove a host from a multi-host
cluster, use `keelson reset` instead (`keelson help hosts`).

- If the cluster directory is a mount point or a symbolic link, `keelson down --purge` only empties it.
- If the cluster directory was not empty before the first `keelson up`, `keelson down --purge` deletes only Keelson's
  own files (see "Cluster directory layout").
- `keelson down --purge` unmounts file systems that are mounted inside the cluster directory, and keeps their files. It
  also keeps the files of `hostPath` volumes.

**Never delete the cluster directory with `rm -r` before you run `keelson down`.** Volumes might still be mounted inside
the directory, and `rm -r` would delete their files too.

## Cluster directory layout

| Path | Contents |
|---|---|
| `kubeconfig` | Administrator credentials for kubectl and other Kubernetes clients |
| `pki` | The CAs and the certificates that they signed. `clients/root.crt` is the store administrator's certificate. |
| `certificate-roles.json` | Which keys in the store each certificate role can read and write: `keelson help roles` |
| `store/MEMBER` | Write-ahead log and checkpoints of a store member |
| `nodes/NODE` | State, logs, volumes and containers of a node's pods. PersistentVolume data is in `volumes/`. |
| `images` | Container images, shared by all nodes on the host |
| `registries.yaml` | Optional registry mirrors and credentials: `keelson help images` |
| `scheduler.yaml` | Optional scheduler profiles and weights: `keelson help scheduler` |
| `addons` | Settings and data of add-ons: `keelson help addons` |
| `history` | The changes of the last 7 days: `keelson help history` |
| `logs` | Component logs |
| `cluster.json` | Saved configuration: store members, nodes, ports, and node and network settings |
| `client.json` | Store endpoints and client certificate paths. Read by `keelson store`, `apply`, `get`, `delete`, `why` and standalone controllers (`keelson help sidecars`). |
| `servers.json` | Store and control plane hosts of a multi-host cluster |
| `backups` | Scheduled backups, and backups from before upgrades: `keelson help scheduled-backups` |
| `previous` | The binary and command lines from before the last upgrade, used for rollback |
| `run` | PID files, the command line of each process, and the nodes' network namespaces |

## In this chapter

| Page | Covers |
|---|---|
| `production` | Checklist to complete before you run production workloads |
| `status` | Check the health of the store and all hosts |
| `troubleshooting` | Causes and fixes of common problems, by symptom |
| `hosts` | High availability: set up a multi-host cluster, add and remove hosts, recover from failures |
| `host-changes` | Change a host's address or roles, change settings on all hosts, convert a single-host cluster |
| `fleet` | Set up and upgrade many hosts over SSH from an inventory file |
| `upgrades` | Upgrade a running cluster, and roll back |
| `backups` | Back up a cluster, and restore it on the same host or a new one |
| `scheduled-backups` | Backup schedule and retention, S3-compatible storage, and backups of volumes |
| `nodes` | Node labels, reserved resources, eviction, shutdown, reboot and failure |
| `logging` | Container log files, log rotation and log collectors |
| `why` | Find out why a pod, workload or deletion is stuck |
| `history` | What changed, who changed it, and earlier versions of objects |
| `undo` | Revert changes, restore deleted objects and namespaces, and protect objects from deletion |
| `gone` | Last log lines, exit codes and peak usage of deleted pods |
| `top` | Requested, used and free resources |
| `kubelet-api` | Read metrics, pods and logs from port 10250 of a node |
| `dashboard` | View the topology, pods, rollouts, logs and the store in a browser |
| `apiserver` | API server configuration, health checks and supported resources |
| `manual-setup` | Create every certificate and start every component manually |
| `benchmarks` | Performance results and how to reproduce them |

"""#),
  ManualPage(topic: "production", aliases: ["production-checklist"], chapter: "Operations", title: "Production checklist", text: #"""
# Production checklist

Work through this list before you run production workloads. Check that each item is true for your cluster. Also read
`keelson help differences` for the Kubernetes and etcd features that Keelson does not support.

First, run the following commands on a control plane host. `keelson status` and `keelson certs` exit with code 1 if they
find a problem.

```sh
keelson status
keelson certs
keelson store member list
kubectl get nodes
```

## High availability

- The cluster was created with `keelson init`. A cluster created with `keelson up` is limited to one host
  (`keelson help hosts`).
- Three or five hosts have the `store` role, and at least two have the `control-plane` role. Check with `keelson hosts`.
- The round-trip time between store hosts is below 50 ms.
- Clients reach the API through a virtual IP (`keelson init --api-address`), or through a load balancer whose address
  you pass to `keelson init --tls-san`.
- Every host starts Keelson at boot. Check with `systemctl is-enabled keelson`.
- The clocks of all hosts are synchronized, for example by `systemd-timesyncd`.
- You have powered off one control plane host and confirmed that kubectl still works.

## Backups

- Scheduled backups go to S3 or to another machine's disk (`keelson help scheduled-backups`).
- Backups are encrypted, and the passphrase is stored outside the cluster. They contain Secrets and private keys.
- Backups include volumes (`--volumes`), or you back them up separately. Each volume is stored on only one host.
- You back up add-on data separately.
- You have tested a restore.

## Security

- Users have their own credentials and RBAC roles instead of the administrator's kubeconfig (`keelson help teams`). User
  certificates cannot be revoked, so keep them short-lived (`keelson help authentication`).
- Encryption at rest is enabled on every store host, and you have a copy of the key (`keelson help encryption`).
  Encryption is off by default.
- Audit logging is enabled on every control plane host (`keelson help audit`). It is off by default. The audit log does
  not record commands that access the store directly, such as `keelson apply`.
- Every application namespace enforces the `baseline` or `restricted` Pod Security Standard. There is no cluster-wide
  default. Check with `kubectl get namespaces -L pod-security.kubernetes.io/enforce`.
- Pods that run directly on the host, without a container, are forbidden unless you need them. To forbid them, run
  `keelson settings set --agent-flag host-processes=off` (`keelson help pod-security`).
- NetworkPolicies restrict traffic between applications (`keelson help network-policies`).
- Unused join tokens are revoked. List them with `keelson token list`, and revoke them with `keelson token delete ID`.

## Certificates

- `keelson certs` exits with code 0 on every host. Certificates are renewed automatically (`keelson help pki`).
- Copies of the kubeconfig are refreshed at least every four months, because the certificate in a copy is not renewed.

## Firewall

- The cluster's hosts can reach each other on TCP ports 2379, 2380, 2381, 6443, 6444 and 10250, and on UDP port 6444.
  With `--overlay`, they also need the port of the overlay (`keelson help hosts`). Keelson opens these ports in iptables,
  ufw and firewalld on the hosts (`keelson help firewalls`), but not in network firewalls or cloud security groups.
- Your firewall blocks outside access to all of Keelson's ports except 6443 (the Kubernetes API).

## Resource limits and quotas

- Every team namespace has a ResourceQuota and a LimitRange (`keelson help teams`).
- Reserved resources and eviction thresholds are appropriate for the size of your hosts (`keelson help nodes`).
- The store's data fits within its storage quota, which is 2 GiB by default. When the quota is reached, objects cannot
  be created or changed. To raise the quota, run `keelson up --quota-backend-bytes BYTES` on each store host.
- Replicated workloads have PodDisruptionBudgets, so that draining a node does not stop all replicas.

## Monitoring

- Metrics are collected, either with `keelson addon enable monitoring` or by your own Prometheus
  (`keelson help monitoring`). With the add-on, all pods and all users on the cluster's hosts can read the metrics
  unless you set `authentication=token`.
- Alerts are sent to Slack, email or a webhook (`keelson help alerts`).
- An external check runs `keelson status` on two or more hosts. The monitoring add-on runs on one host and does not fail over.
- Disk usage of the cluster directory and of `/var/log` is monitored.

## Upgrades

- You have tested `keelson upgrade apply` and `keelson upgrade rollback` on a staging cluster (`keelson help upgrades`).
- You keep the backup that each upgrade takes, because a change of the store's data format cannot be rolled back.
- If you use the statically linked `keelson` binary, rebuild it after each OpenSSL security fix
  (`keelson help install`).

"""#),
  ManualPage(topic: "status", aliases: [], chapter: "Operations", title: "Check cluster health", text: #"""
# Check cluster health

`keelson status` checks the store and every host of the cluster. It lists root causes first, each with its fix, and
exits with code 1 only if you must act. You can run it on any host, even if the store has no quorum.

```sh
keelson status                  # check the whole cluster
keelson status --local          # check only this host
keelson status -o json          # for scripts
keelson status -o prometheus    # the findings as metrics
```

The output starts with the processes on this host. The cluster follows:

```text
  Store:       2 of 3 members healthy, leader c1-store, tolerates no failure
  Size:        1.2 MiB of 2.0 GiB (0%)
  Alarms:      none
  Virtual IP:  10.0.0.100, holder c1
  Backup:      none yet

  HOST  STATUS           VERSION  NODE      DISK FREE  CLOCK  CERTS  CA
  c1    OK               0.1.9    Ready     76.4 GiB   +0s    364d   3649d
  c2    OK               0.1.9    Ready     76.4 GiB   +0s    364d   3649d
  c3    HostUnreachable  0.1.9    NotReady  ?          ?      ?      ?

  WARNING HostUnreachable: host c3 (10.0.0.3) is unreachable: connection timed out; the store loses quorum if one more member fails
    -> start the host and check its network; if it is running, run 'keelson status' there
    -> if it is permanently lost, run 'keelson hosts remove c3'

1 problem found.
```

`CLOCK` is the offset from the median of the hosts' clocks. `CERTS` and `CA` show the time until the first certificate
and the first certificate authority (CA) expire. A `?` marks a value that could not be observed.

`keelson doctor`, the warnings of `keelson hosts`, the dashboard and the built-in alerts (`keelson help alerts`) use the
same checks.

## Findings

A `critical` finding means that the cluster cannot serve requests or accept writes. A `warning` also requires action.
An `info` finding does not affect the exit code. The IDs do not change between releases.

| ID | Meaning |
|---|---|
| `HostUnreachable`, `HostStopped` | The host does not respond, or Keelson is not running on it |
| `SupervisorHung` | The cluster supervisor was stopped by a signal, or has not responded for 80 seconds |
| `HostAddressChanged` | The host no longer has the address that it joined with. Other hosts report `HostUnreachable`. |
| `HostRemoved`, `HostNotRegistered` | The host is not in the cluster's host list |
| `NoQuorum` | No store member can serve a linearizable read |
| `MemberDown`, `MemberIsolated` | A member does not respond, or it has no connection to a leader |
| `StoreUnreachable` | A host cannot reach the store or one of its members |
| `StoreAlmostFull` | The store uses at least 80% of its quota |
| `StoreNoSpace`, `StoreCorrupt`, `StoreAlarm` | The store has the alarm NOSPACE, CORRUPT or another alarm |
| `UnreadableKeys` | The API server cannot decode some keys in the store |
| `HistoryFailing` | An API server has been unable to record the cluster history for 20 s |
| `DiskAlmostFull`, `DiskFull` | Free space is below both 10% and 1 GiB, or below both 1% and 64 MiB |
| `APIServerDown`, `ControllerManagerDown`, `SchedulerDown`, `HostAgentDown`, `NodeAgentDown`, `ProxyDown`, `DNSDown`, `AddOnDown` | The component is not running, not ready, not responding or crash looping |
| `VirtualIPDown`, `VirtualIPConflict` | The API virtual IP does not respond, or several hosts hold it |
| `NodeNotReady`, `NodePressure` | A node is not ready, or it has disk, memory or PID pressure |
| `NetworkProblem` | A proxy reports a problem, such as a missing route or a failed BGP session |
| `ClockSkew` | A host's clock is off by more than 30 seconds |
| `CertificateExpiring`, `CertificateInvalid` | Less than a sixth of a certificate's lifetime is left, or it is expired, damaged or missing |
| `VersionSkew` | The hosts' versions are not supported together (`keelson help upgrades`) |
| `BackupFailed`, `BackupTooOld` | The last scheduled backup failed, or none has succeeded for two intervals |
| `BackupIncomplete` | The last scheduled backup with `--volumes` could not copy some volumes (`keelson help scheduled-backups`) |
| `VersionsDiffer`, `HostJoining`, `NotChecked` | Info: an upgrade or a join is not finished, or a host could not be checked |

## JSON output

| Field | Contents |
|---|---|
| `needsAction` | `true` if the exit code is 1 |
| `findings` | The findings in order, each with `id`, `severity`, `host`, `subject`, `message` and `fix` |
| `consequences` | Findings that the text output omits, because the finding in `cause` explains them |
| `store` | `hasQuorum`, `failureTolerance`, `leader`, `sizeBytes`, `quotaBytes`, `alarms` and `members` |
| `backup` | `ageSeconds` of the last backup, and each host's backup `records` |
| `hosts` | Each host's `status`, `version`, `nodes` and `clockOffsetSeconds`, and its own `report` or `null` |

## Limits

- The command queries the host agent of each host on TCP port 6444. If a firewall blocks that port on a worker node, or
  if a host runs an older release, the result is `NotChecked`. On a control plane host, the command still checks that
  host's store member and node.
- A worker node cannot read the heartbeats of other nodes. It reports another worker node that is down as `NotChecked`.
- A hung node agent is reported after its heartbeat expires.
- The command does not check your workloads (`keelson help why`) or the pod network (`keelson doctor`).

"""#),
  ManualPage(topic: "troubleshooting", aliases: ["troubleshoot"], chapter: "Operations", title: "Troubleshooting", text: #"""
# Troubleshooting

For each symptom, this page lists diagnostic commands, likely causes and fixes. Start with these commands:

```sh
keelson status                # checks the store and all hosts, and prints a fix for each problem
keelson doctor                # also checks this host's runtime, ports, firewall and pod network
keelson get pods -A -o wide   # works even if the API server is down
keelson why deploy/web        # explains why an object is not ready, and suggests a fix
```

The logs of Keelson's processes are in the `logs` subdirectory of the cluster directory. The cluster directory is
`/var/lib/keelson` for root and `~/.keelson` for other users, unless you set `--dir` or `KEELSON_DIR`.
`logs/supervise.log` records process restarts.

`keelson doctor` checks the container runtime, address ranges, disk space, ports and firewall of this host. If the host
has a cluster, it also runs the checks of `keelson status` (`keelson help status`), and tests the connections to the
other hosts and the pod network. It exits with 1 if a check fails, and with 0 if there are only warnings.

## Pod is Pending

```sh
keelson why pod/web --all
```

| Message or cause | Fix |
|---|---|
| `insufficient cpu`, `insufficient memory` | Lower the pod's requests, scale down another workload, or add a node |
| A node is cordoned, has a taint or lacks a label | Uncordon or label the node, or change the pod's tolerations or `nodeSelector` |
| `no scheduler is running` | Run `keelson up` |
| A PersistentVolumeClaim is `Pending` | See "PVC is Pending" below |
| `a PodDisruptionBudget protects the lower-priority pods` | Relax the budget or add capacity. Unlike in Kubernetes, preemption respects budgets |

More information: `keelson help scheduler`, `keelson help why`.

## ImagePullBackOff or ErrImagePull

```sh
keelson why pod/web           # shows the error from the registry
keelson image pull nginx      # as root on the node: tests the pull without a pod
```

| Cause | Fix |
|---|---|
| The image name or tag is wrong | Correct `image` in the pod template |
| The registry requires credentials | Add `imagePullSecrets` to the pod, or add `auth` to `registries.yaml` in the cluster directory |
| The registry uses a private CA or plain HTTP | Set `ca_file` or an `http://` endpoint in `registries.yaml` |
| The node has no direct access to the registry | Set `HTTPS_PROXY` for the node, configure a mirror, or use `keelson image load` |
| A locally built or loaded image has the tag `latest` | Use another tag, or set `imagePullPolicy: IfNotPresent` |

More information: `keelson help images`.

## CrashLoopBackOff or OOMKilled

```sh
keelson why pod/web           # shows the exit code and the restart count
keelson logs web --previous   # shows the output of the previous container
keelson gone deploy/web       # lists deleted pods with their exit codes
```

| Message or cause | Fix |
|---|---|
| `exited with code 1` or another nonzero code | Fix the application error that the logs show |
| `exited with code 0` | Keep the main process in the foreground, or use a Job for a task that runs to completion |
| `was OOMKilled` | Raise the container's memory limit |
| `could not be started` | Correct the container's `command` |
| The liveness probe fails | Correct the probe, or add a startup probe for an application that starts slowly |

The restart delay grows from 10 s to 5 minutes. To retry immediately, delete the pod so that its controller replaces it.
More information: `keelson help pods`, `keelson help gone`.

## ContainerCreating or CreateContainerConfigError

```sh
keelson why pod/web
kubectl describe pod web
```

| Cause | Fix |
|---|---|
| A ConfigMap, Secret or key does not exist | Create it in the pod's namespace. The node agent retries automatically |
| A large image is still being pulled | Wait for the pull to finish |
| The node cannot get the pod's service account token | Check with `keelson status` that an API server is running |
| The pod uses volumes or a `securityContext`, but the node runs pods as host processes instead of containers | Install runc and run `keelson up --runtime containers` as root, or remove the volumes and `securityContext` |
| The node's disk is full (`CreateContainerError`) | Free up disk space |

More information: `keelson help pods`, `keelson help volumes`.

## Pod or namespace is stuck in Terminating

```sh
keelson why pod/web
keelson why namespace/shop --all   # lists the remaining objects and their finalizers
```

| Cause | Fix |
|---|---|
| The pod's grace period has not expired | Wait, or make the application exit on SIGTERM |
| The pod's node is unreachable | See "Node is NotReady" below |
| The controller that handles a finalizer is not running | Start the controller, or remove the finalizer with the command that `keelson why` prints |
| A pod still uses the PVC that you deleted | Delete that pod |

Removing a finalizer skips the controller's cleanup. Force-deleting a pod does not stop its containers on an unreachable
node. More information: `keelson help nodes`, `keelson help statefulsets`.

## Rollout is stuck or ProgressDeadlineExceeded

```sh
keelson why deploy/web
kubectl rollout undo deployment/web   # rolls back to the previous revision
```

| Cause | Fix |
|---|---|
| The new pods are not ready | See the section above that matches the pods' status, or correct the readiness probe |
| The nodes have no capacity for an additional pod | Raise `maxUnavailable`, so that an old pod is stopped first |
| A ResourceQuota or an admission check rejects the new pods | Raise the quota, or correct the field that the message identifies |
| The Deployment is paused | Run `kubectl rollout resume deployment/web` |
| A canary or blue-green release is waiting for promotion | See `keelson help canaries` |

More information: `keelson help rollouts`.

## PVC is Pending

```sh
keelson why pvc/data
```

| Cause | Fix |
|---|---|
| No pod uses the PVC (`WaitForFirstConsumer`) | Create the pod. The volume is provisioned when the pod is scheduled |
| The StorageClass does not exist, or its CSI driver is not running | Install the driver (`keelson help csi`), or recreate the PVC with the class `local-path` |
| The PVC requests `ReadWriteMany` or `volumeMode: Block` | Recreate the PVC with `ReadWriteOnce` and the default volume mode |
| The pod sets `nodeName`, which bypasses the scheduler | Use `nodeSelector` instead |

More information: `keelson help storage`.

## Node is NotReady

```sh
keelson why node/n2
keelson status
```

| Cause | Fix |
|---|---|
| The node agent is not running, for example after a reboot | Run `keelson up` on that host, and check `logs/n2.log` |
| The node agent cannot reach the store | In a multi-host cluster, open TCP port 2381 on the store hosts |
| The node was shut down with `keelson node shutdown` | Run `keelson node resume` with the same `--dir` |
| The host is permanently lost | Run `keelson hosts remove n2` on a control plane host |

Pods on an unreachable node are deleted after 300 s by default, but they stay `Terminating` because they might still be
running. If you know that the host is powered off, this command removes them immediately:

```sh
kubectl taint node n2 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute
```

If pods are `Evicted` or the node has the condition `DiskPressure` or `MemoryPressure`, free up disk space or memory on
the host. The condition remains for 5 minutes after the shortage is resolved. More information: `keelson help nodes`.

## Service or NodePort is unreachable

```sh
keelson why service/web            # checks the selector, the pods and the endpoints
keelson net check client web       # traces a connection from the pod "client" to the Service "web"
keelson net check outside svc/web  # checks the NodePort or the external address
```

| Cause | Fix |
|---|---|
| The Service has no ready endpoints | Correct the selector, or fix the pods that are not ready |
| `targetPort` is wrong, or the server listens only on 127.0.0.1 | Correct the port, and make the server listen on 0.0.0.0 |
| You connect to a NodePort at `localhost` or 127.0.0.1 | Use the node's IP address from `kubectl get nodes -o wide` |
| A NetworkPolicy blocks the connection | Add a rule that allows it |
| The cluster has no pod network | Run `keelson up --runtime containers` as root, and read the `network` line of its output |
| A host firewall drops the packets | Run `keelson doctor`, and see `keelson help firewalls` |
| The network between hosts drops packets that have pod IP addresses | Create the cluster with `keelson init --overlay vxlan`, and open UDP port 8472 |
| The external IP of a LoadBalancer Service is `<pending>` | Set an address pool with `keelson up --load-balancer-pool` |

More information: `keelson help net`, `keelson help services`, `keelson help load-balancers`.

## DNS lookups fail

```sh
keelson net check client web.shop                      # resolves the name as the pod "client" would
dig @10.96.0.10 kubernetes.default.svc.cluster.local   # on a node: tests the DNS server
```

| Cause | Fix |
|---|---|
| The Service is in another namespace (NXDOMAIN) | Use `SERVICE.NAMESPACE`, such as `web.shop` |
| A headless Service has no ready pods (NXDOMAIN) | Fix the pods, or set `publishNotReadyAddresses: true` |
| A pod with `hostNetwork` cannot resolve Service names | Set `dnsPolicy: ClusterFirstWithHostNet` |
| An egress NetworkPolicy blocks DNS | Allow UDP and TCP port 53: `keelson help network-policies` |
| Only external names fail (SERVFAIL) | Check the name servers in the host's `/etc/resolv.conf` |
| The cluster has no pod network | See "Service or NodePort is unreachable" above |

The `kube-dns` Service has no pods, because each node runs its own DNS server. More information: `keelson help dns`.

## kubectl: connection refused or certificate errors

```sh
export KUBECONFIG=/var/lib/keelson/kubeconfig   # without root: ~/.keelson/kubeconfig
keelson status
keelson certs                                   # shows when each certificate expires
```

| Error | Cause and fix |
|---|---|
| `The connection to the server localhost:8080 was refused` | kubectl has no kubeconfig. Set `KUBECONFIG`, or run `keelson up --merge-kubeconfig` |
| `The connection to the server 127.0.0.1:6443 was refused` | The cluster is stopped. Run `keelson up` |
| `x509: certificate signed by unknown authority` | The kubeconfig is from a deleted cluster or from before a CA rotation. Copy it again |
| `x509: certificate is valid for ..., not NAME` | In a multi-host cluster, run `keelson up --tls-san NAME` on each control plane host |
| `x509: certificate has expired or is not yet valid` | Correct the host's clock, then run `keelson up` to renew expired certificates |
| `You must be logged in to the server` | The client certificate or token has expired. Copy the cluster's kubeconfig again; copies are not renewed |

The API server of a single-host cluster is not reachable from other hosts. For remote access, create the cluster with
`keelson init`. More information: `keelson help pki`, `keelson help hosts`.

## Error from server (Forbidden)

```sh
kubectl auth whoami
kubectl auth can-i --list --as alice -n shop   # as an administrator
```

| Message | Fix |
|---|---|
| `User "alice" cannot list resource "pods"` | Grant RBAC access: `kubectl create rolebinding alice --clusterrole=edit --user=alice -n shop` |
| `exceeded quota` | Raise the ResourceQuota, or delete other objects in the namespace |
| `violates PodSecurity` | Correct the listed fields, or change the namespace's Pod Security level |
| `admission webhook ... denied the request` | Correct the object according to the webhook's message |

More information: `keelson help teams`, `keelson help pod-security`, `keelson help admission`.

## keelson up fails

`keelson up` prints the failed step and a suggested fix. After you fix the problem, run `keelson up` again; existing
data is preserved. If systemd starts the cluster, read the output with `journalctl -u keelson`.

| Cause | Fix |
|---|---|
| The cluster directory is not writable | Run the command as root, or choose another directory with `--dir` |
| Less than 512 MiB of disk space is free for a new cluster | Free up disk space, or choose another directory with `--dir` |
| A process does not start, for example because its port is in use | Find the process with `keelson status`, and read `logs/NAME.log` in the cluster directory |
| The pod or node IP address range overlaps a network of the host | Run `keelson down`, then set another `--cluster-cidr` or `--node-cidr` |
| The host's clock is earlier than the start date of a CA | Correct the clock |
| In a multi-host cluster, most store members are not running | Run `keelson up` on the other store hosts |

If the host cannot run containers, `keelson up` succeeds, but pods run directly on the host. Install `runc` and
`nftables`, then run `keelson up --runtime containers` as root. More information: `keelson help up`.

## The store has no quorum

Without a quorum (a majority of the store members), requests fail with `etcdserver: no leader`,
`etcdserver: request timed out` or `context deadline exceeded`. Pods that are already running keep running.

```sh
keelson status                # names the hosts and members that are down
```

| Cause | Fix |
|---|---|
| Most members are stopped | Run `keelson up` on their hosts. The store recovers when a majority is running |
| The members cannot reach each other | In a multi-host cluster, open TCP port 2380 between the store hosts |
| Most store hosts are permanently lost | On a surviving store host, run `keelson down` and `keelson up --force-new-cluster` |
| All members are lost | Run `keelson restore FILE`; see `keelson help backups` |

Use `keelson up --force-new-cluster` only as a last resort. It discards writes that were stored only on the members that
you have permanently lost. Never start those members again. Afterward, remove the lost hosts with
`keelson hosts remove`. More information: `keelson help members`, `keelson help hosts`.

## etcdserver: mvcc: database space exceeded

The store has reached its space quota (2 GiB by default) and raised the NOSPACE alarm. You cannot create or update
objects. You can delete objects such as ConfigMaps. To delete a running pod, add `--force --grace-period=0`, because a
graceful deletion first updates the Pod object. For the same reason, you cannot delete a namespace or an object with
finalizers. `keelson status` warns when the store reaches 80% of its quota.

To free up space, delete objects or keys that you do not need, and then compact the history on a store host:

```sh
keelson status                # after the deletions: prints the compact command with the current revision
keelson store compact REVISION
keelson store alarm list
```

Instead of freeing up space, you can raise the store's space quota on each store host:

```sh
keelson up --quota-backend-bytes 4294967296
```

The alarm is cleared automatically when usage falls below 95% of the quota. More information: `keelson help store`.

## CORRUPT alarm or data corruption

```sh
keelson store alarm list
keelson store verify /var/lib/keelson/store/s1   # checks the files of a stopped member
```

| Situation | Fix |
|---|---|
| One member has the alarm, and writes succeed | The member is repairing its data from the other members, and the alarm clears automatically. Check that member's disk |
| Writes are rejected | The members' data differs, and no majority of members has the same data. Replace the members that have incorrect data, then run `keelson store alarm disarm` |
| The store's only member exits and reports a damaged file | Restore a backup. If only the write-ahead log is damaged, `keelson up --discard-log-from` keeps the writes before the damage |

More information: `keelson help corruption`, `keelson help backups`.

## A host cannot join the cluster

`keelson join` runs preflight checks and prints each problem with its fix. To list the hosts and print a join command
with a new token, run these commands on a control plane host:

```sh
keelson hosts
keelson token create
```

| Cause | Fix |
|---|---|
| The token has expired or does not allow the requested roles | Create a new token, with `--roles` if needed. By default, tokens for worker nodes expire after 24 hours, and other tokens after 2 hours |
| The control plane host does not respond | Check the address, and open TCP port 6444 on that host |
| The host clocks differ by more than five minutes | Synchronize the clocks, for example with `systemd-timesyncd` |
| The name is already in use | Choose another `--name`, or create the token with `--replace NAME` to replace that host |
| There is a router between the hosts | Recreate the cluster with `keelson init --overlay vxlan` |
| The cluster was created with `keelson up` | Run `keelson init --convert` on that cluster's host (`keelson help host-changes`) |
| The host was removed from a cluster | Run `keelson reset` on the host, then join again |
| The join was interrupted | Run `keelson up` on the host to finish joining |

More information, including all required ports: `keelson help hosts`.

"""#),
  ManualPage(topic: "hosts", aliases: ["ha", "high-availability", "init", "join"], chapter: "Operations", title: "Set up a high availability cluster", text: #"""
# Set up a high availability cluster

This guide sets up a three-host cluster that keeps running if any one host fails. It also explains how to add and remove
hosts, and how to recover from failures. To change a host's address or roles, or the settings of all hosts, see
`keelson help host-changes`. To automate these steps over SSH, see `keelson help fleet`.

In short, run these commands as root:

```sh
keelson init --api-address 10.0.0.100       # on the first host; prints the join commands
keelson join 10.0.0.1 TOKEN --roles all     # on the second and third hosts
keelson join 10.0.0.1 TOKEN                 # on each additional worker node, if any
systemctl enable --now keelson              # on every host, to start Keelson at boot
```

## Prerequisites

- Three Linux hosts with Keelson, runc and nftables installed (`keelson help install`), and root access to them. This
  guide uses hosts at 10.0.0.1, 10.0.0.2 and 10.0.0.3.
- A unique name for each host: its hostname, or a name that you set with `--name`.
- IPv4 connectivity between the hosts, with a round-trip time below 50 ms. See "Firewall ports" below.
- Synchronized clocks. `keelson join` fails if the clocks differ by more than five minutes.
- An unused IP address in the hosts' subnet, as the Kubernetes API's virtual IP. This guide uses 10.0.0.100. In a cloud,
  use a load balancer instead: see "API virtual IP and load balancers" below.
- No existing cluster on the hosts. To keep a single-host cluster on the first host, add `--convert` in step 1
  (`keelson help host-changes`). To delete one and its data, run `keelson down --purge`.

## Step 1: Create the cluster

On the first host, run:

```sh
keelson init --api-address 10.0.0.100
```

Add `--overlay vxlan` if there are routers between the hosts, or if the network drops packets from pod IP addresses, as
most cloud networks do. You cannot change this setting later.

If you use a registry mirror (`keelson help images`), run `keelson settings set --registries FILE` next, so that all nodes
get that file.

The output of `keelson init` contains two `keelson join` commands: one for worker nodes, and one with `--roles all` for control plane
hosts.

## Step 2: Join the other two hosts

On the second host and then on the third, run the `--roles all` command that `keelson init` printed. The token in that
command is valid for two hours.

```sh
keelson join 10.0.0.1 TOKEN --roles all
```

The cluster tolerates a host failure only after the third host has joined. Each of the three hosts then runs a store
member, the control plane and pods.

To add a worker node, which runs only pods, run `keelson join` on the new host with the worker token from step 1:

```sh
keelson join 10.0.0.1 TOKEN
```

If `keelson init` or `keelson join` is interrupted, run `keelson up` on that host to finish the setup. If `keelson up`
reports that there is no cluster, run `keelson init` or `keelson join` again.

## Step 3: Start Keelson at boot

On every host, run:

```sh
systemctl enable --now keelson
```

## Step 4: Verify the cluster

On any control plane host, run:

```sh
export KUBECONFIG=/var/lib/keelson/kubeconfig
keelson hosts                # lists three hosts with the roles store,control-plane,node
keelson store member list    # lists three started members
kubectl get nodes            # lists three Ready nodes
keelson status               # exits with code 0
```

To use kubectl from another machine, copy `/var/lib/keelson/kubeconfig` to that machine.

To test failover, run `keelson status` to find the host that holds the API virtual IP. Run `keelson down` on
that host, and check that `kubectl get nodes` still works on another host. Then run `keelson up` on the stopped host.

## Host roles

| Role | The host runs | Recommended number of hosts |
|---|---|---|
| `store` | A store member | 3 or 5; 1 has no fault tolerance |
| `control-plane` | An API server, a controller manager and a scheduler | 2 or more |
| `node` | Pods, with a node agent, a proxy and a DNS server | Any |

With `--overlay none`, a control plane host without the `node` role also gets a route to the pods of each node, so that
the host's API server can respond to those pods. `ip route show proto 106` lists these routes.

Regardless of its roles, every host runs the host agent (`keeper`). The host agent renews the host's certificates and
watches for changes to the cluster's hosts and certificate authorities (CAs). When a store or control plane host is
added or removed, the host agent restarts the local components with the new server addresses. Pods keep running.

`keelson up`, `down`, `certs` and `upgrade` apply only to the local host. `keelson status` checks all hosts.

## Flags of init and join

| Flag | Description | Default |
|---|---|---|
| `--roles ROLES` | `all`, or a comma-separated list of roles. The first host needs `store` and `control-plane`. | `all` for `init`, `node` for `join` |
| `--name NAME` | Name of the host and its Node | The hostname |
| `--address ADDRESS` | IPv4 address that other hosts use to reach this host | Detected from the routing table |
| `--agent-flag NAME=VALUE` | Flag for the node agent; repeatable. With `join`, it overrides the cluster's flag of the same name on this host. | none |
| `--firewall-rules MODE` | Add rules for the cluster's traffic to this host's firewall: `on` or `off` | `on` for `init`; as on the control plane host for `join` |

`keelson init` also accepts the cluster settings of `keelson up` (`keelson help up`): `--runtime`, `--cluster-cidr`,
`--overlay`, `--proxy-mode`, `--ipvs-scheduler`, `--dual-stack`, `--policy`, `--ingress`, the load balancer flags,
`--agent-flag`, `--apiserver-flag`, `--quota-backend-bytes`, `--pki`, `--static-pods`, `--certificate-validity` and
`--ca-validity`. Joining hosts receive these settings automatically, except for the agent flags `node-labels` and
`register-with-taints`.

## Join tokens

Manage join tokens on a control plane host:

```sh
keelson token create --roles all --ttl 10m     # print a new join command
keelson token list                             # list the tokens
keelson token delete ID                        # revoke a token
```

A token has the format `ID.SECRET.PIN`. `PIN` is a fingerprint of the cluster's CA. The joining host uses this
fingerprint to verify the server's certificate before sending `SECRET`.

Until a token expires, any number of hosts can use it to join. `keelson token create --roles` sets the roles that the
token allows. By default, a token for the `node` role expires after 24 hours. A token for the `store` or `control-plane`
role gives full access to the cluster, and expires after 2 hours. To keep a token out of the process list, pass `-`
instead of the token: `keelson join` then reads it from standard input.

A host cannot join with the name of an existing host or Node. To replace a host, run
`keelson token create --replace NAME`. The resulting token works only once, and only for a host named `NAME`. It
allows that host's roles, unless you set `--roles`. The new host takes over the existing Node, with its labels, taints
and pods.

## API virtual IP and load balancers

`keelson init --api-address` sets a virtual IP for the Kubernetes API. It must be an unused address in the subnet of the
control plane hosts. The generated kubeconfig and the `kubernetes` Service use this address.

One control plane host holds the virtual IP at a time. If that host fails, another one takes over the address within two
seconds. A host also releases the address if its API server or the store does not respond for several seconds. A host
that cannot reach a quorum of the store holds the address only while no other host responds to ARP for it.

The virtual IP relies on ARP, which most cloud networks ignore. In a cloud, put a load balancer in front of port 6443 of
the control plane hosts. Pass the load balancer's DNS name or address to `keelson init --tls-san`. In an existing
cluster, use `keelson up --tls-san` on each control plane host. Then set the load balancer as the `server` in your copy
of the kubeconfig.

Without a virtual IP, the kubeconfig on each control plane host points to that host's own API server. To use another
host's API server, select the context `keelson-NAME`, where `NAME` is that host's name. If a control plane host fails in
a cluster without a virtual IP, some API requests from pods fail until you restore or remove that host.

Nodes need no virtual IP or load balancer, because they have the addresses of all store members and API servers.

## Remove a host

```sh
kubectl drain n3 --ignore-daemonsets
keelson reset                  # on n3
keelson hosts remove n3        # only if n3 has failed permanently: run this on a control plane host instead
```

`keelson reset` removes the host from the cluster, stops its pods, and deletes its private keys, settings and images. If
the cluster is unreachable, or cannot run without this host, the command fails and the host keeps running. Use `--force`
to reset anyway, for example on the last host.

`keelson reset` keeps the host's volumes (`nodes/NAME/volumes`) and add-on data (`addons/NAME/data`), and prints where
they are. If the host rejoins with the same name, its PersistentVolumeClaims (PVCs) work as before. If you delete a PVC
before the host rejoins, the volume's reclaim policy determines whether the data is deleted. To delete the volumes and
add-on data, run `keelson reset --purge`, which also works after an earlier reset.

If you run `keelson hosts remove` for a running host, that host stops its components and pods. `keelson up` cannot start
a removed host again. The command warns about PersistentVolumes whose data is on the host, and does not delete them.

Both commands revoke the host's certificates. A removed control plane host still knows the CA private keys. For details,
see `keelson help host-changes`.

## Recover from failures

| Situation | Action |
|---|---|
| All hosts were powered off | Start them in any order. If the store has no quorum within 30 seconds, `keelson up` fails. The started processes keep running and wait for the other hosts. |
| A host lost its disk | Run `keelson token create --replace NAME` on a control plane host, then join the host again with the same address. |
| A host lost only its `store` directory | Run `keelson up`. A new store member replaces the old one and copies the data from the other members. If there is no other member, `keelson up` fails: restore a backup. |
| A host has a new address | Run `keelson up --address ADDRESS` on it. See `keelson help host-changes`. |

If a majority of the store members is permanently lost (loss of quorum):

1. Choose one surviving store member. Stop all other members, and make sure that they stay stopped.
2. On the host of the chosen member, run `keelson down`, then `keelson up --force-new-cluster`.
3. Run `keelson hosts remove NAME` for each lost host. See also `keelson help members`.

If no store member survives, run `keelson restore FILE` on a new host (`keelson help backups`).

## Firewall ports

In iptables, ufw and firewalld, Keelson opens the following ports to traffic from the cluster's hosts
(`keelson help firewalls`). Open them yourself in any other firewall between the hosts, such as a cloud security group.

| Port | Host role | Used for |
|---|---|---|
| TCP 2379 | `store` | Store requests from control plane hosts |
| TCP 2380 | `store` | Replication between store members |
| TCP 2381 | `store` | Store requests from nodes |
| TCP 6443 | `control-plane` | The Kubernetes API |
| TCP 6444 | `control-plane` | Joining hosts and renewing their certificates |
| TCP 6444 | any | Health requests of `keelson status` on other hosts |
| UDP 6444 | `control-plane` | Electing the holder of the API virtual IP |
| TCP 10250 | `node` | The kubelet API: pod logs, exec, attach, port forwarding and metrics |
| UDP 8472 | `node` | VXLAN, with `--overlay vxlan` |
| IP protocol 4 | `node` | IP-in-IP, with `--overlay ipip` |
| UDP 51871 | `node` | WireGuard, with `--overlay wireguard` |
| TCP 179 | `node` | BGP, from the routers in `--bgp-peer` |

## Limits

- Hosts communicate over IPv4. Each host uses a /24 subnet of `--cluster-cidr`, so the default `--cluster-cidr` (a /16)
  allows 256 hosts.
- Keep the round-trip time between store hosts below 50 ms, because members elect a new leader after 0.6 seconds without
  a heartbeat.
- When a store host fails, the control plane can use the store again within 3 seconds, and nodes within 7 seconds. If
  the controller manager or scheduler on that host was the leader, another instance takes over after 10 seconds.
- `kubectl proxy` can reach pods only if the API server's host also has the `node` role.
- Control plane hosts with the `node` role run ordinary pods unless you taint them. Their Nodes have the label
  `node-role.kubernetes.io/control-plane`.

"""#),
  ManualPage(topic: "host-changes", aliases: ["settings", "revocation"], chapter: "Operations", title: "Change hosts and cluster settings", text: #"""
# Change hosts and cluster settings

This page explains how to change a multi-host cluster (`keelson help hosts`) without losing data.

```sh
keelson up --address 10.0.0.7                     # on a host whose address has changed
keelson up --roles all --token TOKEN              # on a worker node, to add a control plane and a store member
keelson settings set --agent-flag max-pods=200    # on a control plane host, for all hosts
keelson init --convert                            # on a single-host cluster, to let other hosts join
```

Upgrade the control plane hosts before you use these commands. If a command is interrupted, run it again.

## Change a host's address

If a host no longer has its address, `keelson up` fails and prints the command to run:

```sh
keelson up --address 10.0.0.7
```

The command updates the host list, the host's store member and its certificates. The other hosts then update their
server lists, routes and firewall rules. The host keeps its name, pod CIDR and volumes, and running pods keep running.
The new address must not belong to another host or to the API. On a worker node, it must also be the source address of
the node's traffic to the control plane hosts.

| Situation | What else to do |
|---|---|
| The host has the only store member | Run `keelson up --server 10.0.0.7` on every other host afterwards. |
| The control plane hosts have a firewall | Run `keelson token create` on one of them first. This opens port 6444 to unknown addresses. |
| The host runs add-ons | Run `keelson addon enable NAME` for each add-on afterwards. |
| Several store hosts change | Change one at a time, because the other members must have a quorum. |
| The other store members have no quorum, as in a store with two members | Stop the other store hosts. Run `keelson down`, then `keelson up --address 10.0.0.7 --force-new-cluster`. Then run `keelson up --server 10.0.0.7` on every other host. Writes that this host's member has not received are lost. |

To rename a host, run `keelson reset` and join again. To reuse its volumes, see `keelson help storage`.

## Change a host's roles

Run `keelson up --roles` on the host. Unless the host is a control plane host, it needs a join token that allows all of
the new roles:

```sh
keelson token create --roles all          # on a control plane host; the token is the word after the address
keelson up --roles all --token TOKEN      # on the worker node
keelson up --roles node                   # later, to make it a worker node again
```

Pods keep running as long as the host has the `node` role. A host that gives up a role deletes the private keys of that
role, and the data of its store member. Copies of those keys stay valid, so remove a host that you do not trust instead.

Keelson refuses a change, before it changes anything, in these cases:

- No other host has the `store` or `control-plane` role that you remove.
- The remaining store members would have no quorum.
- You remove the `node` role, and the node has the volume of a bound PVC, or pods that `kubectl drain` would evict.
- You remove the `control-plane` role, and the host runs add-ons.

## Change settings on all hosts

Run `keelson settings` on a control plane host:

```sh
keelson settings set --apiserver-flag max-requests-inflight=800 --registries ./registries.yaml
keelson settings                                  # show the settings, and which hosts have applied them
keelson settings unset registries.yaml            # return to the default
keelson settings retry                            # continue after a failure
```

| Flag of `keelson settings set` | Setting | Restarts |
|---|---|---|
| `--agent-flag NAME=VALUE` | `agent-flag.NAME` | Node agents |
| `--apiserver-flag NAME=VALUE` | `apiserver-flag.NAME` | API servers |
| `--quota-backend-bytes BYTES` | `quota-backend-bytes` | Store members |
| `--proxy-mode MODE` | `proxy-mode` | Service proxies |
| `--registries FILE` | `registries.yaml` | Nothing |
| `--scheduler-config FILE` | `scheduler.yaml` | Schedulers |

The command validates the settings, stores them, and waits for the running hosts. Hosts apply the settings one at a time,
and pods keep running. Joining hosts receive the settings before they start. Files that a setting refers to, such as an
audit policy or a registry's CA certificate, must already exist on the hosts.

| State of a host | Meaning |
|---|---|
| `Applied`, `Applying` | The host has applied the settings, or is restarting its components. If a host fails while it applies them, the others wait for five minutes. |
| `Pending` | The host is off, or it is not its turn. It applies the settings later. |
| `Waiting` | The host restarts its store member as soon as all members are healthy. |
| `Failed` | The host has returned to its previous settings. No further host applies the new ones, and the command exits with code 1. |
| `Unsupported` | The host's release is too old. It applies the settings after an upgrade. |

A host keeps a value of its own: a flag that you passed to `keelson join` or `keelson up` on that host, or a file that
you edited there. `keelson settings` lists these overrides. To remove one, delete the file, or run
`keelson up --agent-flag=` or `keelson up --apiserver-flag=`. When you first set a setting, hosts that have the same
value as the control plane host that you use do not count as having an override.

The store has the settings only in encrypted form, which control plane hosts can read. They send `registries.yaml` only to
hosts with the `node` role. `keelson settings` prints a digest instead of a file's contents.

## Convert a single-host cluster

To let other hosts join a cluster that you created with `keelson up`, run this command while the cluster is running:

```sh
keelson init --convert --api-address 10.0.0.100
```

The cluster keeps its objects, store keys, CAs, volumes and images. It stops during the conversion, so pods restart as
after `keelson down`. You cannot undo the conversion.

- The host is named after the first Node, `n1`, and gets all roles. Other Nodes are deleted. Drain them and delete
  their PVCs first; otherwise, the command refuses.
- One store member on port 2379 replaces the previous members. Stop your own store clients first. Afterwards, point them
  to the new endpoint.
- You can pass the flags of `keelson init`, except `--pki`, `--static-pods`, `--runtime`, `--cluster-cidr` and
  `--dual-stack`.
- Run `keelson addon enable NAME` for each add-on afterwards.

If the conversion is interrupted, run `keelson up`. If `keelson hosts` then fails, run the conversion again.

## Certificates of removed hosts

`keelson reset`, `keelson hosts remove` and a replacement revoke a host's client certificates. The store, the API servers
and the node agents reject them, and close open connections within about a second. The bootstrap server tells the host
only that it was removed. A new host can join under the same name.

Each host keeps the revocations in `pki/host-history.json` and `pki/*.denied.json`, so restoring the store does not undo
them. A host that was off learns of a removal when it reconnects. If you restore a backup on a new host, repeat the
removals that happened after the backup.

| Credential of the removed host | After the removal |
|---|---|
| Certificates of the node, the store member and the control plane | Rejected by all hosts, except those that run a release without revocation. `keelson hosts remove` names such hosts. |
| Certificates that an earlier release issued with the same name on all hosts, such as `root` | Rejected as soon as all store and control plane hosts are upgraded. This includes your own copies of such certificates, from any host. |
| The administrator's `kubeconfig`, and certificates of add-ons | Still valid, because users and pods may have copies. Rotate the CAs to reject them. |
| The CA private keys of a control plane host | Still valid until you rotate the CAs |

**Revocation does not stop an attacker who controls a control plane host**, because that host can issue new
certificates. Disconnect the host from the network, and then rotate all CAs (`keelson help pki`). While the host can reach
the store, it can decrypt the new CA private keys with its `pki/cluster.key`. It also knows the service account signing
key and all Secrets, which a CA rotation does not replace. After a compromise, create a new cluster.

## Limits

- A host's address and roles cannot change in the same command.
- The API virtual IP cannot change, so control plane hosts must stay in its subnet.
- A host that has the only store member can change its address only if it also has the `control-plane` role.
- The ports of add-ons, such as the registry, do not check for revoked certificates.

"""#),
  ManualPage(topic: "fleet", aliases: [], chapter: "Operations", title: "Manage hosts over SSH with an inventory file", text: #"""
# Manage hosts over SSH with an inventory file

`keelson fleet` sets up, repairs and upgrades a multi-host cluster from one inventory file. It connects to each host
over SSH and runs `keelson init`, `join`, `up` or `upgrade` as needed (`keelson help hosts`).

Save an inventory as `hosts.yaml`:

```yaml
cluster:
  api-address: 10.0.0.100
ssh: {user: admin}
hosts:
- {name: c1, address: 10.0.0.1, roles: all}
- {name: c2, address: 10.0.0.2, roles: all}
- {name: c3, address: 10.0.0.3, roles: [store, control-plane]}
- {name: n1, address: 10.0.0.4, ssh: n1.example.org}
```

```sh
keelson fleet plan hosts.yaml     # show the required changes without making them
keelson fleet apply hosts.yaml    # make the changes; a second run prints "0 changes"
ssh admin@10.0.0.1 sudo cat /var/lib/keelson/kubeconfig > kubeconfig
```

## Prerequisites

`keelson fleet` uses your `ssh` client and never prompts for input.

- Every host must be in your `known_hosts` file and accept your SSH key.
- An SSH user other than root needs passwordless `sudo`.
- Hosts with the `node` role need the `runc` and `nftables` packages. If one is missing, `keelson fleet` reports its
  name.

## Inventory fields

Paths to files on your machine are relative to the directory that contains the inventory file.

| Field | Description | Default |
|---|---|---|
| `hosts[].name`, `hosts[].address` | Name and IPv4 address of the host | Required |
| `hosts[].roles` | `all`, or a list of `store`, `control-plane` and `node` | `node` |
| `hosts[].ssh` | SSH destination of the host | The host's address |
| `cluster` | Flags for `keelson init`, without the leading dashes | None |
| `ssh` | SSH settings for all hosts: `user`, `port`, `key` and `config` | Your SSH configuration |
| `files` | Files to copy into `/var/lib/keelson` on each host, such as `registries.yaml: ./mirrors.yaml` | None |
| `program` | Path of the `keelson` binary to install on the hosts | The binary that you run |

## Changes made by apply

| State of the host | Action |
|---|---|
| The `keelson` binary is missing or different | Copies the binary to `/usr/local/bin`. |
| A file listed in `files` is missing or different | Copies the file. |
| The host is not in a cluster | Runs `keelson join`. If all hosts responded and none belongs to a cluster, runs `keelson init` instead. |
| A process is not running, or a certificate is missing or expired | Runs `keelson up`. |
| A process is still running the old binary | Runs `keelson upgrade apply`. |
| The host is in another cluster, or its name, address or roles differ from the inventory | Reports an error and changes nothing. |

Hosts are processed one at a time, starting with the store and control plane hosts. If a host is unreachable or a change
fails on a worker node, `keelson fleet apply` continues with the other hosts. If a change fails on a store or control
plane host, `apply` stops.

`keelson fleet apply` exits with code 1 if it failed on any host, and with code 2 if the inventory file is invalid.

## Upgrade all hosts

Run `keelson fleet apply hosts.yaml` with the new `keelson` binary. Read `keelson help upgrades` first.

## Add one host without an inventory file

Run this command on a control plane host. It installs Keelson on an existing host over SSH, and joins that host to the
cluster. With `--no-join`, it only installs Keelson, and needs no cluster.

```sh
keelson machine create n4 --generic-ip-address 10.0.0.14 --generic-ssh-user admin
```

## Limits

- `keelson fleet apply` copies the same binary to every host, so that binary must be able to run on all of them. The
  statically linked binary runs on any Linux distribution with the same CPU architecture (`keelson help install`).
- The inventory's `cluster` field is used only when the cluster is created. Later changes to it have no effect.
- If you delete a host or a file from the inventory, the host stays in the cluster and the file stays on the hosts. To
  remove a host, run `keelson reset` on it.
- `keelson fleet` does not configure the hosts to start Keelson at boot. Either run `keelson fleet apply` after each
  reboot, or install the Keelson Debian package on each host and enable its systemd unit.

"""#),
  ManualPage(topic: "upgrades", aliases: ["upgrade"], chapter: "Operations", title: "Upgrade and roll back", text: #"""
# Upgrade and roll back

You can upgrade a running cluster without restarting its pods, and roll back to the previous version.

First install the new version over the old one (`keelson help install`). Running processes are not affected until you
apply the upgrade:

```sh
keelson upgrade plan     # list the outdated processes and check the prerequisites
keelson upgrade apply    # take a backup, and replace the processes one at a time
keelson version          # show the version of each running component
```

If the backup fails, nothing is upgraded, unless you use `--skip-backup` (`keelson help scheduled-backups`).

If `keelson upgrade apply` is interrupted, run it again.

In a multi-host cluster, upgrade one host at a time, starting with the store and control plane hosts.
`keelson fleet apply` does this for you (`keelson help fleet`).

After the upgrade, run `keelson addon enable NAME` for each enabled add-on to update its objects and image.

## Upgrade order and effect on clients

`keelson upgrade apply` replaces the components in this order:

| Component | Effect |
|---|---|
| Cluster supervisor (starts the other components) | None. The supervisor keeps its PID, so systemd does not detect a restart. |
| Store members | A member is replaced only while all members are healthy. The leader transfers leadership before it stops. Requests go to another member; in a single-member store, they wait. |
| API servers | None for new requests. The new process loads all objects, takes over the listening socket, and then stops the old process. |
| Controller managers, schedulers and the host agent (`keeper`) | Another controller manager or scheduler becomes the leader. |
| Proxies | Service rules stay in place. |
| DNS servers | None. The new process loads all records and starts serving before it stops the old process. |
| Node agents | Pods keep running. The process that runs a pod's containers (the pod supervisor) stays on the old version until the pod terminates. |

The old API server completes requests in progress. It then closes open watches. Informers resume their watches from the
last `resourceVersion`. As in Kubernetes, `kubectl get --watch`, `logs -f`, `exec` and `port-forward` are disconnected.

If you run API servers or DNS servers manually, start the new server with `--take-over PID`, where `PID` is the old
server's process ID. The new server then takes over the listening socket.

To restart the components in the same order without changing the version, run `keelson up --restart`. Do this after an
update of OpenSSL, for example.

## Check versions

`keelson version` prints `keelson VERSION` to standard output. On standard error, it lists the version and commit of
each component running on this host. If the binary was built in a Git clone, standard error also shows the binary's
commit. `--client` omits the components, and `--short` prints only `keelson VERSION`. `kubectl get nodes` shows each
node's Kubernetes version and Keelson version, as in `v1.36.0+keelson-0.1.13`.

## Version skew policy

- A worker node can be up to two minor versions older than the control plane, but never newer.
- Hosts with the `store` or `control-plane` role can differ by at most one minor version.

`keelson join` enforces the version skew policy on every host. `keelson upgrade` enforces it only on hosts without the
`control-plane` role, so check the versions yourself before you upgrade a control plane host.

## Roll back

```sh
keelson upgrade rollback
```

`keelson upgrade apply` saves the old binary and the components' command lines under `previous` in the cluster
directory. `keelson upgrade rollback` restarts the components with the saved binary and command lines. The cluster
supervisor (the process that starts the other components) is not restarted. The new binary is still installed, so
reinstall the old version afterward. Otherwise, the next `keelson up` undoes the rollback: each component then returns
to the new version when it restarts.

The store's data format cannot be downgraded, so etcd's `downgrade` commands always fail.
`keelson version --store-format` prints the newest format that a binary supports. If the old binary cannot read the
store's format, `keelson upgrade rollback` leaves the store members on the new version and prints a message. To roll
back the members too, restore a backup from before the upgrade (`keelson help backups`).

The store keeps version 3 of its data format until you add a user or role through the etcd authentication API
(`keelson help users`). The store then switches to format 4, and you can no longer roll back its members to a binary
that supports only format 3.

## Upgrade from 0.1.11 or earlier

- Keelson now applies the ingress-nginx annotations that it used to ignore, such as `rewrite-target`
  (`keelson help ingress-annotations`). Upgrade all nodes before you rely on them, or on reserved host names.
- If the `pipelines` add-on is enabled, run `keelson addon enable pipelines` again. Builds fail until then.
- A Compose service restarts only if it has a restart policy, and Ctrl-C in `compose up` stops the services instead of
  removing them (`keelson help compose`).

## Upgrade from 0.1.0

Version 0.1.0 did not enforce the following settings. Before you upgrade, check whether enforcing them would break your
workloads.

| Setting | Effect after the upgrade | Details |
|---|---|---|
| An Ingress annotation that restricts access | It is enforced, or the Ingress returns HTTP 503. | `keelson help ingress-annotations` |
| A pod that runs directly on the host, without a container, in a `baseline` or `restricted` namespace | New pods are rejected. | `keelson help pod-security` |
| An AppArmor annotation that the node cannot enforce | The container cannot restart. | `keelson help containers` |
| The default AppArmor profile | After their next start, containers that are not privileged cannot mount file systems. | `keelson help containers` |
| The seccomp profile `RuntimeDefault` | Containers cannot create Linux namespaces. Image builds require the same Keelson version on nodes and control plane hosts. | `keelson help containers` |
| `kubernetes.io/enforce-mountable-secrets` on a ServiceAccount | New pods can use only the Secrets that the ServiceAccount lists. | |
| A ResourceQuota with the scope `VolumeAttributesClass` | The quota limits PersistentVolumeClaims. | |
| The `baseline` or `restricted` level without a pinned version | New pods cannot set `host` in a probe or lifecycle hook. | `keelson help pod-security` |
| Resource requests for all of a node's memory | Part of the memory is reserved for the host, so such pods might not fit. | `keelson help nodes` |
| A store member that requires client certificates but listens on `http://` | The member does not start. | `keelson help store` |

A new NetworkPolicy with `egress: []` and no `policyTypes` does not restrict egress, as in Kubernetes, and causes a
warning. Version 0.1.0 denied all egress. Stored policies are unchanged; add `policyTypes` to such manifests.

If you run Compose projects, also read "Upgrade from an earlier release" in `keelson help compose`.

Two different Keelson releases have the version number 0.1.0. The following notes apply only to the first one, which has
no `keelson upgrade` command:

- The store of the first 0.1.0 release cannot write snapshots, so `keelson upgrade apply` skips the backup and says so.
  To keep a copy, run `keelson down`, copy the cluster directory and run `keelson up` before you install the new version.
- When an API server of the first 0.1.0 release stops, it closes connections that have not yet carried a request.
  kubectl automatically retries on a new connection.
- Store members of the first 0.1.0 release stop without completing requests. To avoid failed requests,
  `keelson upgrade apply` reconnects the API servers to the remaining members before it stops a member. A write can
  still fail if it is sent directly to the stopping member, or if the store has only one member. A failed write might
  still have been stored, so read the key or object before you retry.
- In a cluster created by the first 0.1.0 release, the store has no separate port for requests from nodes. To add the
  port, run `keelson down` and then `keelson up`. Existing node certificates keep their access to the store's regular
  client port. This access ends when the certificates expire or you rotate `client-ca` (`keelson help pki`).
- A cluster created by the first 0.1.0 release continues to run pods directly on the host, without containers. To enable
  containers and the cluster network, run `keelson up --runtime containers`. This command renews the server certificates
  and restarts the control plane. Nodes that existed before this command stay in the host's network namespace. These
  nodes share one IP address, one Service proxy and one DNS server. Running pods keep their DNS settings.

## Limits

- During an upgrade, each new API server or cluster DNS process takes over the listening socket of the process that it
  replaces. The new process needs permission to `ptrace` the old one; root has this permission. If the permission is
  missing, the old server stops first, so connections are refused briefly. The same interruption occurs if the API
  server runs as a static pod.

"""#),
  ManualPage(topic: "backups", aliases: ["backup", "restore"], chapter: "Operations", title: "Back up and restore", text: #"""
# Back up and restore

`keelson backup` writes a running cluster's store, keys and settings to one file. `keelson restore` brings the cluster
back from that file, on the same host or on a new one.

```sh
keelson backup /srv/backup.tar     # on a control plane host; then copy the file to another machine
keelson restore /srv/backup.tar    # on a host of the cluster, or on a new host
```

Both commands also work for `keelson up` and `keelson store up`. For standalone store members and etcd snapshots, see
`keelson help snapshots`. For scheduled backups, S3 and volumes, see `keelson help scheduled-backups`. On this page,
`DIR` is the cluster directory.

## Back up

```sh
keelson backup                                         # writes keelson-TIME.tar to the working directory
keelson backup backup.enc --passphrase-file /root/key  # encrypts the backup
keelson backup --verify backup.enc --passphrase-file /root/key
```

The backup reads from the most up-to-date store member, and works even if the store has no quorum. The file appears
under its name only after it is complete, synced and verified. Only its owner can read it. An existing file is replaced
only with `--overwrite`. If the command is killed, delete the `.partial` file that it leaves.

**A backup contains all Secrets and the private keys of the certificate authorities (CAs).** Encrypt it with
`--passphrase-file`, and keep the passphrase outside the cluster. Take a new backup after you rotate the CAs.

A backup contains all Kubernetes objects, the CAs, the service account key, the store encryption key, the host list, the
add-ons' settings, `cluster.json`, `registries.yaml` and `scheduler.yaml`. It does not contain the following:

| Not in a backup | Location | If it is lost |
|---|---|---|
| Data in PersistentVolumes, unless you use `--volumes` | `DIR/nodes/NODE/volumes`, and any `hostPath` directories | The PVCs are restored without their data |
| Add-on data, such as metrics and registry images | `DIR/addons/NAME/data` | The add-ons start without it |
| The settings of add-ons that run on other hosts | `DIR/addons/NAME` on those hosts | Enable these add-ons again |
| Other hosts' own flags, files and store encryption keys | `DIR` on those hosts | Set them again when the hosts join |
| Container images | `DIR/images` | Nodes pull the images again; you must import or build local images again |
| Pod logs, `emptyDir` volumes and containers' own files | `DIR/nodes/NODE` | Pods start without them |

## Restore

Restore only to undo changes, or if all store members have lost their data. If a member survives, recover as described
in `keelson help hosts`, which preserves the writes after the backup.

`keelson restore` verifies the whole file, the disk space and the host before it changes anything. It then starts the
cluster and prints the remaining steps. If it is interrupted, run it again; `keelson up` fails until you do.

A backup from a host without a store member has no store encryption key, and does not show whether the store was
encrypted. To restore it on a host without a member, first save a key as `DIR/pki/store-encryption.key`
(`keelson help encryption`). It can be a new key. To restore without encryption, add `--allow-unencrypted`.

### On a new host

1. Make sure that the old store and control plane hosts stay off. The restore fails if one of them responds.
2. Install Keelson on the new host, which can have any name and address. Run:

   ```sh
   keelson restore backup.tar
   ```

3. In a multi-host cluster, reconnect each worker node. Its pods keep running, and it needs no token:

   ```sh
   keelson up --server NEW_ADDRESS
   ```

   Nodes reconnect without this command if the new host has the address of an old store host. They also follow the API
   virtual IP, unless the cluster uses `--pki simple`.

4. Run `systemctl enable --now keelson` on the new host. To add control plane hosts, run
   `keelson token create --roles all`.

The new host becomes the only store and control plane host. The old ones are removed with their Nodes and pods, so
replacements can use their names and addresses. Their PersistentVolumes are kept. If an old one has survived, run
`keelson reset --force` on it, which keeps its volumes, and join it again under the same name.

A majority of the old store members could return and run as a second cluster. The restored host therefore contacts the
old store and control plane hosts on port 6444 every second, and each of them stops when it has verified the restore.
Keep the old hosts off until you reset them, because a write that they accept before they stop is not in the restored
cluster. An old cluster with one store member also refuses to start while the restored host has the API virtual IP.
The requests do not reach hosts that joined after the backup, run version 0.1.6 or earlier, or use `--pki simple`. To stop the
requests after the old hosts are destroyed, delete `run/replaced-servers.json` in the cluster directory.

Existing kubeconfigs and service account tokens stay valid. The API virtual IP is kept if it is in the new host's
subnet. Otherwise, choose one with `--api-address`, and change the `server` in your kubeconfigs. `--name`, `--address`
and `--roles` work as for `keelson init`. With the name of an old host, the new host takes over that host's Node.

### On a host of the cluster

1. In a multi-host cluster, run `keelson down` on every other host with the `store` role. Worker nodes can keep running.
2. Run the restore, and confirm it or add `--yes`. It restarts the pods on this host.

   ```sh
   keelson restore backup.tar
   ```

3. On each of the other store hosts, run the following command with the address of the restored host. It moves the
   member's data aside, and adds a new member:

   ```sh
   keelson up --server ADDRESS
   ```

Only the store is rolled back. The host keeps its current keys, CAs and settings, and gets only missing files from the
backup. Each member's previous data is in `DIR/store/MEMBER/before-restore-TIME`, which you can delete.

### Effects of a restore

The store gets a new cluster ID and a much higher revision, and its history is compacted. Clients therefore list their
objects again, without a restart. The revision is derived from the clock, so repeated restores never reuse one.

| Change made after the backup | Result of the restore |
|---|---|
| A worker node joined | It registers again when it reconnects. If the new host has a firewall, first run `keelson token create`, which opens port 6444 to unknown hosts. |
| A host was removed | It stays removed, because hosts record removals in `DIR/pki/host-history.json`. On a new host, run `keelson hosts remove` again. |
| The CAs were rotated | A host of the cluster keeps the new CAs. A new host has the old ones, so nodes that use the new CAs must run `keelson reset --force` and join with a token from `keelson token create --replace NAME`. |
| A pod was created | Its node stops the pod. |
| A PVC was created | The PVC is gone, but the node keeps the volume's data. To reattach it, see `keelson help storage`. |
| A PVC was deleted | The PVC is restored without its data, and `keelson why` says so. |

`keelson hosts` shows a host that joined after the backup as `not registered` until it reconnects. Its name, address
and pod CIDR stay reserved unless you run `keelson hosts remove`.

## File format

An unencrypted backup is a tar file with these entries:

| Entry | Contents |
|---|---|
| `manifest.json` | The format version, the time, the host and the revision |
| `store/snapshot.db` | The store snapshot, in etcd's format |
| `cluster/` | Files of the cluster directory |
| `SHA256SUMS` | The checksums of all other entries, for `sha256sum -c` |

An entry above 16 MiB continues in `NAME.part000001` and so on. To join the parts, run `cat NAME*`.

An encrypted backup starts with `KEELBAK\n`, the version and the iteration count (little-endian, 32 bits each), and a
salt of 32 bytes. The key is derived with PBKDF2-HMAC-SHA256. An empty message follows, and then the tar file in
messages of 64 KiB, of which only the last is shorter. Each message is 16 random bytes, the AES-256-GCM ciphertext and
the tag. Its key is the HMAC-SHA256 of the random bytes, and its nonce is zero. It authenticates the header and its own
index (little-endian, 64 bits).

## Limits

- A restore needs as much memory as a store member. For an encrypted store, it also keeps the snapshot in memory.
- PersistentVolumes contain the path of the cluster directory. To use volumes that you copied without `--volumes`,
  restore to the same path.

"""#),
  ManualPage(topic: "scheduled-backups", aliases: [], chapter: "Operations", title: "Schedule backups, use S3 and back up volumes", text: #"""
# Schedule backups, use S3 and back up volumes

Each control plane host backs up the cluster every 12 hours, and keeps the last 5 backups in `DIR/backups`. `DIR` is the
cluster directory. These backups are lost with the host, and do not contain volumes. To survive the loss of every host,
run this on a control plane host:

```sh
export AWS_ACCESS_KEY_ID=ID AWS_SECRET_ACCESS_KEY=SECRET AWS_ENDPOINT_URL=https://s3.example.com
keelson backups config --s3 s3://my-bucket/prod/ --volumes --passphrase-file /root/key
keelson backups run      # take a backup now, to test the settings
keelson backups list     # list the backups on this host and in S3
```

Keep the passphrase and the credentials outside the cluster. To restore on a new host, set the same variables and run:

```sh
keelson restore s3://my-bucket/prod/ --volumes --passphrase-file /root/key
```

For the contents of a backup and the other steps of a restore, see `keelson help backups`.

## Settings

`keelson backups config` prints the settings. Its flags change them for all hosts.

| Flag | Description | Default |
|---|---|---|
| `--schedule on\|off` | Whether hosts take scheduled backups | `on` |
| `--interval DURATION` | Time between backups, at least `1m` | `12h` |
| `--retention COUNT` | Number of backups that each host keeps, locally and in S3 | 5 |
| `--directory PATH` | Directory on each host, outside `DIR` | `DIR/backups` |
| `--volumes` | Include the data of PersistentVolumes; `--volumes=false` turns this off | off |
| `--passphrase-file FILE` | Encrypt the backups with the file's contents | off |
| `--s3 s3://BUCKET/PREFIX` | Also upload each backup | off |

An empty value, as in `--s3 ""`, restores the default of `--directory`, `--passphrase-file` and `--s3`. The settings,
including the passphrase and the S3 credentials, are in the store key `/backup-settings`. Only store and control plane
hosts can read that key.

## Schedule and retention

A host checks once a minute whether a backup is due, starting five minutes after `keelson up`. A host that was off
takes one backup when it returns. If its clock is set back to before the last backup, it takes a new one.

A failed backup is retried after one minute. The delay doubles up to one hour. If only the upload failed, the host
uploads the same file again. `keelson backups list` and `logs/supervise.log` show the error.

Older backups are deleted only after a new one has been verified in the same destination. Keelson deletes only files
named `scheduled-HOST-ID-TIME` or `pre-upgrade-HOST-ID-TIME` with this cluster's ID, so you can rename a backup to keep
it. A backup fails instead of leaving less than 1 GiB free, or 10% on a disk smaller than 10 GiB.

Each host deletes its own backups. It deletes a backup of a host that is no longer in the cluster only if that backup
is older than 30 days, and if its own newer backups in the same destination satisfy the retention. A restored cluster
has the same ID and settings, so run `keelson backups config --s3 ""` after a trial restore.

`keelson reset` and `apt-get purge` keep `DIR/backups`. `keelson down --purge` and `keelson reset --purge` delete it,
and ask first if you run them in a terminal. They keep it if `DIR` was not empty when the cluster was created.

## Backup before an upgrade

`keelson upgrade apply` first writes `pre-upgrade-HOST-ID-TIME` to the backup directory, even if the schedule is off.
These backups have their own retention count, contain no volumes and are not uploaded. If the backup fails, nothing is
upgraded; `--skip-backup` overrides this. A store host without a control plane writes an unencrypted store snapshot to
`DIR/backups` instead (`keelson help snapshots`).

## S3-compatible storage

```sh
keelson backup s3://my-bucket/manual/today.tar
keelson backups list s3://my-bucket/manual/
keelson restore s3://my-bucket/manual/today.tar
```

If the URL ends with a slash, `keelson backup` chooses a name, and `keelson restore` uses the last uploaded `.tar` or
`.tar.enc` object directly below that prefix. Give each cluster its own prefix.

| Flag | Environment variable | Default |
|---|---|---|
| | `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` | Required |
| | `AWS_SESSION_TOKEN` | None |
| `--s3-endpoint` | `AWS_ENDPOINT_URL_S3`, `AWS_ENDPOINT_URL` | Amazon S3 |
| `--s3-region` | `AWS_REGION`, `AWS_DEFAULT_REGION` | `us-east-1` |
| `--s3-ca-file` | `AWS_CA_BUNDLE` | The system's CAs |

`keelson backups config --s3` saves these values, so run it again to change any of them. Requests use path-style URLs
and the same proxy variables as image pulls (`keelson help images`).

The credentials must allow listing the bucket, and reading, writing and deleting objects. Each upload is downloaded
again to verify it. Files above 8 MiB are uploaded in parts. A host that is killed cannot abort its upload, so add a
lifecycle rule to the bucket that removes incomplete multipart uploads. A restore downloads the backup to `$TMPDIR`, or
to `/var/tmp`.

## Volumes

```sh
keelson backup backup.tar --volumes
keelson restore backup.tar --volumes         # restore the cluster and its volumes
keelson restore backup.tar --volumes-only    # restore missing volumes in a running cluster
```

For each volume, the node freezes the pods that use it, copies the files on its own disk, and thaws the pods. It then
sends the copy through the kubelet API. The copy is crash-consistent: it has the files as they would be if the pods had
been killed. Volumes that share a pod are copied together. Owners, modes, links, extended attributes and sparse files
are preserved. The backup fails if a node with volumes is unreachable or runs a version that cannot copy them.

**A frozen pod does not respond to requests.** The freeze lasts as long as the local copy, which is fast if the volume
is a plain directory on a file system with reflinks. After 10 minutes, the backup fails. Probes do not count during
the freeze. The pods are thawed even if the backup command or the node agent is killed.

**Only volumes that Keelson provisioned are copied.** `keelson backup`, `keelson backups` and `keelson restore` name the
PVCs of all other PersistentVolumes, and `keelson status` reports `BackupIncomplete` for a scheduled backup. Back up
their data separately. Then mark each such volume, so that later backups do not report it:

```sh
kubectl annotate pv NAME keelson.dev/external-backup=true
```

A restore decides for each volume:

| State of the volume | Result |
|---|---|
| Its node is running on another host | Unchanged, because that node has newer data |
| Its data exists on this host | The data is kept. To replace it, run `keelson down`, move `DIR/nodes/NODE/volumes/NAME` away, run `keelson up`, and restore with `--volumes-only`. |
| Otherwise | Restored on this host, with its size limit. The PersistentVolume gets the new node affinity and path. |

Pods that use a volume on its old node or at its old path are deleted, so that their controllers replace them. Recreate
pods without a controller yourself. **Use `--volumes` only after all surviving nodes are running.** If a node returns later, its
newer data stays on its disk, but the PVC uses the restored copy.

In the archive, `volumes/index.json` lists the volumes, and each `volumes/NUMBER.tar` is a tar file with a `NAME/data`
directory for each volume.

## Limits

- A pod's `hostPath` and `emptyDir` volumes are neither copied nor reported.
- Volumes that share no pod are copied one after another, and after the store.
- A node needs free space for a copy of the volumes that it copies together. A restore needs space for the restored
  volumes twice, and puts all of them on one host.
- With `--volumes`, every control plane host copies all volumes in each interval.
- Keelson does not read AWS profiles or instance metadata.
- A host takes scheduled backups only after it has been upgraded to a version that has them. `keelson store up` takes
  none. Upgrading with `keelson down` and `keelson up`, or with `keelson up --restart`, takes no backup first.

"""#),
  ManualPage(topic: "nodes", aliases: ["budgets"], chapter: "Operations", title: "Node maintenance, eviction and failure", text: #"""
# Node maintenance, eviction and failure

This page covers node drains, shutdowns, resource pressure, reboots and failures. This example drains the node `n2`
while keeping the application `web` available:

```sh
kubectl create poddisruptionbudget web --selector=app=web --max-unavailable=1
kubectl get pdb                         # ALLOWED DISRUPTIONS is the number of pods that can be evicted now
kubectl drain n2 --ignore-daemonsets    # evicts one pod, waits for its replacement, then evicts the next
kubectl uncordon n2                     # allows pods to be scheduled on n2 again
```

## Pod disruption budgets

A PodDisruptionBudget defines how many pods must remain healthy during a drain. A pod is **healthy** if it is Ready and
is not being deleted. A percentage in `minAvailable` or `maxUnavailable` is rounded up to a whole number of pods.

| Budget | Pods that must remain healthy |
|---|---|
| `minAvailable: 2` | Two pods, regardless of which controller owns them |
| `minAvailable: 60%` | 60% of the expected pods |
| `maxUnavailable: 1` or `25%` | The expected pods minus this number or percentage |

The number of **expected** pods is the sum of `spec.replicas` over the Deployments, ReplicaSets, StatefulSets and
ReplicationControllers that own the selected pods. If a custom resource owns the pods, the number is read from its scale
subresource. The budget allows no disruptions if that subresource is missing, or if the custom resource has no value at
`specReplicasPath`. The budget's status condition gives the reason.

| Pod state | Result of an eviction request |
|---|---|
| Pending, terminated or being deleted | Succeeds. |
| Healthy | Succeeds if enough other pods are healthy. Otherwise fails with 429, and `kubectl drain` retries. |
| Running but not Ready | Succeeds if the budget is satisfied or sets `unhealthyPodEvictionPolicy: AlwaysAllow`. |
| Running and selected by two budgets | Fails with 500. |

For each eviction, one store transaction decrements the budget's allowed disruptions, adds the `DisruptionTarget`
condition to the pod, and deletes the pod. The same transaction verifies that enough other pods are still healthy. The
budget is therefore enforced even during concurrent drains, or when the budget's status is stale because no controller
manager is running.

## Graceful node shutdown

Sending SIGTERM to the node agent (Keelson's kubelet) stops only the agent; the node's pods keep running. To stop the
pods before the host shuts down, run:

```sh
keelson node shutdown --dir /var/lib/keelson/nodes/n1   # returns when all pods are reported as terminated
keelson node resume --dir /var/lib/keelson/nodes/n1     # cancels the shutdown
```

Pass `keelson node shutdown` the same `--dir` as the node agent. To cancel the shutdown, run `keelson node resume` or
`keelson down`, or reboot the host. A shutdown has three steps:

1. The node becomes NotReady and rejects new pods.
2. Non-critical pods become unready. The node waits up to 5 seconds for all Service proxies to stop routing to these
   pods. It then runs the pods' `preStop` hooks and sends SIGTERM. `keelson node shutdown --grace-period` (default 20s)
   caps each pod's grace period.
3. Critical pods (priority class `system-cluster-critical` or `system-node-critical`) are stopped last, in the same way
   as other pods. `keelson node shutdown --critical-grace-period` (default 10s) caps their grace period.

Regardless of exit codes, the pods that a shutdown stops become `Failed` with the reason `Terminated` and the
`DisruptionTarget` condition. Only pods that have a controller are replaced. If the node agent restarts, it continues
the shutdown. If the store is unavailable, the pods still stop, but `keelson node shutdown` fails. Unlike
`kubectl drain`, a shutdown ignores PodDisruptionBudgets.

To run the shutdown automatically, save this unit as `/etc/systemd/system/keelson-node-shutdown.service` and enable it.
When the host shuts down, systemd stops this unit before the other Keelson units (`keelson help install`).

```ini
[Unit]
After=keelson.service keelson@agent.service keelson@proxy.service network.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStop=keelson node shutdown --dir /var/lib/keelson/nodes/n1
TimeoutStopSec=100
[Install]
WantedBy=multi-user.target
```

## Node-pressure eviction

The node agent checks the host's resources every second. When a resource falls below its threshold, the node gets a
condition and a taint, such as `node.kubernetes.io/disk-pressure`. The taint prevents scheduling on the node.

| Signal | Measures | Default threshold | Condition |
|---|---|---|---|
| `memory.available` | The host's MemAvailable | `100Mi` | MemoryPressure |
| `nodefs.available`, `nodefs.inodesFree` | The file system of the node directory | `5%:512Mi`, `5%:10k` | DiskPressure |
| `imagefs.available`, `imagefs.inodesFree` | The file system of the image directory | `5%:512Mi`, `5%:10k` | DiskPressure |
| `pid.available` | Free process and thread IDs | `5%:1k` | PIDPressure |

A threshold with two values, such as `5%:512Mi`, means the smaller of 5% of the capacity and 512Mi. A large disk can
therefore be almost full before pods are evicted. The node agent has the same eviction flags as the kubelet. With
`keelson up`, set these flags with `--agent-flag NAME=VALUE`.

| Flag | Example | Meaning |
|---|---|---|
| `--eviction-hard` | `'memory.available<1Gi,nodefs.available<10%'` | Evict immediately, with a 1-second grace period. Replaces all default thresholds. An empty value disables hard eviction. |
| `--eviction-soft` | `'memory.available<2Gi'` | Evict after the soft grace period. Pods are first removed from their Services. |
| `--eviction-soft-grace-period` | `memory.available=90s` | How long a resource must stay below its soft threshold before pods are evicted. |
| `--eviction-max-pod-grace-period` | `30` | The maximum termination grace period in a soft eviction, in seconds. |
| `--eviction-minimum-reclaim` | `nodefs.available=1Gi` | Continue to evict until this amount is free in addition to the threshold. |
| `--eviction-pressure-transition-period` | `5m` (default) | How long the node waits before it clears a pressure condition. |

Under disk pressure, the node first removes the logs of terminated pods. It also removes images that no pod has used
within the node agent's `--minimum-image-ttl-duration`. Images that you added with `keelson image load` or
`keelson image build` are not removed.

While a resource stays below its threshold, the node evicts pods one at a time. Pods that use more than they request are
evicted first. Among these, the node chooses the pod with the lowest priority. If priorities are equal, it chooses the
pod that exceeds its requests the most. Critical pods are not evicted.

An evicted pod is `Failed` with the reason `Evicted`. The pod's status message, its `DisruptionTarget` condition and an
event report the threshold, the available amount and each container's usage.

A node under pressure rejects new pods unless they are critical. If only memory is low, the node rejects only BestEffort
pods that do not tolerate the memory pressure taint. A ReplicaSet counts its failed pods that were created in the last
10 minutes, including rejected and evicted pods. When the count reaches three times `replicas`, the ReplicaSet waits
before it creates more pods. The delay starts at 1 second and doubles up to 1 minute.

## Labels, taints and the number of pods

Set these node agent flags with `--agent-flag NAME=VALUE` on `keelson up`, `init` or `join`:

```sh
keelson up --agent-flag node-labels=disk=ssd --agent-flag max-pods=200
```

| Flag | Example | Meaning |
|---|---|---|
| `--node-labels` | `disk=ssd,topology.kubernetes.io/zone=a` | Labels of the Node. |
| `--register-with-taints` | `gpu=true:NoSchedule` | Taints of the Node. |
| `--max-pods` | `110` (default) | The maximum number of pods. A node has IP addresses for about 250 pods. |

As with the kubelet, labels and taints are set only when the Node object is created. To change them later, use
`kubectl label` and `kubectl taint`. A node cannot set labels in the `kubernetes.io` and `k8s.io` domains, such as
`node-role.kubernetes.io/control-plane`. The exceptions are the prefixes `node.kubernetes.io` and
`kubelet.kubernetes.io`, and the standard labels for host name, architecture, operating system, region and zone. The
control plane enforces these label restrictions.

## Reserved resources

The node agent's `--system-reserved` and `--kube-reserved` flags reserve resources for the host and for Keelson, for
example `cpu=500m,memory=1Gi,pid=1000`. Both reservations are subtracted from the node's capacity. The remainder
determines the resource settings of `/keelson`, the parent cgroup of all pods. Nodes on the same host share this cgroup,
so give these nodes the same reservations.

| Resource | Reserved by default | Effect of the remainder |
|---|---|---|
| `cpu` | Nothing | Sets `allocatable` and the CPU weight of the cgroup. Pods can still use idle CPU time. |
| `memory` | The smaller of 20% and 512Mi | Sets the memory limit of the cgroup. `allocatable` is that limit minus the hard eviction threshold. |
| `ephemeral-storage` | Nothing | Sets `allocatable`. |
| `pid` | Nothing | Limits the processes and threads of all pods together. |

The default memory reservation applies if neither `--system-reserved` nor `--kube-reserved` lists `memory`. To reserve
nothing, set `--system-reserved` to an empty value.

The node agent's `--pod-max-pids` flag limits the processes and threads of each pod. The default, `50%`, is half of the
smaller of `kernel.pid_max` and `kernel.threads-max`. The value `-1` removes the limit. A new value applies to a pod
when one of its containers starts. In a pod that runs as host processes, each container has its own limit. PID limits
require the `pids` cgroup controller. Without it, the default limit is not applied, and a node agent with an explicit
limit does not start.

If the host runs out of memory, the kernel first kills the processes that have the highest OOM score:

| Process | `oom_score_adj` |
|---|---|
| Keelson daemons, and the process that runs each pod's containers | -999 |
| Guaranteed and `system-node-critical` pods | -997 |
| Burstable pods | 3 to 999, depending on their requests; 999 if run without a container |
| BestEffort pods | 1000 |

Keelson needs `CAP_SYS_RESOURCE` to set a negative `oom_score_adj`.

## Unexpected reboot

After a reboot without `keelson node shutdown`, the node agent restarts the pods saved in its `--dir` directory,
according to their `restartPolicy`. If the store (Keelson's etcd) does not respond within 10 seconds, the pods start
anyway and receive their service account tokens later. Pods that use ConfigMaps or Secrets wait for the store, and
containers with `imagePullPolicy: Always` wait for the registry. Services and network policies work from copies on the
node's disk (`keelson help proxy`).

## Delete a Node

As with the kubelet, a Node that you delete stays deleted while its node agent keeps running. The node's pods are deleted
after 40 seconds. To register the Node again, restart the node agent, for example with `keelson up --restart` on that host.
The new Node has the labels and taints from the agent's flags, and on a control plane host the label
`node-role.kubernetes.io/control-plane`. A node agent that was not connected to the store at the time of the deletion
registers its Node again when it reconnects. To remove a host permanently, see `keelson help hosts`.

## Node failure

If a node agent sends no heartbeat within its `--node-lease-duration` (default 10s), its node becomes NotReady and gets
the `node.kubernetes.io/unreachable` taint. The node's pods are removed from their Services 4 to 5 seconds later. The
pods are deleted when their toleration of that taint expires, by default after 300 seconds. They remain `Terminating`
because they might still be running. A Deployment replaces `Terminating` pods, but a StatefulSet waits until the old
pods are removed. A pod without a controller is not replaced.

If more than 55% of the nodes are unreachable, the likely cause is a network problem between the nodes and the store.
Keelson then evicts no pods. The pods of an unreachable node stay in their Services for 5 minutes. Time during which no
node is Ready does not count toward these 5 minutes. When the share of unreachable nodes falls to 55% or less, the nodes
that are still unreachable have 20 seconds to reconnect. After that, their pods are removed from Services. An outage of
the store itself does not count as missed heartbeats.

If you are certain that the machine is powered off, mark the node as out of service:

```sh
kubectl taint node n2 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute
```

The `out-of-service` taint immediately removes all of the node's pods that do not tolerate it. Before you start the node
agent again, empty `pods/` in its `--dir` directory. Otherwise the agent might run the old pods until it connects to the
store. Finally, remove the taint.

## Limits

- Only the Eviction API and scheduler preemption respect a PodDisruptionBudget. `kubectl delete`, rollouts, taints and
  node-pressure eviction do not.
- A PodDisruptionBudget with a percentage or `maxUnavailable` needs the expected number of pods (`status.expectedPods`).
  Keelson cannot compute that number if a pod has no controller, or if its controller has no scale subresource (such as
  a Job or DaemonSet). `kubectl describe pdb` then shows a warning. If such a budget selects a Job pod, even a completed
  one, the budget blocks all evictions. If Keelson cannot compute the number, use an integer `minAvailable`.
- The transaction that evicts a pod verifies that up to 100 other pods are still healthy. If a PodDisruptionBudget
  requires more than 100 healthy pods, the pods beyond the first 100 are checked just before the transaction.
- Disk eviction thresholds are not subtracted from `allocatable`.
- Eviction under memory pressure is based on the host's available memory. It ignores any memory limit on the node
  agent's own cgroup.
- Files in PersistentVolumeClaims and `hostPath` volumes do not count toward any pod's disk usage.
- The `imagefs` thresholds do not trigger evictions, because containers write to the node's file system (`nodefs`).
- Nodes do not have the `node.alpha.kubernetes.io/ttl` annotation, because node agents watch ConfigMaps and Secrets
  instead of caching them for a fixed time.

"""#),
  ManualPage(topic: "logging", aliases: [], chapter: "Operations", title: "Container logs and log collectors", text: #"""
# Container logs and log collectors

Nodes store container logs at the same paths as the kubelet, in the same CRI format. A log collector that runs as a
DaemonSet only needs to mount the host's `/var/log`.

```sh
ls /var/log/pods /var/log/containers
keelson up --agent-flag container-log-max-size=50Mi --agent-flag container-log-max-files=3
```

| Path | Contents |
|---|---|
| `/var/log/pods/NAMESPACE_POD_UID/CONTAINER/0.log` | The output of the container. The number is its restart count. |
| `/var/log/pods/NAMESPACE_POD_UID/CONTAINER/0.log.YYYYMMDD-HHMMSS` | A rotated file |
| `/var/log/containers/POD_NAMESPACE_CONTAINER-ID.log` | A symbolic link to the current file |

The node keeps the logs of the current and the previous run of each container. These logs are removed when the pod is
deleted, or when you run `keelson down --purge` or `keelson reset`. `kubectl logs` also reads the rotated files. Logs
count toward the container's `ephemeral-storage` limit. For the logs of deleted pods, see `keelson help gone`.

## Configure the location and rotation

The following flags of `keelson agent` configure container logs. With `keelson up`, set them with
`--agent-flag NAME=VALUE`.

| Flag | Default | Meaning |
|---|---|---|
| `--container-log-max-size` | `10Mi` | The size at which a file is rotated. A file is rotated at most once per second, so it can grow larger. |
| `--container-log-max-files` | `5` | The number of files for each run of a container, including the current file |
| `--pod-logs-dir` | `/var/log/pods` | The directory for the logs of new pods. With an empty value, logs are stored in the node's data directory and no links are created. |

In two cases, `--pod-logs-dir` is empty by default, so logs are stored in the node's data directory:

- The node runs pods as host processes (`--runtime process`).
- The file `/var/lib/kubelet/cpu_manager_state` exists, which shows that a Kubernetes kubelet has run on the host. A
  kubelet deletes all logs in `/var/log/pods` that do not belong to its own pods. If you no longer run the kubelet, set
  `--pod-logs-dir=/var/log/pods` on the node agent.

Several Keelson nodes and clusters can share a host. Each node removes only its own logs, but a collector on that host
sees the logs of all of them.

## If the log directory is full or read-only

Containers keep running. A container that starts while the log directory is full or read-only stores its log in the
node's data directory, where `kubectl logs` can read it but collectors cannot. The output of containers that are already
running is lost until the directory is writable again. The node agent logs a warning when the file system becomes full.

## DaemonSets that mount /var/lib/kubelet

A node that runs containers creates `/var/lib/kubelet` with the subdirectories `pods`, `plugins`, `plugins_registry`,
`device-plugins` and `pod-resources`, so that pods can mount them as `hostPath` volumes. Keelson does not remove these
directories. For a host with several nodes or with a kubelet, see `keelson help csi`.

The volumes of pods are in `/var/lib/keelson/nodes/NODE/pods/UID/volumes`. To exclude their mounts from node-exporter,
add `var/lib/keelson/.+` to its `--collector.filesystem.mount-points-exclude` pattern.

## Logs of Keelson's components

Each component appends to `logs/NAME.log` in the cluster directory. Every 10 seconds, the cluster supervisor rotates the
logs that exceed 10 MiB, including its own: it copies the file to `NAME.log.1` and truncates it. The component is paused
during the truncation, so no line is lost. Without a cluster supervisor, components keep logging, but nothing is rotated.

A server logs at most five failed TLS handshakes per minute. The next warning states how many were suppressed. A
connection that closes without sending any data, such as a TCP health check, is not logged.

## Limits

- Rotated files are not compressed.
- If a pod started before you upgraded from a Keelson release without the `--pod-logs-dir` flag, its logs stay in the
  node's data directory. To make these logs available to collectors, recreate the pod, for example with
  `kubectl rollout restart`.
- Nodes do not serve the pod resources API. Backup tools find only NFS and CSI volumes in `/var/lib/kubelet/pods`.

"""#),
  ManualPage(topic: "why", aliases: [], chapter: "Operations", title: "Diagnose an object with keelson why", text: #"""
# Diagnose an object with keelson why

`keelson why` explains in one sentence why an object is pending, not ready or stuck terminating, and suggests a fix. For
a list of common symptoms, see `keelson help troubleshooting`.

```sh
keelson why pod/web
keelson why web                        # you can omit the kind
keelson why deploy/web -n shop --all   # also show the result for each node
```

```text
pod/web is Pending because it does not fit on any of the 2 nodes: n2 has been cordoned and n1 has insufficient cpu; it
would fit if you scale batch/report from 3 to 2, or with a request of 1400m cpu, or if you uncordon n2.
```

The output starts with the object's state, followed by the causes, from general to specific. A semicolon separates the
causes from the suggested fix.

Like `keelson get`, `keelson why` reads directly from the store and changes nothing. It runs the scheduler's filters and
the pod admission checks itself, so it needs no running API server, scheduler or controller manager.

`keelson why` exits with code 0 if it prints an explanation, even for an unhealthy object. It exits with code 1 if the
object does not exist. To inspect a pod that was already deleted, see `keelson help gone`.

For a failing object, a second line names the last change by a user before the failure began (`keelson help history`). It
considers the object, its owners, and the ConfigMaps, Secrets and PVCs of its first failing pod, but not changes of
metadata alone. If no pod is failing, the start of the failure is unknown, and the latest change is named.

## Checks for each kind

| Object | Checks |
|---|---|
| Pod | Scheduling gates, PVCs, filter results for each node, preemption, node health, image pulls, crashes and probes |
| Deployment, ReplicaSet, StatefulSet, DaemonSet, ReplicationController | The newest unavailable pod. If there is none: a paused rollout, an exceeded quota or another admission failure |
| Job | Suspension, its pods, and the cause of its failure |
| PersistentVolumeClaim (PVC) | Its StorageClass, the available volumes, the provisioner, and the pod that uses it |
| Service | Its selector, its pods, its `targetPort` and its load balancer |
| Node | Heartbeats, readiness, and disk, memory or PID pressure |
| Ingress | Its IngressClass, the nodes that serve it, its Secrets and its Services |
| NetworkPolicy | Whether all nodes enforce it, and how many pods it selects |
| Any terminating object, including a namespace | Remaining contents, objects that still use it, and the controller of each finalizer |

`keelson why` can also report that the scheduler or controller manager has stopped, or that a host's clock is wrong.

## Suggestions for unschedulable pods

If a pod does not fit on any node, `keelson why` simulates one change at a time against all scheduler filters. It
reports the smallest change of each type that would make the pod fit:

- If the new pods of a rollout cannot fit until old pods are deleted, `keelson why` suggests a higher `maxUnavailable`.
- To free resources for the pod, `keelson why` can suggest scaling down one other workload, or deleting one pod that has
  no controller. The simulation removes pods in the order in which the workload's controller would delete them.
- `keelson why` can suggest reducing the pod's request for one resource. The suggested value is the total for all
  containers of the pod.
- If a topology spread constraint counts tainted nodes that the pod cannot use, `keelson why` suggests
  `nodeTaintsPolicy: Honor`.
- `keelson why` can suggest adding one label to one node, to satisfy the pod's node selector or the node affinity of the
  pod or of a volume that it uses. Labels with the prefix `kubernetes.io/` are not suggested, because they state facts
  about the host, such as its name.
- `keelson why` can suggest removing one taint from one node, or uncordoning one node.

## Show details for each node

`keelson why --all` prints a table in addition to the explanation. For an unschedulable pod, each row shows a node, a
filter that rejects the node, and the relevant values. For a schedulable or running pod, the table shows how the
scheduler would score each node now. A column header such as `NodeAffinity*2` is the name of a score plugin and its
weight.

To score the nodes, `keelson why` reads the scheduler configuration from `scheduler.yaml` in the cluster directory. To
use another file, set `--scheduler-config`.

## Limits

- `keelson why` simulates adding a label on at most 20 nodes, and removing a taint on at most 20 nodes. It does not find
  fixes that require several changes.
- For a group of pods that must be scheduled together (`keelson help scheduler`), `keelson why` ignores preemption when
  it checks whether enough pods fit. The scheduler does consider preemption.
- Kubernetes does not record which controller owns a finalizer. `keelson why` assumes that the owner is the field
  manager that added the finalizer. To find the controller's pod, it looks for a pod whose name contains the field
  manager's name.
- `keelson why` detects an incorrect clock only if an object's timestamp is more than one minute ahead of the clock on
  the host where you run the command.
- `keelson why` and `keelson get` read directly from the store, and do not use a kubeconfig. Run them on a control plane
  host. On a worker node or another machine, use `kubectl describe` and `kubectl get`.

"""#),
  ManualPage(topic: "history", aliases: [], chapter: "Operations", title: "See what changed and who changed it", text: #"""
# See what changed and who changed it

Keelson records every change to the objects that users declare, and keeps it for 7 days. To revert changes, see
`keelson help undo`.

```sh
keelson history --since 1h                    # all changes that you may read; narrow them with -n, --user or a kind
keelson history deploy/web                    # one object, with every changed field
keelson get deploy/web --at 30m -o yaml       # the object as it was, even if it has been deleted
keelson diff --from 2h --to 1h -n shop        # the difference between two states
keelson blame deploy/web                      # who last set each field
```

```text
REVISION   TIME                   USER    CLIENT            ACTION
412        2026-12-31T09:12:40Z   ci      Helm/4.2.0        created
977        2026-12-31T10:03:18Z   alice   kubectl/v1.36.4   updated
    ~ spec.template.spec.containers[web].image: "web:1.4" -> "web:1.5"
```

A point in time is a duration before now (`90m`, `2d`), an RFC 3339 time (`2026-12-31T10:00:00Z`), or a store revision
(`977`). `--since 977` starts after that revision. These commands connect to the API server with your kubeconfig, and
accept `-o json`. `keelson why` names the last change before a failure, and the dashboard has a timeline.

## What is recorded

Every field except `status` and `metadata.managedFields` is recorded, also for custom resources. After a
CustomResourceDefinition is deleted, name its kind as `PLURAL.GROUP`. These objects are not recorded:

- Pods, Endpoints and EndpointSlices that a controller manages. If a user deletes such a pod, that is recorded.
- Events, Leases, ControllerRevisions, IPAddresses, VolumeAttachments, CSINodes, CSIStorageCapacities and ResourceSlices.

| Writer | USER | CLIENT |
|---|---|---|
| An API client | The authenticated user | The first word of its `User-Agent`, and who impersonated the user, if anybody did |
| A built-in controller | The process, such as `controller-manager-1` | Such as `controller/deployment`; `--no-controllers` hides these |
| `keelson apply` or `keelson delete` | The store user, usually `root` | `keelson` |
| A direct write to the store | The store user | `<unknown>` |

The action `deleted` is the request to delete an object. If finalizers or a grace period delay the deletion, `removed`
follows. `finished` means that a Job or a pod has completed or failed.

## Permissions and Secrets

The history of one object requires the permission to `get` it. A list contains only the kinds and namespaces that you may
`list`. A RoleBinding gives access only to changes since its namespace was created, so only a ClusterRoleBinding gives
access to a deleted namespace, even after it has been restored.

Diffs show which keys of a Secret changed, but not their values. `keelson get secret NAME --at TIME -o yaml` shows the
values. On disk, the content of every object is encrypted with AES-256-GCM; object names and user names are not. The key is
in the store, at `/history/key`, so `keelson help encryption` protects it.

To erase a leaked value, first change or delete the object. Then erase all versions but the current one:

```sh
keelson history secret/db --purge
```

This requires the verb `purge` on the object, through a ClusterRoleBinding such as one for `cluster-admin`. The history
shows who purged it. An API server that is stopped erases its copy when it starts. The store keeps old values until its
next compaction, for up to ten minutes. Backups and other objects, such as Helm's release Secrets, are not changed.

## Storage and gaps

Each API server keeps a complete copy under `history/` in the cluster directory. The copy does not count towards the
store's quota, and compaction does not affect it. Set the limits with `keelson up --apiserver-flag NAME=VALUE`:

| Flag | Meaning | Default |
|---|---|---|
| `history-retention` | How long changes are kept; `0` stops recording, and leaves the files | `7d` |
| `history-max-size` | Disk space, but at most a tenth of the disk; above it, the oldest changes expire early | `1Gi` |

The current version of an object never expires. The metric `keelson_history_bytes` shows the size. Writes to the cluster
never wait for the history; if recording fails, `keelson status` and the metric `keelson_history_failing` report that.

After an outage, an API server reads the changes that it missed from the store. If the store has compacted them, or the
host is new, it copies them from another API server. Otherwise the history has a gap, as it does after a restore.
`keelson history` shows the gap, and then its net changes with the user `<unknown>`. `get --at` and `diff` refuse a point
inside a gap.

A corrupted file is also shown as a gap. To copy the history from another API server instead, remove the server's directory
and restart the server. Files that belong to another store are moved to a `before-...` subdirectory, which you can delete.

In a manual setup, pass `--history-dir` and `--history-peers` to `keelson apiserver`. Its store certificate needs the role
`apiserver` (`keelson help roles`).

## API

The routes `changes`, `objects`, `diff` and `blame` take the parameters `resource`, `namespace` and `name`, and those that
are named like the flags above:

```sh
kubectl get --raw '/apis/history.keelson.dev/v1/changes?resource=deployments&since=1h'
```

## Limits

- Backups do not contain the history.
- The size limit is shared by all namespaces, so one busy writer shortens the history of all. The history therefore does
  not replace an audit log (`keelson help audit`).
- A request without an object name can read at most 64 MiB of objects.
- While store members of an earlier release run, changes can have the user `<unknown>`, or the API server's name.

"""#),
  ManualPage(topic: "undo", aliases: [], chapter: "Operations", title: "Undo changes and deletions", text: #"""
# Undo changes and deletions

`keelson undo` reverts changes from the history (`keelson help history`). It shows a preview and asks before it writes.
`--yes` skips the question, and `--dry-run` stops after the preview.

```sh
keelson undo deploy/web                       # the last change of this object by a user
keelson undo namespace/shop                   # after a deletion: the namespace, its objects and its local volumes
keelson undo -n shop --since 30m              # all changes by users in a namespace
keelson undo --user alice --since 10m         # one user's changes, such as a Helm upgrade
keelson undo --revision 977                   # one change from keelson history
keelson undo --id 2051364187                  # an earlier undo; each undo prints its ID
```

Undoing an update restores the fields that it changed. Undoing a creation deletes the object. Undoing a deletion also
restores what was deleted with the object: the contents of a namespace, the objects of a CustomResourceDefinition, and
dependents. Undoing the scale-down of a StatefulSet restores the PVCs that it deleted. For `KIND/NAME`, a deletion and a
creation by one user within a minute are one change, as in `kubectl replace --force`.
Other changes by built-in controllers are not reverted, because the controllers follow the restored objects.

The writes are ordinary API requests with your credentials, so they pass authorization and admission. Objects that you may
not read are left out. The exit code is 1 if anything else could not be undone.

## Conflicts

Later changes to other fields are kept. The undo refuses to start if somebody else, or a controller such as the
autoscaler, has since changed one of the same fields. It also refuses to delete an object that somebody else has changed, or
that has other contents or dependents, and to replace an object that was deleted or created again. `--force` overrides this,
but never replaces a new PVC, Job or pod with an earlier one.

## Interruptions

An undo is not atomic. If it is interrupted, or a write is refused, run the same command again within a day. It
continues with the same ID, and `--since` means the same point as in the first run.

Repeating a finished undo changes nothing, with one exception. For `KIND/NAME` alone, an update or a deletion by the undo
is now the last change, so it is reverted in turn.

## Restored objects

A restored object has a new UID and creation time, and starts without a status. Owner references and the field managers of
server-side apply are restored.

| Object | Result |
|---|---|
| Finished Job or pod | Not created again. A Job that had not finished starts from the beginning. |
| Pods, ReplicaSets and Jobs of a controller | Left to the controller. `kubectl rollout history` starts again. |
| Service | Keeps its cluster IP and node ports, if they are still free |
| ServiceAccount | Tokens that were issued for the old one stay invalid |
| PVC with a local volume | Gets its data back for 24 hours (`keelson help storage`). If the data is gone, the undo says so, and the PVC stays `Pending`. |
| PVC with a retained or static volume | Is bound to that volume again, if you may update the PersistentVolume |
| PVC whose CSI volume was deleted | Gets an empty volume; the preview says so |

An undo does not revert changes to the files in a volume, or anything outside the cluster. For those, see
`keelson help backups`.

## Protect an object from deletion

```sh
kubectl annotate pvc data keelson.dev/protected=true
```

Until you remove the annotation or set it to `false`, nobody can delete the object, its namespace or its
CustomResourceDefinition. If its owner is deleted, the object stays. Evictions and built-in controllers can still delete
a protected pod. The annotation prevents mistakes; anybody who may update the object can remove it, and
`keelson store del` ignores it.

"""#),
  ManualPage(topic: "gone", aliases: [], chapter: "Operations", title: "View logs and exit codes of deleted pods", text: #"""
# View logs and exit codes of deleted pods

`keelson gone` shows the last log lines, exit codes, peak resource usage and events of deleted pods. A node keeps this
history for 24 hours after it removes a pod.

```sh
keelson gone                        # deleted pods in the current namespace; use -n or -A for other namespaces
keelson gone deploy/web             # deleted pods of one workload, even if the workload was deleted too
keelson gone -l app=web -o json
keelson gone web-5dc566f68c-52h9d   # the full history of one pod, including its logs
```

```text
NAME                   END         RESTARTS   PEAK-CPU   PEAK-MEMORY   GONE   NODE   OWNER
web-df47d696b-f7vbz    Completed   0          13m        2Mi           6s     n1     Deployment/web
web-5dc566f68c-52h9d   Error:1     1          13m        2.2Mi         6s     n1     Deployment/web
```

In the output of `keelson gone`, the END column shows why the pod terminated, with the exit code of a failed container.
GONE is the time since the pod was removed. PEAK-CPU and PEAK-MEMORY are the sums of the containers' individual peaks.

By default, `keelson gone` lists the 500 most recently deleted pods (up to 5,000 with `--limit`). If you specify a pod
name, it shows the last 5 pods with that name (up to 20 with `--limit`). If it finds no deleted pod with that name, the
command exits with code 1. As in Kubernetes, `kubectl logs` returns `NotFound` for a deleted pod.

## Recorded data

| Category | Data |
|---|---|
| Pod | Node, owner, labels, and the reason for an eviction, a preemption or an exceeded deadline |
| Last two runs of each container | Exit code, reason, message, start time and finish time |
| Logs | The last 200 lines of each recorded run, up to 64 KiB per run and 256 KiB per pod |
| Memory | The peak usage of each container as reported by the kernel, including the page cache |
| CPU | The peak usage of each container, averaged over an interval of 5 to 15 s or over an entire run |
| Events | Up to 50 distinct events that the node reported for the pod, with their counts |

Control characters in logs are printed as escape sequences such as `\x1b`. With `-o json`, the original characters are
preserved.

## Permissions and API

To read the history of a pod, a user needs the `get` permission on `pods/log` for that namespace and pod name. If a
namespace was deleted and created again, a RoleBinding in the new namespace does not give access to the old namespace's
pods. Only a ClusterRoleBinding gives access to the history of a deleted namespace.

The history is also available from the API server:

```sh
kubectl get --raw '/apis/history.keelson.dev/v1/gonepods?owner=Deployment/web&labelSelector=app&limit=10'
kubectl get --raw /apis/history.keelson.dev/v1/namespaces/shop/gonepods/db-0     # add ?uid=UID to select one pod
```

## Storage and retention

The history of each pod is one file under `nodes/NODE/gone/pods` in the cluster directory. The history is not written to
the store. To erase the history of a pod early, for example because the pod logged a password, delete the file whose
name ends with the pod's UID.

Recording the history does not delay pod deletion.

Each node stores at most 256 MiB of history, for at most 16,384 pods. When the node reaches either limit, it deletes the
oldest history files of the namespace whose history uses the most disk space.

## Limits

- Events from the scheduler and controllers are shown only until they expire from the store, after one hour. For a pod
  that was never scheduled, these events are the only history.
- `keelson gone cronjob/NAME` finds only the pods of scheduled Jobs, which it recognizes by their generated names. For a
  Job that was created with `kubectl create job --from`, use `job/NAME`.
- The API server reads the history from up to 32 ready nodes in parallel. If a node does not respond within 5 s, the
  output names that node and omits its pods.
- If the node agent is killed, up to 10 s of events and usage samples are lost. If the disk is full or the power fails,
  the history of the most recently deleted pods can be lost.
- For static pods, the history records neither the owning workload nor the namespace UID. Reading their history
  therefore requires a ClusterRoleBinding. Both limitations also apply to pods that started before you upgraded from a
  release without `keelson gone`.
- Without cgroups, or with cgroup v2 before Linux 5.19, peak memory is estimated from samples taken every 10 s.

"""#),
  ManualPage(topic: "top", aliases: [], chapter: "Operations", title: "View resource requests and usage", text: #"""
# View resource requests and usage

`keelson top` shows how much CPU, memory and storage is requested, used and free. It reports on the entire cluster, each
node or each pod.

```sh
keelson top pool                          # totals for all nodes
keelson top nodes --sort-by=memory.free   # the node with the most free memory first
keelson top pods -A -l app=web --sort-by=cpu -o json
```

Example output of `keelson top pool`:

```text
RESOURCE   TOTAL    REQUESTED   USED          FREE     PHYSICAL
cpu        4        2m (0%)     1993m (99%)   3998m    2
memory     47.1Gi   8Mi (0%)    1.4Gi (5%)    47.1Gi   23.5Gi
pods       220      2 (0%)      2 (0%)        218      220
storage    504Gi    0 (0%)      181Gi (71%)   504Gi    252Gi
FREE is the amount that new pods can request, regardless of actual usage.
n1, n2 share one host: each node reports the host's full capacity, but usage is counted once.
```

## Columns and sorting

| Column | Description |
|---|---|
| TOTAL | The sum of the nodes' `allocatable` resources. |
| REQUESTED | The requests of all scheduled pods that have not terminated. Includes init containers and pod overhead, calculated as the scheduler does. |
| USED | The measured usage of the entire host, including processes outside pods, or `-` if unknown. In the `pods` row, the number of Running pods. |
| FREE | TOTAL minus REQUESTED, calculated for each node and then summed. |
| PHYSICAL | The total with each host counted once. Shown only if several nodes share a host. The USED percentage is relative to this value. |

In `keelson top nodes`, the columns CPU, MEMORY, PODS and STORAGE show the node's allocatable resources. In
`keelson top pods`, CPU, MEMORY and STORAGE show the pod's usage, and REQ and LIMIT show its requests and limits.

`keelson top nodes` and `keelson top pods` accept `--sort-by=memory`, which sorts by memory usage in descending order.
The flag also accepts `memory.requested`, `memory.total` (nodes), `memory.free` (nodes) and `memory.limit` (pods). You
can replace `memory` with `cpu`, `storage` or, for nodes, `pods`.

## How usage is measured

`keelson help autoscaling` explains how Keelson measures CPU and memory usage. Storage usage is measured on the filesystem
that contains the node directory (`nodes/NODE` in the cluster directory). The storage usage of a pod consists of its
logs, its emptyDir volumes and the files that its containers write. The storage usage of a node is the filesystem's
capacity minus its available space.

## Required permissions

`keelson top` connects to the API server. To select a cluster, pass a kubeconfig file (`--kubeconfig`) or a cluster
directory (`--dir`). `top pool` and `top nodes` require permission to list nodes and all pods. Showing CPU and memory
usage requires access to `metrics.k8s.io`, and showing storage usage requires access to `nodes/proxy`.

For the metrics endpoints of the nodes, see `keelson help kubelet-api`.

## Limits

- `top pool` includes nodes that are cordoned, tainted or not ready. Use `-l` to select nodes by label.
- FREE in `top pool` is a sum over all nodes. A pod that requests less than FREE still might not fit on any one node.
- `top pods` shows totals per pod. For the usage of each container, use `kubectl top pods --containers`.
- PersistentVolumeClaims and extended resources are not shown. If two nodes on one host use separate disks of the same
  size, `keelson top pool` counts only one of the disks in USED and PHYSICAL.
- If a node needs more than 5 s to measure the disk usage of its pods, the node's storage usage is not shown.

"""#),
  ManualPage(topic: "kubelet-api", aliases: ["kubelet"], chapter: "Operations", title: "The kubelet API", text: #"""
# The kubelet API

Each node agent (Keelson's kubelet) serves the kubelet API on HTTPS port 10250. Prometheus, metrics-server and log
collectors authenticate to this API with a service account token. This example reads the container metrics of the node
`n1`:

```sh
kubectl create serviceaccount scraper
kubectl create clusterrole scraper --verb=get --resource=nodes/metrics
kubectl create clusterrolebinding scraper --clusterrole=scraper --serviceaccount=default:scraper
kubectl get configmap kube-root-ca.crt -o jsonpath='{.data.ca\.crt}' > ca.crt
IP=$(kubectl get node n1 -o jsonpath='{.status.addresses[?(@.type=="InternalIP")].address}')
curl --cacert ca.crt -H "Authorization: Bearer $(kubectl create token scraper)" https://$IP:10250/metrics/cadvisor
```

The node agent listens on the node's IP and on 127.0.0.1. It does not serve the kubelet's health port 10248.

In a single-host cluster, a node agent selects a free port if port 10250 is in use. If several nodes share an IP
address, only the first node uses port 10250. The Node's `status.daemonEndpoints.kubeletEndpoint.Port` always has the
actual port.

## Endpoints

| Path | Content | Subresource of `nodes` |
|---|---|---|
| `/metrics` | Running pods and containers, pod start duration, `kubelet_volume_stats_*`, certificate expiry, and the agent's process metrics | `metrics` |
| `/metrics/cadvisor` | CPU time, throttling, memory, limits, OOM kills, threads and disk I/O per container; network traffic per pod | `metrics` |
| `/metrics/resource` | CPU time and memory working set of the node, each pod and each container | `metrics` |
| `/metrics/probes` | `prober_probe_total` | `metrics` |
| `/metrics/proxy`, `/metrics/dns`, `/metrics/scheduler`, `/metrics/controller-manager` | The metrics of that component on the node's host, if it listens on its default port | `metrics` |
| `/stats/summary` | CPU, memory, network, disk and volume usage, as JSON | `stats` |
| `/logs/` | The files in the host's `/var/log`; symbolic links that lead out of it are not followed | `log` |
| `/pods`, `/runningpods` | The node's pods, as a PodList | `pods` or `proxy` |
| `/configz` | The agent's settings, as a KubeletConfiguration | `configz` or `proxy` |
| `/healthz` | `ok` | `healthz` or `proxy` |
| `/containerLogs/NAMESPACE/POD/CONTAINER` | A container's log | `proxy` |
| `/exec/...`, `/attach/...`, `/portForward/...` | Streams to a pod | `proxy`, with the verb `create` |
| `POST /volumes/NAME` | A copy of a volume (`keelson help scheduled-backups`) | None: only the API server's client certificate is accepted |

All paths except `/exec`, `/attach` and `/portForward` require the RBAC verb `get`. Unlike in Kubernetes, `get` on
`nodes/proxy` never allows running commands. However, this permission exposes the specs and logs of all pods on the
node. Grant monitoring tools `nodes/metrics` instead of `nodes/proxy`.

You can also reach the kubelet API through the API server, except for `/containerLogs`, `/exec`, `/attach` and
`/portForward`. Requests through the API server require `get` on `nodes/proxy`:

```sh
kubectl get --raw /api/v1/nodes/n1/proxy/stats/summary
```

## Authentication and authorization

The node agent verifies a client's bearer token with a TokenReview, and checks the user's permission with a
SubjectAccessReview. A client certificate must be signed by `agent-ca`. The agent skips the SubjectAccessReview only for
requests that present an API server's client certificate.

| Status | Cause |
|---|---|
| 401 | The request has no credentials, or the token is invalid, expired or for another audience than the API server |
| 403 | The user lacks the permission that the response names |
| 429 | Too many requests are waiting for an API server |
| 503 | No API server responded, and the result is not cached |

The node agent caches up to 1024 authentication and authorization results, so a revoked token or permission still works
for a short time. To change how long results are cached, use `keelson up --agent-flag NAME=VALUE`:

| Flag | Default | Cached result |
|---|---|---|
| `authentication-token-webhook-cache-ttl` | 2m | A token is valid |
| `authorization-webhook-cache-authorized-ttl` | 5m | A request is allowed |
| `authorization-webhook-cache-unauthorized-ttl` | 30s | A request is denied, or a token is invalid |

## The serving certificate

A node agent's certificate is signed by `agent-ca`, and is valid for the node's name and its IPv4 InternalIP. The
`ca.crt` file that pods receive with their token contains both `api-ca` and `agent-ca`, so clients do not need to skip
verification. A node's certificate never includes a name or an address of the `kubernetes` Service, so the certificate
cannot be used to impersonate that Service.

## Limits

- The pods in `/pods` have no owner references or creation timestamp.
- `/logs/` does not support `?query=` or range requests, and does not read the systemd journal.
- `/stats/summary` reports disk usage per pod, but not per container. There is no `container_fs_usage_bytes`.
- The metrics of a container disappear when it exits. An OOM kill of the container's main process therefore appears in
  the pod status, but not in `container_oom_events_total`.
- Hollow nodes (simulated nodes that run no containers) do not serve these endpoints.
- API discovery does not list `nodes/proxy`, and admission webhooks are not called for `nodes/proxy` requests.

"""#),
  ManualPage(topic: "dashboard", aliases: ["page"], chapter: "Operations", title: "Web dashboard", text: #"""
# Web dashboard

The dashboard shows the live state of the cluster in your browser: workloads, pods, logs, rollouts, metrics and
certificates. It is built into every API server and loads nothing from other hosts.

```sh
keelson dashboard                          # print a single-use sign-in link
xdg-open "$(keelson dashboard)"            # open the link in your browser
keelson dashboard --kubeconfig ada.yaml    # sign in as another user
```

## Views and keyboard shortcuts

| Key | View | Contents |
|---|---|---|
| `1` | Topology | Connections between Ingresses, Services and workloads, and the objects that each workload owns |
| `2` | Pods | The pods on each node, colored by status, CPU usage or memory usage |
| `3` | Rollouts | A timeline of the pods in the latest rollout, the changes in each revision, and events; buttons to promote, abort or retry a canary |
| `4` | Logs | Live container logs; for deleted pods, the last log lines, exit codes and peak resource usage |
| `5` | Why | All objects that are stuck, with the diagnosis from `keelson why` |
| `6` | Metrics | A PromQL query field, alerts and four charts; requires the `monitoring` add-on |
| `7` | Store | The role, Raft term and lag of each store member |
| `8` | Certificates | The certificates and CAs on the API server's host, and the days until they expire |
| `9` | Pipelines | The latest release of each pipeline: its commit, its stage durations, and the log lines of a failure |
| `0` | Status | The findings of `keelson status` with their fixes, and the state of each host |
| `t` | History | A timeline of changes with their users and diffs, together with events |
| `r` | Resources | The objects of any kind, including custom resources, in pages of 100, and their YAML |
| `s` | Shell | A terminal in a running container that has `sh` |
| `b` | Keys | The store's keys, with desired state next to actual state. The values of Secrets and of the nodes' Ingress records are hidden. |

Use the arrow keys to move between items, and Enter to open the details of an object. Press `/` to filter, `n` to select a
namespace, and `?` to list all shortcuts. In the details panel, you can scale or restart a workload, or delete a pod.

The URL contains the current view and selection, so you can bookmark or share it. The dashboard follows the dark mode
setting of your system.

The dashboard updates objects with API watches, which resume after a lost connection. While the dashboard is
disconnected, a banner shows the time of the last update. The dashboard polls other data, but only while that data is
displayed: resource usage and cluster status every 5 seconds, alerts every 2 seconds, and store member status three
times per second.

## Access the dashboard from another machine

In a cluster created with `keelson up`, the API server is reachable only from its own host. On the other machine, open
an SSH tunnel to that host with this command, and then open the link that `keelson dashboard` printed:

```sh
ssh -N -L 6443:127.0.0.1:6443 HOST
```

## Browser certificate warning

The browser shows a TLS warning because it does not trust the cluster's certificate authority (CA). Before you continue,
check that the SHA-256 fingerprint in the browser matches the output of this command:

```sh
openssl x509 -noout -fingerprint -sha256 -in /var/lib/keelson/pki/api/apiserver-1.crt
```

To remove the warning, import `pki/api-ca.crt` from the cluster directory into the browser. The browser then trusts that CA
for every website, so use a separate browser profile. If the browser prompts you to select a client certificate, cancel the
prompt.

## Connections in the Topology view

The Topology view draws connections as arrows, which it infers from object specs, not from measured traffic. A
connection has no arrow if the Service name appears only in a ConfigMap, Secret or image.

| Arrow | Meaning |
|---|---|
| Solid | An Ingress uses the Service as a backend, or the Service selects the workload's pods |
| Dashed | The workload's `env`, `command` or `args` contains the Service name, such as `http://api`, `db:5432`, `db.shop.svc` or `DB_HOST=db` |
| Dotted | A NetworkPolicy with a `podSelector` allows one workload to connect to the other |

A Compose project shows only its services. A dashed arrow there can also stand for `depends_on`.

## RBAC permissions

A dashboard session uses the credentials of the user who created the sign-in link. Its requests are authorized by RBAC and
recorded in the audit log. For example, a user with the `view` role in one namespace sees only that namespace, and has no
Scale, Restart or Delete buttons.

The Why view, which diagnoses stuck objects, reads only objects that the user can list. Without cluster-wide access, the
user sees the scheduler's message for an unschedulable pod instead of the reason why each node cannot run the pod.

The Shell view requires `create` permission on `pods/exec`. The Keys view requires `list` permission on all resources.

The Metrics view requires `get` permission on `services/proxy` in the `keelson-monitoring` namespace. The Store,
Certificates and Status views require this role:

```sh
kubectl create clusterrole page-health --verb=get --non-resource-url=/page/api/store,/page/api/certificates,/page/api/status
```

## Sign-in links and sessions

A sign-in link can be used once, with any API server of the cluster, and expires after 5 minutes. A session expires after
12 hours, or earlier if the user's certificate or token expires. To sign out, click your user name at the top of the page.

To sign out all users, run `keelson store del /page/ --prefix`. Always run this command after you replace a compromised
certificate authority (CA).

The secret that authenticates a dashboard session has two parts. One part is a cookie (HttpOnly, Secure,
SameSite=Strict). The other part is sent in the `Keelson-Page-Key` header, which other websites can neither read nor
send. Every read and write request requires both parts, so the cookie alone does not grant access to `exec` or `proxy`.

The API server never logs, audits or stores the session cookie or the `Keelson-Page-Key` header, and never forwards them
to pods or extension API servers. The API server adds `Content-Security-Policy: sandbox` when it forwards a response
from a pod or an extension API server to a dashboard session or an anonymous user. Scripts in those responses therefore
cannot access the dashboard.

## Modify the dashboard

The dashboard consists of plain HTML, CSS and JavaScript modules in `Sources/AddOns/Dashboard/Assets/Web`. After you change
them, run `Sources/AddOns/Dashboard/Assets/generate.py` and rebuild Keelson.

```sh
PAGE_PICTURES=/tmp/pictures Tests/EndToEnd/run addons/test_page.   # save desktop, phone and dark mode screenshots
Tests/EndToEnd/run --whole addons/test_page_load                   # measure frame and update times with 1,000 pods
python3 -B Fixtures/dashboard/screenshot.py                        # update the screenshot in the manual
```

## Limits

- The dashboard requires a browser released in mid-2024 or later, and is tested only in Chromium. The connection to the
  API server must use HTTP/2, including through any proxy.
- The dashboard shows at most 5,000 pods, 150 objects in the Topology view, 5,000 in Resources, and 20 in Why. It
  reports when items are omitted.
- The Logs view initially loads 500 lines and keeps at most 2,000. Lines are truncated to 4,000 characters.
- The rollout timeline omits pods that were deleted while the dashboard was closed. The timeline shows only the latest
  readiness change of each pod.
- The terminal is a VT100 without colors, and keeps its initial size. The shell ends when you leave the view.
- The ages of objects are calculated with the browser's clock.
- If a connection is dropped without being closed, the dashboard detects the failure after 35 seconds.
- A cluster can have at most 4,096 dashboard sessions and 4,096 unused sign-in links. Signing in requires the store to
  have quorum.
- If the API server runs without `--cluster-dir`, the Certificates view lists only the certificates named in the API
  server's flags, and the Status view is not available.
- If you set up the store (Keelson's equivalent of etcd) manually, grant the API server access to all key prefixes that
  `keelson help roles` lists for `apiserver`. See `keelson help manual-setup`.

"""#),
  ManualPage(topic: "apiserver", aliases: ["fairness"], chapter: "Operations", title: "API server", text: #"""
# API server

The API server serves the Kubernetes API over HTTPS. `keelson up` and `keelson init` start it for you. This page explains
how to check its health, configure it and protect it from overload.

```sh
kubectl get --raw '/readyz?verbose'                      # show the health checks
keelson up --apiserver-flag max-requests-inflight=800    # set a flag, and restart the API servers
```

## Configure the API server

The flags of `keelson apiserver` have the same names as those of kube-apiserver. To set the following flags, pass
`--apiserver-flag NAME=VALUE` to `keelson up` or `keelson init`:

| Flags | Purpose |
|---|---|
| `--oidc-*`, `--enable-bootstrap-token-auth` | Authentication: `keelson help authentication` |
| `--service-account-issuer`, `--api-audiences` | Issuer and audiences of service account tokens |
| `--audit-policy-file`, `--audit-log-*` | Audit logging: `keelson help audit` |
| `--max-requests-inflight`, `--max-mutating-requests-inflight` | Concurrency: see "API Priority and Fairness" |
| `--tls-min-version`, `--tls-cipher-suites` | Minimum TLS version, such as `VersionTLS13`, and allowed ciphers; for node agents, set the same flags with `--agent-flag` |
| `--history-retention`, `--history-max-size` | Cluster history: `keelson help history` |
| `--request-timeout`, `--log-level` | Request timeout and log verbosity |

Values that you pass with `keelson up --apiserver-flag` persist across restarts. Passing `--apiserver-flag` in a later
command replaces all of the saved values. If a value is a file path, the file must exist at the same path on every
control plane host.

To start an API server manually:

```sh
keelson apiserver --endpoints https://127.0.0.1:12379 --cacert ca.crt --cert c.crt --key c.key \
  --secure-port 6443 --tls-cert-file api.crt --tls-private-key-file api.key --client-ca-file users.crt \
  --service-account-key-file sa.pub --service-account-signing-key-file sa.key \
  --kubelet-client-certificate agents.crt --kubelet-client-key agents.key --kubelet-certificate-authority nodes.crt
```

To forward requests to extension API servers, `keelson apiserver` needs `--proxy-client-cert-file` and
`--proxy-client-key-file` (`keelson help custom-resources`). To show all of the cluster's certificates in the web UI
(`keelson help dashboard`), set `--cluster-dir` to the cluster's data directory. Otherwise, the UI shows only the
certificates that you pass to this API server.

Keelson does not implement some kube-apiserver flags that restrict access, such as `--anonymous-auth`. The API server
refuses to start if you set such a flag, either on the command line or as an environment variable, such as
`KEELSON_ANONYMOUS_AUTH`.

## High availability and consistency

API servers are stateless, so you can run any number of them. Each API server caches all keys under `/registry/` with a
single watch on the store, and serves requests from that cache.

A read without `resourceVersion` includes every write that any API server has already acknowledged. An outdated cache
never causes an API server to reject a valid request. A client can resume a watch on any API server, including one that
has just started.

## Health checks and metrics

`/healthz` includes the check `etcd`. All of `/healthz`, `/livez` and `/readyz` accept `?verbose` and `?exclude=NAME`.
Each check also has its own path, such as `/readyz/etcd`.
`/readyz` does not include the `etcd` check, because the API server can still serve cached reads when the store has lost
quorum. `/metrics` uses the metric names of kube-apiserver.

## Supported features

- **Authentication and authorization:** client certificates, bearer tokens, impersonation, and RBAC with the default
  Kubernetes roles. Service account tokens are signed with ES256.
- **Formats:** JSON, YAML, protobuf and tables; JSON patch, merge patch, strategic merge patch, and server-side apply with
  managed fields. Discovery and OpenAPI cover every kind in Kubernetes 1.36.
- **Protocols:** HTTP/1.1 and HTTP/2 on the same port.
- **Compression:** if the client accepts gzip, responses larger than 128 KiB are compressed. Watches, logs and responses
  over loopback are never compressed.
- **Pod access:** logs, exec, attach and port forwarding are relayed to the node agent. The `proxy` subresource forwards
  HTTP requests to a pod or Service. See `keelson help exec`.
- **Other endpoints:** `kubectl get componentstatuses`, `/.well-known/openid-configuration`, `/openid/v1/jwks` and
  `/api/v1/watch/...` work as in kube-apiserver. A watch can also use a WebSocket.

## Supported kinds

| Kinds | Documentation |
|---|---|
| Namespace, Pod, ReplicaSet, Deployment, ConfigMap, Secret, ServiceAccount, ResourceQuota, LimitRange, PriorityClass, Event, Node, Lease, RBAC roles and bindings | The Kubernetes documentation |
| StatefulSet, DaemonSet, ReplicationController, Job, CronJob, HorizontalPodAutoscaler, PodDisruptionBudget | `keelson help workloads` |
| PersistentVolume, PersistentVolumeClaim, StorageClass | `keelson help storage` |
| RuntimeClass | `keelson help pods` |
| Service, EndpointSlice, Endpoints | `keelson help services` |
| Ingress, IngressClass | `keelson help ingress` |
| NetworkPolicy | `keelson help network-policies` |
| CertificateSigningRequest | `keelson help authentication` |
| Webhook configurations, admission policies and policy bindings | `keelson help admission` |
| CustomResourceDefinition, APIService | `keelson help custom-resources` |
| FlowSchema, PriorityLevelConfiguration | See "API Priority and Fairness" |

## Node authorization and Leases

A node authenticates as the user `system:node:NAME` in the group `system:nodes`. This user can read the objects that the
node's pods use. It can update the node's own Node and Lease objects, and the status of the node's pods.

A node that runs the Kubernetes kubelet is considered unreachable after 50 seconds without renewing its Lease in
`kube-node-lease`. Keelson's node agent writes its Lease only once, and sends heartbeats directly to the store instead
of renewing the Lease. While a node sends heartbeats, the API server returns the current time as the Lease's
`renewTime`. These `renewTime` changes produce no watch events.

## API Priority and Fairness

FlowSchemas and PriorityLevelConfigurations divide an API server's capacity among its clients. The default objects are
the same as in Kubernetes. With these defaults, a client that sends too many requests does not delay nodes, leader
election or health checks.

A FlowSchema assigns each request to a priority level and a flow (a group of requests, such as one user's). The response
headers `X-Kubernetes-PF-FlowSchema-UID` and `X-Kubernetes-PF-PriorityLevel-UID` show the assignment. This example
limits the service accounts in the namespace `reports` by giving them a separate priority level:

```yaml
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata: {name: batch}
spec:
  type: Limited
  limited: {nominalConcurrencyShares: 5, limitResponse: {type: Queue, queuing: {queues: 8, handSize: 2}}}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata: {name: batch}
spec:
  priorityLevelConfiguration: {name: batch}
  rules:
  - subjects: [{kind: ServiceAccount, serviceAccount: {namespace: reports, name: "*"}}]
    resourceRules: [{verbs: ["*"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"], clusterScope: true}]
```

### Concurrency limits and status 429

As in Kubernetes, a seat is the capacity to execute one request at a time. An API server's total number of seats is the
sum of `--max-requests-inflight` (default 400) and `--max-mutating-requests-inflight` (default 200). Priority levels get
seats in proportion to their shares, and can borrow idle seats from levels that allow lending.

Each executing request uses one seat (one unit of the concurrency limit). If no seat is free, the request waits in a
queue of its priority level. If the queues are full or the wait exceeds a quarter of `--request-timeout`, the request
fails with status 429 and a `Retry-After` header. Health checks and requests from the group `system:masters` need no
seat and are never queued.

A request stops counting toward the concurrency limit (releases its seat) when it starts waiting for a webhook, an
extension API server, a node agent, watch events or a slow client.

### CPU time

An API server processes all requests on one thread. To keep one large request from delaying the others, it divides CPU
time among the priority levels of API Priority and Fairness. The API server filters lists in chunks of 512 objects,
encodes them in chunks of 128 objects or 128 KiB, and serves other requests between chunks. It also processes initial
watch events, OpenAPI documents and request bodies larger than 16 KiB in chunks.

Priority levels get CPU time in proportion to their `nominalConcurrencyShares`. Within a level, flows (groups of
requests, such as one user's) are served round-robin. The `exempt` priority level gets CPU time as if it had 100 shares.
A large list response in protobuf format stays in memory until it is fully encoded. The API server therefore encodes at
most four such responses at a time for each priority level.

### Label indexes

The API server indexes a label the first time a list request filters more than 512 objects with a selector such as
`app=web`. That first request scans all the objects. Later list, watch and delete requests that select by that label
examine only the objects with the requested label value. Each index covers one label of one kind. An API server starts
with no indexes and creates at most 32.

### Flow control metrics

| Metric (`apiserver_flowcontrol_...`) | Description |
|---|---|
| `dispatched_requests_total` | Requests that started executing |
| `rejected_requests_total` | Rejected requests, by `reason` |
| `current_executing_requests`, `current_executing_seats` | Executing requests, and the seats that they use |
| `current_inqueue_requests` | Queued requests |
| `request_wait_duration_seconds` | Time that requests spent in a queue |
| `nominal_limit_seats` | Seats assigned to each priority level |

To benchmark fairness, run `KEELSON=.build/release/keelson python3 Bench/fairbench.py` in the source repository. It
measures the latency of node, leader election and health check requests while 500 clients list 100,000 ConfigMaps. It
also measures the latency of selecting ten of those ConfigMaps by label.

## Troubleshoot unreadable keys and crashes

A key under `/registry/` is unreadable if its value cannot be decoded or does not contain the object's name. An
unreadable key makes `keelson status` fail. The API server logs `unreadable key in the store` and counts the key in the
metric `keelson_apiserver_unreadable_keys`. Affected requests fail with status 500 and a `StorageReadError` that names
the key:

- Requests for an object with an unreadable key fail, as do lists and new watches that would include it.
- A write fails if admission control needs an object whose key is unreadable. That object can be a Namespace,
  ResourceQuota, LimitRange, webhook configuration, admission policy or policy binding.
- Evictions fail if a PodDisruptionBudget is unreadable.
- Requests for custom resources fail if the key of their CustomResourceDefinition is unreadable.

While an object's key in the store is unreadable, open watches receive no events for that object. Either restore the
key's value with `keelson store put`, or delete the object by name with `kubectl delete` or `keelson delete`. Deleting
an unreadable object skips admission control, finalizers and the grace period. A key whose last path segment is not a
valid object name is also unreadable, but does not make list requests fail. Delete such a key with `keelson store del`.

An object written by an older Keelson version can contain an invalid value, such as a number that is too large for a
32-bit field in `status`. A patch of that object must correct or remove the invalid field. Otherwise, the patch fails
with status 422 and names the field.

If an API server crashes, its log shows the request or key that it was processing, for example
`fatal: crashed while processing POST /api/v1/...`.

## Size limits

| Input | Limit | Status if exceeded |
|---|---|---|
| Request body | 3 MiB | 413 |
| YAML body after alias expansion | 3 MiB, 128 nesting levels | 400 |
| Stored object, including defaults and `managedFields` | 1,472 KiB; status updates can add 48 KiB | 413 |
| Nesting depth of a stored object | 240 levels | 400 |
| Storage key of a new object | 2,048 bytes | 422 |
| JSON patch | 10,000 operations; 3 MiB copied by `copy` operations; 2^26 array elements shifted by insertions and removals | 413 |
| Strategic merge patch | 8 entries for the same list element | 400 |
| Default values added by a custom resource schema | 1.5 MiB for each object | 422 |
| NetworkPolicy peers that use selectors, and named ports | 1,024 for each direction | 422 |
| RBAC privilege escalation check (compares a role with the permissions of its author) | 100 million steps, enough if the role and its author each have about 3,000 rules | 403 |
| Consecutive Unicode combining marks | 128 | 400; 404 in a URL |

Objects larger than 1,536 KiB are rejected by the store, not by the API server. To allow them, raise the store's
`--max-request-bytes`. A dry run does not reach the store, so it accepts such an object. The table's limits on the size
and nesting depth of a stored object do apply to dry runs, and also to controllers and `keelson apply`. If an existing
object exceeds one of these two limits, you can still read it, delete it, or update it without enlarging it.

## Limits

- The API server does not encrypt individual resources such as Secrets. For encryption at rest, encrypt the store's files
  (`keelson help encryption`).
- Each API server retains the last 20,000 changes, up to 32 MiB, so that clients can resume watches. A watch that starts
  before the oldest retained change fails with status 410, and the client must list the objects again.
- The API server buffers up to 256 KiB of unread data for each connection. It closes the connection if the client reads
  nothing for 30 seconds.
- Request headers can be at most 1 MiB.
- In YAML and pretty-printed JSON responses, indentation stops increasing after 40 levels.

"""#),
  ManualPage(topic: "manual-setup", aliases: ["agent", "by-hand", "static-pods"], chapter: "Operations", title: "Set up a cluster manually", text: #"""
# Set up a cluster manually

`keelson up` and `keelson init` generate the certificates and start the Keelson processes. You can also do both
yourself. This page sets up a single-host cluster with openssl and a shell, and then describes the node agent and static
pods.

Run the commands in the next four sections as root in an empty directory, with `ADDRESS` set to the host's IP address.
This setup does not renew certificates or restart processes. To have systemd restart the processes, see
`keelson help install`.

## Create the TLS certificates

The cluster uses five certificate authorities (CAs); see `keelson help pki`. The store (Keelson's replacement for etcd)
uses three: one for its peers, one for clients and one for nodes. The other two are for the Kubernetes API and the node
agents. In a certificate, the common name (CN) is the user, and the organization (O) is the role or group.

```sh
new() { name=$1 subject=$2; shift 2
  openssl req -x509 -newkey ec -pkeyopt group:P-256 -nodes -days 365 -subj "$subject" -keyout $name.key -out $name.crt "$@"; }
cert() { new $2 $3 -CA $1.crt -CAkey $1.key -addext basicConstraints=CA:FALSE ${4:+-addext subjectAltName=$4}; }
for ca in peer-ca client-ca node-ca api-ca agent-ca; do new $ca /CN=$ca; done
cert peer-ca   peer        /CN=m1 IP:$ADDRESS
cert client-ca member      /CN=m1 IP:$ADDRESS
cert node-ca   node-port   /CN=m1 IP:$ADDRESS
cert client-ca root        /O=root/CN=root
cert node-ca   n1          /CN=n1
cert api-ca    api         /CN=api IP:$ADDRESS,IP:10.96.0.1,DNS:kubernetes.default.svc
cert api-ca    admin       /O=system:masters/CN=admin
cert api-ca    n1-api      /O=system:nodes/CN=system:node:n1
cert agent-ca  n1-agent    /CN=n1 DNS:n1
cert agent-ca  api-agents  /CN=kube-apiserver-kubelet-client
openssl genpkey -algorithm ec -pkeyopt group:P-256 -out tokens.key
```

## Start the store

```sh
cat > roles.json << END
{"roles": [{"name": "node", "permissions": [
  {"key": "/nodes/{cn}/actual/", "prefix": true, "access": "readwrite"},
  {"key": "/nodes/{cn}/heartbeat", "access": "readwrite"},
  {"key": "/network/wireguard/{cn}", "access": "readwrite"},
  {"key": "/nodes/{cn}/", "prefix": true, "access": "read"},
  {"key": "/network/", "prefix": true, "access": "read"},
  {"grants": "/nodes/{cn}/grants", "access": "read"}]}]}
END
keelson store serve --name m1 --data-dir m1 --certificate-roles roles.json --auto-compaction-retention 5m \
  --initial-cluster m1=https://$ADDRESS:2380 --initial-advertise-peer-urls https://$ADDRESS:2380 \
  --listen-peer-urls https://$ADDRESS:2380 --peer-cert-file peer.crt --peer-key-file peer.key --peer-trusted-ca-file peer-ca.crt \
  --listen-client-urls https://$ADDRESS:2379 --advertise-client-urls https://$ADDRESS:2379 \
  --cert-file member.crt --key-file member.key --trusted-ca-file client-ca.crt \
  --listen-node-urls https://$ADDRESS:2381 --node-cert-file node-port.crt --node-key-file node-port.key \
  --node-trusted-ca-file node-ca.crt > store.log 2>&1 &
```

For a store with three members, give each member its own name, address and certificates. List all three members in
`--initial-cluster` and in every `--endpoints` flag. To run three members on one host, you can use `keelson store up`
instead. See `keelson help sidecars`.

## Start the control plane

```sh
STORE="--endpoints https://$ADDRESS:2379 --cacert client-ca.crt --cert root.crt --key root.key"
for name in default kube-system kube-public kube-node-lease; do
  echo "{apiVersion: v1, kind: Namespace, metadata: {name: $name}}" | keelson apply $STORE -f -
done
keelson apiserver $STORE --tls-cert-file api.crt --tls-private-key-file api.key --client-ca-file api-ca.crt \
  --service-account-signing-key-file tokens.key --kubelet-certificate-authority agent-ca.crt \
  --kubelet-client-certificate api-agents.crt --kubelet-client-key api-agents.key > apiserver.log 2>&1 &
keelson controller-manager $STORE --root-ca-file api-ca.crt --api-servers $ADDRESS:6443 --kube-dns-service > controllers.log 2>&1 &
keelson scheduler $STORE > scheduler.log 2>&1 &
```

In the example above, the control plane uses `root.crt`, which grants administrator access to the store. For the more
restrictive roles that `keelson up` uses, see `keelson help roles`.

## Start a node

```sh
NODE="--endpoints https://$ADDRESS:2381 --cacert node-ca.crt --cert n1.crt --key n1.key"
keelson agent $NODE --node n1 --dir n1 --address $ADDRESS --pod-cidr 10.244.0.0/24 --cluster-dns 10.96.0.10 \
  --tls-cert-file n1-agent.crt --tls-private-key-file n1-agent.key --client-ca-file agent-ca.crt \
  --api-servers $ADDRESS:6443 --api-cacert api-ca.crt --api-cert n1-api.crt --api-key n1-api.key > agent.log 2>&1 &
keelson proxy $NODE --node n1 --node-ip $ADDRESS > proxy.log 2>&1 &
keelson dns $NODE --node-ip $ADDRESS --agent-dir n1 > dns.log 2>&1 &
```

To verify the cluster, run
`kubectl --server https://$ADDRESS:6443 --certificate-authority api-ca.crt --client-certificate admin.crt --client-key admin.key get nodes`.
The output lists the node `n1`. Each additional node needs its own name, address, `--pod-cidr` and certificates (like
`n1.crt`, `n1-api.crt` and `n1-agent.crt`).

## Run a node agent

The node agent, `keelson agent`, is Keelson's equivalent of the kubelet. It runs the pods that are assigned to its node
and reports their status. It reads these pods directly from the store. A minimal command
line is:

```sh
keelson agent --node n1 --endpoints https://127.0.0.1:12379 --cacert ca.crt --cert n1.crt --key n1.key
```

A separate process, the pod supervisor, runs each pod's containers. Pods therefore keep running while the node agent is
down, and the restarted agent reconnects to them. While the store is unavailable, the node keeps its pods running and
restarts their containers. For eviction, shutdown, reboots and node failure, see `keelson help nodes`.

The `reserve` file in the node directory (`keelson agent --dir`) occupies 4 MiB. When the disk is full, the node agent
frees this space so that pods can still be deleted.

### Enable logs and exec

If the node agent runs on a separate host, set `--address` to an IP address that the API servers can reach. The default
is 127.0.0.1. `kubectl logs`, `kubectl exec` and other streaming requests require these TLS flags:

| Process | Flags | Certificate requirement |
|---|---|---|
| Node agent | `--tls-cert-file`, `--tls-private-key-file`, `--client-ca-file` | The certificate's DNS name is the node name. |
| API server | `--kubelet-client-certificate`, `--kubelet-client-key`, `--kubelet-certificate-authority` | The CN is `kube-apiserver-kubelet-client`. |

### Enable service account tokens and events

The node agent requests tokens and records events through an API server. Start the agent with `--api-servers`,
`--api-cacert`, `--api-cert` and `--api-key`. The client certificate must have the common name `system:node:NAME` and
the organization `system:nodes`.

A node can get tokens only for its own pods. By default, a token's audience must be listed in one of the pod's projected
volumes. To allow another audience, grant the node the RBAC verb `request-serviceaccounts-token-audience`, with the
audience as the resource.

### Choose the runtime

`keelson agent --runtime containers` runs pods in containers, and `--runtime process` runs them directly on the host. A
pod can select its own runtime (`keelson help pods`). If you omit `--runtime`, the node keeps the runtime that it last
used. A new node defaults to `containers` if the host can run containers. A node created before Keelson supported
containers keeps `process` after an upgrade. The `process` runtime does not require root.

With `keelson agent --host-processes=off`, the node rejects pods that would run directly on the host, without a
container. See `keelson help pod-security`.

`kubectl describe node` reports runtime problems in these conditions:

| Condition | Meaning |
|---|---|
| `ContainersUnavailable` | The node cannot run containers, for example because the agent is not root or runc is missing. |
| `LimitsUnkept` | CPU or memory limits are not enforced, because the agent cannot create cgroups. |

### Simulate nodes

A hollow node is a simulated node that runs no containers. Use hollow nodes to test a cluster with many pods. This
command runs 20 hollow nodes:

```sh
keelson agent --hollow 20 --seed 1 --endpoints https://127.0.0.1:12379 --cacert ca.crt --cert c.crt --key c.key
```

The certificate in `keelson agent --cert` needs read and write access to each hollow node's key prefix in the store,
`/nodes/NAME/`. Set its organization (O) to `root`, or to the name of a role with that access (`keelson help roles`).
Two pod annotations control the simulated containers. You can change both while the pod runs:

| Annotation | Effect |
|---|---|
| `keelson.dev/hollow-run-time: 2s` | The main containers exit this long after each start. |
| `keelson.dev/hollow-exit-code: "1"` | The main containers exit with this code. The default is 0. |

## Static pods

The node agent runs static pods from manifest files on its host, even without a control plane. Set the manifest
directory with `keelson agent --pod-manifest-path`. The default is `manifests/` under the agent's `--dir`.

```sh
kubectl run web --image=nginx --dry-run=client -o yaml > /var/lib/keelson/nodes/n1/manifests/web.yaml
kubectl get pod web-n1
```

- Each `.yaml`, `.yml` or `.json` file must contain one Pod. Unknown fields are ignored.
- If you change a file, the node agent stops the old pod and then starts the new one. If you remove the file, the agent
  stops the pod.
- If a file becomes invalid, the node agent logs the error and leaves the pod running. If the agent restarts while the
  file is still invalid, it stops the pod.
- If two files define the same pod, the agent uses the file whose name sorts first. A backup copy whose name ends in
  `.yaml` can therefore override the original file.
- Each static pod has a mirror pod in the API, named `<pod>-<node>`. You can use the mirror pod with `kubectl get`,
  `logs` and `exec`. If you delete the mirror pod, it is re-created and the static pod is not affected.
- If the API server rejects the mirror pod, for example because its namespace does not exist, the static pod still runs.
- If a static pod is evicted or does not fit on the node, the agent retries within 20 seconds.

### Run the control plane as static pods

```sh
keelson up --static-pods        # or keelson init; only for a new cluster
kubectl get pods -n kube-system
kubectl logs -n kube-system apiserver-1-n1
```

With `keelson up --static-pods`, the API servers, controller managers and schedulers run as static pods. The node agent
of the first node (such as `n1`) restarts them when they exit. These pods run directly on the host, without a container,
so they do not need an image. The store members and the node agent do not run as pods; a background process started by
`keelson up` supervises them.

To configure the control plane pods, use the flags of `keelson up`. That command overwrites manual edits to the
manifests. If a host runs a store member, its control plane pods use only that member and do not fail over to members on
other hosts.

## Limits

- A static pod cannot use ConfigMaps, Secrets, PersistentVolumeClaims or service accounts.

"""#),
  ManualPage(topic: "benchmarks", aliases: ["benchmark", "figures"], chapter: "Operations", title: "Benchmarks", text: #"""
# Benchmarks

This page compares Keelson's CPU use, memory use and latency with etcd, Kubernetes and other programs. To install those
programs and run the benchmarks, run this command as root in a clone of the repository. It needs micromamba, and takes about
70 minutes after the build:

```sh
Bench/run
```

The script contains the full command line for each section. It exits with 1 if a benchmark fails. The comparison with
Kubernetes and the 150,000-pod cluster currently fail, because they miss the targets in their sections.

**Hardware.** The results are from one run of each benchmark, with Keelson 0.1.13 on a virtual machine with two Intel Xeon
cores at 2 GHz, 23 GiB of memory, an ext4 disk and Debian 12. The machine shares its host with other machines, so ratios
are more reliable than absolute times. Servers and load generators share the two cores.

A hollow node is a simulated node that runs no containers. PSS (proportional set size) counts shared memory once, and RSS
(resident set size) counts it in every process.

## Store compared with etcd

`storebench` starts etcd and Keelson in turn on the same disk, and sends both the same load with 256-byte values. It
fails if a value that it reads differs from the value that was written.

The table shows the CPU time of three members together, in microseconds per request, with 1,000 clients. Reads are
linearizable. The figures are medians of three rounds.

| Request | Keelson | etcd 3.4.23 | etcd 3.5.1 | Keelson requests/s | Best etcd requests/s |
|---|---|---|---|---|---|
| Put | 35 | 249 | 301 | 42,685 | 6,180 |
| Read | 13 | 276 | 132 | 78,100 | 13,180 |

Keelson's advantage is smaller with fewer clients, because it handles fewer requests in each batch. With `--clients 1`,
Keelson uses about a third of etcd's CPU time.

`storebench --workloads gateway,auth` measures JSON and authenticated requests, here with 128 clients:

| CPU microseconds per request | Keelson put | etcd 3.4.23 put | Keelson read | etcd 3.4.23 read |
|---|---|---|---|---|
| JSON gateway over HTTP/1.1 | 87 | 496 | 60 | 526 |
| gRPC as an authenticated user | 65 | 498 | 22 | 212 |

`storebench --parts large` measures one member with a million keys:

| Measurement | Keelson | etcd 3.4.23 | etcd 3.5.1 |
|---|---|---|---|
| Seconds from `kill -9` to the first linearizable read | 1.71 | 9.21 | 9.37 |
| RSS in MiB before the kill | 139 | 1,150 | 923 |
| Memory to list all keys, as a multiple of the response size | 1.26 | 1.88 | 1.76 |
| Milliseconds to read 500 keys during eight full lists, p99 | 15 | 226 | 245 |
| MiB written by a compaction after 1,000 puts | under 0.1 | 23.4 | 23.3 |

Keelson stores values in memory-mapped files, so a value occupies RAM only while it is being read. With encryption at
rest, however, a member keeps all values in RAM.

## Control plane compared with Kubernetes

`Bench/costbench/run` starts Keelson and Kubernetes in turn, each with three store members and simulated nodes. It sends
both the same requests, with pod templates of 4 kB, and reads the results back. `--help` describes the workloads.

CPU time and memory cover the store and the control plane, but not the nodes. Keelson uses TLS for the store, and runs a
standby scheduler and controller manager that load no objects. A multi-host cluster uses more, because its standbys
keep all objects in memory. Kubernetes runs without standbys, store TLS or client rate limits.

Each cell shows Keelson, then Kubernetes 1.34, for 100 items (pods or namespaces).

| Workload | CPU milliseconds per item | Peak PSS in MiB | Seconds |
|---|---|---|---|
| One Deployment behind a Service | 12.2 / 76.0 | 149 / 667 | 1.0 / 4.3 |
| A Service and a Deployment for each pod | 33.8 / 229.6 | 189 / 775 | 2.8 / 12.5 |
| Jobs of one pod | 34.9 / 206.5 | 180 / 744 | 3.2 / 11.4 |
| One Indexed Job | 15.8 / 127.5 | 140 / 691 | 1.3 / 7.7 |
| Deployments under a ResourceQuota | 13.5 / 80.1 | 145 / 675 | 1.1 / 4.3 |
| Empty namespaces | 5.0 / 25.5 | 94 / 542 | 0.4 / 1.5 |
| Rolling updates | 41.6 / 302.1 | 192 / 896 | 3.2 / 16.1 |
| StatefulSets with claims | 23.1 / 255.3 | 142 / 736 | 2.2 / 13.8 |
| Pods with ConfigMaps and Secrets | 34.8 / 201.0 | 183 / 774 | 3.1 / 11.1 |
| A drain with disruption budgets | 22.9 / 174.9 | 179 / 818 | 3.6 / 10.5 |
| Network policies | 15.9 / 112.2 | 156 / 700 | 1.3 / 6.1 |
| Deleting a namespace | 14.7 / 153.5 | 179 / 804 | 1.1 / 18.5 |

The geometric mean of the CPU ratios is 0.14, and the highest is 0.20. The targets are 0.10 and one sixth.

`Bench/costbench/run --sizes 100 1000` compares Keelson's cost per item at two sizes. At 1,000 items, CPU time per item is
0.59 to 1.05 times that at 100. Memory per item falls, except for namespaces, where it rises from 42 to 46 KiB.

### Kubernetes' published maximum

`Bench/costbench/maximum.py` starts 150,000 small pods and 10,000 Services on 5,000 hollow nodes, with a store quota of
8 GiB. It then reads, updates and deletes 20 pods per second.

| Measurement | Result | Target |
|---|---|---|
| Time until all pods are ready | 15 minutes | |
| Peak PSS of the store and the control plane | 8.0 GiB | 6 GiB |
| Request latency, p50 | 8 to 12 ms | |
| Request latency, p99 | 365 to 862 ms | 100 ms |

## Scheduler and large clusters

`controlbench --parts planner` measures only the scheduling algorithm, in microseconds per pod:

| Pod constraints | 5,000 pods on 500 nodes | 50,000 pods on 5,000 nodes |
|---|---|---|
| None | 93 | 97 |
| Topology spread across zones | 463 | 1,277 |
| Pod anti-affinity | 508 | 1,470 |

With topology spread or anti-affinity, the scheduler scores only some of the nodes (`percentageOfNodesToScore`).

`controlbench --parts scale --limit 400s` runs 50,000 pods on 5,000 hollow nodes:

| Measurement | Result |
|---|---|
| Pods created and scheduled per second, at full load | 680 |
| Scheduling latency at 500 pods per second, p50 and p99 | 418 ms and 1,510 ms |
| Scheduler: CPU time and PSS | 31 s, 284 MiB |
| Controller manager: CPU time and PSS | 109 s, 655 MiB |
| Three store members together: CPU time and PSS | 83 s, 563 MiB |

## API server

`swift run -c release apibench` runs three store members, the control plane and 10 hollow nodes.

| Measurement | Result |
|---|---|
| Latency of a create with one client, p50 | 1.82 ms |
| Latency of a get with one client, p50 | 0.64 ms |
| API server CPU time per create and per get, with one client | 0.60 ms and 0.27 ms |
| Scaling a Deployment from 0 to 500 ready pods | 1.97 s |
| Creating 1,000 pods with 20 clients, until all are running | 4.09 s |
| Memory of the store and the control plane | 192 MiB PSS, 362 MiB RSS |
| Additional memory for 500 CustomResourceDefinitions of 20 kB each | 59 MiB |

In `python3 Bench/fairbench.py`, 500 clients repeatedly list 100,000 ConfigMaps. Under that load, requests from nodes,
leader elections and health probes have a p99 latency of at most 12 ms. With protobuf lists, it is 54 ms, and the
listing clients receive less than 1 MiB/s in the first 20 seconds, compared with 130 MiB/s of JSON.

## Cluster history

`python3 Bench/historybench.py` creates and updates 50 Deployments of 10 pods, with Services and ConfigMaps, in ten pairs of
clusters with and without the history. Raw CPU times vary by up to 43% within a pair on two shared cores. Each ratio is
therefore corrected by the CPU time of the controllers and the scheduler, which do the same work in both clusters.

| Measurement | Result |
|---|---|
| CPU time that recording on one API server adds to the store and the control plane | Median 3.1%, at most 10% |
| `keelson history` for an object with 100 versions among a million changes, including the command's start | Median 71 ms, at most 74 ms |
| A million changes of 650-byte objects | 705 MiB on disk; 71 MiB of memory for the whole API server |
| From `keelson up` until that history can be read | 3.8 s |

## Pod startup

`swift run -c release podbench --window 20s` starts pods whose image is already on the node. The startup times are
medians, from the create request until the pod is ready.

| Measurement | Keelson | Baseline |
|---|---|---|
| Startup of one pod at a time | 87 ms | 53 ms for runc alone |
| Startup of eight pods at a time | 285 ms | 219 ms for runc alone |
| CPU time per exec probe | 4.4 ms | 33.9 ms for `runc exec` |
| PSS of the supervisor process of one pod | 466 KiB | 404 KiB for conmon and a pause process |
| CPU use of a node with 110 idle pods | 0.5% of one core | |

## Image pulls

`KEELSON=.build/release/keelson Bench/pullbench.py` pulls and unpacks a 400 MiB image from a registry on loopback. The
times are medians of three pulls. The benchmark also checks that both programs unpack the same files.

| Measurement | Keelson | containerd 1.6.20 |
|---|---|---|
| Elapsed time | 17.8 s | 31.3 s |
| CPU time | 28.4 s | 33.1 s |

## Image builds

`Bench/imagebench.py` builds an image, changes a file in its last layer, and builds it again. Keelson builds in a pod and
pushes the image, while buildah runs directly on the host.

| Measurement | Keelson | buildah |
|---|---|---|
| First build | 21.0 s | 11.8 s |
| Rebuild, median | 3.3 s | 0.9 s |

## Services, DNS and network policies

`swift run -c release netbench` measures the service proxy in nftables mode, the DNS server and 200 network policies.

| Measurement | Result |
|---|---|
| CPU time to load 1,000 and 10,000 Services | 0.10 s and 0.47 s |
| Time to apply a replaced endpoint with 10,000 Services, p50 and p99 | 1.3 ms and 8.6 ms |
| DNS responses per second of server CPU time | 36,640 |
| Time to apply a label change that affects all 200 policies, p50 | 17 ms |
| Throughput through a Service, relative to a direct connection | 1.02 |
| Throughput with network policies, relative to none | 0.98 |

The effect of Services and network policies on throughput is within the measurement error. Adding or removing an
endpoint takes longer than replacing one, because the proxy must rewrite the rules of the Service.

## Hosts and monitoring

Before you run the following scripts, set the environment variable `KEELSON=.build/release/keelson`.

| Command | Measurement | Result |
|---|---|---|
| `python3 Bench/hostbench.py 20` | Time from `keelson join` until the node is Ready, median | 1.1 s |
| `python3 Bench/hostbench.py 20` | Time for `keelson up` to restart an existing cluster, median | 1.4 s |
| `python3 Bench/metricsbench.py 60` | `keelson monitor` at 10,000 samples per second | 1.9% of one core, 38 MiB |
| `python3 Bench/metricsbench.py 60` | Prometheus 2.42 with the same load | 7.1% of one core, 83 MiB |

## Results of long-running tests

These results are not from `Bench/run`. Run each test with `Tests/EndToEnd/run --whole TEST`.

| Test | Measurement | Result |
|---|---|---|
| `rollouts/test_figures` | Requests out of 10,000 that reach a canary with the weights 5 and 25 | 509 and 2,502 |
| `network/cluster/test_ingress` | Failed requests during 100 Ingress changes | 0 of 12,751 |
| `microservices/survival` | Successful requests among 200 Services, while 200 pods are killed in ten minutes | 99.99% |
| `compose/test_corpus` | Valid Compose files from the docker-compose test suite that start with the busybox image | 97 of 116 |
| `offers/test_fairness` | Dominant resource shares of two Mesos frameworks, where 2/3 each is fair | 0.66 and 0.66 |

## Other benchmarks

| Command | Purpose |
|---|---|
| `Bench/compare.py 'OLD COMMAND' 'NEW COMMAND'` | Runs a benchmark for two builds at the same time, and prints the ratios |
| `Bench/buildbench.py OLD NEW` | Compares the CPU time of clean release builds of two commits |
| `swift run -c release httpbench` | Measures the server CPU time of one HTTP/2 request |
| `swift run -c release registrybench` | Measures the CPU time to validate and prepare one write of an object |
| `Tests/EndToEnd/network/second_kernel.py .build/release/netbench --parts ipvs` | Compares the IPVS proxy with `ipvsadm`, in QEMU |
| `Tests/EndToEnd/run --whole test_page_load` | Measures the dashboard's frame times with 1,000 pods |
| `Tests/EndToEnd/python-clients/watchers.py` | Measures an API server with many watches; see the README in that directory |

"""#),
  ManualPage(topic: "addons", aliases: ["add-ons", "addon"], chapter: "Add-ons", title: "Add-ons", text: #"""
# Add-ons

Add-ons are optional cluster components, such as monitoring and an image registry. Use `keelson addon` to install,
configure and remove them.

```sh
keelson addon list                                     # show the version and health of each add-on
keelson addon enable monitoring --set retention=168h   # install or update, and wait until it is healthy
keelson addon list monitoring                          # also show its settings
keelson addon disable monitoring                       # remove it, but retain its data
keelson addon disable monitoring --purge               # remove it and delete its data
```

| Add-on | Provides | Manual page |
|---|---|---|
| `monitoring` | Prometheus-compatible metrics and alerts | `monitoring`, `alerts` |
| `registry` | An image registry inside the cluster | `registry` |
| `pipelines` | Image builds and CI/CD pipelines | `builds`, `pipelines` |
| `rollouts` | Canary and blue-green rollouts | `canaries` |
| `gateway` | Gateway API | `gateway-api` |
| `acme` | TLS certificates from Let's Encrypt | `acme` |
| `marathon` | A Marathon-compatible API | `marathon` |
| `offers` | A Mesos-compatible scheduler API | `offers` |

Ingress, DNS, the dashboard and the metrics API for `kubectl top` are built in, and are not add-ons. To enable Ingress,
run `keelson up --ingress all`. To open the dashboard, run `keelson dashboard`.

`keelson addon list` exits with code 1 if an add-on is unhealthy, or is only partly enabled or disabled.
`keelson addon enable` and `keelson addon disable` wait up to `--timeout` (default 2m) for the change to finish. If they
time out, they report the reason. You can safely run either command again at any time, including after an interruption.

To select the cluster directory, pass `--dir DIR`. Paths in this chapter use `DIR` for that directory.

## Enable, configure and update an add-on

`keelson addon enable` applies the add-on's objects and labels them `keelson.dev/addon=NAME`. It deletes objects from
older versions of the add-on that the current version no longer needs. If you edited a field that the add-on sets, your
edit is overwritten.

`keelson addon enable NAME --set KEY=VALUE` saves the setting, so you do not need to pass it again. `--set KEY=` resets
a setting to its default.

If an add-on depends on another add-on, the dependency is enabled first. You cannot disable an add-on that another
enabled add-on requires.

`keelson addon enable` never modifies an existing object that lacks the label `keelson.dev/addon=NAME`. If you already
created a namespace or CustomResourceDefinition that the add-on needs, the add-on uses that object and never deletes it.
If any other object has a conflicting name, `enable` fails before it changes anything.

Some add-ons run a process named `addon-NAME` on the host. Keelson starts and restarts this process automatically.
`keelson status` lists it, and `keelson upgrade` upgrades it. The process authenticates to the API server as the user
`keelson:addon:NAME`. After you upgrade Keelson, run `keelson addon enable NAME` to update the add-on's objects and image.

| Location | Contents |
|---|---|
| ConfigMap `kube-system/keelson-addon-NAME` | The add-on's version, settings and list of objects |
| `DIR/addons/NAME` | A copy of the settings, the process's kubeconfig, and the `data` directory |
| `DIR/pki/addons/NAME` | The add-on's certificates, which are renewed with the other cluster certificates |
| `DIR/logs/addon-NAME.log` | The log of the process |

## Disable an add-on

`keelson addon disable` removes the add-on's process, objects, image, certificates and files. It retains the following
items, and lists them in its output:

| Retained item | How to delete it |
|---|---|
| PersistentVolumeClaims and `DIR/addons/NAME/data`, which a later `enable` reuses | Run `disable --purge` |
| A namespace that contains objects that you created | Delete the objects, and run `disable` again |
| A CustomResourceDefinition that still has custom resources | Delete the resources, and run `disable` again |

## Multi-host clusters

Run `keelson addon` on a control plane host. An add-on's process, image and data stay on the host where you enabled the
add-on. You can change the add-on only from that host.

If the host that runs an add-on is permanently lost, remove the host with `keelson hosts remove`. Then, on another
control plane host, run `keelson addon disable NAME --purge` and enable the add-on again.

## Limits

- Add-ons are compiled into Keelson. To write a new add-on, add a Swift file to `Sources/AddOns/AddOnBundles/Catalog` in
  the Keelson source code.
- An add-on does not fail over to another host. Backups of the store do not include add-on data.
- `keelson addon disable` deletes the add-on's namespace even if it contains Events, Endpoints or Leases that you created.
- Disable an add-on before you downgrade to a Keelson version that does not include it.

## In this chapter

| Page | Covers |
|---|---|
| `monitoring` | Collect metrics, and query them with PromQL or Grafana |
| `alerts` | Define alerting and recording rules, and send alerts to Slack, email or webhooks |
| `registry` | Run an image registry inside the cluster |
| `builds` | Build and deploy an application from a Dockerfile |
| `pipelines` | Build, test and deploy every Git commit (CI/CD) |
| `canaries` | Run canary and blue-green rollouts with automatic rollback |
| `orchestrators` | Migrate from Compose, Swarm, Mesos, Marathon, Ansible or Borg |
| `compose` | Run Docker Compose files, or convert them to manifests |
| `swarm` | Use Docker Swarm commands for services, stacks, nodes, secrets and configs |
| `marathon` | Run Marathon apps through a compatible API |
| `offers` | Run Mesos frameworks with resource offers |

"""#),
  ManualPage(topic: "monitoring", aliases: ["promql"], chapter: "Add-ons", title: "Monitoring and Prometheus metrics", text: #"""
# Monitoring and Prometheus metrics

The `monitoring` add-on collects metrics from the cluster and from your pods. You can query the metrics with PromQL, from
Grafana or any other Prometheus client.

```sh
keelson addon enable monitoring
curl '127.0.0.1:9090/api/v1/query?query=up'         # run a PromQL query
curl 127.0.0.1:9090/api/v1/targets                  # list the scrape targets and their errors
curl 127.0.0.1:9090/api/v1/label/__name__/values    # list all metric names
promtool query instant http://127.0.0.1:9090 'sum by (namespace) (rate(container_cpu_usage_seconds_total[5m]))'
```

The add-on runs one process, the monitor, on the host where you enable it. The monitor scrapes the targets and serves
the Prometheus HTTP API. It saves samples in `DIR/addons/monitoring/data` (`DIR` is the cluster directory), never in the
cluster's key-value store. The monitor requires neither root nor a container image.

To set up alerts, see `keelson help alerts`.

## Settings

Change a setting with `keelson addon enable monitoring --set KEY=VALUE`.

| Setting | Description | Default |
|---|---|---|
| `interval` | Scrape interval for targets that do not specify one, from 1s to 24h | 15s |
| `retention` | How long samples are retained | 336h |
| `max-size` | Disk space limit; the oldest samples are deleted when it is exceeded | 16Gi |
| `max-series` | Maximum number of time series in memory | 500000 |
| `external-url` | Base URL for the links in alerts; set it if you expose the API | `auto` (the host's own URL) |
| `authentication` | `token` requires credentials on the monitor's port | `none` |

`max-series` also limits the total size of the labels in memory: the default of 500,000 series allows 500,000 KiB. If a
target's new series would exceed this size or the maximum number of series, the target is reported as down.

## Connect Grafana and other clients

| Client location | URL |
|---|---|
| The host that runs the monitor | `http://127.0.0.1:9090`, or the next free port; `enable` prints the port |
| A pod, such as Grafana | `http://prometheus.keelson-monitoring:9090` |
| Anywhere, through the API server with RBAC | `/api/v1/namespaces/keelson-monitoring/services/prometheus:9090/proxy/` |

By default, the monitor's port needs no credentials: every pod, and every user on the cluster's hosts, can read all
metrics. Requests from outside the cluster receive status 403, unless you expose the `prometheus` Service.

To let a user query metrics through the API server, bind the `metrics-reader` role:

```sh
kubectl -n keelson-monitoring create rolebinding ann --role metrics-reader --user ann
```

To require the same role on the monitor's port, enable authentication. Clients such as Grafana then send a Kubernetes
token, either as a bearer token or as the password. The monitor verifies tokens with the API server, so queries fail
while that is unavailable.

```sh
keelson addon enable monitoring --set authentication=token
kubectl -n keelson-monitoring create rolebinding grafana --role metrics-reader --serviceaccount default:default
curl -u ":$(kubectl create token default)" '127.0.0.1:9090/api/v1/query?query=up'
```

## Default scrape targets

| Job | Targets |
|---|---|
| `kube-etcd` | The store members |
| `apiserver`, `kube-controller-manager`, `kube-scheduler` | The control plane components |
| `kubelet` | Each node agent, including the resource usage of its containers |
| `kube-proxy`, `coredns` | The Service proxy and the DNS server of each node |
| `kube-state-metrics` | The standard `kube_*` metrics about the state of objects |
| `keelson-status` | The findings of `keelson status`, at most every 15 seconds (`keelson help alerts`) |
| `prometheus` | The monitor itself |
| `kubernetes-pods`, `kubernetes-service-endpoints` | Pods and Services annotated with `prometheus.io/scrape: "true"` |

The `kube_*` metrics cover pods, nodes, namespaces, workloads, HorizontalPodAutoscalers, PodDisruptionBudgets,
ResourceQuotas, PersistentVolumeClaims and PersistentVolumes.

## Scrape your own pods

Annotate a pod or a Service:

```sh
kubectl annotate pod web prometheus.io/scrape=true prometheus.io/port=8080
```

`prometheus.io/port` is a port number or name. If you omit it, every declared port is scraped. You can also set the
annotations `path`, `scheme`, `interval` and `param_NAME`, each with the prefix `prometheus.io/`.

Instead of using annotations, you can create a PodMonitor or ServiceMonitor in any namespace. The targets get the same
labels as with prometheus-operator.

```yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  podMetricsEndpoints: [{port: metrics, interval: 1s}]
```

| Section | Supported fields |
|---|---|
| `spec` | `selector`, `namespaceSelector`, `jobLabel`, `targetLabels`, `podTargetLabels`, `sampleLimit` |
| Each endpoint | `port`, `portNumber`, `targetPort`, `scheme`, `path`, `params`, `interval`, `scrapeTimeout`, `honorLabels`, `honorTimestamps`, `relabelings`, `metricRelabelings`, `basicAuth`, `authorization`, `bearerTokenSecret` |
| `tlsConfig` of an endpoint | `ca`, `cert`, `keySecret`, `serverName`, `insecureSkipVerify` |

If a PodMonitor or ServiceMonitor has an unsupported field, or an invalid port, duration or regular expression, the
monitor records an Event. To see the Event, run `kubectl describe` on that object.

Scrape credentials are read from the namespace of the PodMonitor or ServiceMonitor. A user who can create a PodMonitor
or ServiceMonitor can therefore make the monitor send any Secret in that namespace to the user's pod. The monitor has
permission to list all Secrets, but requests only the referenced ones.

## Storage and disk usage

The monitor appends samples to a write-ahead log every 2 seconds, so a crash of the process loses at most 2 seconds of
samples. The monitor converts the log into a compressed block file at startup, after two hours, or when the log reaches
32 MiB. Each conversion also frees the memory of series that no longer receive samples.

If a scrape is late by less than 5% of the scrape interval, its samples are timestamped with the scheduled time.

A sample of a constant series uses one bit on disk. Counters and gauges with few decimal places use about one byte per
sample. Random floating-point values (17 significant digits) use up to 7 bytes. For a comparison with Prometheus, see
`keelson help benchmarks`.

## Troubleshoot storage problems

| Problem | Effect |
|---|---|
| A write-ahead log is truncated or corrupt | Samples before the damage are retained; `DIR/logs/addon-monitoring.log` reports the loss |
| A block file is corrupt | Queries skip the corrupt part and list the file in `warnings`; you can delete the file |
| The disk is full | `keelson_monitor_disk_failing` is 1, and the last three blocks are buffered in memory |

## Run the monitor without the add-on

```sh
keelson monitor --data-dir metrics --target web=127.0.0.1:8080 --target db=https://db:9187/metrics --job-tls db=ca.crt
```

Each setting of the add-on is also a flag of `keelson monitor`, such as `--retention`. Add `--kubeconfig` to discover
targets in a cluster. To accept queries from other hosts, set `--listen ADDRESS:PORT`, and set `--allow` to the CIDR
range of those hosts.

## PromQL and the Prometheus HTTP API

Queries have the same semantics as in Prometheus 2.42, including selectors, `offset`, `@`, subqueries, and all
operators, aggregations and functions. An instant selector returns the latest sample from the last five minutes, unless
the series is stale. A range selector includes the samples at both its start time and its end time. The default step of
a subquery is one minute.

These Prometheus 3 features are also supported:

- Quoted metric and label names in queries: `{"http.requests", "k8s.pod"="web"}`.
- Numbers as durations (`[300]`), and durations as numbers (`> 1h`).
- The function `double_exponential_smoothing`.

| Endpoint | Parameters | Notes |
|---|---|---|
| `/api/v1/query` | `query`, `time` | |
| `/api/v1/query_range` | `query`, `start`, `end`, `step` | |
| `/api/v1/series`, `/api/v1/labels`, `/api/v1/label/NAME/values` | `match[]`, `start`, `end`, `limit` | |
| `/api/v1/format_query` | `query` | Unlike Prometheus, removes redundant parentheses and sorts label lists |
| `/federate` | `match[]` | |
| `/api/v1/metadata` | `metric`, `limit` | `limit` is at most 100,000 |
| `/api/v1/targets/metadata` | `metric`, `limit`, `match_target` | `limit` is at most 100,000 |
| `/api/v1/status/tsdb` | None | Lists the metrics and labels with the most series |
| `/api/v1/status/config`, `flags`, `runtimeinfo` | None | Report the interval, retention and other settings under their Prometheus names |
| `/api/v1/status/buildinfo` | None | Reports version 2.42.0, because Grafana adapts its requests to the version |

An invalid parameter or query returns status 400. A valid query that fails during evaluation returns status 422.

### Differences from Prometheus

- Native histograms and exemplars are not stored, so `histogram_count` and `/api/v1/query_exemplars` return no data.
- `predict_linear(x[5m] @ 1000)` reads the same five minutes of samples at every step of a range query. Prometheus 2.42
  shifts the time range with each step, and can therefore miss samples.
- `timestamp(x @ 100 offset 1m)` applies the offset. Prometheus 2.42 ignores the offset.
- If several series have equal values, `topk` prefers those that come first in its input. Prometheus chooses
  arbitrarily.
- Date functions return NaN for a timestamp that is more than 31,000 years from 1970.
- Queries ignore the `timeout` parameter. A query fails if it processes too many samples (see "Total work of a query"
  under "Limits"). `rate`, `increase` and `delta` process each sample only once. Functions such as `avg_over_time`
  process the entire range again at every step, so they reach the limit sooner.

### Compatibility tests

```sh
ONLY_TARGETS=MonitoringCoreTests swift test --filter Prometheus
KEELSON_QUERY_SEED=1000 KEELSON_QUERIES=5000 ONLY_TARGETS=MonitoringCoreTests swift test --filter generated
```

The compatibility tests send the same samples and queries to Keelson and to Debian's `prometheus` package. The tests run
all queries from `ceph-grafana-dashboards` and 500 generated queries, each as an instant query and as a range query. The
generated queries omit the uses of `predict_linear` and `timestamp` listed under "Differences from Prometheus".

Keelson and Prometheus must return identical statuses, labels and timestamps. Values may differ by 1e-9 (relative, or
absolute for values below 1). `KEELSON_QUERY_SEED` sets the random seed for the generated queries. A non-default seed
can produce larger rounding differences, for example in the `stddev` of timestamps.

## Limits

- Collected metrics are stored only on the host that runs the monitor.
- In a multi-host cluster, enable the add-on on a host with the `node` role; otherwise the monitor cannot reach pods.
  Open TCP port 9090 between the hosts. The monitor scrapes a scheduler or controller manager only on its own host and
  on hosts with the `node` role.
- If a NetworkPolicy restricts ingress to a pod, add an `ipBlock` rule that allows the host that runs the monitor.
- Targets must use the Prometheus text format or OpenMetrics. Exemplars, native histograms, quoted names in scraped data,
  HTTP redirects and remote write are not supported.
- The `hashmod` relabeling action is not supported. Relabeling can change the port in `__address__`, but the IP address
  must belong to the discovered target or to the target's node.
- The metrics `kube_*_labels` and `kube_cronjob_next_schedule_time` are not available.
- `apiserver_request_sli_duration_seconds` includes the time that requests spend in webhooks and queues.
- For a volume that is a plain directory, `kubelet_volume_stats_*` reports the entire disk's usage.

| Item | Limit |
|---|---|
| Scrape targets | 10,000 |
| One scrape response | 16 MiB and 200,000 samples |
| One series | 128 labels and 16 KiB |
| Timestamp that a target sets on a sample | At most one hour in the past or ten minutes in the future |
| Labels during relabeling | 1,000 labels and 1 MiB |
| Concurrent queries | 4 running and 500 queued |
| Query string | 256 KiB, nested 200 levels deep |
| Steps in a range query | 11,000 |
| Samples in a query's operands and intermediate results | 20 million at a time |
| Samples in a query response | 5 million |
| Total work of a query | Equivalent to reading one billion stored samples |

The limit of 20 million samples at a time does not restrict the total that a query reads, because a query loads only one
series at a time.

To use the kube-prometheus Grafana dashboards, also apply that project's PrometheusRules, which contain the required
recording rules. Dashboard panels that use the following metrics show no data:

| Metrics | Reason |
|---|---|
| `go_*`, `kubelet_pleg_*`, `rest_client_*` of the control plane, and `workqueue_*` of the API server | Keelson does not have these components |
| `scheduler_*` | Pods are scheduled in batches; use `keelson_component_step_seconds` and `kube_pod_status_unschedulable` |
| Kubelet runtime, storage and cgroup operations, pod workers, and volume counts | Not measured |
| Prometheus chunks, syncs, intervals, body sizes, duplicates, and query quantiles | Not measured |
| `node_*` | These metrics require node-exporter, which you must deploy yourself |

"""#),
  ManualPage(topic: "alerts", aliases: [], chapter: "Add-ons", title: "Alerts", text: #"""
# Alerts

With the `monitoring` add-on, you can define Prometheus alerting and recording rules, and send alerts to Slack, email or
webhooks. You do not need a separate Alertmanager.

This example calls a webhook when a queue has had more than 100 items for five minutes, and again when the alert is
resolved. Save it as `alerts.yaml`:

```yaml
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: shop}
spec:
  groups:
  - name: orders
    rules:
    - {record: "shop:queue", expr: sum(queue_length)}
    - alert: LongQueue
      expr: shop:queue > 100
      for: 5m
      annotations: {summary: "{{ $value | humanize }} orders are waiting"}
---
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata: {name: shop}
spec:
  route: {receiver: team}
  receivers:
  - name: team
    webhookConfigs: [{url: "http://pager.default.svc/hook"}]
```

```sh
keelson addon enable monitoring
kubectl apply -f alerts.yaml
curl 127.0.0.1:9090/api/v1/alerts            # list pending and firing alerts (also in the ALERTS metric)
curl 127.0.0.1:9090/api/v1/rules             # show the health and last error of each rule
kubectl describe promrule,amcfg shop         # show Events about invalid rules and failed webhooks
kubectl get promrule keelson -n keelson-monitoring -o yaml     # show the default alerts for the cluster
```

## Built-in alerts

The add-on runs the checks of `keelson status` (`keelson help status`), and stores each finding as a series of
`keelson_status_finding`. Its labels are `id`, `severity`, `host` and `subject`. A finding that another one explains
also has the label `cause`.

| Alert | Fires for |
|---|---|
| `StoreHasNoLeader` | The finding `NoQuorum` or `MemberIsolated`, after 1 minute |
| `StoreAlmostFull`, `NodeNotReady` | The finding of the same name, after 5 minutes |
| `ClusterProblem` | Every other finding that requires action and has no `cause`, after 2 minutes |
| `TargetDown`, `APIServerErrors`, `MonitorCannotWrite` | Failed scrapes, failed API requests, and samples that cannot be stored |
| `PodCrashLooping`, `PodPending`, `VolumeAlmostFull` | Problems of your workloads |

`StoreHasNoLeader` and `StoreAlmostFull` fire once for each affected store member, with its address in the label
`instance`. If no member's own metrics show the problem, the alert has the labels of the finding instead.

If an earlier release enabled the add-on, run `keelson addon enable monitoring` to update these alerts.

## Alerting and recording rules

A rule group supports the fields `interval` (default 30s, minimum 1s), `labels`, `limit` and `query_offset`. A group's
rules are evaluated in order, and each rule can use the series that earlier rules recorded.

An alerting rule supports `for`, `keep_firing_for`, `labels` and `annotations`. If a rule is invalid or its evaluation
fails, the alerts that the rule already produced keep their current state. The other rules are still evaluated.

Labels and annotations are Go templates. They support `$labels`, `$value`, variables, `if`, `with`, `range`, `printf`,
comparisons, and Prometheus template functions such as `humanize`, `reReplaceAll` and `query`.

## Route alerts to webhooks

An AlertmanagerConfig receives alerts from PrometheusRules in its namespace, and alerts whose `namespace` label names
that namespace. An AlertmanagerConfig in the `keelson-monitoring` namespace receives all alerts.

| Section | Supported fields |
|---|---|
| `route` | `receiver`, `matchers` (or `match`, `match_re`), `routes`, `continue`, `groupBy`, `repeatInterval` |
| `webhookConfigs` | `url` or `urlSecret`, `sendResolved` (default `true`), `maxAlerts`, `httpConfig` |
| `httpConfig` | `authorization`, `basicAuth`, `bearerTokenSecret`, `tlsConfig` |

Notifications use version 4 of the Alertmanager webhook format. Without `groupBy`, each alert is sent in a separate
notification. With `groupBy`, the whole group is sent whenever one of its alerts changes. Notifications are repeated
only if you set `repeatInterval`. An alert's `generatorURL` is a link that returns the current result of the rule's
expression as JSON.

If the webhook URL contains a Service name, the request is sent to one of the Service's ready endpoints.

Only an AlertmanagerConfig in the `keelson-monitoring` namespace may use a webhook URL that resolves to a loopback,
link-local or cloud metadata address. In other namespaces, such a webhook is not called, and an Event reports the
reason. This restriction also covers webhooks served by pods that run as host processes (on nodes started with
`--runtime process`), because those pods have loopback addresses.

## Send alerts to Slack or by email

Put the URL of a Slack incoming webhook and the SMTP password in a Secret, here `logins`, and add them to a receiver:

```yaml
apiVersion: monitoring.coreos.com/v1alpha1
kind: AlertmanagerConfig
metadata: {name: team}
spec:
  route: {receiver: team}
  receivers:
  - name: team
    slackConfigs: [{apiURL: {name: logins, key: slack}, sendResolved: true}]
    emailConfigs:
    - to: ops@example.com
      from: monitor@example.com
      smarthost: smtp.example.com:587
      authUsername: monitor
      authPassword: {name: logins, key: smtp}
```

| Section | Templates | Other fields |
|---|---|---|
| `slackConfigs` | `channel`, `username`, `iconEmoji`, `iconURL`, `title`, `titleLink`, `pretext`, `text`, `fallback`, `footer`, `color`, `imageURL`, `thumbURL`, `fields` | `shortFields`, `linkNames`, `httpConfig` |
| `emailConfigs` | `text`, `html`, `headers` (such as `Subject`) | `hello`, `authIdentity`, `requireTLS`, `tlsConfig` |

As in Alertmanager, `sendResolved` defaults to `false`, and templates can use `.Status`, `.Alerts`, `.Alerts.Firing`,
`.GroupLabels`, `.CommonLabels` and `.CommonAnnotations`. Labels and annotations are escaped in Slack text and in HTML.
Times are in UTC, and can be formatted with `.Format` or `date`. If a template fails, the default text is sent.

Email uses TLS on port 465, and otherwise STARTTLS unless you set `requireTLS: false`. A password is never sent without
TLS. The rules for webhook addresses and retries also apply to these receivers.

## Troubleshoot configuration errors

Each of these errors produces an Event on the AlertmanagerConfig:

| Error | Effect |
|---|---|
| A nested route has an invalid matcher or receiver | The route is ignored |
| The top-level route has an invalid matcher or receiver | No notifications are sent |
| A field is unknown | The field is ignored |
| A duration is invalid | The default duration is used |

## Retries and restarts

If a webhook request fails or takes longer than 10 seconds, it is retried after 1 second. The delay doubles with each
retry, up to one minute. Later notifications for the same webhook are queued during the retries. If the webhook returns
status 400, 413 or 422, the notification is dropped.

Active alerts and queued notifications are saved in `alerts.json` in the add-on's data directory, so the monitoring
process does not resend notifications when it restarts. After the process restarts, firing alerts keep firing for two
minutes while it collects new samples.

A notification can be delivered twice if the webhook's response is lost, or if the monitoring process is killed before
it records the delivery. The process can also be killed after it sends a new alert but before it saves the alert in
`alerts.json`. If that alert is resolved before the process restarts, the webhook is never notified of the resolution.

## Limits

- Silences, inhibition rules, time intervals, and other kinds of receivers are not supported. `groupWait` and
  `groupInterval` are ignored. To use these features, run your own Alertmanager, and add its `/api/v2/alerts` URL as a
  webhook in an AlertmanagerConfig. Keelson then sends the alerts to that URL every minute, in the Alertmanager API
  format.
- A user who can write PrometheusRules can read the metrics of all namespaces. A user who can write AlertmanagerConfigs
  can send webhook requests from the add-on's host to any address on the local network or the internet.
- Templates do not support `define`, `template`, `break`, `continue`, `slice`, `toTime`, `since`, `tz` or time arithmetic. The
  output of a template is limited to 64 KiB.
- A rule can produce at most 10,000 alerts or 100,000 series. The labels and annotations that one rule produces can
  total at most 64 MiB. The `monitoring` add-on stores no new series once the number of series in memory reaches its
  `max-series` setting.
- Each update of a PrometheusRule or AlertmanagerConfig, and each evaluation of a rule group, produces at most 20
  Events.
- The notification queue of each webhook is limited to 16 MiB. If an alert fires and is resolved while the queue is
  full, the alert is never sent.

"""#),
  ManualPage(topic: "registry", aliases: [], chapter: "Add-ons", title: "In-cluster image registry", text: #"""
# In-cluster image registry

The `registry` add-on runs a container image registry in the cluster. All current and future nodes can pull from this
registry without configuration or an image pull secret.

```sh
apt-get install -y docker-registry apache2-utils
keelson addon enable registry
keelson image build app:1 --from-host busybox
keelson image push app:1
kubectl run app --image registry.keelson-registry.svc/app:1 -- sleep 3600
```

The add-on runs Debian's `docker-registry` in a pod, and stores the images in a PersistentVolumeClaim (PVC).

## Settings

Change a setting with `keelson addon enable registry --set KEY=VALUE`.

| Setting | Description | Default |
|---|---|---|
| `size` | Size of the PVC; it can only be increased | 20Gi |
| `collect-every` | Interval between garbage collections, or `never` | 1h |
| `keep-untagged` | How long an untagged image is retained after it was last pushed, pulled or tagged, or `forever` | `forever` |
| `push-window` | How long uploaded blobs are retained if no manifest refers to them | 6h |

## Authentication

| Credential | Permissions |
|---|---|
| The password of the registry user `keelson` | Pull, push and delete any image |
| Any client certificate for the Kubernetes API | Pull any image on port 5001 |
| The service account token of a build pod | Pull any image, and push to repositories whose names start with the pod's namespace; see `keelson help builds` |

The password of the registry user `keelson` is stored in the Secret `keelson-registry/registry`, and in
`addons/registry/auth.json` in the cluster directory. Pods need no credentials to use any image in the registry, because
nodes pull with their own client certificates.

The registry's TLS certificate is signed by the certificate authority (CA) of the Kubernetes API. Nodes do not trust
certificates from this CA when they pull from any other registry.

## Push images with skopeo, Docker or buildah

Hosts do not resolve Service names, so on a host, use the registry's IP address, 10.96.0.11:

```sh
R=/var/lib/keelson/addons/registry
skopeo copy --authfile $R/auth.json --dest-cert-dir $R docker-archive:app.tar docker://10.96.0.11/app:2
skopeo list-tags --authfile $R/auth.json --cert-dir $R docker://10.96.0.11/app

mkdir -p /etc/docker/certs.d/10.96.0.11 && ln -s $R/ca.crt /etc/docker/certs.d/10.96.0.11/
kubectl -n keelson-registry get secret registry -o jsonpath='{.data.password}' | base64 -d |
  docker login 10.96.0.11 --username keelson --password-stdin
```

To use the registry's DNS name on a host, add the line `10.96.0.11 registry.keelson-registry.svc` to `/etc/hosts`.

To push from a pod, you need only the password of the registry user `keelson`. Pods already have the CA certificate and
can resolve the registry's name:

```sh
kubectl create secret generic push --from-file $R/auth.json
# In a pod that mounts this Secret at /push:
buildah push --authfile /push/auth.json --cert-dir /var/run/secrets/kubernetes.io/serviceaccount \
  app registry.keelson-registry.svc/app:3
```

## Delete images and run garbage collection

```sh
skopeo delete --authfile $R/auth.json --cert-dir $R docker://10.96.0.11/app:2
keelson registry collect        # run garbage collection immediately
```

Garbage collection follows these rules:

- Tagged images are kept, including all platforms of a multi-platform image.
- An untagged image is kept if it was pushed, pulled or tagged within the time set by the `keep-untagged` setting.
- A blob is kept if a client uploaded or requested it within the time set by the `push-window` setting. This rule
  applies even if you delete the blob's image.

During garbage collection, pushes wait, but nodes can still pull images.

## Restarts and crash recovery

If the registry pod is killed, completed pushes are preserved, but you must repeat unfinished pushes. When the registry
pod starts, it repairs any partially written files.

The registry pod starts without an image pull, because the add-on builds the pod's image on the host where the pod runs.
This image is never garbage-collected. To rebuild this image from the programs installed on the host, run
`keelson addon enable registry` again.

## Limits

- The cluster must run pods in containers (`--runtime containers`), and the nodes must be able to reach Service IP
  addresses.
- The registry runs on the control plane host where you enabled the add-on. If that host runs several nodes, the
  registry pod runs on the host's first node. While that node is down or drained, you cannot push or pull images.
- Only the cluster's pods and nodes can reach the registry. From another machine, use `kubectl port-forward`, and map
  `registry.keelson-registry.svc` to 127.0.0.1 in `/etc/hosts`.
- All registry clients share one password. To rotate it, disable the add-on and enable it again; the images are retained.
- If you set `keep-untagged` to a duration, garbage collection deletes untagged images that have not been pulled for
  that long. This includes images that pods reference by digest.
- With the default setting `keep-untagged=forever`, deleting a multi-platform image removes only the image index. Delete
  the image for each platform separately.
- If a push takes longer than the `push-window` setting, garbage collection can delete the uploaded blobs, and the
  registry then rejects the image manifest. Incomplete uploads are deleted after one day.
- When the registry's TLS certificate is renewed, the registry waits up to 10 seconds for open requests to complete.
  During that time, it rejects new requests.
- The registry catalog still lists a repository after all its images are deleted.
- `keelson image push` pushes an image only for the platform (operating system and CPU architecture) of the host where
  you run the command.

"""#),
  ManualPage(topic: "builds", aliases: [], chapter: "Add-ons", title: "Build and deploy from a Dockerfile", text: #"""
# Build and deploy from a Dockerfile

`keelson app new` builds a directory's Dockerfile in the cluster, deploys the image, and prints the URL of the
application. You do not need Docker or an external registry.

```sh
apt-get install -y buildah git curl openssh-client busybox-static docker-registry apache2-utils
keelson app new ./web                        # create a Deployment and a NodePort Service
keelson app new ./web --host web.example     # use an Ingress instead of a node port
kubectl delete deployment,service,ingress -l app=web
```

To deploy a change, run `keelson app new` again. The command modifies only Kubernetes objects that it created. Files
that match `.dockerignore` are not uploaded to the cluster.

To run `keelson app new`, you need the `edit` role in the target namespace. The command also requires the `registry` and
`pipelines` add-ons. If you are the cluster administrator on a control plane host, the command enables these add-ons
automatically. `--host` requires Ingress to be enabled; see `keelson help ingress`.

If the Deployment has a canary or blue-green strategy (`keelson help canaries`), `keelson app new` prints each rollout
step. The command returns when the rollout finishes or needs manual promotion. If the rollout is rolled back, the
command exits with code 1.

To build every Git commit automatically, see `keelson help pipelines`.

## Flags

| Flag | Description | Default |
|---|---|---|
| `--name` | Name of the Deployment, Service and Ingress | The directory name |
| `-n`, `--namespace` | Namespace to deploy to | From the kubeconfig context |
| `--file` | Path of the Dockerfile, relative to the directory | `Dockerfile`, then `Containerfile` |
| `--target` | Dockerfile stage to build | The last stage |
| `--build-arg NAME=VALUE` | Value of a Dockerfile `ARG` | |
| `--secret id=NAME,src=FILE` | Secret for `RUN --mount=type=secret,id=NAME`; it is stored in no layer | |
| `--no-cache` | Run every step again | |
| `--port` | Port that the application listens on; without a port, no Service is created | The first `EXPOSE` in the Dockerfile, or else in the base image |
| `--host` | Host name for an Ingress | |
| `--env NAME=VALUE` | Environment variable for the container | |
| `--timeout` | Maximum time to wait for the rollout after the build | 2m |

## Dockerfile syntax

Keelson reads the Dockerfile itself, and runs each step with buildah. It supports multi-stage builds, here-documents,
`RUN --mount` (`bind`, `cache`, `secret` and `tmpfs`), `RUN --network=none`, `ADD --checksum`, and `COPY` with `--from`,
`--chown`, `--chmod`, `--exclude` and `--parents`. `COPY --link` is treated as a plain `COPY`. An unsupported instruction
or flag fails the build with its line number.

## Build cache

A step runs again only if its instruction, its arguments, the files that it reads, or an earlier step have changed. Each
namespace has its own cache, in a PersistentVolumeClaim named `build-cache-*`, which you can delete between builds.
Volume backups include it. An image's cache is emptied after an interrupted build, and soon after it exceeds 10 GiB.

## Base images and Docker Hub mirrors

`FROM` can refer to public images and to images in the cluster's registry, `registry.keelson-registry.svc`. Builds
ignore the mirrors and credentials in the cluster's `registries.yaml`. To pull from a Docker Hub mirror, specify a URL
that pods can reach:

```sh
keelson addon enable pipelines --set mirror=https://mirror.example:5000
```

For a private registry, add a pull secret to the namespace's `default` ServiceAccount. If the registry has its own CA,
add the key `ca.crt` to that Secret.

```sh
kubectl create secret docker-registry login --docker-server=registry.example --docker-username=ada --docker-password=sesame
kubectl patch serviceaccount default -p '{"imagePullSecrets": [{"name": "login"}]}'
```

## Build security

Each build runs as a Job in your namespace. The Job runs a copy of the host's `buildah`, with `--isolation chroot`.
The build pod meets the `baseline` Pod Security Standard:

- The build pod is not privileged. It has no host devices, no host directories and no token for the Kubernetes API.
- The build pod sets `hostUsers: false`, so root in the pod does not map to any user account on the host.
- Within its user namespace, the build pod has the capabilities `SYS_CHROOT`, `SETUID`, `SETGID` and `SETFCAP`. The last
  three let buildah create a nested user namespace for `RUN` instructions.
- The build pod's containers set `allowPrivilegeEscalation: false`. The seccomp profile is `keelson.dev/builds` for the
  buildah container and `RuntimeDefault` for the others.

## Registry access

Build pods do not receive the registry password. They connect to `gateway.keelson-pipelines.svc`, a registry proxy in
the `pipelines` add-on. The pods authenticate to this proxy with a service account token for the audience
`keelson.dev/registry`.

With a service account token for `keelson.dev/registry`, a pod can pull any image from the cluster's registry, and can
push to repositories whose names start with the pod's namespace. For example, a pod in the namespace `shop` can push
`shop/web`. The token does not allow deleting images.

Any pod can request a token for the registry, so a user who can create pods in a namespace can overwrite that
namespace's image tags. For this reason, Keelson deploys built images by digest.

## Limits

- Build Jobs run only on the machine where you enabled the `pipelines` add-on. Builds require Linux 5.19 or later.
- Build pods are rejected in namespaces that enforce the `restricted` Pod Security Standard. If a namespace has a CPU or
  memory quota, add a LimitRange that gives build pods default requests and limits.
- Built images have no layer history for `docker history`.
- `RUN --mount=type=ssh`, `RUN --security=insecure`, `ADD` from a Git repository, and user IDs above 65535 are not
  supported.
- If the node's file system does not support overlay mounts, each layer needs the disk space of a full image.
- The source directory is limited to 500,000 files and 8 GiB. A build times out after one hour.
- If you interrupt `keelson app new`, the build continues in the cluster, but the image is not deployed.

"""#),
  ManualPage(topic: "pipelines", aliases: [], chapter: "Add-ons", title: "CI/CD pipelines", text: #"""
# CI/CD pipelines

A Pipeline watches a Git repository. For each new commit, it builds an image, runs your tests, pushes the image to the
in-cluster registry, and deploys it.

```sh
apt-get install -y buildah git curl openssh-client busybox-static docker-registry apache2-utils
keelson addon enable pipelines       # also enables the registry add-on
keelson app new ./web                # or use an existing Deployment
kubectl apply -f - <<EOF
apiVersion: keelson.dev/v1
kind: Pipeline
metadata: {name: web}
spec:
  source: {url: "https://git.example/shop/web.git", branch: main}
  tests:
  - {name: unit, command: [npm, test]}
  deploy: {name: web}
  notify: {url: "https://chat.example/hooks/builds"}
EOF
kubectl get pipelines,releases
keelson pipeline logs web                    # stream the latest release; or specify one, such as web-3
keelson pipeline run web --revision v1.2     # run the pipeline for a commit, tag or branch
keelson pipeline approve web                 # approve a release, if deploy.approval is Manual
```

`keelson pipeline logs` shows the progress of a release (one run of the Pipeline). `keelson pipeline run` and
`keelson pipeline approve` do the same after they start or approve a release. All three commands return when the release
finishes, needs approval, or waits for you to promote a canary rollout. If the release fails or a newer release
supersedes it, they exit with code 1.

## Releases and stages

Each release has a Release object named after the Pipeline: `web-1`, `web-2` and so on for the Pipeline `web`. The
status of a Release contains the commit and its author, the image digest, and the start and end time of each stage. The
Pipeline's status and `keelson dashboard` show the status of the latest Release. To cancel a release, delete the Release
object.

| Stage | Action |
|---|---|
| `build` | Builds the Dockerfile in a Job, and pushes `registry.keelson-registry.svc/NAMESPACE/web:candidate` |
| `test-NAME` | Runs one test in a Job, with the commit checked out in `/work/source` |
| `deliver` | Runs a Job that tags the image with the release name and the first 12 characters of the commit hash |
| `approve` | With `deploy.approval: Manual`, waits until `keelson pipeline approve` sets `spec.approved` on the Release |
| `deploy` | Sets the workload's image to the new digest; fails if the rollout times out or is rolled back |

For details of the `build` stage, see `keelson help builds`.

Only one release of a Pipeline at a time can be in the build or test stages. When a release starts to deploy, older
unfinished releases are marked `Superseded`.

## Failures and notifications

A failed release is reported in the status of the Release, in an Event on the Pipeline, and to the webhook in the
Pipeline's `notify` field. The report includes up to 20 lines from the end of the failed container's log:

```text
web-2: test-unit failed: container test exited with code 1
commit 3f9c0a17be42 by Ada Lovelace <ada@example.org>: Round prices down
cart.test.js:12: expected 20, got 19
```

The webhook in the Pipeline's `notify` field receives a POST request with the status of the Release as JSON. The body
also contains `version` (always 1), `namespace`, `pipeline`, `release` and `text` (the failure report). Keelson retries
a failed request for about one minute, and then records a `WebhookFailed` Event.

## Pipeline spec reference

| Field | Description | Default |
|---|---|---|
| `source.url` | Repository URL that pods can reach: `https://`, `http://`, `git://`, `ssh://` or `USER@HOST:PATH` | |
| `source.branch` | Branch to watch | The repository's default branch |
| `source.secretName` | Secret with `username` and `password`, or `ssh-privatekey` and `known_hosts`; add `ca.crt` for a private CA | |
| `source.pollSeconds` | Interval between checks for new commits; with 0, only `keelson pipeline run` starts releases | 30 |
| `build.context` | Directory in the repository to build | `.` |
| `build.dockerfile` | Path of the Dockerfile, relative to `build.context` | `Dockerfile` |
| `build.target`, `.args`, `.resources` | Dockerfile stage, map of `ARG` values, and resources of the build container | |
| `build.secretName` | Secret whose keys are available to `RUN --mount=type=secret,id=KEY` | |
| `build.noCache` | Run every build step again | `false` |
| `testNamespace` | Namespace for the tests. It must have the annotation `keelson.dev/tests-of` with the Pipeline's namespace, and its own copy of `source.secretName` | The Pipeline's namespace |
| `tests[].name`, `.command`, `.env`, `.resources` | Same as the container fields with these names | |
| `tests[].image` | Image for the test; if set, the test runs in `/work/source` | The built image |
| `tests[].servePort` | If set, the built image runs as a sidecar container. The test starts when the sidecar listens on this port at 127.0.0.1 | |
| `deploy.name` | Workload to update, in the same namespace; without `deploy`, the last stage is `deliver` | |
| `deploy.kind` | `Deployment` or `Rollout` | `Deployment` |
| `deploy.container` | Container whose image is updated | The workload's only container |
| `deploy.approval` | `Automatic` or `Manual` | `Automatic` |
| `notify.url` or `.secretName` | Webhook URL, or a Secret that contains the URL in the key `url` | |
| `notify.phases` | Results that trigger the webhook: any of `Failed`, `Succeeded` and `Superseded` | `[Failed]` |
| `timeoutSeconds` | Timeout for each Job, at most one day | 1800 |
| `historyLimit` | Number of releases retained with their logs, at most 100; the latest successful release is always retained | 10 |

## Deploy with a canary

Add a rollout strategy annotation to the Deployment, or set `deploy.kind: Rollout` in the Pipeline; see
`keelson help canaries`. The `deploy` stage then reports the rollout steps, and succeeds when the new version receives
all traffic. If the new version fails the canary analysis and is rolled back, the release fails and reports the reason.

To continue a canary rollout that is waiting at a `pause` step, run `keelson rollout promote`, not
`keelson pipeline approve`.

## Trigger a pipeline on git push

If you run your own Git server, add `keelson pipeline run PIPELINE` to the repository's `hooks/post-receive` script.
`git push` then prints the progress of the release.

If you use a Git hosting provider, send its push webhook to the pod that polls the repository. The commands below expose
this pod through an Ingress. The webhook needs no secret, because it only triggers a check for new commits.

```sh
kubectl create service clusterip web-hook --tcp 8080
kubectl set selector service web-hook keelson.dev/watches=web
kubectl create ingress web-hook --rule 'ci.example/cgi-bin/push=web-hook:8080'
```

## RBAC and security

By default, Git commands, builds, tests and webhook requests run in pods in the Pipeline's namespace.
These pods are subject to the
namespace's quotas and policies, and have no token for the Kubernetes API. Only the containers that run Git can read the
repository's Secret.

The `view` ClusterRole grants read access to Pipelines and Releases, and `edit` also grants write access. A user with
write access to Pipelines can use the Secrets in the namespace and change the images of its Deployments. A user with
write access to a Release can approve it.

## Limits

- Keelson does not host Git repositories.
- A Pipeline watches one branch. If several commits are pushed between two polls of the repository, only the latest is
  released.
- Submodules and Git LFS files are not fetched. The checkout is a shallow clone without history. The history is fetched
  only if you specify an abbreviated commit hash, or if the Git server does not support shallow clones.
- Tests run sequentially. A Pipeline can have at most 32 tests.
- Pipeline names are limited to 30 characters, and test names to 15.
- To roll back failed rollouts automatically, annotate the Deployment with `keelson.dev/revert-on-failure: "true"`
  (`keelson help rollouts`). To roll back manually, rebuild the older commit with
  `keelson pipeline run PIPELINE --revision COMMIT`.
- If you run `kubectl apply` on the manifest of a workload that a pipeline updates, the manifest's image replaces the
  one that the pipeline deployed.
- Deleting a Release does not delete its image from the registry.
- `keelson addon disable pipelines` deletes the pipeline Jobs and their logs, but retains your Pipelines and Releases.

"""#),
  ManualPage(topic: "canaries", aliases: ["rollout"], chapter: "Add-ons", title: "Canary and blue-green rollouts", text: #"""
# Canary and blue-green rollouts

The `rollouts` add-on shifts traffic to a new version of a Deployment in steps. If a metrics query or a test Job fails,
the add-on rolls back automatically. For standard rolling updates, see `keelson help rollouts`.

```sh
keelson addon enable rollouts
kubectl annotate deployment web keelson.dev/strategy=canary    # or blueGreen
kubectl set image deployment/web web=shop:2    # start a rollout
kubectl get rollouts                           # show the phase and the current step
keelson rollout promote web                    # continue from the pause; --full skips all remaining steps and checks
keelson rollout status web                     # wait until it finishes; exit code 1 if it is rolled back
keelson rollout undo web                       # roll back to the previous version, skipping all steps and checks
```

With the annotation `keelson.dev/strategy=canary`, the new version receives 10% of the traffic until you run
`keelson rollout promote`. With `blueGreen`, all new pods start, but receive no traffic until you run that command.

You do not need a service mesh or a second Service. The add-on sets traffic weights on every Service that selects the pods.
The weights also apply to Ingresses that route to those Services.

The version that was running before the rollout is the stable version. All its pods keep running during the rollout, so
a rollback does not wait for pods to start. After a successful rollout, these pods run for another
`scaleDownDelaySeconds` (default 30) and are then deleted. An open connection continues to use its pod until that pod
terminates.

The add-on deploys a version without steps if the Deployment is new or if the stable version has no ready pods.

## Configure a strategy

The `keelson.dev/strategy` annotation can contain a complete strategy, with the field names of Argo Rollouts:

```yaml
metadata:
  annotations:
    keelson.dev/strategy: |
      canary:
        steps:
        - setWeight: 5
        - pause: {duration: 5m}
        - setWeight: 25
        - pause: {}             # wait for promotion; the weight is 100 after the last step
        analysis:
          metrics:
          - name: successes
            initialDelay: 1m    # allow time for the first scrapes
            successCondition: result > 0.95
            provider:
              prometheus:
                query: >
                  sum(rate(http_requests_total{pod=~"{{canary}}-.*", code!~"5.."}[1m]))
                  / sum(rate(http_requests_total{pod=~"{{canary}}-.*"}[1m]))
```

| Field in `canary` | Description |
|---|---|
| `steps` | List of `setWeight`, `pause` and `analysis` steps |
| `analysis` | Checks that run in the background during the steps, and must pass before the rollout completes |
| `analysis.startingStep` | The step (counted from 0) at which the checks start; by default, they start when the new version first receives traffic |
| `canaryService` | An existing Service that routes only to the new version, once its pods are ready |

A `setWeight` step sets the percentage of traffic that the new version receives. For example, `setWeight: 25` waits
until the new version has 25% of `replicas` ready, and then sends it 25% of the traffic.

| Field in `blueGreen` | Description |
|---|---|
| `autoPromotionEnabled` | If `false`, traffic is switched only when you run `keelson rollout promote` |
| `autoPromotionSeconds` | Time to wait after all new pods are ready, before switching traffic automatically; default 0 |
| `prePromotionAnalysis`, `postPromotionAnalysis` | Checks that run before and after the traffic switch |
| `previewService` | An existing Service that routes only to the new version, once its pods are ready |

In a strategy, the fields `activeService`, `stableService`, `trafficRouting`, `maxSurge` and `maxUnavailable` are
accepted but ignored. An unknown field is an error, which `kubectl get rollouts` shows. New versions are not rolled out
until you fix the error.

Changing the strategy does not affect a rollout that is already in progress.

## Analysis checks (gates)

Each entry in the `metrics` list of an analysis is a check that the new version must pass. In status messages, the word
`gate` means a check. A check is either a Prometheus query or a Job.

A **query** check requires the `monitoring` add-on. Every value in the query result must satisfy `successCondition`, a
single comparison such as `result > 0.95`. **An empty result, NaN, or no response within 4 seconds counts as a failed
measurement.**

| Field of a query check | Description | Default |
|---|---|---|
| `interval` | Time between measurements | 5s |
| `count` | Number of successful measurements required to pass | 1 |
| `failureLimit` | Number of failed measurements that are tolerated | 0 |

A **Job** check runs once, and passes if the Job completes successfully. By default, the Job has a `backoffLimit` of 0
(no retries), and its timeout is the Deployment's `progressDeadlineSeconds`. The Job's log is retained until the next
rollout.

In queries and Jobs, `{{canary}}` is replaced with the name of the new ReplicaSet, `{{stable}}` with the name of the
stable ReplicaSet, and `{{namespace}}` with their namespace.

## Rollback

The new version is **rolled back** if a check fails, if you run `keelson rollout abort`, or if the new pods are not ready
within `progressDeadlineSeconds`. The traffic weight of the new version is immediately set to 0, and the pod template is
reverted to the stable version.

After a rollback, `kubectl get rollouts` shows `Degraded` until you deploy another version or run
`keelson rollout promote`. In this state, `promote` only clears the `Degraded` status. To retry the failed version,
run `keelson rollout retry deployment/NAME`, which starts from the first step.

## Use a Rollout object

Instead of annotating a Deployment, you can create a Rollout:

```yaml
apiVersion: keelson.dev/v1
kind: Rollout
metadata: {name: shop}
spec:                           # the same as a Deployment spec, except for the strategy
  replicas: 3
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec: {containers: [{name: shop, image: "shop:1"}]}
  strategy:
    blueGreen:
      previewService: shop-preview
      prePromotionAnalysis:
        metrics:
        - name: smoke
          provider:
            job:
              spec:
                template:
                  spec: {containers: [{name: try, image: busybox, args: [wget, -O-, "http://shop-preview"]}]}
```

If you create a Rollout, the add-on generates a Deployment with the same name. If you annotate a Deployment, the add-on
generates a Rollout that reports the status. Do not edit or scale the generated object.

## Use kubectl with an annotated Deployment

| kubectl command | Effect during a rollout |
|---|---|
| `apply`, `set image` | The rollout restarts from the first step, with the version that you apply |
| `scale`, or an autoscaler | Both versions are scaled, and the weights are unchanged; at 0 replicas, the new version becomes stable |
| `rollout pause` | Pauses the steps; analysis checks continue to run |
| `rollout status` | Waits until the old pods are deleted, and fails if the new version is rolled back in the meantime |
| `rollout undo` | If the target revision still has its pods, rolls back immediately; otherwise rolls out that revision in steps |

## If the add-on is stopped or disabled

While the add-on's process is down, the traffic weights remain in effect and you can still scale Deployments. New versions
are not rolled out until the process is running again.

If you disable the add-on or remove the `keelson.dev/strategy` annotation, the Deployment uses standard rolling updates
**without analysis checks**. A rollout that is in progress also completes as a standard rolling update. To roll it back
instead, run `keelson rollout abort` before you disable the add-on or remove the annotation.

After you disable the add-on, changes to a Rollout object have no effect, but its Deployment keeps running.

## Limits

- Traffic weights apply to each new connection to a Service, and to each request through an Ingress. Headless Services
  ignore the weights; `keelson help services` lists the other cases in which weights do not apply.
- During a rollout, both versions run, so the cluster needs capacity for twice the Deployment's replicas.
- Deployments with the `Recreate` strategy are not supported.
- If you create or replace a Service during a rollout, it briefly routes to both versions without traffic weights.
- If a tool such as a GitOps controller continuously reapplies your manifests, a version that was rolled back is rolled
  out again each time.
- `kubectl rollout undo` restores both the pod template and the `keelson.dev/strategy` annotation of the target
  revision. If that revision had no such annotation, the annotation is removed from the Deployment.
- Permission to annotate a Deployment also lets a user run any Job in that namespace, because the strategy annotation
  can define a Job as an analysis check.
- A Prometheus query in an analysis can read the metrics of all namespaces.
- These Argo Rollouts features are not supported: AnalysisTemplates, experiments, header-based routing, and
  `workloadRef` in a Rollout manifest.
- Each list of steps or checks can have at most 100 entries.

"""#),
  ManualPage(topic: "orchestrators", aliases: [], chapter: "Add-ons", title: "Migrate from Docker Compose, Swarm, Mesos or Marathon", text: #"""
# Migrate from Docker Compose, Swarm, Mesos or Marathon

Keelson accepts the files, commands and APIs of several other orchestrators, and translates them into ordinary
Kubernetes objects. One scheduler places all workloads, and `kubectl`, `keelson why` and `keelson top` show all of them.

The following two commands replace Docker Machine, Swarm and Compose:

```sh
keelson fleet apply hosts.yaml              # prepare the hosts and join them into a cluster
keelson stack deploy -c compose.yaml shop   # deploy to that cluster, using its kubeconfig
```

| If you use | To | Use this in Keelson | `keelson help` page |
|---|---|---|---|
| Docker Compose | run an application on one host | `keelson compose up` | `compose` |
| Docker Swarm | run services on several hosts | `keelson stack deploy`, `service`, `node` | `swarm` |
| Docker Machine | prepare hosts for a cluster | `keelson machine create` or `fleet apply` | `fleet`, `hosts` |
| Mesos | offer cluster resources to frameworks | `keelson addon enable offers` | `offers` |
| Marathon | keep apps running on Mesos | `keelson addon enable marathon` | `marathon` |
| Ansible, Puppet, Salt | configure hosts declaratively | `keelson fleet` for hosts, `keelson apply` for applications | `fleet`, `apply` |
| Borg | run services and batch jobs in one cluster | pod priorities and preemption | `scheduler` |

Keelson's commands for Compose and Swarm, such as `keelson compose` and `keelson stack`, need no add-on or other server
component. The `offers` (Mesos) and `marathon` add-ons do not depend on each other, and each runs one process.

## Equivalent concepts

| Keelson | Compose | Swarm | Marathon | Mesos | Borg |
|---|---|---|---|---|---|
| cluster | the host | swarm | cluster | cluster | cell |
| node | the host | node | agent | agent | machine |
| pod | container | task | task | task, offer | task, alloc |
| Deployment | service | replicated service | app | | service job |
| DaemonSet | | global service | | | |
| Job | service without `restart` | | | | batch job |
| namespace | project | stack | always `marathon` | always `mesos` | |
| node labels, affinity | | constraints | constraints | attributes | constraints |
| resource requests | reservations | reservations | `cpus`, `mem` | resources | resources |
| Service | service name | service name, routing mesh | app name | | name service |
| host port | published port | `mode: host` | host port | | |

Two pods that request the same host port never run on the same node, even if different tools created them.

Change an object with the tool that created it. For example, the Marathon add-on immediately reverts `kubectl scale` on
the Deployment of a Marathon app. If you edit a field that `keelson compose up` or `keelson stack deploy` manages, the
next run of that command overwrites your edit.

## Configuration management tools

Ansible, Puppet and Salt install, configure and start programs on named hosts. These tools run too infrequently to
manage containers, which start and stop often. Keelson instead uses controllers that watch the cluster and react to each
change immediately.

| In a configuration management tool | In Keelson |
|---|---|
| Inventory, dry run, idempotent run | The inventory file of `keelson fleet`, `fleet plan`, `fleet apply` |
| Playbook with parameters | A directory of manifests or a kustomization, applied with `keelson apply` |
| The Puppet agent corrects drift | Controllers replace lost pods, and each node restores its kernel rules for Services. Files on a host are corrected only by `fleet apply`. |
| Salt pushes to all minions | Each node watches the store for changes that affect it. A DaemonSet runs a pod on every node. |

You can continue to manage the operating system with your existing tool, and run `keelson join` from that tool.

## Why Keelson uses the Kubernetes API

Mesos started at Berkeley's AMPLab as an operating system for the data center, and was developed further at Twitter.
Kubernetes, based on more than ten years of experience with Google's Borg, became the standard orchestration API. Docker
Enterprise added Kubernetes alongside Swarm, and CoreOS replaced its own scheduler, fleet, with Kubernetes. Keelson
therefore implements the Kubernetes API and translates the other APIs into it.

The `keelson fleet` command is unrelated to CoreOS fleet. Images in the format of the rkt container runtime are
unsupported.

## Limits

| Tool | Features that Keelson does not support |
|---|---|
| Docker | Docker Engine and its socket; volume, network and logging plugins |
| Compose | macvlan networks, `compose watch`, and startup order after a reboot |
| Swarm | An image's `HEALTHCHECK`, job modes, task slots, task history, a separate named volume on each node, and node promotion |
| Machine | Drivers that create virtual machines. Each host must already exist and have SSH, runc and nftables. |
| Mesos | Custom executors, offers of ports and GPUs, weighted roles, the operator API and ZooKeeper |
| Marathon | Marathon pods, the web UI and event callbacks |
| Ansible, Puppet, Salt | Reading playbooks, Puppet manifests or Salt states; managing a host's packages or users |
| Borg | Its language and API, which are not public; reclaiming resources that are reserved but unused |

"""#),
  ManualPage(topic: "compose", aliases: [], chapter: "Add-ons", title: "Run Docker Compose files", text: #"""
# Run Docker Compose files

`keelson compose` runs a Docker Compose project on the cluster. The command runs entirely on the client and needs no
add-on.

```yaml
# shop/compose.yaml
services:
  web:
    image: nginx
    restart: unless-stopped
    ports: ["8080:80"]
    volumes: ["./site:/usr/share/nginx/html:ro"]
    depends_on: {cache: {condition: service_healthy}}
  cache:
    image: redis
    restart: unless-stopped
    volumes: ["data:/data"]
    healthcheck: {test: redis-cli ping}
volumes:
  data:
```

Run these commands in the directory `shop`:

```sh
keelson compose up -d                       # create or update the services; --wait also waits until they are healthy
curl localhost:8080
keelson compose ps
keelson compose logs -f web
keelson compose exec cache redis-cli ping
keelson compose down                        # remove the services and anonymous volumes; -v also deletes named volumes
keelson compose config                      # validate and print the merged Compose files
keelson compose up --dry-run > shop.yaml    # convert to manifests, including secrets; does not need a cluster
```

## Start and stop a project

Without `-d`, `keelson compose up` streams the logs after all services have started, and Ctrl-C stops the services. If
`up` fails, services that have already started keep running. Inspect them with `keelson compose logs` and `keelson why`.
You can safely run `up` again at any time. `up --wait` fails as soon as a container fails, becomes unhealthy or cannot
pull its image. `up` and `start` fail after 15 seconds if the cluster refuses a service's pod, for example because of a quota.

To run tests in CI, use `keelson compose up --exit-code-from SERVICE`. When that service exits, the command removes all
services and returns the service's exit code.

If the directory DIR contains a Compose file, `keelson app new DIR` is equivalent to
`keelson compose up --build --wait`.

`keelson compose down` removes the services that the Compose files declare for the active profiles. To remove the
project's other services too, add `--remove-orphans`. `down -v` deletes a named volume only if the Compose files declare
it and it is no longer in use. As in Docker, `keelson compose -p NAME down` without `-f` reads no Compose file and
removes the entire project.

## Work with containers

| Command | Effect |
|---|---|
| `exec`, `run` | Runs a command in a running or a new container, and returns its exit code. Both accept `-e`, `-u`, `-w`, `-d` and `-T`. |
| `stop`, `kill`, `start`, `restart` | Stops and starts services in dependency order. `kill -s` sends another signal. |
| `rm` | Removes stopped services |
| `pull` | Pulls the images. The next `up` replaces the containers whose image has changed. |
| `cp` | Copies files to or from a running container, which needs `sh` and `tar` |
| `ps`, `ls`, `top`, `port`, `images`, `logs` | Shows containers, projects, processes, published ports, images or logs. `ps` includes exited containers, and `logs` covers the current run. |

### Files outside of volumes

As in Docker, a container keeps its own files through a stop, a restart, a crash and a reboot, until you remove or
recreate it. The node stores them in `container-files` in its data directory, and deletes them five to six minutes after
the service's last pod. So a stopped service has a completed pod, `SERVICE-stopped`, which you must not delete.

That pod also exists while a command replaces the service's pods. If the command is interrupted, `start` or `up` continues
with the same files. If the cluster refuses that pod, the command fails before it deletes the service's pods. Under a quota
that is full but not exceeded, `stop` creates the pod after the service has stopped. The pod is deleted only after the
service has started, so a `count/pods` quota needs room for both.

`up` can restart an unchanged service, with its files, when you scale it or add a service that shares its namespaces or
has a static address on its network. Scaling down removes the replicas that were added last. If that order is unknown, as for
a Deployment after a `stop`, `up` prints a warning. Scaling up reuses the files of removed replicas, unless the service has
had no replicas for five minutes.

Put important data in volumes. Other files are not backed up, and can be lost if a pod is evicted or deleted with kubectl.
They are not kept at all if the project has no node (see `--node`), or if a LimitRange sets an `ephemeral-storage` limit.
`stop` and `restart` then print a warning.

## Supported file formats

Keelson reads Compose file formats 1, 2 and 3 and the Compose Specification, including `extends`, `include`, YAML anchors,
`!reset` and `!override`. The following work as in Docker: `-f`, `-p`, `--profile`, `--env-file`, `.env`, the override file,
`COMPOSE_FILE`, `COMPOSE_PROJECT_NAME` and `COMPOSE_PROFILES`. The path of a mount, build context or `env_file` can use
Windows separators, such as `.\site`.

Keelson reports every unsupported key in a Compose file, with the file name and line number. A warning means that the
key is ignored. An error means that no service is started:

```text
warning: compose.yaml:7: ulimits: has no effect: containers inherit the node's limits
Error: compose.yaml:12: gpus: not supported: list the device files under `devices`
```

There is no Docker socket. To start a service without its mount of `docker.sock`, add `--skip-docker-socket`.

## How Compose maps to Kubernetes objects

| In the Compose file | In the cluster |
|---|---|
| Project | A namespace. A project cannot share its namespace with a Docker Swarm stack. |
| Docker host | The node set with `--node`, by default the node on your current host. If there is no such node, pods run on any node and cannot use bind mounts. |
| Service | A Deployment, StatefulSet or Job; see "Restart policies" below. |
| Service name, `aliases`, `links`, `container_name`, `hostname`, `PROJECT-SERVICE-1` | Headless Services. Every container port is reachable through these names. |
| `ports` | Host ports. A port without a host port number becomes a node port, which `compose ps` shows. |
| `networks` | NetworkPolicies. Unpublished ports are reachable only from the service's networks. An `internal` network has no external access. |
| `volumes` | PersistentVolumeClaims (PVCs) that are initialized with the image's files. They have no size limit, unless you set `--volume-size` or the namespace has a quota or LimitRange. Bind mounts become `hostPath` volumes. |
| `VOLUME` in the image | An anonymous volume, unless a mount already covers the path; see "Anonymous volumes" below. |
| `secrets`, `configs` | Secrets and ConfigMaps with the key `content`. Pods are replaced when the content changes. |
| `external: true` | A PVC, Secret or ConfigMap that you create in the project's namespace. An external network allows traffic from any source. |
| `healthcheck`, or the image's `HEALTHCHECK` | A readiness probe. |
| `devices` | `hostPath` volumes with access to the devices; see `keelson help devices`. |
| `runtime` | The RuntimeClass of that name. |
| `depends_on` | The order in which `up` starts the services. Supports `service_started`, `service_healthy` and `service_completed_successfully`, and `restart: true`. |
| `build` | An image in the cluster's registry; see `keelson help builds`. |
| `labels` | Annotations. |

`keelson compose down` deletes the project's namespace if `keelson compose up` created that namespace and no other
objects remain in it.

`keelson compose up` builds a service's image only on the first run. To rebuild the image, add `--build` or run
`keelson compose build`. If the Dockerfile does not exist, the service's `image` is pulled instead.

### Names

The service `my_db` has the Kubernetes name `my-db`, and both names resolve in DNS. Two services such as `a_b` and `a-b`
would have the same Kubernetes name, so the second service is rejected. The names of projects, volumes, networks,
secrets and configs can conflict in the same way. Names with dots or a leading digit, such as `db.local`, also resolve.

### Static IP addresses

If a service has an `ipv4_address` or `ipv6_address`, all services on that network get an additional interface in its
`ipam` subnet. Only these services can reach the subnet: the host cannot, and there is no gateway. Traffic to published
ports is forwarded to the pod IP, so a server must listen on all addresses to receive it.

### Shared namespaces

`network_mode`, `pid` and `ipc` accept `service:NAME`, and `container:NAME` for a container of the same project. For
example, a service with `network_mode: service:vpn` uses the interfaces, routes and `/etc/resolv.conf` of `vpn`, and has no
network while `vpn` is stopped. Publish its ports on `vpn`. When `up`, `start` or `restart` starts `vpn` again, it
restarts the other service too. If you delete the pod of `vpn` with kubectl, run `keelson compose restart`.

Static addresses and shared namespaces need the namespace label `keelson.dev/allow-pod-sharing=true`. `up` adds it to a
namespace that it has created, unless the label has another value. In any other namespace, an administrator must add it.

### Restart policies

| `restart` | Kind | The container restarts |
|---|---|---|
| Not set, or `"no"` | Job | Never, not even after a reboot |
| `on-failure`, `on-failure:N` | Job | After a nonzero exit code |
| `always`, `unless-stopped` | Deployment | After every exit and every reboot, until you stop it |

A service that another one awaits with `service_completed_successfully` is always a Job. A Job has no time limit.
`keelson compose up` and `start` run a finished Job again. If only some of its replicas have exited, `up` prints a warning
and `start` fails; use `restart`, which restarts all replicas.

### Anonymous volumes

An anonymous volume is a PVC. It is kept when the service restarts or you run `keelson compose up` again, and is deleted
by `keelson compose down`. To find the `VOLUME` paths of an image, `up` briefly runs a pod named `SERVICE-inspect`.

Each replica of a service has its own directory in the anonymous volume's PVC, and keeps that directory when the service
is restarted, recreated or scaled. If a service has anonymous volumes and several replicas, its Deployment becomes a
StatefulSet, or its Job becomes an Indexed Job. `volumes_from` then shares only the first replica's directory.

## Upgrade from an earlier release

Earlier releases ran some services without `restart` as Deployments. These keep running, and keep restarting, until you
remove them. Add `restart: unless-stopped` to the services that must return after a crash or a reboot. Existing volumes
keep their size limit; raise it with `--volume-size`.

A container started by an earlier Keelson release keeps only its volumes when it restarts, until you recreate it.
It might also have no volume at the image's `VOLUME` path. The data at that
path is then stored inside the container. `keelson compose up` prints a warning, and replaces that container only if you
add `--force-recreate`. Save the data with `kubectl cp` first.

`keelson compose up` refuses to scale a service whose anonymous volume was created by an earlier Keelson release. To
scale the service, first save the volume's data and run `keelson compose down`.

## Limits

- A service cannot mount the Docker socket. A build cannot use a URL as its context.
- Static IP addresses on external, macvlan and ipvlan networks, volume drivers, `gpus`, lifecycle hooks and unprivileged
  `device_cgroup_rules` are rejected.
- If a service has anonymous volumes and several replicas, the service name can have at most 52 characters. Its replicas
  have the hostnames `SERVICE-0`, `SERVICE-1` and so on, even if `hostname` is set.
- `keelson compose up` starts services in `depends_on` order, creates volumes for an image's `VOLUME` paths, and copies
  the image's files into new volumes. If you apply the output of `keelson compose up --dry-run` instead, these steps are
  skipped. After a reboot, all services with a restart policy start at the same time.
- To copy an image's files into a new volume, `keelson compose up` needs `sh` and `cp` in the image. It prints a warning
  if either is missing.
- Most `sysctls` work only if the node allows them, for example with
  `keelson up --agent-flag allowed-unsafe-sysctls=net.*`.
- An alias cannot refer to different services on different networks.
- Projects cannot share volumes. To reach a service in another project, use the hostname `SERVICE.PROJECT`.
- After `keelson compose down`, the next `keelson compose up` builds the images again, from the build cache. `down -v`
  and `down --rmi` delete that cache. The old images stay in the registry.
- The maximum sizes are 500 services per project, 4 MiB per Compose file, 1 MiB per secret and 2,000 ports per port range.

"""#),
  ManualPage(topic: "swarm", aliases: [], chapter: "Add-ons", title: "Use Docker Swarm commands", text: #"""
# Use Docker Swarm commands

To manage Swarm services, stacks, nodes, secrets and configs, replace `docker` with `keelson` in your commands. These
commands call the Kubernetes API directly, so they need no add-on or extra server.

```sh
keelson up --nodes 3                        # for several hosts, use keelson init and keelson join
keelson service create --name web --replicas 3 -p 8080:80 nginx:1.27
curl http://10.243.0.2:8080                 # use the address of any node; localhost does not work
keelson service update --image nginx:1.28 --update-order start-first web
keelson node update --availability drain n2
printf sesame | keelson secret create db_password -
keelson stack deploy -c stack.yaml shop
```

## Commands

| Command | Subcommands |
|---|---|
| `service` | `create`, `ls`, `ps`, `inspect`, `logs`, `scale`, `update`, `rollback`, `rm` |
| `stack` | `deploy`, `ls`, `ps`, `services`, `rm` |
| `node` | `ls`, `ps`, `inspect`, `update`, `rm` |
| `secret`, `config` | `create`, `ls`, `inspect`, `rm` |

To list the flags of a subcommand, add `--help`, as in `keelson service create --help`. `--format` accepts Go templates.
The exit code is 125 for an invalid flag, and 1 for any other failure.

Keelson reads stack files and `.env` as it does for Compose (`keelson help compose`). If Keelson ignores an unsupported
key in a stack file, it prints a warning with the line number.

`keelson swarm init`, `swarm join-token worker|manager` and `swarm join --token TOKEN ADDRESS` run `keelson init`,
`keelson token create` and `keelson join`. To join as a manager, add `--roles all`.
To prepare, add and remove hosts, see
`keelson help hosts` and `keelson help fleet`.

## How Swarm maps to Kubernetes objects

| Swarm | Keelson |
|---|---|
| Stack | A namespace with the name of the stack. Services that are not part of a stack are in the namespace `swarm`. |
| Replicated service | A Deployment. |
| Global service | A DaemonSet. |
| Task | A pod. |
| Placement constraints and preferences | Node affinity and topology spread constraints. `node.labels.KEY` refers to a Node label. |
| Manager | A node on a control plane host. If there is no such node, the first node is the manager. |
| Availability `pause` or `drain` | The node is cordoned. `drain` also stops the Swarm tasks on the node, but not other pods. |
| Published port | A Service that is reachable at the IP address of every node. If you omit the published port or choose one from 30000 to 32767, the Service type is NodePort. |
| Published port with `mode: host` | A host port. |
| Network | A NetworkPolicy. You do not need to create a network before you use it. |
| Health check | A readiness probe and a liveness probe. |
| Secret, config | A Secret or ConfigMap in the namespace `swarm`. |

When you deploy a service, Keelson creates an immutable copy of each secret and config that the service uses. The copies
are in the service's namespace. Copies of earlier versions remain until you remove the secret or config, for example
with `keelson secret rm`.

Within a stack, a service name and its aliases resolve to the IP addresses of the service's healthy tasks (pods).
Clients in the stack can connect to any port of those tasks. If a client, such as nginx, caches DNS results, the service
that it calls needs a stable virtual IP. To get one, list that service's ports under `expose` in the stack file, or use
`keelson service create --expose`.

The names `a_b` and `a-b` map to the same Kubernetes name. Keelson rejects a stack, service, volume or network whose
name conflicts in this way. As in Swarm, deleting a task deletes the data in the image's `VOLUME` paths, unless a named
volume is mounted there.

## Rolling updates and rollbacks

An update drops no requests if all of these conditions are true:

- The service that you update has a health check.
- The application in the service finishes its open requests when it receives SIGTERM.
- The service that you update has at least two replicas or uses the update order `start-first`.

Unlike in Swarm, you can change the content of a stack's config or secret without renaming it. Deploying the new content
replaces the tasks that use it. `keelson service rollback` restores the previous content.

| Key in `update_config` or `rollback_config` | Effect |
|---|---|
| `parallelism`, `order` | Same as in Swarm. |
| `delay`, `monitor` (default 2s) | Each new task must stay ready for the longer of these two durations. |
| `failure_action: pause` | The update pauses until the failed task is ready. The `keelson` command, if still running, exits with code 1. |
| `failure_action: rollback` | The `keelson` command, if still running, rolls back the update at the first failure. |

An update can continue after the `keelson` command that started it has exited. In that case, `failure_action: rollback`
rolls back a replicated service if the update makes no progress for 5 minutes. It does not roll back a global service.

## Limits

- A new node serves NodePorts immediately. It serves published ports outside the NodePort range only after you deploy
  any service or run `keelson node update NAME` with the node's name.
- Ports are published on the node addresses. In a cluster created with `keelson up`, these addresses are reachable only
  from the host that runs the cluster. To also publish ports on that host's public IP address, add the address as a node
  label: `keelson node update --label-add keelson.dev/mesh-address=192.0.2.5 n1`.
- If a host process listens on the address and port that a service publishes, the traffic goes to the service and not to
  the host process. Keelson therefore refuses to publish port 22 or the default ports of its components, such as 2379
  and 6443.
- From another stack, the service `web` in the stack `shop` has the hostname `web.shop`. `shop_web` and `tasks.web` do
  not resolve. Other stacks can connect only to a service's published ports, unless that service uses a network declared
  as `external`.
- Programs that use the Docker socket, such as Traefik's Docker provider, do not work.
- A named volume is stored on one node, and all tasks that use the volume run on that node. Global services must use
  bind mounts instead of named volumes. A new volume is initialized with the image's files at the mount path, and the
  deployment waits for this copy.
- `keelson stack rm` does not delete volumes or the namespace that contains them. Use `kubectl delete namespace` to
  delete both.
- A failed task is restarted in the same pod, with no limit on the number of restarts. Keelson rejects the restart
  condition `none` and the service modes `replicated-job` and `global-job`.
- The `ps` subcommands, such as `keelson service ps`, list only current tasks. Tasks are numbered from oldest to newest,
  so a task's number can change. To view deleted tasks, use `keelson gone` (`keelson help gone`). Templates such as
  `{{.Task.Slot}}` in a service's hostname or environment variables are not expanded.
- Image tags are not resolved to digests. If the tag is `latest`, each new task pulls the image again. Deploying an
  unchanged stack file creates no new tasks. To force new tasks, run `keelson service update --force`.
- `max_replicas_per_node` is enforced only if its value is 1. After `keelson node update --availability pause`, the node
  still runs new tasks of global services.
- Keelson has no equivalent of `docker node promote` or `docker node demote`.
- `keelson node rm` deletes the Node object, but the node agent registers the node again when it restarts. To remove a host
  permanently, use `keelson hosts remove`.
- The `inspect` subcommands, such as `keelson service inspect`, print only the commonly used fields. With `--pretty`,
  the output is YAML.
- A secret or config can be at most 1,000 KiB.
- Keelson's Swarm commands require administrator permissions in the cluster. If two updates of a service run
  concurrently, the later one overwrites the earlier one.

"""#),
  ManualPage(topic: "marathon", aliases: ["marathon-apps"], chapter: "Add-ons", title: "Run Marathon apps", text: #"""
# Run Marathon apps

The `marathon` add-on serves the Marathon v2 API, so you can use existing Marathon app definitions, scripts and clients.
In this example, `$D` is the cluster directory, such as `/var/lib/keelson`.

```sh
keelson addon enable marathon                     # prints the URL and the path of the CA certificate
TOKEN=$(kubectl -n marathon create token operator --duration 8h)
m() { curl -sS --cacert "$D/addons/marathon/ca.crt" -u ":$TOKEN" "https://127.0.0.1:8443$@"; }
m /v2/apps -d '{"id": "/shop/clock", "cmd": "while date; do sleep 1; done", "cpus": 0.1, "mem": 32}'
m '/v2/apps/shop/clock?force=true' -X PUT -d '{"instances": 3}'
m /v2/deployments                                 # empty when all tasks are ready; /v2/queue shows why tasks are waiting
kubectl -n marathon get pods,marathondeployments
```

## Settings

Change a setting with `keelson addon enable marathon --set NAME=VALUE`.

| Setting | Default | Description |
|---|---|---|
| `address` | `127.0.0.1` | An address of this host at which other machines can reach the API |
| `image` | `docker.io/library/alpine:3` | The image for downloading artifacts and for apps that specify no image |

## Authentication and RBAC

Every endpoint except `/ping` requires a bearer token for the Kubernetes API, such as a service account token. Send the
token in the `Authorization` header as `Bearer TOKEN` or `token=TOKEN`, or as the password in basic authentication.

Requests are authorized by RBAC in the namespace `marathon`. The add-on creates two roles there, each with a service
account of the same name:

| Role | Allowed requests | Permission that is checked |
|---|---|---|
| `viewer` | GET requests, which reveal the environment variables of all apps | list `marathondeployments` |
| `operator` | GET requests, and changes to any app | create both `marathondeployments` and `pods` |

Apps run as pods, and can request the same privileges as any other pod. To restrict apps, use resource quotas and Pod
Security levels in the namespace `marathon`; see `keelson help pod-security`. If you revoke a user's permission, the API
rejects the user's requests within 10 s and closes open event streams within 20 s.

## Python client

With the `marathon` package from PyPI, connect with
`MarathonClient(url, username="any", password=token, verify=ca_file)`. The package has these known problems, unrelated
to Keelson:

- If you pass `auth_token=` to `MarathonClient`, the client sends the token with all calls except `event_stream`.
- With Python 3.10 or later, set `collections.Iterable = collections.abc.Iterable` before you use the package.
- The method `kill_tasks` hangs or raises an exception if you pass `batch_size`. Use `restart_app` instead.

## API endpoints

| Path under `/v2` | Methods | Parameters |
|---|---|---|
| `apps` | GET, POST, PUT, PATCH | `id`, `cmd`, `label`, `embed` |
| `apps/ID` | GET, PUT, PATCH, DELETE | `partialUpdate`. A body that contains only `version` rolls the app back. |
| `apps/ID/restart` | POST | |
| `apps/ID/versions[/VERSION]`, `apps/GROUP/*` | GET | |
| `apps/ID/tasks`, `tasks` | GET | `status` |
| `apps/ID/tasks[/TASK]` | DELETE | `scale`, `wipe`, `host` |
| `tasks/delete` | POST | `scale`, `wipe` |
| `groups[/ID]` | GET, POST, PUT, DELETE | A body that contains only `scaleBy` scales the group. A body that contains only `version` rolls the group back. |
| `groups/ID/versions[/VERSION]` | GET, PUT | |
| `deployments` | GET | |
| `deployments/ID` | DELETE | Rolls the deployment back. With `force`, cancels it without a rollback. |
| `queue` | GET | |
| `queue/ID/delay` | DELETE | |
| `events` | GET | `event_type` |
| `info`, `leader`, and `/metrics` (outside `/v2`) | GET | |

### Deployments

Each change creates a Marathon deployment. A deployment first stops the apps that it removes. It then updates the
remaining apps. If the deployment changes both an app and its dependencies, the app is updated after the dependencies
are ready. To validate a change and show its steps without applying it, add the query parameter `dryRun=true`.

While a deployment is running, another change to one of its apps fails with status 409. With `force=true`, the change
cancels the running deployment instead. The canceled deployment is not rolled back: all app updates that it had not yet
started begin immediately.

### Events

The event stream contains `api_post_event`, `group_change_success`, `deployment_info`, `deployment_step_success`,
`deployment_success`, `deployment_failed`, `status_update_event`, `health_status_changed_event`, `app_terminated_event`,
`event_stream_attached` and `event_stream_detached`. Events that occur while a client is disconnected are not replayed.

## How apps map to Kubernetes objects

The app `/shop/web` runs as a Deployment and a Service named `web-shop` in the namespace `marathon`. Each task is a pod.
You can use `kubectl logs`, `kubectl exec` and `keelson why` on these objects. If you scale or delete these objects with
kubectl, the add-on reverts the change.

The add-on records each change to apps or groups in a MarathonDeployment object, so deployments resume after a crash.
**Do not delete MarathonDeployment objects**, because deleting one undoes the change that it records.

Apps keep running when you disable the add-on. To remove the apps and their data too, run
`kubectl delete namespace marathon` before `keelson addon disable marathon`.

## App definitions

Other pods can reach the following app at `web-shop.marathon:80`.

```json
{
  "id": "/shop/web", "instances": 2, "cpus": 0.25, "mem": 64, "dependencies": ["../db"],
  "container": {"docker": {"image": "nginx"}, "portMappings": [{"containerPort": 80, "servicePort": 80}]},
  "healthChecks": [{"path": "/", "intervalSeconds": 5}],
  "constraints": [["hostname", "UNIQUE"]]
}
```

| Field | Effect |
|---|---|
| `cmd`, `args`, `tty` | The container command. An app without an image uses the add-on's `image` setting and runs in the directory `$MESOS_SANDBOX`. |
| `cpus`, `mem`, `disk`, `gpus` | Resource requests. `mem` is also the memory limit, and `gpus` requests `nvidia.com/gpu`. |
| `env`, `labels` | Environment variables, in addition to `HOST`, `PORT0`, `PORTS`, `MESOS_TASK_ID` and `MARATHON_APP_*`. |
| `user` | Must be `root`, `nobody` or a numeric user ID. |
| `secrets` | Secrets for environment variables and volumes. The source `/db/password` refers to the key `value` in the Secret `db-password`. |
| `container.docker` | Supports `image`, `forcePullImage`, `privileged` and `pullConfig`. Create the Secret for `pullConfig` with `kubectl create secret docker-registry`. |
| `container.docker.parameters` | Supports `env`, `add-host`, `cap-add`, `cap-drop`, `hostname`, `workdir` and `user`. |
| `container.volumes` | A host path or a secret. A `persistent` volume is a PersistentVolumeClaim, which is deleted with the app or by the `wipe` parameter. |
| `portMappings`, `portDefinitions`, `ports` | The ports of the Service. Port 0 is replaced with an automatically assigned port, 10000 or higher. |
| `healthChecks` | HTTP, HTTPS, TCP or COMMAND probes. An unhealthy task is also removed from the Service. |
| `readinessChecks` | The readiness probe. Without this field, the health check is also used as the readiness probe. Any HTTP status from 200 to 399 is a success. |
| `constraints` | Matched against node labels. Supports `UNIQUE`, `CLUSTER`, `IS`, `GROUP_BY`, `MAX_PER` (value 1 only), and `LIKE` and `UNLIKE` (lists of literal values only). |
| `fetch`, `uris` | An init container that downloads the files over HTTP, HTTPS or FTP and extracts them. |
| `upgradeStrategy` | `maxUnavailable` and `maxSurge`. A task with a persistent volume always stops before its replacement starts. |
| `taskKillGracePeriodSeconds` | The pod's termination grace period (default 3 s). |
| `unreachableStrategy` | How long the pod tolerates an unreachable node. |

Responses use the app format of Marathon 1.5, and requests can also use earlier formats. An app definition is rejected
with status 422 if a field is unsupported or its value has no Kubernetes equivalent. The response contains the path of
that field.

## Differences from Marathon

- Each task has its own IP address in every network mode, including `HOST`. The `host` field of a task contains that
  address, and `slaveId` contains the node name.
- A task uses a host port only if the app sets `requirePorts: true` or a nonzero `hostPort`.
- DNS names such as `web.marathon.mesos` do not exist.
- If a task exits or fails its health check, it restarts in the same pod after a backoff (see `keelson help pods`). The
  task keeps its ID. `lastTaskFailure` is available only until the pod of the failed task is deleted.
- If an app update does not replace the tasks, they keep their `version`, which is then older than the app's `version`.
- Labels that configure marathon-lb or virtual IP addresses (VIPs) have no effect. To expose an app, see
  `keelson help ingress` and `keelson help load-balancers`.
- These fields are stored and returned, but have no effect: `backoffSeconds`, `backoffFactor`, `maxLaunchDelaySeconds`,
  `residency`, `ipAddress`, `expungeAfterSeconds`, `ignoreHttp1xx`, `preserveLastResponse` and `cache`. The following
  also have no effect: network names, the roles `*` and `slave_public`, the number in a `GROUP_BY` constraint, and the
  Docker parameter `label`.

## Limits

- The nodes must run pods in containers (`--runtime containers`).
- There can be at most 2,000 apps and 4,000 groups. An app can have at most 10,000 instances.
- An app can have at most one health check, one readiness check, 100 ports and 200 dependencies. An app with a persistent
  volume can have only one instance.
- A request body can be at most 2 MiB. The app definitions that one request changes can total at most 1 MiB.
- The add-on keeps the app versions from the last 1,000 Marathon deployments. From earlier deployments, it keeps only
  each app's most recent version.
- A client of the event stream is disconnected if it falls 8 MiB behind. The Marathon API allows 1,000 concurrent
  connections and queues at most 256 write requests.
- Marathon pods, the web UI, event callbacks, `DELETE /v2/leader` and plain-text task lists are not supported.
- An app is rejected if it uses an external volume, a custom executor, `killSelection: OLDEST_FIRST`, or a role other
  than `*` or `slave_public`. A regular expression in a constraint can only list literal values, such as `a|b|c`.
- A Marathon deployment is not complete until the tasks that it replaces are deleted. If their node is unreachable, the
  deployment waits until the node recovers or is deleted.
- Two apps cannot exist at the same time if their IDs map to the same Deployment name. For example, `/shop/web` and
  `/web-shop` both map to `web-shop`. A name that would start with a digit gets the prefix `app-`. A name longer than 63
  characters is shortened and ends with a checksum.

"""#),
  ManualPage(topic: "offers", aliases: [], chapter: "Add-ons", title: "Run Mesos frameworks", text: #"""
# Run Mesos frameworks

The `offers` add-on serves the Mesos v1 scheduler HTTP API. It offers the free resources of the nodes to Mesos frameworks,
and runs their tasks as pods.

Save this framework as `hello.py`:

```python
import os
from mesoshttp.client import MesosClient

todo = [{"name": "hello", "task_id": {"value": "hello"}, "command": {"value": "echo hello"},
         "resources": [{"name": "cpus", "type": "SCALAR", "scalar": {"value": 0.1}}]}]

def offered(offers):
    for offer in offers:
        if todo:
            offer.accept([todo.pop()])
        else:
            offer.decline()

def updated(update):
    print(update["status"]["state"])
    if update["status"]["state"] != "TASK_RUNNING":
        client.tearDown()

client = MesosClient([os.environ["MASTER"]], frameworkName="hello")
client.requests_auth = ("", os.environ["TOKEN"])
client.verify = os.environ["CA"]
client.on(MesosClient.OFFERS, offered)
client.on(MesosClient.UPDATE, updated)
client.register()
```

Enable the `offers` add-on and run the example framework, `hello.py`:

```sh
keelson addon enable offers        # prints the URL of the Mesos master and the path of its CA certificate
export MASTER=https://127.0.0.1:5050 CA=/var/lib/keelson/addons/offers/ca.crt
export TOKEN=$(kubectl -n mesos create token framework --duration=720h)
pip install mesoshttp && python3 hello.py
```

To make the API reachable from other machines, enable the add-on with `--set address=IP`. Disabling the add-on stops all
tasks.

## Authentication

Authenticate with a Kubernetes API token, such as a service account token. Send it as a bearer token or as the basic
authentication password. The token's user must have permission to create and delete pods in the namespace `mesos`. Only
the user who registered a framework can make calls for it.

A framework that uses the Python library `mesoshttp` needs no code changes. Put the Kubernetes API token in the master
URL (`https://user:TOKEN@127.0.0.1:5050`), and set `REQUESTS_CA_BUNDLE` to the path of the add-on's CA certificate.
`mesoshttp` logs the URL, including the token.

## How Mesos maps to Kubernetes objects

| Mesos | Keelson |
|---|---|
| Agent | A node that is ready, not cordoned and not tainted. |
| Attributes | Node labels. |
| `cpus`, `mem`, `disk` | Requests for CPU, memory and ephemeral storage. `mem` is also the memory limit. |
| Framework | A ConfigMap in the namespace `keelson-offers`. Deleting the ConfigMap tears down the framework. |
| Offer | A placeholder pod in `keelson-offers` that reserves the resources. |
| Task | A pod in the namespace `mesos`. The pod is deleted when the framework acknowledges the final status. |

An offer's placeholder pod only reserves resources and never starts a container, so the statuses `Pending` and
`ErrImageNeverPull` are normal for it. To read a task's last log lines after its pod is deleted, run
`keelson gone -n mesos POD`.

## Resource offers

The free resources of a node are offered to the framework with the lowest dominant share. The dominant share is the
largest fraction of any cluster resource that the framework's tasks and outstanding offers use. If a framework lets an
offer expire, other frameworks are preferred until it accepts or declines a later offer.

Each offer has a placeholder pod that reserves the resources. The offer is sent after this pod is bound to a node. After
30 s, the node terminates this pod, so the resources are released even if the add-on is down. The framework receives a
`RESCIND` event for the offer one second before the pod is terminated.

Task pods have the priority 1,000,000,000 and do not preempt other pods. The add-on creates the task pods before it
releases the offered resources. Only system-critical pods have a higher priority and can take the released resources
before the task pods do.

An ordinary Kubernetes pod stays pending while an offer reserves the resources that the pod needs. The reservation ends
when the offer is accepted, is declined or expires (after 30 s). The pod is then scheduled before any new offer is made.
If the pod has a priority above 0, the offer is rescinded immediately. A pod with `preemptionPolicy: Never` waits
regardless of its priority. A framework that has no tasks to launch should call `SUPPRESS`.

## Scheduler API calls

| Call | Notes |
|---|---|
| `SUBSCRIBE` | With the ID of an existing framework, the caller takes over that framework (failover). |
| `ACCEPT` | Supports `LAUNCH` on offers from one agent. Status 202 means that the pods were created. A task that is not scheduled within 30 s becomes `TASK_LOST`. |
| `DECLINE` | `refuse_seconds` is 5 by default, and at least 1. During this time, the framework can still receive an offer larger than the declined one. |
| `ACKNOWLEDGE` | A status update is resent every 10 s until it is acknowledged. A task that fails immediately might not report `TASK_RUNNING`. |
| `KILL` | Uses the grace period in the task's `kill_policy` (default 3 s). |
| `RECONCILE` | Reports `TASK_LOST` for an unknown task, and for a task whose pod was deleted while the add-on was down. |
| `REVIVE`, `SUPPRESS`, `TEARDOWN` | Apply to the entire framework. |
| `REQUEST` | Ignored. |

After a framework disconnects, its tasks keep running for the `failover_timeout` that the framework set. After the
add-on restarts, frameworks have at least 10 minutes to reconnect before their tasks are stopped. The add-on sends a
`HEARTBEAT` event after each batch of other events, and every 15 s while idle.

A task can specify a `command` with environment variables, and a `DOCKER` or `MESOS` container with a Docker image. A task
without an image runs in `busybox`. To change this default, enable the add-on with `--set image=NAME`.

## Limits

- Only JSON is supported, not protobuf. The operator API, ZooKeeper and the libmesos driver are not supported. Credentials
  in the request body (`set_credentials`) are ignored.
- Mesos roles have no weights, quotas or reservations. Running tasks are never preempted for fairness. To limit the
  total resources of all tasks, create a ResourceQuota in the namespace `mesos`.
- Ports and GPUs are not offered. Each task has its own IP address regardless of the network that it specifies, and
  status updates include that address.
- Tasks cannot use custom executors, `uris`, volumes, health checks, `limits`, a non-root `user`, port mappings or
  Docker options. An unsupported field causes `TASK_ERROR`, with a message that names the field.
- The add-on returns status 400 for task groups, and for calls and operations not listed in "Scheduler API calls".
- A framework has the same control over pods as the user whose token it sends. For example, it can run a process
  directly on the host with the image `none`; see `keelson help pods`.
- An offer contains at least 0.01 CPUs and 32 MiB of memory. An offer counts as one pod toward the node's maximum number
  of pods, so if a framework launches several tasks from one offer, some might not fit on the node.
- There can be at most 200 frameworks, with 10,000 tasks each. Names and IDs can be at most 255 bytes long.

"""#),
  ManualPage(topic: "internals", aliases: ["architecture", "design"], chapter: "Internals", title: "Architecture", text: #"""
# Architecture

This page explains how Keelson is structured and why. Read it before you change the code; for build and test instructions,
see `keelson help contributing`.

All cluster state is in one Raft-replicated key-value store that implements the etcd v3 API. The controllers (called
reconcilers), the scheduler and the node agents watch key prefixes in the store and write to it directly. You can inspect
this state on a running cluster:

```sh
keelson status                                    # the processes of the cluster
keelson store get /registry/ --prefix --keys-only # the API objects
keelson store get /nodes/ --prefix                # the desired and actual state of each node
```

## Components

```text
    etcdctl, etcd clients,      kubectl,                   keelson apply, get, delete
    keelson store               Kubernetes clients         (same validation code as
            |                          | HTTPS              the API server)
            | gRPC (etcd v3)    +------v------+                      |
            |                   | API server  |                      |
            |                   +------+------+                      |
   +--------v--------------------------v-----------------------------v-------------+
   |  STORE: 3 members, Raft, one ordered key space with revisions                 |
   |    /registry/<plural>/<ns>/<name>    API objects, with spec and status        |
   |    /nodes/<node>/desired/...         pods that this node must run             |
   |    /nodes/<node>/actual/...          state that this node reports             |
   |    /network/...                      data for the proxy and DNS of each node  |
   +-------^--------------------^-----------------------^------------------^-------+
           |   watch prefixes;  |  write with           |                  |
           |                    |  compare-and-swap     |                  |
   +-------+-------+  +---------+----------+  +---------+-------+  +-------+---------+
   | scheduler     |  | controller-manager |  | node agent n1   |  | node agent n2   |
   | assigns pods  |  | runs the           |  | one supervisor  |  | one supervisor  |
   | to nodes      |  | reconcilers        |  | process per pod |  | process per pod |
   +---------------+  +--------------------+  +-----------------+  +-----------------+
```

Every component and every client command is a subcommand of one executable, `keelson`.

## Logic is separate from I/O

Keelson follows the "functional core, imperative shell" pattern. A **core** is a value that receives events and returns an
ordered list of effects. A core never reads a clock, generates random numbers, opens a socket or writes a log. Its **shell**
supplies the time and random seeds, and performs the effects. `CoreHost` runs a core on an event loop.

A core is logic without I/O or a clock. The following parts are cores: Raft, the write-ahead log, the key space, the
store client, HTTP/2 connections, every reconciler, the reconciler runtime, the API server and the node agent. Their
tests therefore never wait for real time to pass. The simulator runs the real store members and clients with a simulated
clock, disk and network, all determined by a random seed.

## Source layout

Each directory under `Sources/` is a layer. A target can import only targets in its own layer or a lower one. A target
whose name ends in `Core`, such as `NodeAgentCore`, contains logic. The target without that suffix (`NodeAgent`)
performs the I/O. In the following list, an asterisk marks such a pair of targets. `Package.swift` and `Tests/TidyTests`
enforce these rules.

```text
Programs      keelson (main)  CLI* (client commands)  Manual  simulate  CommitPlugin
Simulation    Simulator
Cluster       Cluster* (up, init, join, certificates, upgrades)
              Daemons (flags and startup of each component)  CommandKit (shared by all commands)
AddOns        Monitoring*  PromQL  Dashboard  Delivery* (registry, builds, pipelines, rollouts)
              Docker* (Compose, Swarm)  Mesos* (Marathon, offers)  ACME*  AddOnBundles (the catalog)
              ControllerRuntime* (runs the controllers of add-ons)
DataPlane     NodeAgent* (pods)  ImageStore*  NodeNetwork* (Services, DNS, Ingress, policies)
ControlPlane  APIServer*  ReconcilerRuntime*  Reconcilers (and the scheduler)
              Registry (writes as transactions)  ObjectRules (defaults, validation)
              ReconcilerKit (views, plans, admission)  ClusterHistory (history and undo)
Kubernetes    Objects (and their typed views)  Schemas (CRDs, managed fields, tables)  CEL
              NetworkModel  PodHistory  KubeClient*
Store         StoreServer*  StoreClient*  StoreCommands  KVStore  WAL  Raft  EtcdAPI
              Informers (and queues, elections)  KeelsonStore  KeelsonReconciler* (the libraries)
Runtime       EventLoop  Transport (HTTP and gRPC servers and clients)
Protocols     HTTP  JSON (and YAML)  Protobuf  DNS  Deflate  Regex  Crypto  COpenSSL
Base          Base (bytes, containers, time, IP, flags)  Linux  CLinux  Netlink
```

Directories within a target are named after features. For example, `Reconcilers/Job` contains the Job controller. Unit tests
are in `Tests/<Target>Tests`, and `Bench` contains the programs that `keelson help benchmarks` describes.

### Compile time

A release build does not optimize the client commands, cluster setup, or the add-on targets `Docker`, `Mesos` and
`Delivery`, including their `Core` targets. These targets mostly wait for other processes, and optimization would
multiply their compile time by six. `Package.swift` lists the unoptimized targets; put CPU-intensive code elsewhere.

Functions with hundreds of callers, such as JSON lookups and validators, are marked `@inline(never)` to reduce compile
time. Large fields of frequently copied values are stored on the heap, using the property wrapper `@Indirect` or
`@IndirectOptional`. Otherwise, each copy would need code to retain every reference in those fields.

## How a write reaches the store

A store member does all its work, except disk I/O, on one event loop thread. A put request passes through five stages:

1. The member reads bytes from the TCP connection, decrypts them and extracts the request message.
2. The HTTP server passes the request message to the handler of the store's client port.
3. The handler queues the request as an event. At the end of the loop iteration, `StoreMember` processes all queued
   events in one step.
4. The member collects pending write requests into a batch.
5. Each batch of writes becomes one Raft log entry. The entry is sent to the followers and to the disk thread, which
   syncs the write-ahead log once for the whole batch. The entry is applied when it is durable on a quorum of members.

The response to a write passes through four stages. First, the store member applies the Raft log entry, which produces a
result for each request in the entry. The member collects the results of one loop iteration in a `ReplyBatch`. The
member passes that batch to the handler of the client port. Finally, the HTTP/2 connection sends its buffered responses
with one system call.

A large value is copied three times: into the request message, into the Raft log entry and into the key space. The store
member writes the log entry to files and sockets without another copy. It encodes each Raft append message once for all
followers.

## How a pod is started

1. The `replicaset` reconciler receives a ReplicaSet from its informers. Its `reconcile` method returns a plan, which
   lists the intended changes.
2. `ObjectRegistry` applies API defaults and validation to each change that the reconciler planned. The controller
   manager commits the result as one transaction, which fails if the controller manager is no longer the leader.
3. The scheduler binds the pod to a node.
4. The `dispatcher` reconciler copies the pod to a store key under `/nodes/<node>/desired/`, a prefix that the node
   agent watches.
5. The node agent starts the pod and writes a status report.
6. The `pod-status` reconciler merges the node agent's status report into the Pod object.

Starting a pod takes five store revisions: one each to create the Pod, bind it, copy it to the node's key prefix, write
the node's status report, and update the Pod's status. Each write after the first is triggered by a watch event. A
Kubernetes Event is written in the same transaction as the change that it describes.

Reconcilers read a `ClusterView`, which indexes objects by owner, node, label and selector. `CostGrowthTests` counts the
objects that one change visits and the bytes that it writes, and fails if these grow with the namespace. The parts that
objects have in common, such as containers and managed fields, are held once as JSON text and parsed when first read.

The scheduler caches data between scheduling runs. This cache, a `ViewIndex`, contains the pending pods and the total
resource requests on each node. Pending pods with the same scheduling requirements wait in the same queue. `ViewIndex`
is only an optimization. Everything that the scheduler needs after a failover, such as a pod's nominated node, is in the
store.

On the node, `PodPlanner` determines which containers must be started or restarted. `PodPrerequisites` prepares their images,
tokens, sandbox, network and volumes, and builds the specification for each run of a container. The node agent writes these
specifications to a desired-state file. The pod supervisor runs the containers and writes an observed-state file, which the
node agent uses for probes and pod status.

The node agent does not save its progress in preparing a pod. Each step reuses any mounts, files or network interfaces
that already exist, so a restarted node agent can repeat all steps.

## How a Service is implemented

The `network` reconciler writes a compact record for each Service, EndpointSlice and Node to the store, under
`/network/`. Every node keeps a table in memory (`NodeTable`) and updates it when these records change. Each row of the
table maps an address, protocol and port to endpoints. `IPVSPlan` or `NFTablesPlan` converts the changed rows into
netlink messages, so the cost of an update depends only on the size of the change.

At startup, the service proxy (Keelson's kube-proxy) reads the rules in the kernel and writes only the differences. It
does so again whenever it detects an external change to those rules. The DNS server and the proxy both watch the store
prefix `/network/`. The same code generates separate rules and routes for IPv4 and IPv6.

## How the API server works

For log, streaming and `proxy` requests, the API server authorizes the request and selects the destination. Its
`Upstreams` class then connects to the node agent or the pod. `RelayedResponse`, which performs no I/O, converts each
received chunk into output for the client.

At startup, the API server reads all store keys under `/registry/`, one page at a time. Worker threads decode one page
while the next is being fetched. The threads parse only the indexed fields; the rest of an object is parsed on first
use. The server starts to handle requests when it has read all pages. It then loads recent changes from the store,
so that clients can resume watches.

## Design decisions

### Leader election

- **Every write by a controller's leader replica is fenced.** Each transaction checks that the leader's election key
  still exists and is the oldest key in that election. If a leader is paused until its lease expires, the store rejects
  its later writes.
- **A controller's leader replica resigns if the store's response to a write is lost.** If the write was already
  committed, the next leader sees it. If the write arrives later, the store rejects it. Node agents use their heartbeat
  key for the same purpose. An agent's write succeeds only if that key still has the revision that it had when the write
  was sent. After a lost response, the agent rewrites that key, so the store rejects the delayed write.
- **A controller's new leader replica starts work only after its caches reach the store revision at which it was
  elected.** Before a reconciler processes an object again, it waits until its previous writes appear in the caches.
- **A store transaction changes at most one API object of each kind.** All objects in a transaction get the same
  `resourceVersion`. If two were of the same kind, a watch that resumed after the first would miss the second.
- **A controller records each call to an external system in the store before making the call** (`ExternalCall`). The
  store can reject a former leader's writes, but cannot block its calls, for example to a cloud provider. A new leader
  waits until the recorded calls have timed out.

### Store

- **Lease expiry is based on timestamps in the Raft log.** A lease expires when a member applies a Raft log entry whose
  timestamp is past the lease's deadline. All members therefore expire a lease at the same entry, and the clock of a
  stalled leader has no effect.
- **Corruption is distinguished from an interrupted write.** A member records the offset up to which its write-ahead log
  is synced. It writes this offset to each batch of log entries and to the file `log-end`. An invalid batch after that
  offset is discarded with a warning. An invalid batch before that offset is corruption.
- **A member restarts if it finds corrupted data on its disk.** As in a crash, the member's pending writes and messages
  are lost. A corrupted checkpoint (a snapshot on disk) can be replaced with a copy from any peer. If the log is
  corrupted, the member gets a new ID, because the log might no longer show how it voted in Raft elections.
- **A member that has lost data gets a new ID.** The member can copy data from its peers, but cannot recover the record
  of its own votes in Raft elections. A member also gets a new ID if it lacks writes that it acknowledged earlier, for
  example after a disk snapshot is restored.
- **A failed disk sync stops the member**, because it is then unknown which data is durable.
- **Raft uses pre-vote, check-quorum and read index.** Entries are committed in batches, and are sent to followers without
  waiting for earlier acknowledgments.
- **The store keeps values in their serialized form.** The revision history, which contains the values, is split into
  immutable 1 MiB segments. A B-tree maps each key to its revisions. Because segments are immutable, checkpoints
  (snapshots on disk) write each segment only once. A segment is rewritten only when compaction has made a quarter of
  its data obsolete.
- **Watchers that have fallen behind share one scan of the revision history.** Separate scans would be wasteful:
  thousands of nodes can fall behind at once, and each needs only a few records.

### History

- **The store records the author of each revision.** A transaction can name its client, and one from an API server also the
  user. A watch can ask for both (`WriteOrigin`). The author is therefore committed with the change, even with a deletion.
- **Each API server records the history in its own files.** In the store, the history would count towards the quota and
  enlarge every snapshot. All servers read the same revisions, so their copies agree without a consensus protocol.
- **The server plans an undo, and the client writes it.** The writes then need no authorization or admission code of their
  own. Their `User-Agent` identifies the undo, so the history is all that is needed to resume or revert it.

### API and admission

- **All writes use the same admission code**, whether they come from kubectl, a controller or `keelson apply`. All quotas that
  apply to an object are charged in the transaction that creates it.
- **Quota updates are pipelined.** An API server or controller manager sends each ResourceQuota update without waiting
  for the previous one to commit. It computes the new usage from the usage that the previous transaction writes. The new
  transaction succeeds only if the store contains that previous usage; revisions are not compared. Many create requests
  can then be in flight, and the store still checks each one. While these transactions are in flight, other processes
  cannot update the quota. The sending process therefore pauses pipelining after 16 consecutive round trips to the
  store. Updates to the store keys that grant nodes access to ConfigMaps and Secrets are also pipelined.
- **The API server processes a write again after it calls an admission webhook.** `ObjectRegistry` performs no I/O, so
  it throws an error that describes the required webhook call. The API server makes the call, saves the response, and
  runs the write again with the same time and random seed. The saved response is used only if the object has not changed
  since the first run.
- **A reconciler commits its own writes, even if they need admission webhooks.** For such a write, an API server calls
  the webhooks and builds the store transaction. It returns the transaction to the reconciler without committing it. The
  reconciler sends the transaction to the store, which checks the reconciler's permissions and leadership. The store
  responds directly to the reconciler, so an API server crash cannot lose the result.
- **A node calls the API server only to request tokens and to send Events.** A token that was written to the store would
  remain in the revision history, so tokens must not pass through the store. Losing a node's Event is acceptable, so
  Events are sent asynchronously and do not delay pod startup.

### Memory and strings

- **Processes limit the memory that they retain.** Large blocks of freed memory are returned to the operating system
  immediately. After compacting the Raft log, a store member retains only 1 MiB of the compacted entries for slow
  followers. Caches store small ConfigMaps, Secrets and Events in serialized form.
- **Large values are shared.** Swift copies a struct field by field, and one run of a reconciler can read thousands of
  objects. Object metadata and fields that are cached from an object's JSON are therefore stored in immutable classes.
  Performance-critical loops use `mutating` methods, which access large values without copying them.
- **Common parts of objects are held once, as text.** Containers, labels and managed fields repeat across the pods and
  versions of a workload. A process parses and checks each distinct one at most once (`SharedSubtrees`).
- **Strings from outside the process are compared as bytes.** Swift's `String` treats canonically equivalent Unicode
  sequences as equal, and merges a separator with a following combining mark. Code that compares identities, keys, paths
  or shell words therefore uses the functions in `String+Bytes.swift`, which operate on bytes.

### Cluster management

- **Lifecycle commands follow pure plans.** `ClusterCore/Lifecycle` and `ClusterCore/Backup/Restore` turn observed files,
  processes, hosts and time into ordered steps, and `Cluster` performs them. The simulator performs the same steps on a
  model of the hosts, TLS and the store. It therefore tests their choice and order, and the end-to-end tests cover their I/O.
- **Certificate rotation depends only on the certificate files and the clock.** Each rotation step renames a single
  file, so any process can resume an interrupted rotation.
- **Each host manages only its own processes.** `up`, `down`, `status` and `upgrade` therefore use the same code in
  single-host and multi-host clusters. A process learns the addresses of the cluster's servers only from its
  command-line flags. When an address changes, the host's `keeper` daemon restarts the processes with the new flags.
- **Failover of the API server's virtual IP address does not use the store.** If the address were assigned through a
  store lease, failover might have to wait for a store leader election and then for the lease to expire.

### Add-ons

- **Add-ons are API clients.** The Swift targets of the control plane and the node cannot import the targets of add-ons.
  RBAC, admission and quotas apply to add-ons in the same way as to users.
- **Add-on controllers share the reconcilers' work keys, queue and view, but write through the API server.** They
  implement the Swift protocol `Controller`, so they cannot change several objects in one transaction. Each runs as one
  process without leader election. The Marathon and Mesos controllers use a single key, because each of their decisions
  depends on all of their objects.
- **A Compose container's files belong to a name on the node, not to a pod or a PVC.** Stopping a service must delete its
  pods to free their ports, and a PVC would count toward quotas and depend on the StorageClass.
- **Keelson garbage-collects the image registry itself.** The garbage collector in docker-registry works only while the
  registry is stopped. That collector also deletes the blobs of unfinished pushes and breaks image indexes. Keelson
  instead follows the log output of docker-registry to find the blobs that clients still need. It then pauses the
  registry and deletes the unused blobs.
- **Each Mesos resource offer is represented by a pod** that reserves the offered resources. The scheduler therefore
  remains the only component that allocates resources. When the pod exceeds its `activeDeadlineSeconds`, the node stops
  the pod and the offer expires.
- **The pods that run a CI pipeline report results in container termination messages.** These messages contain commits,
  image digests and the last log lines. Pods that run user code therefore need no API permissions, and the pipeline
  controller gets results by watching objects.
- **A dashboard session has no identity of its own.** Each request is authenticated again with the certificate or token
  that was used to create the sign-in link. Sessions therefore need no separate code for credential expiry and
  revocation.

## In this chapter

| Page | Covers |
|---|---|
| `reconcilers` | The controller manager, the scheduler, and the purpose of each reconciler |
| `supervisor` | The pod supervisor: pod directories, logs, exit codes and crash recovery; restarts of components |
| `contributing` | Building, testing, adding a reconciler or a kind, and releasing |
| `credits` | Third-party data and libraries, and their licenses |

"""#),
  ManualPage(topic: "reconcilers", aliases: [], chapter: "Internals", title: "Reconcilers", text: #"""
# Reconcilers

A reconciler is Keelson's equivalent of a Kubernetes controller. Whenever an object that it watches changes, it compares
the desired state with the observed state, and updates objects so that the two states match. Reconcilers run in
`keelson controller-manager` and `keelson scheduler`, which `keelson up` starts for you. To run all or selected
reconcilers manually:

```sh
keelson controller-manager
keelson controller-manager --only deployment,replicaset
keelson scheduler --endpoints https://127.0.0.1:12379 --cacert ca.crt --cert c.crt --key c.key
```

Without `--endpoints` and certificate flags, `keelson controller-manager` and `keelson scheduler` connect to the store
(Keelson's equivalent of etcd) on this host. For the connection defaults, see `keelson help sidecars`.

## Leader election and high availability

You can run any number of replicas of the controller manager and the scheduler. Each reconciler has its own leader among
the replicas, elected through a key under `/election/<reconciler>/` with a 10 s lease. Standby replicas update their
caches at most once a second, and skip the versions of an object that were replaced in that time.

Three reconcilers do not use leader election: `dispatcher`, which tells nodes which pods to run, and `pod-status` and
`mirror-pods`, which process the nodes' reports about pods. All three run in every replica, so pods start without waiting
for an election. A standby replica runs them one to two seconds after the leader, or five seconds after a leader
that is overloaded.

With `--cold-standby`, a replica loads no objects and runs no reconcilers until it wins an election. It then costs almost
nothing as a standby, but it must list all objects before it can take over. `keelson up` uses this flag because its
replicas share one host. If the leader's process is stopped instead of restarted, new pods there wait up to 10 s for the
election.

## Behavior under load

When many workloads change at once, their reconcilers wait between two writes for the same object, so that one status
update covers several changes. The same applies to endpoints and disruption budgets. The delay is ten times the duration
of the last write, but at most 10 ms for each object that the reconciler is working on, and at most a second.

## Health checks and metrics

Each controller manager and scheduler serves `/metrics`, `/healthz`, `/livez` and `/readyz` at `--metrics-address`. The
metrics have the same names as in Kubernetes. The default address is 127.0.0.1:10257 for the controller manager and
127.0.0.1:10259 for the scheduler. If the default port is in use, the process chooses a free port and logs it.

## API server flags

Some reconcilers need the API servers' addresses or CA certificates. Set these with the following controller manager
flags:

| Flag | Used by |
|---|---|
| `--root-ca-file`, `--kubelet-certificate-authority` | `root-ca-certificate-publisher` |
| `--client-ca-file` | `cluster-authentication` |
| `--api-servers` | `kubernetes-service`, for the endpoints of the `kubernetes` Service |
| `--master` | Writes that must pass an admission webhook (`keelson help admission`), and autoscaler metrics |

## List of reconcilers

| Reconciler | Responsibility |
|---|---|
| `deployment` | Manages ReplicaSets for rolling updates, `Recreate`, pausing, history, rollbacks and canary pods: `keelson help rollouts` |
| `restart-on-change` | Restarts an annotated Deployment after a change to a ConfigMap or Secret that supplies its environment variables |
| `replicaset` | Maintains the replica count of ReplicaSets; adopts, releases and replaces pods |
| `replicationcontroller` | Maintains the replica count of ReplicationControllers |
| `statefulset` | Creates and updates numbered pods and their PersistentVolumeClaims (PVCs) in order: `keelson help statefulsets` |
| `daemonset` | Runs and updates one pod on each eligible node: `keelson help workloads` |
| `horizontal-pod-autoscaler` | Scales workloads by their resource usage: `keelson help autoscaling` |
| `job` | Runs pods until enough have succeeded, and counts each pod exactly once: `keelson help jobs` |
| `cronjob` | Creates Jobs on a schedule and deletes old Jobs |
| `ttl-after-finished` | Deletes finished Jobs after `ttlSecondsAfterFinished` |
| `scheduler` | Assigns pods to nodes: `keelson help scheduler` |
| `customresourcedefinition` | Sets a CRD's accepted names if no other CRD uses them; deletes the custom resources of deleted CRDs: `keelson help custom-resources` |
| `crd-autoregistration` | Creates an APIService for each API group version that CRDs define |
| `dispatcher` | Writes scheduled pods and pod deletions to `/nodes/<node>/desired/`; grants the node access to those pods' ConfigMaps and Secrets |
| `pod-status` | Copies the status that nodes report into Pod objects, and removes deleted pods after they stop |
| `mirror-pods` | Creates a mirror Pod for each static pod that a node reports: `keelson help manual-setup` |
| `node-lifecycle` | Creates Nodes from node reports, sets the NotReady status and taints, and evicts pods (unless over 55% of nodes are unreachable) |
| `pod-garbage` | Deletes the pods of deleted nodes; keeps at most 12,500 terminated pods |
| `drain` | Delays stopping a deleted pod until every proxy has removed the pod from its Services: `keelson help pods` |
| `disruption` | Updates the status of PodDisruptionBudgets: `keelson help nodes` |
| `csrapproving`, `csrsigning`, `csrcleaner` | Approve CertificateSigningRequests of nodes, sign approved requests and delete old requests: `keelson help authentication` |
| `endpointslice` | Maintains EndpointSlices for Services with a selector, with at most 100 endpoints per slice and as few writes as possible |
| `endpoints` | Maintains Endpoints objects for Services with a selector, for older clients |
| `endpointslice-mirroring` | Creates EndpointSlices from the manually created Endpoints of Services without a selector |
| `network` | Writes Services, EndpointSlices and Nodes to the keys under `/network/`, which proxies and DNS servers read |
| `network-policy` | Writes the keys under `/network/policy/`, and warns about policies that a node does not enforce: `keelson help network-policies` |
| `kube-dns-service` | With `--kube-dns-service`, creates the Service `kube-system/kube-dns` at 10.96.0.10, unless that name or address is in use |
| `gateway` | Assigns Gateways and their routes to nodes, and writes their conditions: `keelson help gateway-api` |
| `ingress` | Assigns each Ingress to the nodes that its IngressClass selects; writes the Ingress status and events: `keelson help ingress` |
| `load-balancer` | Assigns addresses and nodes to LoadBalancer Services, or manages cloud load balancers: `keelson help load-balancers` |
| `kubernetes-service` | Maintains the Service `default/kubernetes` at 10.96.0.1, port 443 |
| `serviceaccount` | Creates the ServiceAccount `default` in every namespace |
| `serviceaccount-token` | Fills service account token Secrets: `keelson help authentication` |
| `root-ca-certificate-publisher` | Creates the ConfigMap `kube-root-ca.crt` in every namespace |
| `resourcequota` | Calculates the quota usage of each namespace, and releases the usage of deleted objects |
| `priorityclass` | Creates the two system PriorityClasses |
| `runtimeclass` | Creates the RuntimeClass `process` |
| `bootstrap-policy` | Creates the default Kubernetes RBAC roles and bindings, and preserves your additions to them |
| `storageclass` | Creates the StorageClass `local-path` |
| `persistentvolume-binder` | Binds PVCs to PersistentVolumes and updates the phases of both: `keelson help storage` |
| `local-provisioner` | Provisions, expands and deletes local volumes on the nodes' disks |
| `attachdetach` | Attaches CSI volumes to nodes, detaches them, and completes their resizing: `keelson help csi` |
| `node-storage` | Publishes the CSI drivers of each node, and its space for local volumes |
| `ephemeral-volume` | Creates a PVC for each `ephemeral` volume of a pod |
| `storage-protection` | Delays the deletion of PVCs and PersistentVolumes while they are in use |
| `service-address` | Maintains the ServiceCIDR for `--service-cidr` and an IPAddress per allocated address; releases unused addresses and node ports |
| `service-cidr` | Marks additional ServiceCIDRs as ready, and delays their deletion while they are in use |
| `resource-claim` | Creates ResourceClaims from templates, and frees their devices: `keelson help devices` |
| `volumeattributesclass-protection` | Delays the deletion of VolumeAttributesClasses while they are in use |
| `validatingadmissionpolicy-status` | Writes type-checking results to the status of admission policies: `keelson help admission` |
| `flow-control` | Creates the default Kubernetes FlowSchemas and priority levels: `keelson help apiserver` |
| `apiservice-registration` | Creates an APIService for each built-in API group |
| `cluster-authentication` | Publishes the client CAs that extension API servers should trust |
| `node-lease` | Maintains a Lease for every node that runs Keelson's node agent |
| `clusterrole-aggregation` | Calculates the rules of aggregated ClusterRoles, including `admin`, `edit` and `view` |
| `garbage-collector` | Deletes or orphans the dependents of deleted objects (background, foreground and orphan deletion) |
| `namespace` | Creates the four standard namespaces, and deletes the contents of terminating namespaces |

## Validation of node reports

Nodes report their state in the keys under `/nodes/<node>/actual/`. Before any reconciler reads a report, Keelson
validates the report and drops unknown status fields. A report is invalid if a metadata, spec or status field has the
wrong type, or if the report exceeds 1 MiB, 32 levels of nesting or 100 conditions. A report is also invalid if it sets
a label that the Kubernetes NodeRestriction admission plugin does not allow a node to set.

After an invalid report, the Pod or Node keeps its previous status, and the Node gets an `InvalidNodeReport` event.

## Unreadable keys

If a controller manager or scheduler cannot decode a stored object, it logs the key and records an `UnreadableObject`
event. The metric `keelson_component_unreadable_keys` counts these keys. The following effects last until you restore or
delete the key:

| Unreadable object | Effect |
|---|---|
| Any object | The object still counts toward quotas, and its dependents are not deleted. In its namespace, foreground and orphan deletions do not complete. Deleting the namespace removes the key. |
| Pod | The pod keeps running but is removed from Service endpoints. Its controller reports `FailedCreate` and creates no replacement. A scheduler that read the pod earlier still counts its resource requests. PVC deletions in the pod's namespace do not complete. |
| PersistentVolumeClaim | The claim's volume is not released. |
| Service, EndpointSlice, Ingress, NetworkPolicy | Nodes keep the last valid rules. |
| ResourceQuota, LimitRange | Controllers cannot create objects in that namespace. |
| Webhook configuration, admission policy | Controllers cannot create any objects. |
| CustomResourceDefinition | Namespace deletions do not complete. |

## Crashes and quarantine

If a controller manager or scheduler crashes, its log identifies the reconciler and the key that it was processing:

```text
fatal: crashed while processing reconciler job revision 812 key /registry/jobs/default/backup
```

On a crash, the API server logs the request that it was processing, the node agent logs the pod, and the Service proxy
logs the Service.

`keelson up` and `keelson init` start each controller manager and scheduler with `--lease-file FILE`. The process saves
the ID of its lease for leader election in `FILE`, so that after a restart it does not wait for that lease to expire. On
a crash, the process's signal handler records in `FILE.crashes` which reconciler was running and which key it was
processing. If reconciling one object takes over 10 s of CPU time, the process aborts. Termination by SIGKILL is not
recorded as a crash.

If a controller manager or scheduler crashes twice while reconciling the object at the same key in the store, it
quarantines the key: the reconciler skips that object and records a `Quarantined` event. The metric
`keelson_component_quarantined_keys` counts these keys. The quarantine ends when the object changes or is deleted, or
when a newer Keelson binary starts. If the key had no object at the time of the crash, the quarantine ends after 5
minutes.

## Limits

If a reconciler's atomic write does not fit in one store transaction, the object being reconciled gets a
`TransactionTooLarge` event. An example is a StatefulSet with more than 120 `volumeClaimTemplates`.

"""#),
  ManualPage(topic: "supervisor", aliases: [], chapter: "Internals", title: "The pod supervisor and the cluster supervisor", text: #"""
# The pod supervisor and the cluster supervisor

The cluster supervisor restarts Keelson's own components: see "The cluster supervisor" below.

Each pod has a small process, `keelson pod-supervisor`, that is the parent of the pod's containers. To inspect a pod's
files on node `n1`, run these commands as root on that host:

```sh
cd /var/lib/keelson/nodes/n1/pods/$(kubectl get pod web -o jsonpath='{.metadata.uid}')
cat record                        # the observed state of each container
runc --root run/web/runc list     # the container "web", as runc reports it
```

The pod supervisor runs runc, writes the container logs, records exit codes, and serves `exec` and `attach`. It does not
depend on the node agent or the store.

## How pods start

Each pod supervisor is forked from the node's `keelson supervisor-template` process, so the supervisors share most of their
memory.

For its first 10 seconds, a pod supervisor executes a read-only copy of the runc binary from memory. Containers start
faster this way, because runc does not need to protect its binary from being overwritten by a container. When runc runs
from the copy, `ps` shows a number instead of the name `runc`. After you update runc, new pods use the new version.

A node starts at most one pod per CPU at a time (two pods if it has only one CPU). A pod counts toward this limit until
its first container starts, but for no more than 250 ms. A pod that is waiting for an image or a Secret does not count.
While pods are starting, the node agent delays sending Events by up to 3 seconds.

## The pod directory

The pod directory is `pods/<uid>` in the node directory (`/var/lib/keelson/nodes/NAME` by default), and is removed with
the pod. For the data that Keelson retains about deleted pods, see `keelson help gone`.

| Path | Contents |
|---|---|
| `desired` | The Pod object, as the node agent last read it from the store (JSON) |
| `orders` | The desired state that the node agent writes for the pod supervisor (JSON) |
| `record` | The observed state of each container: its attempt number, and its PID or exit status (JSON) |
| `lock`, `supervisor.log` | The pod supervisor's PID and its error log |
| `logging` | The location and rotation limits of the container logs (JSON) |
| `logs/<container>/<attempt>.log` | The container's output, or a link to it in `/var/log/pods`. An attempt is one run of a container, numbered from 1. |
| `containers/<container>/` | The `config.json` for runc, and the root file system |
| `run/<container>/` | FIFOs, the container ID, and the name, log and state of the OCI runtime |
| `sandbox/`, `volumes/` | The pod's shared namespaces and its volumes |
| `streams`, `calls/`, `exits/`, `pause` | The pod supervisor's socket and working files |

### Corrupted state files

If a pod's state file is unreadable, Keelson saves it as `<name>.damaged`. The node agent or the pod supervisor then
restores the file from memory, if possible. Otherwise, the result depends on the file:

| Damaged file | Result |
|---|---|
| `desired` | The pod is left unchanged until the node agent rereads the pod from the store or the static pod manifest. |
| `record`, `orders` | The containers terminate with `ContainerStatusUnknown`, and the `restartPolicy` applies. Volumes are preserved. |
| A network state file in `sandbox/` | The pod is reconnected to the network with a new IP address. |

A pod is not ready if its supervisor cannot start, or if the node agent cannot use the pod directory. The pod is also
not ready while a full or read-only disk prevents the supervisor from recording a container's exit.

## Container logs

Logs use the CRI format: `<time> stdout F <text>`. A line longer than 16 KiB is split into parts marked `P` (partial). A
final line without a newline is also marked `P`.

The pod supervisor writes and rotates the log files (`keelson help logging`). A node removes only the directories that
it created in `/var/log/pods`. It identifies them by their `.owner` file, which contains the path of `pods/<uid>` in
the node directory.

## Termination reasons and exit codes

When a container exits, the pod supervisor deletes the files that the container wrote outside its volumes,
unless the pod has the annotation `keelson.dev/keep-files`. The
supervisor reports the exit only after the deletion finishes. During the deletion, logging pauses for the pod's other
containers.

| Reason | Exit code | Meaning |
|---|---|---|
| `Completed`, `Error` | The program's code, or 128 + the signal number | The program exited or was killed by a signal. |
| `OOMKilled` | Usually 137 | The container failed after the kernel's OOM killer killed one of its processes. |
| `StartError` | 128 | The program never started. The message is the error from runc. |
| `ContainerStatusUnknown` | 137 | The exit status could not be determined. |
| `NodeShutdown` | Any | The pod supervisor received SIGTERM (containers then have 10 seconds to exit), or the host rebooted. |

If the reason is `Completed` or `Error`, the termination message is the last 4 KiB of the file at
`terminationMessagePath`. With `FallbackToLogsOnError`, if a container fails and that file is empty, the message is the
last 80 log lines, up to 2 KiB.

## Exec and attach sessions

When a client disconnects, an `exec` command with a terminal receives SIGHUP. A command without a terminal keeps
running. For one hour, that command can still read input that the client already sent. Any further output from the
command and its background processes is discarded.

A slow client slows down its `exec` command, but never a container. An `attach` session closes when the client falls 8 MiB
behind the container's output. A pod supports up to 128 concurrent sessions.

## Pause processes

With `shareProcessNamespace`, PID 1 in the pod is a `/pause` process that has no privileges and no access to the host's
files. For each container that sets `stdin` or `tty`, Keelson runs an idle process to keep the container's standard
input open.

## Crash recovery

Containers keep running when a Keelson process is killed. A container is never started twice for the same
restart count, even after a power loss.

| Process killed with `kill -9` | Effect |
|---|---|
| An API server or the store leader | Changes are delayed. Exec and attach sessions through that API server are closed. |
| The node agent | Probes, restarts and status updates are delayed. Exec and attach sessions are closed. |
| A pod supervisor | Sessions are closed. Output that was read but not yet logged, such as a partial line, is lost. |

If a pod supervisor is killed, the node agent immediately starts a new one, which adopts the running containers. If the
new supervisor is also killed within 10 seconds of starting, the agent delays the next start (exponential backoff from 1
second to 60 seconds). While no supervisor is running, a container's stdout and stderr each buffer up to 64 KiB. When a
buffer is full, the container's writes block. If a container was terminating, its full grace period starts again.

## The cluster supervisor

`keelson up`, `init` and `join` start one cluster supervisor per host. It runs the host's components, including the host
agent and the processes of add-ons. If the cluster supervisor is replaced, the new one adopts the running components.

A component that exits is restarted immediately. If it exits again within 30 seconds, the restart is delayed
(exponential backoff from 250 ms to 30 seconds).

Every 10 seconds, the cluster supervisor sends each component SIGURG as a liveness probe. The component's main event loop
must read the signal. The probe does not depend on the store, the network or any other component, so an outage causes no
restarts. A component that does not respond is killed with SIGKILL and restarted. Pods keep running, and
`logs/supervise.log` records the reason.

| State of the unresponsive component | Killed after | If it has not responded to this supervisor yet |
|---|---|---|
| Stopped by a signal | 8 probe periods (80 seconds) | The same |
| All threads are sleeping | 8 probe periods | 60 probe periods |
| Running | 5 minutes of CPU time | 1 hour of CPU time |
| Waiting for a CPU, the disk or a debugger | Never | Never |

Time in which the host was suspended or the cluster supervisor was stopped does not count.

## Limits

- The liveness probe does not detect a blocked thread other than the main event loop. Components that run as static pods
  are not probed.
- A hung cluster supervisor is not restarted automatically, because systemd restarts it only if it exits. It writes
  `run/supervise.heartbeat` every 10 seconds, from which `keelson status` detects the hang.
- If a container exits while no pod supervisor is running, the container's buffered output is lost.
- If a pod supervisor is killed, the node agent takes over recording the containers' exit codes. If the agent then
  restarts, an exit code can be lost, and the container is reported as `ContainerStatusUnknown`. On Linux 6.15 or later,
  an exit code can be lost only if the container exits before the new supervisor starts.
- If the pod supervisor is killed while it is starting a container, the start fails and the container's command does not
  run.
- Early Keelson releases ran pods as plain host processes. An upgrade from such a release kills the processes of existing
  pods, which then report `ContainerStatusUnknown`.

"""#),
  ManualPage(topic: "contributing", aliases: ["extending", "testing"], chapter: "Internals", title: "Contributing", text: #"""
# Contributing

This page explains how to build and test Keelson, and how to add a reconciler, a kind, an add-on controller or a manual
page. For an overview of the code, see `keelson help internals`. To write your own reconciler without changing Keelson,
see `keelson help own-reconcilers`.

You need Debian 12, Swift 6.3 and root access. Run all commands from the top directory of the repository.

```sh
Tests/run packages                                # install the Debian packages for the build and the tests
swift build -c release --product keelson          # build .build/release/keelson
ONLY_TARGETS=RaftTests swift test                 # build and run one unit test target
.ci/run                                           # run all checks that must pass before a change is merged
```

## Run the tests

| Command | Description |
|---|---|
| `Tests/run` | Installs packages, builds the release and debug binaries, and runs the unit tests and the regular end-to-end tests. |
| `.ci/run` | Does the same as `Tests/run`, and also runs the linters, the simulator and one slice (subset) of the slow tests. |
| `.ci/whole` | Runs the upgrade and package tests, thousands of simulations, and all end-to-end tests at full size. Takes several hours on two cores. |
| `.ci/whole soak` | Runs a four-host cluster for 90 minutes with pod churn, power failures and partitions. Run `.ci/whole prepare` first. |

End-to-end tests use the release binary, or the binary that the environment variable `KEELSON` specifies. Containers and
pod networks run in network namespaces that have no external route. Failed tests are never retried. Some unit tests
start processes. For example, `HTTPTests` tests Keelson's HTTP/2 implementation against the Python packages `h2` and
`hpack`.

### Run a single test

```sh
ONLY_TARGETS=RaftTests swift test                 # build only this target and its dependencies, and run its tests
Tests/run build                                   # build the release binary and the Swift tests
Tests/EndToEnd/run --list                         # list all end-to-end tests and when each one runs
Tests/EndToEnd/run containers/test_volumes        # run the tests whose names contain this string, or a path
Tests/EndToEnd/run --slice HEAD                   # run the slow tests that CI selects for this commit; or --slice 3
Tests/EndToEnd/run --whole hosts/test_join        # run at full size, with the strictest time limits
```

`Tests/EndToEnd/run NAME` skips slow tests, unless all tests that match `NAME` are slow. The runner prints its log
directory and ends with a list of failures. On first use, it installs the required PyPI packages in `.build`. With
`--slice`, it runs one slice, a subset of the slow tests that takes about three minutes. A slice can include Swift
tests, so run `Tests/run build` first.

### Add a test

Put unit tests in `Tests/<Target>Tests`, and recorded data in `Fixtures`. To add an end-to-end test, create a
`test_*.py` file in a subdirectory of `Tests/EndToEnd`. The test runner discovers the file automatically. For example,
save this test in `Tests/EndToEnd/containers`:

```python
import lab


class Greeting(lab.Case):
    def test_reaches_the_log(self):
        self.create(lab.pod("hello", "echo hello", restartPolicy="Never"))
        self.wait("hello", lab.phase("Succeeded"))
        self.assertEqual(self.logs("hello"), "hello\n")
```

- Wait for a condition with `lab.until` instead of sleeping.
- A skipped test counts as a failure. `Tests/EndToEnd/run` also reports an error for a test that Python's `unittest`
  would not discover.
- Mark a slow test or class with `@lab.slow(SECONDS)`. Slow tests are grouped into slices of about three minutes each.
  CI runs one slice per commit, and computes the slice number from the commit hash. No other tests run during a slice.
  Tests that are too long for a slice run only in the full test run, `.ci/whole`, in parallel with other suites.
- `Tests/EndToEnd/suites.toml` names the script that sets up the cluster for each test directory. It also lists the
  tests that must run alone.
- If a test needs a Debian package, add the package to `Tests/packages`.

## Lint

```sh
swift format lint --strict --recursive Package.swift Sources Tests Bench
.ci/python       # run ruff and mypy; the files listed in .ci/unchecked-python are exempt
.ci/javascript   # run ESLint and tsc, which micromamba installs; see .ci/unchecked-javascript
.ci/generated    # fail if a generated file is out of date
```

Compiler warnings are treated as errors. `Tests/TidyTests` also checks each target's imports against `Package.swift`,
and limits functions to 70 lines and comments to 100 columns.

## Commit messages

Write the subject as `scope: what changed`, for example `version: raise to 0.1.5`. Use the imperative and at most 60
characters. Explain the reason for the change in the body.

## Wording of help, messages and documentation

Write standard technical English with American spelling, and use the terms of the Kubernetes and etcd documentation. Do not
invent terms or use metaphors. A Kubernetes user must be able to understand each message without any other context.

- A command summary is one imperative sentence of at most 70 characters, such as "Run the node's DNS server."
- Flag help is a lowercase phrase without a period. Include the unit and the accepted values.
- An error names the failed operation, the object and, if known, the fix.
- Do not change a message that is intentionally identical to one in Kubernetes, etcd or another compatible program.
- If a concept has no standard term, define its name in `keelson help glossary`.

## Add a reconciler

A reconciler is a struct that conforms to `Reconciler` (`Sources/ControlPlane/ReconcilerKit/Reconciler.swift`). It reads a
cached view of the cluster and returns a plan of writes. It performs no I/O itself. The controller manager provides the
watches, the work queue, leader election and retries.

The example in these steps is the existing `csrcleaner` reconciler, which deletes old CertificateSigningRequests.

### 1. Write the reconciler

Create a file in a feature directory under `Sources/ControlPlane/Reconcilers`. This is a simplified version of
`Certificates/SigningRequestCleaner.swift`:

```swift
import Base
public import Objects
public import ReconcilerKit

/// Deletes a CertificateSigningRequest one day after its creation.
public struct SigningRequestCleaner: Reconciler {
  public let name = "csrcleaner"
  public let electsLeader = true
  public let collections: [Collection] = [.objects(.certificateSigningRequest)]

  public init() {}

  public func keys(old: StoredObject?, new: StoredObject?, in view: ClusterView) -> [WorkKey] {
    guard let key = new?.objectKey else { return [] }
    return [.object(key)]
  }

  public func reconcile(_ key: WorkKey, in view: ClusterView, context: inout PlanContext) -> Plan {
    guard case .key(.object(let key)) = key, let stored = view[key], !stored.meta.isBeingDeleted,
      let created = stored.meta.creationTime
    else { return .nothing }
    let age = Duration.milliseconds(max(0, context.now.milliseconds - created.milliseconds))
    let left = Duration.seconds(86_400) - age
    return left > .zero ? Plan(lookAgain: left) : Plan([Step([.delete(stored, DeleteOptions())])])
  }
}
```

| Declaration | Purpose |
|---|---|
| `name` | Identifies the reconciler in the `--only` flag, logs, metrics and leader election. |
| `electsLeader` | If true, only the elected controller manager runs the reconciler. |
| `collections` | The kinds and store prefixes to watch. |
| `keys` | Maps a changed object to the keys to reconcile, like an event handler in controller-runtime. `new` is nil for a deletion. |
| `reconcile` | Returns the writes for one key. At startup, `reconcile` is also called with the key `.everything`. |
| `Step` | A group of writes that is committed as one store transaction. |
| `lookAgain` | Reconciles the key again after a delay, like `RequeueAfter` in controller-runtime. |

Use `context.now` for the time and `context.random` for random values. The controller manager can crash between two
`Step` transactions, so `reconcile` must be able to continue from every intermediate state. Return `.nothing` if no
change is needed.

Read and write fields through a typed view. A view holds the object's JSON, so it keeps unknown fields:

```swift
var pod = CoreV1.Pod(stored)
guard pod.spec.nodeName.isEmpty, !pod.status.conditions.isTrue("Ready") else { return .nothing }
pod.metadata.labels["waiting"] = "true"
return Plan([Step([.update(from: stored, to: pod.json)])])
```

Fields have the types that they have in Go: a pointer is an optional, and any other absent field reads as zero or empty.
To get the view of another type, add it to `Sources/Kubernetes/Objects/schema/views.txt` and run `generate_views.py` in
that directory.

Find objects through the indexes of `ClusterView`, not by filtering a whole collection. For a new index, add a case to
`ObjectGroup`. `CostGrowthTests` fails if one change visits more objects in a larger namespace. After a plan that visits
200 objects or more, its key pauses for 50 µs per object, and for one second at most.

### 2. Register the reconciler

In `Sources/ControlPlane/Reconcilers/ReconcilerTable.swift`, add your reconciler to the `controllerManager` list:

```swift
      SigningRequestCleaner(),
```

The controller manager runs the registered reconcilers. To run only yours, use `keelson controller-manager --only NAME`.

### 3. Check the store permissions

Reconcilers (built-in controllers) access the store, Keelson's equivalent of etcd, directly, so they do not need
Kubernetes RBAC rules. The store has its own roles, as etcd does. `Sources/Cluster/Cluster/Up/ClusterRoles.swift`
defines the role `controller-manager`. This role can read and write `/registry/`, `/nodes/`, `/network/` and
`/allocations/`. It can also access `/election/NAME/`, the leader election prefix of each reconciler in
`ReconcilerTable.swift`.

If your reconciler uses a key prefix that the `controller-manager` role cannot access, add the prefix to that role and
to the table in `keelson help roles`. `keelson up` and `keelson upgrade` update the roles of an existing cluster.

### 4. Write a unit test

Add a test to `Tests/ReconcilersTests`. The type `World` runs reconcilers with an in-memory store, lagging caches and a
simulated clock. `world.settle()` runs the reconcilers until they have no more work. `world.truth` returns the objects
in the store.

```swift
@Test func `a request is deleted after one day`() {
  var world = World([SigningRequestCleaner()])
  world.create(SampleRequests.object(SampleRequests.user, .client))
  world.settle()
  #expect(world.truth.objects(.certificateSigningRequest).count == 1)
  world.pass(seconds: 86_400)
  world.settle()
  #expect(world.truth.objects(.certificateSigningRequest).count == 0)
}
```

Run the test with `ONLY_TARGETS=ReconcilersTests swift test`. To test recovery from crashes, set
`world.restartsAfterEachWrite = true`. `CertificateTests.swift` contains the tests of the real `csrcleaner`.

### 5. Document the reconciler

Add your reconciler to the list in `Sources/Programs/Manual/Pages/internals/reconcilers.md`, and run
`python3 Sources/Programs/Manual/generate.py`.

## Add a kind

1. Find the kind's row in `Sources/Kubernetes/Objects/schema/resources.txt`. To make Keelson store objects of this kind,
   add the word `kept` after `namespaced` or `cluster`. The file `types.txt` in the same directory already contains
   every stable type of Kubernetes.
2. Run `python3 Sources/Kubernetes/Objects/schema/generate.py`. Objects of the kind are then stored under
   `/registry/<plural>/`. You do not need to change the store's access roles for this prefix. `keelson apply`, `get` and
   `delete` accept the kind's singular, plural and short names. `keelson apply` validates objects against the kind's
   schema, and merges lists as kubectl does.
3. If the kind has its own defaults or validation rules, add a row to `Sources/ControlPlane/ObjectRules/KindRules.swift`. Without
   a row, only metadata and field types are validated.
4. If Swift code needs to refer to the kind, add a constant to `Sources/Kubernetes/Objects/Kind.swift`.
5. Add a sample to `Fixtures/patches/kinds.yaml`, for the differential test.
6. If the kind needs a controller, follow "Add a reconciler".

## Move to the next Kubernetes version

1. In `Sources/Kubernetes/Objects/schema`, run `python3 update.py DIRECTORY` with a source tree of that version. It prints
   the changed types and fields. Then run `generate.py` and `generate_views.py`, and describe the new fields.
2. Run `Tests/EndToEnd/run containers/test_schema_fields`. It fails for each new field of a pod, a Service or a claim.
   Implement the field and add it to `Fixtures/patches/implemented.yaml`, or add a warning to `UnsupportedFields.swift`.
3. Run `Tests/EndToEnd/patches/differential.py --peer DIRECTORY` with that version's kube-apiserver and etcd. Fix each
   difference, or give its reason in `write_differences.py`. Renew the recording with `--record`.
4. List the missing features in `keelson help differences`, and change `KubernetesVersion.swift`.

## Add an add-on controller

An add-on controller is a client of the API server, and uses the `Controller` protocol instead of `Reconciler`. It has no
leader election. The `rollouts` add-on is a complete example.

1. Write a struct that conforms to `Controller`. Put it in a target under `Sources/AddOns` whose name ends in `Core`,
   such as `DeliveryCore`. List the objects to watch in `collections`. Implement `keys` and `reconcile` as for a
   reconciler, but return API requests. Compute them only from the cached objects, because earlier requests may have
   failed or been dropped. See `RolloutController.swift`.
2. Add a subcommand that runs the controller. Declare its flags with `declareAddOnProcess`, and start an `APIController` inside
   `runAddOnProcess`. See `rolloutController` in `Sources/Programs/CLI/Rollouts/RolloutCommand.swift`.
3. Define the add-on in `Sources/AddOns/AddOnBundles/Catalog`. Specify its CustomResourceDefinitions, its RBAC rules and the
   arguments of its process, as in `AddOn+Rollouts.swift`. Add the add-on to `AddOn.all` in `AddOn.swift`.
4. In a unit test, fill an `ObjectCache`, call `reconcile`, and check the returned writes. See
   `Tests/MesosCoreTests/Marathon/Rig.swift`. To run the controller in the simulator, wrap it in `SimulatedController`, as
   `CanaryStory.swift` does.
5. If you created a target, add it to the table of targets in `Package.swift`.

## Add other event-driven logic

Write a type that conforms to `Core` (`Sources/Base/Base/Environment/Core.swift`). Such a type, called a core, receives
events and returns I/O requests, called effects. Run the core in a `CoreHost`, with a closure that performs each effect.
Report the results to the core as new events:

```swift
let host = CoreHost(Greeter(), on: loop)
host.carryOut { [unowned host] effect in
  switch effect {
  case .say(let words): print(words)
  case .wake(let due): host.wake(at: due)
  }
}
host.take(.visitor("Ada"))
```

`Tests/EventLoopTests/CoreHostTests.swift` contains a complete example. If the core needs the store, use a `StoreCaller`
in the code that performs the effects. The `StoreCaller` sends the core's store requests and returns the responses as
events.

## Add a manual page

1. Create `Sources/Programs/Manual/Pages/CHAPTER/NAME.md`. Start with a title, a short description of the task, and a
   working example. Put the section "Limits" last.
2. Add a row for the page to the table "In this chapter" in the chapter's `README.md`. The table defines the order of the pages.
3. To make `keelson help` accept other names for the page, add them to `Sources/Programs/Manual/Pages/aliases.txt`. If you rename
   or merge a page, keep its previous name as an alias.
4. Run `python3 Sources/Programs/Manual/generate.py`, and commit the generated file together with the page.

After the next build, `keelson help NAME` prints the page. Refer to other pages as `keelson help NAME`, because links do
not work in a terminal. In example commands, put flags after the subcommand. `ManualTests.swift` treats every line of a
page that starts with `keelson` as a command, and validates its flags.

## Run the simulator

The simulator runs Keelson's production code and injects faults. A random seed determines all faults, so the same seed
reproduces a failure exactly.

```sh
keelson simulate --seeds 100                                         # run every scenario
keelson simulate --story disruption --first 7 --seeds 1 --verbose    # run one seed and print every store revision
.build-debug/debug/keelson simulate --planted all --seeds 1200       # verify that deliberate bugs are detected (debug builds)
```

| `--scenario` | Injected faults | Checks |
|---|---|---|
| `store`, `members` | Disk, network and clock faults; corrupted files; member replacement; restores; key rotation | Linearizability, complete watches, lease expiry, and identical state on all members |
| `access` | The same disk, network and clock faults as `store` | A lock has one holder at a time; a revoked permission stays revoked on every member |
| `control-plane` | Processes that are killed, or paused until their lease expires; slow watches; lost nodes; concurrent edits | At every store revision: rollout surge, availability, leadership, finalizers and evictions. At the end: the final state |
| `workloads` | The same faults as `control-plane`, with one controller tested in each run | The invariants, intermediate states and final state of that controller |
| `pod-life` | A kill or power loss after each operation of the node agent and pod supervisor; eviction; shutdown | Containers keep running, no container starts twice, and no resources leak |
| `lifecycle` | A kill or power loss after each step of `init`, `join`, a removal, a CA rotation, an upgrade or a restore; partitions; clock jumps | Repeating the command finishes it; one store has a quorum, and all acknowledged writes; hosts, members and CAs agree; an upgrade keeps the quorum |
| `history` | Kills, power losses, failed syncs, lost and corrupted files, and compactions | Each API server's history has the exact state at every revision, or reports a gap |

`keelson simulate --scenario workloads` runs a separate simulation for each controller that it covers. To run only one
of these simulations, pass its name to `--story`. To simulate another controller, write a type that conforms to
`WorkloadStory` and add a row to `WorkloadSimulation`.

## Compatibility tests

The tests either run the following programs together with Keelson, or compare Keelson's output with output recorded from
those programs:

| Area | Programs and recordings |
|---|---|
| Store | etcd (gRPC and JSON) and etcdctl; data directories from earlier Keelson releases |
| Store clients | kube-apiserver, Patroni with PostgreSQL, etcd3gw, tooz and the etcd Go client |
| API | Recorded responses of Kubernetes 1.33 to 1.36, RE2 and CEL; kubectl 1.27 and later; five Python clients; a kopf operator |
| Nodes | runc, crun, AppArmor, docker-registry and CNI plugins; systemd on a Debian system created with debootstrap |
| Networking | nft, ipvsadm on the Debian kernel in QEMU, haproxy, BIRD, wg, dig, glibc and musl |
| Add-ons | Chromium, Prometheus, git, buildah, skopeo, docker-compose, and the Marathon and Mesos clients from PyPI |

The Kubernetes 1.36.2 conformance suite is not part of CI. In manual runs on `keelson up --nodes 2`, 445 of its 446 tests
passed. The remaining test expects Kubernetes' own field descriptions in `kubectl explain`. The test images were rebuilt
from source and from Debian packages, so this result is not a certification.

`Tests/EndToEnd/patches/differential.py` sends seeded sequences of creates, updates, patches, applies and deletes for
every built-in kind to Keelson and to kube-apiserver 1.34.3, the newest on conda-forge. It compares the status, the object
and its managed fields after each request. `write_differences.py` gives the reason for each known difference.

## Release a version

1. Increase the patch number in `Sources/Base/Base/ProductVersion.swift`. A worker node can be at most two minor
   versions older than the control plane, and control plane hosts can differ by at most one (`keelson help upgrades`).
   Increase the minor number only if you need these limits to keep older releases out of a cluster that runs the new
   release.
2. Run `.ci/whole`. This script runs all tests, and builds the Debian package and the static archive in
   `.build/package`.
3. Tag the commit with the version, for example with `git tag 0.1.5`. Swift packages that depend on Keelson's libraries select
   the version by this tag.

The public declarations of the libraries `KeelsonStore` and `KeelsonReconciler` must remain source-compatible between releases,
and must not use types from other modules.

"""#),
  ManualPage(topic: "credits", aliases: [], chapter: "Internals", title: "Credits and third-party licenses", text: #"""
# Credits and third-party licenses

This page lists the third-party data and libraries that the `keelson` executable contains, with their copyright holders and
licenses.

**No license has been chosen for Keelson itself.** The licenses on this page apply only to the third-party material that
they are listed with.

## Embedded data

The following data has been converted to Keelson's own formats, and in some cases shortened or extended.

| Data | Source and version | Copyright holder | License |
|---|---|---|---|
| API resource list, type schemas and protobuf field numbers | Kubernetes 1.36.2 | The Kubernetes Authors | Apache-2.0 |
| Default RBAC roles and bindings, flow schemas and priority levels | Kubernetes 1.33 to 1.36 | The Kubernetes Authors | Apache-2.0 |
| Protobuf messages and services of the etcd v3 API | etcd 3.6, with fields from 3.7 and 3.8 | The etcd Authors | Apache-2.0 |
| Protobuf messages of the gRPC health service | gRPC, `grpc.health.v1` | The gRPC Authors | Apache-2.0 |
| Time zone rules for CronJobs | IANA time zone database 2026f | None | Public domain |
| Script ranges for regular expressions | `Scripts.txt` of Unicode 14.0.0, from Perl 5.36 | Unicode, Inc. | Unicode license |
| HPACK static table and Huffman code | RFC 7541, appendixes A and B | IETF Trust and the authors | IETF BSD license |
| HPACK Huffman code, as read by the generator | Python package `hpack` 4.1.0 | Cory Benfield | MIT |
| SPDY header compression dictionary | SPDY/3 specification, published as draft-mbelshe-httpbis-spdy-00 | IETF Trust and the authors | IETF BSD license |
| System calls that the default seccomp profile denies | The default profile of containerd | The containerd Authors | Apache-2.0 |
| The xoshiro256 random number generator | David Blackman and Sebastiano Vigna, 2018 | None | Public domain |

The base seccomp profile is not embedded. The node agent reads it from `/usr/share/containers/seccomp.json` on the host. The
field descriptions in `kubectl explain` were written for Keelson, and the Blowfish constants for bcrypt are computed from the
digits of pi.

## Messages and names reproduced for compatibility

Keelson reproduces names, default values, output formats and messages of the following projects, so that their clients and
scripts work unchanged. Keelson is not affiliated with these projects.

| Project | Reproduced material | Copyright holder | License |
|---|---|---|---|
| Kubernetes 1.33 to 1.36 | Defaults, validation and admission messages, events, table columns, metric names and masked container paths | The Kubernetes Authors | Apache-2.0 |
| etcd and etcdctl | Error messages, flags, output formats and metric names | The etcd Authors | Apache-2.0 |
| Prometheus 2.42 | PromQL and HTTP API names and error messages | The Prometheus Authors | Apache-2.0 |
| CEL for Go | Function names and error messages | Google LLC | Apache-2.0 |
| Go standard library | Formats and error messages for numbers, times, JSON, templates and regular expressions | The Go Authors | Go BSD license |
| Docker | Swarm commands, flags, output formats and messages | Docker, Inc. | Apache-2.0 |
| Apache Mesos | Scheduler API names and messages | The Apache Software Foundation | Apache-2.0 |
| Marathon 1.5 | API names and messages | Mesosphere | Apache-2.0 |

## Linked libraries

Every release build contains the Swift runtime libraries. The executable in the static archive also contains the other
libraries in this table, whereas the Debian package uses the shared libraries of the host. The versions are those of
Swift 6.3 and Debian 12. Foundation and ICU are not linked.

| Library | Version | Copyright holder | License |
|---|---|---|---|
| Swift standard library and runtime, including concurrency, regular expressions and libdispatch | 6.3 | Apple Inc. and the Swift project authors | Apache-2.0 with Runtime Library Exception |
| OpenSSL (libssl and libcrypto) | 3.0 | The OpenSSL Project Authors, Eric A. Young, Tim J. Hudson and others | Apache-2.0 |
| GNU C Library (glibc) | 2.36 | Free Software Foundation, Inc. and others | LGPL-2.1-or-later, with parts under other licenses |
| libstdc++ and libgcc | GCC 12.2 | Free Software Foundation, Inc. | GPL-3.0-or-later with GCC Runtime Library Exception 3.1 |

The Swift standard library contains Unicode character data, to which the Unicode license below applies.

The static archive includes the complete Debian copyright files of the last three libraries in `share/doc/keelson`. Their source
code is available in the Debian source packages `openssl`, `glibc` and `gcc-12`.

## Test data

Recorded test data is not part of the executable. Its sources are credited in the README files under `Fixtures` in the source
repository, or in the scripts that recorded it.

## License texts and notices

On Debian, the directory `/usr/share/common-licenses` contains the full texts of the Apache License 2.0 (`Apache-2.0`), the GNU
Lesser General Public License 2.1 (`LGPL-2.1`) and the GNU General Public License 3 (`GPL-3`). They are also available at
https://www.apache.org/licenses/LICENSE-2.0 and https://www.gnu.org/licenses/.

### Notices of Apache-2.0 projects

```text
The Prometheus systems and service monitoring server
Copyright 2012-2015 The Prometheus Authors
This product includes software developed at SoundCloud Ltd. (http://soundcloud.com/).

Docker
Copyright 2012-2017 Docker, Inc.
This product includes software developed at Docker, Inc. (https://www.docker.com).

Apache Mesos
Copyright 2012, The Apache Software Foundation
This product includes software developed by The Apache Software Foundation (http://www.apache.org/).
```

### Unicode license

Keelson has modified the Unicode data: it contains only the script names and their code point ranges, in a different format.

```text
COPYRIGHT AND PERMISSION NOTICE

Copyright © 1991-2011 Unicode, Inc. All rights
reserved. Distributed under the Terms of Use in
http://www.unicode.org/copyright.html.

Permission is hereby granted, free of charge, to any person
obtaining a copy of the Unicode data files and any associated
documentation (the "Data Files") or Unicode software and any
associated documentation (the "Software") to deal in the Data Files
or Software without restriction, including without limitation
the rights to use, copy, modify, merge, publish, distribute,
and/or sell copies of the Data Files or Software, and to permit
persons to whom the Data Files or Software are furnished to do so,
provided that (a) the above copyright notice(s) and this permission
notice appear with all copies of the Data Files or Software,
(b) both the above copyright notice(s) and this permission notice
appear in associated documentation, and (c) there is clear notice
in each modified Data File or in the Software as well as in the
documentation associated with the Data File(s) or Software that
the data or software has been modified.

THE DATA FILES AND SOFTWARE ARE PROVIDED "AS IS", WITHOUT WARRANTY
OF ANY KIND, EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO THE
WARRANTIES OF MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE
AND NONINFRINGEMENT OF THIRD PARTY RIGHTS. IN NO EVENT SHALL THE
COPYRIGHT HOLDER OR HOLDERS INCLUDED IN THIS NOTICE BE LIABLE
FOR ANY CLAIM, OR ANY SPECIAL INDIRECT OR CONSEQUENTIAL DAMAGES,
OR ANY DAMAGES WHATSOEVER RESULTING FROM LOSS OF USE, DATA OR
PROFITS, WHETHER IN AN ACTION OF CONTRACT, NEGLIGENCE OR OTHER
TORTIOUS ACTION, ARISING OUT OF OR IN CONNECTION WITH THE USE OR
PERFORMANCE OF THE DATA FILES OR SOFTWARE.

Except as contained in this notice, the name of a copyright holder
shall not be used in advertising or otherwise to promote the sale,
use or other dealings in these Data Files or Software without
prior written authorization of the copyright holder.
```

### IETF BSD license

```text
Copyright (c) 2012, 2015 IETF Trust and the persons identified as authors of
the code. All rights reserved.

Redistribution and use in source and binary forms, with or without
modification, are permitted provided that the following conditions are met:

- Redistributions of source code must retain the above copyright notice,
  this list of conditions and the following disclaimer.
- Redistributions in binary form must reproduce the above copyright notice,
  this list of conditions and the following disclaimer in the documentation
  and/or other materials provided with the distribution.
- Neither the name of Internet Society, IETF or IETF Trust, nor the names of
  specific contributors, may be used to endorse or promote products derived
  from this software without specific prior written permission.

THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS
"AS IS" AND ANY EXPRESS OR IMPLIED WARRANTIES, INCLUDING, BUT NOT
LIMITED TO, THE IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR
A PARTICULAR PURPOSE ARE DISCLAIMED. IN NO EVENT SHALL THE COPYRIGHT
OWNER OR CONTRIBUTORS BE LIABLE FOR ANY DIRECT, INDIRECT, INCIDENTAL,
SPECIAL, EXEMPLARY, OR CONSEQUENTIAL DAMAGES (INCLUDING, BUT NOT
LIMITED TO, PROCUREMENT OF SUBSTITUTE GOODS OR SERVICES; LOSS OF USE,
DATA, OR PROFITS; OR BUSINESS INTERRUPTION) HOWEVER CAUSED AND ON ANY
THEORY OF LIABILITY, WHETHER IN CONTRACT, STRICT LIABILITY, OR TORT
(INCLUDING NEGLIGENCE OR OTHERWISE) ARISING IN ANY WAY OUT OF THE USE
OF THIS SOFTWARE, EVEN IF ADVISED OF THE POSSIBILITY OF SUCH DAMAGE.
```

### Go BSD license

```text
Copyright (c) 2009 The Go Authors. All rights reserved.

Redistribution and use in source and binary forms, with or without
modification, are permitted provided that the following conditions are met:

- Redistributions of source code must retain the above copyright notice,
  this list of conditions and the following disclaimer.
- Redistributions in binary form must reproduce the above copyright notice,
  this list of conditions and the following disclaimer in the documentation
  and/or other materials provided with the distribution.
- Neither the name of Google Inc. nor the names of its contributors may be
  used to endorse or promote products derived from this software without
  specific prior written permission.

THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS
"AS IS" AND ANY EXPRESS OR IMPLIED WARRANTIES, INCLUDING, BUT NOT
LIMITED TO, THE IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR
A PARTICULAR PURPOSE ARE DISCLAIMED. IN NO EVENT SHALL THE COPYRIGHT
OWNER OR CONTRIBUTORS BE LIABLE FOR ANY DIRECT, INDIRECT, INCIDENTAL,
SPECIAL, EXEMPLARY, OR CONSEQUENTIAL DAMAGES (INCLUDING, BUT NOT
LIMITED TO, PROCUREMENT OF SUBSTITUTE GOODS OR SERVICES; LOSS OF USE,
DATA, OR PROFITS; OR BUSINESS INTERRUPTION) HOWEVER CAUSED AND ON ANY
THEORY OF LIABILITY, WHETHER IN CONTRACT, STRICT LIABILITY, OR TORT
(INCLUDING NEGLIGENCE OR OTHERWISE) ARISING IN ANY WAY OUT OF THE USE
OF THIS SOFTWARE, EVEN IF ADVISED OF THE POSSIBILITY OF SUCH DAMAGE.
```

### MIT license of hpack

```text
Copyright (c) 2014 Cory Benfield

Permission is hereby granted, free of charge, to any person obtaining a copy
of this software and associated documentation files (the "Software"), to deal
in the Software without restriction, including without limitation the rights
to use, copy, modify, merge, publish, distribute, sublicense, and/or sell
copies of the Software, and to permit persons to whom the Software is
furnished to do so, subject to the following conditions:

The above copyright notice and this permission notice shall be included in
all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED "AS IS", WITHOUT WARRANTY OF ANY KIND, EXPRESS OR
IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF MERCHANTABILITY,
FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT. IN NO EVENT SHALL THE
AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY CLAIM, DAMAGES OR OTHER
LIABILITY, WHETHER IN AN ACTION OF CONTRACT, TORT OR OTHERWISE, ARISING FROM,
OUT OF OR IN CONNECTION WITH THE SOFTWARE OR THE USE OR OTHER DEALINGS IN
THE SOFTWARE.
```

"""#),
]
