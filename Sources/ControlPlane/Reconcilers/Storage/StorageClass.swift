import JSON
import Objects

/// A StorageClass, with the fields that the storage reconcilers and the scheduler need.
struct StorageClass {
  let object: StoredObject

  /// The annotation with the class of a claim or volume. It takes precedence over
  /// `spec.storageClassName`.
  static let betaAnnotation = "volume.beta.kubernetes.io/storage-class"

  var fields: StorageV1.StorageClass { StorageV1.StorageClass(object) }
  var provisioner: String { fields.provisioner }
  /// Whether the class has a provisioner. False if all its volumes are created manually.
  var provisions: Bool { provisioner != "kubernetes.io/no-provisioner" }
  var waitsForConsumer: Bool { fields.volumeBindingMode == "WaitForFirstConsumer" }

  /// Returns whether a new volume may be created for a pod on this node.
  func canProvision(on node: ObjectMeta) -> Bool {
    let topologies = fields.allowedTopologies
    let isAllowed = topologies.map(\.matchLabelExpressions).contains { requirements in
      !requirements.isEmpty
        && requirements.allSatisfy { node.labels[$0.key].map($0.values.contains) == true }
    }
    return provisions && (topologies.isEmpty || isAllowed)
  }
}
