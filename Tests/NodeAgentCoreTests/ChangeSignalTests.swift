import Base
import JSON
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `Signals to containers when mounted configuration changes` {
  private func signals(_ annotation: String) -> [VolumeChangeSignal] {
    let containers: JSONValue = [
      ["name": "web", "volumeMounts": [["name": "map"], ["name": "data"]]],
      ["name": "part", "volumeMounts": [["name": "map", "subPath": "a"]]],
    ]
    let sidecars: JSONValue = [["name": "logs", "volumeMounts": [["name": "key"]]]]
    let pod: JSONValue = [
      "metadata": ["annotations": ["keelson.dev/signal-on-change": .string(annotation)]],
      "spec": ["containers": containers, "initContainers": sidecars],
    ]
    return VolumeChangeSignal.parseSignals(
      of: CoreV1.Pod(value: pod), configurationVolumes: ["map", "key"])
  }

  @Test(
    arguments: [
      ("", []), ("HUP", ["logs HUP key", "web HUP map"]), ("web=1", ["web 1 map"]),
      ("web = USR1, HUP", ["logs HUP key", "web USR1 map"]), ("part=HUP", ["part HUP "]),
    ] as [(String, [String])])
  func `the annotation signals the containers it names, or all that mount configuration`(
    text: String, expected: [String]
  ) {
    #expect(signals(text).map { "\($0.container) \($0.signal) \($0.volumes.joined())" } == expected)
  }

  @Test func `a signal-on-change annotation watches volumes only if it names a known container`() {
    var random = PRNG(seed: 1)
    let pieces = ["=", ",", " ", "web", "HUP", "../", "é"]
    for _ in 0..<500 {
      let text = (0..<random.randomBelow(9)).map { _ in pieces[random.randomBelow(pieces.count)] }
        .joined()
      #expect(
        signals(text).allSatisfy { $0.volumes.isEmpty != ["web", "logs"].contains($0.container) })
    }
  }
}
