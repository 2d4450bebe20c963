public import Objects

extension StoredObject {
  /// Decodes the value of a record under `/network/`. It is nil for other keys and damaged values.
  public var networkRecord: NetworkChange? {
    guard case .record(let key) = key, let value else { return nil }
    return try? NetworkChange(key: key, value: value)
  }
}
