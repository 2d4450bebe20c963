import Base
import Cryptography
import EventLoop
import Linux
import StoreServer
import StoreServerCore
import Synchronization
import Testing

@Suite struct `The peer transport` {
  /// One member's transport, and the events that it received.
  private final class TestPeer: PeerTransportDelegate {
    let loop: EventLoop
    let lines = Lines()
    private(set) var events: [String] = []
    private(set) var frames: [Bytes] = []
    private var transport: PeerTransport?
    /// A frame to send as soon as a peer is connected.
    var greeting: Bytes?
    /// A frame to send to each peer that has sent one, if the transport accepts frames for it.
    var response: Bytes?

    init(
      _ name: String, of cluster: Cluster, loop: EventLoop, token: String = "t",
      listens: Bool = true
    ) throws {
      self.loop = loop
      let configuration = try cluster.configuration(name, token: token)
      let lines = lines
      let newTransport = try PeerTransport(
        configuration: configuration, loop: loop,
        logger: Logger("peers", minimum: .info) { lines.append($0) },
        workers: try WorkerPool(threads: 1), delegate: self)
      for url in configuration.listenPeerURLs where listens {
        try newTransport.accept(
          from: .listen(on: SocketAddress(.loopbackV4, port: url.port)), at: url)
      }
      newTransport.dialAll()
      transport = newTransport
    }

    func send(_ frame: Bytes, to peer: NodeID) {
      transport?.send([frame.prefix(3), frame.dropFirst(3)], to: peer)
    }

    func close() {
      transport?.close()
      transport = nil
    }

    func peerConnected(_ peer: NodeID) {
      events.append("connected \(peer)")
      if let greeting { loop.atIterationEnd { [self] in send(greeting, to: peer) } }
    }

    func peerDisconnected(_ peer: NodeID) { events.append("disconnected \(peer)") }

    func peerReceived(_ frame: Bytes, from peer: NodeID) {
      frames.append(frame)
      if let response, transport?.acceptsFrames(for: peer) == true { send(response, to: peer) }
    }
  }

  private final class Lines: Sendable {
    private let lines = Mutex<[String]>([])
    func append(_ line: String) { lines.withLock { $0.append(line) } }
    func contains(_ text: String) -> Bool {
      lines.withLock { $0.contains { $0.contains(text) } }
    }
    var all: String { lines.withLock { $0.joined(separator: "\n") } }
  }

  /// The flags of two members, a and b.
  private struct Cluster {
    let ports: [UInt16]
    var scheme = "http"
    var tls: [String] = []

    init() throws {
      // These ports are below the ephemeral range, so a random one is rarely in use.
      let first = UInt16.random(in: 20_000..<32_000)
      ports = [first, first + 1]
    }

    func url(_ name: String) -> String {
      "\(scheme)://127.0.0.1:\(ports[name == "a" ? 0 : 1])"
    }

    func configuration(_ name: String, token: String = "t") throws -> StoreConfiguration {
      let flags = [
        "--name", name, "--initial-cluster", "a=\(url("a")),b=\(url("b"))",
        "--initial-cluster-token", token, "--listen-peer-urls", url(name),
        "--initial-advertise-peer-urls", url(name),
      ]
      return try StoreConfiguration(StoreConfiguration.flags.parse(flags + tls))
    }

    func id(_ name: String) throws -> NodeID { try configuration(name).local.id }
  }

  private static func wait(
    _ loop: EventLoop, _ expectation: Comment, _ condition: () -> Bool
  ) {
    let isTrue = loop.run(atMost: .seconds(10), until: condition)
    #expect(isTrue, expectation)
  }

  @Test func `peers exchange frames in order, and detect a disconnect and a reconnect`() throws {
    let cluster = try Cluster()
    let loop = try EventLoop()
    let (idA, idB) = (try cluster.id("a"), try cluster.id("b"))
    let first = try TestPeer("a", of: cluster, loop: loop)
    let second = try TestPeer("b", of: cluster, loop: loop)
    Self.wait(loop, "both connect") { !first.events.isEmpty && !second.events.isEmpty }
    #expect(first.events == ["connected \(idB)"])
    let large = Bytes([UInt8](repeating: 7, count: 3 << 20))
    first.send("one", to: idB)
    first.send(large, to: idB)
    second.send("back", to: idA)
    Self.wait(loop, "frames arrive") { second.frames.count == 2 && first.frames.count == 1 }
    #expect(second.frames == ["one", large])
    #expect(first.frames == ["back"])

    second.close()
    Self.wait(loop, "the end is noticed") { first.events.count == 2 }
    #expect(first.events.last == "disconnected \(idB)")
    first.send("lost", to: idB)
    let third = try TestPeer("b", of: cluster, loop: loop)
    Self.wait(loop, "the return is noticed") { first.events.count == 3 }
    first.send("again", to: idB)
    Self.wait(loop, "the frame arrives") { !third.frames.isEmpty }
    #expect(third.frames == ["again"])
    first.close()
    third.close()
  }

  @Test func `the first frame for a new connection is sent before frames queued earlier`()
    throws
  {
    let cluster = try Cluster()
    let (loop, lateLoop) = (try EventLoop(), try EventLoop())
    // These two transports form one member, whose port responds only once the late loop runs.
    let listening = try TestPeer("b", of: cluster, loop: lateLoop)
    let first = try TestPeer("a", of: cluster, loop: loop)
    let dialling = try TestPeer("b", of: cluster, loop: loop, listens: false)
    (dialling.greeting, first.response, first.greeting) = ("candidate", "vote", "promise")
    Self.wait(loop, "a is asked") { first.frames == ["candidate"] }
    #expect(first.events.isEmpty)
    let turns = loop.scheduleRepeating(every: .milliseconds(1)) {
      _ = lateLoop.run(atMost: .milliseconds(1)) { false }
    }
    Self.wait(loop, "b has the answer") { listening.frames.count >= 2 }
    #expect(listening.frames.prefix(2) == ["promise", "vote"])
    turns.cancel()
    for end in [first, dialling, listening] { end.close() }
  }

  @Test func `a member of another cluster is rejected, and both sides log it`() throws {
    let cluster = try Cluster()
    let loop = try EventLoop()
    let first = try TestPeer("a", of: cluster, loop: loop)
    let foreignMember = try TestPeer("b", of: cluster, loop: loop, token: "other")
    Self.wait(loop, "both complain") {
      first.lines.contains("rejected a peer connection: the peer belongs to another cluster")
        && foreignMember.lines.contains("the peer belongs to another cluster")
    }
    #expect(first.events.isEmpty && foreignMember.events.isEmpty)
    #expect(first.frames.isEmpty)
    first.close()
    foreignMember.close()
  }

  @Test func `the transport survives invalid data on the peer port`() throws {
    let cluster = try Cluster()
    let loop = try EventLoop()
    let first = try TestPeer("a", of: cluster, loop: loop)
    let second = try TestPeer("b", of: cluster, loop: loop)
    Self.wait(loop, "both connect") { !first.events.isEmpty && !second.events.isEmpty }
    var random = PRNG(seed: 5)
    let address = SocketAddress(.loopbackV4, port: cluster.ports[0])
    for length in [1, 8, 9, 64, 5_000] {
      let client = try GarbageClient(
        Bytes((0..<length).map { _ in UInt8(truncatingIfNeeded: random.next()) }), to: address,
        loop: loop)
      Self.wait(loop, "garbage is sent") { client.isConnected }
      client.close()
    }
    Self.wait(loop, "garbage is reported") {
      first.lines.contains("received invalid data on the peer port")
    }
    second.send("still here", to: try cluster.id("a"))
    Self.wait(loop, "frames still flow") { !first.frames.isEmpty }
    #expect(first.events.count == 1)
    first.close()
    second.close()
  }

  private final class GarbageClient: TCPConnectionDelegate {
    private(set) var isConnected = false
    private var connection: TCPConnection?

    init(_ bytes: Bytes, to address: SocketAddress, loop: EventLoop) throws {
      connection = try TCPConnection(
        to: address, timeout: .seconds(5), loop: loop, delegate: self)
      connection?.write(bytes)
    }

    func close() { connection?.close() }
    func connected(_ connection: TCPConnection) { isConnected = true }
    func received(_ bytes: Bytes, on connection: TCPConnection) {}
    func peerClosed(_ connection: TCPConnection) {}
    func congestionChanged(_ connection: TCPConnection) {}
    func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {}
  }

  @Test func `peers verify each other if TLS is enabled`() throws {
    let directory = "/tmp/keelson-test-\(String(Machine.randomUInt64(), radix: 16))"
    try Files.makeDirectory(directory)
    defer { do { try Files.removeTree(directory) } catch { Issue.record(error) } }
    func issue(_ name: String) throws -> [String] {
      let now = Machine.wallTime()
      let ca = try CertificateAuthority.create(
        commonName: "\(name)-ca", now: now, validity: .seconds(3600))
      let leaf = try ca.issue(
        CertificateProfile(
          commonName: name, usage: .both, addresses: ["127.0.0.1"], now: now,
          validity: .seconds(3600)))
      let files = ["ca", "crt", "key"].map { "\(directory)/\(name).\($0)" }
      try Files.replace(files[0], with: ca.certificate.pem())
      try Files.replace(files[1], with: leaf.certificate.pem())
      try Files.replace(files[2], with: leaf.key.pem())
      return [
        "--peer-trusted-ca-file", files[0], "--peer-cert-file", files[1], "--peer-key-file",
        files[2],
      ]
    }
    var trusted = try Cluster()
    trusted.scheme = "https"
    trusted.tls = try issue("good")
    var foreignMember = trusted
    foreignMember.tls = try issue("bad")

    let loop = try EventLoop()
    let first = try TestPeer("a", of: trusted, loop: loop)
    let intruder = try TestPeer("b", of: foreignMember, loop: loop)
    Self.wait(loop, "the other authority is refused") {
      first.lines.contains("failed to establish TLS on the peer port")
    }
    #expect(first.events.isEmpty && intruder.events.isEmpty)
    intruder.close()
    let second = try TestPeer("b", of: trusted, loop: loop)
    Self.wait(loop, "members of one authority connect") {
      !first.events.isEmpty && !second.events.isEmpty
    }
    second.send("secret", to: try trusted.id("a"))
    Self.wait(loop, "the frame arrives") { first.frames == ["secret"] }
    first.close()
    second.close()
  }
}
