extension String {
  /// The string, or nil if it is empty, as an unset field of an API object is.
  public var nonEmpty: String? { isEmpty ? nil : self }
}
