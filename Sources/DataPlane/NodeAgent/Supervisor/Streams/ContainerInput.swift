import Base
import EventLoop
import Linux

/// The writing end of a process's input: a pipe, or the master of its terminal. Writers stop while
/// it `isFull`, which bounds what waits here.
final class ContainerInput: EventSource {
  let isTerminal: Bool
  /// Runs when the process has taken all that waited, or will never take it.
  var onWritable: () -> Void = {}
  private(set) var isFull = false
  private let loop: EventLoop
  /// Nil once it is closed.
  private var writer: SharedDescriptor?
  private var pending = Bytes()
  private var isEnding = false

  init(_ writer: SharedDescriptor, loop: EventLoop) throws(Errno) {
    try writer.file.setNonblocking()
    isTerminal = writer.file.isTerminal
    self.writer = writer
    self.loop = loop
  }

  func write(_ bytes: Bytes) {
    guard writer != nil, !isEnding else { return }
    pending = pending.isEmpty ? bytes : Bytes(joining: [pending, bytes])
    flush()
  }

  /// Lets the process read an end behind what waits. A terminal has no such end.
  func end() {
    isEnding = !isTerminal
    flush()
  }

  func resize(columns: UInt16, rows: UInt16) throws(Errno) {
    guard isTerminal, let writer else { return }
    try Pseudoterminal.resize(writer.file, columns: columns, rows: rows)
  }

  /// Drops what waits.
  func close() {
    pending = Bytes()
    isEnding = true
    flush()
  }

  func ready(_ readiness: Epoll.Readiness) {
    // A terminal that nobody has open stays full, and would be reported for ever.
    if readiness.contains(.hungUp) { pending = Bytes() }
    flush()
  }

  private func flush() {
    guard let writer else { return }
    do throws(Errno) {
      guard try writePending(to: writer) else {
        if !isFull { try loop.register(writer.file.rawValue, .writable, self) }
        isFull = true
        return
      }
    } catch {
      // The process has closed its input.
      (pending, isEnding) = (Bytes(), true)
    }
    if isFull {
      loop.deregister(writer.file.rawValue)
      isFull = false
      onWritable()
    }
    if isEnding { self.writer = nil }
  }

  /// False where some of it has to wait.
  private func writePending(to writer: SharedDescriptor) throws(Errno) -> Bool {
    do throws(Errno) {
      while !pending.isEmpty { pending = pending.dropFirst(try writer.file.writeSome(pending)) }
    } catch {
      guard error == .wouldBlock else { throw error }
    }
    return pending.isEmpty
  }
}
