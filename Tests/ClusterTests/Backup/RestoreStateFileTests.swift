import CommandKit
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `The state files of a restore` {
  @Test(
    arguments: [\ClusterDirectory.restoreJournalFile, \.preRestoreServersFile]
      as [any KeyPath<ClusterDirectory, String> & Sendable])
  func `an unreadable file is an error, and a missing one is not`(
    file: any KeyPath<ClusterDirectory, String> & Sendable
  ) throws {
    let cluster = try TemporaryCluster()
    let files = try HostFiles(in: cluster.directory)
    #expect(files.journal == nil && files.preRestoreServers.addresses.isEmpty)
    try Files.makeDirectories(cluster.directory[keyPath: file])
    #expect(throws: CommandError.self) { try HostFiles(in: cluster.directory) }
  }
}
