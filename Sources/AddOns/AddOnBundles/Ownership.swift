public import JSON
import KubeClientCore

/// Ownership checks: an add-on changes and removes only the objects that have its label.
extension JSONValue {
  func withAddOnLabel(for addOn: String) -> JSONValue {
    merging(["metadata": ["labels": [AddOn.label: .string(addOn)]]])
  }

  public func belongs(to addOn: String) -> Bool { label(AddOn.label) == addOn }

  /// Whether this object prevents the removal of its namespace. Objects that the cluster creates
  /// automatically do not, nor do objects that have an owner.
  public func blocksNamespaceRemoval(asKind kind: String) -> Bool {
    switch (kind, name) {
    case ("Event", _), ("Endpoints", _), ("Lease", _): false
    case ("ServiceAccount", "default"), ("ConfigMap", "kube-root-ca.crt"): false
    default: self["metadata"]?["ownerReferences"]?[0] == nil
    }
  }
}
