import NodeNetworkCore
import Base
import JSON
import NetworkModel
import Objects

/// Looks a name up as the client's programs would.
extension NetworkWalk {
  mutating func resolve(_ name: String, for client: Party) throws(Halt) -> IPAddress {
    guard case .pod(let own) = ends.client, let pod = scene.object(.pod, own),
      let node = client.node
    else {
      throw Halt(.name, "only pods can resolve cluster DNS names; use svc/\(name) or an IP address")
    }
    if Self.foreignResolver(of: pod) == nil, let server = scene.nameServer(on: node, .v4) {
      try probeRoute(from: client, to: server.address, of: "the DNS server")
    }
    let answer = try ask(.resolve(name, family), on: node, in: pod)
    let meant = serviceName(in: name)
    let service = meant.flatMap { scene.object(.service, $0) }
    guard let address = answer.values.first.flatMap({ IPAddress($0) }) else {
      if let mode = Self.foreignResolver(of: pod), service != nil {
        throw Halt(.name, "\(pod.title) does not use the cluster DNS server because it has \(mode)")
      }
      guard let failure = answer.failure else { throw absence(of: name, meant, service) }
      if let server = scene.nameServer(on: node, .v4) {
        _ = try judge(.egress, from: client, to: server, .udp, 53)
      }
      throw Halt(
        .name, "cannot resolve \(name): \(failure); check the DNS server with 'keelson status'")
    }
    if let service, let own = ServiceRecord(service.json).clusterIPs.first(of: family),
      own != address
    {
      throw Halt(
        .name,
        "\(name) resolves to \(address) in \(pod.title), but the IP of \(service.title) "
          + "is \(own); check the pod's hostname, hostAliases and dnsConfig")
    }
    pass(.name, "\(name) resolves to \(answer.values.joined(separator: ", "))")
    return address
  }

  /// Returns the Service that the client would mean by `web`, `web.shop` or `web.shop.svc...`.
  func serviceName(in name: String) -> NamespacedName? {
    let labels = name.lowercased().split(byte: ".").map(String.init)
    guard case .pod(let client) = ends.client, let first = labels.first,
      labels.count <= 2 || labels[2] == "svc"
    else { return nil }
    return NamespacedName(namespace: labels.dropFirst().first ?? client.namespace, name: first)
  }

  /// Returns the setting by which a pod asks other name servers, if it has one.
  private static func foreignResolver(of pod: StoredObject) -> String? {
    let mode = pod.json["spec"]?["dnsPolicy"]?.string ?? "ClusterFirst"
    if mode == "ClusterFirst", pod.json["spec"]?["hostNetwork"] == true {
      return "hostNetwork without dnsPolicy ClusterFirstWithHostNet"
    }
    return mode.hasPrefix("ClusterFirst") ? nil : "dnsPolicy \(mode)"
  }

  private func absence(of name: String, _ meant: NamespacedName?, _ service: StoredObject?) -> Halt
  {
    if let service {
      return Halt(
        .name, "\(name) has no \(family) address, although \(service.title) exists",
        about: service)
    }
    let services = scene[.service]
    var text = "cannot resolve the name \(name)"
    guard let meant else { return Halt(.name, text) }
    let near = services.filter { $0.meta.namespace == meant.namespace }.map(\.meta.name)
    if let other = services.first(where: { $0.meta.name == meant.name }) {
      text +=
        "; that Service is in another namespace, so use \(meant.name).\(other.meta.namespace)"
    } else if let spelling = Spelling.nearest(to: meant.name, among: near) {
      text += "; did you mean the Service \(spelling)?"
    }
    return Halt(.name, text)
  }
}
