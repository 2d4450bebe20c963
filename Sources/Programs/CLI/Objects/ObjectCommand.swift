import Base
import CLICore
import Cluster
import CommandKit
import EtcdAPI
import EventLoop
import KubeClient
import KubeClientCore
import Linux
import Objects
import ReconcilerKit
import StoreClient
import StoreClientCore
import StoreCommands

/// The shared flags and the runner of the commands that operate on objects.
enum ObjectCommand {
  /// The flags that select a store.
  private static let storeSettings = [
    "endpoints", "cacert", "cert", "key", "insecure-skip-tls-verify", "master", "api-cacert",
    "api-cert", "api-key",
  ]

  static func makeFlags(_ name: String, operands: String) -> FlagSet {
    var flags = storeFlags(name, operands: operands)
    flags.declareAPIAccessFlags(
      default: "this host's cluster, then $KUBECONFIG, then ~/.kube/config")
    return flags
  }

  /// Returns the flags of a command that needs the store.
  static func storeFlags(_ name: String, operands: String) -> FlagSet {
    var flags = FlagSet(
      command: "keelson \(name)", operands: operands, environmentPrefixes: ["KEELSON_", "ETCDCTL_"])
    flags.declare(
      "namespace", letter: "n", .text, default: "default",
      help: "namespace of the objects; through the API, that of the kubeconfig context if unset")
    ClientConfiguration.declareFlags(&flags)
    return flags
  }

  static func declareFileFlags(_ flags: inout FlagSet) {
    flags.declare(
      "filename", letter: "f", .repeated,
      help: "YAML or JSON manifest files, directories or URLs, comma-separated; - reads stdin")
    flags.declare("recursive", letter: "R", .boolean, help: "with -f: also read subdirectories")
    flags.declare(
      "kustomize", letter: "k", .text,
      help: "directory with a kustomization.yaml; requires kubectl or kustomize")
    flags.declare(
      "skip-unknown-kinds", .boolean,
      help: "skip objects whose kind the cluster does not support, instead of failing")
  }

  /// Parses the flags, and runs `body` with a client for the cluster that they select.
  static func run(
    _ flags: FlagSet, _ arguments: [String],
    _ body: @escaping @Sendable (FlagValues, any ObjectClient, EventLoop) async throws -> Int32
  ) -> Int32 {
    runReportingErrors(flags, arguments) { values in
      switch try clusterTarget(values) {
      case .store:
        let mismatch =
          values.isGiven("endpoints") ? nil : KubeconfigClusterMismatch(values, usesStore: true)
        return try withStore(flags, values) { access, loop in
          if let path = access.admission?.directory {
            warnOfIgnoredKubeconfig(values, clusterPath: path)
          }
          let client = StoreObjectClient(access: access, values: values, mismatch: mismatch)
          return try await body(values, client, loop)
        }
      case .api:
        guard !values.isGiven("scheduler-config") else {
          throw InvalidFlagError("--scheduler-config works only on a control plane host's store")
        }
        let loop = try EventLoop()
        Signal.pipe.ignore()
        let api = try values.historyClient(loop: loop)
        let given = values.isGiven("namespace") ? values.nonEmptyText("namespace") : nil
        let client = APIObjectClient(client: api, namespace: given ?? api.context.namespace)
        return try loop.runBlocking { try await body(values, client, loop) }
      }
    }
  }

  /// Parses the flags of `storeFlags`, and runs `body` with access to the store.
  static func runOnStore(
    _ flags: FlagSet, _ arguments: [String],
    _ body: @escaping @Sendable (FlagValues, DirectObjectClient, EventLoop) async throws -> Int32
  ) -> Int32 {
    runReportingErrors(flags, arguments) { values in
      try withStore(flags, values) { try await body(values, $0, $1) }
    }
  }

  private static func clusterTarget(_ values: FlagValues) throws -> ClusterAccessMode {
    if values.hasKubeconfigFlag,
      let flag = storeSettings.first(where: { values.source(of: $0) == .commandLine })
    {
      throw InvalidFlagError("--\(flag) cannot be combined with --kubeconfig, --context or --dir")
    }
    var selection = ClusterAccessMode.SelectionInputs()
    selection.hasKubeconfigFlag = values.hasKubeconfigFlag
    selection.hasStoreSettings = storeSettings.contains(where: values.isGiven)
    selection.hasKubeconfigVariable = !kubeconfigVariablePaths().isEmpty
    selection.hasDirectoryVariable = LocalStoreFinder.HostEnvironment.process.hasChosenDirectory
    selection.hasDefaultKubeconfig = (try? userKubeconfigPath()).map(Files.exists) ?? false
    return ClusterAccessMode(selection, hasLocalStore: hasLocalStore)
  }

  /// Returns 1 for any error, as kubectl does.
  private static func runReportingErrors(
    _ flags: FlagSet, _ arguments: [String], _ body: (FlagValues) throws -> Int32
  ) -> Int32 {
    if arguments.contains("--help") || arguments.contains("-h") {
      printOutput(flags.usage, terminator: "")
      return 0
    }
    do {
      return try body(parse(flags, arguments))
    } catch let error as FlagError {
      printError("error: \(error)\nSee '\(flags.command) --help' for usage.")
    } catch let failure as ObjectCommandError {
      printError(failure.message)
    } catch let failure as InvalidFlagError {
      printError("error: \(failure.message)")
    } catch let failure as CommandFailure {
      printError("error: \(failure.message)")
      if let hint = failure.hint { printError(hint) }
    } catch let rejection as WriteRejection {
      let reason = rejection.reason.isEmpty ? "" : " (\(rejection.reason))"
      printError("Error from server\(reason): \(rejection.message)")
    } catch let error as StoreError where error.isRejection {
      printError("error: the cluster's data store rejected the request: \(error)")
    } catch let error as StoreError {
      printError("error: the cluster's data store is not responding: \(error)")
      printError("Check that the cluster is running with 'keelson status', or pass --endpoints.")
    } catch {
      printError("error: \(error)")
    }
    return 1
  }

  static func withStore<Value: Sendable>(
    _ flags: FlagSet, _ values: FlagValues, isQuiet: Bool = false,
    _ body: @escaping @Sendable (DirectObjectClient, EventLoop) async throws -> Value
  ) throws -> Value {
    let path = LocalStoreFinder.HostEnvironment.process.clientFilePath
    let configuration = try ClientConfiguration(values)
    if let notice = configuration.notice, !isQuiet { printError(notice) }
    let loop = try EventLoop()
    Signal.pipe.ignore()
    // Do not use this host's cluster directory with `--endpoints`. They may belong to another
    // cluster, whose writes must not go to this cluster's admission webhooks.
    let directory = values.text("endpoints").isEmpty ? Files.directory(of: path) : nil
    let admission = APIServerAdmissionClient(values: values, directory: directory, loop: loop)
    return try loop.runBlocking {
      let client = try StoreClient(
        endpoints: configuration.endpoints, credentials: configuration.credentials,
        options: configuration.options, loop: loop)
      do {
        let value = try await body(DirectObjectClient(client: client, admission: admission), loop)
        await client.close()
        return value
      } catch let error as StoreError {
        guard let directory else { throw error }
        throw noLocalStoreError(error, flags, directory: directory) ?? error
      }
    }
  }

  /// Returns a clearer error if `error` occurred because this host has no usable store.
  private static func noLocalStoreError(
    _ error: StoreError, _ flags: FlagSet, directory: String
  ) -> (any Error)? {
    let host = LocalStoreFinder.HostEnvironment.process
    let remote =
      flags.flags.contains { $0.name == "kubeconfig" }
      ? "pass --kubeconfig, set KUBECONFIG, or run the command on a control plane host"
      : "run the command on a control plane host"
    if case .status(.permissionDenied) = error, let hosts = controlPlaneHosts(ofWorkerIn: directory)
    {
      return ObjectCommandError(
        "error: this host is a worker node, which may not read the objects in the store.\n"
          + "To reach the cluster, \(remote) (\(hosts.joined(separator: ", "))).")
    }
    guard !error.isRejection, !Files.exists(host.clientFilePath), !hasLocalStore() else {
      return nil
    }
    return ObjectCommandError(
      "error: there is no cluster in \(directory).\nFor a remote cluster, \(remote). For a "
        + "cluster on this host, run the command as its owner, set KEELSON_DIR, or run 'keelson up'."
    )
  }

  /// Returns whether the user has access to all keys of a store on this host.
  private static func hasLocalStore() -> Bool {
    let host = LocalStoreFinder.HostEnvironment.process
    guard Files.exists(host.clientFilePath) else {
      return LocalStoreFinder.servesPlaintext(on: host)
    }
    return controlPlaneHosts(ofWorkerIn: Files.directory(of: host.clientFilePath)) == nil
  }

  private static func controlPlaneHosts(ofWorkerIn directory: String) -> [String]? {
    try? ClusterPlan.read(ClusterDirectory(directory))?.controlPlaneHostsOfWorker
  }

  /// Prints a note if `$KUBECONFIG` is set but not used, so that the user does not assume that its
  /// permissions apply.
  private static func warnOfIgnoredKubeconfig(_ values: FlagValues, clusterPath: String) {
    guard !kubeconfigVariablePaths().isEmpty,
      let local = try? KubeconfigContext(nil, paths: [clusterPath + "/kubeconfig"]),
      (try? values.kubeconfigContext()) != local
    else { return }
    printError(
      "Note: this command ignores $KUBECONFIG and uses the cluster in \(clusterPath); "
        + "to use a kubeconfig, pass --kubeconfig.")
  }

  /// Parses the flags. Only the store's connection settings are read from the environment, so that
  /// `KEELSON_NAMESPACE` cannot redirect a delete.
  static func parse(_ flags: FlagSet, _ arguments: [String]) throws -> FlagValues {
    let environment = environmentVariables()
    var settings: [String: String] = [:]
    for flag in ClientConfiguration.environmentFlags {
      for name in flags.environmentNames(of: flag) { settings[name] = environment[name] }
    }
    return try flags.parse(arguments, environment: settings)
  }
}

extension StoreError {
  /// Whether a store member responded with an error, as opposed to not responding.
  fileprivate var isRejection: Bool {
    switch self {
    case .status(let status): status.isDefinite
    case .compacted, .watchCanceled, .leaseExpired: true
    case .timedOut, .outcomeUnknown, .malformedResponse, .endpoint, .credentials, .cancelled: false
    }
  }
}
