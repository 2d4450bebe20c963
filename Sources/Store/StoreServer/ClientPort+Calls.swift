import Base
import Cryptography
import EtcdAPI
import EventLoop
import HTTP
import KVStore
import Protobuf
import StoreServerCore
import Transport

/// Passes gRPC and JSON gateway requests to the `StoreMember`.
extension ClientPort {
  /// The etcd metadata key that makes a call fail while the member has no leader.
  private static let hasLeader: Bytes = "hasleader"
  private static let trueValue: Bytes = "true"
  private static let clientVersion: Bytes = "client-api-version"
  /// The cache of identities is cleared at this size.
  private static let identitiesMax = 4_096

  /// Opens a call and determines the caller's identity. Throws the status of a rejected call.
  ///
  /// `metadata` has gRPC's names: the gateway removes the prefix `Grpc-Metadata-` from its headers.
  func openCall(
    _ method: RPCMethod, on origin: RequestOrigin, from peer: HTTPPeer, metadata: HeaderFields
  ) throws(EtcdStatus) {
    owner?.metrics.recordRequest(method, version: metadata[Self.clientVersion])
    if shouldRedirect(method) { throw StallReason.ownDisk.status }
    if metadata[Self.hasLeader] == Self.trueValue {
      guard let owner, owner.hasLeader || expectsLeaderSoon(owner) else { throw .noLeader }
      if method.isLongLived { streamsRequiringLeader.insert(origin) }
    }
    let identity = addingUser(of: metadata, to: identity(of: peer, on: origin))
    calls.recordOpened(origin, method, identity: identity)
    owner?.metrics.recordCallStart(method)
  }

  /// Whether a leader is likely to be elected soon. Clients treat a "no leader" error as final, and
  /// etcd does not return it during a short election: etcd's followers notice a dead leader only
  /// after an election timeout, and etcd opens its client port only once it has a leader.
  private func expectsLeaderSoon(_ owner: StoreServer) -> Bool {
    let electionTicks = owner.configuration.electionTicks
    guard !owner.stats.isCatchingUp else { return ticksWithoutLeader < 3 * electionTicks }
    return ticksWithoutLeader < electionTicks && owner.isConnectedToQuorum
  }

  /// Whether a call must go to another member. Calls that diagnose or repair the cluster are
  /// exempt.
  func shouldRedirect(_ method: RPCMethod) -> Bool {
    redirectsClients && ![.status, .memberList, .authenticate, .moveLeader].contains(method)
  }

  /// Rejects new calls and ends the open streams while the member's own disk is not responding.
  func handleStallChange(_ stall: StallReason?) {
    redirectsClients = stall == .ownDisk
    guard redirectsClients else { return }
    for origin in calls.openStreams { rejectCall(origin, StallReason.ownDisk.status) }
  }

  /// Passes a request message of an open call to the `StoreMember`.
  func receive(_ message: Bytes, on origin: RequestOrigin) {
    do throws(EtcdStatus) {
      guard let event = try calls.handleMessage(message, on: origin) else { return }
      if case .request(_, let method, _, _) = event {
        owner?.metrics.recordReceivedMessage(method)
        if isLearner, !Self.isAllowedOnLearner(method, message) { throw .notSupportedForLearner }
      }
      owner?.handle(event)
    } catch {
      rejectCall(origin, error)
    }
  }

  private static func isAllowedOnLearner(_ method: RPCMethod, _ message: Bytes) -> Bool {
    guard method == .range || method == .rangeStream else {
      return [.status, .memberList, .snapshot].contains(method)
    }
    return (try? RangeRequest(decoding: message).serializable) ?? false
  }

  func handleHalfClose(_ origin: RequestOrigin) {
    do throws(EtcdStatus) {
      if let event = try calls.handleHalfClose(origin) { owner?.handle(event) }
    } catch {
      rejectCall(origin, error)
    }
  }

  /// Notifies the `StoreMember` that a congested call is writable again.
  func resumeCall(_ origin: RequestOrigin) {
    // Wait for the next loop iteration. Otherwise a fast reader of a watch that is catching up
    // would keep the member producing events for it, and starve other clients.
    loop.submitLocally { [weak self] in
      guard let self, calls.method(of: origin) != nil else { return }
      owner?.handle(.writable(origin))
    }
  }

  // MARK: - Ending calls

  /// Ends a call that the client has cancelled or whose connection is closed.
  func cancelCall(_ origin: RequestOrigin) {
    closeCall(origin, code: 1)
    _ = removeGatewayCall(origin)
  }

  func rejectCall(_ origin: RequestOrigin, _ status: EtcdStatus) {
    closeCall(origin, code: status.code)
    sendStatus(status, to: origin)
  }

  private func closeCall(_ origin: RequestOrigin, code: UInt32) {
    streamsRequiringLeader.remove(origin)
    guard let method = calls.removeAbortedCall(origin) else { return }
    checksums.takeChecksumMessage(origin)
    owner?.metrics.recordCallEnd(method, code: code)
    owner?.handle(.closed(origin))
  }

  /// Called once per tick. After three election timeouts without a leader, the streams that need
  /// one end, so that their clients move to a member that is not partitioned.
  func trackLeaderAvailability(_ leader: NodeID?, electionTicks: Int) {
    pollHealthWatches(everyTicks: electionTicks)
    ticksWithoutLeader = leader == nil ? ticksWithoutLeader + 1 : 0
    guard ticksWithoutLeader >= 3 * electionTicks, !streamsRequiringLeader.isEmpty else { return }
    let streams = streamsRequiringLeader.sorted {
      ($0.connection, $0.stream) < ($1.connection, $1.stream)
    }
    for origin in streams { rejectCall(origin, .noLeader) }
  }

  // MARK: - Identities

  private func identity(of peer: HTTPPeer, on origin: RequestOrigin) -> ClientIdentity? {
    guard peer.isSecure else { return nil }
    if let lastCaller, lastCaller.connection == origin.connection { return lastCaller.identity }
    let identity = peer.identity.map(identity(of:))
    lastCaller = identity.map { (origin.connection, $0) }
    return identity
  }

  private func identity(of certificate: CertificateIdentity) -> ClientIdentity {
    if let cached = identities[certificate] { return cached }
    if identities.count >= Self.identitiesMax { identities.removeAll() }
    var newIdentity = ClientIdentity(
      commonName: Bytes(certificate.commonName),
      organizations: certificate.organizations.map { Bytes($0) })
    // The port for nodes ignores a certificate's organizations, so the CN selects the lesser role.
    if newIdentity.organizations == [CertificateRoles.node],
      certificate.commonName.hasPrefix(bytes: CertificateRoles.dnsNamePrefix)
    {
      newIdentity.organizations = [CertificateRoles.dns]
    }
    // A certificate that matches the store's internal identity is treated as a user, so that it
    // cannot impersonate that identity, which needs no user.
    if usesCommonNameAsUser(newIdentity) || newIdentity == .store {
      newIdentity.user = .certificate
    }
    identities[certificate] = newIdentity
    return newIdentity
  }
}
