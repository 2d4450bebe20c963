import Base
import Testing

@testable import EventLoop

@Suite struct `The buffer pool of a loop` {
  @Test func `a recycled buffer is empty and keeps its capacity`() {
    var (pool, buffer) = (BufferPool(), ByteBuffer())
    buffer.write(zeros: 1000)
    pool.recycle(&buffer)
    let reused = pool.take()
    #expect(buffer.isEmpty && reused.isEmpty && reused.capacity >= 1000)
  }

  @Test func `bytes that are still in use do not change when their buffer is reused`() {
    var (pool, random) = (BufferPool(), PRNG(seed: 1))
    var retained: [(bytes: Bytes, expected: Bytes)] = []
    for _ in 0..<200 {
      let content = (0..<random.randomBelow(300)).map { _ in UInt8(random.randomBelow(256)) }
      var buffer = pool.take()
      buffer.write(atMost: 300) { memory in
        memory.copyBytes(from: content)
        return content.count
      }
      if random.randomBelow(2) == 0 { retained.append((buffer.bytes, Bytes(content))) }
      retained.append((buffer.copiedBytes, Bytes(content)))
      pool.recycle(&buffer)
    }
    for (bytes, expected) in retained { #expect(bytes == expected) }
  }

  @Test func `the number and the size of idle buffers are limited`() {
    var pool = BufferPool()
    for capacity in [BufferPool.capacityMax + 1, 100, 100, 100] {
      var buffer = ByteBuffer(capacity: capacity)
      pool.recycle(&buffer)
    }
    let capacities = (0..<4).map { _ in pool.take().capacity }.filter { $0 > 0 }
    #expect(capacities.count == BufferPool.idleCountMax)
    #expect(capacities.allSatisfy { $0 < 1000 })
  }
}
