import Base
import ClusterCore
import CommandKit

/// Prints the results of `keelson doctor` as they are found, and counts the problems.
final class DoctorReport {
  private(set) var failureCount = 0
  private var warningCount = 0
  private var checkName = ""

  private static let (statusWidth, nameWidth) = (6, 14)

  var summary: String {
    guard failureCount + warningCount > 0 else { return "No problems found." }
    return "Failures: \(failureCount). Warnings: \(warningCount)."
  }

  /// Runs a check. An error counts as a failure, and the remaining checks still run.
  func run(_ name: String, _ check: () async throws -> Void) async {
    checkName = name
    do { try await check() } catch let error as CommandError {
      fail(error.message, fix: error.advice)
    } catch {
      fail("cannot run this check: \(error)", fix: "")
    }
  }

  func pass(_ text: String) { printResult("ok", text, fix: "") }
  func warn(_ text: String, fix: String) { problem(text, fix: fix, isFailure: false) }
  func fail(_ text: String, fix: String) { problem(text, fix: fix, isFailure: true) }

  /// A problem that is not a failure is a warning, which does not affect the exit code.
  func problem(_ text: String, fix: String, isFailure: Bool) {
    if isFailure { failureCount += 1 } else { warningCount += 1 }
    printResult(isFailure ? "FAIL" : "WARN", text, fix: fix)
  }

  /// Passes with `text` if the condition holds, and otherwise fails with `problem` or that text.
  func expect(_ condition: Bool, _ text: String, else problem: String? = nil, fix: String) {
    if condition { pass(text) } else { fail(problem ?? text, fix: fix) }
  }

  private func printResult(_ status: String, _ text: String, fix: String) {
    func padded(_ text: String, _ width: Int) -> String {
      text + String(repeating: " ", count: max(1, width - text.count))
    }
    let lines = text.split(byte: "\n").map(String.init) + (fix.isEmpty ? [] : ["-> " + fix])
    printOutput(
      padded(status, Self.statusWidth) + padded(checkName, Self.nameWidth)
        + lines.joined(separator: "\n" + padded("", Self.statusWidth + Self.nameWidth)))
  }
}
