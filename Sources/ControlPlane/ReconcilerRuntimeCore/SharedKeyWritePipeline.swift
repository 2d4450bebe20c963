import Base
public import EtcdAPI
import JSON
import Objects
public import ReconcilerKit
import Registry

/// Lets one process have many transactions in flight that all update the same key, such as a quota.
///
/// If each compared the revision that it read, only one would succeed per round trip. Instead, a
/// transaction is rebased onto the value that its predecessor writes, and compares that value. If
/// the predecessor fails or another process writes in between, the compare fails and the caller
/// retries, so the store still checks every update against the key's current state.
public struct SharedKeyWritePipeline: Sendable {
  /// Identifies a transaction in `completeTransaction`.
  public struct TransactionHandle: Hashable, Sendable {
    fileprivate var positions: [PendingUpdatePosition] = []
    /// Whether the transaction updates a shared key, so that conflicts are to be expected.
    public fileprivate(set) var isShared = false

    public init() {}
  }

  fileprivate struct PendingUpdatePosition: Hashable, Sendable {
    let key: StoreKey
    let pendingUpdatesID: UInt64
    let roundTrip: Int
  }

  /// Consecutive updates of one key that the cache does not have yet.
  private struct PendingKeyUpdates: Sendable {
    let id: UInt64
    var json = JSONObject()
    var bytes = Bytes()
    var inFlight = 0
    var committedRevision: Int64 = 0
    var roundTrips = 0
  }

  /// The maximum number of round trips in one chain of consecutive updates. It is limited because
  /// other processes cannot update the key while a chain continues.
  private static let roundTripsMax = 16
  /// The maximum size of a rebased request. The values that rebasing adds to the compares must not
  /// push it over the store's size limit.
  private static let requestBytesMax = 1 << 20

  private var pendingUpdates: [StoreKey: PendingKeyUpdates] = [:]
  private var lastID: UInt64 = 0

  public init() {}

  /// Rebases the shared updates in a transaction's request. Send requests in the order of these
  /// calls, and call `completeTransaction` once for each.
  public mutating func rebaseSharedUpdates(
    _ request: inout TxnRequest, of transaction: ObjectTransaction, in view: ClusterView
  ) -> TransactionHandle {
    var ticket = TransactionHandle()
    guard !transaction.sharedUpdates.isEmpty else { return ticket }
    ticket.isShared = true
    pendingUpdates = pendingUpdates.filter { key, chain in
      chain.inFlight > 0 || view[key]?.modRevision ?? .max < chain.committedRevision
    }
    var rebased = request
    var extended: [(StoreKey, PendingKeyUpdates)] = []
    for update in transaction.sharedUpdates {
      guard let chain = rebase(update, in: &rebased, cached: view[update.key]) else {
        return ticket
      }
      extended.append((update.key, chain))
    }
    guard rebased.encodedLength <= Self.requestBytesMax else { return ticket }
    request = rebased
    for (key, chain) in extended {
      pendingUpdates[key] = chain
      ticket.positions.append(
        PendingUpdatePosition(key: key, pendingUpdatesID: chain.id, roundTrip: chain.roundTrips + 1)
      )
    }
    return ticket
  }

  /// Returns the key's chain with the update appended, or nil if it cannot be appended.
  private mutating func rebase(
    _ update: SharedKeyUpdate, in request: inout TxnRequest, cached: StoredObject?
  ) -> PendingKeyUpdates? {
    let key = update.key.bytes
    let write = request.success.firstIndex {
      if case .put(let put)? = $0.request { put.key == key } else { false }
    }
    guard let write, let compare = request.compare.firstIndex(where: { $0.key == key }),
      case .modRevision(let read)? = request.compare[compare].targetUnion
    else { return nil }
    var json: JSONObject? = update.new
    if let chain = pendingUpdates[update.key] {
      guard chain.roundTrips < Self.roundTripsMax else { return nil }
      json = update.rebased(onto: chain.json)
      request.compare[compare] = Compare(target: .value, key: key, targetUnion: .value(chain.bytes))
    } else if let cached, cached.modRevision > read {
      // The key changed while an API server was calling webhooks for the transaction.
      json = update.rebased(onto: cached.json)
      request.compare[compare].targetUnion = .modRevision(cached.modRevision)
    }
    guard let json else { return nil }
    lastID += 1
    var chain = pendingUpdates[update.key] ?? PendingKeyUpdates(id: lastID)
    (chain.json, chain.bytes) = (json, json.bytes)
    chain.inFlight += 1
    request.success[write] = RequestOp(request: .put(PutRequest(key: key, value: chain.bytes)))
    return chain
  }

  public mutating func completeTransaction(_ ticket: TransactionHandle, with result: StoreResult) {
    for position in ticket.positions {
      guard var chain = pendingUpdates[position.key], chain.id == position.pendingUpdatesID else {
        continue
      }
      guard case .txn(let response) = result, response.succeeded else {
        pendingUpdates[position.key] = nil
        continue
      }
      chain.inFlight -= 1
      chain.committedRevision = max(chain.committedRevision, response.header?.revision ?? 0)
      chain.roundTrips = max(chain.roundTrips, position.roundTrip)
      pendingUpdates[position.key] = chain
    }
  }
}
