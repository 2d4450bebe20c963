import Base
import EtcdAPI

/// Checks that no acknowledged write is lost: at the end, no key is older than its last
/// acknowledged change.
enum AcknowledgedWriteChecker {
  /// Returns a message for each lost write. `end` is a final read of all keys.
  static func findViolations(_ operations: [ClientOperation], end: RangeResponse) -> [String] {
    var violations: [String] = []
    let revision = end.header?.revision ?? 0
    var newest: [Bytes: Int64] = [:]
    for operation in operations {
      guard case .answered(let response, _) = operation.outcome, response.createdRevision else {
        continue
      }
      if response.revision > revision {
        violations.append("the store ends at \(revision), without \(operation)")
      }
      for key in writtenKeys(operation.request, response) {
        newest[key] = max(newest[key] ?? 0, response.revision)
      }
    }
    for kv in end.kvs {
      guard let acknowledged = newest[kv.key], kv.modRevision < acknowledged else { continue }
      violations.append(
        "\(kv.key) is of revision \(kv.modRevision), but \(acknowledged) was acknowledged")
    }
    return violations.sorted()
  }

  /// Returns the keys that a completed request put.
  private static func writtenKeys(_ request: SimulatedRequest, _ response: SimulatedResponse)
    -> [Bytes]
  {
    switch (request, response) {
    case (.put(let put), _): [put.key]
    case (.transaction(let txn), .transaction(let txnResponse)):
      (txnResponse.succeeded ? txn.success : txn.failure).compactMap { operation in
        if case .put(let put) = operation.request { put.key } else { nil }
      }
    default: []
    }
  }
}
