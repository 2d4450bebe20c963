import Base
import EventLoop
import Linux
import Raft
import StoreServerCore
import Testing

@testable import StoreServer

@Suite struct `The file of what is applied` {
  private let folder = "/tmp/keelson-mark-\(Machine.processID)-\(Machine.randomWord())"
  private let mark = AppliedMark(EntryID(term: Term(2), index: LogIndex(9)))
  private let later = AppliedMark(EntryID(term: Term(2), index: LogIndex(10)))

  private func open() throws -> AppliedMarkFile {
    try AppliedMarkFile(dataDirectory: folder, logger: Logger("store", minimum: .error))
  }

  /// Its data directory exists, and is a member's.
  private func inDirectory(_ body: () throws -> Void) throws {
    try Files.makeFolder(folder)
    defer { #expect(throws: Never.self) { try Files.removeTree(folder) } }
    #expect(try open().past == nil)
    try Files.replace(folder + "/member", with: "m")
    try body()
    let place = try Files.status(folder)
    for name in try Files.list("/dev/shm")
    where name.hasPrefix("keelson-applied-\(place.device)-\(place.inode)-") {
      try Files.remove("/dev/shm/" + name)
    }
  }

  @Test func `tells behind a kill what was marked last`() throws {
    try inDirectory {
      let killed = try open()
      killed.write(mark)
      killed.write(later)
      #expect(try open().past == later)
      // A process that marks nothing, for it finds no leader, keeps it.
      #expect(try open().past == later)
      #expect(!Files.exists(folder + "/applied"))
    }
  }

  @Test func `lies in the data directory while no process runs`() throws {
    try inDirectory {
      let ended = try open()
      ended.write(mark)
      try ended.rest()
      #expect(AppliedMark.latest(in: try Files.read(folder + "/applied")) == mark)
      #expect(try open().past == mark)
      // What comes now makes it old: a machine that loses its power must not find it.
      #expect(!Files.exists(folder + "/applied"))
    }
  }

  @Test func `of an earlier member in the same place means nothing`() throws {
    try inDirectory {
      try open().write(mark)
      try Files.replace(folder + "/member", with: "another")
      #expect(try open().past == nil)
    }
  }
}
