# An adapter gives an application the interface that the world expects. Redis tells its numbers in
# a protocol of its own, and here only within the pod; the adapter serves them as Prometheus text.
#
#   kubectl apply -f adapter.yaml
#   curl http://$(kubectl get pod adapter -o jsonpath='{.status.podIP}'):9121/metrics
apiVersion: v1
kind: Pod
metadata:
  name: adapter
  annotations: {prometheus.io/scrape: "true", prometheus.io/port: "9121"}
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: application
      image: redis
      args: [redis-server, --bind, 127.0.0.1]
    - name: adapter
      image: busybox
      ports:
        - {name: metrics, containerPort: 9121}
      readinessProbe:
        httpGet: {path: /metrics, port: metrics}
        periodSeconds: 1
      command:
        - sh
        - -c
        - |
          mkdir -p /served && cd /served && httpd -p 9121
          while true; do
            printf 'INFO\r\nQUIT\r\n' | nc 127.0.0.1 6379 | tr -d '\r' |
              sed -nE 's/^([a-z_]+):([0-9]+)$/redis_\1 \2/p' > draft
            [ -s draft ] && mv draft metrics
            sleep 1
          done
