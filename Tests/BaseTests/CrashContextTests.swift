import Base
import Testing

@Suite struct `Crash context` {
  @Test func `the crash description joins its parts and replaces control characters`() {
    let context = CrashContext()
    context.set("key", "a\nb\0é")
    #expect(context.current == "key a?b?é")
  }

  @Test func `appending parts gives the same description as setting them`() {
    var random = PRNG(seed: 1)
    let (whole, appended) = (CrashContext(), CrashContext())
    for _ in 0..<200 {
      let parts = (0..<3).map { _ in String(repeating: "a\n", count: Int(random.next() % 600)) }
      whole.set(parts[0], parts[1], parts[2])
      appended.clear()
      for part in parts { appended.append(utf8: Bytes(part)) }
      #expect(appended.current == whole.current)
    }
  }

  @Test(arguments: 2044...2050) func `a long crash description is truncated`(length: Int) {
    let context = CrashContext()
    let first = String(repeating: "a", count: length)
    context.set(first, "bc", "d")
    #expect(context.current == "\(first) bc d".prefix(2048))
  }
}
