import Base
import EtcdAPI

/// A request to erase an object's earlier versions. It stays in the store, so that a stopped API
/// server erases them when it starts.
struct PurgeRequest: Sendable {
  let key: Bytes
  let revision: Int64
  /// Text for messages that states who purged the history, and when.
  let message: String

  private static let prefix: Bytes = "/history/purges"

  /// Returns nil for any other key.
  init?(_ stored: KeyValue) {
    guard stored.key.hasPrefix(Self.prefix) else { return nil }
    key = Bytes(stored.key.dropFirst(Self.prefix.count).array)
    revision = stored.modRevision
    message = stored.value.text
  }

  static func request(for key: Bytes, by user: String, at time: WallTime) -> TxnRequest {
    let put = PutRequest(
      key: Bytes(joining: [prefix, key]),
      value: Bytes("\(user) purged its history at \(time.rfc3339)"))
    return TxnRequest(success: [RequestOp(request: .put(put))])
  }
}
