import Base
public import JSON
import Objects

/// The manifest that a user last applied, which client-side apply keeps with the object. kubectl
/// compares it byte for byte: both tools must write the same text.
public enum LastApplied {
  public static let annotation = "kubectl.kubernetes.io/last-applied-configuration"

  /// A manifest as kubectl writes it (kubectl util.GetModifiedConfiguration): without an earlier
  /// one, with `annotations` even where it has none, and with a line break at its end.
  static func text(of manifest: JSONObject) -> String {
    var stripped = manifest
    stripped.edit("metadata") { meta in
      meta.edit("annotations") { $0[annotation] = nil }
    }
    return JSONValue.object(stripped).goJSON + "\n"
  }

  /// The manifest with itself as the last applied one.
  public static func annotated(_ manifest: JSONObject) -> JSONObject {
    var annotated = manifest
    annotated.edit("metadata") { meta in
      meta.edit("annotations") { $0[annotation] = .string(text(of: manifest)) }
    }
    return annotated
  }

  /// Nil where nobody applied the object, or left no JSON.
  public static func manifest(of current: JSONObject) -> JSONObject? {
    guard let text = current["metadata"]?["annotations"]?[annotation]?.string else { return nil }
    return try? JSONValue(parsing: Bytes(text), options: JSONOptions(limitsCombiningMarks: true))
      .object
  }
}
