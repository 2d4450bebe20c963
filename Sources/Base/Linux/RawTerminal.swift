internal import CLinux

/// Raw mode for the terminal on standard input: no echo, no line editing, and no signals from keys.
public enum RawTerminal {
  public static func enable() throws(Errno) { try checkErrno(clinux_terminal_enable_raw()) }

  /// Restores the settings from before `enable`, if that succeeded.
  public static func disable() { clinux_terminal_disable_raw() }
}
