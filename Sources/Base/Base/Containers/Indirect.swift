/// A property that is stored on the heap and copied on write.
///
/// Copying a struct retains each reference in it, and the compiler generates that code for every
/// type that contains the struct. Storing large fields indirectly saves run time and compile time.
@propertyWrapper
public struct Indirect<Value> {
  /// An array of one element, which provides copy-on-write without unsafe code.
  @usableFromInline var storage: [Value]

  @inlinable public init(wrappedValue: Value) { storage = [wrappedValue] }

  @inlinable public var wrappedValue: Value {
    _read { yield storage[0] }
    _modify { yield &storage[0] }
  }
}

/// An optional property that is stored on the heap, with no allocation while it is nil.
@propertyWrapper
public struct IndirectOptional<Value> {
  // The heap storage. It is a class, because Swift 6.3 crashes on a `consuming` parameter that has
  // a property of an indirect enum type.
  @usableFromInline final class Box {
    @usableFromInline let value: Value

    @inlinable init(_ value: Value) { self.value = value }
  }

  @usableFromInline var box: Box?

  @inlinable public init(wrappedValue: Value?) { box = wrappedValue.map(Box.init) }

  @inlinable public var wrappedValue: Value? {
    get { box?.value }
    set { self = Self(wrappedValue: newValue) }
    _modify {
      var value = wrappedValue
      // Release the box during the mutation, because a second reference would force a copy of the
      // collections in the value.
      box = nil
      defer { self = Self(wrappedValue: value) }
      yield &value
    }
  }
}

extension Indirect: Sendable where Value: Sendable {}
extension Indirect: Equatable where Value: Equatable {}
extension Indirect: Hashable where Value: Hashable {}
extension IndirectOptional: Sendable where Value: Sendable {}
extension IndirectOptional.Box: Sendable where Value: Sendable {}

extension IndirectOptional: Equatable where Value: Equatable {
  @inlinable public static func == (left: Self, right: Self) -> Bool {
    left.wrappedValue == right.wrappedValue
  }
}

extension IndirectOptional: Hashable where Value: Hashable {
  public func hash(into hasher: inout Hasher) { hasher.combine(wrappedValue) }
}
