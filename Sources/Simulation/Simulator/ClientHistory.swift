public import Base
public import EtcdAPI

/// A request of a simulated client.
public enum SimulatedRequest: Hashable, Sendable {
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
public enum SimulatedResponse: Hashable, Sendable {
  case range(RangeResponse)
  case put(PutResponse)
  case deleteRange(DeleteRangeResponse)
  case transaction(TxnResponse)
  case compact(CompactionResponse)
  case leaseGrant(LeaseGrantResponse)
  case leaseRevoke(LeaseRevokeResponse)
  case leaseTimeToLive(LeaseTimeToLiveResponse)

  public var revision: Int64 {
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
public struct ClientOperation: Hashable, Sendable {
  public enum Outcome: Hashable, Sendable {
    /// The call may take effect at any time after it started, or never.
    case unknown
    case answered(SimulatedResponse, at: Instant)
    /// The call was rejected before it could take effect.
    case refused(EtcdStatus, at: Instant)
  }

  public let client: Int
  public let request: SimulatedRequest
  public let startedAt: Instant
  public var outcome: Outcome

  public init(
    client: Int, request: SimulatedRequest, startedAt: Instant, outcome: Outcome = .unknown
  ) {
    self.client = client
    self.request = request
    self.startedAt = startedAt
    self.outcome = outcome
  }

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
public struct WatchRecord: Equatable, Sendable {
  public struct Delivery: Equatable, Sendable {
    public let at: Instant
    /// The events of one response, with its fragments combined.
    public let events: [Event]
    /// The revision of a progress notification, which has no events.
    public let progress: Int64?

    public init(at: Instant, events: [Event], progress: Int64? = nil) {
      self.at = at
      self.events = events
      self.progress = progress
    }
  }

  /// A gap-free sequence of deliveries from one start revision.
  public struct ContiguousDeliveries: Equatable, Sendable {
    public let start: Int64
    public var deliveries: [Delivery] = []

    public init(start: Int64) {
      self.start = start
    }
  }

  public let request: WatchCreateRequest
  /// The sequences of deliveries, in order. A new one starts only after the store reports that the
  /// next revision was compacted.
  public var runs: [ContiguousDeliveries]

  public init(request: WatchCreateRequest, start: Int64) {
    self.request = request
    runs = [ContiguousDeliveries(start: start)]
  }
}

/// Everything that clients observed in one simulation run.
public struct ClientHistory: Sendable {
  public var operations: [ClientOperation] = []
  public var watches: [WatchRecord] = []

  public init() {}
}
