import Base
import JSON
import Objects
import Testing

@testable import ObjectRules
@testable import ReconcilerKit

/// Expected behavior: Go's netutils.ParseIPSloppy and util/validation/ip.go of apimachinery 1.33.
@Suite struct `IP address validation` {
  private static let invalidIPMessage =
    "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"

  @Test(arguments: [
    ("010.009.8.7", "10.9.8.7"), ("0000010.9.8.7", "10.9.8.7"), ("::ffff:10.9.8.7", "10.9.8.7"),
    ("::ffff:010.9.8.7", "10.9.8.7"), ("2001:DB8:0:0::0001", "2001:db8::1"),
    ("1:0:0:2:0:0:0:3", "1:0:0:2::3"), ("1:0:2:3:4:5:6:7", "1:0:2:3:4:5:6:7"), ("0::0", "::"),
    ("fe80::42:1dff:fe84:f9e2", "fe80::42:1dff:fe84:f9e2"), ("00001::", "1::"),
  ])
  func `an address in a legacy format has one canonical form`(text: String, canonical: String) {
    #expect(AddressLiteral(text)?.text == canonical)
  }

  @Test(arguments: [
    "fe80::1%eth0", "1.2.3.4%eth0", " 1.2.3.4", "1.2.3.4/8", "0x1.2.3.4", "1.2.3.-4", "[::1]",
    "::ffff:1.2.3", "1:2:3:4:5:6:7:1.2.3.4", "1.2.3.4::", ":::", "1::2:",
  ])
  func `an address with a zone or other extra text is invalid`(text: String) {
    #expect(AddressLiteral(text) == nil)
  }

  private func rejection(_ kind: Kind, _ json: JSONValue) -> [FieldError] {
    let cluster = ClusterHistory()
    guard case .invalid(_, _, let errors)? = cluster.rejection(of: .create(kind, members(json)))
    else { return [] }
    return errors
  }

  @Test(arguments: [
    ("fe80::42:1dff:fe84:f9e2", nil), ("10.9.8.7", nil), ("not-an-ip", invalidIPMessage),
    ("010.9.8.7", "must not have leading 0s"),
    ("::ffff:10.9.8.7", "must not be an IPv4-mapped IPv6 address"),
    ("2001:DB8::1", "must be in canonical form (\"2001:db8::1\")"),
    ("fe80::1%eth0", invalidIPMessage),
  ])
  func `the name of an IPAddress object must be in canonical form`(name: String, message: String?)
    throws
  {
    let kind = try #require(Kind.storedKind(plural: "ipaddresses"))
    let parent: JSONValue = ["resource": "services", "name": "s", "namespace": "default"]
    let errors = rejection(
      kind, ["metadata": ["name": .string(name)], "spec": ["parentRef": parent]])
    #expect(errors.map(\.detail) == (message.map { [$0] } ?? []))
    #expect(errors.allSatisfy { $0.path == "metadata.name" })
  }

  @Test(arguments: [
    ("10.0.0.0/08", "must not have leading 0s in IP or prefix length"),
    ("10.0.0.1/8", "must not have bits set beyond the prefix length"),
    ("::ffff:10.0.0.0/104", "must not have an IPv4-mapped IPv6 address"),
    ("2001:DB8::/64", "must be in canonical form (\"2001:db8::/64\")"),
    ("10.0.0.0", "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"),
  ])
  func `the CIDRs of a ServiceCIDR must be in canonical form`(network: String, message: String)
    throws
  {
    let kind = try #require(Kind.storedKind(plural: "servicecidrs"))
    let errors = rejection(
      kind, ["metadata": ["name": "s"], "spec": ["cidrs": [.string(network)]]])
    #expect(errors.map(\.detail) == [message] && errors.first?.path == "spec.cidrs[0]")
  }

  @Test func `an EndpointSlice treats an IPv4-mapped IPv6 address as IPv4`() {
    func slice(_ type: JSONValue, _ address: JSONValue) -> JSONValue {
      [
        "metadata": ["name": "s", "namespace": "default"], "addressType": type,
        "endpoints": [["addresses": [address]]],
      ]
    }
    #expect(rejection(.endpointSlice, slice("IPv4", "::ffff:10.9.8.7")).isEmpty)
    #expect(rejection(.endpointSlice, slice("IPv4", "010.9.8.7")).isEmpty)
    #expect(
      rejection(.endpointSlice, slice("IPv6", "::ffff:10.9.8.7")).map(\.detail)
        == ["must be an IPv6 address"])
  }

  @Test func `an address is allocated to only one Service, in any notation`() throws {
    var cluster = ClusterHistory()
    func service(_ name: JSONValue, _ address: JSONValue) -> JSONValue {
      [
        "metadata": ["name": name, "namespace": "default"],
        "spec": ["clusterIP": address, "ports": [["port": 80]]],
      ]
    }
    _ = try cluster.create(.service, service("a", "10.96.0.50"))
    let duplicate = cluster.rejection(of: .create(.service, members(service("b", "010.096.0.50"))))
    #expect(duplicate?.message.contains("provided IP is already allocated") == true)
  }

  @Test(
    arguments: [
      (Kind.pod, ["podIP": "x"], "status.podIPs[0]"),
      (Kind.pod, ["hostIP": "10.0.0.1", "hostIPs": [["ip": "1.2.3"]]], "status.hostIPs[0]"),
      (
        Kind.service, ["loadBalancer": ["ingress": [["ip": "fe80::1%a"]]]],
        "status.loadBalancer.ingress[0].ip"
      ),
      (
        Kind.ingress, ["loadBalancer": ["ingress": [["ip": "x"]]]],
        "status.loadBalancer.ingress[0].ip"
      ),
    ] as [(Kind, JSONValue, String)])
  func `IP addresses in a status are validated`(kind: Kind, status: JSONValue, path: String) throws
  {
    var cluster = ClusterHistory()
    let spec: JSONValue =
      switch kind {
      case .pod: ["containers": [["name": "c", "image": "a"]]]
      case .service: ["ports": [["port": 80]], "type": "LoadBalancer"]
      default: ["defaultBackend": ["service": ["name": "s", "port": ["number": 80]]]]
      }
    let created = try cluster.create(
      kind, ["metadata": ["name": "x", "namespace": "default"], "spec": spec])
    let update = WriteIntent.updateStatus(from: created, to: created.with("status", status))
    guard case .invalid(_, _, let errors)? = cluster.rejection(of: update) else {
      Issue.record("accepted")
      return
    }
    #expect(errors.map(\.path) == [path] && errors.map(\.detail) == [Self.invalidIPMessage])
  }
}
