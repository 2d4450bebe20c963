import Objects

extension StateMetrics {
  mutating func add(service: CoreV1.Service) {
    let (metadata, spec) = (service.metadata, service.spec)
    let identity = [
      ("namespace", metadata.namespace), ("service", metadata.name), ("uid", metadata.uid),
    ]
    beginObject(metadata, kind: "service", identity: identity)
    let infoLabels: Pairs = [
      ("cluster_ip", spec.clusterIP), ("external_name", spec.externalName),
      ("load_balancer_ip", spec.loadBalancerIP),
    ]
    addSeries("info", infoLabels)
    addSeries("spec_type", [("type", spec.type)])
    for address in service.status.loadBalancer.ingress {
      addSeries(
        "status_load_balancer_ingress", [("ip", address.ip), ("hostname", address.hostname)])
    }
  }

  /// The addresses have no port labels, because the series would grow with the product of both.
  mutating func add(endpoints: CoreV1.Endpoints) {
    beginObject(endpoints.metadata, kind: "endpoint")
    addSeries("info")
    for (name, isReady) in [("address_available", true), ("address_not_ready", false)] {
      var (addresses, count) = (Set<String>(), 0)
      for subset in endpoints.subsets {
        let members = isReady ? subset.addresses : subset.notReadyAddresses
        addresses.formUnion(members.map(\.ip))
        count += members.count * subset.ports.count
      }
      addSeries(name, value: Double(count))
      for ip in addresses.sorted() { addSeries("address", [("ip", ip), ("ready", "\(isReady)")]) }
    }
  }

  mutating func add(ingress: NetworkingV1.Ingress) {
    let annotatedClass = ingress.metadata.annotations["kubernetes.io/ingress.class"]
    beginObject(ingress.metadata, kind: "ingress")
    addSeries(
      "info", [("ingressclass", annotatedClass ?? ingress.spec.ingressClassName ?? "_default")])
  }
}
