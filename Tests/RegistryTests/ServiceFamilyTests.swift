import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

/// Expected behaviour: kube-apiserver's registry/core/service/storage, initIPFamilies.
@Suite struct `IP families of Services` {
  private func cluster(_ range: JSONValue? = "fd00:96::/112", seed: UInt64 = 1) throws
    -> ClusterHistory
  {
    var cluster = ClusterHistory(seed: seed)
    if let range { try publish(range, in: &cluster) }
    return cluster
  }

  private func publish(_ range: JSONValue, in cluster: inout ClusterHistory) throws {
    _ = try cluster.create(
      .serviceCIDR,
      ["metadata": ["name": "kubernetes"], "spec": ["cidrs": ["10.96.0.0/16", range]]]
    )
  }

  private func service(_ spec: JSONValue, name: String = "s") -> JSONValue {
    let plain: JSONValue = [
      "metadata": ["name": .string(name), "namespace": "default"],
      "spec": ["selector": ["a": "b"], "ports": [["port": 80]]],
    ]
    return patched(plain.members, spec)
  }

  private func patched(_ service: JSONObject, _ spec: JSONValue) -> JSONValue {
    spec.members.members.reduce(.object(service)) { $0.with("spec.\($1.name)", $1.value) }
  }

  private func patch(_ old: StoredObject, _ spec: JSONValue, in cluster: inout ClusterHistory)
    throws -> StoredObject
  {
    try cluster.commit(.update(from: old, to: patched(old.json, spec).members))
    return try #require(cluster.current(old))
  }

  private func texts(_ field: String, of service: StoredObject) -> [String] {
    (service.at("spec.\(field)")?.array ?? []).compactMap(\.string)
  }

  /// Checks that each Service has one address per family, and that the store has keys for exactly
  /// those.
  private func expectConsistency(_ cluster: ClusterHistory) {
    var held: [String] = []
    for service in cluster.view.objects(.service) where service.at("spec.clusterIP") != "None" {
      let addresses = texts("clusterIPs", of: service)
      let families = addresses.map { $0.contains(":") ? "IPv6" : "IPv4" }
      #expect(families == texts("ipFamilies", of: service))
      #expect(addresses.first == service.at("spec.clusterIP")?.string)
      held += addresses.map { "/allocations/clusterip/\($0)" }
    }
    #expect(cluster.view.objects(in: .allocations).map(\.key.bytes.text).sorted() == held.sorted())
  }

  private let required: JSONValue = ["ipFamilyPolicy": "RequireDualStack"]
  private let preferred: JSONValue = ["ipFamilyPolicy": "PreferDualStack"]
  private let single: JSONValue = ["ipFamilyPolicy": "SingleStack"]

  @Test func `a new Service gets the families that it requests`() throws {
    let rows: [(spec: JSONValue, families: [String])] = [
      ([:], ["IPv4"]), (["ipFamilies": ["IPv6"]], ["IPv6"]),
      (["clusterIP": "fd00:96::ffff"], ["IPv6"]),
      (preferred, ["IPv4", "IPv6"]), (required, ["IPv4", "IPv6"]),
      (preferred.with("ipFamilies", ["IPv6"]), ["IPv6", "IPv4"]),
      (required.with("clusterIP", "fd00:96::7"), ["IPv6", "IPv4"]),
      (["clusterIP": "None"], ["IPv4"]), (preferred.with("clusterIP", "None"), ["IPv4", "IPv6"]),
      (["selector": [:]], ["IPv4"]), (["clusterIP": "None", "selector": [:]], ["IPv4", "IPv6"]),
    ]
    for row in rows {
      var cluster = try cluster()
      let created = try cluster.create(.service, service(row.spec))
      #expect(texts("ipFamilies", of: created) == row.families, "\(row.spec.text())")
      expectConsistency(cluster)
    }
  }

  @Test func `an unsatisfiable family request is rejected with Kubernetes' message`() throws {
    var dual = try cluster()
    let plain = try cluster(nil)
    _ = try dual.create(.service, service(["clusterIP": "fd00:96::7"], name: "first"))
    let rows: [(cluster: ClusterHistory, spec: JSONValue, end: String)] = [
      (dual, ["ipFamilies": ["IPv4", "IPv6"]], "when multiple IP families are specified"),
      (
        dual, ["clusterIP": "10.96.0.8", "clusterIPs": ["10.96.0.8", "fd00:96::8"]],
        "must be 'RequireDualStack' or 'PreferDualStack' when multiple cluster IPs are specified"
      ),
      (dual, ["clusterIP": "FD00:96:0::7"], "provided IP is already allocated"),
      (dual, ["clusterIP": "fd00:96::1:0"], "The range of valid IPs is fd00:96::/112"),
      (dual, ["clusterIP": "fd00:96::"], "The range of valid IPs is fd00:96::/112"),
      (dual, ["clusterIP": "10.96.255.255"], "The range of valid IPs is 10.96.0.0/16"),
      (plain, required, "this cluster is not configured for dual-stack services"),
      (plain, ["clusterIP": "fd00:96::7"], "IPv6 is not configured on this cluster"),
    ]
    for row in rows {
      let message = row.cluster.rejection(of: .create(.service, service(row.spec).members))?.message
      #expect(message?.hasSuffix(row.end) == true, "\(message ?? row.end)")
    }
  }

  @Test(arguments: ["IPv4", "IPv6"] as [JSONValue])
  func `only a change of ipFamilyPolicy adds or releases the second cluster IP`(first: JSONValue)
    throws
  {
    var cluster = try cluster()
    let created = try cluster.create(.service, service(["ipFamilies": [first]]))
    let address = try #require(created.at("spec.clusterIP"))
    let grown = try patch(created, preferred, in: &cluster)
    #expect(texts("clusterIPs", of: grown).count == 2 && grown.at("spec.clusterIP") == address)
    let shortenings: [(JSONValue, String)] = [
      (["clusterIPs": [address]], "cluster IP"), (["ipFamilies": [first]], "IP family"),
    ]
    for (spec, what) in shortenings {
      let rejection = cluster.rejection(
        of: .update(from: grown, to: patched(grown.json, spec).members))
      let end = "must be 'SingleStack' to release the secondary \(what)"
      #expect(rejection?.message.hasSuffix(end) == true)
    }
    for unaware: JSONValue in [[:], ["clusterIP": address]] {
      #expect(try cluster.commit(.update(from: grown, to: service(unaware).members)).writes.isEmpty)
    }
    #expect(try patch(grown, single, in: &cluster).at("spec") == created.at("spec"))
    expectConsistency(cluster)
  }

  @Test func `PreferDualStack does not add a family that the cluster gains later`() throws {
    var cluster = try cluster(nil)
    var created = try cluster.create(.service, service(preferred))
    try publish("fd00:96::/64", in: &cluster)
    created = try patch(created, ["ports": [["port": 81]]], in: &cluster)
    #expect(texts("ipFamilies", of: created) == ["IPv4"])
    created = try patch(created, ["ipFamilies": ["IPv4", "IPv6"]], in: &cluster)
    try cluster.commit(.delete(#require(cluster.view[ServiceRanges.published]), DeleteOptions()))
    created = try patch(created, ["ports": [["port": 82]]], in: &cluster)
    #expect(texts("clusterIPs", of: created).count == 2)
    expectConsistency(cluster)
  }

  @Test func `addresses come from the published IPv4 range`() throws {
    var cluster = try cluster("fd00:96::/112")
    try cluster.commit(.delete(#require(cluster.view[ServiceRanges.published]), DeleteOptions()))
    _ = try cluster.create(
      .serviceCIDR, ["metadata": ["name": "kubernetes"], "spec": ["cidrs": ["172.21.0.0/24"]]])
    let created = try cluster.create(.service, service([:]))
    #expect(texts("clusterIPs", of: created).first?.hasPrefix("172.21.0.") == true)
  }

  @Test func `an exhausted IPv6 range does not leak an IPv4 address`() throws {
    var cluster = try cluster("fd00:96::/124")
    // Of the 15 addresses, the first and the tenth are never allocated.
    for number in 0..<13 { _ = try cluster.create(.service, service(required, name: "s\(number)")) }
    let rejection = cluster.rejection(of: .create(.service, service(required).members))
    #expect(rejection?.message.hasSuffix("range is full") == true)
    expectConsistency(cluster)
  }

  @Test(arguments: UInt64(1)...4)
  func `families, addresses and their keys stay consistent under random changes`(seed: UInt64)
    throws
  {
    var random = PRNG(seed: seed)
    var cluster = try cluster(seed: seed)
    let changes: [JSONValue] = [
      single, preferred, required, ["ipFamilies": ["IPv6"]], ["ipFamilies": ["IPv6", "IPv4"]],
      ["ipFamilies": []], ["clusterIPs": []], ["clusterIP": "fd00:96::7"], ["clusterIP": "None"],
      ["type": "ExternalName", "externalName": "a.example"], ["type": "ClusterIP"],
    ]
    var accepted = 0
    for _ in 0..<150 {
      let (name, change) = (
        ["a", "b"][random.randomBelow(2)], changes[random.randomBelow(changes.count)]
      )
      let manifest = service(change, name: name).members
      var intents: [WriteIntent] = [.create(.service, manifest)]
      if let old = cluster.view[ObjectKey(.service, namespace: "default", name: name)] {
        let edit = WriteIntent.update(from: old, to: patched(old.json, change).members)
        intents = [edit, edit, .update(from: old, to: manifest), .delete(old, DeleteOptions())]
      }
      let intent = intents[random.randomBelow(intents.count)]
      guard cluster.rejection(of: intent) == nil else { continue }
      try cluster.commit(intent)
      accepted += 1
      expectConsistency(cluster)
    }
    #expect(accepted > 50)
  }
}
