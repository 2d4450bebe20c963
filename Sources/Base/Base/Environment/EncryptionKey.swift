/// A key that encrypts and authenticates. A pure target has no cipher, so the shell brings it.
public protocol EncryptionKey: Sendable {
  /// Tells keys apart in files and messages, and gives nothing of the key away.
  var name: UInt64 { get }
  /// Returns `plain` encrypted, and bound to `context`, which is not stored.
  func seal(_ plain: Bytes, context: Bytes) -> Bytes
  /// Returns nil unless this key made exactly these bytes for this context.
  func open(_ sealed: Bytes, context: Bytes) -> Bytes?
}
