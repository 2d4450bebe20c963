import Base
import EtcdAPI
import Informers

/// Stops a reconciler before it acts on desired keys that were probably lost by accident.
///
/// Both safeguards outlast the process, so that a service manager does not bypass them with a
/// restart: the pending deletions follow from the keys, and a suspension is a key of its own.
extension PrefixReconciler {
  struct SafeguardState {
    /// The highest revision that the store has reported.
    var highestRevision: Int64 = 0
    /// The ID of the store's cluster. A restore changes it.
    var clusterID: UInt64?
    /// Why the store is known to have lost changes, if it has.
    var rollback: Bytes?
    /// The create revision of the `binding` key, once this process has seen that key.
    var bindingRevision: Int64?
    /// The keys that this reconciler owns and that are no longer desired.
    var pendingDeletions: Set<Bytes> = []
  }

  // MARK: - A store that went backward

  /// Compares a response with `known`, the highest revision at the time of its request.
  mutating func checkRevision(of result: StoreResult, isAtLeast known: Int64) {
    let header: ResponseHeader? =
      switch result {
      case .range(let response): response.header
      case .txn(let response): response.header
      case .leaseGrant, .leaseKeepAlive, .leaseRevoke, .rejected, .unknown: nil
      }
    guard isRunning, safeguards.rollback == nil, let header else { return }
    safeguards.highestRevision = max(safeguards.highestRevision, header.revision)
    if header.revision < known { safeguards.rollback = "the store went back to an older revision" }
    if exchange(&safeguards.clusterID, with: header.clusterID) ?? header.clusterID
      != header.clusterID
    {
      safeguards.rollback = "the store was restored or replaced"
    }
    // The next campaign records the suspension.
    if let reason = safeguards.rollback { withdrawCandidacy(because: reason.text) }
  }

  /// The part of a campaign that creates or reads the `binding` key, or suspends the reconciler if
  /// the store is no longer the one that this process knew.
  var bindingRequest: TxnRequest {
    let keys = configuration.keys
    func put(_ key: Bytes, _ value: Bytes) -> [RequestOp] {
      [RequestOp(request: .put(PutRequest(key: key, value: value)))]
    }
    func isCreated(at revision: Int64) -> [Compare] {
      [Compare(target: .create, key: keys.binding, targetUnion: .createRevision(revision))]
    }
    var statusKeys = RangeRequest(prefix: keys.markers)
    statusKeys.countOnly = true
    let read = [RangeRequest(key: keys.binding), statusKeys].map { RequestOp(request: .range($0)) }
    if let reason = safeguards.rollback { return TxnRequest(success: put(keys.suspension, reason)) }
    guard let revision = safeguards.bindingRevision else {
      return TxnRequest(
        compare: isCreated(at: 0), success: put(keys.binding, keys.bindingValue), failure: read)
    }
    let reason: Bytes = "its state has disappeared, so the store was emptied or replaced"
    return TxnRequest(
      compare: isCreated(at: revision), success: read, failure: put(keys.suspension, reason))
  }

  // MARK: - Mass deletions

  /// Fewer deletions are ordinary changes, however few keys remain.
  private static let massDeletionKeysMin = 20

  /// Records whether a key awaits its deletion. Call it after the key has changed in any cache.
  mutating func trackDeletion(of key: Bytes) {
    let isOwned =
      cachedEntry(key, in: .markers) != nil
      || configuration.adoptsKeys && cachedEntry(key, in: .actual) != nil
    if isOwned, !configuration.keys.isBatch, desiredEntry(key) == nil {
      safeguards.pendingDeletions.insert(key)
    } else {
      safeguards.pendingDeletions.remove(key)
    }
  }

  mutating func stopIfMostKeysAreDeleted(isFirstPass: Bool = false) {
    guard leadership == .active, !configuration.allowsMassDeletion else { return }
    var (deleted, total) = (safeguards.pendingDeletions.count, caches[.markers]?.entries.count ?? 0)
    var affected = safeguards.pendingDeletions
    if configuration.keys.isBatch {
      total = batch.reconciledKeyCount ?? 0
      (deleted, affected) = (total - (batch.keyCount ?? total), [ReconcilerPrefixes.batchKey])
    } else if configuration.adoptsKeys {
      total = max(total, caches[.actual]?.entries.count ?? 0)
    }
    guard deleted > total / 2 else { return }
    // A status key that is older than the binding was written for another desired prefix.
    func predatesBinding(_ key: Bytes) -> Bool {
      cachedEntry(key, in: .markers)?.modRevision ?? .max < safeguards.bindingRevision ?? 0
    }
    if deleted >= Self.massDeletionKeysMin
      || isFirstPass && affected.contains(where: predatesBinding)
    {
      stop(error: .massDeletion(keys: deleted, of: total))
    }
  }
}
