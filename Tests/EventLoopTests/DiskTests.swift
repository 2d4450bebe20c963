import Base
import EventLoop
import Linux
import Testing

@Suite final class `The disk thread` {
  private let root: String
  private let loop: EventLoop
  private let disk: DiskThread
  private let outcomes: Outcomes

  private final class Outcomes {
    var list: [(token: UInt64, error: DiskError?)] = []
  }

  init() throws {
    root = "/tmp/keelson-disk-\(Machine.processID)-\(Machine.randomUInt64())"
    try Files.makeDirectory(root)
    loop = try EventLoop()
    let outcomes = Outcomes()
    self.outcomes = outcomes
    disk = try DiskThread(root: root, logDirectory: "wal", loop: loop) { token, error in
      outcomes.list.append((token.value, error))
    }
  }

  deinit {
    disk.close()
    do {
      try Files.removeTree(root)
    } catch {
      // A leftover directory under /tmp affects no test.
      return
    }
  }

  /// Submits the operations and waits for the outcome.
  private func run(_ operations: [DiskOperation]) -> DiskError? {
    let token = UInt64(outcomes.list.count)
    disk.submit(operations, token: DiskRequestID(token))
    let hasCompleted = loop.run(atMost: .seconds(10)) { self.outcomes.list.count > token }
    #expect(hasCompleted)
    #expect(outcomes.list.last?.token == token)
    return outcomes.list.last?.error
  }

  @Test func `a created file is filled with zeros and has its space allocated`() throws {
    #expect(
      run([.makeDirectory("wal"), .create("wal/a", size: 3 << 20), .syncDirectory("wal")]) == nil)
    #expect(try disk.size("wal/a") == 3 << 20)
    let status = try Files.status(root + "/wal/a")
    #expect(status.allocatedBytes >= 3 << 20)
    let bytes = try disk.read("wal/a", offset: 0, count: 4 << 20)
    #expect(bytes.count == 3 << 20 && bytes.array.allSatisfy { $0 == 0 })
  }

  @Test func `writes are stored at their offsets and survive a rename`() throws {
    #expect(
      run([
        .create("a", size: 100), .write("a", offset: 10, "ten"), .write("a", offset: 98, "end+"),
        .sync("a"), .rename("a", to: "b"), .write("b", offset: 0, "new"), .sync("b"),
        .syncDirectory(nil),
      ]) == nil)
    #expect(try disk.list(nil) == ["b"])
    #expect(try disk.size("b") == 102)
    #expect(try disk.read("b", offset: 0, count: 3) == "new")
    #expect(try disk.read("b", offset: 10, count: 3) == "ten")
    #expect(try disk.read("b", offset: 98, count: 100) == "end+")
    #expect(try disk.read("b", offset: 102, count: 1).isEmpty)
  }

  @Test(arguments: UInt64(1)...4)
  func `appends in the log directory store the same bytes as other writes`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    // Half of the files end within a block.
    let size = (1 << 20) + Int(seed % 2) * 512
    let files: [FilePath] = ["wal/a", "a"]
    #expect(run([.makeDirectory("wal")] + files.map { .create($0, size: size) }) == nil)
    var offset = 0
    while offset < size {
      var writes: [(offset: UInt64, bytes: Bytes)] = []
      for _ in 0...random.randomBelow(3) {
        let countMax = [600, 600, 9_000, 9_000, 70_000][random.randomBelow(5)]
        let isLarge = offset > 200_000 && offset < 400_000
        let count = min(size - offset, isLarge ? 600_000 : random.randomBelow(countMax))
        let byte = UInt8(1 + random.randomBelow(255))
        writes.append((UInt64(offset), Bytes([UInt8](repeating: byte, count: count))))
        offset += count
      }
      let operations = files.flatMap { file in
        writes.map { DiskOperation.write(file, offset: $0.offset, $0.bytes) }
      }
      // Recovery writes with `perform`, which uses the page cache.
      if random.randomBelow(5) == 0 {
        try disk.perform(operations)
      } else {
        #expect(run(operations) == nil)
      }
    }
    let expected = try Files.read(root + "/a")
    #expect(expected.count == size)
    #expect(try Files.read(root + "/wal/a") == expected)
    // Some file systems do not support direct I/O.
    guard let direct = try? Files.open(root + "/wal/a", [.read, .direct]) else { return }
    for start in [0, 4096, size - 100, size, random.randomBelow(size)] {
      let bytes = try direct.readDirect(10_000, at: UInt64(start))
      #expect(bytes == expected.dropFirst(start).prefix(10_000))
    }
  }

  @Test func `a rename over an open file replaces it with the new file`() throws {
    #expect(
      run([
        .create("a", size: 0), .write("a", offset: 0, "old"), .create("b", size: 0),
        .write("b", offset: 0, "new"), .rename("b", to: "a"), .write("a", offset: 3, "er"),
      ]) == nil)
    #expect(try disk.read("a", offset: 0, count: 10) == "newer")
    #expect(run([.remove("a"), .create("a", size: 2)]) == nil)
    #expect(try disk.read("a", offset: 0, count: 10) == Bytes([0, 0]))
  }

  @Test func `a batch of operations stops at the first error, which names the file`() throws {
    let error = run([
      .create("a", size: 1), .write("missing", offset: 0, "x"), .write("a", offset: 0, "never"),
    ])
    #expect(error == .notFound("missing"))
    #expect(try disk.read("a", offset: 0, count: 10) == Bytes([0]))
    #expect(run([.write("a", offset: 0, "Z")]) == nil)
    #expect(try disk.read("a", offset: 0, count: 10) == "Z")
  }

  @Test func `a full disk causes a noSpace error`() throws {
    // full(4): every write to it fails with ENOSPC.
    try Files.makeSymbolicLink(root + "/full", to: "/dev/full")
    #expect(run([.write("full", offset: 0, "x")]) == .noSpace("full"))
  }

  @Test func `an I/O error is reported with the kernel's errno`() throws {
    // proc(5): address 0 of this process is unmapped, so access to it fails with EIO.
    try Files.makeSymbolicLink(root + "/broken", to: "/proc/self/mem")
    #expect(
      run([.write("broken", offset: 0, "x")])
        == .failed("broken", errno: Errno.inputOutput.rawValue))
    #expect(throws: DiskError.failed("broken", errno: Errno.inputOutput.rawValue)) {
      _ = try self.disk.read("broken", offset: 0, count: 1)
    }
  }

  @Test func `submissions complete in order`() throws {
    #expect(run([.create("a", size: 0)]) == nil)
    for number in 1...500 {
      let byte = Bytes([UInt8(truncatingIfNeeded: number)])
      disk.submit(
        [.write("a", offset: UInt64(number), byte)], token: DiskRequestID(UInt64(number)))
    }
    #expect(loop.run(atMost: .seconds(10)) { self.outcomes.list.count == 501 })
    #expect(outcomes.list.map(\.token) == Array(0...500))
    #expect(outcomes.list.allSatisfy { $0.error == nil })
    #expect(try disk.size("a") == 501)
  }

  @Test func `operations work on more files than the thread keeps open`() throws {
    let files = (0..<200).map { FilePath("f\($0)") }
    for file in files { #expect(run([.create(file, size: 0)]) == nil) }
    for (number, file) in files.enumerated() {
      #expect(run([.write(file, offset: 0, Bytes("\(number)")), .sync(file)]) == nil)
    }
    for (number, file) in files.enumerated() {
      #expect(try disk.read(file, offset: 0, count: 10) == Bytes("\(number)"))
    }
    #expect(try disk.list(nil).count == 200)
    #expect(try disk.list("no/such/folder").isEmpty)
  }

  @Test func `a root directory that does not exist is rejected`() {
    #expect(throws: Errno.notFound) {
      _ = try DiskThread(root: self.root + "/nothing", loop: self.loop) { _, _ in }
    }
  }
}
