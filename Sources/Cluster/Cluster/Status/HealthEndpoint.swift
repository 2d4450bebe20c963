import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import HTTP
import JSON
import Linux
import Transport

/// The host agent's endpoint that reports the host's health to the cluster's other hosts.
///
/// Reports are made on demand and never stored, so they need no quorum and cause no writes.
struct HealthEndpoint: Sendable {
  let directory: ClusterDirectory
  let loop: EventLoop

  static let path = Bytes("/v1/health")
  /// The request timeout. The other host may be overloaded, and may wait for a planned restart and
  /// then for a hung process before it responds. A connection to a host that is down fails much
  /// earlier.
  private static var timeout: Duration { .seconds(8) + ClusterStatus.timeout }

  /// Returns the serving certificate of a host. Only control plane hosts use `bootstrapServerFile`,
  /// because joining hosts send their token to any server that presents it.
  static func certificate(of host: Host) -> (name: String, domain: TrustDomain) {
    if host.roles.contains(.controlPlane) {
      return (LeafCertificateSpec.bootstrapServerFile, .storeNodes)
    }
    if host.roles.contains(.node) { return ("agents/\(host.name)", .agents) }
    return ("members/\(ClusterPlan.Member(of: host).name)-server", .storeClients)
  }

  // MARK: - The server

  /// Starts listening on a host without the control plane role. A failure is not fatal, because
  /// such a host works without the endpoint.
  func listen(_ plan: ClusterPlan, logger: Logger) -> BootstrapListener? {
    do {
      return try BootstrapListener(plan, directory: directory, loop: loop, logger: logger)
    } catch {
      logger.warn(
        "failed to open the health port; other hosts cannot check this host",
        ["port": HostMembership.hostAgentPort, "error": "\(error)"])
      return nil
    }
  }

  func respond(to request: HTTPRequest) async -> (StatusCode, JSONValue) {
    do {
      let plan = try ClusterPlan.readExisting(in: directory)
      guard try isMember(request.peer.identity, plan) else {
        return (.forbidden, ["error": "this request requires the certificate of a current host"])
      }
      let observer = ClusterObserver(plan: plan, directory: directory, loop: loop)
      var health = try await HostHealth(observer.observeHost(includesCluster: false))
      health.time = Machine.wallTime()
      return (.ok, health.json)
    } catch {
      return (.serviceUnavailable, ["error": .string(error.messageWithoutAdvice)])
    }
  }

  /// Returns whether the client is a host of this cluster. Certificate dates are ignored for a
  /// known host, because either clock may be wrong. An unknown host with an unexpired certificate
  /// is accepted, because it may have joined while this host could not reach the store.
  private func isMember(_ peer: CertificateIdentity?, _ plan: ClusterPlan) throws -> Bool {
    guard let peer, let uid = peer.organizations.compactMap({ $0.removingPrefix("host:") }).first,
      try !HostMembershipHistory(in: directory).removed.contains(String(uid))
    else { return false }
    let isKnown = try plan.otherHosts(in: directory).contains { $0.uid == uid }
    return isKnown || peer.notAfter.map { Machine.wallTime() < $0 } == true
  }

  // MARK: - The client

  /// Requests the report of another host.
  func fetchHealth(_ host: Host, plan: ClusterPlan) async -> ObservedHost {
    let sent = Machine.wallTime()
    var observed = ObservedHost(
      name: host.name, address: "\(host.address)", roles: host.roles,
      response: await requestReport(host, port: HostMembership.hostAgentPort, plan: plan))
    // Reports have a precision of one second.
    observed.setClockOffset(
      sent: WallTime(milliseconds: sent.milliseconds - 1000), received: Machine.wallTime())
    if case .unreachable = observed.response, host.roles == .node,
      plan.roles.contains(.controlPlane),
      case .unreachable = await requestReport(host, port: HostMembership.agentPort, plan: plan)
    {
      observed.isKubeletPortUnreachable = true
    }
    return observed
  }

  private func requestReport(_ host: Host, port: UInt16, plan: ClusterPlan) async
    -> ObservedHost.HealthQueryResult
  {
    let credentials = directory.credentials(LeafCertificateSpec.hostFile)
    let trusted = plan.caBundlePath(Self.certificate(of: host).domain, in: directory)
    var tls = TLSSettings.client(credentials, trustedFile: trusted, protocols: ["http/1.1"])
    // Ignore dates, so that a wrong clock or an expired certificate can still be reported.
    tls.ignoresDates = true
    do {
      var settings = ChannelSettings(tls: try TLSContext(tls))
      (settings.connectTimeout, settings.handshakeTimeout) = (ClusterStatus.timeout, Self.timeout)
      let url = try URL("https://\(host.address):\(port)\(Self.path.text)")
      let response = try await HTTPClient(loop: loop, settings: settings).send(
        "GET", url, timeout: Self.timeout)
      let body = try? JSONValue(parsing: response.body)
      return body.flatMap(HostHealth.init).map { .report($0) }
        ?? .failed(
          body?["error"]?.string ?? "invalid response with status \(response.status.rawValue)")
    } catch HTTPClientError.unreachable(.closed(_, .connectTimedOut)) {
      return .unreachable("connection timed out")
    } catch HTTPClientError.unreachable(.closed(_, .connection(let errno))),
      HTTPClientError.unreachable(.channel(.system(let errno)))
    {
      return errno == .connectionRefused ? .refused : .unreachable(errno.description.lowercased())
    } catch {
      return .failed("\(error)")
    }
  }
}
