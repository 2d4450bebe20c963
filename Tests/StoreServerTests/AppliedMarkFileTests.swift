import Base
import EventLoop
import Linux
import Raft
import StoreServerCore
import Testing

@testable import StoreServer

@Suite struct `The file with the ID of the last applied entry` {
  private let directory = "/tmp/keelson-mark-\(Machine.processID)-\(Machine.randomUInt64())"
  private let mark = AppliedEntryMark(EntryID(term: Term(2), index: LogIndex(9)))
  private let later = AppliedEntryMark(EntryID(term: Term(2), index: LogIndex(10)))

  private func open() throws -> AppliedMarkFile {
    try AppliedMarkFile(dataDirectory: directory, logger: Logger("store", minimum: .error))
  }

  /// Runs `body` with a data directory that belongs to a member.
  private func inDirectory(_ body: () throws -> Void) throws {
    try Files.makeDirectory(directory)
    defer { #expect(throws: Never.self) { try Files.removeTree(directory) } }
    #expect(try open().previous == nil)
    try Files.replace(directory + "/member", with: "m")
    try body()
    let status = try Files.status(directory)
    for name in try Files.list("/dev/shm")
    where name.hasPrefix("keelson-applied-\(status.device)-\(status.inode)-") {
      try Files.remove("/dev/shm/" + name)
    }
  }

  @Test func `the last applied entry ID survives when the process is killed`() throws {
    try inDirectory {
      let killed = try open()
      killed.write(mark)
      killed.write(later)
      #expect(try open().previous == later)
      // A process that writes no mark, because it finds no leader, keeps the previous one.
      #expect(try open().previous == later)
      #expect(!Files.exists(directory + "/applied"))
    }
  }

  @Test func `a clean shutdown saves the last applied entry ID in the data directory`() throws {
    try inDirectory {
      let stopped = try open()
      stopped.write(mark)
      try stopped.saveToDisk()
      #expect(AppliedEntryMark.latest(in: try Files.read(directory + "/applied")) == mark)
      #expect(try open().previous == mark)
      // The file becomes stale now, so it must not be found after a power loss.
      #expect(!Files.exists(directory + "/applied"))
    }
  }

  @Test func `the last applied entry ID of a previous member in the directory is ignored`() throws {
    try inDirectory {
      try open().write(mark)
      try Files.replace(directory + "/member", with: "another")
      #expect(try open().previous == nil)
    }
  }
}
