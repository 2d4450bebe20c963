import JSON
import Objects

/// A StorageClass, as the reconcilers of storage and the scheduler read it.
struct StorageClass {
  let object: StoredObject

  /// Returns the class that a claim or a volume names. The old annotation still comes first.
  static func name(in object: StoredObject) -> String? {
    object.meta.annotations["volume.beta.kubernetes.io/storage-class"]
      ?? object.json["spec"]?["storageClassName"]?.string
  }

  var provisioner: String { object.json["provisioner"]?.string ?? "" }
  /// False for a class whose volumes are all made by hand.
  var provisions: Bool { provisioner != "kubernetes.io/no-provisioner" }
  var waitsForConsumer: Bool { object.json["volumeBindingMode"] == "WaitForFirstConsumer" }

  /// Tells whether a new volume may be made for a pod on this node.
  func provisions(on node: ObjectMeta) -> Bool {
    let topologies = object.json["allowedTopologies"]?.array ?? []
    func holds(_ requirement: JSONValue) -> Bool {
      guard let label = node.labels[requirement["key"]?.string ?? ""] else { return false }
      return requirement["values"]?.array?.contains(.string(label)) == true
    }
    let isAllowed = topologies.contains {
      $0["matchLabelExpressions"]?.array?.allSatisfy(holds) == true
    }
    return provisions && (topologies.isEmpty || isAllowed)
  }
}
