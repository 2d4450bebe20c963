import Base
import EtcdAPI
import Informers
import JSON
import Objects
import ReconcilerKit
import Registry

/// Decodes changes into the cache, and handles values that cannot be decoded.
extension ControlComponent {
  /// Kinds with many objects, of which reconcilers mostly read only the metadata.
  private static let kindsAsText: Set<Kind> = [
    .configMap, .customResourceDefinition, .event, .secret,
  ]

  /// Applies a change to the cache. Returns the readable object before and after it.
  mutating func updateView(
    _ change: Informer.Change, at key: StoreKey
  ) -> (old: StoredObject?, new: StoredObject?) {
    guard let value = change.value else { return (view.remove(key), nil) }
    configuration.crashContext?.setCurrentWork(
      reconciler: KeyQuarantine.informer, key: change.key, revision: value.modRevision)
    guard let new = decodeObject(value, at: key) else { return (view.remove(key), nil) }
    if case .object(let object) = key, StoredObjectCheck.applies(to: object.kind),
      let problem = StoredObjectCheck.problem(in: new.json, at: object, accepted: view[key]?.json)
    {
      _ = substituteForInvalidValue(for: value, at: key, because: problem)
      return (view.remove(key), nil)
    }
    return (view.put(new, at: now.wall), new)
  }

  private mutating func decodeObject(_ value: KeyValue, at key: StoreKey) -> StoredObject? {
    if quarantine.quarantinedRevision(of: .key(key), in: KeyQuarantine.informer)
      == value.modRevision
    {
      return substituteForInvalidValue(
        for: value, at: key, because: "the process crashed twice while decoding this key")
    }
    guard key.reportingNode != nil else {
      do throws(UndecodableObjectError) {
        guard PodStorageSharing.applies(to: key) else {
          return try StoredObject(
            decoding: value, at: key, asText: Self.kindsAsText, sharing: &subtrees)
        }
        let json = try StoredObject.decodeJSON(of: value, at: key, &subtrees)
        return cachedObject(value, at: key, json: json)
      } catch {
        return substituteForInvalidValue(for: value, at: key, because: error.explanation)
      }
    }
    do throws(NodeReportDecoder.Failure) {
      let report = try NodeReportDecoder.decode(value.value, at: key, sharing: &subtrees)
      return cachedObject(value, at: key, json: report)
    } catch {
      return substituteForInvalidValue(for: value, at: key, because: error.reason)
    }
  }

  /// Reports an invalid value, and returns the object that reconcilers see instead, if any.
  private mutating func substituteForInvalidValue(
    for value: KeyValue, at key: StoreKey, because cause: String
  ) -> StoredObject? {
    let reason = String(decoding: cause.utf8.prefix(300), as: UTF8.self)
    let fields = [["key", value.key.text], ["reason", reason]]
    if let node = key.reportingNode {
      // Replace the invalid report with one that has no status, so that API objects keep their last
      // valid status.
      var json = JSONObject()
      json["failure"] = .string("the node's status report is invalid: \(reason)")
      if view[key]?.json != json {
        log("ignoring an invalid status report from a node", fields)
        queueWarningEvent(
          about: ObjectKey(.node, name: node), "InvalidNodeReport",
          "Ignoring the invalid status report in store key \(value.key.text): \(reason)")
      }
      return StoredObject(value, at: key, json: json)
    }
    log("unreadable key in the store", fields)
    let empty = StoredObject(value, at: key, json: JSONObject())
    // Return an empty value for keys that reconcilers derive from API objects, so that they
    // overwrite it with the correct one.
    if case .desiredPod = key { return empty }
    if case .desiredIngress = key { return empty }
    if case .policy = key { return empty }
    view.unreadable[key] = empty
    if case .object(let object) = key { ignoredObjects.record(reason, of: object, by: nil) }
    if case .object(let object) = key, object.kind != .event {
      queueWarningEvent(
        about: object, "UnreadableObject",
        "Ignoring store key \(value.key.text): \(reason). Restore or delete the key.")
    }
    return nil
  }

  /// Rejects a planned write whose outcome depends on the content of an unreadable key.
  func checkKeysAreReadable(_ step: WriteStep, _ transaction: ObjectTransaction)
    throws(WriteRejection)
  {
    guard !view.unreadable.isEmpty, !transaction.writes.isEmpty else { return }
    var needed = transaction.compares.compactMap { compare -> StoredObject? in
      guard let object = StoreKey(compare.key).flatMap({ view.unreadable[$0] }) else { return nil }
      return compare.revision == .modified(object.modRevision) ? nil : object
    }
    for case .create(let kind, let json) in step.intents {
      let meta = ObjectMeta(of: json)
      needed += view.unreadableObjects().filter { object in
        if ObjectRegistry.ruleCollections.contains(object.key.collection) { return true }
        guard let key = object.objectKey, key.namespace == meta.namespace else { return false }
        if key.kind == .resourceQuota || key.kind == .limitRange { return true }
        // An unreadable pod whose name differs only in the generated suffix may be the pod that the
        // new one would replace.
        return kind == .pod && key.kind == .pod && meta.controller?.kind != "StatefulSet"
          && key.name.utf8.dropLast(5).elementsEqual(meta.name.utf8.dropLast(5))
      }
    }
    guard let object = needed.first else { return }
    throw .failed(
      "cannot make this change because the stored object \(object.key.bytes.text) is "
        + "unreadable; restore that object from a backup, or delete it")
  }
}

extension StoredObject {
  convenience init(_ value: KeyValue, at key: StoreKey, json: JSONObject) {
    self.init(
      key: key, json: json, createRevision: value.createRevision, modRevision: value.modRevision,
      lease: value.lease)
  }
}

extension UndecodableObjectError {
  /// The reason as it appears in logs, events and API errors.
  public var explanation: String {
    switch self {
    case .unknownKey: "the key is not one that the control plane uses"
    case .notJSON(let reason, let line, let column):
      "invalid JSON at \(JSONError(reason: reason, line: line, column: column))"
    case .notAnObject: "the value is not a JSON object"
    case .wrongIdentity: "metadata.name does not match the key, or metadata.uid is missing"
    }
  }
}
