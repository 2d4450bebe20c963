import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import JSON
import Linux
import NodeAgentCore
import Objects
import StoreClient

/// Reads and writes the store's records of the cluster's hosts, CAs and join tokens.
struct HostStore {
  let client: StoreClient

  static let tokensPrefix = "/join-tokens/"

  init(_ client: StoreClient) {
    self.client = client
  }

  var objects: DirectObjectClient { DirectObjectClient(client: client) }

  /// Runs `body`, and closes the client even if it throws.
  func runAndClose<Value>(_ body: () async throws -> Value) async throws -> Value {
    do {
      let value = try await body()
      await client.close()
      return value
    } catch {
      await client.close()
      throw error
    }
  }

  func records() async throws(StoreError) -> ClusterRecords {
    ClusterRecords(try await client.range(RangeRequest(prefix: ClusterRecords.prefix)))
  }

  // MARK: - Hosts

  /// Writes the host that `decide` returns, and retries if a key in `/cluster/` changes meanwhile.
  func updateHost(_ decide: (ClusterRecords) throws -> Host) async throws -> Host {
    while true {
      let records = try await records()
      let host = try decide(records)
      let writes = records.hosts.writes(storing: host, at: Machine.wallTime())
      if try await commit(writes.flatMap(\.operations), ifUnchangedSince: records) { return host }
    }
  }

  func commit(_ writes: [RequestOp], ifUnchangedSince records: ClusterRecords) async throws -> Bool
  {
    let isUnchanged = Compare(
      result: .less, target: .mod, key: ClusterRecords.prefix,
      rangeEnd: KeyRanges.end(ofPrefix: ClusterRecords.prefix),
      targetUnion: .modRevision(records.revision + 1))
    return try await client.txn(TxnRequest(compare: [isUnchanged], success: writes)).succeeded
  }

  /// Removes a host with its member and its Node. It can be repeated after an interruption.
  func remove(_ host: Host) async throws {
    for step in HostRemovalPlan.storeSteps() {
      switch step {
      case .removeMember:
        guard let member = try await memberPlan(for: host).entry else { continue }
        try await removeMember(member.id, of: host)
      case .deleteRecords: try await deleteRecords(of: host)
      }
    }
  }

  /// Returns the names of the PersistentVolumes whose data is on the host.
  func localVolumes(of host: Host) async throws -> [String] {
    let prefix = Bytes("/registry/persistentvolumes/")
    return try await client.range(RangeRequest(prefix: prefix)).kvs.compactMap { entry in
      let volume = try? JSONValue(parsing: entry.value)
      let terms = volume?["spec"]?["nodeAffinity"]?["required"]?["nodeSelectorTerms"]?.array ?? []
      let requirements = terms.flatMap {
        ($0["matchExpressions"]?.array ?? []) + ($0["matchFields"]?.array ?? [])
      }
      let isLocal = requirements.contains {
        $0["operator"] == "In" && $0["values"] == [.string(host.name)]
      }
      return isLocal ? entry.key.dropFirst(prefix.count).text : nil
    }
  }

  private func removeMember(_ id: UInt64, of host: Host) async throws {
    do throws(StoreError) {
      _ = try await client.memberRemove(id: id)
    } catch {
      guard error == .status(.unhealthy) else { throw error }
      throw CommandError(
        "cannot remove \(host.name), because the store would lose its quorum (\(error))",
        advice: "first start or remove the hosts that are down; 'keelson status' lists them")
    }
  }

  private func deleteRecords(of host: Host) async throws {
    let writes = HostRecords.writes(
      removing: host, HostRevocation(of: host, at: Machine.wallTime()))
    do throws(StoreError) {
      try await commit(writes)
    } catch {
      // A store over its quota accepts only deletions, so omit the key that marks the host as
      // removed. The control plane hosts observe the deletions and write that key later.
      guard error == .status(.noSpace) else { throw error }
      try await commit(writes.dropLast())
    }
  }

  func commit(_ writes: [HostRecords.Write]) async throws(StoreError) {
    _ = try await client.txn(TxnRequest(success: writes.flatMap(\.operations)))
  }

  func memberPlan(for host: Host) async throws -> StoreMemberJoinPlan {
    let member = ClusterPlan.Member(of: host)
    return StoreMemberJoinPlan(
      name: member.name, peerURL: member.peerURL(at: host.address),
      members: try await client.memberList().members.map {
        StoreMemberJoinPlan.MemberEntry(id: $0.id, name: $0.name, peerURLs: $0.peerURLs)
      })
  }

  func hasHeartbeat(_ node: String) async throws -> Bool {
    try await client.get(NodeStoreKeys(node: node).heartbeat) != nil
  }

  /// Waits until the node's heartbeat is renewed or expires. A new leader extends all leases, so a
  /// host that is off can still have a heartbeat.
  func isSendingHeartbeats(_ node: String, loop: EventLoop) async throws -> Bool {
    var remaining = Int64.max
    let deadline = Machine.now() + .seconds(30)
    while let heartbeat = try await client.get(NodeStoreKeys(node: node).heartbeat) {
      let seconds = try await client.leaseTimeToLive(id: heartbeat.lease).ttl
      if seconds > remaining || Machine.now() > deadline { return true }
      remaining = seconds
      try await loop.sleep(for: .milliseconds(200))
    }
    return false
  }

  /// Returns true if the Node exists, or if an agent is about to register it.
  func hasNode(_ name: String) async throws -> Bool {
    let key = StoreKey.object(ObjectKey(.node, name: name)).bytes
    if try await client.get(key) != nil { return true }
    return try await hasHeartbeat(name)
  }

  /// Throws if the value of `--external-address` belongs to one of the hosts. Their own external
  /// addresses are in their nodes' reports, which a worker node cannot read.
  func requireUnused(externalAddress address: IPv4Address, by hosts: [Host]) async throws {
    func conflict(_ host: Host) -> CommandError {
      CommandError(
        "cannot use --external-address \(address), because the host \(host.name) has that address",
        advice: "give the public address that is translated to this host")
    }
    if let host = hosts.first(where: { $0.address == address }) { throw conflict(host) }
    for host in hosts where host.roles.contains(.node) {
      guard let entry = try? await client.get(NodeStoreKeys(node: host.name).actualNode) else {
        continue
      }
      let addresses = (try? JSONValue(parsing: entry.value))?["status"]?["addresses"]?.array ?? []
      if addresses.contains(where: { $0["address"]?.string == "\(address)" }) {
        throw conflict(host)
      }
    }
  }

  // MARK: - CAs

  func sharedCAs() async throws -> (SharedCAs, revision: Int64) {
    guard let entry = try await client.get(ClusterRecords.authoritiesKey),
      let sharedCAs = SharedCAs(try? JSONValue(parsing: entry.value))
    else {
      throw CommandError(
        "the cluster's CA certificates are missing from the store",
        advice: "to upload them, run 'keelson up' on the host where you ran 'keelson init'")
    }
    return (sharedCAs, entry.modRevision)
  }

  /// Replaces the CAs. Returns false if the key no longer has that revision. Revision 0 means that
  /// the key must not exist.
  func replace(casAtRevision revision: Int64, with next: SharedCAs) async throws -> Bool {
    let key = ClusterRecords.authoritiesKey
    let request = TxnRequest(put: Bytes(next.json.text()), at: key, ifModRevision: revision)
    return try await client.txn(request).succeeded
  }

  /// Stores the CAs of a host unless the store has the same or a later generation.
  func uploadCAsIfNewer(_ localCAs: SharedCAs) async throws {
    let (stored, revision) = try await sharedCAs()
    guard localCAs.generation > stored.generation else { return }
    _ = try await replace(casAtRevision: revision, with: localCAs)
  }

  // MARK: - Tokens

  /// Stores a join token's `JoinTokenRecord` under a lease that expires after `seconds`.
  func addJoinTokenRecord(_ grant: JoinTokenRecord, id: String, seconds: Int64) async throws {
    let lease = try await client.leaseGrant(ttl: seconds).id
    _ = try await client.put(
      PutRequest(key: Bytes(Self.tokensPrefix + id), value: Bytes(grant.json.text()), lease: lease))
  }

  /// Returns the stored join tokens by ID.
  func joinTokenRecords() async throws -> [String: JoinTokenRecord] {
    let prefix = Bytes(Self.tokensPrefix)
    return try await client.range(RangeRequest(prefix: prefix)).kvs.reduce(into: [:]) {
      $0[$1.key.dropFirst(prefix.count).text] = JoinTokenRecord(try? JSONValue(parsing: $1.value))
    }
  }

  func removeJoinTokenRecord(id: String) async throws -> Bool {
    try await client.deleteRange(DeleteRangeRequest(key: Bytes(Self.tokensPrefix + id))).deleted > 0
  }
}
