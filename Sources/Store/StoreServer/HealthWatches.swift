import EtcdAPI
import Transport

/// The open calls of `grpc.health.v1.Health/Watch`. They share one probe at a time.
struct HealthWatches {
  typealias Status = HealthCheckResponse.ServingStatus

  /// The last status sent to each call, or `.unknown` before the first.
  private var sent: [HTTPStreamID: Status] = [:]
  private var isProbing = false
  private var ticksSinceProbe = 0

  func contains(_ stream: HTTPStreamID) -> Bool { sent[stream] != nil }

  mutating func add(_ stream: HTTPStreamID, isKnownService: Bool) {
    sent[stream] = isKnownService ? .unknown : .serviceUnknown
  }

  mutating func remove(_ stream: HTTPStreamID) { sent[stream] = nil }

  mutating func removeAll() -> [HTTPStreamID] {
    defer { sent = [:] }
    return Array(sent.keys)
  }

  /// Returns whether the caller must start a probe. False means that one is running.
  mutating func beginProbe() -> Bool {
    guard !isProbing else { return false }
    (isProbing, ticksSinceProbe) = (true, 0)
    return true
  }

  /// Counts a tick, and returns whether the caller must start a probe.
  mutating func tick(period: Int) -> Bool {
    guard !sent.isEmpty else { return false }
    ticksSinceProbe += 1
    return ticksSinceProbe >= period && beginProbe()
  }

  /// Records the result of a probe, and returns the calls that were last sent a different status.
  mutating func recordProbeResult(_ status: Status) -> [HTTPStreamID] {
    isProbing = false
    let changed = sent.filter { $0.value != status && $0.value != .serviceUnknown }.map(\.key)
    for stream in changed { sent[stream] = status }
    return changed
  }
}
