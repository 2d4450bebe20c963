/// A deterministic state machine: it receives events and returns effects.
///
/// It reads no clock, generates no random numbers and does no I/O, so that the same code runs in a
/// process, in a test and in the simulator. The caller executes the effects, as `CoreHost` does on
/// an event loop.
public protocol Core: ~Copyable {
  associatedtype Event: CoreEvent
  associatedtype Effect

  /// Handles the events in order, and appends the resulting effects to `effects` in order.
  ///
  /// To act at a certain time, the state machine requests a `tick` with an effect. That time is a
  /// deadline: a tick may come sooner, and each tick satisfies all earlier requests.
  mutating func step(_ events: [Event], at moment: ClockReading, into effects: inout [Effect])
}

/// An input of a `Core` state machine. Each defines its own events, which must include `tick`.
public protocol CoreEvent {
  /// A timer event, sent at a time that the state machine requested.
  static var tick: Self { get }
}
