import Base
import EtcdAPI
import EventLoop
import KVStore
import Linux
import Raft
import StoreServerCore
import Synchronization
import Transport

/// A member's metrics, with etcd's names for those that apply to this store.
///
/// The `StoreMember`'s counters are copied before each rendering. The server's are updated
/// directly.
final class StoreMetrics: Sendable {
  let registry: MetricsRegistry
  private let stats: Guarded<MemberStats>
  /// The started calls, indexed by `RPCMethod.rawValue`.
  private let startedCalls: [Counter]
  private let clientRequests: [(version: Bytes, unary: Counter, stream: Counter)]
  private let succeededCalls: [Counter]
  private let receivedMessages: [Counter]
  /// The sent messages. A successful unary call counts as one.
  private let sentMessages: [Counter]
  private let alarms = LabelPairGauges(
    "etcd_debugging_server_alarms", help: "1 for each active alarm.",
    labels: ("server_id", "alarm_type"))
  private let knownPeers = LabelPairGauges(
    "etcd_network_known_peers", help: "1 for each member in this member's member list.",
    labels: ("Local", "Remote"))
  /// The failed calls by method and code. Counters are created on first use.
  private let failedCalls = Mutex<[UInt64: Counter]>([:])

  let healthSuccesses: Counter
  let healthFailures: Counter
  let peerCorruptions: Counter
  let slowApplies: Counter
  let lateHeartbeats: Counter
  let applySeconds: Histogram
  let rangeSeconds: Histogram
  let writeSeconds: Histogram
  let syncSeconds: Histogram
  let commitSeconds: Histogram
  let writtenBytes: Counter
  let receivedBytes: Counter
  let sentBytes: Counter
  let activePeers: Gauge
  /// The time of this process's last compaction in Unix seconds, or 0.
  let lastCompaction: Gauge

  /// The values of the label `client_api_version`. They are fixed, so no client can add series.
  private static let clientVersions = ["unknown", "3.4", "3.5", "3.6", "3.7"]

  init(member: NodeID, version: String, stats initial: MemberStats, log: AsyncLogWriter) {
    stats = Guarded(initial)
    let registry = MetricsRegistry()
    self.registry = registry
    startedCalls = Self.perMethodCounters(
      "grpc_server_started_total", "Total number of RPCs started on the server.", in: registry)
    clientRequests = Self.clientVersions.map { version in
      func clientRequestsCounter(_ type: String) -> Counter {
        registry.counter(
          "etcd_server_client_requests_total", help: "Client requests.",
          labels: ["client_api_version": version, "type": type])
      }
      return (Bytes(version), clientRequestsCounter("unary"), clientRequestsCounter("stream"))
    }
    receivedMessages = Self.perMethodCounters(
      "grpc_server_msg_received_total", "Request messages received.", in: registry)
    sentMessages = Self.perMethodCounters(
      "grpc_server_msg_sent_total", "Response messages sent.", in: registry)
    applySeconds = registry.histogram(
      "etcd_server_apply_duration_seconds", help: "Time to apply a request, averaged per batch.",
      labels: ["version": "v3"])
    rangeSeconds = registry.histogram(
      "etcd_server_range_duration_seconds", help: "Time to read a range, averaged per batch.")
    writeSeconds = registry.histogram(
      "etcd_disk_wal_write_duration_seconds",
      help: "Latency of write-ahead log writes, without the sync.")
    succeededCalls = RPCMethod.allCases.map { Self.handledCallsCounter($0, code: 0, in: registry) }
    healthSuccesses = registry.counter(
      "etcd_server_health_success", help: "The total number of successful health checks")
    healthFailures = registry.counter(
      "etcd_server_health_failures", help: "The total number of failed health checks")
    peerCorruptions = registry.counter(
      "keelson_peer_corruptions_total",
      help: "Reports of corrupt or inconsistent data on other members.")
    slowApplies = registry.counter(
      "etcd_server_slow_apply_total",
      help: "Requests that took longer than --warning-apply-duration to apply.")
    lateHeartbeats = registry.counter(
      "etcd_server_heartbeat_send_failures_total", help: "Heartbeats that the leader sent late.")
    syncSeconds = registry.histogram(
      "etcd_disk_wal_fsync_duration_seconds",
      help: "Latency of write-ahead log writes, from submission until synced to disk.")
    commitSeconds = registry.histogram(
      "etcd_disk_backend_commit_duration_seconds",
      help: "Latency of checkpoint writes, from submission until synced to disk.")
    writtenBytes = registry.counter(
      "etcd_disk_wal_write_bytes_total", help: "Total number of bytes written to disk.")
    receivedBytes = registry.counter(
      "etcd_network_client_grpc_received_bytes_total",
      help: "The total number of bytes received from grpc clients.")
    sentBytes = registry.counter(
      "etcd_network_client_grpc_sent_bytes_total",
      help: "The total number of bytes sent to grpc clients.")
    activePeers = registry.gauge(
      "etcd_network_active_peers", help: "The current number of active peer connections.",
      labels: ["Local": member.description])
    lastCompaction = registry.gauge(
      "etcd_debugging_mvcc_db_compaction_last",
      help: "The unix time of the last db compaction. Resets to 0 on start.")
    registerIdentity(member: member, version: version)
    registry.addComputedCounter(
      "keelson_log_lines_dropped_total",
      help: "Log lines dropped because the log output was too slow."
    ) { Double(log.droppedLines) }
    registry.addProcessMetrics()
    registerServerMetrics()
    registerStoreMetrics()
    registerOperationCounters()
  }

  private func registerIdentity(member: NodeID, version: String) {
    registry.gauge(
      "etcd_server_id", help: "Server or member ID in hexadecimal format. 1 for 'server_id' label.",
      labels: ["server_id": member.description]
    ).set(1)
    registry.gauge(
      "etcd_server_version", help: "Which version is running. 1 for 'server_version' label.",
      labels: ["server_version": version]
    ).set(1)
    let cluster = version.split(byte: ".").prefix(2).joined(separator: ".")
    registry.gauge(
      "etcd_cluster_version",
      help: "Which version is running. 1 for 'cluster_version' label with current cluster version",
      labels: ["cluster_version": cluster]
    ).set(1)
  }

  func render(_ current: MemberStats) -> String {
    stats.withLock { $0 = current }
    alarms.setActivePairs(
      current.alarms.map { (NodeID($0.memberID).description, $0.alarm.name) }, registry)
    return registry.render()
  }

  func recordMembers(_ members: [NodeID], local: NodeID) {
    knownPeers.setActivePairs(members.map { (local.description, $0.description) }, registry)
  }

  /// Records one check of `/livez` or `/readyz`.
  func recordHealthCheck(_ check: StoreHealthCheck, type: String, passed: Bool) {
    registry.gauge(
      "etcd_server_healthcheck", help: "The latest result of each health check; 1 is success.",
      labels: ["name": check.rawValue, "type": type]
    ).set(passed ? 1 : 0)
    registry.counter(
      "etcd_server_healthchecks_total", help: "The results of all health checks.",
      labels: ["name": check.rawValue, "status": passed ? "success" : "error", "type": type]
    ).increment()
  }

  func recordReceivedMessage(_ method: RPCMethod) {
    receivedMessages[Int(method.rawValue)].increment()
  }
  func recordSentMessage(_ method: RPCMethod) { sentMessages[Int(method.rawValue)].increment() }

  /// Updates the client port's byte counts, which include HTTP and TLS framing.
  func recordClientTraffic(_ httpMetrics: HTTPServerMetrics) {
    receivedBytes.increment(by: httpMetrics.bytesReceived - receivedBytes.value)
    sentBytes.increment(by: httpMetrics.bytesSent - sentBytes.value)
  }

  /// Counts a request, even if it is then rejected. etcd's Go client sends its `version`.
  func recordRequest(_ method: RPCMethod, version: Bytes?) {
    let index = version.flatMap { version in clientRequests.firstIndex { $0.version == version } }
    if method.isStream || method.isServerStream {
      clientRequests[index ?? 0].stream.increment()
    } else {
      clientRequests[index ?? 0].unary.increment()
    }
  }

  func recordCallStart(_ method: RPCMethod) {
    startedCalls[Int(method.rawValue)].increment()
  }

  /// Counts a finished call. `code` is its gRPC status code.
  func recordCallEnd(_ method: RPCMethod, code: UInt32) {
    if code == 0 {
      if !method.isStream, !method.isServerStream { recordSentMessage(method) }
      return succeededCalls[Int(method.rawValue)].increment()
    }
    failedCalls.withLock { calls in
      let key = UInt64(method.rawValue) << 32 | UInt64(code)
      let existing = calls[key]
      let counter = existing ?? StoreMetrics.handledCallsCounter(method, code: code, in: registry)
      if existing == nil { calls[key] = counter }
      counter.increment()
    }
  }

  private static let codeNames = [
    "OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound",
    "AlreadyExists", "PermissionDenied", "ResourceExhausted", "FailedPrecondition", "Aborted",
    "OutOfRange", "Unimplemented", "Internal", "Unavailable", "DataLoss", "Unauthenticated",
  ]

  private static func handledCallsCounter(
    _ method: RPCMethod, code: UInt32, in registry: MetricsRegistry
  ) -> Counter {
    let name = Int(code) < codeNames.count ? codeNames[Int(code)] : "Code(\(code))"
    let (service, call) = MethodTable.names(of: method)
    return registry.counter(
      "grpc_server_handled_total",
      help: "Total number of RPCs completed on the server, regardless of success or failure.",
      labels: [
        "grpc_code": name, "grpc_method": call, "grpc_service": service,
        "grpc_type": grpcTypeLabel(of: method),
      ])
  }

  /// Returns a counter for each method, indexed by `RPCMethod.rawValue`.
  private static func perMethodCounters(
    _ name: String, _ help: String, in registry: MetricsRegistry
  ) -> [Counter] {
    RPCMethod.allCases.map { method in
      let (service, call) = MethodTable.names(of: method)
      return registry.counter(
        name, help: help,
        labels: [
          "grpc_method": call, "grpc_service": service, "grpc_type": grpcTypeLabel(of: method),
        ])
    }
  }

  /// Returns the gRPC call type of a method, a label that etcd's dashboards filter by.
  private static func grpcTypeLabel(of method: RPCMethod) -> String {
    method.isStream ? "bidi_stream" : method.isServerStream ? "server_stream" : "unary"
  }

  private func registerGauge(
    _ name: String, _ help: String,
    _ value: @escaping @Sendable (MemberStats) -> some BinaryInteger & Sendable
  ) {
    registry.addComputedGauge(name, help: help) { [stats] in Double(value(stats.withLock { $0 })) }
  }

  private func registerCounter(
    _ name: String, _ help: String,
    _ value: @escaping @Sendable (MemberStats) -> some BinaryInteger & Sendable
  ) {
    registry.addComputedCounter(name, help: help) { [stats] in Double(value(stats.withLock { $0 }))
    }
  }

  private func registerServerMetrics() {
    registerGauge(
      "etcd_server_has_leader", "Whether or not a leader exists. 1 is existence, 0 is not."
    ) { $0.leader == nil ? 0 : 1 }
    registerGauge(
      "etcd_server_is_leader", "Whether or not this member is a leader. 1 if is, 0 otherwise."
    ) { $0.role == .leader ? 1 : 0 }
    registerGauge(
      "etcd_server_is_learner", "Whether or not this member is a learner. 1 if is, 0 otherwise."
    ) { $0.isLearner ? 1 : 0 }
    registerCounter(
      "etcd_server_leader_changes_seen_total", "The number of leader changes seen.",
      \.counters.leaderChanges)
    registerGauge(
      "etcd_server_proposals_committed_total", "The total number of consensus proposals committed.",
      \.counters.proposalsApplied)
    registerGauge(
      "etcd_server_proposals_applied_total", "The total number of consensus proposals applied.",
      \.counters.proposalsApplied)
    registerGauge(
      "etcd_server_proposals_pending", "The current number of pending proposals to commit.",
      \.proposalsPending)
    registerCounter(
      "etcd_server_proposals_failed_total", "The total number of failed proposals seen.",
      \.counters.proposalsFailed)
    registerCounter(
      "etcd_server_read_indexes_failed_total", "The total number of failed read indexes.",
      \.counters.readsFailed)
    registerCounter(
      "etcd_server_slow_read_indexes_total",
      "Raft ReadIndex requests (for linearizable reads) that were retried or timed out."
    ) { $0.counters.readsRetried + $0.counters.readsFailed }
    registerGauge(
      "etcd_server_snapshot_apply_in_progress_total",
      "1 while this member receives a Raft snapshot."
    ) { $0.isReceivingSnapshot ? 1 : 0 }
    registerGauge("keelson_store_stalled", "1 while a disk write or a commit is overdue.") {
      $0.stall == nil ? 0 : 1
    }
    registry.addComputedGauge("os_fd_used", help: "Open file descriptors.") {
      (try? Double(Files.list("/proc/self/fd").count)) ?? .nan
    }
    registry.addComputedGauge("os_fd_limit", help: "The limit of open file descriptors.") {
      (try? Double(Machine.openFilesLimit().soft)) ?? .nan
    }
    registerGauge(
      "etcd_server_quota_backend_bytes", "Current backend storage quota size in bytes.",
      \.quotaBytes)
  }

  private func registerStoreMetrics() {
    registerGauge(
      "etcd_mvcc_db_total_size_in_bytes", "Total size of the underlying database in bytes.",
      \.sizeBytes)
    registerGauge(
      "etcd_mvcc_db_total_size_in_use_in_bytes",
      "Total size of the underlying database logically in use in bytes.", \.sizeBytes)
    registerCounter(
      "etcd_mvcc_range_total", "Total number of ranges seen by this member.", \.counters.ranges)
    registerGauge("etcd_debugging_mvcc_keys_total", "Total number of keys.", \.keys)
    registerGauge(
      "etcd_debugging_mvcc_current_revision", "The current revision of store.", \.revision)
    registerGauge(
      "etcd_debugging_mvcc_compact_revision", "The revision of the last compaction in store.",
      \.compactRevision)
    registerGauge(
      "etcd_debugging_mvcc_watch_stream_total", "Total number of watch streams.", \.watchStreams)
    registerGauge("etcd_debugging_mvcc_watcher_total", "Total number of watchers.", \.watchers)
    registerGauge(
      "etcd_debugging_mvcc_slow_watcher_total", "Watchers that have fallen behind.", \.slowWatchers)
  }

  private func registerOperationCounters() {
    registerCounter(
      "etcd_mvcc_put_total", "Total number of put requests applied.", \.operations.puts)
    registerCounter(
      "etcd_mvcc_delete_total", "Total number of delete requests applied.", \.operations.deletes)
    registerCounter("etcd_mvcc_txn_total", "Transactions executed.") {
      $0.operations.transactions + $0.counters.readOnlyTransactions
    }
    registerCounter(
      "etcd_debugging_mvcc_events_total", "Events sent to watchers.", \.counters.watchEvents)
    registerGauge(
      "etcd_debugging_auth_revision",
      "The current revision of the authentication data (users and roles).", \.authRevision)
    registerCounter(
      "etcd_debugging_lease_granted_total", "Leases granted.", \.operations.leasesGranted)
    registerCounter(
      "etcd_debugging_lease_renewed_total", "Lease renewals.", \.operations.leasesRenewed)
    registerCounter(
      "etcd_debugging_lease_revoked_total", "Leases revoked or expired.", \.operations.leasesRevoked
    )
    registerCounter(
      "etcd_debugging_server_lease_expired_total", "Leases expired.", \.operations.leasesExpired)
  }
}
