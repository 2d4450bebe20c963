public import Base
public import JSON
import KubeClientCore

/// A Kubernetes object as Docker's commands show it: a node, service, task, secret or config.
public protocol SwarmResource: Sendable {
  var object: JSONValue { get }
  var name: String { get }
  var labels: [String: String] { get }

  static var columns: DockerTable.Columns { get }
  /// The keys that `--filter` accepts in addition to `id`, `name` and `label`. Each returns the
  /// value to compare.
  static var filters: [String: (Self) -> String] { get }
  func tableRow(now: WallTime) -> [String: String]
}

extension SwarmResource {
  /// The first 25 characters of the object's UID, which is the length of Docker's IDs.
  public var id: String { String(object.uid.filter { $0 != "-" }.prefix(25)) }

  var createdAt: JSONValue { object[at: "metadata.creationTimestamp"] }

  var updatedAt: JSONValue {
    let writes = object[at: "metadata.managedFields"].elements.map { $0[at: "time"].plainText }
    return writes.max().map(JSONValue.string) ?? createdAt
  }

  /// Returns the output of `inspect`: the fields that all resources have, followed by `fields`.
  func inspectOutput(with fields: JSONValue) -> JSONValue {
    let head: JSONValue = [
      "ID": .string(id),
      "Version": ["Index": .integer(object[at: "metadata.resourceVersion"].integer)],
      "CreatedAt": createdAt, "UpdatedAt": updatedAt,
    ]
    return head.merging(fields)
  }

  fileprivate func matchesFilter(_ key: String, _ value: String) -> Bool {
    switch key {
    case "id": return id.hasPrefix(value)
    case "name": return name.hasPrefix(value)
    case "label", "node.label":
      let (label, expected) = value.splitOnce(at: "=")
      return labels[label].map { expected == nil || $0 == expected } ?? false
    default: return Self.filters[key]?(self).lowercased() == value.lowercased()
    }
  }
}

extension Array where Element: SwarmResource {
  public func findByNameOrID(_ noun: String, _ reference: String) throws(SwarmError) -> Element {
    if let named = first(where: { $0.name == reference }) { return named }
    let found = filter { !reference.isEmpty && $0.id.hasPrefix(reference) }
    guard let only = found.first else { throw .notFound(noun: noun, name: reference) }
    guard found.count == 1 else { throw .ambiguous(noun: noun, prefix: reference) }
    return only
  }

  /// Applies `--filter KEY=VALUE`. A resource must match all `label` filters, and at least one
  /// filter for each other key.
  public func filtered(by filters: [String]) throws(SwarmError) -> [Element] {
    let keys = ["id", "name", "label", "node.label"] + Element.filters.keys.sorted()
    var expected: [String: [String]] = [:]
    for filter in filters {
      guard case (let key, let value?) = filter.splitOnce(at: "="), keys.contains(key) else {
        let form = "KEY=VALUE with one of the keys \(keys.joined(separator: ", "))"
        throw .invalid(what: "filter", value: filter, expected: form)
      }
      expected[key, default: []].append(value)
    }
    return filter { resource in
      expected.allSatisfy { key, values in
        let count = values.count { resource.matchesFilter(key, $0) }
        return key.hasSuffix("label") ? count == values.count : count > 0
      }
    }
  }
}
