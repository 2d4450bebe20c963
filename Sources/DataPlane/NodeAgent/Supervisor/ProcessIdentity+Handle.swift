import Base
public import Linux
public import NodeAgentCore

extension ProcessIdentity {
  /// Identifies a child process, whose PID is not reused until it is reaped.
  public init(ofChild pid: Int32, boot: String) throws(Errno) {
    guard let status = try ProcessStatus.read(pid: pid) else { throw .noProcess }
    self.init(pid: pid, startTicks: status.startTicks, boot: boot)
  }

  /// Returns a handle to this exact process, which may be a zombie, or nil if it was reaped.
  func openProcessDescriptor(boot: String) throws(Errno) -> ProcessDescriptor? {
    guard boot == self.boot else { return nil }
    do throws(Errno) {
      let handle = try ProcessDescriptor(pid: pid)
      // The PID may have been reused, so check the start time after opening the handle.
      guard try ProcessStatus.read(pid: pid)?.startTicks == startTicks else { return nil }
      return handle
    } catch {
      // EINVAL and ENOENT mean that the PID now belongs to a thread.
      guard [.noProcess, .invalid, .notFound].contains(error) else { throw error }
      return nil
    }
  }

  /// It is not an error if the process has exited.
  public func signal(_ signal: Signal, boot: String) throws(Errno) {
    guard let handle = try openProcessDescriptor(boot: boot) else { return }
    try ignoringErrno(.noProcess) { () throws(Errno) in try handle.signal(signal) }
  }

  /// Blocks until the process exits. Returns false if it is still running after `timeout`.
  public func waitForExit(within timeout: Duration, boot: String) throws(Errno) -> Bool {
    guard let handle = try openProcessDescriptor(boot: boot) else { return true }
    let milliseconds = Int32(clamping: timeout.milliseconds)
    return try Epoll.wait(for: .readable, on: handle.rawValue, milliseconds: milliseconds) != nil
  }

  /// Whether the process is unreaped and has called exec, so that its exit code is its program's.
  func hasCalledExec() throws(Errno) -> Bool {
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
