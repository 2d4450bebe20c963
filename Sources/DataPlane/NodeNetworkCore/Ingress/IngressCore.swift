public import Base
public import EtcdAPI
public import NetworkModel

/// Decides when a node's haproxy is told what, and what the node reports of it.
///
///     unlisted --records and endpoints--> due --order--> under way --done--> current
///                                          ^                 | failed           | change
///                                          +----- pause -----+------------------+
///
/// One order is under way at a time, so a burst of changes costs two reloads. None is given before
/// both lists are there: until then the haproxy of an earlier proxy goes on serving.
public struct IngressCore: Core, Sendable {
  private var store: IngressExchange
  private var endpoints = EndpointIndex()
  /// The revision of the last batch; nil before the first.
  private var networkRevision: Int64?
  private var announced: Int64 = 0
  private var due: Instant?
  private var underWay: (recordsRevision: Int64, networkRevision: Int64)?
  private var failures = 0
  private var random: PRNG

  /// Everything that haproxy is to serve. Without records it is to end.
  public struct Order: Hashable, Sendable {
    public let records: [String: IngressRecord]
    public let endpoints: BackendEndpoints
  }

  public enum Event: CoreEvent, Sendable {
    case start
    case tick
    case store(StoreEvent)
    case batch(NetworkBatch)
    case served(faults: [String: [IngressFault]])
    case failed(reason: String)
    /// The newest process of haproxy has ended.
    case ended
  }

  public enum Effect: Hashable, Sendable {
    /// The shell answers with `served` or `failed`.
    case serve(Order)
    /// Pods that left their Services up to this revision need not wait for haproxy any longer.
    case followed(revision: Int64)
    case store(StoreEffect)
    case wake(Instant)
    case note(Note)
  }

  /// This keeps a haproxy that ends right after each start from taking a whole processor.
  private static let restartPause = Duration.milliseconds(100)
  private static let portRetryInterval = Duration.seconds(5)

  public init(node: String, entropy: UInt64) {
    random = PRNG(seed: entropy)
    store = IngressExchange(node: node, entropy: random.next())
  }

  public mutating func step(_ events: [Event], at moment: Moment, into effects: inout [Effect]) {
    let (now, known) = (moment.instant, store.revision)
    for event in events { take(event, now: now, &effects) }
    if store.revision != known {
      endpoints.follow(Set(store.records.values.flatMap(\.backends)))
      due = now
    }
    if store.records.isEmpty { store.report = nil }
    store.proceed(now: now, &effects)
    if let time = store.nextDue { effects.append(.wake(time)) }
    guard underWay == nil, let networkRevision else { return }
    if let time = due, time <= now {
      (due, underWay) = (nil, (store.revision, networkRevision))
      return effects.append(.serve(Order(records: store.records, endpoints: endpoints.chosen)))
    }
    announce(networkRevision, &effects)
    if let due { effects.append(.wake(due)) }
  }

  private mutating func take(_ event: Event, now: Instant, _ effects: inout [Effect]) {
    switch event {
    case .start: store.start(&effects)
    case .tick: break
    case .store(let event): store.take(event, now: now, &effects)
    case .batch(let batch):
      networkRevision = batch.revision
      if endpoints.take(batch.changes) { due = now }
    case .served(let faults):
      failures = 0
      finishOrder(&effects)
      store.report?.faults = faults
      if faults.values.joined().contains(where: { $0.reason == .portUnavailable }) {
        due = due ?? now + Self.portRetryInterval
      }
    case .failed(let reason):
      if reason != store.report?.failure {
        let fields = [["reason", reason]]
        effects.append(.note(Note(isWarning: true, text: "cannot serve Ingresses", fields: fields)))
      }
      failures += 1
      due = due ?? now + Backoff.ofCalls.delay(afterFailures: failures, random: &random)
      finishOrder(&effects)
      store.report?.failure = reason
    case .ended: due = due ?? now + Self.restartPause
    }
  }

  private mutating func finishOrder(_ effects: inout [Effect]) {
    guard let order = underWay.take() else { preconditionFailure("no order") }
    store.report = IngressReport(revision: order.recordsRevision)
    announce(order.networkRevision, &effects)
  }

  private mutating func announce(_ revision: Int64, _ effects: inout [Effect]) {
    guard revision > announced else { return }
    announced = revision
    effects.append(.followed(revision: revision))
  }
}
