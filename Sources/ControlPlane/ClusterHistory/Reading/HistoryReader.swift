import APIServerCore
import Base
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Registry
import Schemas

/// Reads the history for one request: the selected objects that the user may read.
final class HistoryReader {
  typealias Entry = HistoryIndex.VersionEntry

  let request: HistoryRequest
  let log: HistoryLog
  let purges: [Bytes: PurgeRequest]
  let now: WallTime
  /// The parameters `resource` and `namespace`; nil selects all.
  let kind: Kind?
  let namespace: String?
  /// The only selected object, if the request has a `name`.
  let named: ObjectKey?
  private var firstReadable: [ObjectKey: Int64] = [:]
  private var firstWithReadableValues: [ObjectKey: Int64] = [:]
  private var objectKeys: [Int32: ObjectKey?] = [:]
  private(set) var bytesRead = 0

  /// A response is built in memory, so a request that needs more is rejected.
  private static let responseBytesMax = 64 << 20

  init(_ request: HistoryRequest, of log: HistoryLog, purges: [Bytes: PurgeRequest], now: WallTime)
    throws
  {
    (self.request, self.log, self.purges, self.now) = (request, log, purges, now)
    let kind = try request["resource"].map { try Self.kind(named: $0, request, log.index) }
    let namespace = kind?.isNamespaced == false ? nil : request["namespace"]
    (self.kind, self.namespace) = (kind, namespace)
    named = try request["name"].map { name in
      guard let kind else { throw APIStatus.badRequest("a name requires a resource type") }
      return ObjectKey(kind, namespace: kind.isNamespaced ? namespace ?? "default" : "", name: name)
    }
    guard ![namespace, named?.name].contains(where: { $0?.contains(byte: "/") == true }) else {
      throw APIStatus.badRequest("a name or namespace must not contain a slash")
    }
    if let named {
      try request.requirePermission(Self.accessAttributes("get", named))
    } else if let kind, namespace != nil || !kind.isNamespaced || request.route == .objects {
      try request.requirePermission(AccessAttributes("list", kind, in: namespace))
    }
  }

  /// A kind whose CRD was deleted can be named as `PLURAL.GROUP`.
  private static func kind(named text: String, _ request: HistoryRequest, _ index: HistoryIndex)
    throws -> Kind
  {
    if let kind = request.view.types.table.resource(named: text)?.storedKind {
      guard HistoryContentFilter.unrecordedPlurals.contains(Bytes(kind.directory)) else {
        return kind
      }
      throw APIStatus.badRequest(
        "\(kind.plural) have no history, because users do not declare them")
    }
    if let (plural, group) = text.split(atFirst: "."),
      case let prefix = Bytes("/registry/\(group)/\(plural)/"),
      let sample = index.objects.first(where: { $0.key.hasPrefix(prefix) }),
      case .object(let key)? = StoreKey(sample.key)
    {
      return key.kind
    }
    throw APIStatus.badRequest(
      "the server doesn't have a resource type \(GoStringFormatting.quoted(text))")
  }

  var index: HistoryIndex { log.index }

  /// The gaps in the history of the selected objects.
  lazy var gaps: [HistoryGap] = {
    let isClusterScoped = kind?.isNamespaced == false && kind != .namespace
    let scope = named?.scope ?? (isClusterScoped ? "" : namespace)
    return scope.map(log.manifest.gaps(in:)) ?? log.manifest.gaps
  }()

  // MARK: - Selection and permissions

  /// Returns nil for a key that is not that of an object.
  func key(of entry: Entry) -> ObjectKey? {
    if let known = objectKeys[entry.object] { return known }
    let key: ObjectKey? =
      if case .object(let key)? = StoreKey(index.key(of: entry)) { key } else { nil }
    objectKeys[entry.object] = key
    return key
  }

  /// Selecting a namespace also selects its Namespace object.
  func isSelected(_ entry: Entry) -> Bool {
    guard let key = key(of: entry) else { return false }
    if let named { return key == named }
    return kind ?? key.kind == key.kind && namespace ?? key.scope == key.scope
  }

  func mayRead(_ entry: Entry) -> Bool {
    guard let key = key(of: entry) else { return false }
    let isByName = key == named || key.kind == .namespace
    let subject = isByName ? key : ObjectKey(key.kind, namespace: key.namespace, name: "")
    let first = firstReadable[subject] ?? firstRevision(for: isByName ? "get" : "list", subject)
    firstReadable[subject] = first
    // A removal that was detected by a list may be recorded long after the namespace was deleted,
    // so use the revision of the previous entry.
    let isMissing = entry.isObserved && entry.operation == .remove
    return ((isMissing ? index.previousVersion(entry) : nil) ?? entry).revision >= first
  }

  /// Whether the user may see, compare and restore the values of a version that `mayRead` allows.
  func mayReadValues(_ entry: Entry) -> Bool {
    guard let key = key(of: entry), key.kind == .secret,
      index.entry(of: index.key(of: entry))?.position != entry.position
    else { return true }
    return mayReadEarlierValues(of: key, from: entry.revision)
  }

  /// Whether the user may read the values that an object has had since a revision.
  func mayReadEarlierValues(of key: ObjectKey, from revision: Int64) -> Bool {
    guard key.kind == .secret else { return true }
    let first = firstWithReadableValues[key] ?? firstRevision(for: EarlierSecretAccess.verb, key)
    firstWithReadableValues[key] = first
    return revision >= first
  }

  func earlierValuesForbidden(of key: ObjectKey) -> APIStatus {
    request.forbidden(
      Self.accessAttributes(EarlierSecretAccess.verb, key), EarlierSecretAccess.requirement)
  }

  /// Returns the first revision from which the user has a permission on the object's history. A
  /// RoleBinding gives no access to an earlier namespace with the same name.
  private func firstRevision(for verb: String, _ key: ObjectKey) -> Int64 {
    if request.allows(AccessAttributes(verb, key.kind, in: nil, name: key.name)) { return 0 }
    guard request.allows(Self.accessAttributes(verb, key)) else { return .max }
    guard let namespace = request.view[ObjectKey(.namespace, name: key.scope)] else { return .max }
    // A restored backup can bring a namespace back after its name was used for another one.
    let versions = index.versions(from: index.entry(of: namespace.keyBytes))
    let wasReused = versions.contains {
      $0.operation == .create && $0.revision > namespace.createRevision
    }
    return wasReused
      ? versions.first { $0.isObserved && !isStatusUpdate($0) }?.revision ?? .max
      : namespace.createRevision
  }

  private static func accessAttributes(_ verb: String, _ key: ObjectKey) -> AccessAttributes {
    AccessAttributes(verb, key.kind, in: key.scope, name: key.name)
  }

  /// Purging requires its own RBAC verb, because it hides what a user did.
  func keyToPurge() throws -> Bytes {
    let (key, last) = try requireRequestedObject()
    try request.requirePermission(AccessAttributes("purge", key.kind, in: nil, name: key.name))
    return index.key(of: last)
  }

  func requireRequestedObject() throws -> (key: ObjectKey, last: Entry) {
    guard let named else { throw APIStatus.badRequest("specify an object as KIND/NAME") }
    if let last = entry(of: named, at: request.revision) { return (named, last) }
    let reason =
      request.view[named] == nil
      ? "" : ", because a controller manages it; see the history of its owner"
    throw APIStatus(404, "NotFound", "\(displayName(of: named)) has no history\(reason)")
  }

  // MARK: - Versions

  func entry(of key: ObjectKey, at revision: Int64) -> Entry? {
    index.entry(of: StoreKey.object(key).bytes, at: revision).flatMap { mayRead($0) ? $0 : nil }
  }

  /// Returns the version that a change replaced, if the history has it.
  func versionReplaced(by entry: Entry) -> Entry? {
    guard entry.operation != .create, let previous = index.previousVersion(entry) else {
      return nil
    }
    return previous.operation != .remove && mayRead(previous) ? previous : nil
  }

  /// Whether an entry represents a change. An entry that was recorded from a list counts only if it
  /// is at the end of a gap that has not been filled.
  func isChange(_ entry: Entry) -> Bool {
    !entry.isObserved
      || !isStatusUpdate(entry) && gaps.contains { $0.through == entry.revision && $0.after > 0 }
  }

  func isStatusUpdate(_ entry: Entry) -> Bool {
    entry.isObserved && index.origin(of: entry) == HistoryRecord.statusOrigin
  }

  /// Returns the object as it was stored; empty for a removal.
  func storedObject(_ entry: Entry) throws -> JSONObject {
    bytesRead += Int(entry.location.length)
    guard bytesRead <= Self.responseBytesMax || named != nil else {
      throw APIStatus.badRequest(
        "the request covers more than \(Self.responseBytesMax >> 20) MiB of objects; "
          + "select a namespace, a resource type or a shorter time")
    }
    return HistoryContentFilter.object(in: try log.readValue(entry))
  }

  func desiredStateFields(_ entry: Entry) throws -> JSONObject {
    HistoryContentFilter.desiredStateFields(try storedObject(entry))
  }

  // MARK: - Output

  /// Returns a name as kubectl accepts it, such as `deployment.apps/web`.
  func kubectlName(to key: ObjectKey) -> String {
    let kind = key.kind.isCustom ? request.view.types[key.kind]?.storageKind : key.kind
    return "\(kind?.printedName ?? key.kind.qualifiedPlural)/\(key.name)"
  }

  func displayName(of key: ObjectKey) -> String {
    kubectlName(to: key) + (key.namespace.isEmpty ? "" : " in the namespace \(key.namespace)")
  }

  func identityJSON(of key: ObjectKey) -> JSONObject {
    var json = JSONObject()
    json["object"] = .string(kubectlName(to: key))
    json["resource"] = .string(key.kind.qualifiedPlural)
    json["namespace"] = .string(key.namespace)
    json["name"] = .string(key.name)
    return json
  }

  /// The user is empty if it is unknown.
  func addAttribution(_ json: inout JSONObject, to entry: Entry) {
    let origin = index.origin(of: entry)
    json["revision"] = .number(entry.revision)
    json["time"] = .string(entry.time.rfc3339Micro)
    json["user"] = .string(origin.user.text)
    json["client"] = .string(UndoClientName.displayName(origin.client))
    json["isController"] = .bool(origin.isController)
    json["storeUser"] = .string(origin.storeUser.text)
  }
}
