import Base
import EtcdAPI

/// A model key space that serves the calls and watches of one agent. It has no faults and its
/// leases never expire; the control plane simulation covers those.
struct NodeModelStore {
  private var model = ModelStore()
  private var history: [Event] = []
  private var watches: [(id: StoreWatchID, request: WatchCreateRequest)] = []
  /// The responses and watch events not yet delivered to the agent, in order.
  var pendingEvents: [StoreEvent] = []

  var watchCount: Int { watches.count }

  subscript(key: Bytes) -> Bytes? {
    get { model.keys[key]?.value }
    set {
      let put = newValue.map { SimulatedRequest.put(PutRequest(key: key, value: $0)) }
      _ = apply(put ?? .deleteRange(DeleteRangeRequest(key: key)))
    }
  }

  /// Drops the watches and pending events after the agent's process has exited.
  mutating func disconnect() { (watches, pendingEvents) = ([], []) }

  mutating func perform(_ effect: StoreEffect) {
    switch effect {
    case .call(let id, let call):
      let response = execute(call)
      pendingEvents.append(.completed(id, response))
    case .watch(let id, let request):
      watches.append((id, request))
      queueMatchingEvents(
        history.filter { $0.kv?.modRevision ?? 0 >= request.startRevision }, id, request)
    case .cancelWatch(let id): watches.removeAll { $0.id == id }
    case .requestProgress(let id):
      pendingEvents.append(.delivered(id, .events(revision: model.revision, [])))
    }
  }

  private mutating func execute(_ call: StoreCall) -> StoreResult {
    switch call {
    case .range(let request):
      guard case .range(var response)? = apply(.range(request)) else { return .unknown }
      response.header = ResponseHeader(revision: model.revision)
      return .range(response)
    case .txn(let request):
      guard case .transaction(var response)? = apply(.transaction(request)) else { return .unknown }
      response.header = ResponseHeader(revision: model.revision)
      return .txn(response)
    case .leaseGrant(let seconds): return .leaseGrant(LeaseGrantResponse(id: 1, ttl: seconds))
    case .leaseKeepAlive: return .leaseKeepAlive(ttlSeconds: 1)
    case .leaseRevoke: return .leaseRevoke
    }
  }

  private mutating func apply(_ request: SimulatedRequest) -> SimulatedResponse? {
    let (response, events) = model.apply(request)
    history += events
    for (id, request) in watches { queueMatchingEvents(events, id, request) }
    return response
  }

  private mutating func queueMatchingEvents(
    _ events: [Event], _ id: StoreWatchID, _ watch: WatchCreateRequest
  ) {
    let own = events.filter {
      ModelStore.isKey($0.kv?.key ?? Bytes(), within: watch.key, watch.rangeEnd)
    }
    if !own.isEmpty { pendingEvents.append(.delivered(id, .events(revision: model.revision, own))) }
  }
}
