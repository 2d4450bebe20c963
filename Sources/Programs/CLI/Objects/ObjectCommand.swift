import Base
import ClusterCore
import CommandKit
import Daemons
import EtcdAPI
import EventLoop
import KubeClient
import KubeClientCore
import Linux
import ReconcilerKit
import Registry
import StoreClient
import StoreClientCore
import StoreCommands

/// The shared flags and the runner of the commands that operate on objects.
enum ObjectCommand {
  enum Access { case read, write }

  private static let bodyBytesMax = 512 << 20

  static func makeFlags(_ name: String, operands: String) -> FlagSet {
    var flags = FlagSet(
      command: "keelson \(name)", operands: operands, environmentPrefixes: ["KEELSON_", "ETCDCTL_"])
    flags.declare(
      "namespace", letter: "n", .text,
      help: "namespace of the objects (default: that of the kubeconfig context)")
    flags.declareAPIAccessFlags()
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
    _ flags: FlagSet, _ arguments: [String], access: Access = .read,
    _ body: @escaping @Sendable (FlagValues, ObjectClient, EventLoop) async throws -> Int32
  ) -> Int32 {
    runReportingErrors(flags, arguments) { values in
      let cluster = try SelectedCluster(values)
      if access == .write { try cluster.requireWritable() }
      cluster.printConflictNote()
      return try withClient(for: cluster, values) { client, loop in
        if access == .write, client.bypassesAPIServer, cluster.directory?.runsAPIServer == true {
          printError("Note: the API server is not responding, so this change is not audited.")
        }
        return try await body(values, client, loop)
      }
    }
  }

  /// Runs `body` with a client of the cluster's API server. If the user may use the store and that
  /// server does not respond within `probeTimeout`, one in this process takes its place.
  static func withClient<Value: Sendable>(
    for cluster: SelectedCluster, _ values: FlagValues, probeTimeout: Duration = .seconds(5),
    _ body: @escaping @Sendable (ObjectClient, EventLoop) async throws -> Value
  ) throws -> Value {
    let loop = try EventLoop()
    Signal.pipe.ignore()
    return try loop.runBlocking {
      let store = try cluster.store.map { try storeClient(of: $0, values, loop: loop) }
      func makeClient(_ api: APIClient) -> ObjectClient {
        ObjectClient(
          api: api, namespace: values.nonEmptyText("namespace") ?? cluster.namespace, store: store,
          directory: cluster.directory)
      }
      let api = Result { try cluster.apiClient(bodyBytesMax: bodyBytesMax, loop: loop) }
      guard let store, (try? await api.get().send("GET", "/version", timeout: probeTimeout)) == nil
      else { return try await body(makeClient(api.get()), loop) }
      return try await withInProcessServer(for: store, loop: loop) { api in
        var client = makeClient(api)
        client.bypassesAPIServer = true
        return try await body(client, loop)
      }
    }
  }

  static func withInProcessServer<Value: Sendable>(
    for store: DirectObjectClient, loop: EventLoop, _ body: (APIClient) async throws -> Value
  ) async throws -> Value {
    let server = try InProcessAPIServer(
      store: store, hasServiceAccounts: try await store.clusterRegistry().hasServiceAccounts,
      loop: loop)
    defer { withExtendedLifetime(server) {} }
    return try await body(try APIClient(server.context, bodyBytesMax: bodyBytesMax, loop: loop))
  }

  /// Never looks for a store at the usual ports, where another program's etcd may listen.
  private static func storeClient(
    of store: SelectedCluster.Store, _ values: FlagValues, loop: EventLoop
  ) throws -> DirectObjectClient {
    let configuration: ClientConfiguration
    switch store {
    case .directory(let directory):
      configuration = ClientConfiguration(try directory.storeClientFile(), options: values)
    case .endpoints where values.nonEmptyText("endpoints") == nil:
      let file = try ClusterDirectory(ClusterDirectory.defaultPath).storeClientFile()
      configuration = try ClientConfiguration(values, discovered: file.endpoints)
    case .endpoints: configuration = try ClientConfiguration(values)
    }
    return DirectObjectClient(
      client: try StoreClient(
        endpoints: configuration.endpoints, credentials: configuration.credentials,
        options: configuration.options, loop: loop))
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

extension ClusterDirectory {
  /// Whether the supervisor keeps an API server running, as opposed to a store with sidecars.
  fileprivate var runsAPIServer: Bool { Files.exists(pidFile(of: "apiserver-1")) }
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
