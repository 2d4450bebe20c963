import Base
import CommandKit
import EventLoop
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `Preparing a restore` {
  let cluster: TemporaryCluster
  var directory: ClusterDirectory { cluster.directory }

  init() throws { cluster = try TemporaryCluster() }

  /// Returns a backup with a plan and its CAs. A nil value in `changes` omits a file.
  func backup(of plan: ClusterPlan = .singleHost(), changes: [String: Bytes?] = [:]) throws
    -> BackupArchive
  {
    var files = ["cluster.json": plan.encoded]
    for name in plan.filesRequiredInBackup { files[name] = "from backup" }
    for (name, contents) in changes { files[name] = contents }
    try cluster.writeBackup(files: files)
    return try cluster.openBackup()
  }

  func target(_ archive: BackupArchive, existing: ClusterPlan? = nil, _ arguments: [String] = [])
    throws -> RestoredHostConfiguration
  {
    try RestoredHostConfiguration(
      archive, existing: existing, isNewHost: existing == nil,
      values: Command.restore.parse(arguments), directory: directory)
  }

  func install(_ archive: BackupArchive, existing: ClusterPlan? = nil) throws {
    if let existing { try Files.replace(directory.clusterFile, with: existing.encoded) }
    try restore(archive, existing: existing).installFiles()
  }

  func restore(_ archive: BackupArchive, existing: ClusterPlan? = nil) throws -> ClusterRestore {
    ClusterRestore(
      archive: archive, target: try target(archive, existing: existing), directory: directory,
      steps: StepPrinter())
  }

  @Test(arguments: ["store.tar", "store.tar.enc"])
  func `a backup from release 0.1.6 is verified and has a valid cluster plan`(name: String) throws {
    let samples = Files.directory(of: #filePath) + "/../../../Fixtures/backups/"
    let passphrase = name == "store.tar" ? nil : try BackupPassphrase(file: samples + "passphrase")
    let archive = try BackupArchive(path: samples + name, passphrase: passphrase, steps: nil)
    #expect(try archive.manifest.version == "0.1.6" && target(archive).plan.isStandaloneStore)
  }

  @Test(arguments: ["cluster.json", "pki/api-ca.key", "pki/peer-ca.crt"])
  func `a backup without its cluster plan or a CA is rejected`(name: String) {
    expectError(containing: name) { try target(backup(changes: [name: nil])) }
  }

  @Test
  func `the error for a cluster plan in a newer format names the release that can restore it`() {
    let plan: Bytes = #"{"format": "keelson.cluster/3"}"#
    expectError(containing: "use Keelson 1.2.3") {
      try target(backup(changes: ["cluster.json": plan]))
    }
  }

  @Test(arguments: ["", ".", "..", "../other", "/etc"])
  func `a cluster plan is rejected if a node or member name is not a valid file name`(name: String)
  {
    var (withNode, withMember) = (ClusterPlan.singleHost(), ClusterPlan.singleHost())
    (withNode.nodes[0], withMember.members[0].name) = (name, name)
    for plan in [withNode, withMember] {
      expectError(containing: "is invalid") { try target(backup(of: plan)) }
    }
  }

  @Test func `a backup whose cluster plan and manifest name different clusters is rejected`() {
    var plan = ClusterPlan.singleHost()
    plan.token = "keelson-2"
    expectError(containing: "is invalid") { try target(backup(of: plan)) }
  }

  @Test func `a multi-host backup is not restored into a single-host cluster`() throws {
    let archive = try backup(of: .of(.sample(1), servers: []))
    #expect(throws: RestoreRejection.self) { try target(archive, existing: .singleHost()) }
  }

  @Test(arguments: ["--name=a", "--address=192.0.2.1", "--roles=all", "--overlay=vxlan"])
  func `flags for multi-host restores are rejected for a single-host backup`(argument: String) {
    expectError(containing: "only to the backup of a multi-host") {
      try target(backup(), [argument])
    }
  }

  @Test
  func `a new host gets the backup's cluster plan and keys, and its old CA key is moved aside`()
    throws
  {
    try write("other cluster", to: directory.privateKeyFile("api-ca"))
    try write("store key", to: directory.privateKeyFile("store-encryption"))
    let archive = try backup()
    try install(archive)
    #expect(try target(archive).plan == .singleHost())
    #expect(try Files.read(directory.privateKeyFile("api-ca")) == "from backup")
    #expect(try permissions(of: directory.privateKeyFile("api-ca")) == 0o600)
    #expect(try Files.read(directory.privateKeyFile("store-encryption")) == "store key")
    let previous = try #require(try Files.list(directory.pki).first { $0.hasPrefix("before-") })
    #expect(try Files.read("\(directory.pki)/\(previous)/api-ca.key") == "other cluster")
  }

  @Test func `an existing host keeps its newer cluster plan, CAs and configuration files`() throws {
    try write("rotated", to: directory.privateKeyFile("api-ca"))
    try write("edited", to: directory.registriesFile)
    try install(backup(changes: ["registries.yaml": "old"]), existing: .singleHost(nodes: 3))
    #expect(try ClusterPlan.read(directory) == .singleHost(nodes: 3))
    #expect(try Files.read(directory.privateKeyFile("api-ca")) == "rotated")
    #expect(try Files.read(directory.registriesFile) == "edited")
    #expect(try Files.read(directory.privateKeyFile("peer-ca")) == "from backup")
  }

  @Test func `a file that an API server flag refers to must be in the backup or on the host`()
    throws
  {
    var plan = ClusterPlan.singleHost()
    let policy = cluster.file("etc/audit.yaml")
    plan.apiServerFlags = ["--audit-policy-file=\(policy)"]
    func check(_ archive: BackupArchive) throws { try restore(archive).checkFlagFiles() }
    expectError(containing: policy) { try check(backup(of: plan)) }
    let complete = try backup(of: plan, changes: ["pki/flag.audit-policy-file": "rules"])
    try check(complete)
    try install(complete)
    #expect(try Files.read(policy) == "rules")
    try check(backup(of: plan))
  }

  @Test func `a member's data is moved aside and not deleted when restored data replaces it`()
    throws
  {
    let data = MemberDataDirectory(path: directory.dataPath(of: "s1"))
    try write("", to: data.path + "/lost+found/file")
    try write("restored", to: data.stagingDirectory + "/wal/1")
    #expect(!data.exists)
    try write("current", to: data.path + "/wal/1")
    #expect(data.exists)
    let previous = try #require(try data.moveAside())
    try data.installStagedData()
    #expect(try Files.read(data.path + "/wal/1") == "restored")
    #expect(try Files.list(previous) == ["wal"] && Files.read(previous + "/wal/1") == "current")
  }

  @Test func `an unfinished restore blocks a start, even if its journal is damaged`() throws {
    try directory.requireNoInterruptedRestore()
    try write("{", to: directory.restoreJournalFile)
    expectError(containing: "restore") { try directory.requireNoInterruptedRestore() }
  }
}
