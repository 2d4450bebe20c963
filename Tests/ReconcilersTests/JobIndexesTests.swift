import Base
import ObjectRules
import Testing

@Suite struct `Indexes of a Job` {
  /// The example is that of `completedIndexes` in the API reference.
  @Test func `Job indexes are formatted as in Kubernetes`() {
    #expect(JobIndexes().adding([7, 3, 1, 5, 4]).text == "1,3-5,7")
  }

  @Test func `Job indexes parsed from any text behave like a plain set`() {
    let pieces = ["1", "3", "0", "12", "-", ",", ",", "9223372036854775806", "x"]
    let all = Array(Int64(0)..<20)
    var random = PRNG(seed: 1)
    for _ in 0..<1000 {
      let text = (0..<random.randomBelow(6)).map { _ in pieces[random.randomBelow(pieces.count)] }
        .joined()
      let read = JobIndexes(stored: text, completions: 20)
      let added = (0..<random.randomBelow(20)).map { _ in all[random.randomBelow(all.count)] }
      let (indexes, plain) = (read.adding(added), Set(all.filter(read.contains) + added))
      #expect(all.filter(indexes.contains) == plain.sorted() && indexes.count == plain.count)
      let missing = Array(all.filter { !plain.contains($0) }.prefix(9))
      #expect(indexes.firstMissingIndexes(9, completions: 20) == missing)
      #expect(JobIndexes(stored: indexes.text, completions: 20) == indexes)
    }
  }
}
