import Base
import Testing

@Suite struct `The shared sort` {
  @Test(arguments: [0, 1, 2, 63, 64, 65, 2_000])
  func `sorting gives the same order as the standard library, even for equal elements`(count: Int) {
    var random = PRNG(seed: UInt64(count))
    let numbers = (0..<count).map { _ in random.next() % 1_000 }
    var expected = numbers
    expected.sort { $0 % 7 > $1 % 7 }
    #expect(numbers.sorted { $0 % 7 > $1 % 7 } == expected)
    expected.sort()
    #expect(numbers.sorted() == expected)
  }

  @Test func `sorting rethrows the error of a comparison`() {
    struct Failure: Error {}
    #expect(throws: Failure.self) { try [2, 1].sorted { _, _ in throw Failure() } }
  }
}
