package import Base
package import Cryptography
import EtcdAPI
package import EventLoop
import KVStore
package import Linux
package import StoreServerCore
import Transport

/// What the peer transport tells the server, on the loop's thread.
package protocol PeerTransportDelegate: AnyObject {
  /// Frames to the peer flow from now on.
  func peerConnected(_ peer: NodeID)
  func peerDisconnected(_ peer: NodeID)
  func peerReceived(_ frame: Bytes, from peer: NodeID)
}

/// Frames to and from the other members.
///
/// Each member dials every other and sends on the connections that it dialled; it receives on those
/// that were dialled by others. So each direction has one connection at most, and either end alone
/// can tell that it is gone. With TLS both ends verify each other by the peers' authority.
package final class PeerTransport: Network {
  let loop: EventLoop
  private(set) var local: NodeID
  private(set) var cluster: UInt64
  let logger: Logger
  var handshakeWarnings = WarningLimiter()
  let channelSettings: ChannelSettings
  /// Answers the inquiry of somebody who wants to join.
  var currentMemberList: () -> MemberList = { MemberList() }
  /// Runs when a peer says that this member was removed.
  var onRemoval: () -> Void = {}
  /// Runs when a peer whose disk is an older copy asks for a successor.
  var onReplacementRequest: (NodeID) -> Void = { _ in }
  /// Takes the roster of a member that has answered in the place of the one that was dialled.
  var onMemberList: (MemberList) -> Void = { _ in }
  private let initialCluster: InitialCluster
  private let workers: WorkerPool
  private var removedMembers: [NodeID] = []
  private let acceptSettings: ChannelSettings
  private var outgoing: [NodeID: OutgoingPeer] = [:]
  private var listeners: [TCPListener] = []
  /// Accepted connections by number, those without a hello included.
  private var incoming: [UInt64: IncomingPeer] = [:]
  private var nextIncoming: UInt64 = 1
  private(set) weak var delegate: (any PeerTransportDelegate)?
  private var stallTimer: RepeatingTimer?

  enum TransportLimits {
    /// Unsent bytes to one peer; Raft's flow control keeps below it while the peer takes them.
    static let queueBytesMax = 64 << 20
    /// Bytes for a peer that has dialled us, while our own connection to it is being made.
    static let bufferedBytesMax = 1 << 20
    static let helloTimeout = Duration.seconds(5)
    static let redialFirst = Duration.milliseconds(50)
    static let redialMax = Duration.seconds(1)
    /// A peer that takes no byte for so long is dialled anew.
    static let stallTimeout = Duration.seconds(5)
    /// Accepted connections without a hello. Each peer has at most one more.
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
    (channelSettings, acceptSettings) = try Self.settings(configuration, workers)
    updatePeers(to: configuration.cluster.memberList.members)
  }

  /// Returns the settings of the connections that a member dials, and of those that it accepts.
  static func settings(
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

  /// Takes the ids of the data directory in place of those of the flags; before `dialAll`.
  func setIdentity(_ identity: MemberIdentity) {
    (cluster, local) = (identity.cluster, identity.member)
  }

  /// Dials those who have come, and hangs up on those who have gone.
  func update(_ peers: Peers) {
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
      outgoing[id] = OutgoingPeer(
        id, name: name, urls: urls(of: member), workers: workers, transport: self)
      if stallTimer != nil { outgoing[id]?.dial() }
    }
  }

  /// The flags' URLs for its name are tried too. So members that all have moved, and cannot commit
  /// their new addresses, find each other.
  private func urls(of member: Member) -> [MemberURL] {
    let listed = MemberURL.all(of: member)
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

  /// Begins to dial the other members.
  package func dialAll() {
    for peer in outgoing.values { peer.dial() }
    stallTimer = loop.scheduleRepeating(every: .seconds(1)) { [self] in
      for peer in outgoing.values { peer.closeIfStalled() }
    }
  }

  /// Queues a frame; drops it where the peer takes none, or its queue is full.
  package func send(_ frame: [Bytes], to peer: NodeID) {
    outgoing[peer]?.send(frame)
  }

  /// Whether a connection to the peer stands, or frames wait for one that is about to.
  package func acceptsFrames(for peer: NodeID) -> Bool { outgoing[peer]?.acceptsFrames ?? false }

  func isConnected(to peer: NodeID) -> Bool { outgoing[peer]?.isConnected ?? false }

  /// Peers to whom frames flow.
  package var connectedCount: Int { outgoing.values.count { $0.isConnected } }

  package func close() {
    stallTimer?.cancel()
    for listener in listeners { listener.close() }
    // A port is free when its listener's last reference goes.
    listeners.removeAll()
    for peer in outgoing.values { peer.close() }
    for peer in incoming.values { peer.close() }
  }

  private func accept(
    _ socket: consuming Socket, from address: SocketAddress, settings: ChannelSettings
  ) {
    // A member sends its hello at once. Closing the oldest keeps idle clients from blocking it.
    let unidentified = incoming.filter { $0.value.peer == nil }.keys
    if unidentified.count >= TransportLimits.unidentifiedMax, let oldest = unidentified.min() {
      incoming.removeValue(forKey: oldest)?.close()
    }
    let connectionID = nextIncoming
    nextIncoming += 1
    do {
      let peer = IncomingPeer(connectionID, transport: self)
      try peer.open(socket, from: address, settings: settings)
      incoming[connectionID] = peer
    } catch {
      logger.warn("failed to accept a peer connection", ["address": address, "error": "\(error)"])
    }
  }

  // MARK: - From incoming connections

  /// The answer to a hello. An accepted peer's older connection is dead, or it would not dial.
  func evaluate(_ hello: PeerHello, on connectionID: UInt64) -> PeerHello.Verdict {
    let verdict = hello.evaluate(
      by: local, of: cluster, members: Array(outgoing.keys), removed: removedMembers)
    if verdict == .accepted {
      for (other, peer) in incoming where other != connectionID && peer.peer == hello.from {
        peer.close()
      }
      outgoing[hello.from]?.handleIncomingConnection()
    }
    return verdict
  }

  func removeIncoming(_ connectionID: UInt64) {
    incoming[connectionID] = nil
  }
}
