internal import Base
internal import COpenSSL

/// The ciphertext of one TLS session, which OpenSSL reads and writes through a BIO.
///
/// OpenSSL's memory BIO would copy all bytes once more in each direction, and overwrites its memory
/// with zeros whenever it grows or is freed.
@safe final class CiphertextBuffers {
  /// The received bytes that OpenSSL has not read yet.
  var input = Bytes()
  /// The bytes for the peer.
  var output = ByteBuffer()
  /// The bytes that OpenSSL has read since the session last decrypted a record.
  var incompleteRecordBytes = 0

  /// An upper bound for the plaintext that the received bytes contain.
  var plaintextBytesMax: Int { incompleteRecordBytes + input.count }

  /// Creates a BIO for these buffers. It does not retain them, and must be freed before they are.
  func makeBIO() -> OpaquePointer {
    guard let bio = unsafe BIO_new(Self.method) else {
      preconditionFailure("out of memory for a TLS session")
    }
    unsafe BIO_set_data(bio, Unmanaged.passUnretained(self).toOpaque())
    unsafe BIO_set_init(bio, 1)
    return unsafe bio
  }

  /// Moves input to the start of `target`, and returns the number of bytes.
  private func moveInput(to target: UnsafeMutableRawBufferPointer) -> Int {
    let count = min(input.count, target.count)
    // Safety: at most as many bytes are copied as the target holds.
    unsafe input.prefix(count).withUnsafeBytes { unsafe target.copyMemory(from: $0) }
    // An empty slice would retain the caller's buffer, which then could not be reused.
    input = count == input.count ? Bytes() : input.dropFirst(count)
    incompleteRecordBytes += count
    return count
  }

  private static func buffers(of bio: OpaquePointer?) -> CiphertextBuffers {
    // Safety: `makeBIO` has set the data, and the buffers outlive the BIO.
    unsafe Unmanaged<CiphertextBuffers>.fromOpaque(BIO_get_data(bio)).takeUnretainedValue()
  }

  /// The flags that tell OpenSSL that more input will arrive.
  private static let retryReadFlags = BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY

  // Safety: OpenSSL only reads the table of functions, which is never freed. It passes memory that
  // is valid for `count` bytes during each call.
  nonisolated(unsafe) private static let method: OpaquePointer? = {
    let method = unsafe BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "ciphertext")
    guard unsafe method != nil else { preconditionFailure("out of memory for TLS") }
    unsafe BIO_meth_set_read(method) { bio, start, count in
      let target = unsafe UnsafeMutableRawBufferPointer(start: start, count: Int(count))
      let moved = unsafe CiphertextBuffers.buffers(of: bio).moveInput(to: target)
      guard moved > 0 else {
        unsafe BIO_set_flags(bio, CiphertextBuffers.retryReadFlags)
        return -1
      }
      unsafe BIO_clear_flags(bio, CiphertextBuffers.retryReadFlags)
      return Int32(moved)
    }
    unsafe BIO_meth_set_write(method) { bio, start, count in
      let source = unsafe UnsafeRawBufferPointer(start: start, count: Int(count))
      unsafe CiphertextBuffers.buffers(of: bio).output.write(unsafe: source)
      unsafe BIO_clear_flags(bio, CiphertextBuffers.retryReadFlags)
      return count
    }
    // A flush has nothing to do, and no other command is supported.
    unsafe BIO_meth_set_ctrl(method) { _, command, _, _ in command == BIO_CTRL_FLUSH ? 1 : 0 }
    return unsafe method
  }()
}
