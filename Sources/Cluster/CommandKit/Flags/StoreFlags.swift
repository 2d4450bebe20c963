public import Base
public import ClusterCore
public import EventLoop
import Linux
public import NodeNetwork
public import StoreClient
public import StoreCommands

/// The flags with which a component connects to the store. They have etcdctl's names.
extension FlagSet {
  public mutating func declareStoreFlags() {
    declare(
      "endpoints", .repeated,
      help: "comma-separated endpoints of the store or etcd (default: the store on this host)")
    declare("cacert", .text, help: "CA certificate file for verifying the store")
    declare("cert", .text, help: "client certificate file for the store")
    declare("key", .text, help: "private key file for --cert")
    declareKeepaliveFlags()
  }

  public mutating func declareKeepaliveFlags() {
    declare(
      "keepalive-time", .duration, default: "10s",
      help: "idle time before a keepalive ping is sent to the store; etcd requires at least 5s")
    declare(
      "keepalive-timeout", .duration, default: "3s",
      help: "time to wait for a keepalive response before trying another member")
  }
}

extension FlagValues {
  /// Returns the store endpoints and credentials from the flags. If the flags specify none, uses
  /// the store in the cluster directory, with the certificate for `role` if there is one.
  public func storeConnection(role: String? = nil) throws -> (
    endpoints: [String], credentials: StoreCredentials
  ) {
    let flagEndpoints = listValue("endpoints")
    let credentials = StoreCredentials(
      trustedCAs: nonEmptyText("cacert"), certificate: nonEmptyText("cert"),
      key: nonEmptyText("key"))
    guard flagEndpoints.isEmpty, credentials == StoreCredentials() else {
      return (flagEndpoints.isEmpty ? LocalStoreFinder.memberEndpoints : flagEndpoints, credentials)
    }
    let file = try ClusterDirectory(ClusterDirectory.defaultPath).storeClientFile()
    return (file.endpoints, file.credentials(role: role))
  }

  public func storeClient(loop: EventLoop, role: String? = nil) throws -> StoreClient {
    let (endpoints, credentials) = try storeConnection(role: role)
    // The minimum is 100 ms, because shorter keepalive times would keep the event loop busy.
    func clampedDuration(_ name: String) -> Duration { max(duration(name), .milliseconds(100)) }
    var options = StoreClientOptions(
      keepaliveTime: clampedDuration("keepalive-time"),
      keepaliveTimeout: clampedDuration("keepalive-timeout"))
    options.followsMembers = listValue("endpoints").isEmpty
    return try StoreClient(
      endpoints: endpoints, credentials: credentials, options: options, loop: loop)
  }

  /// Returns the file of `--table` if that is set, and otherwise the store.
  public func networkRecordOrigin(loop: EventLoop) throws -> NetworkRecordSource.Origin {
    if isGiven("table") { return .file(text("table")) }
    return .store(try storeClient(loop: loop))
  }
}

extension ClusterDirectory {
  /// Reads the endpoints and credentials of the directory's store.
  public func storeClientFile() throws -> ClientConfigurationFile {
    guard Files.exists(clientFile) else {
      throw CommandError(
        "there is no store in \(path)", advice: "run 'keelson store up' first, or pass --endpoints")
    }
    let text = try CommandError.withContext("cannot read \(clientFile)") {
      try Files.read(clientFile)
    }
    do { return try ClientConfigurationFile(parsing: text, path: clientFile) } catch {
      throw CommandError(error.message, advice: error.hint ?? "")
    }
  }
}
