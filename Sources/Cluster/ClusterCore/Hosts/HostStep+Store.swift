public import AddOnBundles
public import Base
public import EtcdAPI
import JSON
import NodeAgentCore
import Objects
public import ReconcilerKit

/// The steps that read and write the store's records of hosts, members and objects.
extension HostStep {
  /// Runs `step` with a connection to the store. With no `endpoints`, it uses all members.
  public static func withStore(
    of plan: ClusterPlan, at endpoints: [String] = [], timeout: Duration = .seconds(5),
    _ step: HostStep
  ) -> HostStep {
    .decide { host in
      var connection = StoreConnection(plan, in: host.directory)
      if !endpoints.isEmpty { connection.endpoints = endpoints }
      connection.timeout = timeout
      let outer = exchange(&host.store.connection, with: connection)
      return step.finally(.update { $0.store.connection = outer })
    }
  }

  /// Repeats this read and the write that `decision` returns, until that write has no conflict. A
  /// decision without a write ends the repetition too.
  public func transaction(_ decision: @escaping Decision) -> HostStep {
    check { $0.store.hasCommitted = true }.then(decision).then {
      $0.store.hasCommitted ? [] : transaction(decision)
    }
  }

  public static func commit(_ writes: [HostRecords.Write]) -> HostStep {
    .store(.commit(TxnRequest(success: writes.flatMap(\.operations))))
  }

  public static func read(key: Bytes) -> HostStep { .store(.read(RangeRequest(key: key))) }

  // MARK: - Hosts

  /// Stores the host that `decide` returns, and sets `storedHost`.
  static func updateHost(_ decide: @escaping @Sendable (HostState) throws -> Host) -> HostStep {
    HostStep.store(.readRecords).transaction { host in
      let record = try decide(host)
      host.storedHost = record
      let writes = host.records.hosts.writes(storing: record, at: host.now)
      var request = host.records.transaction(writes.flatMap(\.operations))
      // A comparison over a range does not notice a deletion.
      if host.records.hostList[record.name] != nil {
        let key = Bytes(ClusterRecords.hostsPrefix + record.name)
        request.compare.append(
          Compare(result: .greater, target: .mod, key: key, targetUnion: .modRevision(0)))
      }
      return .store(.commit(request))
    }
  }

  /// Writes the record of a host that is missing from the store. Fails with `HostList.Rejection` if
  /// the host was removed or conflicts with another host.
  static func registerAgain(_ record: Host) -> HostStep {
    updateHost {
      try $0.files.history.adding($0.records).checkRegistration(of: record, in: $0.records.hostList)
      return $0.records.hostList.hosts.first { $0.uid == record.uid } ?? record
    }
  }

  /// Marks a host as serving, so that other hosts use its member and API server.
  public static func announce(_ record: Host) -> HostStep {
    updateHost {
      guard $0.records.hostList.hosts.isEmpty || $0.records.hostList.contains(record) else {
        throw LifecycleError.hostRemoved(record.name)
      }
      var serving = record
      serving.isServing = true
      return serving
    }
  }

  /// Removes a host with its member and its Node. The record is deleted last, so that an
  /// interrupted removal can be repeated.
  public static func remove(_ record: Host) -> HostStep {
    let removeMember = HostStep.store(.readMembers).then { host in
      host.member(of: record).map { .store(.removeMember($0.id)) } ?? []
    }.recovering { error in
      guard error as? StoreError == .status(.unhealthy) else { throw error }
      throw CommandError(
        "cannot remove \(record.name), because the store would lose its quorum (\(error))",
        advice: "first start or remove the hosts that are down; 'keelson status' lists them")
    }
    return .decide { host in
      let writes = HostRecords.writes(removing: record, HostRevocation(of: record, at: host.now))
      let deleteRecords = commit(writes).recovering { error in
        // A store over its quota accepts only deletions, so omit the key that marks the host as
        // removed. The control plane hosts observe the deletions and write that key later.
        guard error as? StoreError == .status(.noSpace) else { throw error }
        return commit(writes.dropLast())
      }
      return host.bug.is(.removalDeletesRecordFirst)
        ? [deleteRecords, removeMember] : [removeMember, deleteRecords]
    }
  }

  // MARK: - Nodes

  /// Decides from whether the Node exists, or an agent is about to register it.
  static func withNode(_ name: String, _ decide: @escaping @Sendable (Bool) throws -> HostStep)
    -> HostStep
  {
    read(key: StoreKey.object(ObjectKey(.node, name: name)).bytes).then {
      guard $0.store.range.kvs.isEmpty else { return try decide(true) }
      return read(key: NodeStoreKeys(node: name).heartbeat).then {
        try decide(!$0.store.range.kvs.isEmpty)
      }
    }
  }

  /// Waits until the node's heartbeat is renewed or expires, and sets `isAlive`. A new leader
  /// extends all leases, so a host that is off can still have a heartbeat.
  static func checkHeartbeats(of node: String) -> HostStep {
    @Sendable func round(remaining: Int64, deadline: Instant) -> HostStep {
      read(key: NodeStoreKeys(node: node).heartbeat).then { host in
        host.isAlive = !host.store.range.kvs.isEmpty
        guard let heartbeat = host.store.range.kvs.first else { return [] }
        return HostStep.store(.readLease(heartbeat.lease)).then {
          let seconds = $0.store.leaseSeconds
          guard seconds <= remaining, $0.clock.instant <= deadline else { return [] }
          return [.sleep(.milliseconds(200)), round(remaining: seconds, deadline: deadline)]
        }
      }
    }
    return .decide { round(remaining: .max, deadline: $0.clock.instant + .seconds(30)) }
  }

  /// Fails if the value of `--external-address` belongs to one of the hosts. Their own external
  /// addresses are in their nodes' reports, which a worker node cannot read.
  static func requireUnused(externalAddress address: IPv4Address, by hosts: [Host]) -> HostStep {
    @Sendable func conflict(_ host: Host) -> CommandError {
      CommandError(
        "cannot use --external-address \(address), because the host \(host.name) has that address",
        advice: "give the public address that is translated to this host")
    }
    if let other = hosts.first(where: { $0.address == address }) { return .fail(conflict(other)) }
    return .forEach(hosts.filter { $0.roles.contains(.node) }) { other in
      read(key: NodeStoreKeys(node: other.name).actualNode).then { host in
        let addresses = host.store.range.kvs.first?.value.json?["status"]?["addresses"]?.array ?? []
        if addresses.contains(where: { $0["address"]?.string == "\(address)" }) {
          throw conflict(other)
        }
        return []
      } orElse: { _ in
        []
      }
    }
  }

  // MARK: - Objects

  /// Changes an object if it exists.
  static func updateObject(
    _ key: ObjectKey, _ change: @escaping @Sendable (inout JSONObject) -> Void
  )
    -> HostStep
  {
    HostStep.store(.readObjects([key])).transaction { host in
      guard let object = host.store.objects[key] else { return [] }
      var json = object.json
      change(&json)
      return .when(
        json != object.json, .store(.writeObjects(WriteStep([.update(from: object, to: json)]))))
    }
  }

  /// Reads the objects from which `ClusterView.claims(onNode:)` decides.
  static let listClaims = store(.listObjects([.persistentVolume, .persistentVolumeClaim]))

  /// Reads the add-ons' records, which `HostState.addOnRecords` then returns.
  static var readAddOnRecords: HostStep {
    .store(.read(RangeRequest(prefix: AddOnRecord.keyPrefix)))
  }
}

extension HostState {
  /// Finds a host in `store.members`. After an interrupted change of the address, only the name
  /// matches, and a member that has never started has no name.
  func member(of host: Host) -> Member? {
    let member = ClusterPlan.Member(of: host)
    return store.members.first { $0.name == member.name }
      ?? store.members.first { $0.peerURLs.contains(member.peerURL(at: host.address)) }
  }

  public var addOnRecords: [AddOnRecord] { AddOnRecord.all(in: store.range.kvs) }
}

extension AddOnRecord {
  public static let keyPrefix = Bytes("/registry/configmaps/kube-system/keelson-addon-")

  /// Decodes the valid records among the entries below `keyPrefix`.
  public static func all(in entries: [KeyValue]) -> [AddOnRecord] {
    entries.compactMap {
      try? AddOnRecord($0.key.dropFirst(keyPrefix.count).text, configMap: $0.value.json ?? .null)
    }
  }
}

extension ClusterView {
  /// Lists the pods that `kubectl drain --ignore-daemonsets` would evict.
  func evictablePods(onNode node: String) -> [StoredObject] {
    objects(.pod).filter {
      $0.pod?.node == node && $0.pod?.isTerminal == false && $0.meta.controller?.kind != "DaemonSet"
        && $0.meta.annotations["kubernetes.io/config.mirror"] == nil
    }
  }

  /// Lists the bound PVCs whose data is on the node, as `NAMESPACE/NAME`. Ephemeral volumes
  /// are omitted, because they are deleted with their pods.
  public func claims(onNode node: String) -> [String] {
    let ephemeral = Set(
      objects(.persistentVolumeClaim).filter { $0.meta.controller?.kind == "Pod" }.map(
        \.namespacedName))
    return objects(.persistentVolume).map(LocalVolume.init).filter { $0.node == node }.compactMap(
      \.claim
    ).filter { !ephemeral.contains($0) }
  }
}

extension StoredObject {
  var namespacedName: String { "\(meta.namespace)/\(meta.name)" }
}
