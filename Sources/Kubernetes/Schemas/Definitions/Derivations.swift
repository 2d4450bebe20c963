import Base

/// Keeps one value of each type that is made of something immutable.
public final class Derivations: Sendable {
  private let values = Guarded<[ObjectIdentifier: any Sendable]>([:])

  /// Returns the value of this type, which `make` gives at the first call. It must not hold the
  /// owner of these derivations, or neither would ever be freed.
  public func value<Value: Sendable>(_ make: () -> Value) -> Value {
    let key = ObjectIdentifier(Value.self)
    if let known = values.with({ $0[key] }) as? Value { return known }
    let made = make()
    values.with { $0[key] = made }
    return made
  }
}
