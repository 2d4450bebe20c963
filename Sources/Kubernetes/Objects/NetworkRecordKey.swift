public import Base

/// The namespace and the name of a Service.
public struct ServiceName: Hashable, Comparable, Sendable, CustomStringConvertible {
  public var namespace: String
  public var name: String

  public init(namespace: String, name: String) {
    self.namespace = namespace
    self.name = name
  }

  public var description: String { "\(namespace)/\(name)" }

  public static func < (left: Self, right: Self) -> Bool {
    (left.namespace, left.name) < (right.namespace, right.name)
  }
}

/// The store key of a compact copy of a Service, EndpointSlice or Node. One reconciler writes these
/// keys; every proxy and DNS server reads them.
public enum NetworkRecordKey: Hashable, Sendable {
  /// `/network/services/<namespace>/<name>` holds a `ServiceRecord`.
  case service(ServiceName)
  /// `/network/endpoints/<namespace>/<service>/<slice>` holds an `EndpointsRecord`.
  case endpoints(ServiceName, slice: String)
  /// `/network/nodes/<node>` holds a `NodeRecord`.
  case node(String)

  public static let prefix = Bytes("/network/")

  public init?(_ bytes: Bytes) {
    guard bytes.hasPrefix(Self.prefix) else { return nil }
    var start = Self.prefix.count
    func nextPart() -> String? {
      guard start < bytes.count else { return nil }
      let end = bytes.firstOffset(from: start) { $0 == UInt8(ascii: "/") } ?? bytes.count
      defer { start = end + 1 }
      return start < end ? bytes[start..<end].utf8 : nil
    }
    switch nextPart() {
    case "services":
      guard let namespace = nextPart(), let name = nextPart() else { return nil }
      self = .service(ServiceName(namespace: namespace, name: name))
    case "endpoints":
      guard let namespace = nextPart(), let name = nextPart(), let slice = nextPart() else {
        return nil
      }
      self = .endpoints(ServiceName(namespace: namespace, name: name), slice: slice)
    case "nodes":
      guard let name = nextPart() else { return nil }
      self = .node(name)
    default: return nil
    }
    guard start > bytes.count else { return nil }
  }

  public var bytes: Bytes {
    switch self {
    case .service(let name): Bytes("/network/services/\(name)")
    case .endpoints(let name, let slice): Bytes("/network/endpoints/\(name)/\(slice)")
    case .node(let name): Bytes("/network/nodes/\(name)")
    }
  }
}
