import Objects
import ReconcilerKit

/// Finds the container and the node agent for a log or streaming request.
enum PodLocator {
  /// The name may be omitted if the pod has only one container.
  static func resolveContainer(
    _ requested: String, of pod: StoredObject
  ) throws(APIStatus) -> String {
    let name = pod.meta.name
    let spec = CoreV1.Pod(pod).spec
    let (main, initContainers) = (spec.containers.map(\.name), spec.initContainers.map(\.name))
    guard requested.isEmpty else {
      if spec.allContainers.contains(where: { $0.name == requested }) { return requested }
      throw .badRequest("container \(requested) is not valid for pod \(name)")
    }
    if main.count == 1 { return main[0] }
    var text = "a container name must be specified for pod \(name)"
    if !main.isEmpty { text += ", choose one of: [\(main.joined(separator: " "))]" }
    if !initContainers.isEmpty {
      text += " or one of the init containers: [\(initContainers.joined(separator: " "))]"
    }
    throw .badRequest(text)
  }

  /// `feature` is the requested feature, for the error message.
  static func agent(
    of node: String, for feature: String, in view: ClusterView
  ) throws(APIStatus) -> (address: String, port: Int) {
    guard let object = view[ObjectKey(.node, namespace: "", name: node)] else {
      throw APIStatus(.notFound(.node, name: node))
    }
    guard let endpoint = agentAddress(of: object) else {
      throw APIStatus(
        501, "NotImplemented", "the agent of node \"\(node)\" does not serve \(feature)")
    }
    return endpoint
  }

  /// Nil for an agent that has no port.
  static func agentAddress(of node: StoredObject) -> (address: String, port: Int)? {
    let status = CoreV1.Node(node).status
    let port = status.daemonEndpoints.kubeletEndpoint.Port
    guard let address = status.addresses.first(where: { $0.type == "InternalIP" })?.address,
      !address.isEmpty, (1...65_535).contains(port)
    else { return nil }
    return (address, Int(port))
  }
}
