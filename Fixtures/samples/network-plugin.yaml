# A network plug-in as flannel and Calico install theirs: a pod on each node, in the host's network
# because there is no other yet, puts a CNI configuration where the agent looks for it. Until then
# other pods wait. The programs that it names are Debian's.
#
#   apt-get install containernetworking-plugins
#   keelson up --agent-flag=cni-conf-dir=/etc/keelson/cni --agent-flag=cni-bin-dir=/usr/lib/cni
#   kubectl apply -f network-plugin.yaml
apiVersion: v1
kind: ConfigMap
metadata: {name: network-plugin}
data:
  10-pods.conf: |
    {"cniVersion": "1.0.0", "name": "pods", "type": "ptp", "mtu": 1400,
     "capabilities": {"ipRanges": true},
     "ipam": {"type": "host-local", "dataDir": "/etc/keelson/cni/leases",
              "routes": [{"dst": "0.0.0.0/0"}]}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: network-plugin}
spec:
  selector:
    matchLabels: {app: network-plugin}
  template:
    metadata:
      labels: {app: network-plugin}
    spec:
      hostNetwork: true
      priorityClassName: system-node-critical
      tolerations: [{operator: Exists}]
      initContainers:
        - name: install
          image: busybox
          command:
            - sh
            - -ec
            # The agent must never find half a file.
            - draft=$(mktemp -p /host); cp /source/10-pods.conf $draft; mv $draft /host/10-pods.conf
          volumeMounts:
            - {name: source, mountPath: /source}
            - {name: host, mountPath: /host}
      containers:
        # A larger plug-in would keep its routes or tunnels from here.
        - name: stay
          image: busybox
          command: [sh, -c, "trap exit TERM; sleep 2147483647 & wait"]
      volumes:
        - {name: source, configMap: {name: network-plugin}}
        - {name: host, hostPath: {path: /etc/keelson/cni, type: DirectoryOrCreate}}
