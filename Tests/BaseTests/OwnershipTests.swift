import Base
import Testing

private final class Token: Sendable {}

private final class Owner: Sendable {
  let token = LazyValue<Token>()
}

@Suite struct `Access without copies` {
  @Test(arguments: 0...5) func `a removed suffix keeps its order`(start: Int) {
    let original = (0..<5).map { "a string that is stored on the heap: \($0)" }
    var rest = original
    let suffix = rest.removeSuffix(from: start)
    #expect(rest.count == start && rest + suffix == original)
  }

  @Test func `a lazy value is computed once, and released with its owner`() {
    weak var stored: Token?
    do {
      let owner = Owner()
      let wasComputed = owner.token.isComputed
      let (first, second) = (owner.token.value { Token() }, owner.token.value { Token() })
      let isComputed = owner.token.isComputed
      #expect(!wasComputed && isComputed && first === second)
      stored = first
    }
    #expect(stored == nil)
  }

  @Test func `the value that is stored first wins a race`() {
    let (owner, first) = (Owner(), Token())
    let result = owner.token.value {
      _ = owner.token.value { first }
      return Token()
    }
    #expect(result === first)
  }

  @Test func `bytes and strings are compared as their arrays are`() {
    var random = PRNG(seed: 1)
    for _ in 0..<2000 {
      let left = (0..<random.randomBelow(40)).map { _ in UInt8(97 + random.randomBelow(3)) }
      var right = Array(left.prefix(random.randomBelow(60)))
      if !right.isEmpty { right[random.randomBelow(right.count)] = 98 }
      let (text, other) = (Bytes(left).text, String(decoding: right, in: right.indices))
      #expect((Bytes(left) < Bytes(right)) == left.lexicographicallyPrecedes(right))
      #expect((text.compareBytes(to: other) < 0) == left.lexicographicallyPrecedes(right))
      #expect(text.hasSameBytes(of: [0] + right, in: 1..<right.count + 1) == (left == right))
      // A prefix starts at the same address as the whole.
      let (whole, prefix) = (Bytes(left), Bytes(left).prefix(right.count))
      #expect(whole.hasPrefix(prefix) && (prefix < whole) == (prefix != whole))
    }
  }
}
