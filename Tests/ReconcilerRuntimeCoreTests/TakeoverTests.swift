import Base
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Testing

@Suite struct `A takeover in a large cluster` {
  @Test func `keys are queued over several steps, and none is missed`() {
    let stage = ComponentHarness()
    let nodes = (0..<3000).map { "n\(10_000 + $0)" }
    for node in nodes { stage.setDesiredCount(node == nodes.last ? 2 : 0, on: node) }
    let process = stage.start()
    while !process.filler.isActive, process.runOnce() {}
    #expect(process.filler.isActive && process.filler.counters.adds < nodes.count)
    stage.store.delete(.actualNode(nodes[2500]))
    stage.setDesiredCount(1, on: nodes[2600])
    stage.advance(.seconds(1))
    #expect(process.filler.counters.adds > nodes.count)
    #expect(stage.pods(on: nodes[2600]).count == 1 && stage.pods(on: nodes[2999]).count == 2)
    #expect(stage.createdPodCount == 3)
  }
}
