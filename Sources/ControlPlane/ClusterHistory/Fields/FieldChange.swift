import Base
public import JSON
public import Objects

/// The change of one field between two versions of an object.
public struct FieldChange: Hashable, Sendable {
  /// For example, `spec.template.spec.containers[web].image`.
  public let path: String
  /// Nil if the field is absent.
  let old: JSONValue?
  let new: JSONValue?

  /// The fields that are not reported as changes, because they identify the object or duplicate its
  /// other fields.
  private static let omitted: Set = [
    "apiVersion", "kind", "metadata.creationTimestamp", "metadata.name", "metadata.namespace",
    "metadata.uid", #"metadata.annotations["kubectl.kubernetes.io/last-applied-configuration"]"#,
  ]

  /// Returns the changes to the desired state of a stored object.
  public static func desiredStateChanges(from old: JSONObject, to new: JSONObject) -> [FieldChange]
  {
    allChanges(
      from: HistoryContentFilter.desiredStateFields(old),
      to: HistoryContentFilter.desiredStateFields(new))
  }

  static func allChanges(from old: JSONObject?, to new: JSONObject?) -> [FieldChange] {
    var changes: [FieldChange] = []
    func compare(_ old: JSONValue?, _ new: JSONValue?, at path: String) {
      guard old != new, !omitted.contains(path) else { return }
      guard let fields = FieldsAcrossVersions([old, new], at: path) else {
        return changes.append(FieldChange(path: path, old: old, new: new))
      }
      for name in fields.names {
        compare(fields.versions[0][name], fields.versions[1][name], at: fields.path(of: name))
      }
    }
    compare(old.map(JSONValue.object), new.map(JSONValue.object), at: "")
    return changes
  }

  /// Returns the change as JSON. All values of a Secret except its type and labels are hidden,
  /// because tools also copy its data into annotations.
  public func json(of kind: Kind) -> JSONValue {
    let isHidden = kind == .secret && path != "type" && !path.hasPrefix(bytes: "metadata.labels")
    var json = JSONObject()
    json["path"] = .string(path)
    json["from"] = old.map { isHidden ? "(hidden)" : $0 }
    json["to"] = new.map { isHidden ? "(hidden)" : $0 }
    return .object(json)
  }
}
