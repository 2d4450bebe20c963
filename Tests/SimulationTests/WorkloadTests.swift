import Simulator
import Testing

/// CI runs many more seeds, and seeks the planted mistakes, in an optimized build.
@Suite struct `The story of each controller` {
  @Test(arguments: WorkloadSimulation.storyNames)
  func `keeps every promise, and replays exactly`(story: String) {
    let report = WorkloadSimulation.run(story: story, seed: 1)
    #expect(report.violations == [])
    #expect(report.counters.faults > 0)
    #expect(WorkloadSimulation.run(story: story, seed: 1) == report)
  }
}
