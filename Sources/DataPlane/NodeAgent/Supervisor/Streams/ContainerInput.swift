import Base
import EventLoop
import Linux

/// The writing end of a process's stdin: a pipe, or the master of its terminal. Writers must stop
/// while `isFull` is true, which bounds the buffer.
final class ContainerInput: EventSource {
  let isTerminal: Bool
  /// Called when the process has read all buffered input, or will never read it.
  var onWritable: () -> Void = {}
  private(set) var isFull = false
  private let loop: EventLoop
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

  /// Sends EOF after the buffered input. It has no effect on a terminal.
  func sendEOF() {
    isEnding = !isTerminal
    flush()
  }

  func resize(columns: UInt16, rows: UInt16) throws(Errno) {
    guard isTerminal, let writer else { return }
    try Pseudoterminal.resize(writer.file, columns: columns, rows: rows)
  }

  func close() {
    pending = Bytes()
    isEnding = true
    flush()
  }

  func handleReadiness(_ readiness: Epoll.Readiness) {
    // A terminal that no process has open stays full, and would be reported as ready forever.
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

  /// Returns false if some input remains buffered.
  private func writePending(to writer: SharedDescriptor) throws(Errno) -> Bool {
    try ignoringErrno(.wouldBlock) { () throws(Errno) in
      while !pending.isEmpty { pending = pending.dropFirst(try writer.file.writeSome(pending)) }
    }
    return pending.isEmpty
  }
}
