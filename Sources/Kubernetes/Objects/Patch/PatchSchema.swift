import Base
public import JSON

/// The schema for one position in a patch. Without a schema, objects are merged and lists are
/// replaced, as in a JSON merge patch.
enum PatchSchema {
  case type(TypeSchema)
  case map(of: FieldType)
  case unknown

  struct MemberSchema {
    /// The schema of the member if it is an object, or of each element if it is a list.
    let patchSchema: PatchSchema
    var strategy = FieldSchema.PatchStrategy()
    var mergeKey: String?

    var mergesList: Bool { strategy.merges }
  }

  init(_ type: TypeSchema?) {
    self = if let type, type.jsonForm == .fields { .type(type) } else { .unknown }
  }

  private init(_ type: FieldType) {
    switch type {
    case .object(let name): self.init(Schema.kubernetes.type(name))
    case .map(let element): self = .map(of: element)
    case .list(let element): self.init(element)
    case .string, .bytes, .int32, .int64, .double, .boolean, .any: self = .unknown
    }
  }

  func memberSchema(_ name: String) -> MemberSchema {
    if case .map(let element) = self { return MemberSchema(patchSchema: PatchSchema(element)) }
    guard case .type(let type) = self, let field = type.field(name) else {
      return MemberSchema(patchSchema: .unknown)
    }
    return MemberSchema(
      patchSchema: PatchSchema(field.type), strategy: field.patch, mergeKey: field.mergeKey)
  }
}

/// The directives of a strategic merge patch, which are members that are not fields.
enum PatchDirective {
  static let patch = "$patch"
  static let retainKeys = "$retainKeys"
  static let deleteFromList = "$deleteFromPrimitiveList/"
  static let elementOrder = "$setElementOrder/"

  /// Returns the name of the list that a directive with this prefix refers to.
  static func listName(_ name: String, after prefix: String) -> String? {
    guard name.utf8.starts(with: prefix.utf8) else { return nil }
    return String(name.dropFirst(prefix.count))
  }
}

/// An error in applying a strategic merge patch. `description` has apimachinery's message.
public enum StrategicMergeError: Error, Equatable, Sendable {
  case unknownDirective(JSONValue, in: JSONObject)
  case noMergeKey(String, in: JSONObject)
  /// A list of objects must be merged, but the schema has no merge key for it.
  case listWithoutMergeKey(String)
  /// A list holds both objects and scalars, or lists.
  case mixedList(String)
  case retainKeysMalformed
  case elementOrderMalformed
  /// The elements of a patched list are not in the order of `$setElementOrder`.
  case elementOrderDiffers(String)
  case deletionsMalformed(String)
  /// The patch of this list names the same element many times.
  case repeatedMergeKey(String)
}

extension StrategicMergeError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .unknownDirective(let directive, let object):
      "unknown patch type: \(directive.goText) in map: \(JSONValue.object(object).goText)"
    case .noMergeKey(let key, let object):
      "map: \(JSONValue.object(object).goText) does not contain declared merge key: \(key)"
    case .listWithoutMergeKey(let list): "cannot merge lists without merge key for \(list)"
    case .mixedList(let list): "list element types are not identical in \(list)"
    case .repeatedMergeKey(let list): "the patch list \(list) repeats a merge key too many times"
    case .retainKeysMalformed: "invalid patch format of retainKeys"
    case .elementOrderMalformed: "invalid patch format of setElementOrder list"
    case .elementOrderDiffers(let list):
      "the order in the patch list \(list) does not match its $setElementOrder list"
    case .deletionsMalformed(let list): "invalid patch format of $deleteFromPrimitiveList/\(list)"
    }
  }
}

extension JSONValue {
  /// The value as Go's `%v` prints it: `map[a:1 b:[x y]]`.
  public var goText: String {
    switch self {
    case .null: "<nil>"
    case .bool(let flag): "\(flag)"
    case .number(let number): number.text
    case .string(let text): text
    case .array(let elements): "[\(elements.map(\.goText).joined(separator: " "))]"
    case .object(let object):
      "map["
        + object.members.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
        .map { "\($0.name):\($0.value.goText)" }.joined(separator: " ") + "]"
    }
  }
}
