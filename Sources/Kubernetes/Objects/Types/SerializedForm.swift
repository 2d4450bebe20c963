import Base
public import JSON

extension JSONObject {
  /// Returns the object as Kubernetes serializes it: without the empty fields that it omits, and
  /// with those that it always writes. Semantically equal objects are equal in this form.
  public func inSerializedForm(of kind: Kind) -> JSONObject {
    var object = EmptyFieldRemover.removingEmptyFields(from: self, of: kind)
    AlwaysSerializedFields.kubernetes.addMissingFields(&object, of: kind)
    return object
  }

  /// Returns the object with the named members in serialized form. The others are unchanged.
  public func inSerializedForm(of kind: Kind, changed names: [String]) -> JSONObject {
    guard !kind.isCustom else { return self }
    let serialized = keepingMembers(names).inSerializedForm(of: kind)
    var object = self
    for name in names { object[name] = serialized[name] }
    return object
  }

  /// Returns whether both objects are equal in serialized form. Only members that differ literally
  /// are normalized.
  public func isEquivalent(to other: JSONObject, of kind: Kind) -> Bool {
    let names =
      members.filter { other[$0.name] != $0.value }.map(\.name)
      + other.members.map(\.name).filter { self[$0] == nil }
    return names.isEmpty
      || keepingMembers(names).inSerializedForm(of: kind)
        == other.keepingMembers(names).inSerializedForm(of: kind)
  }

  private func keepingMembers(_ names: [String]) -> JSONObject {
    JSONObject(
      distinct: members.filter { member in names.contains { $0.hasSameBytes(of: member.name) } })
  }
}

extension StoredObject {
  /// Returns whether replacing the object with `json` would change nothing.
  public func isEquivalent(to json: JSONObject) -> Bool {
    guard let kind = objectKey?.kind else { return self.json == json }
    return self.json.isEquivalent(to: json, of: kind)
  }
}
