import APIServerCore
import Base
import EtcdAPI
import JSON
import Objects

/// The list of changes, for `keelson history`.
extension HistoryReader {
  private static let pageBytesMax = 8 << 20

  /// Returns the newest changes, newest first. If there are more, `next` is the value of `until`
  /// for the next page.
  func changesJSON() throws -> JSONValue {
    let since = try revisionParameter("since") ?? 0
    let until = try revisionParameter("until") ?? request.revision
    let limit = min(max(try integerParameter("limit") ?? 100, 1), 10_000)
    let user = request["user"].map { Bytes($0) }
    let includesControllers = request["controllers"] != "false"
    var candidates = AnySequence(index.entries(after: since, through: until).reversed())
    if named != nil {
      candidates = AnySequence(index.versions(from: try requireRequestedObject().last))
    }
    var items: [JSONValue] = []
    var (oldest, next): (Int64, Int64?) = (until, nil)
    for entry in candidates where entry.revision <= until {
      guard entry.revision > since else { break }
      let origin = index.origin(of: entry)
      guard user ?? origin.user == origin.user, includesControllers || !origin.isController,
        isChange(entry), isSelected(entry), mayRead(entry), let key = key(of: entry)
      else { continue }
      if items.count >= limit || bytesRead > Self.pageBytesMax, entry.revision < oldest {
        next = oldest - 1
        break
      }
      oldest = entry.revision
      items.append(try changeJSON(entry, of: key))
    }
    return [
      "items": .array(items), "next": next.map(JSONValue.number) ?? .null,
      "gaps": .array(gaps(after: next ?? since, through: until).map(\.json)),
      "warnings": .strings(purgeWarnings(after: since)),
    ]
  }

  private func changeJSON(_ entry: Entry, of key: ObjectKey) throws -> JSONValue {
    var json = identityJSON(of: key)
    addAttribution(&json, to: entry)
    let previous = versionReplaced(by: entry)
    var (action, fields) = ("updated", [FieldChange]())
    switch (previous?.operation, entry.operation) {
    case (_, .create): action = "created"
    case (nil, .update): action = entry.isObserved ? "created" : "updated"
    case (.terminate, .remove): action = "removed"
    case (.terminate, .terminate), (.some, .update):
      let (old, new) = (try previous.map(storedObject) ?? JSONObject(), try storedObject(entry))
      fields = FieldChange.desiredStateChanges(from: old, to: new)
      if fields.isEmpty, HistoryContentFilter.isFinished(new, in: Bytes(key.kind.directory)) {
        action = "finished"
      }
    case (_, .terminate), (_, .remove): action = "deleted"
    }
    json["action"] = .string(action)
    json["fields"] = .array(fields.map { $0.json(of: key.kind) })
    return .object(json)
  }

  /// Names the selected objects whose versions after a revision are missing because of a purge.
  func purgeWarnings(after revision: Int64) -> [String] {
    purges.values.sorted { $0.revision < $1.revision }.compactMap { purge in
      guard purge.revision > revision,
        let retained = index.entry(of: purge.key, at: log.firstKnownRevision(of: purge)),
        isSelected(retained), mayRead(retained), let key = key(of: retained)
      else { return nil }
      return "\(displayName(of: key)): \(purge.message)"
    }
  }
}
