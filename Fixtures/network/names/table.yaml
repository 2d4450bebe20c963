# The objects behind the examples of Kubernetes' DNS specification, and a few more.
apiVersion: v1
kind: List
items:
- kind: Service
  metadata: {name: kubernetes}
  spec: {clusterIP: 10.96.0.1, ports: [{name: https, port: 443}]}
- kind: Service
  metadata: {name: web, namespace: shop}
  spec: {clusterIP: 10.96.0.80, ports: [{port: 80}]}
- kind: Service
  metadata: {name: dual}
  spec: {clusterIPs: ["fd00:96::2", 10.96.0.82], ports: [{name: http, port: 80}]}
- {kind: Service, metadata: {name: six}, spec: {clusterIP: "fd00:96::6"}}
- kind: Service
  metadata: {name: headless}
  spec: {clusterIP: None, ports: [{name: https, port: 443}]}
- kind: EndpointSlice
  metadata: {name: four, labels: {kubernetes.io/service-name: headless}}
  addressType: IPv4
  ports: [{name: https, port: 443}]
  endpoints:
  - {addresses: [10.244.0.100], hostname: my-pet}
  - {addresses: [10.244.0.101]}
  - {addresses: [10.244.0.102], hostname: unready, conditions: {ready: false}}
  - addresses: [10.244.0.103]
    hostname: leaving
    conditions: {ready: false, serving: true, terminating: true}
- kind: EndpointSlice
  metadata: {name: six, labels: {kubernetes.io/service-name: headless}}
  addressType: IPv6
  ports: [{name: https, port: 443}]
  endpoints: [{addresses: ["2001:db8::1"], hostname: my-pet}]
- {kind: Service, metadata: {name: empty}, spec: {clusterIP: None}}
- {kind: Service, metadata: {name: foo}, spec: {type: ExternalName, externalName: www.example.test}}
- kind: Service
  metadata: {name: inner}
  spec: {type: ExternalName, externalName: web.shop.svc.cluster.local.}
- kind: Service
  metadata: {name: circle}
  spec: {type: ExternalName, externalName: circle.default.svc.cluster.local}
- kind: Node
  metadata: {name: n1}
  status: {addresses: [{type: InternalIP, address: 192.0.2.1}]}
