import Base
import JSON

/// Reverts one change in an object that may have changed again since. Other fields are kept.
struct FieldChangeReverter {
  /// The paths at which a later value was overwritten.
  private(set) var overwritten: Set<String> = []

  /// Whether a later value was overwritten at this path or at one that contains it.
  func hasOverwritten(_ path: String) -> Bool {
    let bytes = path.utf8
    return overwritten.contains(path)
      || bytes.indices.prefix(512).contains {
        ".[".utf8.contains(bytes[$0])
          && overwritten.contains(String(decoding: bytes[..<$0], as: UTF8.self))
      }
  }

  mutating func revert(_ current: JSONObject, from after: JSONObject, to before: JSONObject)
    -> JSONObject
  {
    revert(.object(current), .object(after), .object(before), at: "")?.object ?? before
  }

  private mutating func revert(
    _ current: JSONValue?, _ after: JSONValue?, _ before: JSONValue?, at path: String
  ) -> JSONValue? {
    if after == before || current == before { return current }
    if current == after { return before }
    // A removed value or an added list element is reverted as a whole, because a part of it would
    // not be valid alone.
    let isDivisible = current != nil && (before != nil || !path.hasSuffix(bytes: "]"))
    guard isDivisible || after == nil,
      let fields = FieldsAcrossVersions([before, after, current], at: path)
    else {
      overwritten.insert(path)
      return before
    }
    let (old, new, live) = (fields.versions[0], fields.versions[1], fields.versions[2])
    let members = Self.mergedFieldOrder(of: live, restoring: old).compactMap { name in
      revert(live[name], new[name], old[name], at: fields.path(of: name))
        .map { JSONObject.Member(name: name, value: $0) }
    }
    return members.isEmpty && before == nil ? .none : .some(fields.value(of: members))
  }

  /// Returns the current field names, with each restored name inserted after the name that preceded
  /// it in `old`. The order of init containers and environment variables matters.
  private static func mergedFieldOrder(of live: JSONObject, restoring old: JSONObject) -> [String] {
    var followers: [ByteComparedString?: [String]] = [:]
    var predecessor: ByteComparedString?
    for name in old.members.map(\.name) {
      if live[name] == nil {
        followers[predecessor, default: []].append(name)
      } else {
        predecessor = ByteComparedString(name)
      }
    }
    return (followers[nil] ?? [])
      + live.members.flatMap { [$0.name] + (followers[ByteComparedString($0.name)] ?? []) }
  }
}
