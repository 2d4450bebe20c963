internal import Base
internal import CLinux

// Safety: the calls write the one value that they are given and keep no pointer.

/// Functions that read the exit status of a process without reaping it.
extension Process {
  /// Returns an exited child of the calling thread. The same child is returned until it is reaped.
  /// Orphans are children of a subreaper's main thread.
  public static func peekExitedChild() -> (process: Process, exit: ProcessExit)? {
    var status: Int32 = 0
    let pid = unsafe clinux_peek_child(&status)
    return pid > 0 ? (Process(pid: pid), ProcessExit(status: status)) : nil
  }

  /// Returns the exit status of a zombie process, or nil for any other process.
  public static func exitStatus(ofZombie pid: Int32, startTicks: UInt64) -> ProcessExit? {
    do throws(Errno) {
      _ = try Files.linkTarget("/proc/\(pid)/exe")
    } catch {
      // Without permission to inspect the process, the status always reads as 0.
      guard error == .notFound else { return nil }
    }
    // The read fails if the process was reaped meanwhile.
    guard let line = try? Files.read("/proc/\(pid)/stat").text,
      let found = ProcessStatus.parse(line), found.isZombie, found.startTicks == startTicks,
      let fields = line.split(byte: ")").last?.split(whereSeparator: \.isWhitespace)
    else { return nil }
    // The status is field 52 of proc_pid_stat(5). Field 3 is the first after the command.
    return fields.dropFirst(52 - 3).first.flatMap { Int32($0) }.map(ProcessExit.init(status:))
  }
}

extension ProcessDescriptor {
  /// The exit status, once the process has been reaped. Always nil before Linux 6.15.
  public var exit: ProcessExit? {
    let status = clinux_pidfd_exit_status(rawValue)
    return status < 0 ? nil : ProcessExit(status: status)
  }

  /// Duplicates descriptor `number` of the process with pidfd_getfd(2).
  public func copyDescriptor(_ number: Int32) throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try checkErrno(clinux_pidfd_copy_descriptor(rawValue, number)))
  }
}
