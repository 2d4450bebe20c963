import Base
import EtcdAPI
import Protobuf
import StoreClient

/// A client of the source or target store of an import or mirror. Its errors name that store.
struct ImportStoreClient: Sendable {
  let name: String
  let client: StoreClient
  /// Returns a hint for an error, or nil to use the default hint.
  private let hint: @Sendable (StoreError) -> String?

  /// The smallest key. As a range end, it means the end of the key space.
  static let zeroKey = Bytes([0])

  init(
    _ name: String, _ client: StoreClient,
    hint: @escaping @Sendable (StoreError) -> String? = { _ in nil }
  ) {
    (self.name, self.client, self.hint) = (name, client, hint)
  }

  func call<Response>(
    _ body: (StoreClient) async throws(StoreError) -> Response
  ) async throws(CommandFailure) -> Response {
    do {
      return try await body(client)
    } catch {
      throw commandFailure(error)
    }
  }

  func commandFailure(_ error: StoreError) -> CommandFailure {
    let failure = CommandFailure(error)
    return CommandFailure(
      failure.code, "\(name): \(failure.message)", hint: hint(error) ?? failure.hint)
  }

  /// Returns the newest revision, by a linearizable read.
  func latestRevision(reading key: Bytes = zeroKey) async throws(CommandFailure) -> Int64 {
    try await read(RangeRequest(key: key, countOnly: true)).header?.revision ?? 0
  }

  func read(_ request: RangeRequest) async throws(CommandFailure) -> RangeResponse {
    try await call { (client) async throws(StoreError) in try await client.range(request) }
  }

  /// Reads the keys with a prefix at a revision, and passes each page and its request to `body`.
  ///
  /// etcd counts all remaining keys for each page, which makes small pages expensive. The page size
  /// is therefore increased up to several megabytes.
  func readPages(
    of prefix: Bytes = Bytes(), at revision: Int64,
    _ body: (RangeRequest, RangeResponse) async throws(CommandFailure) -> Void
  ) async throws(CommandFailure) {
    var request = RangeRequest(prefix: prefix)
    (request.limit, request.revision) = (100, revision)
    while true {
      let page = try await read(request)
      try await body(request, page)
      guard page.more, let last = page.kvs.last else { return }
      request.key = Bytes(last.key.array + [0])
      let fitting = Int64(page.kvs.count * Self.pageBytes / page.encodedLength)
      request.limit = max(10, min(fitting, 4 * request.limit, Self.pageKeysMax))
    }
  }

  private static let pageBytes = 8 << 20
  private static let pageKeysMax: Int64 = 20_000
}
