internal import Base
internal import CLinux

// Safety: the calls write the one value that they are given and keep no pointer.

/// Ways to learn how a process ended without reaping it.
extension Process {
  /// A child of the calling thread that has ended; it is told again until it is reaped. Orphans are
  /// children of a subreaper's main thread.
  public static func peekExitedChild() -> (process: Process, exit: ProcessExit)? {
    var status: Int32 = 0
    let pid = unsafe clinux_peek_child(&status)
    return pid > 0 ? (Process(pid: pid), ProcessExit(status: status)) : nil
  }

  /// How a process ended that its parent has not reaped yet; nil for any other.
  public static func exit(ofZombie pid: Int32, startTicks: UInt64) -> ProcessExit? {
    do throws(Errno) {
      _ = try Files.linkTarget("/proc/\(pid)/exe")
    } catch {
      // To a reader who may not inspect the process, every status reads as 0.
      guard error == .notFound else { return nil }
    }
    do throws(Errno) {
      let line = try Files.read("/proc/\(pid)/stat").text
      guard let found = ProcessStatus.parse(line), found.isZombie, found.startTicks == startTicks,
        let fields = line.split(byte: ")").last?.split(whereSeparator: \.isWhitespace)
      else { return nil }
      // It is field 52 of proc_pid_stat(5), and field 3 is the first behind the command.
      return fields.dropFirst(52 - 3).first.flatMap { Int32($0) }.map(ProcessExit.init(status:))
    } catch {
      // It was reaped meanwhile.
      return nil
    }
  }
}

extension ProcessDescriptor {
  /// How the process ended, once anybody has reaped it; always nil before Linux 6.15.
  public var exit: ProcessExit? {
    let status = clinux_pidfd_exit_status(rawValue)
    return status < 0 ? nil : ProcessExit(status: status)
  }

  /// Opens what the process holds as its descriptor `number`, pidfd_getfd(2).
  public func copyDescriptor(_ number: Int32) throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try check(clinux_pidfd_copy_descriptor(rawValue, number)))
  }
}
