public import Base
public import EtcdAPI
import Informers
import Objects

/// Tracks whether the agent's Node has been registered, so that a deleted Node is not recreated.
///
/// A node cannot read Node objects, so this watches the Node's key under `/network/`. A Node
/// that is missing without an observed deletion, as after a restore, is registered again.
public struct NodeRegistrationTracker: Core, Sendable {
  private let key: Bytes
  private var feed: PrefixWatcher
  public private(set) var state: State

  public enum State: Sendable {
    case unregistered, registered, deleted
  }

  public enum Event: CoreEvent, Sendable {
    case start
    case tick
    case store(StoreEvent)
  }

  public enum Effect: Sendable {
    case store(StoreEffect)
    case changed(State)
    case wake(Instant)
  }

  /// `state` is the state from the agent's previous session with the store.
  public init(node: String, state: State, entropy: UInt64) {
    key = NetworkRecordKey.node(node).bytes
    feed = PrefixWatcher(key, entropy: entropy)
    self.state = state
  }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    let before = state
    for event in events {
      switch event {
      case .start: feed.start { effects.append(.store($0)) }
      case .tick: handle(nil, now: moment.instant, &effects)
      case .store(let event): handle(event, now: moment.instant, &effects)
      }
    }
    if state != before { effects.append(.changed(state)) }
    if let due = feed.informer.nextDue { effects.append(.wake(due)) }
  }

  private mutating func handle(_ event: StoreEvent?, now: Instant, _ effects: inout [Effect]) {
    switch feed.handle(event, now: now, sending: { effects.append(.store($0)) }) {
    case .listed(let found):
      if found.contains(where: { $0.key == key }) {
        state = .registered
      } else if state == .registered {
        state = .unregistered
      }
    case .changed(let changes):
      guard let change = changes.last(where: { $0.key == key }) else { return }
      state = change.value == nil ? .deleted : .registered
    case .paused: break
    }
  }
}
