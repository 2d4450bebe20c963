import ClusterCore
import CommandKit
import Linux
import Testing

@testable import Cluster

@Suite struct `The state files of a restore` {
  @Test func `an unreadable journal is an error, and a missing one is not`() throws {
    let cluster = try TemporaryCluster()
    #expect(try cluster.directory.readRestoreJournal() == nil)
    try Files.makeDirectories(cluster.directory.restoreJournalFile)
    #expect(throws: Errno.self) { try cluster.directory.readRestoreJournal() }
  }

  @Test func `an unreadable list of replaced servers is not treated as empty`() throws {
    let cluster = try TemporaryCluster()
    #expect(try PreRestoreServers(in: cluster.directory).addresses.isEmpty)
    try Files.makeDirectories(PreRestoreServers.path(in: cluster.directory))
    #expect(throws: Errno.self) { try PreRestoreServers(in: cluster.directory) }
  }
}
