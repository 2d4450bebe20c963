import Base
import CEL
import JSON
import Objects

/// Matches the items of a set or a map list by their identity (`x-kubernetes-list-type`).
enum ListItemIdentity {
  /// Returns an error for the second occurrence of each duplicate identity.
  static func duplicateErrors(in value: JSONValue, _ root: SchemaNode) -> [FieldError] {
    var findings = FieldErrorCollector()
    root.visit(value, having: .uniqueItems, &findings) { value, node, findings in
      guard node.listKind != .atomic, let items = value.array, items.count > 1 else { return }
      var counts: [JSONValue: Int] = [:]
      for (index, item) in items.enumerated() {
        let identity = identity(of: item, in: node)
        counts[identity, default: 0] += 1
        guard counts[identity] == 2 else { continue }
        findings.withPath(.index(index)) {
          $0.report(.duplicate, value: GoStringFormatting.goSyntax(identity))
        }
      }
    }
    return findings.errors
  }

  /// Returns, for each item, the item with the same keys in the old list. Returns nil unless the
  /// list is a map list.
  static func correspondingOldItems(of items: [JSONValue], in old: JSONValue?, _ node: SchemaNode)
    -> [JSONValue?]?
  {
    guard case .map = node.listKind, let old = old?.array else { return nil }
    let oldItems = Dictionary(old.map { (identity(of: $0, in: node), $0) }) { first, _ in first }
    return items.map { oldItems[identity(of: $0, in: node)] }
  }

  private static func identity(of item: JSONValue, in node: SchemaNode) -> JSONValue {
    guard case .map(let keys) = node.listKind, let object = item.object else { return item }
    var identity = JSONObject()
    for key in keys { identity[key] = object[key] }
    return .object(identity)
  }
}
