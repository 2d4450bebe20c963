import Base
internal import CLinux
public import Netlink

/// A blocking netlink socket for the network namespace in which it was opened.
///
/// A reply that cannot be decoded causes `Errno.badMessage`.
public struct NetlinkSocket: ~Copyable {
  private let descriptor: FileDescriptor
  private var sequence: UInt32 = 0

  public enum Family: Int32, Sendable {
    case route = 0
    case netfilter = 12
    case generic = 16
  }

  /// The maximum size of a dump's datagrams, however large the reader's buffer is. The kernel
  /// exceeds it only for a single entry that is larger.
  private static let datagramBytes = 32768
  private static let dumpAttemptsMax = 20
  private static let replyTimeoutSeconds: Int32 = 10

  public init(_ family: Family) throws(Errno) {
    descriptor = FileDescriptor(
      owning: try checkErrno(clinux_netlink_open(family.rawValue, Self.replyTimeoutSeconds)))
  }

  /// Sends changes in one datagram and throws the first error. The kernel continues after an error,
  /// so later changes may have been applied.
  public mutating func sendRequests(_ requests: [NetlinkMessage]) throws(Errno) {
    try sendAndReceive(requests) { _ in }
  }

  /// Sends a batch of any size in one datagram, as a transaction of nftables requires, and throws
  /// the first error that is not `ignored`.
  public mutating func sendBatch(_ batch: NetlinkBatch, ignoring ignored: [Errno] = [])
    throws(Errno)
  {
    guard !batch.isEmpty else { return }
    try send(batch.bytes)
    // The kernel has done the work by the time the write returns, so no acknowledgement is needed.
    let (replies, isComplete) = try receivePending()
    for reply in replies {
      if let failure = try Self.failure(in: reply), !ignored.contains(failure) { throw failure }
    }
    guard isComplete else { throw .noBufferSpace }
  }

  public mutating func reply<Value>(
    to request: NetlinkMessage, _ decode: (NetlinkMessage) throws -> Value
  ) throws(Errno) -> Value {
    let message = try reply(to: request)
    return try Self.mappingDecodeErrors { try decode(message) }
  }

  public mutating func reply(to request: NetlinkMessage) throws(Errno) -> NetlinkMessage {
    var reply: NetlinkMessage?
    try sendAndReceive([request]) { reply = $0 }
    guard let reply else { throw .badMessage }
    return reply
  }

  /// Dumps a table and returns the entries that the closure decodes to a non-nil value.
  ///
  /// Restarts if the kernel reports a concurrent change, unless `ignoringChanges` is set. Throws
  /// `Errno.interrupted` after 20 attempts.
  public mutating func dump<Entry>(
    _ request: NetlinkMessage, ignoringChanges: Bool = false,
    _ decode: (NetlinkMessage) throws -> Entry?
  ) throws(Errno) -> [Entry] {
    for _ in 1..<Self.dumpAttemptsMax {
      do {
        return try dumpOnce(request, ignoringChanges: ignoringChanges, decode)
      } catch .interrupted {
        continue
      }
    }
    return try dumpOnce(request, ignoringChanges: ignoringChanges, decode)
  }

  private mutating func dumpOnce<Entry>(
    _ request: NetlinkMessage, ignoringChanges: Bool, _ decode: (NetlinkMessage) throws -> Entry?
  ) throws(Errno) -> [Entry] {
    var entries: [Entry] = []
    try sendAndReceive([request], ignoringChanges: ignoringChanges) { message throws(Errno) in
      if let entry = try Self.mappingDecodeErrors({ try decode(message) }) { entries.append(entry) }
    }
    return entries
  }

  // MARK: - Notifications

  public var rawValue: Int32 { descriptor.rawValue }

  /// Subscribes to a notification group. Afterwards, use the socket only for `receivePending`.
  public func join(group: UInt32) throws(Errno) {
    try checkErrno(clinux_netlink_join(rawValue, group))
  }

  /// Reads all pending messages without blocking. The result is incomplete if the socket buffer
  /// overflowed.
  public func receivePending() throws(Errno) -> (messages: [NetlinkMessage], isComplete: Bool) {
    var messages: [NetlinkMessage] = []
    var isComplete = true
    while true {
      do throws(Errno) {
        messages += try receive(waiting: false)
      } catch .noBufferSpace {
        isComplete = false
      } catch .wouldBlock {
        return (messages, isComplete)
      }
    }
  }

  // MARK: - Datagrams

  private mutating func sendAndReceive(
    _ requests: [NetlinkMessage], ignoringChanges: Bool = false,
    _ visit: (NetlinkMessage) throws(Errno) -> Void
  ) throws(Errno) {
    guard !requests.isEmpty else { return }
    try send(requests)
    // Read all replies even after a failure, so that none is left for the next exchange.
    var failure: Errno?
    var isDone = false
    while !isDone {
      for message in try receive(waiting: true) {
        // Skip stale replies to an exchange that timed out.
        guard sequence &- message.sequence < requests.count else { continue }
        let status = try Self.mappingDecodeErrors(message.statusCode)
        isDone = status != nil && message.sequence == sequence
        do throws(Errno) {
          if message.flags.contains(.dumpInterrupted), !ignoringChanges { throw .interrupted }
          if let failure = try Self.failure(in: message) { throw failure }
          if status == nil { try visit(message) }
        } catch {
          failure = failure ?? error
        }
      }
    }
    if let failure { throw failure }
  }

  /// Sends the requests in one datagram. The kernel always reports errors, so only the last request
  /// asks for an acknowledgement.
  private mutating func send(_ requests: [NetlinkMessage]) throws(Errno) {
    var buffer = ByteBuffer()
    for (index, var request) in requests.enumerated() {
      sequence &+= 1
      request.sequence = sequence
      request.flags.formUnion(index == requests.count - 1 ? [.request, .acknowledge] : .request)
      buffer.write(request.encoded)
    }
    try send(buffer.take())
  }

  private func send(_ datagram: Bytes) throws(Errno) {
    if datagram.count > Self.datagramBytes {
      try checkErrno(clinux_netlink_reserve(rawValue, Int32(clamping: datagram.count)))
    }
    try descriptor.write(datagram)
  }

  private func receive(waiting: Bool) throws(Errno) -> [NetlinkMessage] {
    let bytes = Int(try checkErrno(clinux_netlink_next_size(rawValue, waiting)))
    let datagram = try descriptor.read(waiting ? max(bytes, Self.datagramBytes) : bytes)
    return try Self.mappingDecodeErrors { try NetlinkMessage.decodeAll(in: datagram) }
  }

  private static func failure(in message: NetlinkMessage) throws(Errno) -> Errno? {
    guard let code = try mappingDecodeErrors(message.statusCode), code != 0 else { return nil }
    return Errno(rawValue: code, explanation: try mappingDecodeErrors(message.extendedErrorMessage))
  }

  private static func mappingDecodeErrors<Value>(_ decode: () throws -> Value) throws(Errno)
    -> Value
  {
    do { return try decode() } catch { throw .badMessage }
  }
}
