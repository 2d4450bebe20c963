internal import Base
internal import CLinux

// Safety: the command line is overwritten with as many bytes as the kernel says that it has.

extension Process {
  /// Copies the calling process, which must have no other thread. The copy is a child of the
  /// caller's parent, leads a session, reads nothing, and writes its output and errors to `output`.
  ///
  /// `ps` shows the copy with `arguments`, cut to the length of the caller's own.
  ///
  /// - Returns: The copy; nil within it.
  public static func forkSibling(
    shownAs arguments: [String], output: borrowing FileDescriptor
  ) throws(Errno) -> Process? {
    let capacity = try Files.read("/proc/self/cmdline").count
    var line = Array(arguments.joined(separator: "\0").utf8.prefix(capacity - 1))
    line += repeatElement(0, count: capacity - line.count)
    let pid = try check(clinux_fork_sibling(output.rawValue))
    guard pid == 0 else { return Process(pid: pid) }
    unsafe clinux_set_command_line(line, line.count)
    return nil
  }
}
