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

/// A set of the eight most recently inserted numbers, for use as a property of an immutable class.
/// It never contains zero. If threads race, an insertion may be lost.
public struct RecentlyInsertedNumbers: ~Copyable, Sendable {
  private let newer = Atomic<UInt64>(0)
  private let older = Atomic<UInt64>(0)

  public init() {}

  public func contains(_ number: UInt16) -> Bool {
    guard number != 0 else { return false }
    if Self.contains(number, in: newer.load(ordering: .relaxed)) { return true }
    return Self.contains(number, in: older.load(ordering: .relaxed))
  }

  public func insert(_ number: UInt16) {
    let word = newer.load(ordering: .relaxed)
    older.store(older.load(ordering: .relaxed) << 16 | word >> 48, ordering: .relaxed)
    newer.store(word << 16 | UInt64(number), ordering: .relaxed)
  }

  private static func contains(_ number: UInt16, in word: UInt64) -> Bool {
    (0..<4).contains { UInt16(truncatingIfNeeded: word >> (16 * $0)) == number }
  }
}
