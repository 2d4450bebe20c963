import Base

/// Caches one value of each type that is derived from an immutable owner.
public final class DerivedValueCache: Sendable {
  private let values = Guarded<[ObjectIdentifier: any Sendable]>([:])

  /// Returns the value of this type, which `make` computes on the first call. The value must not
  /// retain the owner of this cache, which would create a reference cycle.
  public func value<Value: Sendable>(_ make: () -> Value) -> Value {
    let key = ObjectIdentifier(Value.self)
    if let cached = values.withLock({ $0[key] }) as? Value { return cached }
    let computed = make()
    values.withLock { $0[key] = computed }
    return computed
  }
}
