import Base
import EtcdAPI
import Informers
import IngressRecords
import JSON

/// Holds a node's dealings with the store: it follows the records, and writes the report.
struct IngressExchange: Sendable {
  private(set) var records: [String: IngressRecord] = [:]
  /// This is the revision at which `records` last changed; zero until they are listed.
  private(set) var revision: Int64 = 0
  /// A node without records has nothing to report.
  var report: IngressReport?
  private var informer: Informer
  private let reportKey: Bytes
  private var writing = Writing.idle(written: nil)
  private var requests: UInt64 = 0
  private var random: PRNG

  private enum Writing {
    case idle(written: IngressReport?)
    case underWay(StoreCallID, IngressReport)
    case pausing(until: Instant)
  }

  private static let writePause = Duration.seconds(1)

  init(node: String, entropy: UInt64) {
    informer = Informer(Bytes("/nodes/\(node)/desired/ingress/"))
    reportKey = Bytes("/nodes/\(node)/actual/ingress")
    random = PRNG(seed: entropy)
  }

  var nextDue: Instant? {
    guard case .pausing(let until) = writing else { return informer.nextDue }
    return min(until, informer.nextDue ?? until)
  }

  mutating func start(_ effects: inout [IngressCore.Effect]) {
    follow(informer.beginListing(), &effects)
  }

  mutating func take(_ event: StoreEvent, now: Instant, _ effects: inout [IngressCore.Effect]) {
    switch (event, writing) {
    case (.answered(let call, let answer), .underWay(let write, let report)) where call == write:
      writing =
        if case .txn = answer { .idle(written: report) } else {
          .pausing(until: now + Self.writePause)
        }
    case (.answered(_, let answer), _):
      follow(informer.take(answer, now: now, random: &random), &effects)
    case (.delivered(_, let delivery), _):
      follow(informer.take(delivery, now: now, random: &random), &effects)
    }
  }

  /// Makes the calls that are due.
  mutating func proceed(now: Instant, _ effects: inout [IngressCore.Effect]) {
    if let next = informer.due(now: now) { follow(next, &effects) }
    if case .pausing(let until) = writing, until <= now { writing = .idle(written: nil) }
    guard case .idle(let written) = writing, let report, report != written else { return }
    requests += 1
    writing = .underWay(StoreCallID(requests), report)
    let put = PutRequest(key: reportKey, value: Bytes(JSONValue.object(report.json).text()))
    let request = TxnRequest(success: [RequestOp(request: .put(put))])
    effects.append(.store(.call(StoreCallID(requests), .txn(request))))
  }

  private mutating func follow(_ next: Informer.Next, _ effects: inout [IngressCore.Effect]) {
    switch next {
    case .list(let request):
      requests += 1
      effects.append(.store(.call(StoreCallID(requests), .range(request))))
    case .listed(let values):
      requests += 1
      let watch = StoreWatchID(requests)
      effects.append(.store(.watch(watch, informer.follow(watch))))
      records = [:]
      apply(values.map { Informer.Change(key: $0.key, value: $0) })
    case .changed(let changes): if !changes.isEmpty { apply(changes) }
    case .requestProgress(let watch): effects.append(.store(.requestProgress(watch)))
    // The proxy's feed tells that the store is away.
    case .pause: break
    }
  }

  /// A value that is no JSON counts as removed.
  private mutating func apply(_ changes: [Informer.Change]) {
    revision = informer.revision
    for change in changes {
      let name = change.key[informer.prefix.count..<change.key.count].text
      do {
        records[name] = try change.value.map { IngressRecord(try JSONValue(parsing: $0.value)) }
      } catch {
        records[name] = nil
      }
    }
  }
}
