import Base
import JSON

/// An object's JSON text, of which only `indexFields` has been read. The rest is parsed on first
/// access and then cached, because parsing a list of ten thousand pods at once is expensive.
final class LazyObjectText: Sendable {
  let indexFields: ObjectIndexFields
  private let text: Bytes
  private let key: StoreKey
  private let retainsTree: Bool
  private let subtrees: Guarded<SubtreeInterner>
  private let parsed = LazyValue<ParsedObjectContent>()

  /// Returns nil if the text must be parsed immediately: `JSONMemberOffsets` does not support it,
  /// it exceeds the parser's size limit, or its `metadata.name` may not match its key.
  init?(
    _ text: Bytes, at key: StoreKey, retainsTree: Bool, sharing subtrees: Guarded<SubtreeInterner>
  ) {
    guard case .object(let object) = key, text.count <= JSONOptions().bytesMax,
      let outline = JSONMemberOffsets(text),
      outline["metadata", "name"] == Bytes(JSONValue.string(object.name).text())
    else { return nil }
    indexFields = ObjectIndexFields(outline, isPod: object.kind == .pod)
    self.text = text
    self.key = key
    self.retainsTree = retainsTree
    self.subtrees = subtrees
  }

  var content: ParsedObjectContent {
    parsed.value {
      ParsedObjectContent(ObjectTree(retaining: parse()), at: key, keepsTree: retainsTree)
    }
  }

  private func parse() -> JSONObject {
    let value = subtrees.withLock { subtrees -> JSONValue? in
      try? JSONValue(parsing: text, sharing: &subtrees)
    }
    guard let object = value?.object else { preconditionFailure("the text has an outline") }
    return object
  }
}
