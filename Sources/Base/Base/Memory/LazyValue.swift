public import Synchronization

/// A value that is computed on first use and then cached, as a property of an immutable class.
///
/// It takes no lock, and allocates nothing before its first use. If threads race, each computes the
/// value and one result is kept.
@safe public struct LazyValue<Value: Sendable>: ~Copyable, @unchecked Sendable {
  // A pointer, because each read through a class reference would retain and release it.
  // Safety: the value is initialized before its address is published, never changes afterwards, and
  // is freed only by `deinit`.
  @usableFromInline let address: Atomic<UnsafeMutablePointer<Value>?>

  @inlinable public init() { unsafe address = Atomic(nil) }

  @inlinable deinit {
    unsafe address.load(ordering: .acquiring)?.deinitialize(count: 1).deallocate()
  }

  @inlinable public var isComputed: Bool { unsafe address.load(ordering: .relaxed) != nil }

  @inlinable public func value(_ compute: () -> Value) -> Value {
    withValue(computedBy: compute) { copy $0 }
  }

  /// Calls `body` with the value, without copying it.
  @inlinable public func withValue<Result>(
    computedBy compute: () -> Value, _ body: (borrowing Value) -> Result
  ) -> Result {
    defer { extendLifetime(self) }
    return unsafe (address.load(ordering: .acquiring) ?? publish(compute())).withPointee(body)
  }

  /// Stores the value unless another thread was first. Returns the address of the stored value.
  @inlinable func publish(_ value: Value) -> UnsafeMutablePointer<Value> {
    let own = UnsafeMutablePointer<Value>.allocate(capacity: 1)
    unsafe own.initialize(to: value)
    let result = unsafe address.compareExchange(
      expected: nil, desired: own, ordering: .acquiringAndReleasing)
    guard let earlier = unsafe result.original else { return unsafe own }
    unsafe own.deinitialize(count: 1).deallocate()
    return unsafe earlier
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
