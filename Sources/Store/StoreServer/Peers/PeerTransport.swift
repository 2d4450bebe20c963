package import Base
package import Cryptography
import EtcdAPI
package import EventLoop
import KVStore
package import Linux
package import StoreServerCore
import Transport

/// Receives the events of the peer transport, on the event loop's thread.
package protocol PeerTransportDelegate: AnyObject {
  /// Called when frames can be sent to the peer.
  func peerConnected(_ peer: NodeID)
  func peerDisconnected(_ peer: NodeID)
  func peerReceived(_ frame: Bytes, from peer: NodeID)
}

/// Sends frames to the other members and receives theirs.
///
/// Each member dials every other member. It sends only on the connections that it dialed, and
/// receives on those that it accepted. Each direction thus has at most one connection, and either
/// end can detect its loss. With TLS, both ends verify each other against the peer CA.
package final class PeerTransport: Network {
  let loop: EventLoop
  private(set) var local: NodeID
  private(set) var cluster: UInt64
  let logger: Logger
  var handshakeWarnings = WarningLimiter()
  let channelSettings: ChannelSettings
  /// Returns the member list, for the query of a process that is joining.
  var currentMemberList: () -> MemberList = { MemberList() }
  /// Called when a peer reports that this member was removed.
  var onRemoval: () -> Void = {}
  /// Called when a peer with outdated data requests a new member ID.
  var onReplacementRequest: (NodeID) -> Void = { _ in }
  /// Called when a different member than the expected one responds at a dialed address, with that
  /// member's member list.
  var onMemberList: (MemberList) -> Void = { _ in }
  private let initialCluster: InitialCluster
  private let workers: WorkerPool
  private var removedMembers: [NodeID] = []
  private let acceptSettings: ChannelSettings
  private var outgoing: [NodeID: OutgoingPeerConnection] = [:]
  private var listeners: [TCPListener] = []
  /// The accepted connections by ID, including those that have not sent a handshake.
  private var incoming: [UInt64: IncomingPeerConnection] = [:]
  private var nextIncoming: UInt64 = 1
  private(set) weak var delegate: (any PeerTransportDelegate)?
  private var stallTimer: RepeatingTimer?

  enum TransportLimits {
    /// The limit on unsent bytes to one peer. Raft's flow control stays below it while the peer
    /// reads.
    static let queueBytesMax = 64 << 20
    /// The limit on bytes buffered for a peer that has connected, while this member is still
    /// dialing it.
    static let bufferedBytesMax = 1 << 20
    static let helloTimeout = Duration.seconds(5)
    static let redialFirst = Duration.milliseconds(50)
    static let redialMax = Duration.seconds(1)
    /// The time without read progress after which a peer is redialed.
    static let stallTimeout = Duration.seconds(5)
    /// The limit on accepted connections that have not sent a handshake.
    static let unidentifiedMax = 48
  }

  package init(
    configuration: StoreConfiguration, loop: EventLoop, logger: Logger, workers: WorkerPool,
    delegate: any PeerTransportDelegate
  ) throws(CryptoError) {
    self.loop = loop
    self.logger = logger
    self.delegate = delegate
    local = configuration.local.id
    cluster = configuration.cluster.id
    initialCluster = configuration.cluster
    self.workers = workers
    (channelSettings, acceptSettings) = try Self.makeChannelSettings(configuration, workers)
    updatePeers(to: configuration.cluster.memberList.members)
  }

  /// Returns the settings of the connections that a member dials, and of those that it accepts.
  static func makeChannelSettings(
    _ configuration: StoreConfiguration, _ workers: WorkerPool
  ) throws(CryptoError) -> (dial: ChannelSettings, accept: ChannelSettings) {
    var dial = ChannelSettings(workers: workers)
    var accept = ChannelSettings(workers: workers)
    if let files = configuration.peerTLS {
      var client = TLSSettings.client(
        files.outgoing ?? files.credentials, trustedFile: files.trustedCAs, protocols: [])
      // `--peer-auto-tls` encrypts without authentication, as in etcd.
      if files.generated != nil { client.verification = .none }
      dial.tls = try TLSContext(client.restricted(by: files.policy))
      accept.tls = try TLSContext(
        .server(files.credentials, trustedFile: files.trustedCAs, protocols: []).restricted(
          by: files.policy))
      dial.allowedPeerNames = configuration.allowedPeerNames
      accept.allowedPeerNames = configuration.allowedPeerNames
    }
    return (dial, accept)
  }

  /// Uses the IDs from the data directory instead of those from the flags. Call it before
  /// `dialAll`.
  func setIdentity(_ identity: MemberIdentity) {
    (cluster, local) = (identity.cluster, identity.member)
  }

  /// Dials added members and disconnects from removed ones.
  func update(_ peers: PeerSet) {
    removedMembers = peers.removed
    updatePeers(to: peers.members)
  }

  func updatePeers(to members: [Member]) {
    let others = members.filter { $0.id != local.value && !urls(of: $0).isEmpty }
    for id in outgoing.keys where !others.contains(where: { $0.id == id.value }) {
      outgoing.removeValue(forKey: id)?.close()
      for peer in incoming.values where peer.peer == id { peer.close() }
    }
    for member in others {
      let id = NodeID(member.id)
      let name = member.name.isEmpty ? id.description : member.name
      if let existing = outgoing[id] {
        existing.update(name: name, urls: urls(of: member))
        continue
      }
      outgoing[id] = OutgoingPeerConnection(
        id, name: name, urls: urls(of: member), workers: workers, transport: self)
      if stallTimer != nil { outgoing[id]?.dial() }
    }
  }

  /// Returns a member's URLs, followed by those that the flags give for its name. This lets members
  /// find each other when all have moved and cannot commit their new addresses.
  private func urls(of member: Member) -> [MemberURL] {
    let listed = MemberURL.peerURLs(of: member)
    let flags = initialCluster.member(named: member.name)?.peerURLs ?? []
    return listed + flags.filter { !listed.contains($0) }
  }

  /// Accepts peers at one of the `--listen-peer-urls`.
  package func accept(from socket: consuming Socket, at url: MemberURL) throws(Errno) {
    var settings = acceptSettings
    if !url.isSecure { settings.tls = nil }
    let host = try socket.localAddress().host
    let listener = try TCPListener(socket, at: host, loop: loop) { [self] socket, peer in
      accept(socket, from: peer, settings: settings)
    }
    listener.priority = .peer
    listeners.append(listener)
  }

  package func dialAll() {
    for peer in outgoing.values { peer.dial() }
    stallTimer = loop.scheduleRepeating(every: .seconds(1), tolerance: .milliseconds(100)) {
      [self] in
      for peer in outgoing.values { peer.closeIfStalled() }
    }
  }

  /// Queues a frame, or drops it if the peer is not connected or its queue is full.
  package func send(_ frame: [Bytes], to peer: NodeID) {
    outgoing[peer]?.send(frame)
  }

  /// Whether the peer is connected, or frames are being buffered for a connection in progress.
  package func acceptsFrames(for peer: NodeID) -> Bool { outgoing[peer]?.acceptsFrames ?? false }

  func isConnected(to peer: NodeID) -> Bool { outgoing[peer]?.isConnected ?? false }

  package var connectedCount: Int { outgoing.values.count { $0.isConnected } }

  package func close() {
    stallTimer?.cancel()
    for listener in listeners { listener.close() }
    // A port is released only with the last reference to its listener.
    listeners.removeAll()
    for peer in outgoing.values { peer.close() }
    for peer in incoming.values { peer.close() }
  }

  private func accept(
    _ socket: consuming Socket, from address: SocketAddress, settings: ChannelSettings
  ) {
    // Members send their handshake immediately, so close the oldest connection that has sent none.
    // This keeps idle clients from blocking members.
    let unidentified = incoming.filter { $0.value.peer == nil }.keys
    if unidentified.count >= TransportLimits.unidentifiedMax, let oldest = unidentified.min() {
      incoming.removeValue(forKey: oldest)?.close()
    }
    let connectionID = nextIncoming
    nextIncoming += 1
    do {
      let peer = IncomingPeerConnection(connectionID, transport: self)
      try peer.open(socket, from: address, settings: settings)
      incoming[connectionID] = peer
    } catch {
      logger.warn("failed to accept a peer connection", ["address": address, "error": "\(error)"])
    }
  }

  // MARK: - From incoming connections

  /// Decides whether to accept a peer's handshake. Closes an accepted peer's older connection,
  /// which must be dead if the peer dials again.
  func evaluateHandshake(_ hello: PeerHandshake, on connectionID: UInt64)
    -> PeerHandshake.HandshakeStatus
  {
    let verdict = hello.handshakeStatus(
      by: local, of: cluster, members: Array(outgoing.keys), removed: removedMembers)
    if verdict == .accepted {
      for (other, peer) in incoming where other != connectionID && peer.peer == hello.from {
        peer.close()
      }
      outgoing[hello.from]?.handleIncomingConnection()
    }
    return verdict
  }

  func removeIncomingConnection(_ connectionID: UInt64) {
    incoming[connectionID] = nil
  }
}
