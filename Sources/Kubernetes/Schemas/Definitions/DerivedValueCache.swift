import Base

/// Caches values computed from the immutable object that holds the cache, one value per Swift type.
public final class DerivedValueCache: Sendable {
  private let values = Guarded<[ObjectIdentifier: any Sendable]>([:])

  /// Returns the value of this type, which `make` computes on the first call. The value must not
  /// retain the object that holds this cache, which would create a reference cycle.
  public func value<Value: Sendable>(_ make: () -> Value) -> Value {
    let key = ObjectIdentifier(Value.self)
    if let cached = values.withLock({ $0[key] }) as? Value { return cached }
    let computed = make()
    values.withLock { $0[key] = computed }
    return computed
  }
}
