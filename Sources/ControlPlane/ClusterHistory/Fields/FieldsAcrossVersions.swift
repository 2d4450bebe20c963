import Base
import JSON

/// Several versions of an object or a list, split into fields that can be compared by name.
///
/// List elements are identified by a key such as `name`. This needs no schema, so it also works for
/// a kind whose definition has changed or been deleted.
struct FieldsAcrossVersions {
  /// The fields of each version. An absent version has none.
  let versions: [JSONObject]
  private let isList: Bool
  private let parent: String

  private static let listKeys = ["mountPath", "name", "containerPort", "port"]
  /// A value with a longer path is not split. This bounds the recursion and the output.
  private static let pathBytesMax = 256

  /// Fails for values that are compared atomically.
  init?(_ values: [JSONValue?], at path: String) {
    guard path.utf8.count < Self.pathBytesMax else { return nil }
    parent = path
    let objects = values.compactMap { ($0 ?? [:]).object }
    isList = objects.count < values.count
    guard let split = isList ? Self.keyedByMergeKey(values) : objects, !split.allSatisfy(\.isEmpty)
    else { return nil }
    versions = split
  }

  /// The names in all versions, each once. Those of the first version come first.
  var names: [String] {
    JSONObject(versions.flatMap(\.members)).members.map(\.name)
  }

  func path(of name: String) -> String {
    if isList { return "\(parent)[\(name)]" }
    let isPlain = !name.isEmpty && !name.utf8.contains { $0 <= 0x20 || "./[\"".utf8.contains($0) }
    guard isPlain else { return "\(parent)[\(GoStringFormatting.quoted(name))]" }
    return parent.isEmpty ? name : "\(parent).\(name)"
  }

  func value(of fields: [JSONObject.Member]) -> JSONValue {
    isList ? .array(fields.map(\.value)) : .object(JSONObject(distinct: fields))
  }

  private static func keyedByMergeKey(_ values: [JSONValue?]) -> [JSONObject]? {
    for key in listKeys {
      let lists = values.compactMap { ($0 ?? []).array.flatMap { elements($0, by: key) } }
      guard lists.count == values.count else { continue }
      // Compare reordered lists as a whole, because no single element shows that change.
      let isReordered = zip(lists, lists.dropFirst()).contains { left, right in
        left.members.map(\.name).filter { right[$0] != nil }
          != right.members.map(\.name).filter { left[$0] != nil }
      }
      return isReordered ? nil : lists
    }
    return nil
  }

  private static func elements(_ list: [JSONValue], by key: String) -> JSONObject? {
    var named = JSONObject()
    for element in list {
      guard let name = element[key]?.string ?? element[key]?.int64?.description,
        named.append(.init(name: name, value: element))
      else { return nil }
    }
    return named
  }
}
