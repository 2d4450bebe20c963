import Base

/// A value that is made when somebody first asks for it, and then kept.
public final class Deferred<Value: Sendable>: Sendable {
  private enum State {
    case unmade(@Sendable () -> Value)
    case made(Value)
  }

  private let state: Guarded<State>

  /// `make` runs at most once, and must not ask for this value.
  public init(_ make: @escaping @Sendable () -> Value) {
    state = Guarded(.unmade(make))
  }

  public var value: Value {
    state.with { state in
      switch state {
      case .made(let value): return value
      case .unmade(let make):
        let value = make()
        state = .made(value)
        return value
      }
    }
  }
}
