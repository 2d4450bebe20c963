public import JSON
public import Objects
public import ReconcilerKit
public import Schemas

extension CustomKindVersion {
  /// Validates an updated object against the schema and the scale subresource. Violations in
  /// unchanged fields are only warnings.
  public func errors(
    in object: JSONObject, replacing old: JSONObject, statusOnly: Bool = false,
    _ notes: inout AdmissionWarningsAndAnnotations
  ) -> [FieldError] {
    let (errors, warnings) = version.schema.validate(object, replacing: old, statusOnly: statusOnly)
    notes.warnings += warnings
    return errors + (version.scale?.errors(in: object) ?? [])
  }

  func errors(inNew object: JSONObject) -> [FieldError] {
    version.schema.validate(object, replacing: nil).errors
      + (version.scale?.errors(in: object) ?? [])
  }
}
