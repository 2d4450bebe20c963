public import JSON
public import Objects

/// Validates the metadata that a conversion webhook has returned.
public enum ConvertedMetadataValidator {
  /// `field` is `labels` or `annotations`.
  public static func errors(in field: String, of metadata: JSONObject) -> [FieldError] {
    var validator = Validator()
    validator.withFieldPath("metadata") { validator in
      for member in metadata[field]?.object?.members ?? [] where member.value.string == nil {
        validator.report(.invalid, field, value: member.value.text(), "must be a string")
      }
      if field == "labels" {
        validator.validateLabels(field, StringMap(value: metadata[field]))
      } else {
        validator.validateAnnotations(StringMap(value: metadata[field]))
      }
    }
    return validator.errors
  }
}
