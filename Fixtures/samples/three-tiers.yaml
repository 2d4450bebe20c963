# nginx in front, two copies of a program that counts visits, and the database of database.yaml.
# Each tier finds the next by the name of its Service.
#
#   kubectl apply -f database.yaml -f three-tiers.yaml
#   curl http://$(kubectl get service front -o jsonpath='{.spec.clusterIP}')
apiVersion: v1
kind: ConfigMap
metadata: {name: counter}
data:
  count: |
    #!/bin/sh
    visits=$(printf 'INCR visits\r\nQUIT\r\n' | nc database-0.database 6379 | grep '^:' | tr -dc 0-9)
    printf 'Content-Type: text/plain\r\n\r\nvisit %s\n' "${visits:-not counted}"
---
apiVersion: v1
kind: Service
metadata: {name: counter}
spec:
  selector: {app: counter}
  ports: [{port: 80}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: counter}
spec:
  replicas: 2
  selector:
    matchLabels: {app: counter}
  template:
    metadata:
      labels: {app: counter}
    spec:
      containers:
        - name: counter
          image: busybox
          command: [sh, -c, "trap exit TERM; httpd -f -h /srv & wait"]
          readinessProbe:
            tcpSocket: {port: 80}
          volumeMounts:
            - {name: program, mountPath: /srv/cgi-bin}
      volumes:
        - {name: program, configMap: {name: counter, defaultMode: 0755}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: counter}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: counter}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: front}
data:
  nginx.conf: |
    events {}
    user www-data;
    http {
      access_log /dev/stdout;
      server { listen 80; location = / { proxy_pass http://counter/cgi-bin/count; } }
    }
---
apiVersion: v1
kind: Service
metadata: {name: front}
spec:
  type: NodePort
  selector: {app: front}
  ports: [{port: 80}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: front}
spec:
  selector:
    matchLabels: {app: front}
  template:
    metadata:
      labels: {app: front}
    spec:
      containers:
        - name: nginx
          image: nginx
          readinessProbe:
            tcpSocket: {port: 80}
          volumeMounts:
            - {name: configuration, mountPath: /etc/nginx}
      volumes:
        - {name: configuration, configMap: {name: front}}
