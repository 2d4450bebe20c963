import Base
import EtcdAPI
import KVStore

/// This member's estimate of the space that each node uses. It is not replicated.
///
/// An exact measurement reads all of a node's keys. So the sizes of new writes are added to the
/// last measurement, and a node is measured again after it has written a sixteenth of its limit.
struct NodeQuotas {
  /// The usage of each node, by the common name of its certificate. Never iterated.
  fileprivate var accounts: [Bytes: NodeQuotaUsage] = [:]

  fileprivate static let accountsMax = 20_000
  fileprivate static let leasesMax = 1024
  /// An upper bound of a record's size without its key and value.
  fileprivate static let recordOverheadBytes = 192

  fileprivate struct NodeQuotaUsage {
    var measuredAt: Instant?
    var measured = SpaceUsage()
    /// The writes that the measurement may not include, and their sum.
    var writes: [(request: UInt64, usage: SpaceUsage)] = []
    var written = SpaceUsage()
    /// The sum of the writes that were admitted after the measurement.
    var recent = SpaceUsage()
    var leases: [(request: UInt64, id: Int64)] = []
  }
}

extension StoreMember {
  /// Charges the next proposal to its client, if that is a node. Returns the error for a node that
  /// is over its quota.
  mutating func chargeNodeQuota(
    _ identity: ClientIdentity, for kind: KVCommand.Kind, _ body: Bytes
  ) throws(KVError) -> EtcdStatus? {
    guard keySpace.hasRole(identity, among: [CertificateRoles.node, CertificateRoles.dns]) else {
      return nil
    }
    let name = identity.commonName
    var account = nodeQuotas.accounts.removeValue(forKey: name) ?? NodeQuotas.NodeQuotaUsage()
    if nodeQuotas.accounts.count >= NodeQuotas.accountsMax { nodeQuotas.accounts = [:] }
    defer { nodeQuotas.accounts[name] = account }
    if kind == .leaseGrant {
      return chargeLease(
        try RequestValidator.decode(body, as: LeaseGrantRequest.self), to: &account)
    }
    let usage =
      kind == .put
      ? spaceRequired(for: try RequestValidator.decode(body, as: PutRequest.self))
      : spaceRequired(for: try RequestValidator.decode(body, as: TxnRequest.self))
    return chargeSpace(usage, to: &account, of: name)
  }

  private func chargeLease(
    _ grant: LeaseGrantRequest, to account: inout NodeQuotas.NodeQuotaUsage
  ) -> EtcdStatus? {
    account.leases.removeAll { !pendingWrites.contains($0.request) && !keySpace.hasLease($0.id) }
    guard account.leases.count < NodeQuotas.leasesMax else {
      return EtcdStatus(
        code: 8, text: "node quota exceeded: a node may hold at most \(NodeQuotas.leasesMax) leases"
      )
    }
    account.leases.append((pendingWrites.nextNumber, grant.id))
    return nil
  }

  private func chargeSpace(
    _ usage: SpaceUsage, to account: inout NodeQuotas.NodeQuotaUsage, of name: Bytes
  ) -> EtcdStatus? {
    let quota = configuration.limits.quotaBytes
    // A node cannot compact its history, so old revisions count toward its limit only when the
    // store has used more than half of its quota.
    let withHistory = keySpace.sizeBytes > quota / 2
    let limit =
      withHistory
      ? SpaceUsage(bytes: Int(quota / 16), records: 100_000)
      : SpaceUsage(bytes: Int(min(quota / 16, 32 << 20)), records: 20_000)
    let isStale = account.measuredAt.map { now.instant - $0 >= .seconds(1) } ?? true
    let fraction = SpaceUsage(bytes: limit.bytes / 16, records: limit.records / 16)
    let mayExceed = (account.measured + account.written + usage).exceeds(limit)
    if account.measuredAt == nil || account.recent.exceeds(fraction) || (mayExceed && isStale) {
      account.measured = keySpace.usage(ofNode: name, withHistory: withHistory, limit: limit)
      account.writes.removeAll { !pendingWrites.contains($0.request) }
      account.written = account.writes.reduce(SpaceUsage()) { $0 + $1.usage }
      (account.measuredAt, account.recent) = (now.instant, SpaceUsage())
    }
    guard !(account.measured + account.written + usage).exceeds(limit) else {
      let rest =
        withHistory
        ? "revisions; delete its keys and compact the store" : "keys; delete some of its keys"
      return EtcdStatus(
        code: 8,
        text: "node quota exceeded: a node may store at most \(limit.bytes) bytes and "
          + "\(limit.records) \(rest)"
      )
    }
    account.writes.append((pendingWrites.nextNumber, usage))
    (account.written, account.recent) = (account.written + usage, account.recent + usage)
    return nil
  }

  private func spaceRequired(for put: PutRequest) -> SpaceUsage {
    // A put with `ignoreValue` copies the value that the key has when it is applied.
    let value = put.ignoreValue ? configuration.limits.requestBytesMax : put.value.count
    return SpaceUsage(bytes: put.key.count + value + NodeQuotas.recordOverheadBytes, records: 1)
  }

  /// Returns the space needed by the puts in both branches. The decoder's nesting limit bounds the
  /// recursion.
  private func spaceRequired(for transaction: TxnRequest) -> SpaceUsage {
    var usage = SpaceUsage()
    for operation in transaction.success + transaction.failure {
      switch operation.request {
      case .put(let put): usage = usage + spaceRequired(for: put)
      case .txn(let nested): usage = usage + spaceRequired(for: nested)
      case .range, .deleteRange, nil: break
      }
    }
    return usage
  }
}
