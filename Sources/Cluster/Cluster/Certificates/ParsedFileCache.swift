import Base

/// A cache of the values that were parsed from files. A changed file is parsed again.
///
/// OpenSSL needs up to a millisecond for a key or a certificate, and the host agent checks dozens
/// of them after each change to the cluster's hosts, CAs or settings.
struct ParsedFileCache<Value: Sendable>: Sendable {
  private let parse: @Sendable (Bytes) throws -> Value
  private let entries = Guarded<[String: (contents: Bytes, value: Value)]>([:])

  init(_ parse: @escaping @Sendable (Bytes) throws -> Value) {
    self.parse = parse
  }

  func value(of path: String, contents: Bytes) throws -> Value {
    if let entry = entries.withLock({ $0[path] }), entry.contents == contents { return entry.value }
    let value = try parse(contents)
    entries.withLock { $0[path] = (contents, value) }
    return value
  }
}
