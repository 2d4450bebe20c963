import Base
import EventLoop
import KVStore
import Linux
import StoreServerCore
import Transport

/// The outgoing connection to one peer, which is redialed whenever it closes.
///
///     waiting -> resolving -> dialing -> handshaking -> connected -> waiting ...
final class OutgoingPeerConnection: ChannelDelegate {
  let peer: NodeID
  private var name: String
  private var urls: [MemberURL]
  private let workers: WorkerPool
  private unowned let transport: PeerTransport
  private var state = Phase.waiting(nil)
  private var reader = PeerFrameReader()
  private var scratch = ByteBuffer()
  private var nextURL = 0
  private var delay = PeerTransport.TransportLimits.redialFirst
  private var handshakeTimer: LoopTimer?
  /// The last failure that was logged, so that each reason is logged only once.
  private var lastFailureReason = ""
  /// Tracks the peer's read progress while there is unsent output.
  private var readerWatch: PeerProgressMonitor?
  private var isDropping = false
  /// Whether the peer's URLs have changed since the current connection was dialed.
  private var hasNewURLs = false
  /// Frames buffered while this member is still dialing a peer that has already connected to it;
  /// otherwise nil. Without this, a response to the peer's first message, such as a vote, would be
  /// lost and cause a timeout.
  private var buffered: (frames: [[Bytes]], byteCount: Int)?

  private enum Phase {
    /// Waiting for the redial timer, or for `dial` if there is no timer.
    case waiting(LoopTimer?)
    case resolving
    case dialing(Channel)
    case handshaking(Channel)
    case connected(Channel)
    case closed
  }

  init(
    _ peer: NodeID, name: String, urls: [MemberURL], workers: WorkerPool, transport: PeerTransport
  ) {
    self.peer = peer
    self.name = name
    self.urls = urls
    self.workers = workers
    self.transport = transport
  }

  /// Updates the peer's name and URLs. An established connection is kept, because the peer may not
  /// have moved yet.
  func update(name: String, urls: [MemberURL]) {
    self.name = name
    guard urls != self.urls else { return }
    self.urls = urls
    (nextURL, hasNewURLs) = (0, true)
    dialNow()
  }

  var isConnected: Bool { if case .connected = state { true } else { false } }

  var acceptsFrames: Bool { isConnected || buffered != nil }

  func send(_ frame: [Bytes]) {
    let count = frame.reduce(0) { $0 + $1.count }
    guard case .connected(let channel) = state else {
      guard let bufferedBytes = buffered?.byteCount,
        bufferedBytes + count <= PeerTransport.TransportLimits.bufferedBytesMax
      else { return }
      buffered?.frames.append(frame)
      buffered?.byteCount += count
      return
    }
    guard channel.unsentCount + count <= PeerTransport.TransportLimits.queueBytesMax else {
      if !isDropping {
        transport.logger.warn(
          "dropping messages to a peer that is receiving them too slowly", ["peer": name])
      }
      isDropping = true
      return
    }
    isDropping = false
    PeerFraming.writeHeader(of: frame, into: &scratch)
    channel.write(&scratch)
    for chunk in frame { channel.write(chunk) }
    // Send the buffered frames directly after the connection's first frame, which must be this
    // member's `DiskWatermark`. They must precede newer frames, because forwarded writes that
    // arrive out of order are treated as duplicates.
    buffered.take()?.frames.forEach(send)
  }

  /// Closes a connection whose peer acknowledges no data, long before TCP would time out. On a slow
  /// link the queue may grow although the peer is reading.
  func closeIfStalled() {
    guard case .connected(let channel) = state else { return }
    guard channel.unsentCount > 0, let progress = channel.progress else { return readerWatch = nil }
    let now = transport.loop.now
    var watch = readerWatch ?? PeerProgressMonitor(progress, at: now)
    _ = watch.isPeerReading(progress, at: now)
    readerWatch = watch
    guard watch.isSilent(for: PeerTransport.TransportLimits.stallTimeout, at: now) else { return }
    logFailure("the peer is not reading from the connection")
    channel.abort()
  }

  func close() {
    switch state {
    case .waiting(let timer):
      if let timer { transport.loop.cancel(timer) }
      state = .closed
    case .resolving, .closed: state = .closed
    case .dialing(let channel), .handshaking(let channel), .connected(let channel):
      state = .closed
      channel.close()
    }
  }

  // MARK: - Dialing

  /// Dials immediately, because the peer has just connected to this member and is therefore
  /// running.
  func handleIncomingConnection() {
    // The peer has restarted at its new address. Nothing closes a connection to an address that no
    // longer exists, and TCP would take minutes to time out.
    if hasNewURLs, case .connected(let channel) = state { channel.abort() }
    if !isConnected, buffered == nil { buffered = ([], 0) }
    dialNow()
  }

  private func dialNow() {
    guard case .waiting = state else { return }
    delay = PeerTransport.TransportLimits.redialFirst
    dial()
  }

  func dial() {
    guard case .waiting(let timer) = state else { return }
    if let timer { transport.loop.cancel(timer) }
    let url = urls[nextURL % urls.count]
    if url == urls[0] { hasNewURLs = false }
    nextURL += 1
    if let address = url.literalAddress { return connect(to: address, url) }
    state = .resolving
    let (host, port) = (url.host, url.port)
    transport.loop.runInBackground(to: workers) {
      Result { () throws(ResolveError) in try HostNameResolver.resolve(host, port: port) }
    } completion: { [self] outcome in
      guard case .resolving = state else { return }
      switch outcome {
      case .success(let addresses):
        // Try the preferred address first, and the next one at each further attempt.
        connect(to: addresses[max(0, nextURL - 1) / urls.count % addresses.count], url)
      case .failure(let error): scheduleRedial(because: "cannot resolve \(host): \(error)")
      }
    }
  }

  private func connect(to address: SocketAddress, _ url: MemberURL) {
    do {
      let channel = try url.connect(
        at: address, transport.channelSettings, loop: transport.loop, delegate: self)
      state = .dialing(channel)
    } catch {
      scheduleRedial(because: "\(error)")
    }
  }

  private func scheduleRedial(because reason: String) {
    logFailure(reason)
    buffered = nil
    let timer = transport.loop.schedule(after: delay) { [self] in
      if case .waiting = state { state = .waiting(nil) }
      dial()
    }
    state = .waiting(timer)
    delay = min(delay * 2, PeerTransport.TransportLimits.redialMax)
  }

  private func logFailure(_ reason: String) {
    guard reason != lastFailureReason else { return }
    lastFailureReason = reason
    transport.logger.warn(
      "failed to connect to peer", ["peer": name, "id": peer, "reason": reason])
  }

  // MARK: - Channel

  func opened(_ channel: Channel) {
    guard case .dialing = state else { return }
    state = .handshaking(channel)
    reader = PeerFrameReader()
    let hello = PeerHandshake(cluster: transport.cluster, from: transport.local, to: peer)
    PeerFraming.writeFrame(hello.encoded, into: &scratch)
    channel.write(&scratch)
    handshakeTimer = transport.loop.schedule(after: PeerTransport.TransportLimits.helloTimeout) {
      [self] in
      logFailure("the handshake timed out")
      channel.abort()
    }
  }

  func received(_ bytes: Bytes, on channel: Channel) {
    guard case .handshaking = state else {
      logFailure("the peer sent unexpected data after the handshake")
      return channel.abort()
    }
    var payloads: [Bytes] = []
    do {
      try reader.receive(bytes, into: &payloads)
      guard let first = payloads.first else { return }
      let response = try PeerHandshake(decoding: first)
      handleHelloResponse(response, on: channel)
      // The member list is sent in one write with the response. If it arrives separately, the next
      // attempt gets it.
      if response.status == .otherMember, payloads.count > 1 {
        transport.onMemberList(try MemberList(decoding: payloads[1]))
      }
    } catch {
      logFailure("invalid handshake response: \(error)")
      channel.abort()
    }
  }

  private func handleHelloResponse(_ response: PeerHandshake, on channel: Channel) {
    cancelHandshakeTimer()
    let wrongMember =
      "member \(response.from) responded at this peer's address instead of the expected "
      + "member; check the peer URLs with 'keelson store member list'"
    switch response.status {
    case .accepted:
      guard response.cluster == transport.cluster, response.from == peer else {
        logFailure(wrongMember)
        return channel.abort()
      }
      state = .connected(channel)
      delay = PeerTransport.TransportLimits.redialFirst
      lastFailureReason = ""
      readerWatch = nil
      transport.logger.info("peer connected", ["peer": name, "id": peer])
      transport.delegate?.peerConnected(peer)
    case .otherCluster:
      let theirs = String(response.cluster, radix: 16)
      let ours = String(transport.cluster, radix: 16)
      logFailure(
        "the peer belongs to another cluster (its cluster ID is \(theirs), and the "
          + "local cluster ID is \(ours)); check --initial-cluster and "
          + "--initial-cluster-token on both members")
      channel.close()
    case .otherMember:
      logFailure(wrongMember)
      channel.close()
    case .unknownMember:
      logFailure(
        "the local member (ID \(transport.local)) is not in the peer's member list; if "
          + "this persists, check the list with 'keelson store member list'")
      channel.close()
    case .removed:
      channel.close()
      if response.cluster == transport.cluster { transport.onRemoval() }
    }
  }

  func peerClosed(_ channel: Channel) {
    channel.abort()
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    cancelHandshakeTimer()
    switch state {
    case .waiting, .resolving, .closed: return
    case .dialing: scheduleRedial(because: "\(reason)")
    case .handshaking:
      scheduleRedial(because: lastFailureReason.isEmpty ? "\(reason)" : lastFailureReason)
    case .connected:
      state = .waiting(nil)
      transport.logger.warn(
        "lost connection to peer", ["peer": name, "id": peer, "reason": "\(reason)"])
      transport.delegate?.peerDisconnected(peer)
      dial()
    }
  }

  private func cancelHandshakeTimer() {
    if let timer = handshakeTimer.take() { transport.loop.cancel(timer) }
  }
}
