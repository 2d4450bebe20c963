public import Base
internal import CLinux

/// An open file, socket or kernel object. It is closed when this value is destroyed.
public struct FileDescriptor: ~Copyable, Sendable {
  /// The descriptor number, for `Epoll` and for calls that do not take ownership.
  public let rawValue: Int32

  /// Takes ownership of a descriptor. No other code may close it.
  public init(owning rawValue: Int32) {
    precondition(rawValue >= 0, "a descriptor is not negative")
    self.rawValue = rawValue
  }

  deinit {
    // Errors from close(2) concern earlier writes, and `sync` has already reported them.
    _ = clinux_close(rawValue)
  }

  /// Closes the descriptor and throws any error from close(2).
  public consuming func close() throws(Errno) {
    let number = rawValue
    discard self
    try checkErrno(clinux_close(number))
  }

  /// Returns the descriptor number and gives up ownership. The caller must close it.
  public consuming func releaseDescriptor() -> Int32 {
    let number = rawValue
    discard self
    return number
  }

  /// A second descriptor for the same open file, closed on exec.
  public borrowing func duplicate() throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try checkErrno(clinux_duplicate(rawValue)))
  }

  public borrowing func setNonblocking() throws(Errno) {
    try checkErrno(clinux_nonblocking(rawValue))
  }

  /// Reads up to `count` bytes. Returns no bytes at the end of the file, and throws
  /// `Errno.wouldBlock` if no data is available yet.
  public borrowing func read(_ count: Int) throws(Errno) -> Bytes {
    let number = rawValue
    return try unsafe readBytes(count) { unsafe clinux_read(number, $0, count) }
  }

  /// Reads `count` bytes from `offset`, or fewer at the end of the file.
  public borrowing func read(_ count: Int, at offset: UInt64) throws(Errno) -> Bytes {
    let number = rawValue
    return try unsafe readBytes(count) { pointer in
      var done: Int64 = 0
      while done < count {
        // Safety: writes after the bytes already read, and at most `count` bytes in total.
        let bytesRead = unsafe clinux_pread(
          number, pointer?.advanced(by: Int(done)), count - Int(done), Int64(offset) + done)
        if bytesRead < 0 { return bytesRead }
        if bytesRead == 0 { break }
        done += bytesRead
      }
      return done
    }
  }

  public borrowing func readToEnd() throws(Errno) -> Bytes {
    var buffer = ByteBuffer()
    while true {
      let part = try read(65536)
      if part.isEmpty { return buffer.take() }
      buffer.write(part)
    }
  }

  /// Writes a prefix of `bytes` and returns the number of bytes written.
  @discardableResult
  public borrowing func writeSome(_ bytes: Bytes) throws(Errno) -> Int {
    let number = rawValue
    // Safety: the kernel reads the borrowed bytes during the call.
    let written = unsafe bytes.withUnsafeBytes { pointer in
      unsafe clinux_write(number, pointer.baseAddress, pointer.count)
    }
    return Int(try checkErrno(written))
  }

  public borrowing func write(_ bytes: Bytes) throws(Errno) {
    var rest = bytes
    while !rest.isEmpty { rest = rest.dropFirst(try writeSome(rest)) }
  }

  public borrowing func write(_ bytes: Bytes, at offset: UInt64) throws(Errno) {
    let number = rawValue
    // Safety: the kernel reads the borrowed bytes during the call, from within their bounds.
    let outcome: Int64 = unsafe bytes.withUnsafeBytes { pointer in
      var done = 0
      while done < pointer.count {
        let written = unsafe clinux_pwrite(
          number, pointer.baseAddress?.advanced(by: done), pointer.count - done,
          Int64(offset) + Int64(done))
        if written < 0 { return written }
        done += Int(written)
      }
      return 0
    }
    try checkErrno(outcome)
  }

  /// Makes the written data and the file size durable with fdatasync(2).
  public borrowing func syncData() throws(Errno) { try checkErrno(clinux_fdatasync(rawValue)) }

  /// Calls fsync(2). For a directory, this makes its entries durable.
  public borrowing func sync() throws(Errno) { try checkErrno(clinux_fsync(rawValue)) }

  /// Throws `Errno.notSupported` if the file system cannot preallocate space.
  public borrowing func allocate(from offset: UInt64, count: UInt64) throws(Errno) {
    try checkErrno(clinux_allocate(rawValue, Int64(offset), Int64(count)))
  }

  public borrowing func truncate(to size: UInt64) throws(Errno) {
    try checkErrno(clinux_truncate(rawValue, Int64(size)))
  }

  public borrowing func status() throws(Errno) -> FileStatus {
    var status = clinux_status()
    try checkErrno(unsafe clinux_fstatus(rawValue, &status))
    return FileStatus(status)
  }

  /// Calls flock(2) without blocking. Returns false if another open file holds the lock. The lock
  /// is released when the last descriptor of this open file is closed, even by a crash.
  public borrowing func tryLock(exclusive: Bool = true) throws(Errno) -> Bool {
    try checkErrno(clinux_lock(rawValue, exclusive ? 1 : 0, 0)) == 1
  }

  /// flock(2); blocks until the lock is free.
  public borrowing func lock(exclusive: Bool = true) throws(Errno) {
    try checkErrno(clinux_lock(rawValue, exclusive ? 1 : 0, 1))
  }

  public borrowing func unlock() throws(Errno) { try checkErrno(clinux_unlock(rawValue)) }

  public var isTerminal: Bool { clinux_is_terminal(rawValue) == 1 }

}

/// Returns the bytes that `body` reads into a new buffer, or throws its negated errno.
private func readBytes(_ count: Int, _ body: (UnsafeMutableRawPointer?) -> Int64) throws(Errno)
  -> Bytes
{
  var outcome: Int64 = 0
  // Safety: `body` writes at most `count` bytes and returns the number written.
  let array = unsafe [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
    outcome = unsafe body(UnsafeMutableRawPointer(buffer.baseAddress))
    filled = max(0, Int(outcome))
  }
  try checkErrno(outcome)
  return Bytes(array)
}

/// The two ends of a pipe, closed on exec.
public struct Pipe: ~Copyable {
  public var reader: FileDescriptor
  public var writer: FileDescriptor

  public init() throws(Errno) {
    var ends: [Int32] = [-1, -1]
    // Safety: the call writes two descriptors.
    try checkErrno(unsafe clinux_pipe(&ends))
    reader = FileDescriptor(owning: ends[0])
    writer = FileDescriptor(owning: ends[1])
  }

  /// Returns the read end and closes the write end, so that this process does not keep the pipe
  /// open.
  public consuming func takeReader() -> FileDescriptor { reader }

  public consuming func takeWriter() -> FileDescriptor { writer }
}

/// The standard streams of the process. They are never closed.
public enum StandardStream: Int32, Sendable {
  case input = 0
  case output = 1
  case error = 2

  public var isTerminal: Bool { clinux_is_terminal(rawValue) == 1 }

  public var terminalColumns: Int? {
    let columns = clinux_terminal_columns(rawValue)
    return columns > 0 ? Int(columns) : nil
  }

  public var terminalRows: Int? {
    let rows = clinux_terminal_rows(rawValue)
    return rows > 0 ? Int(rows) : nil
  }

  /// Writes all bytes; blocks while the reader is slow.
  public func write(_ bytes: Bytes) throws(Errno) {
    var rest = bytes
    while !rest.isEmpty {
      // Safety: the kernel reads the borrowed bytes during the call.
      let written = unsafe rest.withUnsafeBytes { pointer in
        unsafe clinux_write(rawValue, pointer.baseAddress, pointer.count)
      }
      rest = rest.dropFirst(Int(try checkErrno(written)))
    }
  }

  /// Reads up to `count` bytes. Returns no bytes at the end of the stream.
  public func read(_ count: Int) throws(Errno) -> Bytes {
    // Safety: the call writes at most `count` bytes and returns the number written.
    try unsafe readBytes(count) { unsafe clinux_read(rawValue, $0, count) }
  }
}
