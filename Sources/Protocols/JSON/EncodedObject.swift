import Base

/// A JSON object that is held as its text, and parsed when a member is first read.
///
/// Most readers of an API object never look at most of it. Such parts are compared and written as
/// bytes, and a process holds each distinct one once; see `SharedSubtrees`.
final class EncodedObject: Sendable {
  let text: Bytes
  /// Whether the compact style writes the object exactly as `text`.
  let isCompact: Bool
  private let parsed: Guarded<JSONObject?>

  /// Returns nil unless the text is valid and compact, which can be checked without parsing it.
  init?(compact text: Bytes) {
    guard JSONOutline.isCompactObject(text) else { return nil }
    (self.text, isCompact, parsed) = (text, true, Guarded(nil))
  }

  init(_ text: Bytes, parsed object: JSONObject) {
    (self.text, isCompact, parsed) = (text, false, Guarded(object))
  }

  var object: JSONObject {
    parsed.with { parsed in
      if let parsed { return parsed }
      guard let object = try? JSONValue(parsing: text).object else {
        preconditionFailure("the parser accepts every text that has an outline")
      }
      parsed = object
      return object
    }
  }
}
