public import JSON

extension JSONObject {
  /// As Kubernetes writes an object of the kind: without the empty fields that it leaves out, and
  /// with those that it always writes. Objects that mean the same are equal in this form.
  public func inSerializedForm(of kind: Kind) -> JSONObject {
    var object = EmptyFields.removed(from: self, of: kind)
    AlwaysSerializedFields.kubernetes.complete(&object, of: kind)
    return object
  }

  /// The object with these members in their written form; the others are in it already.
  public func inSerializedForm(of kind: Kind, changed names: Set<String>) -> JSONObject {
    let serialized = only(names).inSerializedForm(of: kind)
    var object = self
    for name in names { object[name] = serialized[name] }
    return object
  }

  /// Both are equal in their written form. Only members that differ as they stand are compared so.
  public func isEquivalent(to other: JSONObject, of kind: Kind) -> Bool {
    let names =
      members.filter { other[$0.name] != $0.value }.map(\.name)
      + other.members.map(\.name).filter { self[$0] == nil }
    return names.isEmpty
      || only(names).inSerializedForm(of: kind) == other.only(names).inSerializedForm(of: kind)
  }

  private func only(_ names: some Sequence<String>) -> JSONObject {
    JSONObject(distinct: members.filter { names.contains($0.name) })
  }
}

extension StoredObject {
  /// Writing `json` in the object's place would change nothing.
  public func isEquivalent(to json: JSONObject) -> Bool {
    guard let kind = objectKey?.kind else { return self.json == json }
    return self.json.isEquivalent(to: json, of: kind)
  }
}
