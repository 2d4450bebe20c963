import Base
import Benchmark
import Linux

/// A server program under test.
struct ServerProgram {
  /// `keelson`, or `etcd-` and its version.
  let name: String
  let program: String
  /// The arguments before a member's flags.
  let subcommand: [String]

  static let keelsonName = "keelson"

  init(keelson: String) {
    (name, program, subcommand) = (Self.keelsonName, keelson, ["store", "serve"])
  }

  /// `etcd` is a path, or a name to look up in `PATH`.
  init(etcd: String, directory: String) throws {
    let path = Machine.environmentValue("PATH") ?? "/usr/local/bin:/usr/bin:/bin"
    guard let found = Process.findExecutable(etcd, path: path) else {
      throw BenchError.missing(etcd, hint: "apt-get install etcd-server")
    }
    let log = "\(directory)/storebench-version-\(Machine.processID)"
    try runToCompletion(found, ["--version"], log: log)
    // "etcd Version: 3.4.23"
    let version = try Files.read(log).text.prefix { $0 != "\n" }.split(separator: " ").last
    try Files.remove(log)
    (name, program, subcommand) = ("etcd-\(version ?? "")", found, [])
  }
}
