import Base
import JSON
import Testing

@testable import ClusterCore

func host(_ name: String, _ last: UInt32, _ roles: HostRoles = .node) -> Host {
  var host = Host(name: name, address: IPv4Address(bits: 0x0A00_0000 + last), roles: roles)
  host.isServing = roles.isServer
  return host
}

@Suite struct `A host list` {
  private let range = IPv4Range(IPv4Address(bits: 0x0AF4_0000), prefixLength: 22)

  private func admit(_ joiningHost: Host, to list: HostList) throws(HostList.Rejection) -> Host {
    try list.recordForJoiningHost(
      joiningHost, as: "new", podRange: range, apiAddress: IPv4Address("10.0.0.100"))
  }

  private func filled(with count: UInt32) throws -> HostList {
    try (0..<count).reduce(HostList()) {
      HostList($0.hosts + [try admit(host("h\($1)", $1 + 1), to: $0)])
    }
  }

  @Test func `a joining host gets the lowest free pod range, or is rejected if none is left`()
    throws
  {
    let full = try filled(with: 4)
    #expect(full.hosts.map(\.podRangeIndex) == [0, 1, 2, 3])
    let rejection = #expect(throws: HostList.Rejection.self) {
      try admit(host("late", 9), to: full)
    }
    #expect(
      rejection?.message == "cannot add a host: the pod CIDR 10.244.0.0/22 has no free /24 subnet; "
        + "all 4 are assigned to other hosts")
    let gapped = HostList(full.hosts.filter { $0.name != "h1" })
    #expect(try admit(host("late", 9), to: gapped).podRangeIndex == 1)
  }

  @Test func `a host can be replaced only once, with a token for that host`() throws {
    func replace(in list: HostList, as uid: String, token name: String?) throws -> Host {
      try list.recordForJoiningHost(
        host("h2", 3), as: uid, podRange: range, apiAddress: nil,
        replacing: name.map { .init(name: $0, uid: "new") }, hasNode: true)
    }
    let list = try filled(with: 4)
    for name in [nil, "h1"] {
      #expect(throws: HostList.Rejection.self) { try replace(in: list, as: "second", token: name) }
    }
    let second = try replace(in: list, as: "second", token: "h2")
    #expect(second.podRangeIndex == 2 && second.uid == "second")
    #expect(throws: HostList.Rejection.self) {
      try replace(in: HostList([second]), as: "third", token: "h2")
    }
  }

  @Test func `a host can repeat an interrupted join`() throws {
    let list = try filled(with: 4)
    #expect(try admit(host("h2", 3), to: list) == list["h2"])
  }

  @Test func `a joining host chooses only its name, address and roles`() throws {
    var joiningHost = host("c", 7, .all)
    (joiningHost.uid, joiningHost.podRangeIndex) = ("chosen", 3)
    let admitted = try admit(joiningHost, to: HostList())
    #expect(admitted.uid == "new" && admitted.podRangeIndex == 0 && !admitted.isServing)
  }

  @Test(arguments: [
    (host("h0", 9), "the name h0 is already used by a host at 10.0.0.1"),
    (host("h0", 1, .all), "the name h0 is already used by a host at 10.0.0.1 (roles: node)"),
    (host("other", 1), "the address 10.0.0.1 is already used by h0"),
    (host("other", 100), "10.0.0.100 is the virtual IP of the API servers"),
    (host("Upper", 9), "lowercase"), (host("a..b", 9), "lowercase"),
    (host("a/b", 9), "lowercase"),
    (host(String(repeating: "a", count: 53), 9), "at most 52"), (host("localhost", 9), "reserved"),
    (host("kubernetes.default", 9), "reserved"),
    (Host(name: "a", address: IPv4Address(bits: 0x7F00_0101), roles: .node), "cannot reach"),
  ])
  func rejectsInvalidHost(joiningHost: Host, reason: String) throws {
    let list = try filled(with: 1)
    let rejection = #expect(throws: HostList.Rejection.self) { try admit(joiningHost, to: list) }
    #expect(rejection?.message.contains(reason) == true)
  }

  @Test func `the last active control-plane host cannot be removed`() throws {
    var joining = host("joining", 4, .all)
    joining.isServing = false
    let list = HostList([host("a", 1, .all), host("b", 2, .store), host("n", 3), joining])
    for name in ["b", "n", "joining"] { try list.requireRemovableHost(of: name) }
    let rejection = #expect(throws: HostList.Rejection.self) {
      try list.requireRemovableHost(of: "a")
    }
    #expect(
      rejection?.message
        == "cannot remove a: it is the cluster's last host with the role control-plane; "
        + "first join another host with that role")
    #expect(list.servers.hosts.map(\.name) == ["a", "b"])
    #expect(HostList(list.json) == list)
  }

  @Test func `host roles are parsed from and formatted as comma-separated names`() {
    #expect(HostRoles("node, store") == [.store, .node] && HostRoles("all") == .all)
    #expect(HostRoles("") == nil && HostRoles("master") == nil)
    #expect("\(HostRoles.all)" == "store,control-plane,node")
  }
}

@Suite struct `A join token` {
  private let text = "000102.030405060708090a0b0c." + String(repeating: "ab", count: 16)

  @Test func `a join token consists of random bytes and a prefix of the CA fingerprint`() {
    let fingerprint = String(repeating: "ab", count: 32)
    let token = JoinToken(nonce: Hex.encode(Bytes(Array(0..<32))), fingerprint: fingerprint)
    #expect("\(token)" == text && token.matchesPinnedCA(fingerprint: fingerprint))
    #expect(
      !token.matchesPinnedCA(
        fingerprint: String(repeating: "ab", count: 15) + "ac" + fingerprint.prefix(32)))
  }

  @Test func `a join token is parsed despite whitespace and case, but not if truncated`() {
    #expect(
      JoinToken(" " + text.uppercased().replacing(".AB", with: ".\r\nAB") + "\n")?.description
        == text)
    for wrong in [
      "", "..", String(text.dropLast(2)), text + ".00", text.replacing("0a", with: "zz"),
    ] {
      #expect(JoinToken(wrong) == nil)
    }
  }

  @Test func `a join token grants only its roles, requires its secret, and expires`() {
    let grant = JoinTokenRecord(
      digest: "d", roles: [.store, .node], expiry: WallTime(milliseconds: 10))
    let (before, end) = (WallTime(milliseconds: 9), WallTime(milliseconds: 10))
    #expect(grant.rejectionReason(to: .node, digest: "d", at: before) == nil)
    #expect(
      grant.rejectionReason(to: .node, digest: "d", at: end) == JoinTokenRecord.unknownTokenMessage)
    #expect(
      grant.rejectionReason(to: .all, digest: "e", at: before)
        == JoinTokenRecord.unknownTokenMessage
    )
    #expect(
      grant.rejectionReason(to: .all, digest: "d", at: before)?.contains(
        "only the roles store,node;")
        == true)
    #expect(JoinTokenRecord(grant.json) == grant)
  }
}

@Suite struct Versions {
  @Test(arguments: [
    ("1.5.9", HostRoles.node, true), ("1.4.0", .node, true), ("1.3.9", .node, false),
    ("1.6.0", .node, false), ("2.5.0", .node, false), ("1.6.0", .all, true),
    ("1.4.0", .store, true),
    ("1.3.0", .all, false), ("1.7.0", .all, false), ("", .node, false),
  ])
  func `a 1.5 control plane accepts only hosts whose version is within the skew policy`(
    version: String, roles: HostRoles, isAllowed: Bool
  ) {
    #expect(
      (VersionSkew.skewViolation(to: version, roles: roles, controlPlane: "1.5.2") == nil)
        == isAllowed)
  }

  /// Each released version, and whether it can run with this one.
  static let releases = [
    ("0.1.0", false), ("0.1.9", false), ("0.1.13", false), ("0.1.14", true),
    (ProductVersion.text, true),
  ]

  @Test(arguments: releases)
  func `only the last release can run with this one`(version: String, isAllowed: Bool) {
    let current = ProductVersion.text
    let violations = [
      VersionSkew.liveUpgradeViolation(of: "a process", version: version),
      VersionSkew.skewViolation(to: current, roles: .all, controlPlane: version),
      VersionSkew.skewViolation(to: version, roles: .all, controlPlane: current),
      VersionSkew.skewViolation(to: version, roles: .node, controlPlane: current),
    ]
    #expect(violations.allSatisfy { ($0 == nil) == isAllowed })
    #expect(isAllowed || violations[..<2].allSatisfy { $0?.contains("keelson down") == true })
  }

  @Test(arguments: releases)
  func `one host that is too old prevents a live upgrade`(version: String, isAllowed: Bool) {
    var host = host("n", 2)
    host.uid = String(repeating: "1", count: Host.uidLength)
    let reports = [host.uid: HostAgentReport(version: version)]
    #expect((HostList([host]).liveUpgradeViolation(reports) == nil) == isAllowed)
    // A host that is still joining has no report yet, and one of 0.1.0 never writes one.
    #expect(HostList([host]).liveUpgradeViolation([:]) == nil)
    host.uid = String(repeating: "1", count: 16)
    #expect(HostList([host]).liveUpgradeViolation([:]) != nil)
  }
}
