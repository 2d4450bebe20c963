import Base
import CommandKit
import Linux

/// The HTTP proxy variables of a host's components. They are saved in a file, because the
/// supervisor keeps its own environment when the components restart.
struct ProxyEnvironment {
  let directory: ClusterDirectory

  private static let names: Set<String> = Set(
    ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY"].flatMap { [$0, $0.lowercased(), "CONTAINERD_" + $0] })

  private var path: String { directory.run + "/proxy-environment" }
  private var current: [String] { Machine.environment.filter(Self.isProxyVariable).sorted() }

  /// Saves the variables of this process, and returns whether the saved values have changed. If
  /// none is set, the saved values are kept unless `replacesAll` is true, because `sudo` removes
  /// the variables.
  func save(replacesAll: Bool) throws -> Bool {
    guard try isOutdated(replacesAll: replacesAll) else { return false }
    try Files.update(path, to: Bytes(current.joined(separator: "\0")))
    return true
  }

  /// Whether `save` would change the saved values.
  func isOutdated(replacesAll: Bool) throws -> Bool {
    try (replacesAll || !current.isEmpty) && current != savedVariables()
  }

  /// Returns an environment in which the saved variables replace all proxy variables.
  func applied(to environment: [String]) throws(Errno) -> [String] {
    guard let saved = try savedVariables() else { return environment }
    return environment.filter { !Self.isProxyVariable($0) } + saved
  }

  /// Returns nil if no variables were saved.
  private func savedVariables() throws(Errno) -> [String]? {
    guard Files.exists(path) else { return nil }
    return try Files.read(path).text.split(byte: "\0").filter { !$0.isEmpty }.map(String.init)
  }

  private static func isProxyVariable(_ assignment: String) -> Bool {
    assignment.split(atFirst: "=").map { names.contains(String($0.before)) } ?? false
  }
}
