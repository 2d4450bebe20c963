import Base
import CommandKit
import DockerCore
import Linux

extension ProjectLoader {
  /// Returns a loader for this process's working directory and environment. The file `-` is
  /// standard input.
  static func forCurrentProcess() throws -> ProjectLoader {
    // The loader reads a file twice, but standard input can be read only once.
    var input: Bytes?
    return ProjectLoader(directory: try resolvedDirectory("."), environment: environmentVariables())
    {
      if $0.hasSuffix("/-") {
        input = try input ?? ManifestFiles.readStandardInput()
        return input
      }
      // A directory named .env is a Python virtual environment, not a file with variables.
      guard Files.exists($0), try Files.status($0).kind != .directory else { return nil }
      return try Files.read($0)
    }
  }
}
