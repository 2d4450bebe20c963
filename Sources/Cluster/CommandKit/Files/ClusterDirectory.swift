import Base
public import Linux
import NodeAgent

/// The folder D of `keelson up`: everything that a cluster on this host keeps.
///
///     cluster.json             what was asked for, and the ports that were free then
///     servers.json             the hosts that serve, where the cluster has several
///     certificate-roles.json   who may read and write which keys
///     client.json              where the store is and with which certificate to ask it
///     kubeconfig               where the API servers are, for kubectl, with its certificate in it
///     pki/                     a CA for each door, and the certificates that they signed
///     store/<member>/          data of the members
///     nodes/<node>/            the agents' pods, and the manifests of static ones
///     history/<API server>/    the cluster history
///     images/                  the images of all nodes
///     registries.yaml          mirrors and credentials of registries, if the user writes it
///     addons/<name>/           the settings and the data of an add-on
///     run/                     processes.json, who runs, and the nodes' network namespaces
///     previous/                the program and the command lines before the last upgrade
///     logs/<process>.log
public struct ClusterDirectory: Hashable, Sendable {
  public let path: String

  /// However `path` is spelled, one folder gets one path: the names of its pods' control groups
  /// follow from it, and `down` has to find those that `up` made.
  public init(_ path: String) throws(Errno) {
    self.path = try resolvedDirectory(path)
  }

  /// `$KEELSON_DIR`, else `/var/lib/keelson` for root, else `~/.keelson`.
  public static var defaultPath: String {
    if let value = Machine.environmentValue("KEELSON_DIR"), !value.isEmpty { return value }
    if Machine.userID == 0 { return "/var/lib/keelson" }
    return (Machine.environmentValue("HOME") ?? ".") + "/.keelson"
  }

  public static let schedulerFileName = "/scheduler.yaml"

  public var clusterFile: String { path + "/cluster.json" }
  public var serversFile: String { path + "/servers.json" }
  /// Marks a directory in which `reset` kept data, so that `reset --purge` deletes in no other.
  public var resetMarker: String { path + "/kept-by-reset" }
  public var previous: String { path + "/previous" }
  public var sharedCAsFile: String { pki + "/authorities.json" }
  public var hostHistoryFile: String { pki + "/host-history.json" }
  public var clusterKey: String { key("cluster") }
  public var rolesFile: String { path + "/certificate-roles.json" }
  public var clientFile: String { path + "/client.json" }
  public var kubeconfig: String { path + "/kubeconfig" }
  public var images: String { path + "/images" }
  public var history: String { path + "/history" }
  public var addOns: String { path + "/addons" }
  public var registriesFile: String { path + "/registries.yaml" }
  public var schedulerFile: String { path + Self.schedulerFileName }
  public var pki: String { path + "/pki" }
  public var logs: String { path + "/logs" }
  public var run: String { path + "/run" }
  public var processesFile: String { run + "/processes.json" }
  public var superviseLock: String { run + "/supervise.lock" }
  public var upLock: String { run + "/up.lock" }
  public var pkiLock: String { run + "/pki.lock" }
  /// Names the keeper's process once it has read the roster.
  public var hostAgentSession: String { run + "/keeper.session" }
  /// Exists once the store of a single-host cluster has had data.
  public var storeMarker: String { run + "/store-created" }
  public var reserveFile: String { run + "/reserved-space" }
  public var joinSecret: String { run + "/join.secret" }
  public var replacementLock: String { run + "/replacement.lock" }

  public func data(of member: String) -> String { "\(path)/store/\(member)" }
  public func node(_ name: String) -> String { "\(path)/nodes/\(name)" }
  /// Names the agent's process while it has a session with the store.
  public func session(of node: String) -> String {
    self.node(node) + "/" + AgentConfiguration.sessionName
  }
  public func log(of process: String) -> String { "\(logs)/\(process).log" }
  /// Who runs as this process: pid, start time and boot.
  public func pidFile(of process: String) -> String { "\(run)/\(process).pid" }
  /// Names the process that is handing its sockets to this one.
  public func predecessor(of process: String) -> String { "\(run)/\(process).old-pid" }
  /// Tells the supervisor that the process's next end is wanted, and no reason to wait.
  public func restartMarker(of process: String) -> String { "\(run)/\(process).dismissed" }

  /// The network namespace of a node that has its own is pinned here.
  public func namespace(of node: String) -> String { "\(run)/\(node).net" }
  /// The host's network namespace is pinned here, for the processes of further nodes.
  public var hostNamespace: String { namespace(of: "host") }

  /// What a component of that name stood under for election.
  public func lease(of component: String) -> String { "\(run)/\(component).lease" }

  /// Certificate and key by name, such as `clients/root`.
  public func certificate(_ name: String) -> String { "\(pki)/\(name).crt" }
  public func key(_ name: String) -> String { "\(pki)/\(name).key" }

  public func publicKey(_ name: String) -> String { "\(pki)/\(name).pub" }

  /// Lists the entries of the folder that are no part of a cluster. A file system's own
  /// `lost+found` is among them.
  public func foreignPaths() throws(Errno) -> [String] {
    let clusterPaths = [
      clusterFile, rolesFile, clientFile, kubeconfig, images, registriesFile, schedulerFile, pki,
      serversFile, resetMarker, previous, addOns, history, logs, run, path + "/store",
      path + "/nodes",
    ]
    return try Files.list(path).sorted().map { "\(path)/\($0)" }.filter { entry in
      !clusterPaths.contains { entry == $0 || entry == $0 + ".new" }
    }
  }

  /// Lists the non-empty directories that hold the nodes' volumes and the add-ons' data.
  public func dataDirectories() throws(Errno) -> [String] {
    var found: [String] = []
    for (parent, name) in [(path + "/nodes", "volumes"), (addOns, "data")]
    where Files.exists(parent) {
      for owner in try Files.list(parent).sorted() {
        let directory = "\(parent)/\(owner)/\(name)"
        // Deleted volumes cannot be recovered without their cluster.
        if Files.exists(directory), try Files.list(directory).contains(where: { $0 != ".deleted" })
        {
          found.append(directory)
        }
      }
    }
    return found
  }

  /// Runs `body` while no other process writes certificates or other files that follow from the
  /// plan.
  public func withFilesLocked<Value>(_ body: () throws -> Value) throws -> Value {
    let lock = try Files.open(pkiLock, [.write, .create], mode: 0o600)
    try lock.lock()
    let value = try body()
    try lock.unlock()
    return value
  }

  public func create() throws(Errno) {
    for directory in [path, pki, logs, run, path + "/store", path + "/nodes"] {
      try Files.makeDirectories(directory)
    }
  }
}

public func absolutePath(_ path: String) throws(Errno) -> String {
  path.hasPrefix(bytes: "/") ? path : try Files.linkTarget("/proc/self/cwd") + "/" + path
}

/// Returns the absolute path without links and dots. The folder need not exist yet.
public func resolvedDirectory(_ path: String) throws(Errno) -> String {
  var resolved = "/"
  for name in try absolutePath(path).split(byte: "/") where name != "." {
    resolved += resolved == "/" ? name : "/" + name
    do throws(Errno) {
      let directory = try Files.open(resolved, [.read, .directory])
      resolved = try Files.linkTarget(directory.procPath)
      try directory.close()
    } catch {
      // It is yet to be made, or may only be passed through. Its user meets any real trouble.
    }
  }
  return resolved
}
