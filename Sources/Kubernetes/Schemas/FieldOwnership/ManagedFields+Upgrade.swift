public import JSON
import Objects

extension ManagedFields {
  /// Transfers the fields that client-side apply wrote to the server-side applier. Otherwise,
  /// fields removed from the manifest would stay forever (kubectl's csaupgrade). Returns the object
  /// unchanged if client-side apply was never used.
  public static func upgradedToServerSideApply(_ live: JSONObject, to manager: FieldManager)
    -> JSONObject
  {
    guard var managed = try? ManagedFields(live["metadata"]?["managedFields"]) else { return live }
    // Client-side `kubectl apply` writes the last-applied annotation together with the manifest's
    // fields, so the manager that owns the annotation also owns those fields.
    let annotationPath = FieldSet(
      path: [.field("metadata"), .field("annotations"), .field(LastAppliedAnnotation.annotation)])
    let owned = managed.entries.filter { entry in
      entry.manager.operation == .update && entry.manager.subresource.isEmpty
        && !entry.fields.intersection(annotationPath).isEmpty
    }
    guard !owned.isEmpty else { return live }
    managed.entries.removeAll { entry in
      owned.contains { $0.manager.sharesEntry(with: entry.manager) }
    }
    let fields = owned.reduce(FieldSet()) { $0.union($1.fields) }.subtracting(annotationPath)
    if let entryIndex = managed.entryIndex(of: manager) {
      managed.entries[entryIndex].fields = managed.entries[entryIndex].fields.union(fields)
    } else {
      managed.entries.append(Entry(manager: manager, time: owned[0].time, fields: fields))
    }
    var object = live
    object.editMember("metadata") { $0["managedFields"] = managed.json }
    return object
  }
}
