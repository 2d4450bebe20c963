import Base
import Linux
import NodeAgentCore
import Testing

@testable import NodeAgent

@Suite struct `A supervisor's inputs` {
  /// The numbers are those of `kill -l`.
  @Test func `a stop signal is parsed from its name or number`() {
    let numbers: [(String, Int32?)] = [
      ("", 15), ("SIGQUIT", 3), ("winch", 28), ("9", 9), ("SIGSYS", 31), ("SIGRTMIN+3", 37),
      ("SIGRTMAX-1", 63), ("SIGRTMAX", 64), ("0", nil), ("65", nil), ("SIG", nil),
      ("SIGRTMIN+31", nil), ("SIGRTMIN+9223372036854775807", nil),
    ]
    for (text, number) in numbers { #expect(Signal(stopSignal: text)?.number == number, "\(text)") }
  }

  @Test func `a pod with state files corrupted by a power failure is only cleaned up`() throws {
    let directory = PodDirectory("/tmp/keelson-torn-\(Machine.randomUInt64())")
    try directory.create()
    defer { try? Files.removeTree(directory.path) }
    for torn in [Bytes(), Bytes([0, 0, 0])] {
      for name in ["desired", "orders", "record"] {
        try Files.replaceUnsynced("\(directory.path)/\(name)", with: torn)
      }
      #expect(try directory.readSpec()?.isKeyDeleted == true)
      #expect(try directory.readDesiredState() == nil)
      // The observed state is always synced. Treating it as missing would start its attempts again.
      #expect(throws: PodDirectoryError.self) { try directory.readObservedState() }
    }
  }
}
