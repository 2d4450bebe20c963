public import JSON
public import Objects
public import ReconcilerKit

/// Rejects values of the wrong type before an object is processed, as Kubernetes' decoder does.
/// Unknown fields are ignored here. Missing fields and enum values are left to validation.
public enum FieldTypeCheck {
  public static func check(_ object: JSONObject, of kind: Kind) throws(WriteRejection) {
    // For a custom kind, check only the metadata. The rest is validated later against the kind's
    // schema.
    let object = kind.isCustom ? object["metadata"]?.object ?? JSONObject() : object
    let schema = Schema.kubernetes
    guard let type = kind.isCustom ? schema.type("meta.v1.ObjectMeta") : schema.type(of: kind)
    else {
      preconditionFailure("the schema has no \(kind.name)")
    }
    guard let problem = SchemaValidator.firstDecodingProblem(in: object, type: type) else { return }
    throw .badRequest(
      "\(kind.name) in version \"\(kind.version)\" cannot be handled as a \(kind.name): "
        + problem.kubernetesText)
  }

  /// Checks only the changed members of an update. The others were checked when they were written.
  public static func check(
    _ object: JSONObject, replacing old: JSONObject, of kind: Kind
  ) throws(WriteRejection) {
    var changed = JSONObject()
    for member in object.members where old[member.name] != member.value {
      changed[member.name] = member.value
    }
    if !changed.isEmpty { try check(changed, of: kind) }
  }
}
