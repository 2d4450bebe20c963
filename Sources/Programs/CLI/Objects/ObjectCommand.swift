import Base
import Cluster
import CommandKit
import EtcdAPI
import EventLoop
import KubeClientCore
import Linux
import Objects
import ReconcilerKit
import StoreClient
import StoreClientCore
import StoreCommands

/// The shared flags and the runner of the commands that operate on objects.
enum ObjectCommand {
  static func flags(_ name: String, operands: String) -> FlagSet {
    var flags = FlagSet(
      command: "keelson \(name)", operands: operands,
      environmentPrefixes: ["KEELSON_", "ETCDCTL_"])
    flags.declare(
      "namespace", letter: "n", .text, default: "default",
      help: "namespace to use, unless a manifest specifies one")
    ClientConfiguration.declareFlags(&flags)
    return flags
  }

  static func declareFiles(_ flags: inout FlagSet) {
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

  /// Parses the flags, connects and runs `body`. Returns 1 for any error, as kubectl does.
  static func run(
    _ flags: FlagSet, _ arguments: [String],
    _ body: @escaping @Sendable (FlagValues, ObjectAccess, EventLoop) async throws -> Int32
  ) -> Int32 {
    if arguments.contains("--help") || arguments.contains("-h") {
      printOutput(flags.usage, terminator: "")
      return 0
    }
    do {
      return try connected(flags, arguments, body)
    } catch let error as FlagError {
      printError("error: \(error)\nSee '\(flags.command) --help' for usage.")
    } catch let failure as ObjectFailure {
      printError(failure.message)
    } catch let failure as BadFlag {
      printError("error: \(failure.message)")
    } catch let failure as CommandFailure {
      printError("error: \(failure.message)")
      if let hint = failure.hint { printError(hint) }
    } catch let rejection as Rejection {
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

  /// Parses the flags, and runs `body` with a client for the store that they specify.
  static func connected<Value: Sendable>(
    _ flags: FlagSet, _ arguments: [String], isQuiet: Bool = false,
    _ body: @escaping @Sendable (FlagValues, ObjectAccess, EventLoop) async throws -> Value
  ) throws -> Value {
    let values = try flags.parse(arguments, environment: settings(of: flags))
    let path = LocalStore.Host.process.clientFilePath
    let configuration = try ClientConfiguration(values)
    if let notice = configuration.notice, !isQuiet { printError(notice) }
    let loop = try EventLoop()
    Signal.pipe.ignore()
    // Other endpoints may belong to another cluster, whose writes this cluster's webhooks must not
    // check.
    let directory = values.text("endpoints").isEmpty ? Files.directory(of: path) : nil
    if let directory, !isQuiet { warnIfKubeconfigIsIgnored(clusterPath: directory) }
    let admission = AdmissionAccess(values: values, directory: directory, loop: loop)
    return try loop.runBlocking {
      let client = try StoreClient(
        endpoints: configuration.endpoints, credentials: configuration.credentials,
        options: configuration.options, loop: loop)
      do {
        let value = try await body(values, ObjectAccess(client: client, admission: admission), loop)
        await client.close()
        return value
      } catch let error as StoreError {
        guard let directory else { throw error }
        let endpoints = configuration.endpoints
        throw wrongHost(error, command: flags.command, directory: directory, endpoints) ?? error
      }
    }
  }

  /// Returns the explanation of an error whose cause is that the command cannot work on this host.
  private static func wrongHost(
    _ error: StoreError, command: String, directory: String, _ endpoints: [String]
  ) -> (any Error)? {
    let host = LocalStore.Host.process
    let start = "error: '\(command)' connects directly to the store, and does not use a kubeconfig"
    if case .status(.permissionDenied) = error,
      let hosts = try? ClusterPlan.read(ClusterDirectory(directory))?.controlPlaneHostsOfWorker
    {
      return ObjectFailure(
        "\(start); this host is a worker node, which has no permission for that.\n"
          + "Run the command on a control plane host (\(hosts.joined(separator: ", "))), "
          + "or use kubectl.")
    }
    let ports = endpoints.compactMap { $0.split(atLast: ":").flatMap { UInt16($0.after) } }
    guard !error.isRejection, !Files.exists(host.clientFilePath),
      !ports.contains(where: { host.isListening?($0) == true })
    else { return nil }
    return ObjectFailure(
      "\(start); there is no cluster in \(directory).\n"
        + "For a remote cluster, use kubectl, or run the command on a control plane host. For a "
        + "cluster on this host, run the command as its owner, set KEELSON_DIR, or run 'keelson up'."
    )
  }

  /// Without this warning, a user whose kubectl points elsewhere could change the wrong cluster.
  private static func warnIfKubeconfigIsIgnored(clusterPath: String) {
    guard let configured = Machine.environmentValue("KUBECONFIG"), !configured.isEmpty,
      let local = try? Files.read(clusterPath + "/kubeconfig"),
      (try? Files.read(configured)) != local
    else { return }
    printError("Note: this command ignores $KUBECONFIG and uses the cluster in \(clusterPath).")
  }

  /// Returns the connection settings from the environment. No other flag is read from it, so that
  /// `KEELSON_NAMESPACE` cannot redirect a delete.
  private static func settings(of flags: FlagSet) -> [String: String] {
    let environment = environmentVariables()
    var settings: [String: String] = [:]
    for flag in ClientConfiguration.environmentFlags {
      for name in flags.environmentNames(of: flag) { settings[name] = environment[name] }
    }
    return settings
  }
}

extension FlagValues {
  /// The namespace that kubectl would use: that of `-n`, or else of the kubeconfig's context.
  var contextNamespace: String {
    let local = Files.directory(of: LocalStore.Host.process.clientFilePath) + "/kubeconfig"
    let configured = Machine.environmentValue("KUBECONFIG")?.split(byte: ":").first.map(String.init)
    guard !isGiven("namespace"), text("endpoints").isEmpty, case let path = configured ?? local,
      let context = try? KubeconfigContext(
        nil, in: Files.read(path), directory: Files.directory(of: path))
    else { return text("namespace") }
    return context.namespace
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
