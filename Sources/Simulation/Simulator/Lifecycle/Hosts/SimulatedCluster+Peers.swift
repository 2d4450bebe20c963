import Base
import ClusterCore
import JSON
import Objects

/// The requests between hosts, and the users' data.
extension SimulatedCluster {
  mutating func perform(_ effect: PeerEffect, on host: Int, _ state: inout HostState) throws {
    switch effect {
    case .call(let call): state.response = try send(call, from: host)
    case .probeAPIServer, .probeDaemon:
      state.readiness = connectedStore(of: host) == nil ? .notReady("no store") : .ready
    case .probeAPIAddress:
      let isServed =
        holderOfAPIAddress(for: host).map { acceptsCertificate(host, $0, checksDates: false) }
        == true
      state.readiness = isServed ? .ready : .unreachable("no response")
    case .fetchHealth(_, let records):
      state.reports = [:]
      for record in records {
        guard let peer = self.host(at: "\(record.address)"), hosts[peer].runsAgent,
          canReach(host, peer),
          acceptsCertificate(host, peer, checksDates: false),
          acceptsCertificate(peer, host, checksDates: false)
        else { continue }
        var report = HostHealth(
          version: ProductVersion.text, time: clock(on: peer).wall, directory: "")
        report.uptimeSeconds = hosts[peer].processes[ProcessTable.supervisorName].map {
          (clock.instant - $0.started).components.seconds
        }
        report.inventory = HostInventory(hosts[peer].disk.inventory)
        report.problems = hosts[peer].problems.values.joined().map {
          .init($0, of: HostMembership.hostAgentName)
        }
        state.reports[record.name] = report
      }
    case .testPodNetwork, .updateElectionPeers: break
    }
  }

  private func holderOfAPIAddress(for client: Int) -> Int? {
    hosts.indices.first {
      !hosts[client].isTrial && !hosts[$0].isTrial && hosts[$0].runsAgent
        && hosts[$0].roles.contains(.controlPlane) && canReach(client, $0)
        && connectedStore(of: $0) != nil
    }
  }

  /// The bootstrap port ignores the dates of client certificates and the deny list.
  private mutating func send(_ call: BootstrapCall, from host: Int) throws -> JSONValue {
    let failure = CommandError("cannot connect to \(call.host)", cause: .connectionFailed)
    guard
      let server = call.host == "\(Self.apiAddress)"
        ? holderOfAPIAddress(for: host) : self.host(at: call.host),
      hosts[server].runsAgent, canReach(host, server),
      !call.isAuthenticated || acceptsCertificate(server, host, checksDates: false)
    else { throw failure }
    if let file = call.trustedFile {
      let pinned =
        file == SimulatedMachine.directory.pinnedCAFile ? hosts[host].disk.files[file]?.text : nil
      guard
        pinned.map({ $0 == "\(hosts[server].disk.certificate?.signer.id ?? 0)" })
          ?? acceptsCertificate(host, server)
      else { throw failure }
    }
    let certificate = call.isAuthenticated ? hosts[host].disk.certificate : nil
    let client = BootstrapServer.Client(
      address: "\(hosts[host].address)",
      certificate: certificate.map {
        (hosts[host].name, [LeafCertificateSpec.organization(ofUID: $0.uid)], $0.lifetime.end)
      })
    let result = Result {
      try run(BootstrapServer(call.method, body: call.body, from: client).steps, on: server)
        .response
    }
    switch result {
    case .success(let body): return body
    case .failure(let error):
      let (status, body) = BootstrapServer.response(for: error)
      return try call.decodeResponse(status: status, body: body)
    }
  }

  static let apiAddress = IPv4Address(bits: 0x0A00_00FA)

  // MARK: - Data

  mutating func perform(_ effect: DataEffect, on host: Int, _ state: inout HostState) throws {
    switch effect {
    case .readInventory: state.inventory = HostInventory(hosts[host].disk.inventory)
    case .backUpBeforeUpgrade:
      try willWrite(on: host)
      hosts[host].disk.backedUpBuild = hosts[host].processes.values.map(\.build).min()
    case .purge:
      let old = exchange(&hosts[host].disk, with: .init())
      hosts[host].disk.build = old.build
      hosts[host].disk.inventory = old.inventory.filter { $0.kind != .image }
      changes += 1
    case .stageRestoredStore:
      try willWrite(on: host)
      guard var store = backup?.store else { return }
      store.bumpRevision(above: stores.map(\.revision).max() ?? 0)
      let data = addStore(store, on: host)
      hosts[host].disk.stagedMember = data
    case .installRestoredFiles:
      try willWrite(on: host)
      guard hosts[host].files.plan == nil else { return }
      hosts[host].disk.authorities = backup?.disk.authorities
      hosts[host].disk.set(SimulatedMachine.directory.clusterKey, to: Bytes("key"))
    case .installRestoredStore:
      try willWrite(on: host)
      hosts[host].disk.member = hosts[host].disk.stagedMember
    case .fetch(let item, let source):
      var call = BootstrapCall(
        .transfer, ["item": item.json], to: "\(source.address)", trusting: "")
      call.isAuthenticated = true
      _ = try send(call, from: host)
      try willWrite(on: host)
      hosts[host].disk.inventory.append(item)
    case .moveClaims(let claims, let node):
      for claim in claims { try moveClaim(claim, to: node, from: host) }
    case .copyStore, .confirm, .confirmPurge, .installRestoredHostData, .resumeBackups,
      .installAddOn, .removeAddOnFiles, .takeOverAddOn,
      .serve, .evictPods, .sendToS3:
      break
    }
  }

  private mutating func moveClaim(_ claim: String, to node: String, from host: Int) throws {
    let name = String(claim.dropFirst("default/".count))
    guard let store = connectedStore(of: host),
      let target = hosts.lastIndex(where: { $0.name == node }),
      let source = hosts.lastIndex(where: { $0.disk.inventory.contains { $0.name == name } }),
      [source, target].allSatisfy({
        canReach(host, $0) && hosts[$0].processes[hosts[$0].name] != nil
      })
    else { throw CommandError("cannot move \(claim)") }
    try willWrite(on: target)
    hosts[source].disk.inventory.removeAll { $0.name == name }
    addVolume(name, on: target, in: store)
  }

  /// Creates a volume, and binds it to a claim of the same name.
  mutating func addVolume(_ name: String, on host: Int, in store: Int) {
    hosts[host].disk.inventory.append(.init(.volume, name, detail: hosts[host].name))
    let metadata: JSONValue = [
      "name": .string(name), "annotations": ["keelson.dev/node": .string(hosts[host].name)],
    ]
    stores[store].set(
      StoreKey.object(ObjectKey(.persistentVolume, name: name)).bytes,
      to: [
        "apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata,
        "spec": ["claimRef": ["namespace": "default", "name": .string(name)]],
        "status": ["phase": "Bound"],
      ])
  }
}
