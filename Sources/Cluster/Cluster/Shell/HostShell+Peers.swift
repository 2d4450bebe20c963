import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import HTTP
import JSON
import Linux
import Transport

extension HostShell {
  func perform(_ effect: PeerEffect, _ state: inout HostState) async throws {
    switch effect {
    case .call(let call): state.response = try await send(call)
    case .probeAPIServer(let plan, let server):
      state.readiness = try await ReadinessProbe(plan: plan, directory: directory, loop: loop)
        .readiness(of: server)
    case .probeDaemon(let plan, let daemon):
      state.readiness = try await ReadinessProbe(loop: loop).readiness(
        of: daemon, in: ClusterNetwork(plan, directory: directory),
        try ClusterProcesses(directory: directory))
    case .probeAPIAddress(let plan, let address, let path, let timeout):
      let observer = ClusterObserver(plan: plan, directory: directory, loop: loop)
      let status = await observer.status(of: path, at: address, timeout: timeout)
      state.readiness =
        status.map { $0 == .ok ? .ready : .notReady("HTTP status \($0.rawValue)") }
        ?? .unreachable("no response")
    case .fetchHealth(let plan, let hosts):
      let endpoint = HealthEndpoint(directory: directory, loop: loop)
      let observed = try await hosts.concurrentMap { await endpoint.fetchHealth($0, plan: plan) }
      state.reports = observed.reduce(into: [:]) { $0[$1.name] = $1.report }
    case .testPodNetwork(let plan, let includesOtherHosts):
      try await startPodTest(of: plan, includesOtherHosts: includesOtherHosts, &state)
    case .updateElectionPeers(let peers): updateElectionPeers?(peers)
    }
  }

  func send(_ call: BootstrapCall) async throws -> JSONValue {
    let endpoint = "\(call.host):\(HostMembership.hostAgentPort)"
    // Name resolution blocks, so it needs a worker thread.
    var settings = ChannelSettings(
      tls: try makeTLSContext(for: call),
      workers: SocketHost(call.host) == nil ? try WorkerPool(threads: 1) : nil)
    settings.connectTimeout = call.connectTimeout
    let response: HTTPResponse
    do {
      response = try await HTTPClient(loop: loop, settings: settings).send(
        "POST", URL("https://" + endpoint + call.method.path), body: Bytes(call.body.text()),
        timeout: call.timeout)
    } catch {
      throw CommandError(
        "cannot connect to the control plane host at \(endpoint): \(error)",
        advice: "check that the address is a control plane host and that the port is open; "
          + "run 'keelson status' on that host", cause: .connectionFailed)
    }
    return try call.decodeResponse(
      status: Int(response.status.rawValue), body: try? JSONValue(parsing: response.body))
  }

  private func makeTLSContext(for call: BootstrapCall) throws -> TLSContext {
    let name = LeafCertificateSpec.hostFile
    var settings = TLSSettings.client(
      call.isAuthenticated ? directory.credentials(name) : nil, trustedFile: call.trustedFile,
      protocols: ["http/1.1"])
    if call.trustedFile == nil { settings.verification = .none }
    guard call.isAuthenticated else { return try TLSContext(settings) }
    try PKIDirectory(cluster: directory).finishInterruptedReplacement(of: name)
    do { return try TLSContext(settings) } catch {
      throw CommandError(
        "cannot load this host's certificates: \(error)",
        advice: "run 'keelson reset --force' on this host, then rejoin with 'keelson join'",
        cause: .unusableCredentials)
    }
  }
}
