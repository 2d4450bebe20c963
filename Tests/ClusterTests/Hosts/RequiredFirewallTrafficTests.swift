import Base
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `The firewall ports of a host` {
  /// Returns the TCP ports that `host` opens for `sender`.
  func ports(of host: Host, for sender: Host) throws -> Set<UInt16> {
    let cluster = try TemporaryCluster()
    let plan = ClusterPlan.of(host, servers: [.sample(1), .sample(2), .sample(3, .node)])
    let rules = try RequiredFirewallTraffic(plan, observing: HostFiles(in: cluster.directory)).rules
    let script =
      IPTablesListing(":INPUT DROP [0:0]", family: .v4).planUpdate(to: rules).script ?? ""
    let lists = script.split(byte: "\n").map { $0.split(byte: " ") }
      .filter {
        $0.contains("KEELSON-INPUT") && (!$0.contains("-s") || $0.contains("\(sender.address)/32"))
      }
      .compactMap { $0.drop { !$0.hasPrefix("--dport") }.dropFirst().first }
    return Set(lists.flatMap { $0.split(byte: ",") }.compactMap { UInt16($0) })
  }

  @Test func `only servers reach the store's client and peer ports`() throws {
    let common: Set<UInt16> = [2381, 6443, 6444, 10250]
    #expect(try ports(of: .sample(1), for: .sample(2)) == common.union([2379, 2380]))
    #expect(try ports(of: .sample(1), for: .sample(3, .node)) == common)
    #expect(try ports(of: .sample(3, .node), for: .sample(1)) == common)
  }

  @Test func `no port is open for a host outside the cluster`() throws {
    #expect(try ports(of: .sample(1), for: .sample(9)) == [])
  }
}
