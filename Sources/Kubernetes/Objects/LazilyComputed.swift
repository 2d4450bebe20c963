import Base

/// A value that is computed on first access, and then cached.
public final class LazilyComputed<Value: Sendable>: Sendable {
  private enum State {
    case pending(@Sendable () -> Value)
    case computed(Value)
  }

  private let state: Guarded<State>

  /// `compute` runs at most once, and must not access this value.
  public init(_ compute: @escaping @Sendable () -> Value) {
    state = Guarded(.pending(compute))
  }

  public var value: Value {
    state.withLock { state in
      switch state {
      case .computed(let value): return value
      case .pending(let compute):
        let value = compute()
        state = .computed(value)
        return value
      }
    }
  }
}
