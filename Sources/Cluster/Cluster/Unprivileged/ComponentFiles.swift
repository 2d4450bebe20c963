import Base
import ClusterCore
import CommandKit
import Daemons
import Linux
import NodeAgent
import NodeAgentCore
import StoreServer

/// The files that a component uses, as its command line names them.
struct ComponentFiles {
  let user: ComponentUser
  let cluster: ClusterDirectory
  private let arguments: [String]

  private static let publicSuffixes = [".crt", ".pub", ".denied.json"]

  /// Returns nil for a component that needs root. `arguments` begin with the subcommand.
  init?(_ arguments: [String], in cluster: ClusterDirectory) {
    guard let user = arguments.first.flatMap(ComponentUser.init) else { return nil }
    (self.user, self.cluster, self.arguments) = (user, cluster, arguments)
  }

  /// Whether the component runs a user's program, which may need any file or credential of root.
  var runsProvider: Bool { arguments.contains { $0.hasPrefix(bytes: "--load-balancer-provider") } }

  var reloadedCopies: ReloadedFileCopies? { ReloadedFileCopies(arguments, in: cluster) }

  // MARK: - Permissions

  /// Lets all components list `pki` and read its public files.
  static func grantCertificateAccess(in cluster: ClusterDirectory) throws(Errno) {
    var directories = [cluster.pki]
    while let directory = directories.popLast() {
      try setAccess(directory, user: 0, group: ComponentUser.commonGroup, mode: 0o750)
      for path in try Files.list(directory).map({ "\(directory)/\($0)" }) {
        // Another process may be renaming a file.
        guard let status = try? Files.status(path, followLinks: false) else { continue }
        if status.kind == .directory {
          directories.append(path)
        } else if status.mode & 0o004 == 0, publicSuffixes.contains(where: path.hasSuffix) {
          try Files.setMode(path, 0o644)
        }
      }
    }
  }

  /// Gives the component's keys to its user.
  func grantKeyOwnership() throws(Errno) {
    var keys = namedPaths.filter { isKey($0) && Self.isRegularFile($0) }
    // An add-on's keys are referenced in its kubeconfig, not on its command line.
    for name in paths(of: "kubeconfig").compactMap({ $0.split(byte: "/").dropLast().last }) {
      let directory = "\(cluster.pki)/addons/\(name)"
      keys += try Files.list(directory).map { "\(directory)/\($0)" }
    }
    for key in keys where isKey(key) {
      if key == cluster.privateKeyFile(LeafCertificateSpec.serviceAccountKey) {
        try Self.setAccess(key, user: 0, group: ComponentUser.tokenGroup, mode: 0o640)
      } else {
        try Self.setAccess(key, user: user.id, group: user.id, mode: 0o600)
      }
    }
    try revokeNodeKeys(replacedBy: keys)
  }

  /// Takes a node's key away from a DNS server that has a key of its own.
  private func revokeNodeKeys(replacedBy keys: [String]) throws(Errno) {
    let prefix = "\(cluster.pki)/\(LeafCertificateSpec.dnsPrefix)"
    for file in keys.compactMap({ $0.removingPrefix(prefix) }) {
      for key in ["nodes", "clients"].map({ "\(cluster.pki)/\($0)/\(file)" })
      where (try? Files.status(key).owner) == user.id {
        try Self.setAccess(key, user: 0, group: 0, mode: 0o600)
      }
    }
  }

  /// Creates the files that the component writes, and gives them to its user.
  func grantStateOwnership() throws {
    for path in stateDirectories {
      try Files.makeDirectories(path)
      let root = try resolvedDirectory(path)
      try DirectoryWalk.visit(root) { entry throws(Errno) in
        if entry.status.owner != user.id { try entry.setOwner(user.id) }
      }
      try Files.setOwner(root, user: user.id, group: user.id)
    }
    for path in stateFiles {
      try Files.open(path, [.read, .create]).close()
      try Files.setOwner(path, user: user.id, group: user.id)
    }
    for path in paths(of: "data-dir").compactMap(StoreProcess.sharedMemoryFile)
    where (try? Files.status(path, followLinks: false).owner) == 0 {
      try Files.setOwner(path, user: user.id, group: user.id)
    }
    for path in readDirectories {
      try Files.makeDirectories(path)
      try Self.setAccess(path, user: 0, group: ComponentUser.commonGroup, mode: 0o750)
    }
    try grantAuditLogAccess()
  }

  /// Gives the audit log and its directory to the component's user. Log rotation needs write access
  /// to the directory, which affects all files in it.
  private func grantAuditLogAccess() throws {
    guard let path = auditLog, let name = path.split(byte: "/").last else { return }
    let directory = try resolvedDirectory(Files.directory(of: path))
    try Files.makeDirectories(directory)
    let stem = String(name.split(atLast: ".")?.before ?? name)
    let entries = try Files.list(directory).map { "\(directory)/\($0)" }
    let logs = entries.filter {
      $0.hasPrefix(bytes: "\(directory)/\(stem)") && !namedInputs.contains($0)
    }
    let isPublic = try Files.status(directory).mode & 0o002 != 0
    guard isPublic || entries.count == logs.count else {
      throw CommandError(
        "the audit log must have a directory of its own, and \(directory) has other files")
    }
    for path in logs + (isPublic ? [] : [directory]) {
      try Files.setOwner(path, user: user.id, group: user.id)
    }
  }

  private static func setAccess(_ path: String, user: UInt32, group: UInt32, mode: UInt32)
    throws(Errno)
  {
    let status = try Files.status(path)
    guard (status.owner, status.group, status.mode) != (user, group, mode) else { return }
    try Files.setOwner(try Files.realPath(path), user: user, group: group)
    try Files.setMode(path, mode)
  }

  // MARK: - The root directory

  /// Adds the files to the component's own root directory. Returns the user-provided files that had
  /// to be copied.
  func addFiles(to root: borrowing PrivateRootFileSystem) throws -> [String] {
    var copies: [String] = []
    for path in namedInputs where reloadedCopies?.originals.contains(path) != true {
      let directory = Files.directory(of: path)
      if try path.hasPrefix(bytes: cluster.path + "/") || !Self.isReadableByAll(path) {
        copies.append(path)
      } else if !["/", "/etc"].contains(directory) {
        // Mount the directory, so that the file stays visible after it is replaced.
        try root.addHostPath(directory, isWritable: false)
      }
    }
    if let auditLog { try root.addHostPath(Files.directory(of: auditLog), isWritable: true) }
    for path in [cluster.pki] + readDirectories { try root.addHostPath(path, isWritable: false) }
    if let reloadedCopies { try root.addHostPath(reloadedCopies.directory, isWritable: false) }
    for path in stateDirectories + stateFiles + paths(of: "upstream-netns") {
      try root.addHostPath(path, isWritable: true)
    }
    for path in copies { try root.addFile(try Files.read(path), at: path) }
    for path in programs where Self.isRegularFile(path) { try root.addProgram(path) }
    // Copy a key that is a symbolic link, because its target may be outside `pki`.
    for key in namedFiles
    where try isInPKI(key) && Files.status(key, followLinks: false).kind == .link {
      try root.addFile(try Files.read(key), at: try Files.realPath(key))
    }
    return copies.filter { !$0.hasPrefix(bytes: cluster.path + "/") }
  }

  private static func isReadableByAll(_ path: String) throws -> Bool {
    let directory = Files.directory(of: path)
    // A symbolic link may point to a directory that is not in the private root.
    guard try directory == "/etc" || Files.realPath(path) == path else { return false }
    return try Files.status(path).mode & 0o004 != 0 && Files.status(directory).mode & 0o001 != 0
  }

  // MARK: - The command line

  private var stateDirectories: [String] { paths(of: "data-dir") + paths(of: "history-dir") }

  private var stateFiles: [String] { paths(of: "lease-file").flatMap { [$0, $0 + ".crashes"] } }

  private var readDirectories: [String] {
    paths(of: "agent-dir").map { PodResolvConfLinks(nodeDirectory: $0).path }
      + paths(of: "cluster-dir").map(StatusCommandRunner.socketDirectory)
  }

  private var programs: [String] { paths(of: "dns-provider") }

  private var auditLog: String? {
    paths(of: "audit-log-path").last.flatMap { $0 == "/dev/null" ? nil : $0 }
  }

  /// The files that the component only reads, other than those in `pki`.
  private var namedInputs: [String] {
    let others = Set(
      stateFiles + paths(of: "audit-log-path") + paths(of: "upstream-netns") + programs)
    let implied =
      ["SSL_CERT_FILE", "OPENSSL_CONF"].compactMap(Machine.environmentValue)
      + (user == .apiServer ? [cluster.schedulerFile] : [])
    return (namedFiles + implied.filter(Files.exists)).filter {
      !isInPKI($0) && !others.contains($0)
    }
  }

  /// The regular files that appear in any argument.
  private var namedFiles: [String] { namedPaths.filter(Self.isRegularFile) }

  /// The absolute paths that appear in any argument.
  private var namedPaths: [String] {
    let candidates = arguments.flatMap { argument -> [String] in
      let value = String(argument.split(atFirst: "=")?.after ?? "")
      return [argument, value] + value.split(byte: ",").map(String.init)
    }
    return Set(candidates.filter { $0.hasPrefix(bytes: "/") }).sorted()
  }

  private static func isRegularFile(_ path: String) -> Bool {
    (try? Files.status(path).kind) == .file
  }

  private func paths(of flag: String) -> [String] {
    let values = zip([""] + arguments, arguments).compactMap { previous, argument in
      previous == "--\(flag)" ? argument : argument.removingPrefix("--\(flag)=").map { String($0) }
    }
    return values.filter { $0.hasPrefix(bytes: "/") }
  }

  private func isInPKI(_ path: String) -> Bool { path.hasPrefix(bytes: cluster.pki + "/") }

  private func isKey(_ path: String) -> Bool { path.hasSuffix(bytes: ".key") && isInPKI(path) }
}

extension Files {
  /// Returns the path of a readable file without symbolic links.
  static func realPath(_ path: String) throws(Errno) -> String {
    let file = try open(path, .read)
    defer { extendLifetime(file) }
    return try linkTarget(file.procPath)
  }
}
