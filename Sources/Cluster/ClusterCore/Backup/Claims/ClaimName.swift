import Base
import Objects

/// The namespace and the name of a PersistentVolumeClaim.
public struct ClaimName: Hashable, Sendable, CustomStringConvertible {
  let namespace: String
  let name: String

  public var description: String { "\(namespace)/\(name)" }
  var key: ObjectKey { ObjectKey(.persistentVolumeClaim, namespace: namespace, name: name) }

  /// Parses `NAMESPACE/NAME`, without duplicates.
  public static func parse(_ arguments: [String]) throws -> [ClaimName] {
    try Set(arguments).sorted().map { argument in
      let parts = argument.split(byte: "/", omittingEmptySubsequences: false)
      guard parts.count == 2, !parts.contains("") else {
        throw InvalidFlagError("invalid PVC \(argument.debugDescription): expected NAMESPACE/NAME")
      }
      return ClaimName(namespace: String(parts[0]), name: String(parts[1]))
    }
  }
}
