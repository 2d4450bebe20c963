import Base
import Linux
import NodeAgent

/// A `keelson` executable of any version, which is run to find out that version.
struct KeelsonExecutable {
  let path: String

  init(_ path: String) {
    self.path = path
  }

  /// The version and the commit. Each is nil if the program does not report it.
  var build: (version: String?, commit: String?) {
    let result = run("version", "--client")
    func value(after prefix: String, in output: Bytes?) -> String? {
      let values = output?.text.split(byte: "\n").compactMap { $0.removingPrefix(prefix) }
      return values?.first.map { String($0) }
    }
    return (
      value(after: "keelson ", in: result?.output), value(after: "commit ", in: result?.errors)
    )
  }

  /// The newest store log format that the executable can read.
  var storeFormat: UInt64? {
    UInt64(run("version", "--store-format")?.output.text.filter { !$0.isNewline } ?? "")
  }

  private func run(_ arguments: String...) -> SubprocessResult? {
    try? SubprocessResult(
      ProcessSpecification(path, arguments), input: Bytes(), timeout: .seconds(30))
  }
}
