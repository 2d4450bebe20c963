import Base
import EtcdAPI

/// A request of a simulated client.
enum SimulatedRequest: Hashable, Sendable {
  case range(RangeRequest)
  case put(PutRequest)
  case deleteRange(DeleteRangeRequest)
  case transaction(TxnRequest)
  case compact(CompactionRequest)
  case leaseGrant(LeaseGrantRequest)
  case leaseRevoke(LeaseRevokeRequest)
  case leaseTimeToLive(LeaseTimeToLiveRequest)
}

/// The response to a simulated client's request.
enum SimulatedResponse: Hashable, Sendable {
  case range(RangeResponse)
  case put(PutResponse)
  case deleteRange(DeleteRangeResponse)
  case transaction(TxnResponse)
  case compact(CompactionResponse)
  case leaseGrant(LeaseGrantResponse)
  case leaseRevoke(LeaseRevokeResponse)
  case leaseTimeToLive(LeaseTimeToLiveResponse)

  var revision: Int64 {
    switch self {
    case .range(let response): response.header?.revision ?? 0
    case .put(let response): response.header?.revision ?? 0
    case .deleteRange(let response): response.header?.revision ?? 0
    case .transaction(let response): response.header?.revision ?? 0
    case .compact(let response): response.header?.revision ?? 0
    case .leaseGrant(let response): response.header?.revision ?? 0
    case .leaseRevoke(let response): response.header?.revision ?? 0
    case .leaseTimeToLive(let response): response.header?.revision ?? 0
    }
  }

  /// The response without headers, for comparison with the model.
  var withoutHeaders: SimulatedResponse {
    switch self {
    case .range(var response):
      response.header = nil
      return .range(response)
    case .put(var response):
      response.header = nil
      return .put(response)
    case .deleteRange(var response):
      response.header = nil
      return .deleteRange(response)
    case .transaction(var response):
      response.header = nil
      response.responses = response.responses.map(\.withoutHeaders)
      return .transaction(response)
    case .compact, .leaseGrant, .leaseRevoke, .leaseTimeToLive:
      return self
    }
  }
}

extension ResponseOp {
  fileprivate var withoutHeaders: ResponseOp {
    switch response {
    case .range(var inner):
      inner.header = nil
      return ResponseOp(response: .range(inner))
    case .put(var inner):
      inner.header = nil
      return ResponseOp(response: .put(inner))
    case .deleteRange(var inner):
      inner.header = nil
      return ResponseOp(response: .deleteRange(inner))
    case .txn, nil:
      return self
    }
  }
}

/// One call of one client, as that client saw it.
struct ClientOperation: Hashable, Sendable {
  enum Outcome: Hashable, Sendable {
    /// The call may take effect at any time after it started, or never.
    case unknown
    case answered(SimulatedResponse, at: Instant)
    /// The call was rejected before it could take effect.
    case refused(EtcdStatus, at: Instant)
  }

  let client: Int
  let request: SimulatedRequest
  let startedAt: Instant
  var outcome = Outcome.unknown

  /// Whether the response must reflect all operations that completed before this one started.
  var isLinearizable: Bool {
    switch request {
    case .range(let request): !request.serializable
    case .put, .deleteRange, .transaction, .compact, .leaseGrant, .leaseRevoke: true
    case .leaseTimeToLive: false
    }
  }
}

/// The responses that one watcher received, across all its connections.
struct WatchRecord: Equatable, Sendable {
  struct WatchDelivery: Equatable, Sendable {
    let at: Instant
    /// The events of one response, with its fragments combined.
    let events: [Event]
    /// The revision of a progress notification, which has no events.
    var progress: Int64?
  }

  /// A gap-free sequence of deliveries from one start revision.
  struct ContiguousDeliveries: Equatable, Sendable {
    let start: Int64
    var deliveries: [WatchDelivery] = []

  }

  let request: WatchCreateRequest
  /// The sequences of deliveries, in order. A new one starts only after the store reports that the
  /// next revision was compacted.
  var runs: [ContiguousDeliveries]

  init(request: WatchCreateRequest, start: Int64) {
    self.request = request
    runs = [ContiguousDeliveries(start: start)]
  }
}

/// Everything that clients observed in one simulation run.
struct ClientHistory: Sendable {
  var operations: [ClientOperation] = []
  var watches: [WatchRecord] = []

  var deliveries: [WatchRecord.WatchDelivery] { watches.flatMap(\.runs).flatMap(\.deliveries) }
}
