import Base
import Linux

extension Signal {
  /// The signal names, starting at number 1; see signal(7).
  private static let names = """
    HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP \
    TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS
    """.split(byte: " ")
  private static let aliases: [Substring: Int] = [
    "IOT": 6, "CLD": 17, "POLL": 29, "RTMIN": 34, "RTMAX": 64,
  ]

  /// Parses a signal as specified in images and pods: `SIGQUIT`, `quit`, `3` or `SIGRTMIN+3`. An
  /// empty string means SIGTERM.
  init?(stopSignal text: String) {
    let word = text.isEmpty ? "TERM" : text.uppercased()
    let name = word.dropFirst(word.hasPrefix("SIG") ? 3 : 0)
    let number =
      if name.hasPrefix("RTMIN+") || name.hasPrefix("RTMAX-"),
        let base = Self.aliases[name.prefix(5)], let offset = Int8(name.dropFirst(5))
      {
        Optional(base + Int(offset))
      } else {
        Int(word) ?? Self.aliases[name] ?? Self.names.firstIndex(of: name).map { $0 + 1 }
      }
    guard let number, (1...64).contains(number) else { return nil }
    self.init(number: Int32(number))
  }
}
