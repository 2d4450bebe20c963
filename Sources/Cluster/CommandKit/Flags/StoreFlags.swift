public import Base
public import EventLoop
public import NodeNetwork
public import StoreClient

/// The flags of a component that is fastened to the store, named as etcdctl names them.
extension FlagSet {
  public mutating func declareStoreFlags() {
    declare("endpoints", .repeated, help: "the store's members, comma-separated")
    declare("cacert", .text, help: "PEM certificates of the store's authority")
    declare("cert", .text, help: "PEM certificate of this component")
    declare("key", .text, help: "PEM key of that certificate")
    declareKeepaliveFlags()
  }

  public mutating func declareKeepaliveFlags() {
    declare(
      "keepalive-time", .duration, default: "10s",
      help: "a silent member is asked for a sign of life after this; etcd takes no less than 5s")
    declare(
      "keepalive-timeout", .duration, default: "3s",
      help: "without that sign the next member is used")
  }
}

extension FlagValues {
  /// Those given, else where `keelson up` puts its members.
  private var storeEndpoints: [String] {
    let given = repeated("endpoints").flatMap { $0.split(byte: ",").map(String.init) }
    return given.isEmpty ? ["127.0.0.1:12379", "127.0.0.1:22379", "127.0.0.1:32379"] : given
  }

  public var storeCredentials: StoreCredentials {
    func path(_ name: String) -> String? { text(name).isEmpty ? nil : text(name) }
    return StoreCredentials(
      trustedCAs: path("cacert"), certificate: path("cert"), key: path("key"))
  }

  public func storeClient(loop: EventLoop) throws -> StoreClient {
    // Shorter times would keep the loop busy.
    func time(_ name: String) -> Duration { max(duration(name), .milliseconds(100)) }
    let options = StoreClientOptions(
      keepaliveTime: time("keepalive-time"), keepaliveTimeout: time("keepalive-timeout"))
    return try StoreClient(
      endpoints: storeEndpoints, credentials: storeCredentials, options: options, loop: loop)
  }

  /// Returns the file of `--table` if that is given, and else the store.
  public func networkOrigin(loop: EventLoop) throws -> NetworkFeed.Origin {
    if isGiven("table") { return .file(text("table")) }
    return .store(try storeClient(loop: loop))
  }
}
