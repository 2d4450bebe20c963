public import Synchronization

/// A value that is computed on first use and then cached, as a property of an immutable class.
///
/// It takes no lock, and allocates nothing before its first use. If threads race, each computes the
/// value and one result is kept.
public struct LazyValue<Value: Sendable>: ~Copyable, Sendable {
  @usableFromInline final class Box: Sendable {
    @usableFromInline let value: Value

    @inlinable init(_ value: Value) { self.value = value }
  }

  @usableFromInline let reference: AtomicLazyReference<Box>

  @inlinable public init() { reference = AtomicLazyReference() }

  @inlinable public func value(_ compute: () -> Value) -> Value {
    (reference.load() ?? reference.storeIfNil(Box(compute()))).value
  }
}

/// A set of the four most recently inserted numbers, for use as a property of an immutable class.
/// It never contains zero. If threads race, an insertion may be lost.
public struct RecentlyInsertedNumbers: ~Copyable, Sendable {
  private let word = Atomic<UInt64>(0)

  public init() {}

  public func contains(_ number: UInt16) -> Bool {
    let word = word.load(ordering: .relaxed)
    return number != 0
      && (0..<4).contains { UInt16(truncatingIfNeeded: word >> (16 * $0)) == number }
  }

  public func insert(_ number: UInt16) {
    word.store(word.load(ordering: .relaxed) << 16 | UInt64(number), ordering: .relaxed)
  }
}
