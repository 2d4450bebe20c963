public import Base
public import EtcdAPI
public import EventLoop
import Linux
import Protobuf
import StoreClientCore
import Synchronization

/// An async client of the store that uses the etcd v3 gRPC API and fails over between endpoints.
///
/// Any number of tasks may use one client. Their calls share one connection to one member, and move
/// to the next member together when it fails. `ClientCore` implements this logic.
public final class StoreClient: Sendable {
  public let endpoints: [StoreEndpoint]
  public let options: StoreClientOptions
  private let loop: EventLoop
  private let connections: LoopBound<ConnectionTable>
  private let dispatcher: LoopBound<ClientTaskDispatcher>
  private let configuration: ClientCore.Configuration
  private let lastID = Atomic<UInt64>(0)

  /// Creates a client that connects at the first request. `loop` must be running on a thread that
  /// is not blocked.
  ///
  /// Throws `endpoint` if an endpoint is invalid or the list is empty.
  public convenience init(
    endpoints: [String], credentials: StoreCredentials = StoreCredentials(),
    options: StoreClientOptions = StoreClientOptions(), loop: EventLoop
  ) throws(StoreError) {
    let parsed: [StoreEndpoint]
    do { parsed = try StoreEndpoint.parseList(endpoints) } catch { throw .endpoint(error) }
    self.init(
      endpoints: parsed, credentials: credentials, options: options,
      connector: TransportConnector(credentials: credentials, options: options, loop: loop),
      initialEndpoint: Self.initialEndpointIndex(of: parsed), loop: loop)
  }

  /// Creates a client of the single member that `connector` reaches.
  package convenience init(connector: some MemberConnector & Sendable, loop: EventLoop)
    throws(StoreError)
  {
    do {
      self.init(
        endpoints: try StoreEndpoint.parseList(["localhost:2379"]), credentials: StoreCredentials(),
        options: StoreClientOptions(), connector: connector, initialEndpoint: 0, loop: loop)
    } catch {
      throw .endpoint(error)
    }
  }

  /// Picks a random endpoint to spread clients over the members. Local endpoints are preferred,
  /// because only a remote host can fail silently.
  private static func initialEndpointIndex(of endpoints: [StoreEndpoint]) -> Int {
    let local = endpoints.indices.filter { SocketHost(endpoints[$0].host)?.isLoopback == true }
    return local.randomElement() ?? Int.random(in: endpoints.indices)
  }

  init(
    endpoints: [StoreEndpoint], credentials: StoreCredentials, options: StoreClientOptions,
    connector: some MemberConnector & Sendable, initialEndpoint: Int, loop: EventLoop
  ) {
    self.endpoints = endpoints
    self.options = options
    self.loop = loop
    let connections = LoopBound(on: loop) {
      let table = ConnectionTable(endpoints, connector)
      if options.followsMembers { table.followMembers(on: loop) }
      return table
    }
    self.connections = connections
    var configuration = ClientCore.Configuration(
      endpointCount: endpoints.count, initialEndpoint: initialEndpoint,
      requestTimeout: options.requestTimeout)
    configuration.login = credentials.user.map {
      AuthenticateRequest(name: $0, password: credentials.password ?? "")
    }
    configuration.token = credentials.user == nil ? credentials.token : nil
    self.configuration = configuration
    dispatcher = LoopBound(on: loop) { [configuration] in
      ClientTaskDispatcher(configuration, connections: connections.value, loop: loop)
    }
  }

  /// Ends all calls and watches in progress. Later ones fail.
  public func close() async {
    await withCheckedContinuation { continuation in
      loop.submit { [dispatcher] in
        dispatcher.value.close()
        continuation.resume()
      }
    }
  }

  /// Creates a `ClientCoreRunner` that shares this client's connections, for a component that runs
  /// on the event loop.
  func makeRunner(onReport: @escaping (ClientCore.CallerNotification) -> Void) -> ClientCoreRunner {
    ClientCoreRunner(configuration, connections: connections.value, loop: loop, onReport: onReport)
  }

  private func nextID() -> UInt64 { lastID.add(1, ordering: .relaxed).newValue }

  private func send(_ request: UnaryRequest) async throws(StoreError) -> Bytes {
    if let bytesMax = options.requestBytesMax, request.body.count > bytesMax {
      let text = "trying to send message larger than max (\(request.body.count) vs. \(bytesMax))"
      throw .status(EtcdStatus(code: 8, text: text))
    }
    let id = StoreCallID(nextID())
    let inbox = ResultQueue<Bytes>(on: loop) { [dispatcher] in
      dispatcher.value.makeResultProducer(of: id, request)
    }
    return try await inbox.next()
  }

  private func call<Response: ProtobufMessage>(
    _ request: UnaryRequest
  ) async throws(StoreError) -> Response {
    let response = try await send(request)
    do { return try Response(decoding: response) } catch { throw .malformedResponse(error) }
  }

  private func call<Response: ProtobufMessage>(
    _ method: MethodPath, _ message: some ProtobufMessage
  ) async throws(StoreError) -> Response {
    try await call(UnaryRequest(method, message))
  }

  // MARK: - Keys

  public func range(_ request: RangeRequest) async throws(StoreError) -> RangeResponse {
    try await call(.range(request))
  }

  /// Reads a range with RangeStream, so that no single message has to hold all of it.
  public func rangeStream(_ request: RangeRequest) async throws(StoreError) -> RangeResponse {
    var reader = ProtobufReader(try await send(UnaryRequest(.rangeStream, request)))
    var merged = RangeResponse()
    // Merge the messages here, because decoding them as one RangeStreamResponse would copy all
    // earlier keys for each message.
    do throws(ProtobufError) {
      while let field = try reader.nextField() {
        guard field.number == 1 else {
          try reader.skip(field)
          continue
        }
        let part: RangeResponse = try reader.readMessage(field)
        merged.kvs += part.kvs
        merged.header = part.header ?? merged.header
        merged.more = merged.more || part.more
        if part.count != 0 { merged.count = part.count }
      }
    } catch {
      throw .malformedResponse(error)
    }
    return merged
  }

  /// Throws `outcomeUnknown` or `timedOut` if the write may or may not have been applied.
  public func put(_ request: PutRequest) async throws(StoreError) -> PutResponse {
    try await call(.put(request))
  }

  /// Throws `outcomeUnknown` or `timedOut` if the deletion may or may not have been applied.
  public func deleteRange(
    _ request: DeleteRangeRequest
  ) async throws(StoreError) -> DeleteRangeResponse {
    try await call(.deleteRange(request))
  }

  /// Throws `outcomeUnknown` or `timedOut` if the transaction may or may not have been applied. A
  /// read-only transaction is retried like a range.
  public func txn(_ request: TxnRequest) async throws(StoreError) -> TxnResponse {
    try await call(.txn(request))
  }

  public func compact(_ request: CompactionRequest) async throws(StoreError) -> CompactionResponse {
    try await call(.compact(request))
  }

  /// Returns the key's latest value with a linearizable read, or nil if the key does not exist.
  public func get(_ key: Bytes) async throws(StoreError) -> KeyValue? {
    try await range(RangeRequest(key: key)).kvs.first
  }

  // MARK: - Leases

  /// `ttl` is in seconds and is raised to the store's minimum. With ID 0, the store chooses the ID.
  public func leaseGrant(ttl: Int64, id: Int64 = 0) async throws(StoreError) -> LeaseGrantResponse {
    try await call(.leaseGrant(LeaseGrantRequest(ttl: ttl, id: id)))
  }

  public func leaseRevoke(id: Int64) async throws(StoreError) -> LeaseRevokeResponse {
    try await call(.leaseRevoke(LeaseRevokeRequest(id: id)))
  }

  /// Returns a lease's remaining TTL, which is -1 if the lease does not exist.
  public func leaseTimeToLive(
    id: Int64, keys: Bool = false
  ) async throws(StoreError) -> LeaseTimeToLiveResponse {
    try await call(.leaseTimeToLive, LeaseTimeToLiveRequest(id: id, keys: keys))
  }

  public func leases() async throws(StoreError) -> LeaseLeasesResponse {
    try await call(.leaseLeases, LeaseLeasesRequest())
  }

  /// Throws `leaseExpired` if the lease does not exist.
  public func keepAliveOnce(id: Int64) async throws(StoreError) -> LeaseKeepAliveResponse {
    let response: LeaseKeepAliveResponse = try await call(
      .leaseKeepAlive(LeaseKeepAliveRequest(id: id)))
    guard response.ttl > 0 else { throw .leaseExpired }
    return response
  }

  /// Renews the lease immediately and then every third of its TTL, across reconnections, until
  /// iteration stops. Each element is one renewal. The sequence may throw `leaseExpired`.
  public func keepAlive(id: Int64) -> LeaseKeepAlive {
    let call = StoreCallID(nextID())
    let inbox = ResultQueue<LeaseKeepAliveResponse>(on: loop) { [dispatcher] in
      dispatcher.value.makeResultProducer(of: call, renewing: id)
    }
    return LeaseKeepAlive(subscription: Subscription(inbox))
  }

  // MARK: - Watches

  /// Returns the events from `request.startRevision` on (0 means now), without gaps or duplicates
  /// across reconnections. The watch starts when the first element is requested.
  public func watch(_ request: WatchCreateRequest) -> StoreWatch {
    let id = StoreWatchID(nextID())
    let inbox = ResultQueue<WatchBatch>(on: loop) { [dispatcher] in
      dispatcher.value.makeResultProducer(of: id, request)
    }
    return StoreWatch(subscription: Subscription(inbox)) { [loop, dispatcher] in
      loop.submit { dispatcher.value.requestProgress(id) }
    }
  }

  // MARK: - Users and roles

  public func sendAuthRequest<Request: AuthRequest>(
    _ request: Request
  ) async throws(StoreError) -> Request.Response {
    try await call(Request.method, request)
  }

  /// Returns an auth token for a stream that `ClientCore` does not manage, or nil if none is
  /// needed.
  private func fetchAuthToken() async throws(StoreError) -> String? {
    guard let login = configuration.login else { return configuration.token }
    do throws(StoreError) {
      let response: AuthenticateResponse = try await call(.authenticate(login))
      return response.token
    } catch .status(.authNotEnabled) {
      return nil
    }
  }

  // MARK: - Cluster and maintenance

  public func downgrade(_ request: DowngradeRequest) async throws(StoreError) -> DowngradeResponse {
    try await call(.downgrade(request))
  }

  public func memberList(linearizable: Bool = true) async throws(StoreError) -> MemberListResponse {
    try await call(.memberList, MemberListRequest(linearizable: linearizable))
  }

  public func memberAdd(
    peerURLs: [String], isLearner: Bool
  ) async throws(StoreError) -> MemberAddResponse {
    try await call(.memberAdd, MemberAddRequest(peerURLs: peerURLs, isLearner: isLearner))
  }

  /// Returns once the cluster no longer depends on the member, which may then be shut down.
  public func memberRemove(id: UInt64) async throws(StoreError) -> MemberRemoveResponse {
    try await call(.memberRemove, MemberRemoveRequest(id: id))
  }

  public func memberUpdate(
    id: UInt64, peerURLs: [String]
  ) async throws(StoreError) -> MemberUpdateResponse {
    try await call(.memberUpdate, MemberUpdateRequest(id: id, peerURLs: peerURLs))
  }

  public func memberPromote(id: UInt64) async throws(StoreError) -> MemberPromoteResponse {
    try await call(.memberPromote, MemberPromoteRequest(id: id))
  }

  /// Only the leader accepts this call, so use a client with only the leader's endpoint.
  public func moveLeader(to id: UInt64) async throws(StoreError) -> MoveLeaderResponse {
    try await call(.moveLeader, MoveLeaderRequest(targetID: id))
  }

  /// Returns a backup of the member at the first endpoint. It starts when the first chunk is
  /// requested.
  public func backup() -> StoreBackup {
    StoreBackup { [self] () async throws(StoreError) in
      let token = try await fetchAuthToken()
      let inbox = ResultQueue<Bytes?>(on: loop) { [connections] in
        BackupStream(connections: connections.value, token: token).producer
      }
      return Subscription(inbox)
    }
  }

  /// Returns the status of the connected member, so use a client with one endpoint.
  public func status() async throws(StoreError) -> StatusResponse {
    try await call(.status, StatusRequest())
  }

  public func alarm(_ request: AlarmRequest) async throws(StoreError) -> AlarmResponse {
    try await call(.alarm(request))
  }

  /// Returns the connected member's key space hash at a revision (0 means the latest).
  public func hashKV(revision: Int64 = 0) async throws(StoreError) -> HashKVResponse {
    try await call(.hashKV, HashKVRequest(revision: revision))
  }

  /// Makes the connected member release all unused space.
  public func defragment() async throws(StoreError) -> DefragmentResponse {
    try await call(.defragment, DefragmentRequest())
  }

  /// Applies changes imported from another store. An empty request only queries the progress.
  public func applyImport(_ request: ImportRequest) async throws(StoreError) -> ImportResponse {
    try await call(.importApply, request)
  }

  /// Returns the current certificate roles, as the JSON document that was applied.
  public func certificateRoles() async throws(StoreError) -> CertificateRolesGetResponse {
    try await call(.certificateRolesGet, CertificateRolesGetRequest())
  }

  public func applyCertificateRoles(
    document: Bytes
  ) async throws(StoreError) -> CertificateRolesApplyResponse {
    try await call(.certificateRolesApply, CertificateRolesApplyRequest(document: document))
  }
}
