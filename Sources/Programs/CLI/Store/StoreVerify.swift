import Base
import CommandKit
import StoreServer

extension Command {
  /// Exits with 0 if all files are intact, 1 if one is corrupt, and 2 if it cannot check them.
  static let storeVerify = Command(
    "verify", summary: "Check the data directory of a stopped member for corruption.",
    operands: .files
  ) {
    DataDirectoryVerification.flags
  } run: { flags, arguments in
    runCommand(flags, arguments, environment: environmentVariables()) { values in
      let path = values.operands.first ?? values.text("data-dir")
      guard values.operands.count <= 1, !path.isEmpty else {
        printError("Error: specify one data directory to verify, as an argument or with --data-dir")
        return 2
      }
      let result = DataDirectoryVerification(path, values)
      for line in result.damage + result.summary { printOutput(line) }
      for line in result.errors { printError("Error: \(line)") }
      return !result.damage.isEmpty ? 1 : result.errors.isEmpty ? 0 : 2
    }
  }
}
