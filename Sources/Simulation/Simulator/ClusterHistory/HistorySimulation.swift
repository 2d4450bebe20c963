import APIServerCore
import Base
import ClusterHistory
import JSON
import Objects

/// The `history` scenario: three real history recorders watch a real key space during crashes, disk
/// errors, compactions and disk losses. Afterwards, each recorder must return the exact state at
/// every revision, or report a gap.
public enum HistorySimulation {
  public struct Report: Equatable, Sendable {
    public internal(set) var violations: [String] = []
    public internal(set) var crashes = 0
    /// The gaps that were filled from another recorder.
    public internal(set) var copies = 0
    /// The revisions whose state was compared, and those that were in a gap.
    public internal(set) var compared = 0
    public internal(set) var inGaps = 0
  }

  /// Runs one seed to its end. Deterministic.
  public static func run(seed: UInt64) -> Report {
    var random = PRNG(seed: seed)
    // If gaps are not allowed, the first recorder suffers no fault other than crashes, and no
    // recorder may have a gap at the end.
    let allowsGaps = seed % 2 == 0
    let world = HistorySimulationWorld(
      bytesMax: seed % 4 == 0 ? 4 << 10 : 32 << 10, random: random.fork())
    for _ in 0..<150 {
      let host = random.pick(world.hosts)
      switch random.randomBelow(24) {
      case 0..<9: world.writeObject()
      case 9, 10: world.crash(host)
      case 11: host.disk.operationsBeforeCrash = random.randomBelow(12)
      case 12: host.disk.syncsToFail = 1
      case 13:
        if !allowsGaps { _ = world.requestWithRetries("changes?limit=1", of: world.hosts[0]) }
        world.store.compact(keeping: Int64(random.randomBelow(3)))
      case 14 where allowsGaps || host !== world.hosts[0]:
        world.crash(host)
        if random.oneIn(2) {
          host.disk = SimulatedDisk(random: random.fork())
        }
        if allowsGaps, random.oneIn(3) { world.corruptFile(of: host) }
      default: for _ in 0...random.randomBelow(8) { world.stepRecorder(host) }
      }
    }
    world.endFaults()
    for (number, host) in world.hosts.enumerated() {
      world.crash(host)
      if let violation = findViolation(host, in: world, allowsGaps: allowsGaps) {
        world.report.violations.append("recorder \(number): \(violation)")
      }
    }
    return world.report
  }

  private static func findViolation(
    _ host: HistorySimulationWorld.Host, in world: HistorySimulationWorld, allowsGaps: Bool
  ) -> String? {
    var expected: [String: JSONValue] = [:]
    var changes = world.changes[...]
    for revision in 1...world.store.revision {
      while let change = changes.first, change.revision <= revision {
        expected[change.name] = changes.removeFirst().spec
      }
      let response = world.requestWithRetries("objects?resource=services&at=\(revision)", of: host)
      if response["code"] == 410, allowsGaps, revision < world.store.revision {
        world.report.inGaps += 1
        continue
      }
      let found = response["items"]?.array?.reduce(into: [String: JSONValue]()) {
        $0[$1["name"]?.string ?? ""] = $1["content"]?["spec"]
      }
      guard found == expected else {
        return "wrong state at revision \(revision): \(response.text())"
      }
      world.report.compared += 1
    }
    guard !allowsGaps else { return nil }
    let listed = world.requestWithRetries("changes?limit=1000", of: host)["items"]?.array ?? []
    let authors = listed.reversed().map { [$0["revision"], $0["user"]] }
    let writers = world.changes.map { [JSONValue.number($0.revision), .string($0.user)] }
    return authors == writers
      ? nil : "\(listed.count) changes differ from the \(writers.count) that were made"
  }
}
