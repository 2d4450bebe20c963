import Base
import Linux

/// A Python with packages from PyPI, made once beside the build and kept.
struct PythonEnvironment: Sendable {
  let folder: String

  var python: Program { Program(path: "\(folder)/bin/python3") }

  /// The client libraries of `Fixtures/python-clients`, as PyPI has them today, and older versions
  /// of Kubernetes' own.
  static func ofClients() async throws -> PythonEnvironment {
    try await with(
      [
        "kubernetes==37.0.2", "kubernetes-asyncio==37.3.0", "lightkube==1.0.1",
        "pykube-ng==23.6.0", "kr8s==0.20.15", "google-auth==2.63.7",
      ], older: olderClients)
  }

  /// Of 2022, 2024 and 2025.
  static let olderClients = ["kubernetes==24.2.0", "kubernetes==31.0.0", "kubernetes==34.1.0"]

  /// Where an older version lies; `PYTHONPATH` puts it ahead of the newest one.
  func path(of package: String) -> String {
    "\(folder)/older/\(package.split(separator: "=").last ?? "")"
  }

  /// With exactly these packages, each with its version: `kubernetes==31.0.0`. The older ones lie
  /// apart and use what the others have brought.
  static func with(
    _ packages: [String], older: [String] = []
  ) async throws -> PythonEnvironment {
    let all = (packages + older).joined(separator: " ")
    let name = Hex.digits(UInt64(CRC32C.checksum(Bytes(all))))
    let build = Files.folder(of: Files.folder(of: Files.folder(of: try Program.keelson.get().path)))
    let folder = "\(build)/python-\(name)"
    let environment = PythonEnvironment(folder: folder)
    let mark = "\(folder)/complete"
    if Files.exists(mark) { return environment }
    let python = try Program.python.get()
    try await check(try await python.run(["-m", "venv", "--clear", folder], within: .seconds(120)))
    let pip = Program(path: "\(folder)/bin/pip")
    let install = ["install", "--quiet", "--disable-pip-version-check"]
    try await check(try await pip.run(install + packages, within: .seconds(300)))
    for package in older {
      let target = ["--no-deps", "--target", environment.path(of: package)]
      try await check(try await pip.run(install + target + [package], within: .seconds(120)))
    }
    try Files.replace(mark, with: Bytes("complete\n"))
    return environment
  }

  private static func check(_ outcome: Outcome) async throws {
    guard outcome.status == 0 else {
      throw Overdue(
        what: "a Python environment (apt-get install python3-venv)", seconds: 0,
        detail: outcome.description)
    }
  }
}
