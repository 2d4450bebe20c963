import Base
import Testing

@testable import NodeNetworkCore

@Suite struct `The parser of listening sockets` {
  @Test func `the parser reads the kernel's socket tables`() {
    let text = """
      sl local_address rem_address st
      0: 0100007F:0050 00000000:0000 0A
      1: 0100007F:0051 0100007F:9000 01
      2: 000000FD000000000000000002000000:1F90 00000000000000000000000000000000:0000 0A
      3: 0000000000000000FFFF00000200000A:0016 00000000000000000000000000000000:0000 0A
      """
    let found = ListeningSocketParser.parseEndpoints(in: text, of: .tcp).map(\.description)
    #expect(found == ["127.0.0.1:80", "[fd00::2]:8080", "10.0.0.2:22"])
  }
}
