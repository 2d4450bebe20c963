internal import Base
public import EtcdAPI
internal import Protobuf

// Converts between the typed `StoreEffect`s and `StoreEvent`s that components use, and the client's
// events and reports, which carry encoded messages.

extension ClientCore.Event {
  public init(_ effect: StoreEffect) {
    switch effect {
    case .call(let id, let call): self = .call(id, UnaryRequest(call))
    case .watch(let id, let request): self = .watch(id, request)
    case .cancelWatch(let id): self = .cancelWatch(id)
    case .requestProgress(let id): self = .requestProgress(id)
    }
  }
}

extension UnaryRequest {
  init(_ call: StoreCall) {
    switch call {
    case .range(let request): self = .range(request)
    case .txn(let request): self = .txn(request)
    case .leaseGrant(let seconds): self = .leaseGrant(LeaseGrantRequest(ttl: seconds, id: 0))
    case .leaseKeepAlive(let id): self = .leaseKeepAlive(LeaseKeepAliveRequest(id: id))
    case .leaseRevoke(let id): self = .leaseRevoke(LeaseRevokeRequest(id: id), isRepeatable: true)
    }
  }
}

extension StoreEvent {
  public init(_ report: ClientCore.CallerNotification) {
    switch report {
    case .responded(let id, let method, let result):
      self = .completed(id, StoreResult(to: method, result))
    case .delivered(let id, .success(let batch)):
      // Use the last event's revision, because the header's may be ahead while a watch catches up.
      let revision = batch.events.last?.kv?.modRevision ?? batch.header.revision
      self = .delivered(id, .events(revision: revision, batch.events))
    case .delivered(let id, .failure(let error)):
      self = .delivered(id, StoreWatchDelivery(end: error))
    }
  }
}

extension StoreWatchDelivery {
  init(end error: StoreError) {
    switch error {
    case .compacted(let oldest): self = .compacted(oldest: oldest)
    case .status(let status): self = .ended(status)
    case .watchCanceled(let reason): self = .ended(EtcdStatus(code: 1, text: reason))
    case .timedOut, .outcomeUnknown, .leaseExpired, .malformedResponse, .endpoint, .credentials,
      .cancelled:
      self = .ended(EtcdStatus(code: 2, text: error.description))
    }
  }
}

extension StoreResult {
  init(to method: MethodPath, _ result: Result<Bytes, StoreError>) {
    switch result {
    // A response that cannot be decoded does not show whether the request was applied.
    case .success(let bytes): self = (try? StoreResult(to: method, bytes)) ?? .unknown
    case .failure(let error): self.init(failure: error)
    }
  }

  private init(to method: MethodPath, _ bytes: Bytes) throws(ProtobufError) {
    switch method {
    case .range: self = .range(try RangeResponse(decoding: bytes))
    case .txn: self = .txn(try TxnResponse(decoding: bytes))
    case .leaseGrant: self = .leaseGrant(try LeaseGrantResponse(decoding: bytes))
    case .leaseKeepAlive:
      self = .leaseKeepAlive(ttlSeconds: try LeaseKeepAliveResponse(decoding: bytes).ttl)
    case .leaseRevoke:
      _ = try LeaseRevokeResponse(decoding: bytes)
      self = .leaseRevoke
    default: preconditionFailure("components do not call \(method)")
    }
  }

  init(failure error: StoreError) {
    switch error {
    case .status(let status): self = status.isDefinite ? .rejected(status) : .unknown
    case .credentials, .endpoint:
      // No connection was established, so the request was not applied.
      self = .rejected(EtcdStatus(code: 16, text: error.description))
    case .timedOut, .outcomeUnknown, .compacted, .watchCanceled, .leaseExpired, .malformedResponse,
      .cancelled:
      self = .unknown
    }
  }
}

extension EtcdStatus {
  /// Whether this status guarantees that the request was not applied. A member that is shutting
  /// down, lost its leader or timed out may already have forwarded the request.
  public var isDefinite: Bool {
    switch code {
    // InvalidArgument, NotFound, AlreadyExists, PermissionDenied, ResourceExhausted,
    // FailedPrecondition, OutOfRange, Unimplemented, Unauthenticated
    case 3, 5, 6, 7, 8, 9, 11, 12, 16: true
    default: false
    }
  }
}
