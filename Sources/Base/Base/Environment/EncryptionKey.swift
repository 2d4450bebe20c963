/// A key for authenticated encryption. The protocol lets modules encrypt without linking OpenSSL.
public protocol EncryptionKey: Sendable {
  /// An identifier of the key in files and messages, which reveals nothing about the key.
  var name: UInt64 { get }
  /// Returns `plain` encrypted, and bound to `context`, which is not stored.
  func seal(_ plain: Bytes, context: Bytes) -> Bytes
  /// Returns the plaintext, or nil unless this key sealed exactly these bytes for this context.
  func open(_ sealed: Bytes, context: Bytes) -> Bytes?
}
