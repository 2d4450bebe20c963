public import JSON
public import Objects

/// Handles the metadata in a write through a subresource. Most kinds accept it with their status
/// (pkg/registry, each strategy's PrepareForUpdate), because operators set a finalizer or an
/// annotation together with the status.
public enum SubresourceMetadata {
  /// The metadata fields that a writer may set.
  private static let fields = ["annotations", "finalizers", "labels", "ownerReferences"]

  /// Returns the metadata fields that a status write leaves unchanged.
  public static func fieldsPreservedByStatus(of kind: Kind) -> [String] {
    switch kind.directory {
    case "deployments": ["labels"]
    // Old kubelets corrupt owner references.
    case "pods": ["ownerReferences"]
    case "apiservices", "flowschemas", "prioritylevelconfigurations", "resourceclaims",
      "servicecidrs", "validatingadmissionpolicies", "volumeattachments":
      fields
    default: kind.isCustom ? fields : []
    }
  }

  /// Returns the fields that a status write cannot own, because it does not change them
  /// (GetResetFields).
  static func fieldsUnownedByStatus(of kind: Kind) -> FieldSet {
    let preserved = fieldsPreservedByStatus(of: kind)
    let isWhole = preserved == fields
    let children = isWhole ? [] : preserved.map { FieldSet.Node(.field($0), isMember: true) }
    return FieldSet([
      FieldSet.Node(.field("metadata"), isMember: isWhole, children: FieldSet(children)),
      FieldSet.Node(.field("spec"), isMember: true),
    ])
  }

  public static func copyMetadata(
    from source: JSONObject, into object: inout JSONObject, keeping preserved: [String] = []
  ) {
    let meta = source["metadata"]
    object.editMember("metadata") { metadata in
      for field in fields where !preserved.contains(field) { metadata[field] = meta?[field] }
    }
  }
}
