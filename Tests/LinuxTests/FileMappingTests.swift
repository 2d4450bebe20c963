import Base
import Linux
import Testing

@Suite struct `Mapped files` {
  private func withFile(_ content: [UInt8], _ body: (String) throws -> Void) throws {
    let path = "/tmp/keelson-mapping-\(Machine.processID)-\(Machine.randomUInt64())"
    try Files.replace(path, with: Bytes(content))
    defer { #expect(throws: Never.self) { try Files.remove(path) } }
    try body(path)
  }

  @Test func `a mapping contains the file's bytes, even after its pages are released`() throws {
    let content = (0..<100_000).map { UInt8(truncatingIfNeeded: $0 &* 7) }
    try withFile(content) { path in
      let mapping = try FileMapping(path)
      #expect(Array(mapping.bytes) == content)
      mapping.releasePages()
      #expect(Array(mapping.bytes) == content)
    }
  }

  @Test func `a mapping remains valid after the file is removed`() throws {
    let content: [UInt8] = Array("kept".utf8)
    var mapping: FileMapping?
    try withFile(content) { path in mapping = try FileMapping(path) }
    let kept = try #require(mapping)
    #expect(Array(kept.bytes) == content)
  }

  @Test func `an empty file can be mapped and a missing file cannot`() throws {
    try withFile([]) { path in
      let mapping = try FileMapping(path)
      #expect(mapping.bytes.count == 0)
    }
    #expect(throws: Errno.notFound) { _ = try FileMapping("/tmp/keelson-no-such-file") }
  }
}

@Suite struct `A shared memory-mapped page` {
  @Test func `a write reaches the file immediately and persists after unmapping`() throws {
    let path = "/tmp/keelson-page-\(Machine.processID)-\(Machine.randomUInt64())"
    try Files.replace(path, with: Bytes([UInt8](repeating: 0, count: 64)))
    defer { #expect(throws: Never.self) { try Files.remove(path) } }
    do {
      let page = try SharedFileMapping(path, count: 64)
      page.write("first", at: 0)
      page.write("last", at: 60)
      #expect(try Files.read(path).prefix(5) == "first")
    }
    #expect(try Files.read(path).dropFirst(60) == "last")
  }

  @Test func `mapping fails on a file system that does not support it`() {
    let path = "/sys/devices/system/cpu/online"
    #expect(throws: Errno.self) { _ = try FileMapping(path) }
    #expect(throws: Errno.self) { _ = try SharedFileMapping(path, count: 1) }
  }

  @Test func `mapping fails if the file is too short`() throws {
    let path = "/tmp/keelson-page-\(Machine.processID)-\(Machine.randomUInt64())"
    try Files.replace(path, with: "short")
    defer { #expect(throws: Never.self) { try Files.remove(path) } }
    #expect(throws: Errno.invalid) { _ = try SharedFileMapping(path, count: 64) }
  }
}
