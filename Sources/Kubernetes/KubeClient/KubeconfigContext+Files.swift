import Base
public import KubeClientCore
import Linux

extension KubeconfigContext {
  /// Reads the named context, or the current one. Of several files, missing ones are skipped, as in
  /// kubectl.
  public init(_ name: String?, paths: [String]) throws(APIFailure) {
    do {
      let existing = paths.filter(Files.exists)
      let files = try (existing.isEmpty ? paths : existing).map {
        File(text: try Files.read($0), directory: Files.directory(of: $0))
      }
      try self.init(name, in: files)
    } catch {
      throw APIFailure("cannot use kubeconfig \(paths.joined(separator: ":")): \(error)")
    }
  }
}
