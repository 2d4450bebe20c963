import APIServerCore
import Base
import JSON
import Objects

/// Earlier states, for `keelson get --at`, `keelson diff` and `keelson blame`.
extension HistoryReader {
  /// Returns the selected objects at a point, without their status.
  func objectsAtRevisionJSON() throws -> JSONValue {
    guard let kind else { throw APIStatus.badRequest("specify a resource type") }
    let revision = try recordedRevisionParameter("at") ?? request.revision
    var entries: [Entry] = []
    if let named {
      guard let entry = version(of: StoreKey.object(named).bytes, at: revision) else {
        _ = try requireRequestedObject()
        if let purge = purgeWarnings(after: revision).first {
          throw APIStatus(410, "Expired", purge)
        }
        throw APIStatus(
          404, "NotFound", "\(displayName(of: named)) did not exist at \(request["at"] ?? "now")")
      }
      entries = [entry]
    } else {
      let prefix = Bytes("/registry/\(kind.directory)/" + (namespace.map { $0 + "/" } ?? ""))
      entries = index.objects.lazy.map(\.key).filter { $0.hasPrefix(prefix) }.sorted()
        .compactMap { version(of: $0, at: revision) }
    }
    let items = try entries.map { entry -> JSONValue in
      if !mayReadValues(entry), let key = key(of: entry) { throw earlierValuesForbidden(of: key) }
      var json = key(of: entry).map(identityJSON) ?? JSONObject()
      addAttribution(&json, to: index.versions(from: entry).first { !isStatusUpdate($0) } ?? entry)
      json["content"] = .object(try desiredStateFields(entry))
      return .object(json)
    }
    var warnings = named == nil ? purgeWarnings(after: revision) : []
    if named == nil, [.pod, .endpoints, .endpointSlice].contains(kind) {
      warnings.append("\(kind.plural) that a controller manages are not recorded")
    }
    return ["revision": .number(revision), "items": .array(items), "warnings": .strings(warnings)]
  }

  /// Returns the differences between the states at two points.
  func diffJSON() throws -> JSONValue {
    guard let from = try recordedRevisionParameter("from") else {
      throw APIStatus.badRequest("specify from")
    }
    let to = try recordedRevisionParameter("to") ?? request.revision
    if named != nil { _ = try requireRequestedObject() }
    var changed: [Bytes: ObjectKey] = [:]
    for entry in index.entries(after: min(from, to), through: max(from, to)) where isSelected(entry)
    {
      changed[index.key(of: entry)] = key(of: entry)
    }
    var omitsValues = false
    let items = try changed.sorted { $0.key < $1.key }.compactMap { bytes, key -> JSONValue? in
      // Skip an object whose earlier state is unknown because it was purged.
      if purges[bytes].map(log.firstKnownRevision) ?? 0 > min(from, to) { return nil }
      let (old, new) = (version(of: bytes, at: from), version(of: bytes, at: to))
      var fields: [FieldChange] = []
      // Even without values, a comparison would confirm a guess that the user has written.
      if [old, new].compactMap(\.self).allSatisfy(mayReadValues) {
        fields = FieldChange.allChanges(
          from: try old.map(desiredStateFields), to: try new.map(desiredStateFields))
        guard !fields.isEmpty || (old == nil) != (new == nil) else { return nil }
      } else {
        guard named == nil else { throw earlierValuesForbidden(of: key) }
        omitsValues = true
      }
      var json = identityJSON(of: key)
      json["action"] = old == nil ? "created" : new == nil ? "deleted" : "updated"
      json["fields"] = .array(fields.map { $0.json(of: key.kind) })
      return .object(json)
    }
    let omissions =
      omitsValues ? ["Secrets are not compared: \(EarlierSecretAccess.requirement)"] : []
    return [
      "from": .number(from), "to": .number(to), "items": .array(items),
      "warnings": .strings(purgeWarnings(after: min(from, to)) + omissions),
    ]
  }

  /// Returns each field of the named object with the last change that set it.
  func lastChangePerField() throws -> JSONValue {
    let (key, last) = try requireRequestedObject()
    guard last.operation != .remove else {
      throw APIStatus(
        404, "NotFound", "\(displayName(of: key)) was deleted; see its history instead")
    }
    func leafFields(_ entry: Entry) throws -> [FieldChange] {
      FieldChange.allChanges(from: nil, to: try desiredStateFields(entry))
    }
    let fields = try leafFields(last)
    var (unresolved, authors, entry) = (Set(fields), [FieldChange: Entry](), last)
    while !unresolved.isEmpty, let previous = versionReplaced(by: entry) {
      for field in unresolved.subtracting(try leafFields(previous)) {
        authors[field] = entry
        unresolved.remove(field)
      }
      entry = previous
    }
    let items = fields.map { field -> JSONValue in
      var json = JSONObject()
      (json["path"], json["value"]) = (.string(field.path), field.json(of: key.kind)["to"])
      // Attribute a field to the oldest retained version only if that version created the object.
      // Otherwise an expired version may have set the field.
      if let author = authors[field] ?? (entry.operation == .create ? entry : nil) {
        addAttribution(&json, to: author)
      }
      return .object(json)
    }
    let missing = gaps(after: entry.revision - 1, through: request.revision).map(\.message)
    return ["items": .array(items), "warnings": .strings(missing + purgeWarnings(after: 0))]
  }

  private func version(of key: Bytes, at revision: Int64) -> Entry? {
    index.entry(of: key, at: revision).flatMap { $0.operation != .remove && mayRead($0) ? $0 : nil }
  }
}
