import Base
import Linux

/// Finds the store on this host for a client without configured endpoints. It is the first of:
///
/// 1. the store that `client.json` names, whether it runs or not;
/// 2. members that listen on the ports 12379, 22379 and 32379;
/// 3. a server that listens on 2379, the default of `keelson store serve` and of etcd.
///
/// These may be different stores, so their endpoints are never combined, and a client does not
/// move to the next one when its store is down.
public struct LocalStoreFinder: Hashable, Sendable {
  public private(set) var endpoints = Self.memberEndpoints
  public let file: ClientConfigurationFile?
  /// A warning for standard error, set if the user may expect a different store.
  public private(set) var notice: String?

  /// The default client addresses of three members on one host.
  public static let memberEndpoints = memberPorts.map { "127.0.0.1:\($0)" }
  private static let memberPorts: [UInt16] = [12_379, 22_379, 32_379]
  private static let serverPort: UInt16 = 2379
  private static let serverEndpoint = "127.0.0.1:\(serverPort)"
  private static let pollInterval = Duration.milliseconds(20)
  private static let startupTimeMax = Duration.seconds(1)

  public struct HostEnvironment: Sendable {
    public let clientFilePath: String
    /// Whether the user chose the state directory. Port 2379 is then not tried.
    public let hasChosenDirectory: Bool
    let readFile: @Sendable (String) throws(CommandFailure) -> Bytes?
    /// Whether a server listens on a port of 127.0.0.1. Nil if ports cannot be probed.
    public let isListening: (@Sendable (UInt16) -> Bool)?
  }

  /// If nothing listens yet, this waits for a second, or for `timeout` if that is shorter: the
  /// previous line of a script may have started a server in the background.
  public init(on host: HostEnvironment, timeout: Duration = .seconds(1)) throws(CommandFailure) {
    file = try host.clientFile()
    if let file { endpoints = file.endpoints }
    guard let isListening = host.isListening else { return }
    let directory = Files.directory(of: host.clientFilePath)
    if file != nil {
      let ports = endpoints.compactMap { $0.removingPrefix("https://127.0.0.1:") }
        .compactMap { UInt16($0) }
      guard ports.count == endpoints.count, !ports.contains(Self.serverPort),
        isListening(Self.serverPort), !ports.contains(where: isListening)
      else { return }
      notice =
        "Note: the store in \(directory) is not running; start it with 'keelson up' or "
        + "'keelson store up'. To use the server at \(Self.serverEndpoint) instead, add "
        + "--endpoints=\(Self.serverEndpoint)."
    } else if !host.hasChosenDirectory,
      Self.firstListeningPort(within: min(timeout, Self.startupTimeMax), isListening)
        == Self.serverPort
    {
      endpoints = [Self.serverEndpoint]
      notice =
        "Note: using the server at \(Self.serverEndpoint); there is no store in \(directory)."
    }
  }

  /// Returns a warning for a process that waits for its store, if the host has none. The process
  /// has no certificate, so it cannot use a store that `keelson store up` creates later.
  public static func missingStoreWarning(on host: HostEnvironment) -> String? {
    guard !Files.exists(host.clientFilePath), let isListening = host.isListening,
      !(memberPorts + (host.hasChosenDirectory ? [] : [serverPort])).contains(where: isListening)
    else { return nil }
    return "Warning: there is no store in \(Files.directory(of: host.clientFilePath)). Run "
      + "'keelson store up' first, and then start this command again."
  }

  private static func firstListeningPort(within timeout: Duration, _ isListening: (UInt16) -> Bool)
    -> UInt16?
  {
    let deadline = Machine.now() + timeout
    while true {
      if let port = (memberPorts + [serverPort]).first(where: isListening) { return port }
      guard Machine.now() + pollInterval <= deadline else { return nil }
      wait(pollInterval)
    }
  }

  /// Blocks until the socket is ready or the timeout expires.
  fileprivate static func wait(
    _ timeout: Duration, for socket: Int32? = nil, _ readiness: Epoll.Readiness = .writable
  ) {
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    do {
      var epoll = try Epoll()
      if let socket { try epoll.add(socket, readiness, data: 0) }
      try epoll.wait(milliseconds: Int32(timeout.milliseconds), into: &events)
    } catch {
      // An error only ends the wait early, and callers check their condition afterwards.
    }
  }
}

extension LocalStoreFinder.HostEnvironment {
  public static var process: Self {
    var environment: [String: String] = [:]
    for name in ["KEELSON_DIR", "HOME"] { environment[name] = Machine.environmentValue(name) }
    return Self(
      environment: environment, isRoot: Machine.userID == 0, readFile: readFileIfExists,
      isListening: acceptsConnections)
  }

  init(_ console: CommandConsole) {
    self.init(
      environment: console.environment, isRoot: console.isRoot, readFile: console.readFile,
      isListening: console.isListening)
  }

  init(
    environment: [String: String], isRoot: Bool,
    readFile: @escaping @Sendable (String) throws(CommandFailure) -> Bytes?,
    isListening: (@Sendable (UInt16) -> Bool)?
  ) {
    clientFilePath = ClientConfigurationFile.path(environment: environment, isRoot: isRoot)
    hasChosenDirectory = environment["KEELSON_DIR"]?.isEmpty == false
    self.readFile = readFile
    self.isListening = isListening
  }

  func clientFile() throws(CommandFailure) -> ClientConfigurationFile? {
    guard let document = try readFile(clientFilePath) else { return nil }
    return try ClientConfigurationFile(parsing: document, path: clientFilePath)
  }

  @Sendable private static func readFileIfExists(_ path: String) throws(CommandFailure) -> Bytes? {
    do {
      return try Files.read(path)
    } catch {
      if error == .notFound { return nil }
      throw CommandFailure(.badArguments, "open \(path): \(error)")
    }
  }

  /// Connects instead of trying to bind the port, which could make a starting server fail.
  @Sendable private static func acceptsConnections(at port: UInt16) -> Bool {
    do {
      let socket = try Socket.connect(to: SocketAddress(.loopbackV4, port: port))
      LocalStoreFinder.wait(.milliseconds(200), for: socket.rawValue)
      // Without an error the connection is established, or waits in the listener's backlog.
      try socket.throwPendingError()
      return true
    } catch {
      return false
    }
  }
}
