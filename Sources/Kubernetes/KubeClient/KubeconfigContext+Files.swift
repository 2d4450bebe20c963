import Base
public import KubeClientCore
import Linux

extension KubeconfigContext {
  /// Reads the named context, or the current one.
  public init(_ name: String?, paths: [String]) throws(APIFailure) {
    do { try self.init(name, in: Self.read(paths)) } catch {
      throw APIFailure("cannot use kubeconfig \(paths.joined(separator: ":")): \(error)")
    }
  }

  /// Reads the files. If at least one exists, missing ones are skipped, as in kubectl.
  public static func read(_ paths: [String]) throws -> [File] {
    let existing = paths.filter(Files.exists)
    return try (existing.isEmpty ? paths : existing).map {
      File(text: try Files.read($0), directory: Files.directory(of: $0))
    }
  }
}
