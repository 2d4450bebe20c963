public import Base
public import JSON

/// The reason why a JSON file in the cluster directory cannot be decoded.
public enum ClusterFileError: Error, Hashable, CustomStringConvertible {
  case notJSON(String)
  case invalid(field: String)

  public var description: String {
    switch self {
    case .notJSON(let reason): "invalid JSON: \(reason)"
    case .invalid(let field): "the field \"\(field)\" is missing or invalid"
    }
  }
}

extension JSONValue {
  public init(clusterFile bytes: Bytes) throws(ClusterFileError) {
    do { try self.init(parsing: bytes) } catch { throw .notJSON("\(error)") }
  }
}
