extension Int64 {
  /// The number as a count of at most 31 bits, or nil if it is negative. Objects that were written
  /// directly to the store have not been validated.
  var asCount: Int64? { self < 0 ? nil : Swift.min(self, Int64(Int32.max)) }
}
