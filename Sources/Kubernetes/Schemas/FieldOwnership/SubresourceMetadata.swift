public import JSON
public import Objects

/// The metadata that comes with a write through a subresource. Most kinds take it with their status
/// (pkg/registry, each strategy's PrepareForUpdate): operators set a finalizer, or an annotation,
/// together with what they report.
public enum SubresourceMetadata {
  /// What a writer may say of an object beside its spec and status.
  private static let fields = ["annotations", "finalizers", "labels", "ownerReferences"]

  /// Which of them a write of the status leaves as they are.
  public static func preservedByStatus(of kind: Kind) -> [String] {
    switch kind.directory {
    case "deployments": ["labels"]
    // Old kubelets break them.
    case "pods": ["ownerReferences"]
    case "apiservices", "flowschemas", "prioritylevelconfigurations", "resourceclaims",
      "servicecidrs",
      "validatingadmissionpolicies", "volumeattachments":
      fields
    default: kind.isCustom ? fields : []
    }
  }

  /// What nobody owns by a write of the status, because it does not change it (GetResetFields).
  static func unownedByStatus(of kind: Kind) -> FieldSet {
    let preserved = preservedByStatus(of: kind)
    let metadata: [[PathElement]] =
      preserved == fields
      ? [[.field("metadata")]] : preserved.map { [.field("metadata"), .field($0)] }
    return metadata.reduce(FieldSet(path: [.field("spec")])) { $0.union(FieldSet(path: $1)) }
  }

  public static func copy(
    from source: JSONObject, into object: inout JSONObject, keeping preserved: [String] = []
  ) {
    let meta = source["metadata"]
    object.edit("metadata") { metadata in
      for field in fields where !preserved.contains(field) { metadata[field] = meta?[field] }
    }
  }
}
