/// A deterministic state machine: it receives events and returns effects.
///
/// A core reads no clock, generates no random numbers and does no I/O, so that the same code runs
/// in a process, in a test and in the simulator. A host executes its effects: `CoreHost` runs a
/// core on an event loop.
public protocol Core: ~Copyable {
  associatedtype Event: CoreEvent
  associatedtype Effect

  /// Handles the events since the last step in order, and appends the resulting effects to
  /// `effects` in order.
  ///
  /// A core that must act at a certain time requests a `tick` with an effect. That time is a
  /// deadline: a tick may come sooner, and each tick satisfies all earlier requests.
  mutating func step(_ events: [Event], at moment: ClockReading, into effects: inout [Effect])
}

/// An event of a core. Each core defines its own events, and all have `tick`.
public protocol CoreEvent {
  /// A timer event, sent at a time that the core requested.
  static var tick: Self { get }
}
