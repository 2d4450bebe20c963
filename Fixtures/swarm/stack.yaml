# `web` answers with its version, its config, and what `api` says: its version and its secret.
version: "3.8"

x-server: &server
  image: busybox
  command:
    - sh
    - -c
    - |
      echo ${VERSION} $$(cat $$SHOWN) > /www/index.html
      trap 'while netstat -tn | grep -qE "ESTABLISHED|SYN_RECV"; do :; done; exit' TERM
      httpd -f -h /www & wait
  tmpfs: /www
  healthcheck:
    test: wget -qO- http://127.0.0.1/
    interval: 1s
  deploy:
    replicas: 2
    update_config: {order: start-first, monitor: 0s}

services:
  web:
    <<: *server
    ports: ["8080:80"]
    environment: [SHOWN=/greeting]
    configs:
      - greeting
      - {source: relay, target: /www/cgi-bin/relay, mode: 0555}
  api:
    <<: *server
    expose: [80]
    environment: [SHOWN=/run/secrets/password]
    secrets: [password]

configs:
  greeting:
    file: ./greeting.txt
  relay:
    # The test image's C library cannot look names up.
    content: |
      #!/bin/sh
      api=$$(nslookup -type=a api.shop.svc.cluster.local | sed -n 's/^Address: //p')
      printf 'Content-Type: text/plain\r\n\r\n'
      echo $$(cat /www/index.html) $$(wget -qO- http://$$api/)

secrets:
  password:
    external: true
    name: password_${VERSION}
