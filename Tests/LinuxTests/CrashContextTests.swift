import Base
import Linux
import Testing

@Suite struct `A crash context with a CPU time limit` {
  /// Uses 2.5 s of CPU time under a limit of 1 s.
  private static func work(changingContext: Bool) throws {
    let context = CrashContext()
    context.reportCrashes()
    try context.abortStalledWork(afterSeconds: 1)
    context.set("key", "a")
    while try #require(try ProcessStatus.read(pid: Machine.processID)).cpuTime < .milliseconds(2500)
    {
      if changingContext { context.set("key", "a") }
    }
  }

  @Test func `an operation that runs too long aborts the process and is named in the log`() async {
    let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
      try Self.work(changingContext: false)
    }
    let log = String(decoding: result?.standardErrorContent ?? [], as: UTF8.self)
    #expect(log.contains("CPU time limit exceeded while processing key a\n"))
    #expect(log.contains("crashed while processing key a\n"))
  }

  @Test func `many short operations with the same description are not aborted`() async {
    await #expect(processExitsWith: .success) { try Self.work(changingContext: true) }
  }
}
