import Base
import CommandKit
import Linux

/// The file that records which version last ran on this host. A missing file means another version.
struct RunningVersionFile {
  let directory: ClusterDirectory

  private var path: String { directory.run + "/version" }
  private var contents: Bytes { Bytes(ProductVersion.text + "\n") }

  func isCurrent() throws -> Bool { try Files.exists(path) && Files.read(path) == contents }

  func update() throws { try Files.update(path, to: contents) }

  func remove() throws { try Files.removeTree(path) }
}
