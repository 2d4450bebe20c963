import Base
import Cryptography
import DeliveryCore
import Linux

/// A directory that `COPY` or a bind mount reads: the build context, or a mounted image.
struct SourceTree {
  let root: String

  /// Returns a digest of the names, modes and contents of everything that the sources match.
  func digest(of sources: [String]) throws -> String {
    let matched = try sources.flatMap(matchingPaths)
    let digest = Digest(.sha256)
    // If a source is a symbolic link, hash the entire tree, because the link can point anywhere in
    // it.
    for top in try matched.contains(where: isLink) ? [""] : matched {
      try walk(top) { path, status in
        let content =
          status.kind == .link
          ? try Files.linkTarget("\(root)/\(path)")
          : status.kind == .file ? try checksum(of: path) : ""
        // The digest identifies cached images, so these names of file types must not change.
        let kind = status.kind == .directory ? "folder" : "\(status.kind)"
        digest.update(Bytes("\(path)\0\(kind)\0\(status.mode)\0\(content)\0"))
        return true
      }
    }
    return Hex.encode(digest.finish())
  }

  func checksum(of path: String) throws -> String {
    let (digest, file) = (Digest(.sha256), "\(root)/\(path)")
    let descriptor = try Files.open(file, .read)
    while case let part = try descriptor.read(256 << 10), !part.isEmpty { digest.update(part) }
    return "sha256:" + Hex.encode(digest.finish())
  }

  /// Copies the files that the instruction selects to `target`, and returns their paths there.
  func copySelectedFiles(
    _ sources: [String], for copy: BuildStep.CopyInstruction, into target: String
  ) throws
    -> [String]
  {
    let excludes = try IgnoreRules(copy.excludes.joined(separator: "\n"))
    var selected: [String] = []
    for source in sources {
      let pivot = copy.keepsParents ? source.firstRange(of: "/./") : nil
      let base = BuildContextPath.normalizedComponents(
        of: pivot.map { String(source[..<$0.lowerBound]) } ?? "")
      var list: [String] = []
      for top in try matchingPaths(source) {
        guard try !isLink(top) else {
          throw BuildFailure("\(top) is a symbolic link; name its target instead")
        }
        try walk(top) { path, status in
          let parts = BuildContextPath.normalizedComponents(of: path)
          let depth =
            copy.keepsParents
            ? base.count
            : BuildContextPath.normalizedComponents(of: top).count
              - (path == top && status.kind != .directory ? 1 : 0)
          let relative = parts.dropFirst(depth).joined(separator: "/")
          if !relative.isEmpty, excludes.ignores(relative) {
            return excludes.mayHaveExceptions(below: relative)
          }
          if path == top { selected.append("./" + top) }
          list.append("./" + parts.dropFirst(base.count).joined(separator: "/"))
          return true
        }
      }
      let script =
        #"cd "$1"; to=$2; shift 2; tar -c --no-recursion "$@" | tar -x --numeric-owner -C "$to""#
      for start in stride(from: 0, to: list.count, by: 400) {
        try BuildToolRunner.runShellScript(
          script, [([root] + base).joined(separator: "/"), target] + list[start...].prefix(400))
      }
    }
    return copy.keepsParents || selected.isEmpty ? ["."] : selected
  }

  func remove(ignoredBy rules: IgnoreRules) throws {
    try walk("") { path, status in
      guard !path.isEmpty, rules.ignores(path),
        status.kind != .directory || !rules.mayHaveExceptions(below: path)
      else { return true }
      try Files.removeTree("\(root)/\(path)")
      return false
    }
  }

  /// Returns the paths that match a source pattern. If a path component is a symbolic link, the
  /// path ends at that link.
  func matchingPaths(_ source: String) throws -> [String] {
    var (paths, hasWildcard) = ([""], false)
    for part in BuildContextPath.normalizedComponents(of: source) {
      let pattern = part.contains(where: "*?[\\".contains) ? try IgnoreRules("/" + part) : nil
      hasWildcard = hasWildcard || pattern != nil
      paths = try paths.flatMap { path -> [String] in
        if try isLink(path) { return [path] }
        guard try fileStatus(path).kind == .directory else { return [] }
        guard part == "**" else {
          return try Files.list("\(root)/\(path)").sorted().filter {
            $0.hasSameBytes(of: part) || pattern?.ignores($0) == true
          }.map { Self.joinPath(path, $0) }
        }
        var directories: [String] = []
        try walk(path) { below, status in
          if status.kind == .directory { directories.append(below) }
          return true
        }
        return directories
      }
    }
    guard hasWildcard || !paths.isEmpty else {
      throw BuildFailure("\(source) does not exist, or .dockerignore excludes it")
    }
    return paths
  }

  /// Calls `visit` for a path, and descends into each directory for which `visit` returns true.
  private func walk(_ top: String, visit: (String, FileStatus) throws -> Bool) throws {
    var stack = [top]
    while let path = stack.popLast() {
      let status = try fileStatus(path)
      guard try visit(path, status), status.kind == .directory else { continue }
      stack += try Files.list("\(root)/\(path)").sorted(by: >).map { Self.joinPath(path, $0) }
    }
  }

  private func fileStatus(_ path: String) throws -> FileStatus {
    try Files.status("\(root)/\(path)", followLinks: false)
  }
  private func isLink(_ path: String) throws -> Bool { try fileStatus(path).kind == .link }
  private static func joinPath(_ path: String, _ name: String) -> String {
    path.isEmpty ? name : "\(path)/\(name)"
  }
}
