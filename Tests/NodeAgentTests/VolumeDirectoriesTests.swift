import Base
import Dispatch
import Linux
import NodeAgentCore
import Testing

@testable import NodeAgent

/// These tests need no privileges: the volumes belong to the current user, and nothing is mounted.
@Suite final class `Volumes on the host` {
  private let path = "/tmp/keelson-volumes-\(Machine.processID)-\(Machine.randomUInt64())"
  private let directory: ProjectedDirectory

  init() throws {
    try Files.makeDirectory(path)
    let status = try Files.status(path)
    directory = ProjectedDirectory(
      path: path, ownership: VolumeOwnership(root: status.owner, sharedGroup: status.group))
  }

  deinit { try? Mounts.removeTree(path) }

  private func project(_ files: [ByteComparedString: Bytes], mode: UInt32 = 0o644) throws {
    try directory.ensureFiles(files.mapValues { .init($0, mode: mode) })
  }

  private func statuses() throws -> Set<FileStatus> {
    var all: Set = [try Files.status(path)]
    try DirectoryWalk.visit(path) { all.insert($0.status) }
    return all
  }

  @Test func `projected files are written only when they differ`() throws {
    try project(["a": "1", "b/c": "2"])
    let before = try statuses()
    try project(["a": "1", "b/c": "2"])
    #expect(try statuses() == before)
    try project(["b/c": "2"])
    #expect(try Files.list(path) == ["..2", "..data", "b"])
    try project(["b": "3"])
    try project(["b": "4"])
    #expect(try Files.read(path + "/b") == "4")
    try project(["b": "4"], mode: 0o400)
    #expect(try Files.status(path + "/b").mode == 0o400)
  }

  @Test(arguments: ["old", "new"] as [Bytes])
  func `an interrupted update of projected files is repaired`(expected: Bytes) throws {
    try project(["a": "old"])
    try Files.makeDirectories(path + "/..2/a")
    try Files.makeSymbolicLink(path + "/..data_tmp", to: "..2")
    try Files.rename(path + "/a", to: path + "/stale")
    try project(["a": expected])
    #expect(try Files.read(path + "/a") == expected)
    #expect(try Files.list(path).count == 3)
  }

  @Test func `a tree deeper than the maximum path length is removed without following links`()
    throws
  {
    try Files.makeDirectories(path + "/host/kept")
    try Files.makeDirectories(path + "/volumes/v")
    try HostPathVolume(HostPath(path + "/host", .directory)).ensureVolume(
      linkedAt: path + "/volumes/h", group: nil)
    var level = try Files.open(path + "/volumes/v", [.read, .directory])
    for _ in 0..<1100 {
      try Files.makeDirectory("deep", in: level)
      level = try Files.open("deep", in: level, [.read, .directory])
    }
    for _ in 0..<2 { try VolumeDirectories(PodDirectory(path)).removeAll() }
    #expect(try Files.list(path) == ["host"] && Files.exists(path + "/host/kept"))
  }

  @Test func `OnRootMismatch checks only the root directory`() throws {
    let file = path + "/host/file"
    try Files.makeDirectories(path + "/host")
    let modes = try [HostPath.GroupChangePolicy.onRootMismatch, .onRootMismatch, .always, nil].map {
      policy in
      try Files.replace(file, with: "", mode: 0o600)
      try Files.removeTree(path + "/link")
      try HostPathVolume(HostPath(path + "/host", .directory, groupChange: policy))
        .ensureVolume(linkedAt: path + "/link", group: directory.ownership.group)
      return try Files.status(file).mode
    }
    #expect(modes == [0o660, 0o600, 0o660, 0o600])
  }

  @Test func `a directory that was moved during the wait is not locked under its old path`() throws
  {
    let (volume, done) = (path + "/volume", DispatchSemaphore(value: 0))
    try Files.makeDirectory(volume)
    let waiter = ":\(try Files.status(volume).inode) "
    let lock = try HostFileOperations.lockDirectory(volume)
    DispatchQueue.global().async {
      do { _ = try HostFileOperations.lockDirectory(volume) } catch { done.signal() }
    }
    let deadline = Machine.now() + .seconds(30)
    // The kernel lists the holder and the waiter.
    while try Files.read("/proc/locks").text.split(separator: waiter).count < 3 {
      try #require(Machine.now() < deadline)
    }
    try Files.rename(volume, to: path + "/deleted")
    try lock.unlock()
    #expect(done.wait(timeout: .now() + 30) == .success)
  }

  @Test func `a local volume has the same path for any form of the node directory's path`() throws {
    let data = path + "/n1/volumes/v/files/data"
    try Files.makeDirectories(data)
    try Files.makeSymbolicLink(path + "/link", to: "n1")
    for spelling in ["/n1", "/n1/", "/n1/../n1", "/link"] {
      #expect(LocalVolume(atPath: data, of: NodeDirectory(path + spelling)) != nil, "\(spelling)")
    }
    #expect(LocalVolume(atPath: data, of: NodeDirectory(path)) == nil)
  }
}
