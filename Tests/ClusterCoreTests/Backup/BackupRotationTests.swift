import Base
import ClusterCore
import JSON
import Testing

@Suite struct `Backup rotation between hosts` {
  private static func time(seconds: Int) -> WallTime {
    WallTime(milliseconds: 1_769_860_800_000 + Int64(seconds) * 1000)
  }

  /// Each host checks once a minute for a day. The host `lost` fails during its first backup.
  private func backups(seed: UInt64, lost: Int? = nil) -> [(host: Int, second: Int)] {
    var random = PRNG(seed: seed)
    var settings = BackupSettings()
    settings.interval = .seconds(3 * 3600)
    if seed % 2 == 0 { settings.minuteOfDay = random.randomBelow(1440) }
    let phases = (0..<3).map { (host: $0, second: random.randomBelow(60)) }.sorted {
      $0.second < $1.second
    }
    var schedules = (0..<3).map {
      BackupSchedule(HostBackupStatus(host: "c\($0)", interval: nil, since: Self.time(seconds: 0)))
    }
    var (turn, completed, isLost): (VolumeBackupRun?, [(host: Int, second: Int)], Bool) = (
      nil, [], false
    )
    for minute in 0..<1440 {
      for (host, phase) in phases where host != lost || !isLost {
        let now = Self.time(seconds: minute * 60 + phase)
        guard schedules[host].decideAction(settings, revision: 0, now: now, after: turn) == .backUp
        else {
          continue
        }
        turn = VolumeBackupRun(
          VolumeBackupRun(host: "c\(host)", started: now, after: turn, hostCount: 3).json)
        isLost = isLost || host == lost
        guard host != lost else { continue }
        turn?.isFinished = true
        schedules[host].recordSuccess(.init(time: now, location: "", sizeBytes: 1))
        completed.append((host, minute * 60 + phase))
      }
    }
    return completed
  }

  @Test(arguments: 0..<UInt64(10))
  func `the hosts create one backup per interval, in rotation`(seed: UInt64) {
    let completed = backups(seed: seed)
    #expect((8...9).contains(completed.count))
    #expect((3...completed.count).allSatisfy { Set(completed[$0 - 3..<$0].map(\.host)).count == 3 })
  }

  @Test(arguments: 0..<UInt64(9))
  func `a failed host delays the next backup by at most an hour`(seed: UInt64) {
    let seconds = [0] + backups(seed: seed, lost: Int(seed % 3)).map(\.second) + [86_400]
    #expect(zip(seconds, seconds.dropFirst()).allSatisfy { $1 - $0 <= 4 * 3600 + 300 })
  }
}
