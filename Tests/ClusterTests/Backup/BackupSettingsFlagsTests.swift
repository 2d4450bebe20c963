import Base
import CommandKit
import Linux
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `The flags of keelson backups config` {
  let cluster: TemporaryCluster

  init() throws { cluster = try TemporaryCluster() }

  func applying(_ arguments: [String], to base: BackupSettings = .init()) throws -> BackupSettings {
    var (flags, settings) = (FlagSet(command: "config"), base)
    BackupSettingsFlags.declare(in: &flags)
    try BackupSettingsFlags(values: flags.parse(arguments), directory: cluster.directory)
      .apply(to: &settings)
    return settings
  }

  @Test func `a flag changes only its own setting`() throws {
    var expected = try applying(["--interval=6h", "--at=03:30", "--keep-weekly=4", "--volumes"])
    #expect(expected.interval == .seconds(6 * 3600) && expected.minuteOfDay == 210)
    #expect(expected.weeklyRetention == 4 && expected.includesVolumes && expected.retention == 5)
    let changed = try applying(["--retention=9"], to: expected)
    expected.retention = 9
    #expect(changed == expected)
  }

  @Test(arguments: [
    "--retention=0", "--keep-daily=-1", "--interval=59s", "--schedule=no", "--at=24:00",
    "--at=12:60", "--at=1:5", "--rehearsal-interval=1s", "--directory=backups",
  ])
  func `an invalid value is rejected with the name of its flag`(argument: String) {
    expectError(containing: String(argument.prefix { $0 != "=" })) { try applying([argument]) }
  }

  @Test func `a saved time of day restricts the interval`() throws {
    let settings = try applying(["--at=03:00"])
    expectError(containing: "divides 24h") { try applying(["--interval=7h"], to: settings) }
    #expect(try applying(["--interval=48h"], to: settings).minuteOfDay == 180)
    #expect(try applying(["--interval=7h", "--at="], to: settings).minuteOfDay == nil)
  }

  @Test func `a directory that a reset would delete is rejected, even through a link`() throws {
    try Files.makeSymbolicLink(cluster.file("link"), to: cluster.directory.path)
    for path in [cluster.directory.path, cluster.directory.logs, cluster.file("link/copies")] {
      expectError(containing: "must be outside") { try applying(["--directory", path]) }
    }
    #expect(try applying(["--directory", cluster.file("link/backups/")]).directory == nil)
  }

  @Test func `the summary shows that backups are encrypted, but not the passphrase`() throws {
    try write("sesame\n", to: cluster.file("key"))
    let settings = try applying(["--passphrase-file", cluster.file("key")])
    let summary = try BackupSettingsFlags.summary(settings, directory: cluster.directory)
    #expect(settings.passphrase == "sesame" && !summary.contains("sesame"))
    #expect(
      summary.split(byte: "\n").contains {
        $0.split(byte: " ").filter { !$0.isEmpty } == ["Encryption:", "on"]
      })
    #expect(try applying(["--passphrase-file="], to: settings).passphrase == nil)
  }

  @Test func `a restored cluster uses the original's backup directory only on request`() throws {
    var restored = BackupSettings()
    (restored.directory, restored.isPaused) = (cluster.file("shared"), true)
    #expect(try applying(["--retention=1"], to: restored).isPaused)
    #expect(try !applying(["--resume"], to: restored).isPaused)
    #expect(try !applying(["--directory="], to: restored).isPaused)
  }
}
