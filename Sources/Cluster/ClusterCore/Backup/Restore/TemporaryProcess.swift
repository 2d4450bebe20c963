import Base

/// The unexpected end of a process that a command has started for itself.
public struct TemporaryProcessExit: Error {
  let code: Int32

  public init(code: Int32) { self.code = code }
}

extension HostStep {
  /// Starts a process that does not outlive the command, and waits until `probe` succeeds.
  public static func startTemporary(
    _ row: ProcessTable.Row, log: String, within timeout: Duration, until probe: HostStep
  ) -> HostStep {
    let check: HostStep = [.recovery(.checkProcess), probe]
    let wait = check.retrying(within: timeout) { !($0 is TemporaryProcessExit) }.recovering {
      error in
      let exit = (error as? TemporaryProcessExit).map { "exited with code \($0.code)" }
      let state = exit ?? "did not become ready (\(error))"
      return HostStep.file(.read(log)).check {
        throw CommandError(
          "\(row.name) \(state): \($0.contents?.text.split(byte: "\n").last ?? "")")
      }
    }
    return [.recovery(.startProcess(row.arguments, log: log)), wait]
  }
}

extension ProcessTable.Row {
  /// Replaces the argument that follows each of the given flags.
  public mutating func replaceFlags(_ values: [String: String]) {
    arguments = zip([""] + arguments, arguments).map { values[$0] ?? $1 }
  }
}
