import Base
import CommandKit
import DockerCore
import Linux

extension ProjectLoader {
  /// Returns a loader for this process' folder and variables. The file `-` is the standard input.
  static func forCurrentProcess() throws -> ProjectLoader {
    // The loader reads a file twice, and the input comes only once.
    var input: Bytes?
    return ProjectLoader(directory: try resolvedDirectory("."), environment: environmentVariables())
    {
      if $0.hasSuffix("/-") {
        input = try input ?? ManifestFiles.standardInput()
        return input
      }
      // A folder named .env is Python's, and holds no variables.
      guard Files.exists($0), try Files.status($0).kind != .directory else { return nil }
      return try Files.read($0)
    }
  }
}
