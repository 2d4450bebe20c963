import Base
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore

/// Runs `keelson status` for the dashboard and the monitor, so that both use its checks.
///
/// A child process keeps the blocking file reads and the administrator's keys out of the server.
struct StatusProgram: Sendable {
  let directory: String

  /// Returns a function that gets the output in a format of `--output`, on a thread of its own.
  func inBackground(format: String) throws(Errno) -> @Sendable () async throws -> Bytes {
    let worker = try WorkerPool(threads: 1)
    return {
      try await withCheckedThrowingContinuation { continuation in
        worker.run { continuation.resume(with: Result { try output(format: format) }) }
      }
    }
  }

  private func output(format: String) throws -> Bytes {
    var program = ProcessSpecification(
      "/proc/self/exe", ["status", "--dir", directory, "--output", format])
    program.environment = Machine.environment.filter { !$0.hasPrefix("KEELSON_") }
    let run = try ProgramRun(program, input: Bytes(), patience: .seconds(14))
    // The exit code is also 1 if the checks ran and found a problem.
    guard !run.output.isEmpty, run.output.count < ProgramRun.keptBytesMax else {
      throw HostFailure("keelson status failed: \(run.complaint)")
    }
    return run.output
  }
}
