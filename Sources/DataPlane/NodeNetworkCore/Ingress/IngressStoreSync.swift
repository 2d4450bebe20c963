import Base
import EtcdAPI
import Informers
import JSON
import NetworkModel

/// Watches a node's `IngressRecord` keys in the store, and writes the node's `IngressReport`.
struct IngressStoreSync: Sendable {
  private(set) var records: [String: IngressRecord] = [:]
  /// The revision at which `records` last changed, or zero until they are listed.
  private(set) var revision: Int64 = 0
  /// The names of the records that have changed since the caller last emptied this set.
  var changedNames: Set<String> = []
  /// The status report to write. Nil if the node has no records.
  var report: IngressReport?
  private var prefixWatcher: PrefixWatcher
  private let reportKey: Bytes
  private var writeState = WriteState.idle(written: nil)

  private enum WriteState {
    case idle(written: IngressReport?)
    case inFlight(StoreCallID, IngressReport)
    case backingOff(until: Instant)
  }

  private static let retryDelay = Duration.seconds(1)

  init(node: String, entropy: UInt64) {
    prefixWatcher = PrefixWatcher(Bytes("/nodes/\(node)/desired/ingress/"), entropy: entropy)
    reportKey = Bytes("/nodes/\(node)/actual/ingress")
  }

  var nextDue: Instant? {
    guard case .backingOff(let until) = writeState else { return prefixWatcher.informer.nextDue }
    return min(until, prefixWatcher.informer.nextDue ?? until)
  }

  mutating func start(_ effects: inout [IngressCore.Effect]) {
    prefixWatcher.start { effects.append(.store($0)) }
  }

  mutating func handle(_ event: StoreEvent, now: Instant, _ effects: inout [IngressCore.Effect]) {
    switch (event, writeState) {
    case (.completed(let call, let response), .inFlight(let write, let report)) where call == write:
      writeState =
        if case .txn = response { .idle(written: report) } else {
          .backingOff(until: now + Self.retryDelay)
        }
    case (.completed, _), (.delivered, _): updateRecords(event, now: now, &effects)
    }
  }

  mutating func sendDueCalls(now: Instant, _ effects: inout [IngressCore.Effect]) {
    updateRecords(nil, now: now, &effects)
    if case .backingOff(let until) = writeState, until <= now { writeState = .idle(written: nil) }
    guard case .idle(let written) = writeState, let report, report != written else { return }
    let call = prefixWatcher.nextCallID()
    writeState = .inFlight(call, report)
    let put = PutRequest(key: reportKey, value: Bytes(JSONValue.object(report.json).text()))
    let request = TxnRequest(success: [RequestOp(request: .put(put))])
    effects.append(.store(.call(call, .txn(request))))
  }

  private mutating func updateRecords(
    _ event: StoreEvent?, now: Instant, _ effects: inout [IngressCore.Effect]
  ) {
    switch prefixWatcher.handle(event, now: now, sending: { effects.append(.store($0)) }) {
    case .listed(let values):
      changedNames.formUnion(exchange(&records, with: [:]).keys)
      apply(values)
    case .changed(let changes): if !changes.isEmpty { apply(changes) }
    // Do not log this, because the proxy's own watch already reports that the store is unavailable.
    case .paused: break
    }
  }

  /// Applies the changes. A value that is not valid JSON is treated as deleted.
  private mutating func apply(_ changes: [Informer.Change]) {
    revision = prefixWatcher.informer.revision
    for change in changes {
      let name = change.key[prefixWatcher.informer.prefix.count..<change.key.count].text
      changedNames.insert(name)
      records[name] = try? change.value.map { IngressRecord(try JSONValue(parsing: $0.value)) }
    }
  }
}
