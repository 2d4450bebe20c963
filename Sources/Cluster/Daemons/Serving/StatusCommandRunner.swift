import Base
import EventLoop
public import Linux
import NodeAgent
import NodeAgentCore

/// Runs `keelson status` for the dashboard and the monitor, so that both use its checks.
///
/// A child process keeps the blocking file reads and the administrator's keys out of the server.
/// For an unprivileged server, the cluster supervisor starts that process.
public struct StatusCommandRunner: Sendable {
  private let directory: String
  private let format: Format

  public enum Format: String, CaseIterable, Sendable {
    case json, prometheus
  }

  public static let timeout = Duration.seconds(30)

  public init(directory: String, format: Format) {
    (self.directory, self.format) = (directory, format)
  }

  public static func socketDirectory(in cluster: String) -> String { cluster + "/run/status" }

  public var socketPath: String { "\(Self.socketDirectory(in: directory))/\(format.rawValue).sock" }

  public var specification: ProcessSpecification {
    var program = ProcessSpecification(
      "/proc/self/exe", ["status", "--dir", directory, "--output", format.rawValue])
    program.environment = Machine.environment.filter { !$0.hasPrefix("KEELSON_") }
    return program
  }

  /// Returns a function that gets the output on a dedicated thread.
  func backgroundOutputProvider() throws(Errno) -> @Sendable () async throws -> Bytes {
    let worker = try WorkerPool(threads: 1)
    return {
      try await withCheckedThrowingContinuation { continuation in
        worker.run {
          continuation.resume(
            with: Result { try PrivateRootFileSystem.isEntered ? requestFromSupervisor() : run() })
        }
      }
    }
  }

  private func run() throws -> Bytes {
    let run = try SubprocessResult(specification, input: Bytes(), timeout: Self.timeout)
    // The exit code is also 1 if the checks ran and found a problem.
    guard !run.output.isEmpty, run.output.count < SubprocessResult.outputBytesMax else {
      throw HostOperationError("keelson status failed: \(run.errorSummary)")
    }
    return run.output
  }

  private func requestFromSupervisor() throws -> Bytes {
    let output: Bytes
    do {
      output = try readSocket()
    } catch {
      throw HostOperationError(
        "the cluster supervisor is not responding (\(error)); run 'keelson status'")
    }
    guard !output.isEmpty else {
      throw HostOperationError("keelson status failed; run it on this host")
    }
    return output
  }

  private func readSocket() throws(Errno) -> Bytes {
    let deadline = Machine.now() + Self.timeout
    let socket = try Socket.connect(toPath: socketPath)
    var epoll = try Epoll()
    var parts: [Bytes] = []
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    try epoll.add(socket.rawValue, .readable, data: 0)
    while parts.last?.isEmpty != true {
      let remaining = deadline - Machine.now()
      guard remaining > .zero else { throw .timedOut }
      try epoll.wait(milliseconds: Int32(remaining.milliseconds) + 1, into: &events)
      if !events.isEmpty { parts.append(try socket.descriptor.read(1 << 16)) }
    }
    return Bytes(joining: parts)
  }
}
