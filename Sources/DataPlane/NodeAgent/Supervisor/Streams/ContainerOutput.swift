import Base
import EventLoop
import Linux

/// The reading end of a process's stdout or stderr.
final class ContainerOutput: EventSource {
  private let loop: EventLoop
  private let reader: FileDescriptor
  /// Nil once the output is being discarded.
  private var handler: ((Bytes, _ isEnd: Bool) -> Void)?
  private var discardedBytes = 0
  private var state = State.paused

  private enum State { case reading, paused, closed }

  private static let readBytes = 16 << 10
  /// The maximum number of bytes to drain. No pipe holds more, so any further data comes from a
  /// writer that outlives the process.
  private static let drainBytesMax = 1 << 20
  /// The rate limit for discarding output, whose CPU time is not charged to the pod.
  private static let discardBurst = (bytes: 256 << 10, pause: Duration.milliseconds(20))

  init(
    _ reader: consuming FileDescriptor, loop: EventLoop,
    handler: @escaping (Bytes, _ isEnd: Bool) -> Void
  ) throws(Errno) {
    self.loop = loop
    self.reader = reader
    self.handler = handler
    try self.reader.setNonblocking()
    try resume()
  }

  /// Stops reading until `resume`. The pipe then fills, which blocks its writer.
  func pause() {
    guard state == .reading else { return }
    loop.deregister(reader.rawValue)
    state = .paused
  }

  func resume() throws(Errno) {
    guard state == .paused else { return }
    try loop.register(reader.rawValue, .readable, self)
    state = .reading
  }

  func handleReadiness(_ readiness: Epoll.Readiness) {
    let count = readOnce()
    guard handler == nil else { return }
    discardedBytes += count
    guard discardedBytes >= Self.discardBurst.bytes else { return }
    discardedBytes = 0
    pause()
    loop.schedule(after: Self.discardBurst.pause) { [self] in discardFurtherOutput() }
  }

  /// Delivers the buffered output and closes the stream.
  func drain() {
    readBuffered()
    close()
  }

  /// Delivers the buffered output and discards the rest.
  func drainAndDiscardRest() {
    readBuffered()
    discardFurtherOutput()
  }

  /// Reads and drops output until the last writer has closed, so that none gets SIGPIPE. The loop
  /// keeps this object alive until then.
  func discardFurtherOutput() {
    handler = nil
    do { try resume() } catch { close() }
  }

  private func readBuffered() {
    var drained = 0
    while state != .closed, drained < Self.drainBytesMax {
      let count = readOnce()
      if count == 0 { break }
      drained += count
    }
  }

  func close() {
    guard state != .closed else { return }
    pause()
    state = .closed
    handler?(Bytes(), true)
  }

  /// Returns the number of bytes read, or 0 if none are available or the stream has ended.
  private func readOnce() -> Int {
    do throws(Errno) {
      let bytes = try reader.read(Self.readBytes)
      if bytes.isEmpty { close() } else { handler?(bytes, false) }
      return bytes.count
    } catch {
      // A terminal signals EOF with an error.
      if error != .wouldBlock { close() }
      return 0
    }
  }
}
