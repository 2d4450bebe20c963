import APIServer
import APIServerCore
import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import StoreClient
import Testing
import Transport

extension Conformance {
  /// Runs an API server in this process, with its own store and real connections.
  @Suite struct `Watchers that do not read` {
    private static let stalledCount = 20
    private static let objects = 60
    private static let objectBytes = 256 << 10

    @Test func `are disconnected, and use little server memory until then`() async throws {
      try await UpCluster.with { cluster in
        try await cluster.expectSuccess(["up", "--members", "1", "--nodes", "0"])
        let etcdctl = try cluster.etcdctl(as: "root")
        let padding = String(repeating: "x", count: Self.objectBytes)
        for number in 0..<Self.objects {
          let put = try await etcdctl.run(
            ["put", "/registry/configmaps/default/large-\(number)"],
            input: """
              {"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"large-\(number)",\
              "namespace":"default","uid":"u-\(number)"},"data":{"padding":"\(padding)"}}
              """)
          try #require(put.status == 0, "\(put)")
        }
        let watchers = try StalledWatchers(cluster)
        try watchers.run(stalledCount: Self.stalledCount, objects: Self.objects)
        // A watcher that reads receives 15 MiB. Buffering that for all the others would take 300
        // MiB.
        #expect(watchers.bytesRead > Self.objects * Self.objectBytes)
        #expect(watchers.growth < 100 << 20, "\(watchers.growth) bytes more")
        #expect(watchers.endings.count == Self.stalledCount)
        for (bytes, isComplete) in watchers.endings {
          #expect(!isComplete && bytes < Self.objects * Self.objectBytes, "\(bytes) bytes")
        }
      }
    }
  }
}

/// One API server and its clients on one loop.
private final class StalledWatchers {
  private let loop: EventLoop
  private let server: APIServer
  private let client: StoreClient
  private let tls: TLSContext
  private var streams: [HTTPConnection] = []
  private var heads = 0
  /// The number of bytes that the reading client has received.
  private(set) var bytesRead = 0
  /// For each stalled client: the bytes that it received once it resumed, and whether the response
  /// was complete.
  private(set) var endings: [(bytes: Int, isWhole: Bool)] = []
  /// The memory growth of this process, in bytes.
  private(set) var growth = 0

  init(_ cluster: UpCluster) throws {
    loop = try EventLoop()
    let pki = "\(cluster.path)/pki"
    let credentials = TLSCredentials(
      certificateFile: "\(pki)/api/apiserver-1.crt",
      privateKeyFile: "\(pki)/api/apiserver-1.key")
    var core = APICore.Configuration(entropy: 1)
    core.stallTimeout = .seconds(2)
    let configuration = APIServerConfiguration(
      core: core, address: SocketAddress(.loopbackV4, port: 0),
      tls: try TLSContext(
        APIServerConfiguration.servingTLSSettings(credentials, clients: "\(pki)/api-ca.crt")))
    client = try StoreClient(
      endpoints: try cluster.endpoints(),
      credentials: StoreCredentials(
        trustedCAs: "\(pki)/client-ca.crt", certificate: "\(pki)/clients/apiserver-1.crt",
        key: "\(pki)/clients/apiserver-1.key"), loop: loop)
    server = try APIServer(
      configuration, client: client, workers: WorkerPool(), loop: loop,
      logger: Logger("test", minimum: .error))
    let administrator = TLSCredentials(
      certificateFile: "\(pki)/api/kubernetes-admin.crt",
      privateKeyFile: "\(pki)/api/kubernetes-admin.key")
    tls = try TLSContext(
      .client(administrator, trustedFile: "\(pki)/api-ca.crt", protocols: ["http/1.1"]))
  }

  private static func residentBytes() throws -> Int {
    Int(try ProcessStatus.read(pid: Machine.processID)?.residentBytes ?? 0)
  }

  private func watch(_ handler: @escaping (HTTPStreamEvent) -> Void) {
    let endpoint = Endpoint(host: "\(server.address.host)", port: server.address.port)
    streams.append(
      HTTPClient(loop: loop, settings: ChannelSettings(tls: tls)).stream(
        .init("GET", "/api/v1/namespaces/default/configmaps?watch=true"),
        to: .init(endpoint, named: "localhost"), headTimeout: .seconds(20), handler: handler))
  }

  /// Returns the number of open watches from the server's metrics.
  private func openWatchCount() throws -> Int? {
    let http = HTTPClient(loop: loop, settings: ChannelSettings(tls: tls))
    var page: Result<HTTPResponse, HTTPClientError>?
    let url = try URL("https://localhost:\(server.address.port)/metrics")
    http.send("GET", url, timeout: .seconds(20)) { page = $0 }
    #expect(loop.run(atMost: .seconds(20)) { page != nil })
    let lines = try page?.get().body.text.split(separator: "\n") ?? []
    let line = lines.first { $0.hasPrefix("apiserver_longrunning_requests ") }
    return line?.split(separator: " ").last.flatMap { Int($0) }
  }

  func run(stalledCount: Int, objects: Int) throws {
    server.start()
    #expect(loop.run(atMost: .seconds(20)) { server.isReady })
    let before = try Self.residentBytes()
    watch { [weak self] event in
      if case .body(let bytes) = event { self?.bytesRead += bytes.count }
    }
    for number in 1...stalledCount { watch { [weak self] in self?.received($0, watcher: number) } }
    #expect(loop.run(atMost: .seconds(20)) { heads == stalledCount })
    #expect(try openWatchCount() == stalledCount + 1)
    let clock = ContinuousClock()
    let deadline = clock.now + .seconds(20)
    while try openWatchCount() != 1, clock.now < deadline {
      growth = max(growth, try Self.residentBytes() - before)
    }
    #expect(try openWatchCount() == 1)
    for stream in streams { stream.resumeReading() }
    #expect(loop.run(atMost: .seconds(20)) { endings.count == stalledCount })
    for stream in streams { stream.cancel() }
    var hasStopped = false
    server.stop { hasStopped = true }
    #expect(loop.run(atMost: .seconds(20)) { hasStopped })
  }

  private var receivedBytes: [Int: Int] = [:]

  private func received(_ event: HTTPStreamEvent, watcher number: Int) {
    switch event {
    case .head:
      heads += 1
      streams[number].pauseReading()
    case .body(let bytes): receivedBytes[number, default: 0] += bytes.count
    case .end: endings.append((receivedBytes[number, default: 0], true))
    case .failed: endings.append((receivedBytes[number, default: 0], false))
    }
  }
}
