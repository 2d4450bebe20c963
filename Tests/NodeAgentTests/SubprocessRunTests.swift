import Base
import Linux
import NodeAgentCore
import Testing

@testable import NodeAgent

@Suite struct `Running a short program` {
  private let large = Bytes([UInt8](repeating: 65, count: SubprocessResult.outputBytesMax + 5))

  private func run(_ script: String, timeout: Duration = .seconds(60)) throws -> SubprocessResult {
    try SubprocessResult(
      ProcessSpecification("/bin/sh", ["-c", script]), input: large, timeout: timeout)
  }

  @Test func `input and output larger than a pipe are transferred, up to the size limit`() throws {
    let run = try run("cat")
    #expect(run.hasSucceeded)
    #expect(run.output.count == SubprocessResult.outputBytesMax)
  }

  @Test func `a program that fails without reading its input reports its error`() throws {
    #expect(try run("printf 'one\\ntwo' >&2; exit 1").errorSummary == "one")
    #expect(try run("exit 3").errorSummary == "exit code 3")
  }

  @Test func `a program that hangs is killed`() {
    #expect(throws: HostOperationError("/bin/sh timed out after 0.05 seconds")) {
      try run("tail -f /dev/null", timeout: .milliseconds(50))
    }
  }
}
