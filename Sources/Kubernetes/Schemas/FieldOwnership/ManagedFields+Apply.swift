public import Base
public import JSON
public import Objects

/// Server-side apply (https://kubernetes.io/docs/reference/using-api/server-side-apply/).
extension ManagedFields {
  /// The manager that owns an object's untracked fields from before its first apply.
  static let beforeFirstApply = "before-first-apply"
  /// The maximum size of the last-applied annotation. A larger value is replaced by an empty string
  /// (fieldmanager lastAppliedAnnotation).
  private static let lastAppliedBytesMax = 256 << 10

  /// Returns the live object with the configuration applied and `metadata.managedFields` updated.
  /// Write the result with the registry's `update`, or `create` if there is no live object, as the
  /// same manager, whose operation must be `apply`.
  ///
  /// The live object must have its defaults. Fields that the manager applied before are removed if
  /// the configuration omits them and no other manager owns them. Throws if the configuration does
  /// not match its type, or conflicts with another manager and `force` is not set.
  public static func apply(
    _ configuration: JSONObject, to live: JSONObject?, of kind: Kind, by manager: FieldManager,
    force: Bool = false, at now: WallTime
  ) throws(ApplyFailure) -> JSONObject {
    precondition(manager.operation == .apply, "the manager's operation is Apply")
    let operation = try ApplyOperation(configuration, live, kind, manager, now)
    do throws(ApplyFailure) { return try operation.mergedObject(force: force) } catch {
      guard case .conflicts(let conflicts) = error else { throw error }
      let rest = operation.conflictsAfterClientSideUpgrade(conflicts)
      guard rest.isEmpty else { throw .conflicts(rest) }
      return try operation.mergedObject(force: true)
    }
  }

  private struct ApplyOperation {
    let configuration: JSONObject
    /// The live object, without its managed fields.
    let live: JSONObject?
    let kind: Kind
    let manager: FieldManager
    let now: WallTime
    let managed: ManagedFields
    let mergeSchema: MergeSchema
    let walker: FieldWalker

    init(
      _ configuration: JSONObject, _ live: JSONObject?, _ kind: Kind, _ manager: FieldManager,
      _ now: WallTime
    ) throws(ApplyFailure) {
      self.configuration = configuration
      self.kind = kind
      self.manager = manager
      self.now = now
      walker = FieldWalker(mergeSchemas: .forKind(kind))
      mergeSchema = walker.mergeSchemas.mergeSchema(of: kind)
      try Self.validateConfiguration(configuration, kind, mergeSchema, walker)
      var stripped = live
      stripped?.editMember("metadata") { $0["managedFields"] = nil }
      self.live = stripped
      // Unreadable managed fields count as empty.
      var managed = (try? ManagedFields(live?["metadata"]?["managedFields"])) ?? ManagedFields()
      if managed.isEmpty, let stripped {
        let manager = FieldManager(
          name: ManagedFields.beforeFirstApply, operation: .update,
          apiVersion: manager.apiVersion, subresource: manager.subresource)
        managed.updateOwnership(by: manager, from: nil, to: stripped, of: kind, at: now)
      }
      self.managed = managed
    }

    private static func validateConfiguration(
      _ configuration: JSONObject, _ kind: Kind, _ shape: MergeSchema, _ walker: FieldWalker
    ) throws(ApplyFailure) {
      let apiVersion = configuration["apiVersion"]?.string ?? ""
      let name = configuration["kind"]?.string ?? ""
      let type = "\(apiVersion.contains(byte: "/") ? "" : "/")\(apiVersion), Kind=\(name)"
      guard apiVersion == kind.apiVersion, name == kind.name else {
        throw .badRequest("invalid object type: \(type)")
      }
      let meta = configuration["metadata"]
      if let managed = meta?["managedFields"], !managed.isNull {
        throw .badRequest("metadata.managedFields must be nil")
      }
      if let problem = ApplyConfigurationValidator.validationError(in: configuration, shape, walker)
      {
        let name = "\(meta?["namespace"]?.string ?? "")/\(meta?["name"]?.string ?? "")"
        let text = "failed to create typed patch object (\(name); \(type)): \(problem)"
        // Use 400 for custom kinds. The 500 of Kubernetes makes clients retry an invalid request.
        throw kind.isCustom ? .badRequest(text) : .typeMismatch(text)
      }
    }

    func mergedObject(force: Bool) throws(ApplyFailure) -> JSONObject {
      var managed = managed
      let entryIndex = managed.entryIndex(of: manager) ?? managed.entries.count
      let before =
        entryIndex < managed.entries.count ? managed.entries[entryIndex].fields : FieldSet()
      let applied = ownableFields(walker.fields(of: configuration, mergeSchema))
      let ownedFields = applied.subtracting(ManagedFields.unowned)
      let entry = Entry(manager: manager, time: now.rfc3339, fields: ownedFields)
      if entryIndex < managed.entries.count {
        managed.entries[entryIndex] = entry
      } else {
        managed.entries.append(entry)
      }
      guard let live else { return normalizedResult(configuration, managed, replacing: nil) }
      let merged = walker.merged(configuration, into: live, mergeSchema)
      // Always retain `metadata.name`. It has no manager, but it keeps `metadata` from being
      // removed together with its last managed field.
      let name = FieldSet(path: [.field("metadata"), .field("name")])
      let retained = FieldSet(union: managed.entries.map(\.fields) + [applied, name])
      let object = pruned(merged, of: before, keeping: retained)
      try managed.resolveConflicts(
        ManagedFields.comparison(from: live, to: object, of: kind, manager.subresource),
        of: manager, force: force)
      return normalizedResult(object, managed, replacing: live)
    }

    /// Returns the fields that the manager can own through its subresource.
    private func ownableFields(_ fields: FieldSet) -> FieldSet {
      manager.subresource == "status"
        ? fields.removing(SubresourceMetadata.fieldsUnownedByStatus(of: kind))
        : kind.hasStatus ? fields.removing(ManagedFields.statusPath) : fields
    }

    /// Removes the fields that the manager applied before, except those in `retained`. A list
    /// element or map entry is removed only if the manager owned the element itself.
    private func pruned(
      _ merged: JSONObject, of before: FieldSet, keeping retained: FieldSet
    ) -> JSONObject {
      guard !before.isEmpty else { return merged }
      let previouslyApplied = walker.includingParentFields(before, mergeSchema)
      let claimed = walker.includingParentFields(retained, mergeSchema)
      func remainingFields(_ object: JSONObject) -> FieldSet {
        walker.includingParentFields(walker.fields(of: object, mergeSchema), mergeSchema)
      }
      let all = remainingFields(merged)
      let without = walker.removing(previouslyApplied, from: merged, mergeSchema)
      let unclaimed = all.subtracting(remainingFields(without).union(claimed))
      let withClaimed = walker.removing(unclaimed, from: merged, mergeSchema)
      let removed = all.subtracting(remainingFields(withClaimed)).intersection(previouslyApplied)
      return walker.removing(removed, from: merged, mergeSchema)
    }

    private func normalizedResult(
      _ object: JSONObject, _ managed: ManagedFields, replacing live: JSONObject?
    ) -> JSONObject {
      var object = object
      // Kubernetes decodes the result into its Go type; for a custom kind, only the metadata.
      if kind.isCustom {
        object.editMember("metadata") {
          $0 = EmptyFieldRemover.removingEmptyFields(from: $0, type: "meta.v1.ObjectMeta")
        }
      } else if let type = Schema.kubernetes.type(of: kind) {
        object = type.roundTripped(object)
      }
      if manager.name == "kubectl",
        live?["metadata"]?["annotations"]?[LastAppliedAnnotation.annotation] != nil
      {
        object.editMember("metadata") { meta in
          meta.editMember("annotations") {
            $0[LastAppliedAnnotation.annotation] = .string(lastAppliedText)
          }
        }
      }
      var managed = managed
      managed.entries.removeAll(where: \.isEmpty)
      object.editMember("metadata") { $0["managedFields"] = managed.json }
      return object
    }

    /// The configuration as client-side `kubectl apply` records it, so that the user can switch
    /// back to client-side apply.
    private var lastAppliedText: String {
      var configuration = configuration
      configuration.editMember("metadata") { meta in
        meta["managedFields"] = nil
        guard meta["annotations"]?.object != nil else { return }
        meta.editMember("annotations") { $0[LastAppliedAnnotation.annotation] = nil }
      }
      let text = JSONValue.object(configuration).goJSON + "\n"
      return text.utf8.count > ManagedFields.lastAppliedBytesMax ? "" : text
    }

    // MARK: - Migration from client-side apply

    /// Returns the conflicts, except those on fields that still have their value from the
    /// last-applied annotation, so that `kubectl apply --server-side` takes over from
    /// `kubectl apply` (fieldmanager lastAppliedManager).
    func conflictsAfterClientSideUpgrade(_ conflicts: [ApplyFailure.Conflict]) -> [ApplyFailure
      .Conflict]
    {
      guard manager.name == "kubectl", let live,
        let lastApplied = LastAppliedAnnotation.manifest(of: live),
        lastApplied["apiVersion"]?.string == kind.apiVersion
      else { return conflicts }
      let comparison = FieldComparison(from: lastApplied, to: live, mergeSchema, walker)
      let ownedFields = walker.fields(of: lastApplied, mergeSchema).subtracting(comparison.changed)
        .subtracting(comparison.removed)
      return conflicts.filter { !ownedFields.contains($0.path) }
    }

  }

  /// Removes the changed and removed fields from other managers. Throws if another manager owns a
  /// changed field and `force` is not set.
  private mutating func resolveConflicts(
    _ comparison: FieldComparison, of manager: FieldManager, force: Bool
  ) throws(ApplyFailure) {
    var conflicts: [ApplyFailure.Conflict] = []
    let others = entries.indices.filter { !entries[$0].manager.sharesEntry(with: manager) }
      .sorted { entries[$0].manager.isBefore(entries[$1].manager) }
    for entryIndex in others {
      let contested = entries[entryIndex].fields.intersection(comparison.changed)
      conflicts += contested.paths.map {
        ApplyFailure.Conflict(manager: entries[entryIndex].manager, path: $0)
      }
      entries[entryIndex].fields = entries[entryIndex].fields.subtracting(contested)
        .subtracting(comparison.removed)
    }
    if !force && !conflicts.isEmpty { throw .conflicts(conflicts) }
  }
}
