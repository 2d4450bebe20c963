import JSON

/// The two ways in which a node runs a pod.
public enum RuntimeClass: String, Sendable {
  /// OCI containers, made of images.
  case containers
  /// Commands of the host, without isolation.
  case process

  /// The class that a desired pod asks for, by a RuntimeClass or by the image `none`; nil where it
  /// leaves the choice to its node. Throws for a handler that nodes do not have.
  static func chosen(by pod: JSONValue) throws(PodError) -> RuntimeClass? {
    let spec = pod["spec"]
    switch pod["runtimeHandler"]?.string ?? spec?["runtimeClassName"]?.string ?? "" {
    case "process": return .process
    case "runc": return .containers
    case "":
      let images = (spec?["containers"]?.array ?? []).map { $0["image"]?.string ?? "none" }
      return images.contains("none") ? .process : nil
    default: throw .notHonoured(fields: ["spec.runtimeClassName"])
    }
  }

  /// Throws if the node or the pod's namespace does not allow it to run as a host process.
  static func checkHostProcess(_ pod: JSONValue, for reading: PodReading) throws(PodError) {
    guard reading.allowsHostProcesses else {
      throw .hostProcessForbidden(reason: "this node has --host-processes=off")
    }
    if let level = pod["podSecurity"]?.string {
      throw .hostProcessForbidden(reason: "its namespace enforces PodSecurity \"\(level)\"")
    }
  }
}
