import Base
import JSON

/// One line of `store diff`: a desired value and the actual value that belongs to it.
struct DiffRow: Hashable, Sendable {
  /// The node's name. Empty when two prefixes are compared.
  var node = ""
  var kind = Kind.key
  /// The suffix of the row's keys, such as a pod's UID. It is unique within a kind.
  var id: Bytes
  var name: String
  /// Summaries of the desired and the actual value. Each is nil if its key does not exist.
  var desired: String?
  var actual: String?
  /// How the actual state differs from the desired state; empty if they match.
  var difference = ""
  /// The error of a reconciler's last run for the current desired value.
  var failure: String?
  /// Whether the node agent, proxy or reconciler that reported the actual state has stopped.
  var isStale = false
  /// Additional fields that appear only in JSON output.
  var details = JSONObject()

  enum Kind: String, CaseIterable, Sendable {
    /// The row of a node's heartbeat.
    case node
    case pod, volume, ingress, key
  }

  static let foreignKey = "not written by the reconciler"

  /// The labels that tables show for some values of `difference`. JSON output must keep the
  /// original values.
  private static let tableLabels = [
    "not wanted": "not desired", "newer wish not taken up": "desired is newer",
  ]

  var differenceText: String { appendingStaleNote(Self.tableLabels[difference] ?? difference) }

  private func appendingStaleNote(_ text: String) -> String {
    ([text].filter { !$0.isEmpty } + (isStale ? ["stale report"] : [])).joined(separator: ", ")
  }

  /// Whether `--wait` waits for the row. A reconciler never deletes another client's key.
  var isPending: Bool {
    let isForeign = difference == Self.foreignKey && desired == nil
    return isStale || !(difference.isEmpty || difference == "removed" || isForeign)
  }

  /// The columns DESIRED, ACTUAL and DIFFERENCE.
  var stateCells: [String] {
    [desired ?? "-", actual ?? "-", differenceText.isEmpty ? "none" : differenceText]
  }

  /// The row that `--watch` prints after both keys were deleted.
  var removed: DiffRow {
    DiffRow(node: node, kind: kind, id: id, name: name, difference: "removed")
  }

  var json: JSONObject {
    var object = JSONObject()
    if kind == .pod { object["uid"] = .string(id.text) }
    object["name"] = .string(name)
    for member in details.members { object[member.name] = member.value }
    object["difference"] = .string(appendingStaleNote(difference))
    return object
  }
}

extension Bytes {
  /// The bytes as they are if they are printable UTF-8, and otherwise as a quoted Go string.
  var printable: String {
    if let utf8, utf8.unicodeScalars.allSatisfy(GoStringFormatting.isPrintable) { return utf8 }
    return GoStringFormatting.quoted(self)
  }
}
