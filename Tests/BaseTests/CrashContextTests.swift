import Base
import Testing

@Suite struct `Crash context` {
  @Test func `the crash description joins its parts and replaces control characters`() {
    let context = CrashContext()
    context.set("key", "a\nb\0é")
    #expect(context.current == "key a?b?é")
  }

  @Test(arguments: 2044...2050) func `a long crash description is truncated`(length: Int) {
    let context = CrashContext()
    let first = String(repeating: "a", count: length)
    context.set(first, "bc", "d")
    #expect(context.current == "\(first) bc d".prefix(2048))
  }
}
