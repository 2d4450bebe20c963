import Base
import ClusterCore
import JSON
import Testing

private func time(minutes: Int64) -> WallTime {
  WallTime(milliseconds: 1_769_860_800_000 + minutes * 60_000)
}

@Suite struct `The backup schedule` {
  private var schedule = BackupSchedule(
    HostBackupStatus(host: "c1", interval: .seconds(43_200), since: time(minutes: 0)))
  private var settings = BackupSettings()

  /// Every decision starts from the saved form, as it does in a new process.
  private mutating func decide(at minutes: Int64, revision: Int64 = 0) throws
    -> BackupSchedule.Action
  {
    schedule = try #require(BackupSchedule(try JSONValue(parsing: Bytes(schedule.json.text()))))
    return schedule.decideAction(settings, revision: revision, now: time(minutes: minutes))
  }

  private mutating func succeed(at minutes: Int64) {
    schedule.beginAttempt(settingsRevision: 0, now: time(minutes: minutes))
    schedule.recordSuccess(.init(time: time(minutes: minutes), location: "/b", sizeBytes: 1))
  }

  @Test mutating func `a backup is due at the start, after 12 hours, and once after a long outage`()
    throws
  {
    #expect(try decide(at: 0) == .backUp)
    succeed(at: 0)
    #expect(try decide(at: 719) == .wait)
    #expect(try decide(at: 720) == .backUp)
    #expect(try decide(at: 500_000) == .backUp)
    succeed(at: 500_000)
    #expect(try decide(at: 500_001) == .wait)
  }

  @Test mutating func `backups keep their time of day, even after a late backup`() throws {
    // Minute 0 is 12:00.
    settings.minuteOfDay = 3 * 60 + 30
    var backupMinutes: [Int64] = []
    for minute in stride(from: Int64(0), to: 2400, by: 10) where !(900..<1000).contains(minute) {
      guard try decide(at: minute) == .backUp else { continue }
      backupMinutes.append(minute)
      succeed(at: minute)
    }
    #expect(backupMinutes == [0, 210, 1000, 1650, 2370])
  }

  @Test mutating func `a last backup time in the future does not delay the next backup`() throws {
    succeed(at: 500_000)
    #expect(try decide(at: 10) == .backUp)
    schedule.beginAttempt(settingsRevision: 0, now: time(minutes: 500_000))
    #expect(try decide(at: 10) == .backUp)
  }

  @Test mutating func `retries back off from one minute to one hour, even after a crash`() throws {
    var attempts: [Int64] = []
    for minute in Int64(0)..<250 where try decide(at: minute) == .backUp {
      attempts.append(minute)
      schedule.beginAttempt(settingsRevision: 0, now: time(minutes: minute))
      if minute < 20 { schedule.recordFailure("no space", now: time(minutes: minute)) }
    }
    #expect(attempts == [0, 1, 3, 7, 15, 31, 63, 123, 183, 243])
    #expect(try decide(at: 244, revision: 7) == .backUp)
    succeed(at: 244)
    #expect(schedule.backupStatus.lastFailure == nil)
  }

  @Test
  mutating func `a failed upload is retried without a new backup, unless the file is outdated`()
    throws
  {
    schedule.beginAttempt(settingsRevision: 0, now: time(minutes: 0))
    schedule.recordPendingUpload(of: "/b", now: time(minutes: 0))
    schedule.recordFailure("no route", now: time(minutes: 0))
    #expect(try decide(at: 1) == .upload(path: "/b"))
    #expect(try decide(at: 720) == .backUp)
    #expect(try decide(at: 1, revision: 7) == .backUp)
  }

  @Test
  mutating func `the backup status records that backups are disabled, and when they were enabled`()
    throws
  {
    settings.isEnabled = false
    #expect(try decide(at: 0) == .wait)
    #expect(schedule.backupStatus.interval == nil)
    settings.isEnabled = true
    #expect(try decide(at: 9000) == .backUp)
    #expect(schedule.backupStatus.since == time(minutes: 9000))
  }

  @Test func `invalid settings do not fall back to the defaults`() throws {
    var settings = BackupSettings()
    settings.passphrase = Bytes([0, 0xFF])
    settings.s3 = .init(
      location: try #require(S3Location("s3://bucket/a/")),
      access: S3ConnectionSettings(
        endpoint: "e", region: "r", accessKeyID: "i", secretAccessKey: "s"))
    #expect(BackupSettings(settings.json) == settings)
    for field in ["enabled", "intervalSeconds", "retention", "volumes", "passphraseHex", "s3"] {
      var object = try #require(settings.json.object)
      object[field] = -1
      #expect(BackupSettings(.object(object)) == nil)
    }
  }
}

@Suite struct `Backup retention` {
  private let series = BackupSeries(.scheduled, host: "c1", clusterID: "0a1b2c3d")

  private func name(_ minutes: Int64) -> String {
    series.fileName(at: time(minutes: minutes), .archive)
  }

  @Test func `backups in quick succession get later names, even after the first has expired`() {
    let now = time(minutes: 0)
    var names = [name(5)]
    for _ in 0..<3 { names.append(series.newName(among: names.suffix(1), at: now, .archive)) }
    let seconds = names.compactMap(series.creationTime).map {
      ($0.milliseconds - now.milliseconds) / 1000
    }
    #expect(seconds == [300, 0, 1, 2])
  }

  @Test func `retention deletes only the oldest files of its own series`() {
    #expect(name(0) == "scheduled-c1-0a1b2c3d-20260131T120000Z.tar")
    let encrypted = series.fileName(at: time(minutes: -1), .encryptedArchive)
    let others = [
      "scheduled-c2-0a1b2c3d-20200131T120000Z.tar", "scheduled-c1-ffffffff-20200131T120000Z.tar",
      "pre-upgrade-c1-0a1b2c3d-20200131T120000Z.tar", "scheduled-c1-0a1b2c3d-keep.tar",
      "scheduled-c1-0a1b2c3d-20200131T120000Z.tar.keep",
      "scheduled-c1-0a1b2c3d-20201331T120000Z.tar",
    ]
    let names = others + [name(2), name(0), encrypted, name(1)]
    #expect(
      series.expiredBackups(among: names, newest: name(2), retention: 2) == [encrypted, name(0)])
  }

  @Test func `backups of removed hosts expire only if newer ones satisfy the retention`() {
    let removed = [
      "scheduled-c-9-0a1b2c3d-20251231T120000Z.tar", "pre-upgrade-c9-0a1b2c3d-20200131T120000Z.db",
    ]
    let kept = [
      "scheduled-c9-0a1b2c3d-20260102T120000Z.tar", "scheduled-c2-0a1b2c3d-20200131T120000Z.tar",
      "scheduled-c9-ffffffff-20200131T120000Z.tar", "pre-upgrade-c1-0a1b2c3d-20200131T120000Z.tar",
      "scheduled-c9-0a1b2c3d-20200131T120000Z.tar.keep",
    ]
    func expired(own: [String]) -> [String] {
      series.expiredBackups(
        among: kept + removed + own, newest: name(0), retention: 2, currentHosts: ["c1", "c2"])
    }
    #expect(expired(own: [name(0)]) == [])
    #expect(expired(own: [name(-1), name(0)]) == removed)
    #expect(expired(own: [name(-60 * 1440), name(0)]) == [removed[1]])
  }

  @Test(arguments: UInt64(0)..<20)
  func `retention keeps the last copy of every volume, and no other old backups`(seed: UInt64)
    throws
  {
    var (random, settings) = (PRNG(seed: seed), BackupSettings())
    settings.retention = 1 + random.randomBelow(3)
    var schedule = BackupSchedule(
      HostBackupStatus(host: "c1", interval: nil, since: time(minutes: 0)))
    var (files, lastCopies) = (Set<String>(), [String: String]())
    for step in Int64(0)..<40 {
      let missing = ["a", "b", "c"].filter { _ in step > 0 && random.randomBelow(4) > 0 }
      for volume in ["a", "b", "c"] where !missing.contains(volume) {
        lastCopies[volume] = name(step)
      }
      files.insert(name(step))
      schedule = try #require(BackupSchedule(schedule.json))
      files.subtract(
        schedule.localRetention.expiredBackups(
          among: Array(files), of: series, newest: name(step), missingVolumes: missing,
          settings: settings, currentHosts: ["c1"]))
      #expect(
        files == Set((0...step).suffix(settings.retention).map(name)).union(lastCopies.values))
    }
  }

  @Test func `retention keeps the last backup of each day and week`() {
    var settings = BackupSettings()
    (settings.retention, settings.dailyRetention, settings.weeklyRetention) = (2, 3, 3)
    #expect(BackupSettings(settings.json) == settings)
    var schedule = BackupSchedule(
      HostBackupStatus(host: "c1", interval: nil, since: time(minutes: 0)))
    var files: Set<String> = []
    // The last backup is on Saturday, 31 January.
    for newest in (Int64(-80)...0).map({ name($0 * 720) }) {
      files.insert(newest)
      files.subtract(
        schedule.localRetention.expiredBackups(
          among: Array(files), of: series, newest: newest, missingVolumes: [], settings: settings,
          currentHosts: ["c1"]))
    }
    let times = ["18T12", "25T12", "29T12", "30T12", "31T00", "31T12"]
    #expect(files.sorted() == times.map { "scheduled-c1-0a1b2c3d-202601\($0)0000Z.tar" })
  }

  @Test func `retention deletes nothing if the new backup is missing`() {
    #expect(
      series.expiredBackups(among: [name(0), name(1)], newest: name(2), retention: 1).isEmpty)
  }

  @Test(arguments: UInt64(0)..<20)
  func `retention keeps the latest backups after the clock has jumped`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let retention = 1 + random.randomBelow(5)
    var (minutes, sinceJump) = (Int64(0), [String]())
    var files: Set<String> = []
    for step in 1...100 {
      if random.randomBelow(8) == 0 {
        minutes += Int64(random.randomBelow(2_000_000)) - 1_000_000
        sinceJump = []
      }
      minutes += 720
      files.insert(name(minutes))
      sinceJump.append(name(minutes))
      files.subtract(
        series.expiredBackups(among: Array(files), newest: name(minutes), retention: retention))
      #expect(files.count == min(step, retention))
      #expect(files.isSuperset(of: sinceJump.suffix(retention)))
    }
  }
}
