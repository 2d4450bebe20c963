internal import Base
internal import CLinux

// Safety: the command line is overwritten with exactly the number of bytes that the kernel reports.

extension Process {
  /// Forks the calling process, which must be single-threaded. The new process is a child of the
  /// caller's parent, leads a session, has no input, and writes its output and errors to `output`.
  ///
  /// `ps` shows the new process with `arguments`, truncated to the length of the caller's command
  /// line.
  ///
  /// - Returns: The new process in the caller, and nil in the new process.
  public static func forkSibling(
    shownAs arguments: [String], output: borrowing FileDescriptor
  ) throws(Errno) -> Process? {
    let capacity = try Files.read("/proc/self/cmdline").count
    var line = Array(arguments.joined(separator: "\0").utf8.prefix(capacity - 1))
    line += repeatElement(0, count: capacity - line.count)
    let pid = try checkErrno(clinux_fork_sibling(output.rawValue))
    guard pid == 0 else { return Process(pid: pid) }
    unsafe clinux_set_command_line(line, line.count)
    return nil
  }
}
