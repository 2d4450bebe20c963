# A database whose data outlives its pod. Other pods reach it as database-0.database.
#
#   kubectl apply -f database.yaml
#   kubectl exec database-0 -- redis-cli set answer 42
#   kubectl delete pod database-0
#   kubectl exec database-0 -- redis-cli get answer
apiVersion: v1
kind: Service
metadata: {name: database}
spec:
  clusterIP: None
  selector: {app: database}
  ports: [{port: 6379}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: database}
spec:
  serviceName: database
  selector:
    matchLabels: {app: database}
  template:
    metadata:
      labels: {app: database}
    spec:
      containers:
        - name: redis
          image: redis
          # It has no password: every pod of the cluster may use it.
          args: [redis-server, --appendonly, "yes", --appendfsync, always, --protected-mode, "no"]
          readinessProbe:
            exec: {command: [redis-cli, -e, dbsize]}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
