public import Base
import JSON
import Objects
public import ReconcilerKit

extension DelegatedAdmissionRequest {
  public enum AdmissionOutcome: Hashable, Sendable {
    /// The writer passes this transaction as `WriteStep.admittedTransaction`.
    case admitted(ObjectTransaction)
    /// An object that the `WriteStep` replaces has changed, so the writer must reconcile again.
    case outdated
    case rejected(WriteRejection)

    /// Parses an API server's response. An error response contains a meta/v1 Status.
    public init(code: Int, body: Bytes) {
      let unreadable = AdmissionOutcome.rejected(
        .failed("cannot parse the API server's admission response (status \(code))"))
      guard let json = try? JSONValue(parsing: body) else {
        self = unreadable
        return
      }
      if code != 200 {
        self =
          json["kind"] == "Status" ? .rejected(.denied(AdmissionDenial(status: json))) : unreadable
      } else if json["isOutdated"] == true {
        self = .outdated
      } else {
        self = Self.parseTransaction(json).map(AdmissionOutcome.admitted) ?? unreadable
      }
    }

    /// Returns the body of a successful response. `transaction` is nil if a replaced object has
    /// changed.
    public static func responseBody(of transaction: ObjectTransaction?) -> Bytes {
      var json = JSONObject()
      guard let transaction else {
        json["isOutdated"] = true
        return json.bytes
      }
      json["compares"] = .array(transaction.compares.map(Self.json(ofCompare:)))
      json["writes"] = .array(transaction.writes.map(Self.json(ofWrite:)))
      json["sharedUpdates"] = .array(
        transaction.sharedUpdates.map {
          ["key": .string($0.key.bytes.text), "old": .object($0.old), "new": .object($0.new)]
        })
      json["warnings"] = .strings(transaction.warnings)
      return json.bytes
    }

    private static func json(ofCompare compare: ObjectTransaction.Precondition) -> JSONValue {
      let key = JSONValue.string(compare.key.text)
      switch compare.revision {
      case .modified(let revision): return ["key": key, "modified": .number(revision)]
      case .created(let revision): return ["key": key, "created": .number(revision)]
      }
    }

    private static func json(ofWrite write: ObjectTransaction.Write) -> JSONValue {
      let key = JSONValue.string(write.key.bytes.text)
      switch write {
      case .put(_, let value): return ["key": key, "value": .string(value.text)]
      case .putEvent(_, let value): return ["key": key, "event": .string(value.text)]
      case .delete: return ["key": key, "delete": true]
      }
    }

    private static func parseTransaction(_ json: JSONValue) -> ObjectTransaction? {
      guard let compares = json["compares"]?.array, let writes = json["writes"]?.array else {
        return nil
      }
      var transaction = ObjectTransaction(
        compares: compares.compactMap(parsePrecondition), writes: writes.compactMap(parseWrite))
      transaction.warnings = (json["warnings"]?.array ?? []).compactMap(\.string)
      transaction.sharedUpdates = (json["sharedUpdates"]?.array ?? []).compactMap(parseSharedUpdate)
      let isComplete =
        transaction.compares.count == compares.count && transaction.writes.count == writes.count
      return isComplete ? transaction : nil
    }

    private static func parseSharedUpdate(_ json: JSONValue) -> SharedKeyUpdate? {
      guard let key = StoreKey(Bytes(json["key"]?.string ?? "")), let old = json["old"]?.object,
        let new = json["new"]?.object
      else { return nil }
      return SharedKeyUpdate(key: key, old: old, new: new)
    }

    private static func parsePrecondition(_ json: JSONValue) -> ObjectTransaction.Precondition? {
      guard let key = json["key"]?.string else { return nil }
      if let revision = json["created"]?.int64 {
        return .init(key: Bytes(key), revision: .created(revision))
      }
      return json["modified"]?.int64.map { .init(key: Bytes(key), modRevision: $0) }
    }

    private static func parseWrite(_ json: JSONValue) -> ObjectTransaction.Write? {
      guard let key = StoreKey(Bytes(json["key"]?.string ?? "")) else { return nil }
      if let value = json["value"]?.string { return .put(key: key, value: Bytes(value)) }
      if let value = json["event"]?.string { return .putEvent(key: key, value: Bytes(value)) }
      return json["delete"] == true ? .delete(key: key) : nil
    }
  }
}
