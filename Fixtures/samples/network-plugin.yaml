# Installs a CNI configuration on each node, as flannel and Calico do. Until then, the nodes are
# NotReady, so the pods use the host network and tolerate all taints. The configuration chains
# Keelson's own plugin with Debian's bandwidth plugin.
#
#   apt-get install containernetworking-plugins
#   keelson up --agent-flag=cni-conf-dir=/etc/keelson/cni --agent-flag=cni-bin-dir=/usr/lib/cni
#   kubectl apply -n kube-system -f network-plugin.yaml
apiVersion: v1
kind: ConfigMap
metadata: {name: network-plugin}
data:
  10-pods.conflist: |
    {"cniVersion": "1.0.0", "name": "pods", "plugins": [
      {"type": "keelson", "mtu": 1400, "capabilities": {"ipRanges": true, "portMappings": true},
       "clusterCIDRs": ["10.244.0.0/16"], "nonMasqueradeCIDRs": ["10.243.0.0/24"]},
      {"type": "bandwidth", "capabilities": {"bandwidth": true}}]}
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
            - draft=$(mktemp -p /host); cp /source/*.conflist $draft; mv $draft /host/10-pods.conflist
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
