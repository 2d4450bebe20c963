internal import CLinux

/// Pseudoterminals; see pty(7). A program runs on the peer side, and the master side provides its
/// input and reads its output.
public enum Pseudoterminal {
  /// Opens a new terminal and returns its master. Reads fail with `inputOutput` once the peer is
  /// closed.
  public static func open() throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try checkErrno(clinux_terminal_open()))
  }

  public static func openPeer(of master: borrowing FileDescriptor) throws(Errno) -> FileDescriptor {
    FileDescriptor(owning: try checkErrno(clinux_terminal_open_peer(master.rawValue)))
  }

  /// Sets the size; the program in the foreground gets SIGWINCH.
  public static func resize(
    _ master: borrowing FileDescriptor, columns: UInt16, rows: UInt16
  ) throws(Errno) {
    try checkErrno(clinux_terminal_resize(master.rawValue, columns, rows))
  }
}
