import Base
import Cryptography
import EtcdAPI
import EventLoop
import HTTP
import KVStore
import Protobuf
import StoreServerCore
import Transport

/// The path from a client to the core, which gRPC and the JSON gateway share.
extension ClientPort {
  /// etcd's metadata that makes a call fail while the member has no leader.
  private static let hasLeader: Bytes = "hasleader"
  private static let yes: Bytes = "true"
  /// The cache of identities is cleared at this size.
  private static let identitiesMax = 4_096

  /// Opens a call and determines the caller's identity. Throws the status of a refused call.
  ///
  /// `metadata` has gRPC's names: the gateway removes the prefix `Grpc-Metadata-` from its headers.
  func open(
    _ method: Method, on origin: RequestOrigin, from peer: HTTPPeer, metadata: HeaderFields
  ) throws(EtcdStatus) {
    if metadata[Self.hasLeader] == Self.yes {
      // Clients treat this error as final, so it is not sent during an ordinary election. It is
      // not sent right after a start either: etcd opens its port only once it has a leader.
      guard let figures = owner?.figures, !isCutOff || figures.isCatchingUp else { throw .noLeader }
      if method.isLongLived { needLeader.insert(origin) }
    }
    let identity = addingUser(of: metadata, to: identity(of: peer, on: origin))
    calls.opened(origin, method, identity: identity)
    owner?.metrics.started(method)
  }

  /// Passes a request message of an open call to the core.
  func receive(_ message: Bytes, on origin: RequestOrigin) {
    do throws(EtcdStatus) {
      if isOfLearner, let method = calls.method(of: origin) {
        guard Self.isForLearners(method, message) else { throw .notSupportedForLearner }
      }
      if let event = try calls.received(message, on: origin) { owner?.take(event) }
    } catch {
      refuse(origin, error)
    }
  }

  private static func isForLearners(_ method: Method, _ message: Bytes) -> Bool {
    guard method == .range || method == .rangeStream else {
      return [.status, .memberList, .snapshot].contains(method)
    }
    return (try? RangeRequest(decoding: message).serializable) ?? false
  }

  /// Handles the end of a call's request messages.
  func halfClose(_ origin: RequestOrigin) {
    do throws(EtcdStatus) {
      if let event = try calls.halfClosed(origin) { owner?.take(event) }
    } catch {
      refuse(origin, error)
    }
  }

  /// Tells the core that a congested call can take output again.
  func resume(_ origin: RequestOrigin) {
    // In the next loop iteration. Otherwise a fast reader of a watch that is catching up would
    // make each step cause another one, and starve other clients.
    loop.submitLocally { [weak self] in
      guard let self, calls.method(of: origin) != nil else { return }
      owner?.take(.writable(origin))
    }
  }

  // MARK: - Ending calls

  /// Ends a call that the client has cancelled or whose connection is closed.
  func cancel(_ origin: RequestOrigin) {
    close(origin, code: 1)
    _ = removeGatewayCall(origin)
  }

  /// Ends a call with a status that does not come from the core.
  func refuse(_ origin: RequestOrigin, _ status: EtcdStatus) {
    close(origin, code: status.code)
    sendStatus(status, to: origin)
  }

  private func close(_ origin: RequestOrigin, code: UInt32) {
    needLeader.remove(origin)
    guard let method = calls.closed(origin) else { return }
    checksums.end(origin)
    owner?.metrics.ended(method, code: code)
    owner?.take(.closed(origin))
  }

  /// Called once per tick. After three election timeouts without a leader, the streams that need
  /// one end, so that their clients move to a member that is not partitioned.
  func watchLeader(_ leader: NodeID?, electionTicks: Int) {
    pollHealthWatches(everyTicks: electionTicks)
    guard leader == nil else {
      ticksWithoutLeader = 0
      isCutOff = false
      return
    }
    ticksWithoutLeader += 1
    isCutOff = ticksWithoutLeader >= 3 * electionTicks
    guard isCutOff, !needLeader.isEmpty else { return }
    let cut = needLeader.sorted { ($0.connection, $0.stream) < ($1.connection, $1.stream) }
    for origin in cut { refuse(origin, .noLeader) }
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
    if let known = identities[certificate] { return known }
    if identities.count >= Self.identitiesMax { identities.removeAll() }
    var made = ClientIdentity(
      commonName: Bytes(certificate.commonName),
      organizations: certificate.organizations.map { Bytes($0) })
    // No certificate may pass for the store itself, which needs no user.
    if namesUser(made) || made == .store { made.user = .certificate }
    identities[certificate] = made
    return made
  }
}
