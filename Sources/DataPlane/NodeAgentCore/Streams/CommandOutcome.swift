import Base
import JSON

/// The result of an `exec` or `attach`, as sent to the client on the error stream.
enum CommandOutcome {
  case exited(code: Int32)
  case failed(String)

  /// Returns a Status in protocol version 4 and later, and otherwise the error message, if any.
  func encoded(version: Int) -> Bytes? {
    version >= 4 ? Bytes(status.text()) : status["message"]?.string.map { Bytes($0) }
  }

  private var status: JSONValue {
    switch self {
    case .exited(code: 0): return ["metadata": [:], "status": "Success"]
    case .exited(let code):
      let cause: JSONValue = ["reason": "ExitCode", "message": .string(String(code))]
      return [
        "metadata": [:], "status": "Failure",
        "message": .string("command terminated with non-zero exit code: exit code \(code)"),
        "reason": "NonZeroExitCode", "details": ["causes": [cause]],
      ]
    case .failed(let reason):
      let cause: JSONValue = ["message": .string(reason)]
      return [
        "metadata": [:], "status": "Failure",
        "message": .string("Internal error occurred: \(reason)"),
        "reason": "InternalError", "details": ["causes": [cause]], "code": 500,
      ]
    }
  }
}
