import Linux
import NodeAgentCore
import Testing

@testable import NodeAgent

@Suite struct `Host user ID allocation` {
  @Test func `each pod gets its own host ID range, and the same one after a reboot`() throws {
    let directory = "/tmp/keelson-claims-\(Machine.randomUInt64())"
    defer { try? Files.removeTree(directory) }
    func reboot() throws {
      try Files.removeTree(directory + "/run")
      try Files.makeDirectories(directory + "/run")
    }
    func claim(_ pod: Int) -> HostIDRangeAllocation {
      HostIDRangeAllocation(
        recordPath: "\(directory)/\(pod)", claimsDirectory: directory + "/run", ranges: 1..<9)
    }
    func ensureAll() throws -> [Range<UInt32>] { try (1...8).map { try claim($0).ensureRange() } }

    try reboot()
    let ranges = try ensureAll()
    let starts = Array(stride(from: 65536 as UInt32, through: 524_288, by: 65536))
    #expect(ranges.map(\.lowerBound).sorted() == starts)
    #expect(Set(ranges.map(\.count)) == [65536])
    try reboot()
    #expect(try ensureAll() == ranges)

    // The pod that lost the race has recorded another pod's range, and must not free it.
    for _ in 0..<2 {
      #expect(throws: HostOperationError.self) { try claim(9).ensureRange() }
      try claim(9).release()
    }
    #expect(try ensureAll() == ranges)
    try claim(1).release()
    #expect(try claim(9).ensureRange() == ranges[0])
  }
}
