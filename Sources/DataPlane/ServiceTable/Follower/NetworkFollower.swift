import Balancing
public import Base
public import EtcdAPI
import IP
import Informers
import NetworkRecords

/// Follows the keys below `/network/`, and hands them on as batches of decoded changes.
///
/// Its reader never learns that a watch broke: a later list arrives as the changes that it means.
public struct NetworkFollower: Core, Sendable {
  private var informer = Informer(NetworkKey.prefix)
  private var known = KnownRecords()
  private var balancers: [IPAddress: BalancerRecord] = [:]
  private var random: PRNG
  /// Numbers calls and watches. Only one of either is under way at a time.
  private var requests: UInt64 = 0

  public enum Event: CoreEvent, Sendable {
    case start
    case tick
    case store(StoreEvent)
  }

  public enum Effect: Hashable, Sendable {
    case store(StoreEffect)
    case deliver(NetworkBatch)
    case wake(Instant)
    case note(Note)
  }

  public init(entropy: UInt64) {
    random = PRNG(seed: entropy)
  }

  public mutating func step(_ events: [Event], at moment: Moment, into effects: inout [Effect]) {
    for event in events {
      if let next = take(event, now: moment.instant) { follow(next, &effects) }
    }
    if let due = informer.nextDue { effects.append(.wake(due)) }
  }

  private mutating func take(_ event: Event, now: Instant) -> Informer.Next? {
    switch event {
    case .start: informer.beginListing()
    case .tick: informer.due(now: now)
    case .store(.answered(_, let answer)): informer.take(answer, now: now, random: &random)
    case .store(.delivered(_, let delivery)): informer.take(delivery, now: now, random: &random)
    }
  }

  private mutating func follow(_ next: Informer.Next, _ effects: inout [Effect]) {
    switch next {
    case .list(let request):
      requests += 1
      effects.append(.store(.call(StoreCallID(requests), .range(request))))
    case .listed(let values):
      let formerBalancers = balancers
      balancers = [:]
      var batch = decode(values.map { Informer.Change(key: $0.key, value: $0) }, &effects)
      batch.changes = known.replace(with: batch.changes)
      batch.balancers = balancers == formerBalancers ? nil : balancers
      requests += 1
      let watch = StoreWatchID(requests)
      effects += [.store(.watch(watch, informer.follow(watch))), .deliver(batch)]
    case .changed(let changes):
      let batch = decode(changes, &effects)
      for change in batch.changes { known.take(change) }
      if !batch.changes.isEmpty || batch.wantsAcknowledgement || batch.balancers != nil {
        effects.append(.deliver(batch))
      }
    case .requestProgress(let watch): effects.append(.store(.requestProgress(watch)))
    case .pause(let status):
      let fields = [["reason", status?.text ?? "the store does not answer"]]
      effects.append(.note(Note(isWarning: true, text: "cannot follow /network/", fields: fields)))
    }
  }

  private mutating func decode(_ changes: [Informer.Change], _ effects: inout [Effect])
    -> NetworkBatch
  {
    var batch = NetworkBatch([], revision: informer.revision)
    for change in changes {
      if let key = NetworkKey(change.key) {
        batch.changes.append(Self.decode(change.value?.value, at: key, &effects))
      } else if let address = BalancerRecord.address(in: change.key) {
        balancers[address] = change.value.flatMap { BalancerRecord(value: $0.value) }
        batch.balancers = balancers
      } else if change.value != nil, change.key.hasPrefix(DrainKey.prefix) {
        batch.wantsAcknowledgement = true
      }
    }
    return batch
  }

  /// An unreadable record counts as removed, so that all readers agree whenever they started.
  private static func decode(
    _ value: Bytes?, at key: NetworkKey, _ effects: inout [Effect]
  ) -> NetworkChange {
    do {
      if let value { return try NetworkChange(key: key, value: value) }
    } catch {
      let fields = [["key", key.bytes.text], ["error", "\(error)"]]
      effects.append(.note(Note(isWarning: true, text: "a record is unreadable", fields: fields)))
    }
    return NetworkChange(removing: key)
  }
}
