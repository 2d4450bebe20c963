import Base
public import JSON
import KubeClientCore
import Objects

extension ProjectTranslation {
  /// Returns a Service for the service's name and for each alias. They are headless, so that a name
  /// resolves to the pods themselves and every port is reachable, as in Docker.
  public func hostNameServices(of service: Service) -> [JSONValue] {
    let aliases = project.hostNames(of: service).filter {
      project.owner(ofHostName: $0)?.name == service.name
    }
    var selector = labels(of: service)
    if let owner = service.namespaces.owners[.network] {
      selector[ComposeMetadata.service] = KubernetesNames.dnsLabel(owner)
    }
    let spec: JSONValue = [
      "clusterIP": "None", "publishNotReadyAddresses": true, "selector": .dictionary(selector),
    ]
    let names = [service.objectName] + aliases.compactMap(KubernetesNames.serviceName)
    return names.distinct(by: \.self).map {
      makeObject("v1", "Service", named: $0, labels: labels(of: service), ["spec": spec])
    }
  }

  /// Returns the Services for Docker's container names, `PROJECT-SERVICE-1` and so on.
  func containerNameServices(of service: Service, except usedNames: Set<String>) -> [JSONValue] {
    guard service.original == nil, service.field["container_name"] == nil else { return [] }
    let general = hostNameServices(of: service)[0]
    return (0..<min(service.replicas, 32)).compactMap { index -> JSONValue? in
      let host = "\(project.name)-\(service.name)-\(index + 1)"
      guard let name = KubernetesNames.serviceName(forHost: host), !usedNames.contains(name) else {
        return .none
      }
      let selector: JSONValue =
        podIndexLabel(of: service).map { [$0: .optionalString(index)] } ?? [:]
      return general.merging(["metadata": ["name": .string(name)], "spec": ["selector": selector]])
    }
  }

  /// Returns a Service with a node port for each port that specifies no host port.
  func nodePortService(of service: Service) -> JSONValue? {
    let ports = service.ports.filter { $0.published == nil }.map { port -> JSONValue in
      [
        "name": .string("\(port.transport.lowercased())-\(port.target)"),
        "port": .integer(port.target), "protocol": .string(port.transport),
      ]
    }
    if ports.isEmpty { return .none }
    let spec: JSONValue = [
      "type": "NodePort", "selector": .dictionary(labels(of: service)), "ports": .array(ports),
    ]
    return makeObject(
      "v1", "Service", named: KubernetesNames.dnsLabel("\(service.name)-published"),
      labels: labels(of: service), ["spec": spec])
  }

  /// Returns the peers that select the members of a network.
  private func networkPolicyPeers(in network: Service.Network) -> [JSONValue] {
    func networkPolicyPeer(_ label: String, in namespaces: JSONValue = .null) -> JSONValue {
      var peer = JSONObject([.init(name: "podSelector", value: ["matchLabels": [label: ""]])])
      if !namespaces.isNull { peer["namespaceSelector"] = namespaces }
      return .object(peer)
    }
    let own = networkPolicyPeer(ComposeMetadata.networkLabel(network.name))
    guard network.isExternal, let name = network.sharedName else { return [own] }
    // Docker names a network without an explicit name `PROJECT_NETWORK`, so try each underscore as
    // the separator.
    let words = name.split(byte: "_")
    let ofProjects = words.indices.dropFirst().map { index in
      let project = KubernetesNames.dnsLabel(words[..<index].joined(separator: "_"))
      return networkPolicyPeer(
        ComposeMetadata.networkLabel(words[index...].joined(separator: "_")),
        in: ["matchLabels": ["kubernetes.io/metadata.name": .string(project)]])
    }
    return [own, networkPolicyPeer(ComposeMetadata.sharedNetworkLabel(name), in: [:])] + ofProjects
  }

  /// Returns the policy that allows traffic only from pods on the service's networks, and from
  /// anywhere to its published ports. Policies do not apply to the pod's own host, so a loopback
  /// port needs no rule.
  public func networkPolicy(of service: Service) -> JSONValue {
    let peers = service.networks.flatMap(networkPolicyPeers)
    let published = service.ports.filter { !$0.isOnLoopback }.map { port -> JSONValue in
      ["port": .integer(port.target), "protocol": .string(port.transport)]
    }
    var ingress: [JSONValue] = peers.isEmpty ? [] : [["from": .array(peers)]]
    if !published.isEmpty { ingress.append(["ports": .array(published)]) }
    let isIsolated = service.networks.allSatisfy { $0.isInternal && !$0.isExternal }
    let nameServer: JSONValue = [
      "namespaceSelector": ["matchLabels": ["kubernetes.io/metadata.name": "kube-system"]],
      "podSelector": ["matchLabels": ["k8s-app": "kube-dns"]],
    ]
    let egress: JSONValue = [["to": .array(peers + [nameServer])]]
    let spec = JSONValue.omittingEmpty([
      "podSelector": ["matchLabels": .dictionary(labels(of: service))],
      "policyTypes": .stringArray(isIsolated ? ["Ingress", "Egress"] : ["Ingress"]),
      "ingress": .array(ingress), "egress": isIsolated && !peers.isEmpty ? egress : .null,
    ])
    return makeObject(
      "networking.k8s.io/v1", "NetworkPolicy", named: service.objectName,
      labels: labels(of: service), ["spec": spec])
  }
}
