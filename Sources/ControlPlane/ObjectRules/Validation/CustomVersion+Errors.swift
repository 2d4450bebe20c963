public import JSON
public import Objects
public import ReconcilerKit
public import Schemas

extension CustomVersion {
  /// Returns what the schema and the scale subresource refuse of a changed object. A rule that is
  /// broken by what the update has left alone is only warned of.
  public func errors(
    in object: JSONObject, replacing old: JSONObject, statusOnly: Bool = false,
    _ notes: inout AdmissionNotes
  ) -> [FieldError] {
    let (errors, warnings) = version.schema.check(object, replacing: old, statusOnly: statusOnly)
    notes.warnings += warnings
    return errors + (version.scale?.errors(in: object) ?? [])
  }

  func errors(inNew object: JSONObject) -> [FieldError] {
    version.schema.check(object, replacing: nil).errors + (version.scale?.errors(in: object) ?? [])
  }
}
