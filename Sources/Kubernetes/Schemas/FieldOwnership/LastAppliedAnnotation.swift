import Base
public import JSON
import Objects

/// The last applied manifest, which client-side apply stores in an annotation. kubectl compares it
/// byte for byte, so both tools must write the same text.
public enum LastAppliedAnnotation {
  public static let annotation = "kubectl.kubernetes.io/last-applied-configuration"

  /// Returns a manifest as kubectl serializes it (kubectl util.GetModifiedConfiguration): without
  /// the previous annotation, with `annotations` even if it is empty, and with a trailing newline.
  static func annotationValue(of manifest: JSONObject) -> String {
    var stripped = manifest
    stripped.editMember("metadata") { meta in
      meta.editMember("annotations") { $0[annotation] = nil }
    }
    return JSONValue.object(stripped).goJSON + "\n"
  }

  public static func addingAnnotation(_ manifest: JSONObject) -> JSONObject {
    var annotated = manifest
    annotated.editMember("metadata") { meta in
      meta.editMember("annotations") { $0[annotation] = .string(annotationValue(of: manifest)) }
    }
    return annotated
  }

  /// Returns the last applied manifest, or nil if the annotation is missing or is not a JSON
  /// object.
  public static func manifest(of current: JSONObject) -> JSONObject? {
    guard let text = current["metadata"]?["annotations"]?[annotation]?.string else { return nil }
    return try? JSONValue(parsing: Bytes(text), options: JSONOptions(limitsCombiningMarks: true))
      .object
  }
}
