import Base
import Cryptography
import Linux

@testable import Cluster
@testable import ClusterCore

extension BackupManifest {
  static let sample = BackupManifest(
    version: "1.2.3", created: WallTime(milliseconds: 1000), cluster: "keelson-1", host: "h1",
    directory: "/var/lib/keelson", revision: 7)
}

extension TemporaryCluster {
  var backupPath: String { file("backup.tar") }

  /// Writes an archive to `backupPath`. Its key needs one iteration, so that tests run quickly.
  func writeBackup(
    snapshot: Bytes = "", files: [String: Bytes] = ["cluster.json": "{}"],
    passphrase: BackupPassphrase? = nil
  ) throws {
    let salt = SecureRandom.bytes(BackupKeyParameters.saltBytes)
    let parameters = BackupKeyParameters(salt: salt, iterations: 1)
    var encoder = BackupEncoder(
      .sample, key: passphrase.map { (parameters, PassphraseCipher($0, parameters)) }
    ) { Digest(.sha256) }
    for (path, contents) in [("store/snapshot.db", snapshot)] + files.map({ ("cluster/" + $0, $1) })
    {
      try encoder.beginEntry(path)
      encoder.write(contents)
    }
    try encoder.finish()
    try Files.replace(backupPath, with: Bytes(joining: encoder.takeOutput()))
  }

  func openBackup(passphrase: BackupPassphrase? = nil) throws -> BackupArchive {
    try BackupArchive(path: backupPath, passphrase: passphrase, steps: nil)
  }
}
