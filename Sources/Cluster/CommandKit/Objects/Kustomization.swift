import Base
import Linux

/// A directory with a `kustomization.yaml`. The user's own kubectl or kustomize builds the
/// manifests.
struct Kustomization {
  let directory: String

  private static let builders = [("kubectl", "kustomize"), ("kustomize", "build")]

  func build() throws -> Bytes {
    let path = environmentVariables()["PATH"] ?? "/usr/local/bin:/usr/bin:/bin"
    for (name, verb) in Self.builders {
      guard let program = Process.findExecutable(name, path: path) else { continue }
      if let text = try? Process.output(of: program, [verb, directory]) { return text }
      throw ObjectCommandError("error: \(program) \(verb) \(directory) failed")
    }
    throw ObjectCommandError(
      "error: -k needs kubectl or kustomize on this host to build \(directory), but neither is in "
        + "PATH\nInstall one (https://kubernetes.io/docs/tasks/tools/), or build the manifests "
        + "elsewhere and pipe them: kubectl kustomize \(directory) | keelson apply -f -")
  }
}
