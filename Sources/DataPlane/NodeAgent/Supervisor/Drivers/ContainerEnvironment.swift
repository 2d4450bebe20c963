import NodeAgentCore

/// The environment of a pod's host process: a few of the node agent's variables, then the pod's
/// own.
struct ContainerEnvironment {
  private(set) var variables: [EnvironmentVariable]

  /// The only variables that are inherited from the agent.
  private static let inherited = ["HOME", "LANG", "LC_ALL", "PATH", "TZ", "USER"]
  private static let searchPathDefault =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

  /// Each assignment has the form `NAME=value`.
  init(_ assignments: [String]) {
    variables = assignments.compactMap(EnvironmentVariable.init(assignment:))
      .filter { Self.inherited.contains($0.name) }
    if !variables.contains(where: { $0.name == "PATH" }) {
      variables.append(EnvironmentVariable("PATH", Self.searchPathDefault))
    }
  }

  /// Later variables replace earlier ones of the same name, in place.
  func merged(with overrides: [EnvironmentVariable]) -> ContainerEnvironment {
    var result = self
    result.variables = (variables + overrides).deduplicated
    return result
  }

  var assignments: [String] { variables.map { "\($0.name)=\($0.value)" } }

  var searchPath: String {
    variables.first { $0.name == "PATH" }?.value ?? Self.searchPathDefault
  }
}
