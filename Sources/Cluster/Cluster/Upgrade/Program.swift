import Base
import Linux
import NodeAgent

/// A `keelson` of any version, which is asked what it is and what it can do.
struct Program {
  let path: String

  init(_ path: String) {
    self.path = path
  }

  /// It is `unknown` for a program that does not run.
  var version: String {
    answer(to: ["version"]).split(whereSeparator: \.isWhitespace).last.map(String.init) ?? "unknown"
  }

  /// The newest format of the store's log that it knows. Those that cannot say know the first.
  var storeFormat: UInt64 {
    UInt64(answer(to: ["version", "--store-format"]).filter { !$0.isNewline }) ?? 1
  }

  var takesOver: Bool { answer(to: ["apiserver", "--help"]).contains("--take-over") }

  private func answer(to arguments: [String]) -> String {
    do {
      return try ProgramRun(
        ProcessSpecification(path, arguments), input: Bytes(), patience: .seconds(30)
      ).output.text
    } catch {
      return ""
    }
  }
}
