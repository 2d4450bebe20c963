import Base
import EtcdAPI
import EventLoop
import HTTP
import KVStore
import Protobuf
import StoreServerCore
import Transport

/// The health checks of the HTTP endpoints and of `grpc.health.v1.Health`.
extension ClientPort {
  private static let grpcCheck = HealthRequest.checks([.serializableRead], verbose: false)

  // MARK: - gRPC

  func checkHealth(_ message: Bytes, on stream: HTTPStreamID) {
    guard let isKnown = isKnownService(in: message, on: stream) else { return }
    if isKnown { return startHealthProbe(.call(stream), Self.grpcCheck) }
    server?.sendStatus(GRPCStatus(.notFound, "unknown service"), on: stream)
  }

  func watchHealth(_ message: Bytes, on stream: HTTPStreamID) {
    guard !healthWatches.contains(stream) else {
      healthWatches.remove(stream)
      server?.sendStatus(GRPCStatus(.tooManyMessages), on: stream)
      return
    }
    guard let isKnown = isKnownService(in: message, on: stream) else { return }
    healthWatches.add(stream, isKnownService: isKnown)
    if !isKnown { return send(.serviceUnknown, to: [stream]) }
    if healthWatches.beginProbe() { startHealthProbe(.watches, Self.grpcCheck) }
  }

  /// Repeats the health check periodically while `Health/Watch` calls are open. Call it each tick.
  func pollHealthWatches(everyTicks ticks: Int) {
    if healthWatches.tick(period: ticks) { startHealthProbe(.watches, Self.grpcCheck) }
  }

  /// Reports NOT_SERVING and ends the watches, which would otherwise delay the shutdown.
  func endHealthWatches() {
    send(.notServing, to: healthWatches.recordProbeResult(.notServing))
    for stream in healthWatches.removeAll() {
      server?.sendStatus(GRPCStatus(.stopped), on: stream)
    }
  }

  /// Returns whether a health request names the whole server or the KV service. If the request is
  /// malformed, ends the call and returns nil.
  private func isKnownService(in message: Bytes, on stream: HTTPStreamID) -> Bool? {
    do {
      let service = try HealthCheckRequest(decoding: message).service
      return service.isEmpty || service == "etcdserverpb.KV"
    } catch {
      server?.sendStatus(
        GRPCStatus(.invalidArgument, "invalid health check request: \(error)"), on: stream)
      return nil
    }
  }

  private func send(_ status: HealthWatches.Status, to streams: [HTTPStreamID]) {
    let message = HealthCheckResponse(status: status).encoded
    for stream in streams { server?.sendMessage(message, on: stream) }
  }

  // MARK: - Probes

  func startHealthProbe(_ requester: HealthProbeTracker.Requester, _ health: HealthRequest) {
    let (probeID, requests) = probes.beginProbe(
      requester, health, isStalled: owner?.stats.stall != nil)
    if requests.isEmpty { return respondToProbe(probeID) }
    for (origin, body) in requests {
      calls.recordOpened(origin, .range, identity: HealthProbeTracker.identity)
      owner?.handle(.request(origin, .range, HealthProbeTracker.identity, body: body))
    }
  }

  func handleProbeRead(_ origin: RequestOrigin, _ status: EtcdStatus) {
    _ = calls.removeCompletedCall(origin)
    if let probeID = probes.completeRead(origin, status) { respondToProbe(probeID) }
  }

  private func respondToProbe(_ probeID: UInt32) {
    guard let owner, let probe = probes.removeProbe(probeID) else { return }
    let stats = owner.stats
    let findings = HealthCheckInputs(
      alarms: stats.alarms.map(\.alarm), hasLeader: stats.leader != nil, isLearner: stats.isLearner,
      serializable: probe.serializable, linearizable: stats.stall?.status ?? probe.linearizable)
    let response = probe.request.response(findings)
    let isHealthy = response.status == 200
    let status: HealthWatches.Status = isHealthy ? .serving : .notServing
    switch probe.requester {
    case .http(let stream, let cors, let type):
      send(response, cors, on: stream)
      guard case .checks(let checks, _) = probe.request else { break }
      for check in checks {
        let passed = HealthRequest.checkFailureReason(of: check, findings) == nil
        owner.metrics.recordHealthCheck(check, type: type, passed: passed)
      }
    case .call(let stream):
      server?.sendUnaryResponse(HealthCheckResponse(status: status).encoded, on: stream)
    // The periodic checks for `Health/Watch` calls are not counted or logged.
    case .watches: return send(status, to: healthWatches.recordProbeResult(status))
    }
    (isHealthy ? owner.metrics.healthSuccesses : owner.metrics.healthFailures).increment()
    if !isHealthy { logger.warn("not healthy", ["answer": response.body]) }
  }
}
