# An ambassador speaks to the world for the application beside it. The application knows only
# 127.0.0.1:9000; nginx knows the remote servers, and tries the second when the first fails.
#
#   kubectl create configmap remote --from-literal=FIRST=HOST:PORT --from-literal=SECOND=HOST:PORT
#   kubectl apply -f ambassador.yaml
#   kubectl logs ambassador -c proxy
apiVersion: v1
kind: Pod
metadata:
  name: ambassador
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: application
      image: busybox
      command: [sh, -c, "while true; do wget -qO- http://127.0.0.1:9000/; sleep 1; done"]
    - name: proxy
      image: nginx
      command: [sh, -c, 'echo "$CONFIGURATION" > /tmp/nginx.conf && exec nginx -c /tmp/nginx.conf']
      envFrom:
        - configMapRef: {name: remote}
      env:
        - name: CONFIGURATION
          value: |
            daemon off;
            user www-data;
            events {}
            http {
              log_format tries 'tried $upstream_addr: $upstream_status';
              access_log /dev/stdout tries;
              upstream remote { server $(FIRST); server $(SECOND) backup; }
              server { listen 127.0.0.1:9000; location / { proxy_pass http://remote; } }
            }
