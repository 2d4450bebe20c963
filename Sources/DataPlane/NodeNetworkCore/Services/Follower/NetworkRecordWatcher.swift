public import Base
public import EtcdAPI
import Informers
import NetworkModel
import Objects

/// Watches the keys under `/network/`, and delivers them as batches of decoded changes.
///
/// A broken watch is invisible to the consumer, because a relist is delivered as the equivalent
/// changes.
public struct NetworkRecordWatcher: Core, Sendable {
  private var prefixWatcher: PrefixWatcher
  private var deliveredRecords = DeliveredRecords()
  private var balancers: [IPAddress: LoadBalancerAddressRecord] = [:]
  private var wireGuardKeys: [String: WireGuardKey] = [:]

  public enum Event: CoreEvent, Sendable {
    case start
    case tick
    case store(StoreEvent)
  }

  public enum Effect: Hashable, Sendable {
    case store(StoreEffect)
    case deliver(NetworkChangeBatch)
    case wake(Instant)
    case log(LogMessage)
  }

  public init(entropy: UInt64) {
    prefixWatcher = PrefixWatcher(NetworkRecordKey.prefix, entropy: entropy)
  }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    for event in events {
      switch event {
      case .start: prefixWatcher.start { effects.append(.store($0)) }
      case .tick: updateRecords(nil, now: moment.instant, &effects)
      case .store(let event): updateRecords(event, now: moment.instant, &effects)
      }
    }
    if let due = prefixWatcher.informer.nextDue { effects.append(.wake(due)) }
  }

  private mutating func updateRecords(_ event: StoreEvent?, now: Instant, _ effects: inout [Effect])
  {
    switch prefixWatcher.handle(event, now: now, sending: { effects.append(.store($0)) }) {
    case .listed(let values):
      let previousBalancers = exchange(&balancers, with: [:])
      let previousKeys = exchange(&wireGuardKeys, with: [:])
      var batch = decode(values, &effects)
      batch.changes = deliveredRecords.replaceRecords(with: batch.changes)
      batch.balancers = balancers == previousBalancers ? nil : balancers
      batch.wireGuardKeys = wireGuardKeys == previousKeys ? nil : wireGuardKeys
      effects.append(.deliver(batch))
    case .changed(let changes):
      let batch = decode(changes, &effects)
      for change in batch.changes { deliveredRecords.apply(change) }
      let hasOtherChanges = batch.balancers != nil || batch.wireGuardKeys != nil
      if !batch.changes.isEmpty || batch.wantsAcknowledgement || hasOtherChanges {
        effects.append(.deliver(batch))
      }
    case .paused(let status):
      let fields = [["reason", status?.text ?? "the store is not responding"]]
      let text = "failed to watch the key prefix /network/ in the store"
      effects.append(.log(LogMessage(isWarning: true, text: text, fields: fields)))
    }
  }

  private mutating func decode(_ changes: [Informer.Change], _ effects: inout [Effect])
    -> NetworkChangeBatch
  {
    var batch = NetworkChangeBatch([], revision: prefixWatcher.informer.revision)
    batch.changes.reserveCapacity(changes.count)
    var hasKeyChanges = false
    for change in changes {
      if let key = NetworkRecordKey(change.key) {
        batch.changes.append(Self.decode(change.value?.value, at: key, &effects))
      } else if let address = LoadBalancerAddressRecord.address(in: change.key) {
        balancers[address] = change.value.flatMap { LoadBalancerAddressRecord(value: $0.value) }
        batch.balancers = balancers
      } else if let node = WireGuardKey.nodeName(in: change.key) {
        wireGuardKeys[node] = change.value.flatMap { WireGuardKey($0.value.text) }
        hasKeyChanges = true
      } else if change.value != nil, change.key.hasPrefix(EndpointDrainKey.prefix) {
        batch.wantsAcknowledgement = true
      }
    }
    if hasKeyChanges { batch.wireGuardKeys = wireGuardKeys }
    return batch
  }

  /// Decodes a record. An unparsable one is treated as deleted, so that all watchers agree
  /// regardless of when they started.
  private static func decode(
    _ value: Bytes?, at key: NetworkRecordKey, _ effects: inout [Effect]
  ) -> NetworkChange {
    do {
      if let value { return try NetworkChange(key: key, value: value) }
    } catch {
      let fields = [["key", key.bytes.text], ["error", "\(error)"]]
      let text = "ignoring a store key whose value cannot be parsed"
      effects.append(.log(LogMessage(isWarning: true, text: text, fields: fields)))
    }
    return NetworkChange(removing: key)
  }
}
