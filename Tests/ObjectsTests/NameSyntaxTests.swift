import Base
import Testing

@testable import Objects

@Suite struct `Checking names in one pass` {
  @Test func `a name is valid exactly if each of its parts is`() {
    var random = PRNG(seed: 1)
    let long = [31, 32, 125, 126].map { String(repeating: "a", count: $0) }
    let pieces = ["a", "b", "0", "Z", "-", "_", ".", "/", "/", " ", "ü"] + long
    var validCount = 0
    for _ in 0..<20_000 {
      let count = random.randomBelow(7)
      let text = (0..<count).map { _ in pieces[random.randomBelow(pieces.count)] }.joined()
      let labels = text.utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
      let isSubdomain = labels.allSatisfy { NameSyntax.isDNSLabel($0) }
      #expect(NameSyntax.isSubdomain(text) == isSubdomain, "\(text)")
      let isValid = NameSyntax.qualifiedNameErrors(text).isEmpty
      #expect(NameSyntax.isQualifiedName(text) == isValid, "\(text)")
      if isValid { validCount += 1 }
    }
    #expect(validCount > 100)
  }
}
