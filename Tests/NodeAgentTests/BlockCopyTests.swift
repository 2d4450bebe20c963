import Base
import Testing

@testable import NodeAgent

@Suite struct `The set of blocks to copy from a volume` {
  private static let block = BlockSet.blockBytes

  private func randomRanges(_ random: inout PRNG, size: UInt64) -> [Range<UInt64>] {
    (0..<random.randomBelow(12)).map { _ in
      let start = random.next() % (size + Self.block)
      return start..<start + random.next() % (Self.block << UInt64(random.randomBelow(8)))
    }
  }

  private func blocks(in set: BlockSet) -> [UInt64] {
    set.ranges.flatMap { stride(from: $0.lowerBound, to: $0.upperBound, by: Int(Self.block)) }
  }

  @Test(arguments: 0..<UInt64(100))
  func `a block set has exactly the blocks that contain a written or used byte`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let size = (1 + random.next() % 300) * Self.block - (seed % 2) * 512
    let ranges = randomRanges(&random, size: size)
    var written = BlockSet(sizeBytes: size)
    for range in ranges { written.insertBlocks(range) }
    let all = stride(from: 0, to: size, by: Int(Self.block)).map { $0..<min($0 + Self.block, size) }
    #expect(
      blocks(in: written) == all.filter { ranges.contains(where: $0.overlaps) }.map(\.lowerBound))
    let used = all.filter { block in
      ([block.lowerBound] + ranges.map(\.upperBound)).contains { byte in
        block.contains(byte) && !ranges.contains { $0.contains(byte) }
      }
    }
    #expect(blocks(in: BlockSet(sizeBytes: size, except: ranges)) == used.map(\.lowerBound))
    #expect(written.ranges.allSatisfy { $0.upperBound <= size && $0.count <= 64 * Self.block })
  }

  @Test func `written blocks are parsed from kernel trace events, unless events were lost`() {
    func bytes(_ line: Substring) -> Range<UInt64>? {
      BlockWriteTrace.parseByteRange(ofEvent: line)
    }
    #expect(bytes("block_rq_complete: 7,0 WS () 2048 + 8 [0]") == 1_048_576..<1_052_672)
    #expect(bytes("block_rq_complete: 7,3 WSM () 2 + 2 be,0,3 [0]") == 1024..<2048)
    #expect(bytes("block_rq_complete: 7,0 FF () 18446744073709551615 + 0 [0]")?.isEmpty == true)
    #expect(bytes("CPU:1 [LOST 4096 EVENTS]") == nil)
  }
}
