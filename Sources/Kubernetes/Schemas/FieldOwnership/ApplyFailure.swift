import Base

/// A server-side apply error, with kube-apiserver's status codes, reasons and messages.
public enum ApplyFailure: Error, Equatable, Sendable {
  case badRequest(String)
  /// The apply configuration does not match its schema. The status is 500, without a reason.
  case typeMismatch(String)
  /// 409 Conflict: other managers own fields that the configuration changes. The list is not empty,
  /// and is sorted by manager and then by path.
  case conflicts([Conflict])

  /// A field that another manager owns with a different value.
  public struct Conflict: Hashable, Sendable {
    public let manager: FieldManager
    public let path: [PathElement]
  }
}

extension ApplyFailure {
  public var message: String {
    switch self {
    case .badRequest(let text), .typeMismatch(let text): return text
    case .conflicts(let conflicts):
      if conflicts.count == 1 {
        return "Apply failed with 1 conflict: \(conflicts[0].message): \(conflicts[0].field)"
      }
      var lines: [String] = []
      var manager: FieldManager?
      for conflict in conflicts {
        if conflict.manager != manager {
          manager = conflict.manager
          lines.append("conflicts with \(conflict.manager.text):")
        }
        lines.append("- \(conflict.field)")
      }
      return "Apply failed with \(conflicts.count) conflicts: \(lines.joined(separator: "\n"))"
    }
  }
}

extension ApplyFailure.Conflict {
  /// The message of the status cause, whose type is `FieldManagerConflict`.
  public var message: String { "conflict with \(manager.text)" }

  /// The field path, such as `.spec.replicas`.
  public var field: String { FieldSet.text(of: path) }
}

extension FieldManager {
  /// The manager as it appears in messages: `"kubectl" with subresource "scale" using apps/v1`.
  fileprivate var text: String {
    var text = GoStringFormatting.quoted(name)
    if !subresource.isEmpty {
      text += " with subresource \(GoStringFormatting.quoted(subresource))"
    }
    return operation == .update ? "\(text) using \(apiVersion)" : text
  }
}

extension ApplyFailure: CustomStringConvertible {
  public var description: String { message }
}
