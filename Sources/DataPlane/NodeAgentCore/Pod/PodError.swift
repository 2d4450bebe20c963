/// Why a pod's spec cannot run on this node. The message appears in the pod's status.
public indirect enum PodError: Error, Equatable, Sendable {
  case notJSON(String)
  case missing(field: String)
  case invalid(field: String, expected: String)
  /// The UID in the object differs from the one in its key.
  case uidMismatch(key: String, object: String)
  case unsupported(fields: [String])
  /// Something that the pod needs is unavailable, but may become available later.
  case unavailable(String)
  case hostProcessForbidden(reason: String)

  public var message: String { message(of: .process) }

  func message(of runtime: RuntimeClass) -> String {
    switch self {
    case .notJSON(let text): "invalid JSON: \(text)"
    case .missing(let field) where field.hasSuffix(".command") && runtime == .process:
      "\(field) is missing: this node runs pods directly on the host, without a container, "
        + "and does not use the image's command"
    case .missing(let field): "\(field) is missing"
    case .invalid(let field, let expected): "\(field): expected \(expected)"
    case .uidMismatch(let key, let object):
      "metadata.uid is \(object), but the UID in the store key is \(key)"
    case .unavailable(let text): text
    case .hostProcessForbidden(let reason):
      "the pod cannot run directly on the host, without a container, because \(reason); "
        + "use a container image and a node that runs containers"
    case .unsupported(let fields) where runtime == .containers:
      "this node does not support \(fields.joined(separator: ", "))"
    case .unsupported(let fields):
      "this node runs pods directly on the host, without a container, and does not support "
        + "\(fields.joined(separator: ", "))"
    }
  }
}
