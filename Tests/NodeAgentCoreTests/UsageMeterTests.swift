import Base
import JSON
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `The usage of a node` {
  private static func container(_ name: String, startedAt second: Int64 = 0) -> RunningContainer {
    let run = RunningProcess(
      attempt: 1, process: ProcessIdentity(pid: 2, startTicks: 0, boot: ""),
      startedAt: WallTime(milliseconds: second * 1000))
    return RunningContainer(pod: "p", name: name, run: run, runtime: .containers)
  }

  /// Each sample has a time and each container's CPU time, in seconds. The node always uses two
  /// cores.
  private func usage(_ samples: (Int64, [RunningContainer: Int])...) -> NodeUsage? {
    var meter = UsageMeter()
    for (second, containers) in samples {
      let moment = ClockReading(
        instant: Instant(nanoseconds: 0) + .seconds(second),
        wall: WallTime(milliseconds: second * 1000))
      meter.add(
        UsageSample(
          at: moment, node: .init(cpuTime: .seconds(2 * second), workingSetBytes: 1 << 30),
          containers: containers.mapValues { .init(cpuTime: .seconds($0), workingSetBytes: 4096) }))
    }
    return meter.usage
  }

  private let main = container("main")

  @Test func `usage is the mean since the newest sample that is at least five seconds old`() {
    #expect(usage((10, [main: 1])) == nil)
    #expect(usage((10, [main: 1]), (10, [main: 2])) == nil)
    let usage = usage((10, [main: 1]), (20, [main: 9]), (26, [main: 9]), (28, [main: 11]))
    #expect(usage?.total.json == ["cpu": "2", "memory": "1Gi"])
    #expect(usage?.pods["p"]?.total.json == ["cpu": "250m", "memory": "4Ki"])
    #expect(usage?.pods["p"]?.window.lengthText == "8s")
  }

  @Test func `a new container is measured from its start, and usage is never negative`() {
    func cpu(_ now: [RunningContainer: Int]) -> String? {
      usage((10, [main: 9]), (20, now))?.pods["p"]?.total.cpu.description
    }
    #expect(cpu([Self.container("main", startedAt: 16): 2]) == "500m")
    #expect(cpu([main: 10, Self.container("side", startedAt: 18): 2]) == "1100m")
    #expect(cpu([main: 10, Self.container("side", startedAt: 20): 0]) == nil)
    #expect(cpu([main: 3]) == "0")
    #expect(cpu([:]) == nil)
  }

  @Test func `the usage of a hollow pod is read from its annotation`() {
    let cases: [String: JSONValue] = [
      "cpu=250m,memory=64Mi": ["cpu": "250m", "memory": "64Mi"],
      "memory=1Gi, cpu=2": ["cpu": "2", "memory": "1Gi"],
      "cpu=-1,memory=much,=,": ["cpu": "0", "memory": "0"],
    ]
    for (text, json) in cases { #expect(ResourceUsage(annotation: text).json == json, "\(text)") }
  }

  @Test func `usage round-trips through JSON, and corrupt input never causes a crash`() throws {
    let usage = try #require(
      self.usage((10, [main: 1]), (20, [main: 4, Self.container("side"): 1])))
    #expect(NodeUsage(usage.json) == usage)
    var random = PRNG(seed: 1)
    let fragments = ["", "-", "e28", "Ei", "h", "99999999999999999999", "\"", "=", ","]
    func damaged(_ text: String) -> String {
      var parts = text.map(String.init)
      parts[random.randomBelow(parts.count)] = fragments[random.randomBelow(fragments.count)]
      return parts.joined()
    }
    for _ in 0..<2000 {
      #expect(ResourceUsage(annotation: damaged("cpu=250m,memory=64Mi")).cpuNanocores >= 0)
      let json = try? JSONValue(parsing: Bytes(damaged(usage.json.text())))
      guard let read = json.flatMap(NodeUsage.init) else { continue }
      #expect(read.pods.values.map(\.total).reduce(read.total, +).cpuNanocores >= 0)
      #expect(NodeUsage(read.json) == read)
    }
  }
}
