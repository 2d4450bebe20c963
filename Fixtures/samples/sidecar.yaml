# A sidecar ships the log that nginx writes into a file. It starts before nginx and stops after it.
#
#   kubectl apply -f sidecar.yaml
#   kubectl logs deployment/logged -c shipper
apiVersion: v1
kind: ConfigMap
metadata: {name: logged}
data:
  nginx.conf: |
    events {}
    user www-data;
    http {
      access_log /logs/access.log;
      server { listen 80; root /usr/share/nginx/html; }
    }
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: logged}
spec:
  selector:
    matchLabels: {app: logged}
  template:
    metadata:
      labels: {app: logged}
    spec:
      initContainers:
        - name: shipper
          image: busybox
          restartPolicy: Always # This makes it a sidecar.
          command:
            - sh
            - -c
            # tail looks once a second, and is given the time for the last lines.
            - touch /logs/access.log; trap 'sleep 2; exit' TERM; tail -n +1 -F /logs/access.log & wait
          volumeMounts:
            - {name: logs, mountPath: /logs}
      containers:
        - name: nginx
          image: nginx
          readinessProbe:
            tcpSocket: {port: 80}
          volumeMounts:
            - {name: logs, mountPath: /logs}
            - {name: configuration, mountPath: /etc/nginx}
      volumes:
        - {name: logs, emptyDir: {}}
        - {name: configuration, configMap: {name: logged}}
