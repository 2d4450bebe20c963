import Linux
import NodeAgentCore

/// The environment that host processes and the OCI runtime get from the node agent.
enum InheritedEnvironment {
  private static let names = ["HOME", "LANG", "LC_ALL", "PATH", "TZ", "USER"]
  fileprivate static let defaultSearchPath =
    "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

  static var variables: [EnvironmentVariable] {
    let found = Machine.environment.compactMap(EnvironmentVariable.init(assignment:))
      .filter { names.contains($0.name) }
    let hasPath = found.contains { $0.name == "PATH" }
    return hasPath ? found : found + [EnvironmentVariable("PATH", defaultSearchPath)]
  }
}

extension ProcessSpecification {
  /// A command in a new session, with the environment and working directory of a host process.
  init(hostCommand arguments: [String], of spec: ContainerSpec) throws(Errno) {
    let variables = (InheritedEnvironment.variables + spec.environment).deduplicated
    let searchPath =
      variables.first { $0.name == "PATH" }?.value ?? InheritedEnvironment.defaultSearchPath
    guard let path = Process.findExecutable(arguments[0], path: searchPath) else { throw .notFound }
    self.init(path)
    self.arguments = arguments
    environment = variables.map(\.assignment)
    directory = spec.workingDirectory ?? "/"
    newSession = true
  }
}
