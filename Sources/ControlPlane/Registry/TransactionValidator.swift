import Base
import JSON
import ObjectRules
import Objects
public import ReconcilerKit

/// The final check of a transaction: every key and value that it stores must be readable again.
///
/// The limits for API objects are below those of the parser and the store. The margin is for
/// wrappers (a list, a table, a watch event, an admission review, a desired pod) and for later
/// additions (a status, a deletion timestamp). A stored object that already exceeds a limit can be
/// written as long as it does not exceed it further.
public enum TransactionValidator {
  static let depthMax = 240
  /// The maximum length of a new object's key. Its name must fit in a URL when percent-encoded.
  static let keyBytesMax = 2048
  /// The default of the store's `--max-request-bytes`.
  private static let requestBytesMax = 1536 << 10

  /// Throws if a write is unreadable or exceeds a limit. `changesSpec` is true for a create or an
  /// update, which must leave a larger margin than a status update or a binding.
  public static func validateWrites(
    _ transaction: ObjectTransaction, in view: ClusterView, changesSpec: Bool
  ) throws(WriteRejection) {
    for write in transaction.writes {
      switch write {
      case .put(let key, let value), .putEvent(let key, let value):
        try checkKey(key)
        let json = transaction.writtenObjects.first { $0.value == value }?.json
        if let json, JSONValue.object(json).isKnownToParse(depthMax: depthMax) { continue }
        try checkSyntax(of: value, at: key, in: view)
      case .delete: break
      }
    }
    for written in transaction.writtenObjects {
      let key = StoreKey.object(written.key)
      guard key.bytes.count <= keyBytesMax || view[key] != nil else {
        let error = FieldError(
          path: "metadata.name", type: .tooLong,
          detail:
            "the storage key, which includes the name, may not be more than \(keyBytesMax) bytes")
        throw .invalid(written.key.kind, name: written.key.name.truncated(), [error])
      }
      try checkStatusIntegerRange(of: written.json, at: written.key, in: view)
      guard written.json.metadata.deletionTimestamp == nil else { continue }
      for write in transaction.writes where write.key == key {
        switch write {
        case .put(_, let value), .putEvent(_, let value):
          try checkSize(of: value, at: written.key, in: view, changesSpec: changesSpec)
        case .delete: break
        }
      }
    }
  }

  private static func checkKey(_ key: StoreKey) throws(WriteRejection) {
    guard StoreKey(key.bytes) != key else { return }
    throw .badRequest(
      "invalid storage key \(key.bytes.text.truncated()): "
        + "names and namespaces must not be empty or contain '/'")
  }

  private static func checkSyntax(
    of value: Bytes, at key: StoreKey, in view: ClusterView
  ) throws(WriteRejection) {
    if case .record = key { return }
    // Text that `JSONMemberOffsets` accepts is valid and not deeply nested, and this check is much
    // cheaper than parsing.
    if value.isEmpty || JSONMemberOffsets(value) != nil { return }
    var options = JSONOptions()
    if case .object(let object) = key {
      // A ControllerRevision wraps the pod template of another object.
      options.depthMax = depthMax + (object.kind == .controllerRevision ? 4 : 0)
      if let old = view[key] {
        options.depthMax = max(options.depthMax, JSONSize(of: .object(old.json)).depth)
      }
    }
    do throws(JSONError) {
      _ = try JSONValue(parsing: value, options: options)
    } catch {
      guard case .tooDeep(let limit) = error.reason else {
        throw .badRequest("cannot store \(key.bytes.text): \(error)")
      }
      throw .badRequest(
        "cannot store \(key.bytes.text): the object, including metadata.managedFields, "
          + "may not be nested deeper than \(limit) levels")
    }
  }

  /// Rejects a status counter that exceeds 32 bits. Reconcilers add to counters that a client may
  /// have set to their maximum, and their status updates have no other type check.
  private static func checkStatusIntegerRange(
    of object: JSONObject, at key: ObjectKey, in view: ClusterView
  ) throws(WriteRejection) {
    guard !key.kind.isCustom, object["status"]?.hasIntegerBeyond32Bits == true else { return }
    do throws(WriteRejection) {
      try FieldTypeCheck.check(object, of: key.kind)
    } catch {
      // An invalid object that is already stored must remain deletable.
      if let old = view[key], (try? FieldTypeCheck.check(old.json, of: key.kind)) == nil { return }
      throw error
    }
  }

  private static func checkSize(
    of value: Bytes, at key: ObjectKey, in view: ClusterView, changesSpec: Bool
  ) throws(WriteRejection) {
    let reserved = changesSpec && key.kind != .controllerRevision ? 64 << 10 : 16 << 10
    let limit = requestBytesMax - reserved
    // The store itself rejects a larger value, unless its administrator has raised the limit.
    guard value.count > limit, value.count <= requestBytesMax,
      value.count > view[key]?.json.bytes.count ?? 0
    else { return }
    let message =
      "Request entity too large: \(key.kind.plural) \"\(key.name)\" has \(value.count) bytes "
      + "including defaults and metadata.managedFields; the limit is \(limit)"
    throw .denied(
      AdmissionDenial(status: [
        "code": 413, "reason": "RequestEntityTooLarge", "message": .string(message),
      ]))
  }
}

extension JSONValue {
  fileprivate var hasIntegerBeyond32Bits: Bool {
    switch self {
    case .null, .bool, .string: false
    case .number(let number): number.int64.flatMap { Int32(exactly: $0) } == nil
    case .array(let elements): elements.contains { $0.hasIntegerBeyond32Bits }
    case .object(let object): object.members.contains { $0.value.hasIntegerBeyond32Bits }
    }
  }
}

extension WriteIntent {
  var changesSpec: Bool {
    if case .create = self { return true }
    if case .update = self { return true }
    return false
  }
}
