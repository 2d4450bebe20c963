import Base
import ImageStoreCore
import Linux

/// The file tree of an image that is built from host files, keyed by path within the image.
struct HostImageFileTree {
  private var nodes: [TarPath: FileNode] = [:]

  private enum FileNode {
    case directory(mode: UInt32)
    case link(to: String)
    case text(String)
    case copy(of: String, mode: UInt32)
  }

  static let busybox = "busybox"
  /// These directories are links into `usr`, as on the host, so both forms of a path work.
  private static let mergedUsrDirectories = ["bin", "sbin", "lib", "lib64"]
  private static let caBundlePath = "/etc/ssl/certs/ca-certificates.crt"
  private static let accounts = [("root", 0), ("www-data", 33), ("nobody", 65534)]

  /// Creates a tree with the standard directories and files that programs expect.
  init() {
    for name in Self.mergedUsrDirectories {
      insert(.directory(mode: 0o755), at: "usr/" + name)
      nodes[TarPath(name)] = .link(to: "usr/" + name)
    }
    for path in ["dev", "proc", "root", "run", "sys", "var/lib", "var/log"] {
      insert(.directory(mode: 0o755), at: path)
    }
    insert(.directory(mode: 0o1777), at: "tmp")
    insert(.link(to: "../run"), at: "var/run")
    // All programs are in `usr/bin`, so this link makes each available at its host path too.
    insert(.link(to: "bin"), at: "usr/sbin")
    let users = Self.accounts.map { "\($0):x:\($1):\($1)::\($1 == 0 ? "/root" : "/"):/bin/sh\n" }
    insert(.text(users.joined()), at: "etc/passwd")
    insert(.text("root:x:0:\nwww-data:x:33:\nnogroup:x:65534:\n"), at: "etc/group")
    insert(.text("hosts: files dns\n"), at: "etc/nsswitch.conf")
    if Files.exists(Self.caBundlePath) {
      insert(.copy(of: Self.caBundlePath, mode: 0o644), at: Self.caBundlePath)
    }
  }

  mutating func add(_ program: HostProgram) throws {
    let status = try Files.status(program.path)
    guard status.kind == .file, status.mode & 0o111 != 0 else {
      throw ImageError.host(
        action: "add \(program.path) to the image", reason: "not an executable file")
    }
    let name = TarPath(program.path).name.text
    insert(.copy(of: program.path, mode: 0o755), at: "usr/bin/" + name)
    for library in try Self.sharedLibraryPaths(of: program) + Self.dynamicLoaderPaths(of: program) {
      insert(.copy(of: library, mode: 0o755), at: library)
    }
    guard name == Self.busybox else { return }
    for applet in try program.outputLines("--list") where nodes[TarPath("usr/bin/" + applet)] == nil
    {
      insert(.link(to: name), at: "usr/bin/" + applet)
    }
  }

  func writeTar(to output: StreamingTarWriter) throws {
    for (path, node) in nodes.sorted(by: { $0.key.parts.lexicographicallyPrecedes($1.key.parts) }) {
      switch node {
      case .directory(let mode): try output.write(TarWriter.directoryHeader(path, mode: mode))
      case .link(let target): try output.write(TarWriter.symbolicLinkHeader(path, to: target))
      case .text(let text): try output.addFile(path.description, contents: Bytes(text))
      case .copy(let source, let mode):
        try output.addFile(path.description, copyOf: source, mode: mode)
      }
    }
    try output.write(TarWriter.endOfArchive)
  }

  /// Returns the dynamic loader, if any. `ldd` omits it for a program that needs no library.
  private static func dynamicLoaderPaths(of program: HostProgram) throws -> [String] {
    let file = try Files.open(program.path, .read)
    guard let path = try ELFProgram.interpreterPath(read: { try file.read($0, at: $1) }) else {
      return []
    }
    guard Files.exists(path) else {
      throw ImageError.host(
        action: "add \(program.path) to the image",
        reason: "its dynamic loader \(path) is not installed on this host")
    }
    return [path]
  }

  /// Returns the shared libraries that `ldd` lists. A static program or a script has none.
  private static func sharedLibraryPaths(of program: HostProgram) throws -> [String] {
    try HostProgram("ldd", package: "libc-bin").outputLines(program.path).compactMap { line in
      let fields = line.split(whereSeparator: \.isWhitespace)
      guard !line.hasSuffix("not found") else {
        throw ImageError.host(
          action: "add \(program.path) to the image", reason: "the library \(fields[0]) is missing")
      }
      return fields.first { $0.hasPrefix(bytes: "/") }.map(String.init)
    }
  }

  private mutating func insert(_ node: FileNode, at text: String) {
    var path = TarPath(text)
    if let top = path.parts.first, Self.mergedUsrDirectories.contains(top.text) {
      path = TarPath("usr/" + text)
    }
    nodes[path] = node
    if nodes[path.parent] == nil { insert(.directory(mode: 0o755), at: path.parent.description) }
  }
}
