import Base
import ClusterCore
import Linux

/// A cache of the values that were parsed from files. A changed file is parsed again.
///
/// OpenSSL needs up to a millisecond for a key or a certificate, and the host agent checks dozens
/// of them after each change to the cluster's hosts, CAs or settings.
struct ParsedFileCache<Value: Sendable>: Sendable {
  let parse: @Sendable (Bytes) throws -> Value
  private let entries = Guarded<[String: (contents: Bytes, value: Value)]>([:])

  /// Returns nil if the file is missing, or if it is damaged and there is no advice for that.
  func read(_ path: String, ifDamaged advice: String?) throws -> Value? {
    guard let contents = try Files.readIfPresent(path) else { return nil }
    if let entry = entries.withLock({ $0[path] }), entry.contents == contents { return entry.value }
    do {
      let value = try parse(contents)
      entries.withLock { $0[path] = (contents, value) }
      return value
    } catch {
      guard let advice else { return nil }
      throw CommandError("cannot parse \(path): \(error)", advice: advice)
    }
  }
}
