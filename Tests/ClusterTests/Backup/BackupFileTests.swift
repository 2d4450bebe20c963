import Base
import CommandKit
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `Backup files` {
  let cluster: TemporaryCluster
  var path: String { cluster.backupPath }

  init() throws { cluster = try TemporaryCluster() }

  func startWriter(snapshot: Bytes = "data", passphrase: BackupPassphrase? = nil) throws
    -> BackupWriter
  {
    let file = try PartialFile(for: path, keepsReserve: false)
    let writer = BackupWriter(to: file, manifest: .sample, passphrase: passphrase, steps: nil)
    try writer.beginEntry("store/snapshot.db")
    try writer.write(snapshot)
    try writer.beginEntry("cluster/cluster.json")
    try writer.write("settings")
    return writer
  }

  func names() throws -> [String] { try Files.list(cluster.file("")).filter { $0 != "cluster" } }

  func snapshot(in archive: BackupArchive) throws -> Bytes {
    var pieces: [Bytes] = []
    try archive.readEntries(prefix: "store/") {
      if case .contents(let bytes) = $0 { pieces.append(bytes) }
    }
    return Bytes(joining: pieces)
  }

  @Test(arguments: [0, 1, (1 << 20) + 1])
  func `a backup is read back as it was written`(size: Int) throws {
    let data = Bytes([UInt8](repeating: 7, count: size))
    _ = try startWriter(snapshot: data).finish(overwrites: false)
    let archive = try cluster.openBackup()
    #expect(archive.manifest == .sample && archive.clusterFiles == ["cluster.json": "settings"])
    #expect(archive.entries.map(\.sizeBytes) == [UInt64(size), 8])
    #expect(try snapshot(in: archive) == data)
  }

  @Test func `a backup gets its name only when it is complete, and only its owner can read it`()
    throws
  {
    let writer = try startWriter()
    #expect(!Files.exists(path))
    _ = try writer.finish(overwrites: false)
    #expect(try names() == ["backup.tar"] && permissions(of: path) == 0o600)
  }

  @Test func `an abandoned backup leaves no file`() throws {
    _ = try startWriter()
    #expect(try names() == [])
  }

  @Test func `a file that appears during a backup is replaced only on request`() throws {
    let (first, second) = (try startWriter(), try startWriter())
    try write("other", to: path)
    expectError(containing: "already exists") { try first.finish(overwrites: false) }
    #expect(try Files.read(path) == "other")
    _ = try second.finish(overwrites: true)
    #expect(try cluster.openBackup().manifest == .sample)
  }

  @Test func `a backup that is damaged while it is written does not replace the previous one`()
    throws
  {
    let writer = try startWriter()
    try Files.open(cluster.file(names()[0]), .write).write("damage")
    try write("previous", to: path)
    expectError(containing: "cannot read the backup") { try writer.finish(overwrites: true) }
    #expect(try Files.read(path) == "previous")
  }

  @Test func `an encrypted backup shows no contents and needs its passphrase`() throws {
    let passphrase = BackupPassphrase(contents: "secret\n")
    _ = try startWriter(passphrase: passphrase).finish(overwrites: false)
    let file = try Files.read(path)
    #expect(!file.contains("settings") && !file.contains("cluster.json"))
    expectError(containing: "--passphrase-file") { try cluster.openBackup() }
    #expect(try cluster.openBackup(passphrase: passphrase).clusterFiles.count == 1)
  }

  @Test(arguments: [nil, BackupPassphrase(contents: "secret")])
  func `a truncated file is rejected with its name`(passphrase: BackupPassphrase?) throws {
    try cluster.writeBackup(snapshot: "data", passphrase: passphrase)
    let file = try Files.read(path)
    for count in Array(stride(from: 0, to: file.count, by: 256)) + [file.count - 1] {
      try Files.replace(path, with: file.prefix(count))
      expectError(containing: path) { try cluster.openBackup(passphrase: passphrase) }
    }
  }

  @Test func `data that changes after the verification fails the extraction`() throws {
    try cluster.writeBackup(snapshot: "original")
    let archive = try cluster.openBackup()
    let changed = try Files.read(path).text.replacing("original", with: "modified")
    try Files.open(path, .write).write(Bytes(changed))
    expectError(containing: "store/snapshot.db") { try snapshot(in: archive) }
  }

  @Test func `a file that is replaced after the verification is not read`() throws {
    try cluster.writeBackup(snapshot: "verified")
    let archive = try cluster.openBackup()
    try cluster.writeBackup(snapshot: "other")
    #expect(try snapshot(in: archive) == "verified")
  }

  @Test func `a missing file or a directory is reported with its name`() throws {
    expectError(containing: path) { try cluster.openBackup() }
    try Files.makeDirectory(path)
    expectError(containing: path) { try cluster.openBackup() }
  }

  @Test func `opening a backup directory deletes only this host's incomplete backups`() throws {
    let series = BackupSeries(.scheduled, host: "h1", clusterID: "aa")
    let kept = [
      "notes.partial", "pre-upgrade-h1-aa-20260101T000000Z.tar.1.partial",
      "scheduled-h1-aa-20260101T000000Z.tar", "scheduled-h1-bb-20260101T000000Z.tar.1.partial",
      "scheduled-h2-aa-20260101T000000Z.tar.1.partial",
    ]
    for name in kept + ["scheduled-h1-aa-20260102T000000Z.tar.1.partial"] {
      try write("", to: cluster.file("backups/\(name)"))
    }
    #expect(
      try Files.list(BackupDirectory(cluster.file("backups"), series: series).path).sorted() == kept
    )
  }

  @Test func `pruning continues after a file that another host has deleted`() throws {
    let series = BackupSeries(.scheduled, host: "h1", clusterID: "aa")
    let backups = try BackupDirectory(cluster.file("backups"), series: series)
    for name in ["old", "new"] { try write("", to: "\(backups.path)/\(name)") }
    try backups.prune { _ in ["deleted", "old"] }
    #expect(try Files.list(backups.path) == ["new"])
  }

  @Test func `retention does not count or delete the backups of another cluster`() {
    var other = ClusterPlan.of(.sample(1), servers: [])
    let series = other.backupSeries(.scheduled)
    other.token = "keelson-2"
    let names = [other.backupSeries(.scheduled), series, series].enumerated().map {
      $1.fileName(at: WallTime(milliseconds: Int64($0) * 1000), .archive)
    }
    #expect(series.expiredBackups(among: names, newest: names[2], retention: 1) == [names[1]])
  }
}
