import Base
import Linux
import NodeAgentCore

extension ProcessIdentity {
  /// Names a child, which keeps its pid until it is reaped.
  init(ofChild pid: Int32, boot: String) throws(Errno) {
    guard let status = try ProcessStatus.read(pid: pid) else { throw .noProcess }
    self.init(pid: pid, startTicks: status.startTicks, boot: boot)
  }

  /// A handle on this very process, which may be a zombie; nil once it was reaped.
  func handle(boot: String) throws(Errno) -> ProcessDescriptor? {
    guard boot == self.boot else { return nil }
    do throws(Errno) {
      let handle = try ProcessDescriptor(pid: pid)
      // The handle is on whoever has the pid now.
      guard try ProcessStatus.read(pid: pid)?.startTicks == startTicks else { return nil }
      return handle
    } catch {
      // The last two say that the number is a thread's by now.
      guard [.noProcess, .invalid, .notFound].contains(error) else { throw error }
      return nil
    }
  }

  /// Signals this very process; it is no error if it has ended.
  func signal(_ signal: Signal, boot: String) throws(Errno) {
    guard let handle = try handle(boot: boot) else { return }
    try ignoringErrno(.noProcess) { () throws(Errno) in try handle.signal(signal) }
  }

  /// Blocks until it has ended; false where it still lives after the limit.
  func waitForExit(within timeout: Duration, boot: String) throws(Errno) -> Bool {
    guard let handle = try handle(boot: boot) else { return true }
    var epoll = try Epoll()
    try epoll.add(handle.rawValue, .readable, data: 0)
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    try epoll.wait(milliseconds: Int32(clamping: timeout.milliseconds), into: &events)
    return !events.isEmpty
  }

  /// Whether it has not been reaped and got past its gate, so that its code is its program's.
  func hasExecuted() throws(Errno) -> Bool {
    guard let status = try ProcessStatus.read(pid: pid) else { return false }
    return status.startTicks == startTicks && status.hasExecuted
  }
}

extension ProcessExitStatus {
  init(_ exit: ProcessExit) {
    switch exit {
    case .exited(let code): self.init(code: code)
    case .killed(let signal): self.init(code: 0, signal: signal.number)
    }
  }
}
