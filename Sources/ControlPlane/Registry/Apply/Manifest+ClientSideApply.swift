import Base
public import JSON
import Objects
import Schemas

/// The requests of a client-side apply, as kubectl computes them.
extension Manifest {
  /// The object to create, with the last applied manifest in its annotation.
  public var newObject: JSONObject {
    var object = LastAppliedAnnotation.addingAnnotation(json)
    // A resourceVersion in the file does not apply to a new object.
    object.editMember("metadata") { $0["resourceVersion"] = nil }
    return object
  }

  /// Returns the patch for the current object in the manifest's version: a merge patch for a custom
  /// kind, and otherwise a strategic merge patch.
  public func makePatch(for current: JSONObject) -> JSONObject {
    let type = Schema.kubernetes.type(of: served)
    let written = LastAppliedAnnotation.addingAnnotation(json)
    // Nulls are preserved, because a null deletes the existing field.
    let desired =
      type.map { written.copyingNullFields(in: $0.roundTripped(written, dropsNullEntries: true)) }
      ?? written
    return ThreeWayMerge.makePatch(
      original: LastAppliedAnnotation.manifest(of: current), modified: desired, current: current,
      type: type)
  }

  /// Returns the warnings that kubectl would print.
  public func warnings(beforePatching current: JSONObject) -> [String] {
    let annotation = LastAppliedAnnotation.annotation
    guard current["metadata"]?["annotations"]?[annotation] == nil else { return [] }
    return [
      "resource \(kind.plural)/\(name) is missing the \(annotation) "
        + "annotation which is required by keelson apply. keelson apply should only be used on "
        + "resources created declaratively by either kubectl create --save-config or keelson apply. "
        + "The missing annotation will be patched automatically."
    ]
  }
}

extension JSONObject {
  /// Returns `other` plus the fields that are null in this object and absent in `other`.
  fileprivate func copyingNullFields(in other: JSONObject) -> JSONObject {
    var result = other
    for member in members {
      switch (member.value, other[member.name]) {
      case (.null, nil): result[member.name] = .null
      case (let value, let otherValue?):
        result[member.name] = value.copyingNullFields(in: otherValue)
      case (_, nil): continue
      }
    }
    return result
  }
}

extension JSONValue {
  fileprivate func copyingNullFields(in other: JSONValue) -> JSONValue {
    switch (self, other) {
    case (.object(let object), .object(let otherValue)):
      .object(object.copyingNullFields(in: otherValue))
    case (.array(let elements), .array(let otherValue)):
      .array(zip(elements, otherValue).map { $0.copyingNullFields(in: $1) })
    default: other
    }
  }
}
