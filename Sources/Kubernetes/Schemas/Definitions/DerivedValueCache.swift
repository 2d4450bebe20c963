import Base

/// Keeps one value of each type that is made of something immutable.
public final class DerivedValueCache: Sendable {
  private let values = Guarded<[ObjectIdentifier: any Sendable]>([:])

  /// Returns the value of this type, which `make` gives at the first call. It must not hold the
  /// owner of these derivations, or neither would ever be freed.
  public func value<Value: Sendable>(_ make: () -> Value) -> Value {
    let key = ObjectIdentifier(Value.self)
    if let cached = values.with({ $0[key] }) as? Value { return cached }
    let computed = make()
    values.with { $0[key] = computed }
    return computed
  }
}
