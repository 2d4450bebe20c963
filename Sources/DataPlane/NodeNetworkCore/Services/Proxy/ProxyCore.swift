public import Base
public import EtcdAPI
public import NetworkModel

/// The state machine that decides what a node's proxy writes to the kernel and to the store, and
/// when.
///
///     unlisted --first batch--> unknown --synchronized--> current: apply changes immediately,
///                                ^   |                       |     check for drift periodically
///                                +---+------- failure -------+
///
/// At most one update is in flight, and none is sent before the first batch. Until then, the rules
/// of the previous proxy forward the traffic.
public struct ProxyCore: Core, Sendable {
  private let configuration: Configuration
  private var table: NodeServiceTable
  private var nodes: [String: NodeRecord] = [:]
  private var wireGuardKeys: [String: WireGuardKey] = [:]
  private var kernel = KernelState.unlisted
  private var pending = PendingKernelChanges()
  private var inFlight: (changes: PendingKernelChanges, findsDrift: Bool)?
  private var drainDue: Instant?
  /// The store revisions that the kernel and the node's haproxy, if any, have applied. A
  /// terminating pod waits until both have dropped its endpoint.
  private var drained = (kernel: Int64(0), ingress: Int64.max)
  private var reporter: LeasedStatusReporter<ProxyReport>
  private var calls: UInt64 = 0
  private var stopDeadline: Instant?
  private var random: PRNG
  /// Whether the table comes from the disk cache, because the store has not responded yet.
  public private(set) var usesCache = false

  public struct Configuration: Sendable {
    let node: String
    let networks: [NodeNetworkSettings]
    let mode: ProxyMode
    let syncPeriod: Duration
    /// Whether the proxy has a store. Without one, it reports no status.
    let hasStore: Bool

    public init(
      node: String, networks: [NodeNetworkSettings], mode: ProxyMode, syncPeriod: Duration,
      hasStore: Bool
    ) {
      self.node = node
      self.networks = networks
      self.mode = mode
      self.syncPeriod = syncPeriod
      self.hasStore = hasStore
    }
  }

  public enum Event: CoreEvent, Sendable {
    case tick
    case batch(NetworkChangeBatch)
    /// Records from the disk cache. They never follow a `batch`.
    case cached(NetworkChangeBatch)
    case hostAddresses(Set<IPAddress>)
    /// The node's ingress has the endpoints of this revision.
    case ingressApplied(revision: Int64)
    case written(KernelUpdateResult)
    case writeFailed(reason: String)
    case store(StoreEvent)
    case stop
  }

  public enum Effect: Sendable {
    /// Apply the update. The caller responds with `written` or `writeFailed`.
    case write(KernelUpdate)
    /// The kernel has all changes up to this revision.
    case revisionApplied(revision: Int64)
    case store(StoreEffect)
    case wake(Instant)
    case log(LogMessage)
    case stopped
  }

  private enum KernelState {
    case unlisted
    /// The kernel needs a full sync. `wasCurrent` is true just after an incremental change failed.
    case unknown(failures: Int, retry: Instant, wasCurrent: Bool)
    case current(checkDue: Instant)
  }

  /// How long shutdown waits for the lease to be revoked. It is short, because the lease expires
  /// anyway.
  private static let revokeTimeout = Duration.seconds(1)

  public init(_ configuration: Configuration, entropy: UInt64) {
    self.configuration = configuration
    table = NodeServiceTable(node: configuration.node, networks: configuration.networks)
    reporter = LeasedStatusReporter(
      ProxyReport(mode: configuration.mode.rawValue), at: ProxyReport.storeKey(configuration.node))
    random = PRNG(seed: entropy)
  }

  public var report: ProxyReport { reporter.report }

  public var crashContext: CrashContext { table.crashContext }

  public var frontendCount: Int { table.rows.count }

  public var notReadyReason: String? {
    switch kernel {
    case .unlisted: "Services have not been loaded yet"
    case .unknown: report.failure ?? "Service rules have not been synced yet"
    case .current: nil
    }
  }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    let now = moment.instant
    for event in events { handle(event, at: moment, &effects) }
    reporter.report.acknowledgeRevision(min(drained.kernel, drained.ingress))
    if let stopDeadline {
      return effects.append(stopDeadline <= now ? .stopped : .wake(stopDeadline))
    }
    if inFlight == nil, let update = nextUpdate(now: now) { effects.append(.write(update)) }
    // Wait for the result of the first sync, because a status report without a failure means that
    // the proxy works.
    let shouldReport =
      configuration.hasStore && !usesCache && (notReadyReason == nil || report.failure != nil)
    if shouldReport, let call = reporter.nextCall(now: now) { send(call, &effects) }
    let times = [inFlight == nil ? updateDue : nil, shouldReport ? reporter.nextDue : nil]
    if let due = times.compactMap({ $0 }).min() { effects.append(.wake(due)) }
  }

  // MARK: - Events

  private mutating func handle(_ event: Event, at moment: ClockReading, _ effects: inout [Effect]) {
    let now = moment.instant
    switch event {
    case .tick, .store(.delivered): break
    case .batch(let batch):
      apply(batch, now: now)
      usesCache = false
    case .cached(let batch):
      apply(batch, now: now)
      (usesCache, pending.revision) = (true, nil)
    case .hostAddresses(let addresses): pending.add(table.setHostAddresses(addresses))
    case .ingressApplied(let revision): drained.ingress = revision
    case .written(let outcome): handleSuccess(outcome, at: moment, &effects)
    case .writeFailed(let reason): handleFailure(reason, now: now, &effects)
    case .store(.completed(let call, _)) where stopDeadline != nil:
      if call == StoreCallID(calls) { stopDeadline = now }
    case .store(.completed(_, let response)):
      if case .rejected(let status) = response, status != .leaseNotFound {
        effects.append(
          .warning("the store rejected the proxy status update", "reason", status.text))
      }
      reporter.handle(response, now: now, random: &random)
    case .stop:
      guard let revokeCall = reporter.revokeCall else { return stopDeadline = now }
      stopDeadline = now + Self.revokeTimeout
      send(revokeCall, &effects)
    }
  }

  private mutating func apply(_ batch: NetworkChangeBatch, now: Instant) {
    let networks = table.networks
    let changes = table.apply(batch.changes)
    if case .unlisted = kernel {
      kernel = .unknown(failures: 0, retry: now, wasCurrent: false)
    } else {
      pending.add(changes)
      // Different Service CIDRs need different static rules and routes.
      if table.networks != networks { pending.needsRebuild = true }
    }
    for case .node(let name, let record) in batch.changes {
      nodes[name] = record
      pending.hasNodeChanges = true
    }
    if let keys = batch.wireGuardKeys, exchange(&wireGuardKeys, with: keys) != keys {
      pending.hasNodeChanges = true
    }
    pending.revision = batch.revision
    if batch.wantsAcknowledgement { pending.wantsAcknowledgement = true }
  }

  private mutating func handleSuccess(
    _ outcome: KernelUpdateResult, at moment: ClockReading, _ effects: inout [Effect]
  ) {
    guard let (changes, findsDrift) = inFlight.take() else { preconditionFailure("no order") }
    if notReadyReason != nil || findsDrift {
      kernel = .current(checkDue: moment.instant + configuration.syncPeriod)
    }
    drainDue = outcome.drainDue
    if findsDrift, outcome.differences > 0 {
      reporter.report.recordRepair(differences: outcome.differences, at: moment.wall)
      effects.append(
        .warning(
          "reverted changes that another program made to the Service rules", "differences",
          "\(outcome.differences)"))
    }
    let problems = outcome.problems + table.problems
    for problem in problems where !report.problems.contains(problem) {
      effects.append(
        .warning("part of the network configuration was not applied", "reason", problem))
    }
    reporter.report.problems = problems
    reporter.report.failure = nil
    guard let revision = changes.revision else { return }
    if changes.wantsAcknowledgement { drained.kernel = revision }
    effects.append(.revisionApplied(revision: revision))
  }

  private mutating func handleFailure(_ reason: String, now: Instant, _ effects: inout [Effect]) {
    guard let (changes, _) = inFlight.take() else { preconditionFailure("no order") }
    pending.requeue(changes)
    if reason != report.failure {
      effects.append(.warning("failed to sync Service rules; retrying", "reason", reason))
    }
    if case .unknown(let failures, _, _) = kernel {
      let delay = Backoff.ofCalls.delay(afterFailures: failures + 1, random: &random)
      kernel = .unknown(failures: failures + 1, retry: now + delay, wasCurrent: false)
      reporter.report.failure = reason
    } else {
      // Another program has probably removed something that the change depends on, so retry
      // immediately.
      kernel = .unknown(failures: 0, retry: now, wasCurrent: true)
    }
  }

  private mutating func send(_ call: StoreCall, _ effects: inout [Effect]) {
    calls += 1
    effects.append(.store(.call(StoreCallID(calls), call)))
  }

  // MARK: - Kernel updates

  private var updateDue: Instant? {
    switch kernel {
    case .unlisted: nil
    case .unknown(_, let retry, _): retry
    case .current(let checkDue): min(checkDue, drainDue ?? checkDue)
    }
  }

  private mutating func nextUpdate(now: Instant) -> KernelUpdate? {
    switch kernel {
    case .unknown(_, let retry, let wasCurrent) where retry <= now:
      beginFullUpdate(.synchronize(table.rows), findsDrift: wasCurrent)
    case .current where pending.needsRebuild:
      beginFullUpdate(.synchronize(table.rows), findsDrift: false)
    // Apply changes first. Otherwise, a check would report them as drift.
    case .current where !pending.isEmpty: beginIncrementalUpdate()
    case .current(let checkDue) where checkDue <= now:
      beginFullUpdate(.check(table.rows), findsDrift: true)
    case .current where drainDue.map { $0 <= now } == true: beginIncrementalUpdate()
    case .unlisted, .unknown, .current: nil
    }
  }

  private mutating func beginFullUpdate(_ work: KernelUpdate.ServiceUpdate, findsDrift: Bool)
    -> KernelUpdate
  {
    let changes = exchange(&pending, with: PendingKernelChanges())
    inFlight = (changes, findsDrift)
    let flows = StaleFlows(
      rows: table.rows, candidates: changes.staleFlowCandidates, networks: table.networks)
    return KernelUpdate(
      services: work, nodes: nodes, staleFlows: flows, wireGuardKeys: wireGuardKeys,
      networks: table.networks)
  }

  private mutating func beginIncrementalUpdate() -> KernelUpdate {
    let changes = exchange(&pending, with: PendingKernelChanges())
    inFlight = (changes, findsDrift: false)
    let flows = StaleFlows(rows: table.rows, candidates: changes.staleFlowCandidates, networks: [])
    return KernelUpdate(
      services: .apply(changes.changes.filter { $0.old != $0.new }),
      nodes: changes.hasNodeChanges ? nodes : nil,
      staleFlows: changes.staleFlowCandidates.isEmpty ? nil : flows, wireGuardKeys: wireGuardKeys)
  }
}

extension ProxyCore.Effect {
  fileprivate static func warning(_ text: String, _ field: String, _ value: String) -> Self {
    .log(LogMessage(isWarning: true, text: text, fields: [[field, value]]))
  }
}
