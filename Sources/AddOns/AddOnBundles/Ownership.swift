public import JSON

/// An add-on changes and removes only the objects that carry its label.
extension JSONValue {
  func labelled(for addOn: String) -> JSONValue {
    JSONMergePatch.apply(["metadata": ["labels": [AddOn.label: .string(addOn)]]], to: self)
  }

  /// Tells whether the named add-on has made this object.
  public func belongs(to addOn: String) -> Bool {
    self["metadata"]?["labels"]?[AddOn.label]?.string == addOn
  }

  /// Tells whether this object is a reason to keep its namespace. Those that the cluster makes by
  /// itself are not, and for one that has an owner only the owner counts.
  public func blocksNamespaceRemoval(asKind kind: String) -> Bool {
    let name = self["metadata"]?["name"]?.string
    switch (kind, name) {
    case ("Event", _), ("Endpoints", _), ("Lease", _): return false
    case ("ServiceAccount", "default"), ("ConfigMap", "kube-root-ca.crt"): return false
    default: return self["metadata"]?["ownerReferences"]?[0] == nil
    }
  }
}
