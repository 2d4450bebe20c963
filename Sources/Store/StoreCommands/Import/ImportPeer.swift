import Base
import EtcdAPI
import Protobuf
import StoreClient

/// One of the two stores of an import. Its failures say which one it is.
struct ImportPeer: Sendable {
  let name: String
  let client: StoreClient

  /// The first key, and as a range's end the end of all keys.
  static let edge = Bytes([0])

  init(_ name: String, _ client: StoreClient) {
    (self.name, self.client) = (name, client)
  }

  func ask<Response>(
    _ body: (StoreClient) async throws(StoreError) -> Response
  ) async throws(CommandFailure) -> Response {
    do {
      return try await body(client)
    } catch {
      throw failure(error)
    }
  }

  func failure(_ error: StoreError) -> CommandFailure {
    let failure = CommandFailure(error)
    let hint: String? =
      switch error {
      case .compacted, .status(.compacted), .status(.futureRevision), .status(.importOutOfOrder):
        StoreImport.startAnew
      case .timedOut(let cause?): "No member answered (\(cause)). Check its URLs and certificates."
      case .timedOut(nil): "Give it more time with --command-timeout, and run the import again."
      default: failure.hint
      }
    return CommandFailure(failure.code, "\(name): \(failure.message)", hint: hint)
  }

  /// Returns the newest revision, by a linearizable read.
  func revision() async throws(CommandFailure) -> Int64 {
    try await read(RangeRequest(key: Self.edge, countOnly: true)).header?.revision ?? 0
  }

  func read(_ request: RangeRequest) async throws(CommandFailure) -> RangeResponse {
    try await ask { (client) async throws(StoreError) in try await client.range(request) }
  }

  /// Reads all keys as they were at a revision, and gives `body` each page with its request.
  ///
  /// etcd counts all further keys for each page, so pages grow until they have some megabytes.
  func readPages(
    at revision: Int64, _ body: (RangeRequest, RangeResponse) async throws(CommandFailure) -> Void
  ) async throws(CommandFailure) {
    var request = RangeRequest(key: Self.edge, rangeEnd: Self.edge, limit: 100, revision: revision)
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
