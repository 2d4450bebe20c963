public import Base
internal import COpenSSL

/// A key of 256 bits that encrypts and authenticates any number of messages.
///
/// Each message is encrypted with its own key, the HMAC-SHA256 of 16 random bytes under this key,
/// using AES-256-GCM (NIST SP 800-38D) and an all-zero nonce. Random nonces under a single key
/// would be safe for only 2^32 messages, which a busy log writes within weeks.
///
/// A sealed message is the 16 random bytes, the ciphertext and a tag of 16 bytes.
public struct SymmetricKey: EncryptionKey {
  public static let byteCount = 32
  private static let saltBytes = 16
  private static let tagBytes = 16
  private static let nonce = [UInt8](repeating: 0, count: 12)

  private let secret: [UInt8]

  /// Fails unless there are exactly `byteCount` bytes.
  public init?(_ secret: Bytes) {
    guard secret.count == Self.byteCount else { return nil }
    self.secret = secret.array
  }

  /// Derives a key from a passphrase with PBKDF2-HMAC-SHA256 (RFC 8018, section 5.2).
  public init(passphrase: Bytes, salt: Bytes, iterations: UInt32) {
    var key = [UInt8](repeating: 0, count: Self.byteCount)
    let characters = passphrase.array.map { CChar(truncatingIfNeeded: $0) }
    // Safety: each array is borrowed for the call, and its count is given with it.
    let result = unsafe PKCS5_PBKDF2_HMAC(
      characters, Int32(clamping: characters.count), salt.array, Int32(clamping: salt.count),
      Int32(clamping: max(1, iterations)), EVP_sha256(), Int32(Self.byteCount), &key)
    precondition(result == 1, "OpenSSL lacks PBKDF2")
    secret = key
  }

  /// A fingerprint that identifies the key without revealing it.
  public var name: UInt64 {
    deriveKey(from: "fingerprint").prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
  }

  /// Encrypts a message of less than 2 GiB, and binds it to `context`, which is not stored.
  public func seal(_ plain: Bytes, context: Bytes) -> Bytes {
    let salt = SecureRandom.bytes(Self.saltBytes)
    var tag = [UInt8](repeating: 0, count: Self.tagBytes)
    guard
      let body = encryptOrDecrypt(plain, salt: salt, context: context, tag: &tag, isSealing: true)
    else { preconditionFailure("OpenSSL lacks AES-GCM: \(popOpenSSLError())") }
    return Bytes(joining: [salt, body, Bytes(tag)])
  }

  /// Returns nil unless `seal` produced exactly these bytes with this key and context.
  public func open(_ sealed: Bytes, context: Bytes) -> Bytes? {
    let end = sealed.count - Self.tagBytes
    guard end >= Self.saltBytes, end <= Int32.max else { return nil }
    var tag = sealed.dropFirst(end).array
    return encryptOrDecrypt(
      sealed[Self.saltBytes..<end], salt: sealed.prefix(Self.saltBytes), context: context,
      tag: &tag, isSealing: false)
  }

  private func deriveKey(from input: Bytes) -> [UInt8] {
    var key = [UInt8](repeating: 0, count: Self.byteCount)
    // Safety: each array is borrowed for the call, and its count is given with it.
    let result = unsafe EVP_Q_mac(
      nil, "HMAC", nil, "SHA256", nil, secret, secret.count, input.array, input.count, &key,
      Self.byteCount, nil)
    precondition(unsafe result != nil, "OpenSSL lacks HMAC-SHA256")
    return key
  }

  /// Encrypts and fills in the tag, or decrypts and checks it.
  private func encryptOrDecrypt(
    _ input: Bytes, salt: Bytes, context: Bytes, tag: inout [UInt8], isSealing: Bool
  ) -> Bytes? {
    // Safety: the cipher is freed here. GCM writes as many bytes as it reads, and none on
    // finalization.
    let cipher = unsafe EVP_CIPHER_CTX_new()
    defer { unsafe EVP_CIPHER_CTX_free(cipher) }
    let (source, key, tagBytes) = (input.array, deriveKey(from: salt), Int32(Self.tagBytes))
    var output = [UInt8](repeating: 0, count: source.count)
    var (count, end): (Int32, UInt8) = (0, 0)
    guard
      unsafe EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nil, key, Self.nonce, isSealing ? 1 : 0)
        == 1,
      unsafe EVP_CipherUpdate(cipher, nil, &count, context.array, Int32(context.count)) == 1,
      unsafe EVP_CipherUpdate(cipher, &output, &count, source, Int32(source.count)) == 1,
      unsafe isSealing || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, tagBytes, &tag) == 1,
      unsafe EVP_CipherFinal_ex(cipher, &end, &count) == 1,
      unsafe !isSealing || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, tagBytes, &tag) == 1
    else { return nil }
    return Bytes(output)
  }
}
