apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: db}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 256Mi}}}
---
# After SIGTERM, PostgreSQL waits for its clients. Only the hook stops it while one is connected.
apiVersion: v1
kind: Pod
metadata: {name: db}
spec:
  terminationGracePeriodSeconds: 60
  securityContext: {fsGroup: 999}
  volumes: [{name: data, persistentVolumeClaim: {claimName: db}}]
  containers:
  - name: server
    image: postgres:15
    imagePullPolicy: Never
    command:
    - sh
    - -c
    - |
      [ -e /data/db/PG_VERSION ] || initdb --no-sync --locale=C
      (until psql -U postgres -c 'select pg_sleep(99999)' 2> /dev/null; do read -t 1 line || true; done) &
      exec postgres -k /data
    stdin: true
    lifecycle: {preStop: {exec: {command: [pg_ctl, stop, --mode=fast]}}}
    volumeMounts: [{name: data, mountPath: /data}]
