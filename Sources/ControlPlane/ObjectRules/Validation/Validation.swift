public import JSON
public import Objects
public import ReconcilerKit
import Schemas

/// Validates objects, with Kubernetes' field paths and messages. A valid object has no errors.
public enum Validation {
  /// `apiVersion` is the version that the client sent, or nil for the storage version.
  public static func errors(
    inNew object: JSONObject, of kind: Kind, _ rules: KindRules, sentAs apiVersion: String?
  ) -> [FieldError] {
    var validator = Validator()
    validator.apiVersion = apiVersion ?? kind.apiVersion
    let owners = object["metadata"]?["ownerReferences"]?.array ?? []
    validator.isCreatedFromTemplate = owners.contains { owner in
      let version = owner["apiVersion"]?.string
      return owner["controller"] == true
        && (version == "apps/v1" || version == "batch/v1"
          || owner["kind"]?.string == "ReplicationController")
    }
    validator.validateMetadata(of: object, kind: kind, rules)
    rules.content(&validator, object)
    rules.newContent(&validator, object)
    return validator.errors + (kind.custom?.errors(inNew: object) ?? [])
  }

  /// Validates the content of an object that is already stored. Rules that only restrict new
  /// objects or new values do not apply.
  public static func errors(inStored object: JSONObject, _ rules: KindRules) -> [FieldError] {
    var validator = Validator()
    (validator.old, validator.isCreatedFromTemplate) = (object, true)
    rules.content(&validator, object)
    return validator.errors
  }

  /// Validates an update. `old` must have defaults applied, so that a newly introduced default is
  /// not a change.
  public static func errors(
    in object: JSONObject, replacing old: JSONObject, of kind: Kind, _ rules: KindRules
  ) -> [FieldError] {
    var validator = Validator()
    validator.old = old
    validator.validateMetadata(of: object, kind: kind, rules)
    validator.validateMetadataUpdate(object, replacing: old)
    // Unchanged content was valid when it was written, so a metadata-only update skips it.
    if object.without("metadata") != old.without("metadata") {
      let known = validator.errors.count
      validator.acceptedTemplate = old["spec"]?["template"]
      rules.content(&validator, object)
      if validator.errors.count > known {
        // A rule may be newer than the object. Existing violations must not block unrelated
        // changes.
        var former = Validator()
        former.old = old
        rules.content(&former, old)
        validator.removeExistingErrors(former.errors, from: known)
      }
    }
    rules.update(&validator, object, old)
    return validator.errors
  }

  /// Validates an update through a subresource, which changes only that part and possibly the
  /// metadata.
  public static func errors(
    in object: JSONObject, replacing old: JSONObject, of kind: Kind, _ rules: KindRules,
    through subresource: WriteIntent.Subresource
  ) -> [FieldError] {
    var validator = Validator()
    validator.validateChangedMetadata(of: object, replacing: old, kind, rules)
    switch subresource {
    case .finalize: validator.validateNamespaceFinalizers(object)
    case .ephemeralContainers: validator.validateEphemeralContainers(object, replacing: old)
    case .resize: validator.validateResize(object, replacing: old)
    case .approval: return errors(inStatusOf: object, replacing: old, of: kind, rules)
    }
    return validator.errors
  }

  /// Validates a status update, which changes only the status and possibly the metadata.
  public static func errors(
    inStatusOf object: JSONObject, replacing old: JSONObject, of kind: Kind, _ rules: KindRules
  ) -> [FieldError] {
    var validator = Validator()
    validator.old = old
    validator.validateChangedMetadata(of: object, replacing: old, kind, rules)
    validator.withFieldPath("status") {
      rules.status(&$0, object["status"]?.object ?? JSONObject())
    }
    return validator.errors
  }
}

extension Validator {
  fileprivate mutating func validateChangedMetadata(
    of object: JSONObject, replacing old: JSONObject, _ kind: Kind, _ rules: KindRules
  ) {
    let (new, before) = (object["metadata"]?.object, old["metadata"]?.object)
    guard new?.without("managedFields") != before?.without("managedFields") else { return }
    validateMetadata(of: object, kind: kind, rules)
    validateMetadataUpdate(object, replacing: old)
  }
}
