import Base
internal import COpenSSL

/// An algorithm that signs JSON Web Tokens (RFC 7518 section 3.1, RFC 8037 section 3.1).
public struct SignatureAlgorithm: Hashable, Sendable {
  public let name: String

  public static let names =
    ["RS", "PS", "ES", "HS"].flatMap { ["\($0)256", "\($0)384", "\($0)512"] } + ["EdDSA"]

  public init?(_ name: String) {
    guard Self.names.contains(name) else { return nil }
    self.name = name
  }

  public var isSymmetric: Bool { name.hasPrefix("HS") }

  private var digestName: String? { name == "EdDSA" ? nil : "SHA" + name.dropFirst(2) }

  /// The size in bytes of each half of an ECDSA signature; 0 for other algorithms.
  private var halfBytes: Int { ["ES256": 32, "ES384": 48, "ES512": 66][name] ?? 0 }

  func accepts(_ key: PublicKey) -> Bool {
    let type = name == "EdDSA" ? "ED25519" : halfBytes > 0 ? "EC" : "RSA"
    // Safety: OpenSSL reads the key and the name during the calls.
    guard unsafe EVP_PKEY_is_a(key.pointer, type) == 1 else { return false }
    return unsafe halfBytes == 0 || halfBytes == (Int(EVP_PKEY_get_bits(key.pointer)) + 7) / 8
  }

  func mac(of message: Bytes, secret: Bytes) -> Bytes {
    var output = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
    var count = 0
    // Safety: each array is borrowed for the call, and its count is given with it.
    let result = unsafe EVP_Q_mac(
      nil, "HMAC", nil, digestName ?? "", nil, secret.array, secret.count, message.array,
      message.count, &output, Int(EVP_MAX_MD_SIZE), &count)
    precondition(unsafe result != nil, "OpenSSL lacks HMAC")
    return Bytes(Array(output[..<count]))
  }

  func signature(of message: Bytes, by key: PrivateKey) -> Bytes? {
    // Safety: the buffer has the maximum signature size that OpenSSL reports for this key.
    var count = unsafe Int(EVP_PKEY_get_size(key.pointer))
    var output = [UInt8](repeating: 0, count: count)
    let isSigned = unsafe withContext(key.pointer, isSigning: true) { context in
      unsafe EVP_DigestSign(context, &output, &count, message.array, message.count) == 1
    }
    guard isSigned else { return nil }
    guard halfBytes > 0 else { return Bytes(Array(output[..<count])) }
    // OpenSSL has written a sequence of two integers, each shorter than 128 bytes.
    var offset = output[1] < 0x80 ? 2 : 3
    var halves: [UInt8] = []
    for _ in 0..<2 {
      let integer = output[(offset + 2)...].prefix(Int(output[offset + 1]))
      halves += ([UInt8](repeating: 0, count: halfBytes) + integer).suffix(halfBytes)
      offset = integer.endIndex
    }
    return Bytes(halves)
  }

  func isValid(_ signature: Bytes, of message: Bytes, by key: PublicKey) -> Bool {
    var encoded = signature.array
    if halfBytes > 0 {
      guard encoded.count == 2 * halfBytes else { return false }
      encoded = DER.sequence(
        DER.integer(Array(encoded[..<halfBytes])) + DER.integer(Array(encoded[halfBytes...])))
    }
    // Safety: OpenSSL reads both arrays during the call.
    return unsafe withContext(key.pointer, isSigning: false) { context in
      unsafe EVP_DigestVerify(context, encoded, encoded.count, message.array, message.count) == 1
    }
  }

  private func withContext(
    _ key: OpaquePointer, isSigning: Bool, _ body: (OpaquePointer) -> Bool
  ) -> Bool {
    // Safety: the context is freed here, with the key's context that it owns.
    guard let context = unsafe EVP_MD_CTX_new() else { return false }
    defer {
      unsafe EVP_MD_CTX_free(context)
      // An invalid signature leaves an error in the thread's OpenSSL error queue.
      ERR_clear_error()
    }
    var keyContext: OpaquePointer?
    let digest = unsafe digestName.flatMap { unsafe EVP_get_digestbyname($0) }
    let started =
      unsafe isSigning
      ? EVP_DigestSignInit(context, &keyContext, digest, nil, key)
      : EVP_DigestVerifyInit(context, &keyContext, digest, nil, key)
    guard started == 1 else { return false }
    if name.hasPrefix("PS") {
      let saltLength = isSigning ? RSA_PSS_SALTLEN_DIGEST : RSA_PSS_SALTLEN_AUTO
      guard unsafe EVP_PKEY_CTX_set_rsa_padding(keyContext, RSA_PKCS1_PSS_PADDING) > 0,
        unsafe EVP_PKEY_CTX_set_rsa_pss_saltlen(keyContext, saltLength) > 0
      else { return false }
    }
    return unsafe body(context)
  }
}
