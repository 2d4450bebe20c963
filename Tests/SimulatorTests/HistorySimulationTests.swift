import Simulator
import Testing

@Suite struct `The recorded history of the store under faults` {
  @Test func `the history returns the exact state at every revision, or reports a gap`() {
    let reports = (1...8).map(HistorySimulation.run)
    #expect(reports.flatMap(\.violations) == [])
    #expect(reports.contains { $0.copies > 0 } && reports.contains { $0.inGaps > 0 })
    #expect(HistorySimulation.run(seed: 2) == reports[1])
  }
}
