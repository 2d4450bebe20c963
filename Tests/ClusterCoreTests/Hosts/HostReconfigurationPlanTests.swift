import Base
import ClusterCore
import Testing

private func address(_ last: UInt32) -> IPv4Address { IPv4Address(bits: 0x0A00_0000 + last) }

/// A model of a host and its cluster, to which the steps of a change are applied.
private struct ClusterModel: Equatable {
  var own: Host
  var stored: HostList
  var rolesWithFiles: HostRoles
  var runsPods: Bool

  init(_ roles: HostRoles, others: [HostRoles]) {
    own = host("own", 1, roles)
    own.uid = "1"
    stored = HostList([own] + others.enumerated().map { host("h\($0)", UInt32(10 + $0), $1) })
    (rolesWithFiles, runsPods) = (roles.subtracting(.node), roles.contains(.node))
  }

  func steps(_ request: HostReconfigurationPlan.Request, addresses: [UInt32] = [1, 2])
    throws(HostChangeError)
    -> [HostReconfigurationPlan.Step]
  {
    var observed = HostReconfigurationPlan.ObservedState(
      host: own, hosts: stored, addresses: addresses.map(address))
    observed.rolesWithFiles = rolesWithFiles
    return try HostReconfigurationPlan.steps(for: request, observed)
  }

  mutating func run(_ request: HostReconfigurationPlan.Request, stopAfter count: Int = .max) throws
  {
    for step in try steps(request).prefix(count) {
      switch step {
      case .requestUpdate(let host), .update(let host): try update(host)
      case .stopComponents: break
      case .stopNode: runsPods = false
      case .save(let host):
        own = host
        own.generation = max(host.generation, stored["own"]?.generation ?? 0)
      case .deleteFiles(let roles):
        #expect(roles.isDisjoint(with: own.roles) && roles.isDisjoint(with: record.roles))
        rolesWithFiles.subtract(roles)
      }
    }
    // The host agent does this once the store is running.
    if count == .max, own.mismatch(with: record) == .recordOutdated { try update(own) }
  }

  var record: Host { stored["own"] ?? own }

  private mutating func update(_ host: Host) throws {
    let changed = try stored.hostRecord(changedTo: host, reserved: ReservedAddresses())
    stored = HostList(stored.hosts.filter { $0.name != "own" } + [changed])
  }
}

private func request(_ roles: HostRoles) -> HostReconfigurationPlan.Request {
  var request = HostReconfigurationPlan.Request(roles: roles)
  request.hasToken = true
  return request
}

@Suite struct `Changing a host's address or roles` {
  private let move = HostReconfigurationPlan.Request(address: address(2))

  @Test func `a change reaches the same state after an interruption at any step`() throws {
    let roles = (1...7).map { HostRoles(rawValue: $0) }
    var cases = [(ClusterModel(.all, others: [.node]), move)]
    for old in roles {
      let model = ClusterModel(old, others: [.all, .all])
      cases += [(model, move)]
      cases += roles.filter { $0 != .node || old.contains(.node) }.map { (model, request($0)) }
    }
    for (start, request) in cases {
      var expected = start
      try expected.run(request)
      #expect(expected.record.address == request.address ?? start.own.address)
      #expect(expected.record.roles == request.roles ?? start.own.roles)
      #expect(expected.own.mismatch(with: expected.record) == nil)
      #expect(expected.own.roles.isSuperset(of: expected.rolesWithFiles))
      #expect(expected.runsPods == (start.runsPods && expected.own.roles.contains(.node)))
      for count in 0...(try start.steps(request).count) {
        var model = start
        try model.run(request, stopAfter: count)
        try model.run(request)
        #expect(model == expected, "\(request) after \(count) steps")
      }
    }
  }

  @Test func `a host that has lost its IP address gets an error that lists its usable addresses`() {
    #expect(throws: HostChangeError.addressLost(address(1), usable: [address(2)])) {
      try ClusterModel(.node, others: [.all]).steps(.init(), addresses: [2])
    }
  }

  @Test func `an interrupted role change is not undone by keelson up without flags`() throws {
    var model = ClusterModel(.all, others: [.all, .all])
    try model.run(request(.node), stopAfter: 1)
    #expect(throws: HostChangeError.rolesChanging(.node)) { try model.steps(.init()) }
  }

  @Test func `a change is rejected if the cluster would not survive it`() {
    #expect(throws: HostChangeError.twoMembers) {
      try ClusterModel(.all, others: [.all]).steps(move)
    }
    var model = ClusterModel(.all, others: [.store, .node])
    #expect(throws: HostChangeError.lastHost(.controlPlane)) { try model.run(request(.node)) }
    #expect(throws: HostChangeError.tokenRequired(.all)) {
      try ClusterModel(.node, others: [.all]).steps(.init(roles: .all))
    }
  }

  @Test func `a host cannot take another host's address, registration or pod range`() throws {
    let model = ClusterModel(.node, others: [.all])
    let reserved = ReservedAddresses([IPv4Range(address(100), prefixLength: 32)])
    var desired = model.own
    for (last, error) in [
      (10, HostChangeError.addressInUse(address(10), by: "h0")),
      (UInt32(100), .addressReserved(address(100))),
    ] {
      desired.address = address(last)
      #expect(throws: error) { try model.stored.hostRecord(changedTo: desired, reserved: reserved) }
    }
    (desired.address, desired.podRangeIndex) = (address(2), 9)
    #expect(try model.stored.hostRecord(changedTo: desired, reserved: reserved).podRangeIndex == 0)
    desired.uid = "other"
    #expect(throws: HostChangeError.notRegistered("own")) {
      try model.stored.hostRecord(changedTo: desired, reserved: reserved)
    }
  }
}

@Suite struct `The conversion of a single-host cluster` {
  private let observed = MultiHostConversionPlan.ObservedState(
    host: host("n1", 1, .all), nodes: ["n1", "n2"])

  @Test func `an interrupted conversion to multiple hosts always leaves a complete cluster`() throws
  {
    var (isStopped, hasOld, hasCopy, hasKeys, isConverted) = (false, true, false, false, false)
    for step in try MultiHostConversionPlan.steps(observed) {
      switch step {
      case .stopAllButStore: isStopped = true
      case .copyStore: hasCopy = isStopped && hasOld
      case .createSharedCAs: hasKeys = true
      case .savePlan: isConverted = true
      case .start, .deleteNodes: #expect(isConverted)
      case .deleteOldMembers: hasOld = false
      }
      #expect(isConverted ? hasCopy && hasKeys : hasOld, "after \(step)")
    }
    #expect(isConverted && !hasOld)
  }

  @Test func `the conversion is rejected if a node that it would remove has pods or volumes`() {
    var observed = observed
    (observed.pods["n1"], observed.pods["n2"]) = (["a"], ["b"])
    #expect(throws: MultiHostConversionPlan.Failure.podsRunning(node: "n2", ["b"])) {
      try MultiHostConversionPlan.steps(observed)
    }
    observed.claims["n2"] = ["c"]
    #expect(throws: MultiHostConversionPlan.Failure.volumesInUse(node: "n2", ["c"])) {
      try MultiHostConversionPlan.steps(observed)
    }
  }
}

@Suite struct `Host revocation` {
  @Test func `shared certificate CNs are revoked once no server uses them, and stay revoked`() {
    var (first, second) = (host("c1", 1, .all), host("c2", 2, .store))
    (first.uid, second.uid) = ("1", "2")
    let added = ["3": HostRevocation(of: host("c3", 3, .all), at: WallTime(milliseconds: 5))]
    var report = HostAgentReport(version: "1.0.0")
    report.hasHostCertificates = true
    var history = HostMembershipHistory()
    history.recordRevocations(added, hosts: HostList([first, second]), reports: ["1": report])
    #expect(history.revocations == added)
    history.recordRevocations(
      added, hosts: HostList([first, second]), reports: ["1": report, "2": report])
    history = HostMembershipHistory(history.json)
    history.recordRevocations(added, hosts: HostList([first, second]), reports: [:])
    #expect(history.revocations["3"]?.includesSharedNames == true)
  }
}
