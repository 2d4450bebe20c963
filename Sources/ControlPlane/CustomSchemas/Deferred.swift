import Base

/// A deferred value is made when it is first asked for, and then kept.
final class Deferred<Value: Sendable>: Sendable {
  private let made = Guarded<Value?>(nil)
  private let make: @Sendable () -> Value

  init(_ make: @escaping @Sendable () -> Value) { self.make = make }

  var value: Value {
    made.with { made in
      let value = made ?? make()
      made = value
      return value
    }
  }
}
