public import Base
public import JSON
public import Objects

extension ManagedFields {
  /// Entries of updates beyond this many are merged into one (fieldmanager
  /// DefaultMaxUpdateManagers).
  static let updatesMax = 10
  /// The name of the field manager that the oldest Update entries are merged into.
  static let ancientChanges = "ancient-changes"

  /// The fields that no manager owns (fieldmanager stripMetaManager).
  static let unowned = [
    ["apiVersion"], ["kind"], ["metadata"], ["metadata", "name"], ["metadata", "namespace"],
    ["metadata", "creationTimestamp"], ["metadata", "selfLink"], ["metadata", "uid"],
    ["metadata", "clusterName"], ["metadata", "generation"], ["metadata", "managedFields"],
    ["metadata", "resourceVersion"],
  ].reduce(FieldSet()) { $0.union(FieldSet(path: $1.map(PathElement.field))) }

  static let managedFieldsPath = FieldSet(path: [.field("metadata"), .field("managedFields")])
  static let statusPath = FieldSet(path: [.field("status")])

  /// Records a create (`old` is nil) or an update in `metadata.managedFields` of the new object,
  /// which must already have its defaults.
  ///
  /// The writer owns the fields that it changes, and removed fields have no owner. In the request,
  /// `[{}]` clears the managed fields, a valid list replaces them, and anything else keeps the old
  /// ones. An update does not add managed fields to an object that has none. The status is recorded
  /// only through its own subresource.
  public static func recordWrite(
    _ manager: FieldManager, from old: JSONObject?, to new: inout JSONObject, of kind: Kind,
    at now: WallTime
  ) {
    var managed = initialFields(of: manager, from: old, to: new)
    let provided = new["metadata"]?["managedFields"]
    let isKept = provided == old?["metadata"]?["managedFields"]
    let isTracked = old == nil || !managed.isEmpty
    // If the list is the old one, it stays for now, so that unchanged metadata compares as equal.
    if !isKept || !isTracked || provided == nil {
      new.editMember("metadata") { $0["managedFields"] = nil }
    }
    guard isTracked else { return }
    let isChanged = managed.updateOwnership(by: manager, from: old, to: new, of: kind, at: now)
    // Unchanged managed fields keep their original JSON.
    let recorded = !isChanged && isKept ? provided : managed.json
    new.editMember("metadata") { metadata in
      // Removing the member first makes it the last one.
      metadata["managedFields"] = nil
      metadata["managedFields"] = recorded
    }
  }

  /// Returns the managed fields that a write starts from.
  private static func initialFields(
    of manager: FieldManager, from old: JSONObject?, to new: JSONObject
  ) -> ManagedFields {
    let live = old?["metadata"]?["managedFields"]
    let provided = new["metadata"]?["managedFields"]
    if manager.subresource.isEmpty, provided != live {
      if isResetRequest(provided) { return ManagedFields() }
      // A client that does not understand managed fields must not destroy them.
      if let managed = try? ManagedFields(provided), !managed.isEmpty { return managed }
    }
    return (try? ManagedFields(live, isStored: true)) ?? ManagedFields()
  }

  /// Updates ownership for a write, ignoring both objects' `managedFields`. `old` is nil for a
  /// create. Returns false if nothing changed.
  @discardableResult mutating func updateOwnership(
    by manager: FieldManager, from old: JSONObject?, to new: JSONObject, of kind: Kind,
    at now: WallTime
  ) -> Bool {
    let comparison = Self.comparison(from: old, to: new, of: kind, manager.subresource)
    guard !comparison.isEmpty else { return false }
    let acquired = comparison.changed.subtracting(Self.unowned)
    let writerIndex = acquired.isEmpty ? nil : entryIndex(of: manager)
    let affected = entries.isEmpty ? FieldSet() : comparison.changed.union(comparison.removed)
    let removal = FieldSetEdit(removing: affected)
    for index in entries.indices where index != writerIndex { entries[index].apply(removal) }
    if let writerIndex {
      entries[writerIndex].apply(FieldSetEdit(removing: affected, adding: acquired))
      entries[writerIndex].time = now.rfc3339
    } else if !acquired.isEmpty {
      entries.append(Entry(manager: manager, time: now.rfc3339, fields: acquired))
    }
    entries.removeAll(where: \.isEmpty)
    mergeOldestUpdates()
    return true
  }

  /// Compares two objects, ignoring the fields that a write through the subresource cannot change.
  static func comparison(
    from old: JSONObject?, to new: JSONObject, of kind: Kind, _ subresource: String
  ) -> FieldComparison {
    let all = old.map { old in
      let shapes = MergeSchemaTable.forKind(kind)
      return FieldComparison(
        from: old, to: new, shapes.mergeSchema(of: kind), FieldWalker(mergeSchemas: shapes))
    }
    let comparison = (all ?? FieldComparison(creating: new, of: kind))
      .removing(Self.managedFieldsPath)
    switch subresource {
    case "status": return comparison.removing(SubresourceMetadata.fieldsUnownedByStatus(of: kind))
    case "", "scale": return kind.hasStatus ? comparison.removing(Self.statusPath) : comparison
    default: return comparison
    }
  }

  /// Merges the oldest update entries beyond the limit into one entry for each API version
  /// (fieldmanager capManagersManager). A version's first entry is unchanged until there is another
  /// to merge it with.
  private mutating func mergeOldestUpdates() {
    guard entries.count > Self.updatesMax else { return }
    let updates = entries.filter { $0.manager.operation == .update }
    var surplus = updates.count - Self.updatesMax
    guard surplus > 0 else { return }
    let oldestFirst = updates.map { (entry: $0, seconds: $0.seconds) }.sorted { left, right in
      left.seconds != right.seconds
        ? left.seconds < right.seconds : left.entry.manager.isBefore(right.entry.manager)
    }
    var groups: [ByteComparedString: [Entry]] = [:]
    entries.removeAll { $0.manager.operation == .update }
    for (entry, _) in oldestFirst {
      let version = ByteComparedString(entry.manager.apiVersion)
      if surplus > 0 || entry.manager.name == Self.ancientChanges {
        if groups[version] != nil { surplus -= 1 }
        groups[version, default: []].append(entry)
      } else {
        entries.append(entry)
      }
    }
    entries += groups.sorted { $0.key < $1.key }.map { version, group in
      guard group.count > 1 else { return group[0] }
      return Entry(
        manager: FieldManager(
          name: Self.ancientChanges, operation: .update, apiVersion: version.string),
        time: group.last?.time, fields: FieldSet(union: group.map(\.fields)))
    }
  }
}
