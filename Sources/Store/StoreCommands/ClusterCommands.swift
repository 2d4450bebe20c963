import Base
import EtcdAPI
import StoreClient

extension StoreCommand {
  static let alarmCommands: [StoreCommand] = [alarmList, alarmDisarm]
  static let endpointCommands: [StoreCommand] = [endpointStatus, endpointHealth, endpointHashKV]

  private static let alarmList = StoreCommand(
    "alarm", "list", summary: "List all alarms."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(0, "alarm list command accepts no arguments")
    let response = try await session.withClient { (client) async throws(StoreError) in
      try await client.alarm(AlarmRequest(action: .get))
    }
    try session.show(response, using: session.printer.render)
  }

  private static let alarmDisarm = StoreCommand(
    "alarm", "disarm", summary: "Disarm (clear) all alarms, such as NOSPACE."
  ) { (values, session) async throws(CommandFailure) in
    try values.requireOperands(0, "alarm disarm command accepts no arguments")
    // Member 0 and alarm NONE are not wildcards, so each active alarm needs its own request.
    let response = try await session.withClient { (client) async throws(StoreError) in
      var all = AlarmResponse()
      for alarm in try await client.alarm(AlarmRequest(action: .get)).alarms {
        let disarmed = try await client.alarm(
          AlarmRequest(action: .deactivate, memberID: alarm.memberID, alarm: alarm.alarm))
        all.alarms += disarmed.alarms
      }
      return all
    }
    try session.show(response, using: session.printer.render)
  }

  private static let endpointStatus = StoreCommand(
    "endpoint", "status", summary: "Print each endpoint's status.", flags: declareClusterFlag
  ) { (values, session) async throws(CommandFailure) in
    let (responses, failures) = try await session.callEachEndpoint(session.endpoints(values)) {
      (client) async throws(StoreError) in try await client.status()
    }
    for (endpoint, error) in failures {
      session.printError("Failed to get the status of endpoint \(endpoint) (\(error))")
    }
    try session.show(responses, using: session.printer.render)
    // etcdctl exits with status 1 and no further message.
    if !failures.isEmpty { throw CommandFailure(.error, "") }
  }

  private static let endpointHashKV = StoreCommand(
    "endpoint", "hashkv", summary: "Print a hash of each endpoint's key-value history.",
    flags: {
      declareClusterFlag(&$0)
      $0.declare(
        "rev", .integer, default: "0",
        help: "highest revision to include in the hash; 0 means the latest revision")
    }
  ) { (values, session) async throws(CommandFailure) in
    let revision = values.integer("rev")
    let (responses, failures) = try await session.callEachEndpoint(session.endpoints(values)) {
      (client) async throws(StoreError) in try await client.hashKV(revision: revision)
    }
    for (endpoint, error) in failures {
      session.printError("Failed to get the hash of endpoint \(endpoint) (\(error))")
    }
    try session.show(responses, using: session.printer.render)
    let hashes = responses.map(\.response)
    if let revision = HashKVResponse.revisionsWithDifferentHashes(hashes, requested: revision).first
    {
      throw CommandFailure(
        .error, "the store members have different data hashes at revision \(revision)",
        hint: "The data of a member may be corrupt. See 'keelson help corruption'.")
    }
    if let (_, error) = failures.last { throw CommandFailure(error) }
  }

  static let defragment = StoreCommand(
    "defrag", summary: "Release the disk space that compaction has freed.",
    flags: declareClusterFlag
  ) { (values, session) async throws(CommandFailure) in
    let (responses, failures) = try await session.callEachEndpoint(session.endpoints(values)) {
      (client) async throws(StoreError) in try await client.defragment()
    }
    for response in responses {
      session.console.write(Bytes("Finished defragmenting etcd member[\(response.endpoint)]\n"))
    }
    for (endpoint, error) in failures {
      session.printError("Failed to defragment etcd member[\(endpoint)] (\(error))")
    }
    if !failures.isEmpty { throw CommandFailure(.error, "") }
  }

  private static let endpointHealth = StoreCommand(
    "endpoint", "health",
    summary: "Check that each endpoint can reach a quorum and has no active alarm.",
    flags: declareClusterFlag
  ) { (values, session) async throws(CommandFailure) in
    let endpoints = try await session.endpoints(values)
    let health = await session.mapConcurrently(endpoints) { await session.checkHealth(of: $0) }
    var (out, errors) = (ByteBuffer(), ByteBuffer())
    try session.printer.render(health, into: &out, errors: &errors)
    session.console.write(out.take())
    session.console.writeError(errors.take())
    if health.contains(where: { $0.error != nil }) {
      throw CommandFailure(.error, "unhealthy cluster")
    }
  }

  @Sendable static func declareClusterFlag(_ flags: inout FlagSet) {
    flags.declare("cluster", .boolean, help: "use all endpoints from the cluster's member list")
  }
}

extension HashKVResponse {
  /// Returns the revisions at which members of one cluster with the same compaction report
  /// different hashes. `requested` is `--rev`, which etcd before 3.6 omits from its response.
  static func revisionsWithDifferentHashes(
    _ responses: [HashKVResponse], requested: Int64
  ) -> [Int64] {
    var hashes: [[Int64]: Set<UInt32>] = [:]
    for response in responses {
      let header = response.header ?? ResponseHeader()
      let revision = [response.hashRevision, requested].first { $0 > 0 } ?? header.revision
      let scope = [revision, response.compactRevision, Int64(bitPattern: header.clusterID)]
      hashes[scope, default: []].insert(response.hash)
    }
    return hashes.filter { $0.value.count > 1 }.map { $0.key[0] }.sorted()
  }
}

extension CommandSession {
  fileprivate func printError(_ line: String) {
    console.writeError(Bytes(line + "\n"))
  }

  /// Returns the configured endpoints, or with `--cluster` those that the members advertise.
  fileprivate func endpoints(_ values: FlagValues) async throws(CommandFailure) -> [String] {
    guard values.boolean("cluster") else { return configuration.endpoints }
    let response = try await withClient { (client) async throws(StoreError) in
      do throws(StoreError) {
        return try await client.memberList()
      } catch .timedOut {
        // The cluster may have no quorum, but the user still needs to query the endpoints. A
        // serializable read may return a stale list, so it is only the fallback.
        return try await client.memberList(linearizable: false)
      }
    }
    return response.members.flatMap(\.clientURLs)
  }

  /// Runs `body` for all endpoints concurrently, and returns the results in endpoint order.
  fileprivate func mapConcurrently<Value: Sendable>(
    _ endpoints: [String], _ body: @escaping @Sendable (String) async -> Value
  ) async -> [Value] {
    await withTaskGroup(of: (Int, Value).self) { group in
      for (index, endpoint) in endpoints.enumerated() {
        group.addTask { (index, await body(endpoint)) }
      }
      var values: [(place: Int, value: Value)] = []
      for await (index, value) in group { values.append((index, value)) }
      return values.sorted { $0.place < $1.place }.map(\.value)
    }
  }

  fileprivate func callEachEndpoint<Response: Hashable & Sendable>(
    _ endpoints: [String],
    _ body: @escaping @Sendable (StoreClient) async throws(StoreError) -> Response
  ) async -> (
    responses: [EndpointResponse<Response>], failures: [(endpoint: String, error: StoreError)]
  ) {
    let results = await mapConcurrently(endpoints) { await callEndpoint($0, body) }
    var responses: [EndpointResponse<Response>] = []
    var failures: [(endpoint: String, error: StoreError)] = []
    for (endpoint, result) in zip(endpoints, results) {
      switch result {
      case .success(let response):
        responses.append(EndpointResponse(endpoint: endpoint, response: response))
      case .failure(let error): failures.append((endpoint, error))
      }
    }
    return (responses, failures)
  }

  /// Returns the status of every endpoint that responds. Fails only if none does.
  func fetchEndpointStatuses() async throws(CommandFailure) -> [EndpointResponse<StatusResponse>] {
    let (responses, failures) = await callEachEndpoint(configuration.endpoints) {
      (client) async throws(StoreError) in try await client.status()
    }
    if responses.isEmpty { throw CommandFailure(failures.last?.error ?? .timedOut(cause: nil)) }
    return responses
  }

  func callEndpoint<Response: Sendable>(
    _ endpoint: String, _ body: @Sendable (StoreClient) async throws(StoreError) -> Response
  ) async -> Result<Response, StoreError> {
    do throws(StoreError) {
      return .success(try await body(console.connect(configuration.withOnly(endpoint: endpoint))))
    } catch {
      return .failure(error)
    }
  }

  /// Reads one key linearizably, and then the alarms, as etcdctl does since 3.5.
  fileprivate func checkHealth(of endpoint: String) async -> EndpointHealth {
    let started = ContinuousClock.now
    let result = await callEndpoint(endpoint) { (client) async throws(StoreError) in
      do throws(StoreError) {
        _ = try await client.get("health")
      } catch .status(.permissionDenied) {
        // A permission error also shows that the endpoint is serving requests.
      }
      return try await client.alarm(AlarmRequest(action: .get)).alarms
    }
    let latency = ContinuousClock.now - started
    let error: String? =
      switch result {
      case .success(let alarms) where !alarms.isEmpty:
        "Active Alarm(s): " + alarms.map { $0.alarm.name + " " }.joined()
      case .success, .failure(.status(.permissionDenied)): nil
      case .failure(let error): error.description
      }
    return EndpointHealth(endpoint: endpoint, latency: latency, error: error)
  }
}
