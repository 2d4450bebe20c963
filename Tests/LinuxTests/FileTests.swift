import Base
import Linux
import Testing

@Suite final class `Files on disk` {
  private let directory: String

  init() throws {
    directory = "/tmp/keelson-linux-\(Machine.processID)-\(Machine.randomUInt64())"
    try Files.makeDirectory(directory)
  }

  deinit {
    do {
      try Files.removeTree(directory)
    } catch {
      // A leftover directory under /tmp does not affect other tests.
      return
    }
  }

  private func path(_ name: String) -> String { directory + "/" + name }

  @Test func `written data can be read back at any offset`() throws {
    let file = try Files.open(path("a"), [.read, .write, .create])
    try file.write("hello world", at: 0)
    try file.write("WORLD", at: 6)
    try file.syncData()
    #expect(try file.read(100, at: 0) == "hello WORLD")
    #expect(try file.read(3, at: 6) == "WOR")
    #expect(try file.read(3, at: 11).isEmpty)
    #expect(try file.status().size == 11)
    try file.truncate(to: 5)
    #expect(try Files.read(path("a")) == "hello")
  }

  @Test func `exclusive creation fails if the file exists`() throws {
    _ = try Files.open(path("a"), [.write, .create, .exclusive])
    #expect(throws: Errno.exists) {
      _ = try Files.open(self.path("a"), [.write, .create, .exclusive])
    }
  }

  @Test func `errors have the kernel's number and text`() throws {
    #expect(throws: Errno.notFound) { _ = try Files.read(self.path("missing")) }
    #expect(throws: Errno.notDirectory) { _ = try Files.list("/etc/passwd") }
    #expect(Errno.notFound.description == "No such file or directory")
    #expect(Errno.noSpace.description == "No space left on device")
  }

  @Test func `a replaced file has the new contents and leaves no temporary file`() throws {
    try Files.replace(path("a"), with: "one", mode: 0o640)
    try Files.replace(path("a"), with: "two", mode: 0o640)
    #expect(try Files.read(path("a")) == "two")
    #expect(try Files.list(directory) == ["a"])
    #expect(try Files.status(path("a")).mode == 0o640)
  }

  @Test func `directories are created with their parents and removed recursively`() throws {
    try Files.makeDirectories(path("x/y/z") + "/")
    try Files.makeDirectories(path("x/y/z"))
    try Files.replace(path("x/y/file"), with: "1")
    try Files.makeSymbolicLink(path("x/link"), to: "/etc")
    #expect(try Files.list(path("x")) == ["link", "y"])
    #expect(try Files.linkTarget(path("x/link")) == "/etc")
    #expect(try Files.status(path("x/link"), followLinks: false).kind == .link)
    #expect(throws: Errno.directoryNotEmpty) { try Files.removeDirectory(self.path("x")) }
    try Files.removeTree(path("x"))
    try Files.removeTree(path("x"))
    #expect(!Files.exists(path("x")))
    #expect(Files.exists("/etc/passwd"), "a link was followed")
  }

  @Test func `a lock is held by one open file at a time`() throws {
    let first = try Files.open(path("lock"), [.write, .create])
    let second = try Files.open(path("lock"), [.write])
    #expect(try first.tryLock())
    #expect(try !second.tryLock())
    try first.close()
    #expect(try second.tryLock())
  }

  @Test func `allocating file space reserves disk blocks`() throws {
    let file = try Files.open(path("a"), [.write, .create])
    try file.allocate(from: 0, count: 1 << 20)
    #expect(try file.status().allocatedBytes >= 1 << 20)
    #expect(try Files.fileSystemSpace(directory).availableBytes > 0)
  }

  @Test func `a write to a full device fails with ENOSPC`() throws {
    let full = try Files.open("/dev/full", [.write])
    #expect(throws: Errno.noSpace) { try full.write("x") }
  }

  @Test func `epoll reports a ready descriptor with its registered data`() throws {
    var epoll = try Epoll()
    let pipe = try Pipe()
    try epoll.add(pipe.reader.rawValue, .readable, data: 77)
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    try epoll.wait(milliseconds: 0, into: &events)
    #expect(events.isEmpty)
    try pipe.writer.write("x")
    try epoll.wait(milliseconds: 1000, into: &events)
    #expect(events.count == 1 && events[0].data == 77 && events[0].readiness == .readable)
  }

}
