import Base
import JSON

/// An object's text that nobody has asked for yet, but for its ties. It is read at the first look,
/// and then held as any other: a list of ten thousand pods costs most where all are read at once.
final class UnreadText: Sendable {
  let ties: ObjectTies
  private let text: Bytes
  private let key: StoreKey
  private let keepsTree: Bool
  private let subtrees: Guarded<SharedSubtrees>
  private let known = Memo<ObjectContent>()

  /// Returns nil if the text must be parsed at once: it has no outline, is too long for the parser,
  /// or may have a different name than its key.
  init?(
    _ text: Bytes, at key: StoreKey, keepsTree: Bool, sharing subtrees: Guarded<SharedSubtrees>
  ) {
    guard case .object(let object) = key, text.count <= JSONOptions().bytesMax,
      let outline = JSONOutline(text),
      outline["metadata", "name"] == Bytes(JSONValue.string(object.name).text())
    else { return nil }
    ties = ObjectTies(outline, isPod: object.kind == .pod)
    self.text = text
    self.key = key
    self.keepsTree = keepsTree
    self.subtrees = subtrees
  }

  var content: ObjectContent {
    known.value { ObjectContent(read(), at: key, keepsTree: keepsTree) }
  }

  private func read() -> JSONObject {
    let value = subtrees.with { subtrees -> JSONValue? in
      try? JSONValue(parsing: text, sharing: &subtrees)
    }
    guard let object = value?.object else { preconditionFailure("the text has an outline") }
    return object
  }
}
