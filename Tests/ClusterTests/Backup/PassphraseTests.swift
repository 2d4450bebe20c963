import Base
import CommandKit
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `Backup passphrases` {
  let cluster: TemporaryCluster
  let newKey = String(repeating: "ab", count: 32)
  let oldKey = String(repeating: "cd", count: 32)
  var keyFile: String { cluster.directory.privateKeyFile("store-encryption") }

  init() throws { cluster = try TemporaryCluster() }

  func passphrase(_ contents: Bytes) throws -> BackupPassphrase {
    try Files.replace(cluster.file("passphrase"), with: contents)
    return try BackupPassphrase(file: cluster.file("passphrase"))
  }

  func opens(writtenWith first: Bytes, readWith second: Bytes) throws -> Bool {
    try cluster.writeBackup(passphrase: passphrase(first))
    do {
      return try cluster.openBackup(passphrase: passphrase(second)).isEncrypted
    } catch let error as CommandError
      where error.message.contains("\(BackupArchiveError.wrongPassphrase)")
    {
      return false
    }
  }

  @Test(
    arguments: [
      "pass", "pass\r\n", "pass\n\n", "pass \t\n", "\u{FEFF}pass \r\n\r\n",
      Bytes([0xFF, 0xFE] + "pass\r\n".utf8.flatMap { [$0, 0] }),
    ] as [Bytes])
  func `a passphrase file still works after an editor has saved it`(saved: Bytes) throws {
    #expect(try opens(writtenWith: "pass\n", readWith: saved))
  }

  @Test(arguments: ["Pass", "pas", "pass1", " pass", "pass\nword"] as [Bytes])
  func `another passphrase does not open the backup`(other: Bytes) throws {
    #expect(try !opens(writtenWith: "pass\n", readWith: other))
  }

  @Test func `every byte of a binary key is needed to decrypt a backup`() throws {
    let key = Bytes([0xFF, 0, 0x0D, 0x80, 0x20])
    #expect(try opens(writtenWith: key, readWith: key))
    #expect(try !opens(writtenWith: key, readWith: Bytes([0xFF, 0, 0x0D, 0x81, 0x20])))
  }

  @Test(arguments: ["", "\n", "\r\n", "a", "a\n", "a\r", "a\r\n", "a\n\n"])
  func `a saved passphrase is unchanged, whatever bytes it ends with`(ending: String) {
    let secret = Bytes("secret" + ending)
    #expect(BackupPassphrase(secret: secret).secret == secret)
  }

  @Test func `a passphrase file must have between 1 and 4096 bytes`() throws {
    for text in ["", "\n", "\r\n", String(repeating: "a", count: 4097)] {
      expectError(containing: "between 1 and 4096") { try passphrase(Bytes(text)) }
    }
    #expect(try passphrase(Bytes(String(repeating: "a", count: 4096))).secret.count == 4096)
  }

  @Test func `an empty path for the passphrase file does not turn encryption off`() throws {
    #expect(try Command.backup.parse([]).backupPassphrase() == nil)
    expectError(containing: "cannot read the passphrase file") {
      try Command.backup.parse(["--passphrase-file="]).backupPassphrase()
    }
  }

  @Test func `the first key of the store's key file encrypts backups`() throws {
    #expect(try cluster.directory.storeKey() == nil)
    try write("# keys\n\(newKey) # current\r\n\(oldKey)\n", to: keyFile)
    #expect(try cluster.directory.storeKey() == Bytes(newKey))
    try write("none\n\(oldKey)\n", to: keyFile)
    #expect(try cluster.directory.storeKey() == nil)
  }

  @Test func `a damaged key file does not turn encryption off`() throws {
    try write(String(newKey.dropLast()), to: keyFile)
    expectError(containing: "no valid key") { try cluster.directory.storeKey() }
  }

  @Test func `the store's key file decrypts a backup as long as it still contains the old key`()
    throws
  {
    #expect(try opens(writtenWith: Bytes(oldKey), readWith: Bytes("\(newKey)\n\(oldKey) # old\n")))
    #expect(try !opens(writtenWith: Bytes(oldKey), readWith: Bytes("\(newKey)\n")))
  }
}
