import Base
import ClusterCore
import EtcdAPI
import JSON
import NodeAgentCore
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore

extension SimulatedCluster {
  /// Returns the hosts whose members belong to the same store as the member on `host`, and accept
  /// its connections.
  func reachableVoters(of host: Int) -> [Int] {
    guard let store = hosts[host].disk.member?.store else { return [] }
    return hosts.indices.filter { peer in
      guard let data = hosts[peer].disk.member, data.store == store else { return false }
      return stores[store].members.contains { $0.id == data.id } && canConnectToMember(host, peer)
    }
  }

  /// Returns the store of the host's member, if that member has a quorum.
  func servingStore(on host: Int) -> Int? {
    guard let store = hosts[host].disk.member?.store else { return nil }
    let voters = reachableVoters(of: host)
    return voters.contains(host) && voters.count > stores[store].voters.count / 2 ? store : nil
  }

  private func members(at endpoints: [String], for client: Int) -> [Int] {
    endpoints.compactMap { url -> Int? in
      let address = url.utf8.dropFirst("https://".utf8.count).prefix { $0 != UInt8(ascii: ":") }
      return address.elementsEqual("127.0.0.1".utf8)
        ? client : host(at: String(decoding: address, as: UTF8.self))
    }.filter { canConnectToMember(client, $0) }
  }

  /// Returns the store that a host's processes use, if it responds.
  func connectedStore(of host: Int) -> Int? {
    guard let plan = hosts[host].files.plan else { return nil }
    return members(at: StoreConnection(plan, in: SimulatedMachine.directory).endpoints, for: host)
      .lazy.compactMap(servingStore).first
  }

  mutating func perform(_ effect: HostStoreEffect, on host: Int, _ state: inout HostState) throws
    -> Bool
  {
    let reachable = members(at: state.store.connection?.endpoints ?? [], for: host)
    let server = reachable.first { servingStore(on: $0) != nil }
    if case .readStatus = effect, let member = reachable.first {
      state.store.status = status(of: member, hasLeader: server != nil)
      return true
    }
    guard let server, let index = hosts[server].disk.member?.store else {
      // A watch reconnects by itself.
      if case .watch = effect { return false }
      throw StoreError.timedOut(cause: nil)
    }
    let revision = stores[index].revision
    defer { if stores[index].revision != revision { changes += 1 } }
    switch effect {
    case .readRecords: state.store.records = stores[index].records
    case .read(let request) where request.key == LeaderElections.request.key:
      state.store.range.kvs = candidates(in: index)
    // The role of a worker node does not allow this.
    case .read(let request)
    where !hosts[host].roles.isServer && request.key.hasPrefix("/registry/"):
      throw CommandError("etcdserver: permission denied")
    case .read(let request): state.store.range = stores[index].range(request.key, request.rangeEnd)
    case .watch(let request):
      state.store.batch = (revision, try stores[index].nextEvents(for: request))
      return !state.store.batch.events.isEmpty
    case .commit(let request): state.store.hasCommitted = stores[index].commit(request)
    case .grantLease: state.store.lease = 1
    // The agent of a node that has a heartbeat keeps renewing it.
    case .readLease: state.store.leaseSeconds = Int64(nextID())
    case .readStatus: break
    case .readMembers: state.store.members = stores[index].members
    case .addMember(let url):
      guard reachableVoters(of: server).count == stores[index].members.count else {
        throw StoreError.status(.unhealthy)
      }
      let id = UInt64(nextID())
      stores[index].members.append(Member(id: id, peerURLs: [url]))
      changes += 1
    case .updateMember(let id, let url):
      for member in stores[index].members.indices where stores[index].members[member].id == id {
        stores[index].members[member].peerURLs = [url]
      }
    case .removeMember(let id):
      let remaining = reachableVoters(of: server).count { hosts[$0].disk.member?.id != id }
      guard remaining > stores[index].voters.count(where: { $0.id != id }) / 2 else {
        throw StoreError.status(.unhealthy)
      }
      stores[index].members.removeAll { $0.id == id }
      changes += 1
    case .readObjects(let keys, _):
      state.store.objects = try view(
        of: keys.compactMap { stores[index][StoreKey.object($0).bytes] })
    case .listObjects(let kinds):
      state.store.objects = try view(
        of: kinds.map(\.collection.prefix).flatMap {
          stores[index].range($0, KeyRanges.end(ofPrefix: $0)).kvs
        })
    case .writeObjects(let step):
      for intent in step.intents { write(intent, to: index) }
      state.store.hasCommitted = true
    case .readRoles: state.contents = stores[index].roles
    case .writeRoles(let document): stores[index].roles = document
    }
    return true
  }

  private func status(of member: Int, hasLeader: Bool) -> StatusResponse {
    var status = StatusResponse()
    status.header = hosts[member].disk.member.map {
      ResponseHeader(revision: stores[$0.store].revision)
    }
    status.leader = hasLeader ? 1 : 0
    return status
  }

  private func view(of entries: [KeyValue]) throws -> ClusterView {
    ClusterView(try entries.map { try StoredObject(decoding: $0) })
  }

  private mutating func write(_ intent: WriteIntent, to store: Int) {
    switch intent {
    case .create(let kind, let json):
      stores[store].set(
        StoreKey.object(ObjectKey(kind, name: json["metadata"]?["name"]?.string ?? "")).bytes,
        to: .object(json))
    case .update(let old, let json): stores[store].set(old.key.bytes, to: .object(json))
    default: checkInvariant(false, "the core has written \(intent)")
    }
  }

  private func candidates(in store: Int) -> [KeyValue] {
    hosts.indices.filter { connectedStore(of: $0) == store }.flatMap { host in
      (hosts[host].files.plan?.components ?? []).compactMap { component in
        hosts[host].processes[component.name].map {
          KeyValue(
            key: StoreKey.candidate(
              component: component.role.rawValue, lease: Int64($0.identity.pid)
            ).bytes,
            value: Bytes("\(component.role.rawValue)-\($0.identity.pid)@\(hosts[host].name)"))
        }
      }
    }
  }

  // MARK: - Members and nodes

  /// Starts a member without data: it creates a store, or joins one that lists it.
  mutating func startMember(on host: Int) {
    guard hosts[host].disk.member == nil,
      let state = hosts[host].memberFlag("--initial-cluster-state"),
      let plan = hosts[host].files.plan,
      let url = hosts[host].memberFlag("--initial-advertise-peer-urls"), !hosts[host].isDiskFull
    else { return }
    guard state == "existing" else {
      checkInvariant(stores.isEmpty, "\(plan.hostName) created an empty store")
      let data = addStore(SimulatedStore(), on: host)
      hosts[host].disk.member = data
      return
    }
    guard
      let store = members(at: plan.otherEndpoints, for: host).lazy.compactMap(servingStore).first,
      let index = stores[store].members.firstIndex(where: {
        $0.name.isEmpty && $0.peerURLs == [url]
      })
    else { return }
    stores[store].members[index].name = hosts[host].memberName
    hosts[host].disk.member = .init(store: store, id: stores[store].members[index].id)
    changes += 1
  }

  /// Adds a store whose only member is on `host`.
  mutating func addStore(_ contents: SimulatedStore, on host: Int) -> SimulatedMachine.MemberData {
    var store = contents
    store.members = [
      Member(
        id: UInt64(nextID()), name: hosts[host].memberName,
        peerURLs: ["https://\(hosts[host].address):2380"])
    ]
    stores.append(store)
    changes += 1
    return .init(store: stores.count - 1, id: store.members[0].id)
  }

  /// Registers the Nodes of the connected node agents, and expires the heartbeats of the others.
  mutating func updateHeartbeats() {
    let connected = hosts.indices.map {
      hosts[$0].processes[hosts[$0].name] == nil ? nil : connectedStore(of: $0)
    }
    for store in Set(hosts.compactMap(\.disk.member?.store)).sorted() {
      for name in Set(hosts.map(\.name)).sorted() {
        let isConnected = hosts.indices.contains {
          hosts[$0].name == name && connected[$0] == store
        }
        let heartbeat = NodeStoreKeys(node: name).heartbeat
        guard isConnected != (stores[store][heartbeat] != nil) else { continue }
        stores[store].set(heartbeat, to: isConnected ? true : nil)
        let node = StoreKey.object(ObjectKey(.node, name: name)).bytes
        guard isConnected, stores[store][node] == nil else { continue }
        stores[store].set(
          node,
          to: [
            "apiVersion": "v1", "kind": "Node", "metadata": ["name": .string(name)],
            "status": ["addresses": []],
          ])
      }
    }
  }
}
