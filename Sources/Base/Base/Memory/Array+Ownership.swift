// Access to elements without copies. Copying an element retains each reference in it, and both the
// retain and the later release are atomic operations.

extension Array {
  /// Calls `body` with an element. A subscript would copy the element for the duration of a call.
  @inlinable
  public func withElement<Result>(at index: Int, _ body: (borrowing Element) -> Result) -> Result {
    span.withElement(at: index, body)
  }

  /// Moves the elements from `start` on into an array of exactly their size.
  @inlinable
  public mutating func removeSuffix(from start: Int) -> [Element] {
    var suffix: [Element] = []
    suffix.reserveCapacity(count - start)
    while count > start { suffix.append(removeLast()) }
    // Safety: the buffer does not leave the closure. It swaps by moving, whereas an array copies.
    unsafe suffix.withUnsafeMutableBufferPointer { unsafe $0.reverse() }
    return suffix
  }
}

// The compiler cannot copy an element that is not known to be copyable, so it borrows it.
extension Span where Element: ~Copyable {
  @inlinable
  func withElement<Result>(at index: Int, _ body: (borrowing Element) -> Result) -> Result {
    body(self[index])
  }
}

extension UnsafeMutablePointer where Pointee: ~Copyable {
  @inlinable
  func withPointee<Result>(_ body: (borrowing Pointee) -> Result) -> Result { body(unsafe pointee) }
}
