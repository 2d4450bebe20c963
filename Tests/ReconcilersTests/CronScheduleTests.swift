import Base
import Foundation
import ObjectRules
import Objects
import Testing

@Suite struct `Cron schedules` {
  /// Fixtures/cron/record.py found these by trying every quarter of an hour with Python's zoneinfo.
  @Test func `start times match zoneinfo, searching both forward and backward`() throws {
    let file = URL(filePath: #filePath).appending(path: "../../../Fixtures/cron/starts.txt")
    let lines = try String(contentsOf: file.standardized, encoding: .utf8).split(separator: "\n")
    #expect(lines.count > 200)
    for line in lines.dropFirst() {
      let parts = line.components(separatedBy: "|")
      let zone = try #require(TimeZoneRules.named(parts[0]))
      let schedule = try CronSchedule(parts[1], in: zone)
      let texts = parts[2].components(separatedBy: " ")
      let starts = texts.compactMap(WallTime.init(rfc3339:))
      #expect(starts.map(zone.rfc3339) == texts)
      for (earlier, later) in zip(starts, starts.dropFirst()) {
        let eve = later.adding(seconds: -1)
        let found = [
          schedule.nextStart(after: earlier), schedule.latestStart(after: earlier, by: later),
          schedule.latestStart(after: WallTime(milliseconds: 0), by: eve),
          schedule.latestStart(after: earlier, by: eve),
        ]
        #expect(found == [later, later, earlier, nil], "\(line)")
      }
    }
  }

  @Test func `a random schedule is rejected, or its next and previous times agree`() {
    let samples = [
      "*/5 1-3,7 ? jan-dec/2 sun", "TZ=Asia/Gaza 0 0 29 2 *", "@every 1h1.5s", "@daily",
    ]
    let pieces = ["*", "/", "-", ",", "0", "9", "59", ".", "@", "é", "\(Int64.max)", "", " "]
    var random = PRNG(seed: 1)
    var accepted = 0
    for _ in 0..<2000 {
      var text = Array(samples[random.randomBelow(samples.count)])
      for _ in 0...random.randomBelow(2) {
        let position = random.randomBelow(text.count)
        text.replaceSubrange(position...position, with: pieces[random.randomBelow(pieces.count)])
      }
      guard let schedule = try? CronSchedule(String(text)) else { continue }
      accepted += 1
      _ = schedule.latestStart(
        after: WallTime(milliseconds: .min), by: WallTime(milliseconds: .max))
      let time = WallTime(milliseconds: Int64(random.randomBelow(1 << 42)))
      guard let next = schedule.nextStart(after: time) else { continue }
      #expect(next > time && schedule.latestStart(after: time, by: next) == next, "\(String(text))")
    }
    #expect(accepted > 100)
  }
}
