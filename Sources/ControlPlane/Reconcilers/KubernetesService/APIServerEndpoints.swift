import JSON
import Objects
import ReconcilerKit

/// The Endpoints and EndpointSlices of the `kubernetes` Service: one slice per API server port. The
/// first slice has the Service's name.
///
/// A server that listens on a loopback address is only reachable from its host. It is attributed to
/// a node with that address, and omitted until there is one.
struct APIServerEndpoints {
  private static let serviceLabel = EndpointSliceReconciler.serviceLabel
  private static let skipLabel = EndpointsMirror.skipLabel
  private static var service: ObjectKey { KubernetesServiceReconciler.key }

  private struct PortGroup {
    let port: Int64
    var servers: [ServerAddress]
  }

  private struct ServerAddress {
    let address: String
    let node: String?
  }

  private let view: ClusterView
  /// The servers grouped by port, in the order in which they were configured.
  private var groups: [PortGroup] = []

  init(_ endpoints: [APIServerInfo.Endpoint], in view: ClusterView) {
    self.view = view
    for endpoint in endpoints {
      let isLoopback = endpoint.address.hasPrefix("127.") || endpoint.address == "::1"
      let node = isLoopback ? Self.nodeName(at: endpoint.address, in: view) : nil
      guard !isLoopback || node != nil else { continue }
      let server = ServerAddress(address: endpoint.address, node: node)
      if let known = groups.firstIndex(where: { $0.port == endpoint.port }) {
        groups[known].servers.append(server)
      } else {
        groups.append(PortGroup(port: endpoint.port, servers: [server]))
      }
    }
  }

  private static func nodeName(at address: String, in view: ClusterView) -> String? {
    let node = view.objects(.node).first { node in
      CoreV1.Node(node).status.addresses.contains {
        $0.type == "InternalIP" && $0.address == address
      }
    }
    return node?.meta.name
  }

  /// Returns whether a slice was written by this type, based on its name.
  static func isManagedSlice(_ slice: StoredObject) -> Bool {
    guard let key = slice.objectKey, key.namespace == service.namespace else { return false }
    if key.name == service.name { return true }
    let isNumbered =
      key.name.hasPrefix(service.name + "-")
      && Int64(key.name.dropFirst(service.name.count + 1)) != nil
    return isNumbered && slice.meta.labels[serviceLabel] == service.name
  }

  /// The writes that update the objects. Empty if no server is known.
  var steps: [WriteStep] {
    guard !groups.isEmpty else { return [] }
    let namespace = Self.service.namespace
    let endpoints = ObjectKey(.endpoints, namespace: namespace, name: Self.service.name)
    var steps = [syncObjectStep(endpoints, (Self.skipLabel, "true"), ["subsets": subsets])]
    var names: Set<String> = []
    for (index, group) in groups.enumerated() {
      let name = index == 0 ? Self.service.name : "\(Self.service.name)-\(group.port)"
      names.insert(name)
      let key = ObjectKey(.endpointSlice, namespace: namespace, name: name)
      steps.append(
        syncObjectStep(key, (Self.serviceLabel, Self.service.name), Self.sliceFields(group)))
    }
    let leftovers = view.objects(.endpointSlice, in: namespace).filter {
      Self.isManagedSlice($0) && !names.contains($0.meta.name) && !$0.meta.isBeingDeleted
    }
    return steps.compactMap { $0 } + leftovers.map { WriteStep([.delete($0)]) }
  }

  private func syncObjectStep(
    _ key: ObjectKey, _ label: (name: String, value: String),
    _ content: KeyValuePairs<String, JSONValue>
  ) -> WriteStep? {
    let existing = view[key]
    var updated = AnyKind.Object(existing?.json ?? JSONObject())
    updated.metadata.name = key.name
    updated.metadata.namespace = key.namespace
    updated.metadata.labels[label.name] = label.value
    var object = updated.json
    for (name, value) in content { object[name] = value }
    guard let existing else { return WriteStep([.create(key.kind, object)]) }
    guard object != existing.json, !existing.meta.isBeingDeleted else { return nil }
    return WriteStep([.update(from: existing, to: object)])
  }

  // MARK: - Content

  private var subsets: JSONValue {
    .array(
      groups.map { group in
        let addresses = group.servers.map { server in
          CoreV1.EndpointAddress { ($0.ip, $0.nodeName) = (server.address, server.node) }.value
        }
        return ["addresses": .array(addresses), "ports": [Self.portJSON(group)]]
      })
  }

  /// The address family is that of the first server, since servers on one port are configured
  /// alike.
  private static func sliceFields(_ group: PortGroup) -> KeyValuePairs<String, JSONValue> {
    let isIPv6 = group.servers.first?.address.contains(":") == true
    let endpoints = group.servers.filter { $0.address.contains(":") == isIPv6 }.map { server in
      DiscoveryV1.Endpoint {
        ($0.addresses, $0.conditions.ready, $0.nodeName) = ([server.address], true, server.node)
      }.value
    }
    return [
      "addressType": isIPv6 ? "IPv6" : "IPv4", "endpoints": .array(endpoints),
      "ports": [portJSON(group)],
    ]
  }

  private static func portJSON(_ group: PortGroup) -> JSONValue {
    ["name": "https", "port": .number(group.port), "protocol": "TCP"]
  }
}
