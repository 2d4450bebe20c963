import Base
import NodeNetworkCore
import Testing

@testable import ClusterCore

@Suite struct `Firewall listings` {
  let rules: [FirewallRule]

  init() throws {
    let traffic = PodTraffic(
      pods: try #require(IPRange("10.244.0.0/16")), services: try #require(IPRange("10.96.0.0/16")),
      interfaces: ["vethkp*"], hostPorts: Array(1...16))
    let frontends = try ["192.0.2.1", "10.96.0.7"].map {
      Frontend(IPEndpoint(try #require(IPAddress($0)), port: 30_080), .udp)
    }
    rules = traffic.rules + FirewallRule.allowing(frontends, outside: [traffic.services])
  }

  func script(_ listing: String, _ rules: [FirewallRule]) -> [String] {
    let update = IPTablesListing(listing, family: .v4).planUpdate(to: rules)
    return (update.script ?? "").split(byte: "\n").map(String.init)
  }

  @Test func `a firewall table that accepts packets by default gets no rules`() {
    let listing = #"""
      :INPUT ACCEPT [0:0]
      -A INPUT -s 192.0.2.9/32 -j DROP
      -A INPUT -m comment --comment "a \" -j DROP" -j ACCEPT
      """#
    #expect(script(listing, rules).isEmpty)
  }

  @Test func `the jump to Keelson's chain follows specific rules and precedes a final reject`() {
    let listing = """
      :FORWARD ACCEPT [0:0]
      -A FORWARD -j KEELSON-FORWARD
      -A FORWARD -j DOCKER-USER
      -A FORWARD -m comment --comment "deny the rest" -j REJECT --reject-with icmp-host-prohibited
      """
    #expect(
      script(listing, rules).suffix(3) == [
        "-D FORWARD -j KEELSON-FORWARD", "-I FORWARD 2 -j KEELSON-FORWARD", "COMMIT",
      ])
  }

  @Test(arguments: ["ACCEPT", "DROP"])
  func `the jump precedes a chain that logs and drops, but not one with specific drops`(
    policy: String
  ) {
    let listing = """
      :FORWARD \(policy) [0:0]
      -A FORWARD -j LIMITED
      -A FORWARD -g LOGGING
      -A LIMITED -m limit --limit 9/sec -j RETURN
      -A LIMITED -j DROP
      -A LOGGING -m limit --limit 2/min -j LOG --log-prefix "dropped: "
      -A LOGGING -j FINAL
      -A FINAL -j REJECT
      """
    #expect(script(listing, rules).suffix(2) == ["-I FORWARD 2 -j KEELSON-FORWARD", "COMMIT"])
  }

  @Test func `only external Service addresses are opened, ahead of ufw's chains`() {
    let listing = """
      :INPUT DROP [0:0]
      -A INPUT -j ufw-before-input
      -A INPUT -j ufw-after-input
      """
    let lines = script(listing, rules)
    #expect(
      lines.filter { $0.contains("30080") } == [
        "-A KEELSON-SERVICES -d 192.0.2.1/32 -p udp -m multiport --dports 30080 -j ACCEPT"
      ])
    #expect(
      lines.filter { $0.hasPrefix("-I") } == [
        "-I INPUT 1 -j KEELSON-SERVICES", "-I INPUT 3 -j KEELSON-INPUT",
      ])
    // iptables-extensions(8): multiport takes up to 15 ports.
    #expect(lines.contains("-A KEELSON-INPUT -i vethkp+ -p tcp -m multiport --dports 16 -j ACCEPT"))
  }

  @Test func `a chain is rewritten only if a rule is missing`() {
    let added = script(":FORWARD DROP [0:0]", rules).filter { $0.hasPrefix("-A") }
    let head = [":FORWARD DROP [0:0]", ":KEELSON-FORWARD - [0:0]", "-A FORWARD -j KEELSON-FORWARD"]
    #expect(script((head + added).joined(separator: "\n"), rules).isEmpty)
    let repair = script((head + added.dropFirst()).joined(separator: "\n"), rules)
    #expect(repair.filter { $0.hasPrefix("-A") } == added)
  }

  @Test func `every rich rule of firewalld limits the source or the port`() {
    let old = #"rule family="ipv4" source address="192.0.2.9/32" accept"#
    let update = FirewalldPolicy.planUpdate(from: [.forward: [old]], activeZones: "", to: rules)
    let lines = (update.script ?? "").split(byte: "\n").filter { $0.hasPrefix("--policy") }.map(
      String.init)
    #expect(
      lines.contains("--policy=keelson-forward --remove-rich-rule=" + old) && lines.count == 20)
    #expect(lines.allSatisfy { $0.contains(bytes: "source") || $0.contains(bytes: " port ") })
  }

  @Test func `the pod range gets a firewalld zone unless it has one`() {
    func addsRange(besides zones: String) -> Bool? {
      FirewalldPolicy.planUpdate(from: [:], activeZones: zones, to: rules).script?
        .contains(bytes: "--zone=keelson --add-source=10.244.0.0/16")
    }
    #expect(addsRange(besides: "public (default)\n  interfaces: eth0\n") == true)
    #expect(addsRange(besides: "trusted\n  sources: 10.244.0.0/16\n") == false)
  }

  @Test func `firewalld settings that a reload would lose are detected`() {
    let saved = "public (default)\n  interfaces: \n  ports: 22/tcp\n  rich rules: \n"
    let runtime = "public (default, active)\n  interfaces: eth0\n  ports: 22/tcp 2222/tcp\n"
    #expect(
      FirewalldPolicy.unsavedSettings(runtime: runtime, permanent: saved) == [
        "public: ports: 2222/tcp"
      ])
  }
}
