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
  func requireReadable() throws { _ = try read(targetPath()) }

  private func read(_ target: String) throws -> (text: Bytes, config: Kubeconfig) {
    let text = Files.exists(target) ? try Files.read(target) : Bytes()
    let advice = "fix the file, or set KUBECONFIG to the kubeconfig in the cluster directory"
    return try CommandError.withContext("cannot merge into \(path)", advice: advice) {
      (text, try Kubeconfig(decoding: text))
    }
  }

  /// Adds a cluster, and replaces the file atomically. Comments are lost, as with `kubectl config`.
  /// Returns a message for the user.
  func merge(_ addition: Kubeconfig) throws -> String {
    let target = try targetPath()
    let exists = Files.exists(target)
    // The file gets the administrator's key, so only its owner may read it.
    let isShared = try exists && Files.status(target).mode & 0o077 != 0
    let before = try read(target)
    var merged = before.config
    let name = merged.merge(addition)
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
    Files.exists(path) ? try Files.realPath(path) : path
  }
}
