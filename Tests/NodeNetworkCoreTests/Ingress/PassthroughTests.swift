import Base
import JSON
import NetworkModel
import NodeNetworkCore
import Objects
import Testing

@Suite struct `TLS passthrough on a node` {
  private let web = IngressRoute.Backend(
    service: ServiceName(namespace: "shop", name: "web"), port: "", scheme: .https)
  private let office = RouteFilter.restrictClients(
    ["192.0.2.0/24"].compactMap { IPRange($0) }, areAllowed: true)

  private func record(revision: Int64, path: String = "/", usesPassthrough: Bool = false)
    -> IngressRecord
  {
    var record = IngressRecord(
      createRevision: revision, routes: [.init(host: "a.test", .prefix(path), to: web)])
    record.policy.usesPassthrough = usesPassthrough
    return record
  }

  /// Merges the records with `shop.web`, which uses passthrough and has the revision 2.
  private func merge(_ others: [String: IngressRecord])
    -> (table: RouteTable, faults: [String: [IngressProblem]])
  {
    var records = others
    records["shop.web"] = records["shop.web"] ?? record(revision: 2, usesPassthrough: true)
    var faults: [String: [IngressProblem]] = [:]
    let table = RouteTable(
      records.mapValues { IngressRecord(.object($0.json)) }, certificateStatuses: [:],
      faults: &faults)
    return (table, faults)
  }

  private func file(_ name: String, of table: RouteTable, replacing previous: RouteTable? = nil)
    -> String?
  {
    HAProxyFiles(
      table, endpoints: [:], hasIPv6: false, internalRanges: [], nodeAddress: nil,
      replacing: previous
    ).all.first { $0.name == name }?.text
  }

  @Test func `takes the HTTPS port only while a host uses it`() throws {
    let (with, without) = (merge([:]).table, merge(["shop.web": record(revision: 2)]).table)
    #expect(file("passthrough.map", of: with) == "a.test shop_web__tcp\n")
    #expect(file("haproxy.cfg", of: with)?.contains(bytes: ":443 name https") == false)
    let plain = try #require(file("haproxy.cfg", of: without))
    #expect(plain.contains(bytes: "bind 0.0.0.0:443 name https ssl"))
    #expect(!plain.contains(bytes: "tls.sock") && !plain.contains(bytes: "mode tcp"))
    #expect(file("haproxy.cfg", of: without, replacing: with)?.contains(bytes: "tls.sock") == true)
  }

  @Test(arguments: [1, 3] as [Int64])
  func `is refused if any rule of the host is restricted or blocked`(revision: Int64) {
    var others = Array(repeating: record(revision: revision, path: "/admin"), count: 4)
    others[0].policy.filters = [office]
    others[1].policy.hostFilters = [office]
    others[2].routes[0].filters = [office]
    others[3].routes[0].targets = [.init(nil)]
    for other in others {
      let (table, faults) = merge(["shop.admin": other])
      #expect(file("passthrough.map", of: table) == nil)
      #expect(faults["shop.web"]?.first?.message.contains(bytes: "rule of ingress/admin") == true)
    }
  }

  @Test(arguments: [
    ("team.other", 1, "/cart", false), ("shop.other", 1, "/", false),
    ("shop.other", 1, "/cart", true), ("team.other", 3, "/cart", true),
  ])
  func `yields to an older owner of the host`(name: String, age: Int, path: String, wins: Bool) {
    let (table, faults) = merge([name: record(revision: Int64(age), path: path)])
    #expect((file("passthrough.map", of: table) != nil) == wins)
    #expect(Array(faults.keys) == [wins ? name : "shop.web"])
  }

  @Test func `yields to an older Gateway route only on the HTTPS port`() {
    for port in [443, 8443] as [UInt16] {
      var route = record(revision: 1, path: "/cart")
      route.routes[0].listener = IngressListener(port: port, usesTLS: true)
      let table = merge(["httproutes_team.other": route]).table
      #expect((file("passthrough.map", of: table) == nil) == (port == 443))
    }
  }

  @Test func `is not prevented by the ACME challenge of cert-manager`() {
    var solver = record(revision: 3, path: "/.well-known/acme-challenge/token")
    let all = ["0.0.0.0/0", "::/0"].compactMap { IPRange($0) }
    solver.policy.filters = [.restrictClients(all, areAllowed: true)]
    solver.routes[0].targets = [.init(nil)]
    #expect(file("passthrough.map", of: merge(["shop.solver": solver]).table) != nil)
  }

  @Test func `is not prevented by a newer rule that protects only another namespace`() {
    let own = IngressRoute.Backend(service: ServiceName(namespace: "team", name: "web"), port: "")
    var others = Array(repeating: record(revision: 3, path: "/admin"), count: 4)
    others[0].routes[0].targets = [.init(nil)]
    others[1].routes[0].targets = [.init(own)]
    others[1].policy.filters = [office]
    others[2].policy.filters = [office]
    others[3].routes[0].targets = [.init(own)]
    others[3].policy.hostFilters = [office]
    let results = others.map { file("passthrough.map", of: merge(["team.other": $0]).table) != nil }
    #expect(results == [true, true, false, false])
  }
}
