import Base
import ClusterCore
import CommandKit

/// One result of a check of `keelson doctor`.
enum CheckResult {
  case passed(String)
  /// A limitation that does not affect the exit code.
  case warning(String, fix: String)
  case failed(String, fix: String)

  /// Passes with `text` if the condition holds, and otherwise fails with `problem` or that text.
  static func expect(_ condition: Bool, _ text: String, else problem: String? = nil, fix: String)
    -> CheckResult
  {
    condition ? .passed(text) : .failed(problem ?? text, fix: fix)
  }
}

/// Prints the findings of `keelson doctor` as they are made, and counts the problems.
struct DoctorReport {
  private(set) var failureCount = 0
  private var warningCount = 0

  private static let (statusWidth, nameWidth) = (6, 14)

  var summary: String {
    guard failureCount + warningCount > 0 else { return "No problems found." }
    return "Failures: \(failureCount). Warnings: \(warningCount)."
  }

  /// An error counts as a failure, and the remaining checks still run.
  mutating func runCheck(_ name: String, _ body: () async throws -> [CheckResult]) async {
    do { addResults(name, try await body()) } catch let error as CommandError {
      addResults(name, [.failed(error.message, fix: error.advice)])
    } catch {
      addResults(name, [.failed("cannot run this check: \(error)", fix: "")])
    }
  }

  mutating func addResults(_ name: String, _ findings: [CheckResult]) {
    for finding in findings {
      switch finding {
      case .passed(let text): Self.printResult("ok", name, text, fix: "")
      case .warning(let text, let fix):
        warningCount += 1
        Self.printResult("WARN", name, text, fix: fix)
      case .failed(let text, let fix):
        failureCount += 1
        Self.printResult("FAIL", name, text, fix: fix)
      }
    }
  }

  private static func printResult(_ status: String, _ name: String, _ text: String, fix: String) {
    func padded(_ text: String, _ width: Int) -> String {
      text + String(repeating: " ", count: max(1, width - text.count))
    }
    let lines = text.split(byte: "\n").map(String.init) + (fix.isEmpty ? [] : ["-> " + fix])
    printOutput(
      padded(status, statusWidth) + padded(name, nameWidth)
        + lines.joined(separator: "\n" + padded("", statusWidth + nameWidth)))
  }
}
