import Base
import Linux
import Testing

@Suite struct `The heap` {
  /// The resident memory without the pages of the test binary, which are loaded on first use.
  private static func anonymousKiB() throws -> Int {
    let lines = try Files.read("/proc/self/status").text.split(separator: "\n")
    let line = try #require(lines.first { $0.hasPrefix("RssAnon:") })
    let digits = line.filter(\.isNumber)
    return try #require(Int(digits))
  }

  /// Frees 32 blocks of 1 MiB between small ones, and returns the KiB released to the kernel.
  private static func releasedKiB() throws -> Int {
    let block = 1 << 20
    // malloc uses free space in the heap first, and the test runner leaves a varying amount of it.
    let filler = (0..<64).map { [UInt8](repeating: $0, count: block) }
    // By default, glibc raises its threshold to the size of the first freed block.
    var blocks = [[UInt8](repeating: 1, count: block)]
    blocks.removeAll()
    var pins: [[UInt8]] = []
    for number in 0..<32 {
      blocks.append([UInt8](repeating: UInt8(number), count: block))
      pins.append([UInt8](repeating: UInt8(number), count: 64 << 10))
    }
    let full = try anonymousKiB()
    #expect(blocks.reduce(0) { $0 + Int($1[0]) } == 496)
    blocks.removeAll()
    let freed = try anonymousKiB()
    withExtendedLifetime((filler, pins)) {}
    return full - freed
  }

  @Test func `large blocks freed between small ones are released to the kernel`() async {
    await #expect(processExitsWith: .success) {
      Machine.limitHeapRetention()
      let released = try Self.releasedKiB()
      #expect(released > 28 << 10)
    }
  }

  /// If this fails, `limitHeapRetention` is no longer needed.
  @Test func `by default, malloc retains large blocks freed between small ones`() async {
    await #expect(processExitsWith: .success) {
      let released = try Self.releasedKiB()
      #expect(released <= 28 << 10)
    }
  }
}
