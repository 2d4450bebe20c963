import Base
import ClusterCore
import CommandKit

/// The namespace and the name of a PersistentVolumeClaim, as a command's argument gives them.
struct ClaimName: Hashable, CustomStringConvertible {
  let namespace: String
  let name: String

  var description: String { "\(namespace)/\(name)" }

  /// Parses `NAMESPACE/NAME`, without duplicates.
  static func parse(_ arguments: [String]) throws -> [ClaimName] {
    try Set(arguments).sorted().map { argument in
      let parts = argument.split(byte: "/", omittingEmptySubsequences: false)
      guard parts.count == 2, !parts.contains("") else {
        throw InvalidFlagError("invalid PVC \(argument.debugDescription): expected NAMESPACE/NAME")
      }
      return ClaimName(namespace: String(parts[0]), name: String(parts[1]))
    }
  }
}
