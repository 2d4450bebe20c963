public import Base
public import ClusterCore
public import EventLoop
public import KubeClient
public import KubeClientCore
import Linux

/// The cluster, the user and the namespace of a command: those that a flag selects, or else the
/// result of `ClusterSelection`.
public struct SelectedCluster: Sendable {
  /// A store that the user may use without an API server.
  public enum Store: Equatable, Sendable {
    /// The store of a cluster on this host, whose administrator is the user.
    case directory(ClusterDirectory)
    /// The store that `--endpoints` or its variable names.
    case endpoints
  }

  /// The API server and the credentials, or nil for a store that has none.
  public private(set) var context: KubeconfigContext?
  public private(set) var store: Store?
  /// The cluster's directory, if it is on this host and the user is its administrator.
  public private(set) var directory: ClusterDirectory?
  /// The descriptions of this cluster and of another that the environment names too.
  private var conflict: (selected: String, other: String)?

  private static let kubeconfigFlags = ["kubeconfig", "context", "dir"]
  private static let storeFlags = [
    "endpoints", "cacert", "cert", "key", "insecure-skip-tls-verify",
  ]
  private static let hasPrintedNote = Guarded(false)

  /// The namespace of commands without `--namespace`.
  public var namespace: String { context?.namespace ?? "default" }

  public init(_ values: FlagValues) throws {
    let flags = Self.kubeconfigFlags.filter { values.source(of: $0) == .commandLine }
    // An unset shell variable must not select another cluster.
    for flag in flags + ["endpoints"]
    where values.source(of: flag) == .commandLine && values.text(flag).isEmpty {
      throw InvalidFlagError("--\(flag) must not be empty")
    }
    if let flag = Self.storeFlags.first(where: { values.source(of: $0) == .commandLine }) {
      guard flags.isEmpty else {
        throw InvalidFlagError("--\(flag) cannot be combined with --kubeconfig, --context or --dir")
      }
      store = .endpoints
      return
    }
    let local = LocalCluster(
      try ClusterDirectory(
        flags.contains("dir") ? values.text("dir") : ClusterDirectory.defaultPath))
    let name = flags.contains("context") ? values.text("context") : nil
    let user = UserKubeconfig(context: name)
    if flags.contains("kubeconfig") {
      context = try KubeconfigContext(name, paths: [values.text("kubeconfig")])
    } else if let name {
      let paths = flags.contains("dir") || !user.exists ? [local.directory.kubeconfig] : user.paths
      context = try KubeconfigContext(name, paths: paths)
    } else if flags.contains("dir") {
      try select(local)
    } else {
      try selectFromEnvironment(user, local)
    }
    if context.map(local.isAdministrator) == true { directory = local.directory }
  }

  private mutating func selectFromEnvironment(_ user: UserKubeconfig, _ local: LocalCluster) throws
  {
    let endpoints = ["KEELSON_ENDPOINTS", "ETCDCTL_ENDPOINTS"].lazy.compactMap { name in
      Machine.environmentValue(name)?.nonEmpty.map { (name: name, list: $0) }
    }.first
    var environment = ClusterSelection.Environment()
    // The kubeconfig of a store without an API server does not exist until a sidecar starts.
    environment.hasKubeconfig = user.exists && !local.isMissingKubeconfig(user.paths)
    environment.hasKubeconfigVariable = environment.hasKubeconfig && user.isFromVariable
    environment.isKubeconfigLocal = user.authority.map(local.isAPIAuthority) ?? false
    environment.hasOtherEndpoints = endpoints.map { !local.hasEndpoints($0.list) } ?? false
    environment.hasLocalCluster = local.hasAdministrator
    environment.hasDirectoryVariable = Machine.environmentValue("KEELSON_DIR")?.nonEmpty != nil
    func describe(_ source: ClusterSelection.Source) -> String {
      switch source {
      case .kubeconfig: "the cluster of " + (user.isFromVariable ? "$KUBECONFIG" : "~/.kube/config")
      case .endpoints: "the store of $\(endpoints?.name ?? "")"
      case .directory: "the cluster in \(local.directory.path)"
      }
    }
    let selection = ClusterSelection(environment)
    conflict = selection.conflict.map { (describe(selection.source), describe($0)) }
    switch selection.source {
    case .endpoints: store = .endpoints
    case .directory: try select(local)
    case .kubeconfig:
      do { context = try KubeconfigContext(nil, paths: user.paths) } catch {
        let advice = "to use the cluster on this host, pass --dir \(local.directory.path.shellWord)"
        throw CommandError("\(error)", advice: local.hasAdministrator ? advice : "")
      }
      if context.map(local.isAdministrator) == true { store = local.store }
    }
  }

  private mutating func select(_ local: LocalCluster) throws {
    try local.requireAdministrator()
    context = try local.context()
    store = local.store
    directory = local.directory
  }

  // MARK: - Conflicts

  private var writeRefusal: CommandError? {
    conflict.map {
      CommandError(
        "nothing was changed, because \($0.selected) is not \($0.other)",
        advice: "select one with --kubeconfig, --context or --dir; see 'keelson help apply'")
    }
  }

  /// Throws if the environment names more than one cluster.
  public func requireWritable() throws {
    if let writeRefusal { throw writeRefusal }
  }

  /// Says which of several clusters the command reads. Later calls in the process print nothing.
  public func printConflictNote() {
    guard let conflict, !Self.hasPrintedNote.withLock({ exchange(&$0, with: true) }) else { return }
    printError("Note: reading \(conflict.selected), not \(conflict.other).")
  }

  /// Returns a client that refuses to write if `requireWritable` would throw.
  public func apiClient(bodyBytesMax: Int, loop: EventLoop) throws -> APIClient {
    guard let context else {
      let name = directory.map { "the store in \($0.path)" } ?? "the selected store"
      throw CommandError(
        "this command needs an API server, and \(name) has no kubeconfig",
        advice: "run the command on a control plane host, or use --kubeconfig")
    }
    var client = try APIClient(context, bodyBytesMax: bodyBytesMax, loop: loop)
    client.writeRefusal = writeRefusal.map { APIFailure($0.description, status: 400) }
    return client
  }
}

/// The kubeconfig that kubectl would use.
private struct UserKubeconfig {
  let paths: [String]
  let isFromVariable: Bool
  /// Whether it names a cluster. A `$KUBECONFIG` that cannot be read does, and causes an error.
  let exists: Bool
  /// The CA certificates of the cluster, even if its user's credentials are not supported.
  let authority: KubeconfigContext.PEMSource?

  init(context name: String?) {
    let listed = kubeconfigVariablePaths()
    isFromVariable = !listed.isEmpty
    paths = isFromVariable ? listed : [try? userKubeconfigPath()].compactMap(\.self)
    do {
      let cluster = try KubeconfigContext.cluster(of: name, in: KubeconfigContext.read(paths))
      exists = isFromVariable || cluster != nil
      authority = cluster?.authority
    } catch {
      exists = isFromVariable || paths.contains(where: Files.exists)
      authority = nil
    }
  }
}
