import Base
import Testing

@testable import Objects

@Suite struct `Validating times as Go does` {
  /// A time with an offset is checked element by element.
  @Test func `a time in UTC is valid exactly if it is valid with a zero offset`() {
    var random = PRNG(seed: 1)
    let times = ["2024-02-29T23:59:50", "0000-01-01T00:00:00", "9999-12-31T23:59:59"]
    let replacements = Array("01234569tT:- ".utf8)
    for _ in 0..<2_000 {
      var bytes = Array(times[random.randomBelow(times.count)].utf8)
      let position = random.randomBelow(bytes.count)
      bytes[position] = replacements[random.randomBelow(replacements.count)]
      let text = String(decoding: bytes, as: UTF8.self)
      let isValid = GoTimeParser.seconds.parseError(in: text + "+00:00") == nil
      #expect((GoTimeParser.seconds.parseError(in: text + "Z") == nil) == isValid, "\(text)")
      #expect(GoTimeParser.micro.parseError(in: text + "Z") != nil, "\(text)")
    }
  }
}
