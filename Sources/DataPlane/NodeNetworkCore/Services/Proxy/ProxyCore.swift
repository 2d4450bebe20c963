public import Base
public import EtcdAPI
public import NetworkModel

/// Decides what a node's proxy writes to the kernel and to the store, and when.
///
///     unlisted --first batch--> unknown --synchronized--> current: apply changes at once,
///                                ^   |                       |     check for drift now and then
///                                +---+------- failure -------+
///
/// One order is under way at a time, and none is given before the first batch: until then the rules
/// of an earlier proxy carry the traffic.
public struct ProxyCore: Core, Sendable {
  private let configuration: Configuration
  private var table: NodeTable
  private var nodes: [String: NodeRecord] = [:]
  private var wireGuardKeys: [String: WireGuardKey] = [:]
  private var kernel = Kernel.unlisted
  private var backlog = Backlog()
  private var underWay: (news: Backlog, findsDrift: Bool)?
  private var drainDue: Instant?
  /// A stopping pod has to have left both the kernel and the node's ingress, if there is one.
  private var drained = (kernel: Int64(0), ingress: Int64.max)
  private var reporter: LeasedReporter<ProxyReport>
  private var calls: UInt64 = 0
  private var stopDue: Instant?
  private var random: PRNG
  /// Whether the table comes from the disk cache, because the store has not responded yet.
  public private(set) var usesCache = false

  public struct Configuration: Sendable {
    let node: String
    let networks: [NodeNetwork]
    let mode: ProxyMode
    /// The time between two checks for drift.
    let syncPeriod: Duration
    /// Without a store, the proxy reports to nobody.
    let hasStore: Bool

    public init(
      node: String, networks: [NodeNetwork], mode: ProxyMode, syncPeriod: Duration, hasStore: Bool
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
    case batch(NetworkBatch)
    /// Records from the disk cache. They never follow a `batch`.
    case cached(NetworkBatch)
    case hostAddresses(Set<IPAddress>)
    /// The node's ingress has the endpoints of this revision.
    case ingressFollowed(revision: Int64)
    case written(KernelOutcome)
    case writeFailed(reason: String)
    case store(StoreEvent)
    case stop
  }

  public enum Effect: Sendable {
    /// The shell answers with `written` or `writeFailed`.
    case write(KernelOrder)
    /// The kernel holds everything up to this revision.
    case announce(revision: Int64)
    case store(StoreEffect)
    case wake(Instant)
    case note(Note)
    case stopped
  }

  private enum Kernel {
    case unlisted
    /// `wasCurrent` holds for the first attempt after the kernel has refused a change.
    case unknown(failures: Int, retry: Instant, wasCurrent: Bool)
    case current(checkDue: Instant)
  }

  /// A store that is away must not hold up the proxy's end: the lease lapses by itself.
  private static let farewellPatience = Duration.seconds(1)

  public init(_ configuration: Configuration, entropy: UInt64) {
    self.configuration = configuration
    table = NodeTable(node: configuration.node, networks: configuration.networks)
    reporter = LeasedReporter(
      ProxyReport(mode: configuration.mode.rawValue), at: ProxyReport.key(configuration.node))
    random = PRNG(seed: entropy)
  }

  public var report: ProxyReport { reporter.report }

  public var crashContext: CrashContext { table.crashContext }

  public var frontendCount: Int { table.rows.count }

  /// The reason why the kernel does not hold the table; nil while it does.
  public var obstacle: String? {
    switch kernel {
    case .unlisted: "Services have not been loaded yet"
    case .unknown: report.failure ?? "Service rules have not been synced yet"
    case .current: nil
    }
  }

  public mutating func step(_ events: [Event], at moment: Moment, into effects: inout [Effect]) {
    let now = moment.instant
    for event in events { take(event, at: moment, &effects) }
    reporter.report.acknowledge(min(drained.kernel, drained.ingress))
    if let stopDue { return effects.append(stopDue <= now ? .stopped : .wake(stopDue)) }
    if underWay == nil, let order = nextOrder(now: now) { effects.append(.write(order)) }
    // A report without a failure says that the proxy works, so the first waits for an outcome.
    let reports = configuration.hasStore && !usesCache && (obstacle == nil || report.failure != nil)
    if reports, let call = reporter.callDue(now: now) { send(call, &effects) }
    let times = [underWay == nil ? orderDue : nil, reports ? reporter.nextDue : nil]
    if let due = times.compactMap({ $0 }).min() { effects.append(.wake(due)) }
  }

  // MARK: - Events

  private mutating func take(_ event: Event, at moment: Moment, _ effects: inout [Effect]) {
    let now = moment.instant
    switch event {
    case .tick, .store(.delivered): break
    case .batch(let batch):
      take(batch, now: now)
      usesCache = false
    case .cached(let batch):
      take(batch, now: now)
      (usesCache, backlog.revision) = (true, nil)
    case .hostAddresses(let addresses): backlog.add(table.setHostAddresses(addresses))
    case .ingressFollowed(let revision): drained.ingress = revision
    case .written(let outcome): succeed(outcome, at: moment, &effects)
    case .writeFailed(let reason): fail(reason, now: now, &effects)
    case .store(.answered(let call, _)) where stopDue != nil:
      if call == StoreCallID(calls) { stopDue = now }
    case .store(.answered(_, let answer)):
      if case .refused(let status) = answer, status != .leaseNotFound {
        effects.append(
          .warning("the store rejected the proxy status update", "reason", status.text))
      }
      reporter.take(answer, now: now, random: &random)
    case .stop:
      guard let farewell = reporter.farewell else { return stopDue = now }
      stopDue = now + Self.farewellPatience
      send(farewell, &effects)
    }
  }

  private mutating func take(_ batch: NetworkBatch, now: Instant) {
    let networks = table.networks
    let changes = table.apply(batch.changes)
    if case .unlisted = kernel {
      kernel = .unknown(failures: 0, retry: now, wasCurrent: false)
    } else {
      backlog.add(changes)
      // Other service ranges need other fixed rules and routes.
      if table.networks != networks { backlog.needsRebuild = true }
    }
    for case .node(let name, let record) in batch.changes {
      nodes[name] = record
      backlog.hasNodeChanges = true
    }
    if let keys = batch.wireGuardKeys, exchange(&wireGuardKeys, with: keys) != keys {
      backlog.hasNodeChanges = true
    }
    backlog.revision = batch.revision
    if batch.wantsAcknowledgement { backlog.wantsAcknowledgement = true }
  }

  private mutating func succeed(
    _ outcome: KernelOutcome, at moment: Moment, _ effects: inout [Effect]
  ) {
    guard let (news, findsDrift) = underWay.take() else { preconditionFailure("no order") }
    if obstacle != nil || findsDrift {
      kernel = .current(checkDue: moment.instant + configuration.syncPeriod)
    }
    drainDue = outcome.drainDue
    if findsDrift, outcome.differences > 0 {
      reporter.report.repaired(differences: outcome.differences, at: moment.wall)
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
    guard let revision = news.revision else { return }
    if news.wantsAcknowledgement { drained.kernel = revision }
    effects.append(.announce(revision: revision))
  }

  private mutating func fail(_ reason: String, now: Instant, _ effects: inout [Effect]) {
    guard let (news, _) = underWay.take() else { preconditionFailure("no order") }
    backlog.takeBack(news)
    if reason != report.failure {
      effects.append(.warning("failed to sync Service rules; retrying", "reason", reason))
    }
    if case .unknown(let failures, _, _) = kernel {
      let delay = Backoff.ofCalls.delay(afterFailures: failures + 1, random: &random)
      kernel = .unknown(failures: failures + 1, retry: now + delay, wasCurrent: false)
      reporter.report.failure = reason
    } else {
      // Most likely somebody has removed what the change builds on, which needs no pause.
      kernel = .unknown(failures: 0, retry: now, wasCurrent: true)
    }
  }

  private mutating func send(_ call: StoreCall, _ effects: inout [Effect]) {
    calls += 1
    effects.append(.store(.call(StoreCallID(calls), call)))
  }

  // MARK: - Orders

  private var orderDue: Instant? {
    switch kernel {
    case .unlisted: nil
    case .unknown(_, let retry, _): retry
    case .current(let checkDue): min(checkDue, drainDue ?? checkDue)
    }
  }

  private mutating func nextOrder(now: Instant) -> KernelOrder? {
    switch kernel {
    case .unknown(_, let retry, let wasCurrent) where retry <= now:
      orderWhole(.synchronize(table.rows), findsDrift: wasCurrent)
    case .current where backlog.needsRebuild:
      orderWhole(.synchronize(table.rows), findsDrift: false)
    // Changes go first, or a check would take them for drift.
    case .current where !backlog.isEmpty: orderChanges()
    case .current(let checkDue) where checkDue <= now:
      orderWhole(.check(table.rows), findsDrift: true)
    case .current where drainDue.map { $0 <= now } == true: orderChanges()
    case .unlisted, .unknown, .current: nil
    }
  }

  private mutating func orderWhole(_ work: KernelOrder.Services, findsDrift: Bool) -> KernelOrder {
    let news = exchange(&backlog, with: Backlog())
    underWay = (news, findsDrift)
    let flows = StaleFlows(
      rows: table.rows, suspects: news.suspects, networks: table.networks)
    return KernelOrder(
      services: work, nodes: nodes, staleFlows: flows, wireGuardKeys: wireGuardKeys,
      networks: table.networks)
  }

  private mutating func orderChanges() -> KernelOrder {
    let news = exchange(&backlog, with: Backlog())
    underWay = (news, findsDrift: false)
    let flows = StaleFlows(rows: table.rows, suspects: news.suspects, networks: [])
    return KernelOrder(
      services: .apply(news.changes.filter { $0.old != $0.new }),
      nodes: news.hasNodeChanges ? nodes : nil,
      staleFlows: news.suspects.isEmpty ? nil : flows, wireGuardKeys: wireGuardKeys)
  }
}

extension ProxyCore.Effect {
  fileprivate static func warning(_ text: String, _ field: String, _ value: String) -> Self {
    .note(Note(isWarning: true, text: text, fields: [[field, value]]))
  }
}
