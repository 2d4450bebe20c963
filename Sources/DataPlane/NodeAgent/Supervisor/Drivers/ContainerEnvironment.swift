import NodeAgentCore

/// The variables that a process of a pod gets: a few of the node agent's, then the pod's own.
struct ContainerEnvironment {
  private(set) var variables: [EnvironmentVariable]

  /// What a program needs to find its way on a host; nothing else of the agent's is handed on.
  private static let inherited = ["HOME", "LANG", "LC_ALL", "PATH", "TZ", "USER"]
  private static let searchPathDefault =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

  /// `assignments` as a process has them: `NAME=value` each.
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
