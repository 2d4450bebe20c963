public import Base

/// Collects the output of a probe or hook command, and produces the kubelet's result messages.
public struct CommandOutputCollector: Sendable {
  private let command: String
  private var output: [UInt8] = []

  public static let outputBytesMax = 10 << 10

  public init(of arguments: [String]) {
    command = arguments.joined(separator: " ")
  }

  public mutating func append(_ bytes: Bytes) {
    output += bytes.array.prefix(Self.outputBytesMax - output.count)
  }

  public func exitResult(code: Int32) -> ProbeOrHookResult {
    if code == 0 { return .succeeded }
    return .failed(output.isEmpty ? "command '\(command)' exited with \(code)" : Bytes(output).text)
  }

  public func timeoutResult(after timeout: Duration) -> ProbeOrHookResult {
    .failed("command timed out: \"\(command)\" timed out after \(timeout.components.seconds)s")
  }
}
