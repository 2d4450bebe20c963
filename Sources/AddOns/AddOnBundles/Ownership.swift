public import JSON

/// Ownership checks: an add-on changes and removes only the objects that have its label.
extension JSONValue {
  func labelled(for addOn: String) -> JSONValue {
    JSONMergePatch.apply(["metadata": ["labels": [AddOn.label: .string(addOn)]]], to: self)
  }

  public func belongs(to addOn: String) -> Bool {
    self["metadata"]?["labels"]?[AddOn.label]?.string == addOn
  }

  /// Whether this object prevents the removal of its namespace. Objects that the cluster creates
  /// automatically do not, nor do objects that have an owner.
  public func blocksNamespaceRemoval(asKind kind: String) -> Bool {
    let name = self["metadata"]?["name"]?.string
    switch (kind, name) {
    case ("Event", _), ("Endpoints", _), ("Lease", _): return false
    case ("ServiceAccount", "default"), ("ConfigMap", "kube-root-ca.crt"): return false
    default: return self["metadata"]?["ownerReferences"]?[0] == nil
    }
  }
}
