import Foundation
import KeelsonReconciler

/// Keeps one file for each desired key in the working directory, and reports its size in bytes.
@main struct Files: Reconciler {
  struct NotAFileName: Error {}

  let directory: URL

  static func main() { Files(directory: .currentDirectory()).runAsCommand() }

  func reconcile(key: String, desired: [UInt8]) throws -> [UInt8] {
    try Data(desired).write(to: file(key))
    return Array("\(desired.count) bytes".utf8)
  }

  func delete(key: String) throws {
    guard let file = try? file(key), FileManager.default.fileExists(atPath: file.path) else {
      return
    }
    try FileManager.default.removeItem(at: file)
  }

  private func file(_ key: String) throws -> URL {
    if key.utf8.contains(UInt8(ascii: "/")) || key == "." || key == ".." { throw NotAFileName() }
    return directory.appending(path: key)
  }
}
