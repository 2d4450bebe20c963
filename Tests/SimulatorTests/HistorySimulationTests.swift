import Simulator
import Testing

@Suite struct `The history under faults` {
  @Test func `every revision has its exact state or is in a reported gap`() {
    let reports = (1...8).map(HistorySimulation.run)
    #expect(reports.flatMap(\.violations) == [])
    #expect(reports.contains { $0.copies > 0 } && reports.contains { $0.inGaps > 0 })
    #expect(HistorySimulation.run(seed: 2) == reports[1])
  }
}
