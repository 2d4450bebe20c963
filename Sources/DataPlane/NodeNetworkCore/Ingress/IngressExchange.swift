import Base
import EtcdAPI
import Informers
import JSON
import NetworkModel

/// Holds a node's dealings with the store: it follows the records, and writes the report.
struct IngressExchange: Sendable {
  private(set) var records: [String: IngressRecord] = [:]
  /// This is the revision at which `records` last changed; zero until they are listed.
  private(set) var revision: Int64 = 0
  /// The names of the records that have changed since the caller last emptied this set.
  var changedNames: Set<String> = []
  /// A node without records has nothing to report.
  var report: IngressReport?
  private var feed: PrefixFeed
  private let reportKey: Bytes
  private var writing = Writing.idle(written: nil)

  private enum Writing {
    case idle(written: IngressReport?)
    case underWay(StoreCallID, IngressReport)
    case pausing(until: Instant)
  }

  private static let writePause = Duration.seconds(1)

  init(node: String, entropy: UInt64) {
    feed = PrefixFeed(Bytes("/nodes/\(node)/desired/ingress/"), entropy: entropy)
    reportKey = Bytes("/nodes/\(node)/actual/ingress")
  }

  var nextDue: Instant? {
    guard case .pausing(let until) = writing else { return feed.informer.nextDue }
    return min(until, feed.informer.nextDue ?? until)
  }

  mutating func start(_ effects: inout [IngressCore.Effect]) {
    feed.start { effects.append(.store($0)) }
  }

  mutating func take(_ event: StoreEvent, now: Instant, _ effects: inout [IngressCore.Effect]) {
    switch (event, writing) {
    case (.answered(let call, let answer), .underWay(let write, let report)) where call == write:
      writing =
        if case .txn = answer { .idle(written: report) } else {
          .pausing(until: now + Self.writePause)
        }
    case (.answered, _), (.delivered, _): follow(event, now: now, &effects)
    }
  }

  /// Makes the calls that are due.
  mutating func proceed(now: Instant, _ effects: inout [IngressCore.Effect]) {
    follow(nil, now: now, &effects)
    if case .pausing(let until) = writing, until <= now { writing = .idle(written: nil) }
    guard case .idle(let written) = writing, let report, report != written else { return }
    let call = feed.nextCall()
    writing = .underWay(call, report)
    let put = PutRequest(key: reportKey, value: Bytes(JSONValue.object(report.json).text()))
    let request = TxnRequest(success: [RequestOp(request: .put(put))])
    effects.append(.store(.call(call, .txn(request))))
  }

  private mutating func follow(
    _ event: StoreEvent?, now: Instant, _ effects: inout [IngressCore.Effect]
  ) {
    switch feed.take(event, now: now, asking: { effects.append(.store($0)) }) {
    case .listed(let values):
      changedNames.formUnion(exchange(&records, with: [:]).keys)
      apply(values)
    case .changed(let changes): if !changes.isEmpty { apply(changes) }
    // The proxy's feed tells that the store is away.
    case .paused: break
    }
  }

  /// A value that is no JSON counts as removed.
  private mutating func apply(_ changes: [Informer.Change]) {
    revision = feed.informer.revision
    for change in changes {
      let name = change.key[feed.informer.prefix.count..<change.key.count].text
      changedNames.insert(name)
      records[name] = try? change.value.map { IngressRecord(try JSONValue(parsing: $0.value)) }
    }
  }
}
