import Base

/// The copies of the files that an unprivileged API server reads again while it runs.
///
/// Its user may be unable to read an original, either from the start or after the file is replaced.
/// So it always reads a copy, which the cluster supervisor keeps up to date.
public struct ReloadedFileCopies {
  public let directory: String
  public let files: [FlagReferencedFile]

  /// Shorter than the API server's interval, so that its check for a partly written file also works
  /// on the copy.
  public static let updateInterval = Duration.milliseconds(400)

  /// Returns nil if the arguments name no such file.
  public init?(_ arguments: [String], in cluster: ClusterDirectory) {
    directory = cluster.run + "/reloaded"
    files = FlagReferencedFile.all(in: arguments).filter(\.isReloaded)
    if files.isEmpty { return nil }
  }

  public var originals: [String] { files.map(\.path) }

  /// Returns the arguments with the paths of the copies in place of the originals.
  public func substituted(in arguments: [String]) -> [String] {
    arguments.map { argument in
      files.first { argument == "--\($0.flag)=\($0.path)" }
        .map { "--\($0.flag)=\(copyPath(of: $0))" } ?? argument
    }
  }

  /// Returns a message with the paths of the originals in place of the copies.
  func namingOriginals(in message: String) -> String {
    files.reduce(message) { $0.replacing(bytes: copyPath(of: $1), with: $1.path) }
  }

  public func copyPath(of file: FlagReferencedFile) -> String { "\(directory)/\(file.flag)" }
}
