import Base
import EtcdAPI
import Protobuf
import Testing

@testable import StoreClientCore

/// Drives a `ClientCore` with events and records its effects. Time advances only when a test
/// advances it.
struct ClientCoreHarness {
  private(set) var core: ClientCore
  private(set) var now = Instant(nanoseconds: 0)
  /// The effects of the last step.
  private(set) var effects: [ClientCore.Effect] = []

  init(
    endpoints: Int = 3, requestTimeout: Duration = .seconds(4), login: AuthenticateRequest? = nil,
    token: String? = nil
  ) {
    var configuration = ClientCore.Configuration(
      endpointCount: endpoints, requestTimeout: requestTimeout)
    (configuration.login, configuration.token) = (login, token)
    core = ClientCore(configuration)
  }

  mutating func step(_ events: ClientCore.Event...) {
    effects = []
    core.step(
      events, at: ClockReading(instant: now, wall: WallTime(milliseconds: 0)), into: &effects)
  }

  /// Advances the time and delivers a tick.
  mutating func advance(_ duration: Duration) {
    now = now + duration
    step(.tick)
  }

  /// The calls and streams that the last step opened, with their endpoints.
  var opened: [(stream: ClientCore.StreamID, endpoint: Int)] {
    effects.compactMap { effect in
      switch effect {
      case .call(let stream, let endpoint, _, _, _): (stream, endpoint)
      case .open(let stream, let endpoint, _, _): (stream, endpoint)
      case .send, .cancel, .report, .wake: nil
      }
    }
  }

  var endpoints: [Int] { opened.map(\.endpoint) }

  /// The timeout of the call that the last step sent.
  var timeout: Duration? {
    for case .call(_, _, _, _, let timeout) in effects { return timeout }
    return nil
  }

  var reports: [ClientCore.CallerNotification] {
    effects.compactMap { effect in
      if case .report(let report) = effect { report } else { nil }
    }
  }

  var sent: [Bytes] {
    effects.compactMap { effect in
      switch effect {
      case .call(_, _, _, let message, _), .open(_, _, _, let message), .send(_, let message):
        message
      case .cancel, .report, .wake: nil
      }
    }
  }

  var cancelled: [ClientCore.StreamID] {
    effects.compactMap { effect in
      if case .cancel(let stream) = effect { stream } else { nil }
    }
  }

  var wake: Instant? {
    effects.compactMap { effect in
      if case .wake(let due) = effect { due } else { nil }
    }.last
  }
}

let reset = CallFailure.lost(ConnectionFailure(endpoint: "a:1", reason: "reset"))
let refused = CallFailure.notSent(ConnectionFailure(endpoint: "a:1", reason: "refused"))

func header(_ revision: Int64) -> ResponseHeader { ResponseHeader(revision: revision) }

func put(_ key: Bytes, at revision: Int64) -> Event {
  Event(kv: KeyValue(key: key, modRevision: revision))
}
