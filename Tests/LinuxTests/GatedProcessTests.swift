import Base
import Linux
import Testing

/// A temporary directory that is removed when the test ends.
private final class ScratchDirectory {
  let path: String

  init() throws {
    path = "/tmp/keelson-linux-\(String(Machine.randomUInt64(), radix: 16))"
    try Files.makeDirectory(path)
  }

  deinit {
    do { try Files.removeTree(path) } catch {
      // The next boot clears temporary files.
    }
  }
}

@Suite struct `A child process that is paused before exec` {
  private func touching(_ path: String) -> ProcessSpecification {
    ProcessSpecification("/bin/sh", ["-c", "echo ran > '\(path)'"])
  }

  @Test func `a paused process has a PID before it runs, and runs when it is resumed`() throws {
    let scratch = try ScratchDirectory()
    let gated = try PausedChildProcess(touching(scratch.path + "/file"))
    let pid = gated.pid
    #expect(try ProcessStatus.read(pid: pid)?.isZombie == false)
    #expect(!Files.exists(scratch.path + "/file"))
    let process = try gated.resume()
    #expect(process.pid == pid)
    #expect(try process.wait() == .exited(code: 0))
    #expect(try Files.read(scratch.path + "/file").text == "ran\n")
  }

  @Test func `a paused process exits without running if it is never resumed`() throws {
    let scratch = try ScratchDirectory()
    var gated: PausedChildProcess? = try PausedChildProcess(touching(scratch.path + "/file"))
    let process = Process(pid: gated?.pid ?? 0)
    gated = nil
    #expect(try process.wait() == .exited(code: 125))
    #expect(!Files.exists(scratch.path + "/file"))
  }

  @Test func `an exec error is reported and the process is reaped`() throws {
    let gated = try PausedChildProcess(ProcessSpecification("/no/such"))
    let pid = gated.pid
    do {
      _ = try gated.resume()
      Issue.record("a program that does not exist ran")
    } catch {
      #expect(error == .notFound)
    }
    #expect(throws: Errno.noChild) { try Process(pid: pid).wait() }
  }
}

@Suite struct `A directory watch` {
  @Test func `a directory watch reports written, moved-in and removed files by name`() throws {
    let scratch = try ScratchDirectory()
    let watch = try DirectoryWatch()
    let token = try watch.add(scratch.path)
    #expect(try watch.readChanges().isEmpty)
    try Files.replace(scratch.path + "/a", with: "1")
    try Files.remove(scratch.path + "/a")
    let changes = try watch.readChanges()
    #expect(changes.allSatisfy { $0.directory == token })
    // `replace` writes a temporary file and renames it.
    #expect(changes.map(\.name) == ["a.new", "a", "a"])
    try watch.remove(token)
    try Files.replace(scratch.path + "/b", with: "1")
    #expect(try watch.readChanges().isEmpty)
  }

  @Test func `a directory watch reports a close by a writer but not by a reader`() throws {
    let scratch = try ScratchDirectory()
    let path = scratch.path + "/lock"
    let writer = try Files.open(path, [.write, .create])
    let watch = try DirectoryWatch()
    _ = try watch.add(scratch.path)
    _ = try Files.read(path)
    #expect(try watch.readChanges().isEmpty)
    try writer.close()
    #expect(try watch.readChanges().map(\.name) == ["lock"])
  }
}
