import Base
import ClusterCore
import CommandKit
import JSON
import Linux
import Objects

/// The user's kubeconfig file.
struct KubeconfigFile {
  let path: String

  /// Throws if `merge` would fail to read the file. Call it before anything is started.
  func requireReadable() throws {
    _ = try read()
  }

  private func read() throws -> (text: Bytes, config: Kubeconfig) {
    let target = try targetPath()
    let text = Files.exists(target) ? try Files.read(target) : Bytes()
    do throws(Kubeconfig.Failure) {
      return (text, try Kubeconfig(decoding: text))
    } catch {
      throw CommandError(
        "cannot merge into \(path): \(error.message)",
        advice: "fix the file, or set KUBECONFIG to the kubeconfig in the cluster directory")
    }
  }

  /// Adds a cluster, and replaces the file atomically. Comments are lost, as with `kubectl config`.
  /// Returns a message for the user.
  func merge(_ addition: Kubeconfig) throws -> String {
    let target = try targetPath()
    let exists = Files.exists(target)
    // The file gets the administrator's key, so only its owner may read it.
    let isShared = try exists && Files.status(target).mode & 0o077 != 0
    let before = try read()
    var merged = before.config
    let name = merged.availableName(for: addition)
    merged.merge(addition.renamed(to: name))
    if merged.encoded != before.text || isShared {
      try CommandError.withContext("cannot write \(target)", advice: "omit --merge-kubeconfig") {
        if !exists { try Files.makeDirectories(Files.directory(of: target)) }
        try Files.replace(target, with: merged.encoded, mode: 0o600)
      }
    }
    return "added context \(name) to \(path) and set it as the current context"
  }

  /// Returns the file to replace. For a symbolic link, that is its final target, so that every
  /// link is preserved.
  private func targetPath() throws(Errno) -> String {
    var target = path
    // A cycle of links does not count as an existing file.
    while Files.exists(target), try Files.status(target, followLinks: false).kind == .link {
      let link = try Files.linkTarget(target)
      target = link.hasPrefix(bytes: "/") ? link : Files.directory(of: target) + "/" + link
    }
    return target
  }
}
