import Base
import DNS
import JSON
import Testing

@testable import NodeAgentCore

@Suite struct `A pod's network` {
  private static let list = """
    {"cniVersion":"1.0.0","name":"pods","plugins":[
      {"type":"ptp","mtu":1400,"capabilities":{"ipRanges":true,"portMappings":false}},
      {"type":"portmap","name":"other","capabilities":{"portMappings":true}}]}
    """
  private static let result = """
    {"interfaces":[{"name":"cni0"},{"name":"eth0"}],"ips":[{"interface":0,"address":"10.1.0.1/16"},
      {"interface":1,"address":"fd00::5/64"},{"interface":1,"address":"10.1.0.5/16"}]}
    """

  private func spec(hostIP: String = "") throws -> SandboxSpec {
    try SandboxSpec(
      members: """
        "containers":[{"ports":[{"containerPort":80,"hostPort":8080,"hostIP":"\(hostIP)"}]}]
        """)
  }

  private func chain(_ text: String) throws -> CNIChain {
    try CNIChain(parsing: Bytes(text), path: "f", ports: spec().ports, settings: NetworkSettings())
  }

  @Test func `IP ranges are parsed strictly and split into subnets`() {
    let wrong = ["10.0.0.0", "10.0.0/8", "10.0.0.256/8", "10.0.0.0/33", "+10.0.0.0/8", "::/0"]
    #expect(wrong.compactMap { IPv4Range($0) }.isEmpty)
    let parts = [0, 255, 256, -1].map { IPv4Range("10.244.7.7/16")?.subnet($0, prefixLength: 24) }
    #expect(parts.map { $0?.description } == ["10.244.0.0/24", "10.244.255.0/24", nil, nil])
  }

  @Test func `addresses are allocated round-robin, so the last one used is reused last`() {
    let table: [(range: String, last: String, ends: [UInt128])] = [
      ("10.0.0.8/29", "", [10, 11, 12, 13, 14]),
      ("10.0.0.8/29", "10.0.0.11", [12, 13, 14, 10, 11]),
      ("10.0.0.8/29", "10.0.0.14", [10, 11, 12, 13, 14]),
      ("10.0.0.8/29", "10.9.0.11", [10, 11, 12, 13, 14]),
      ("fd00::/125", "fd00::5", [6, 2, 3, 4, 5]),
      ("255.255.255.252/30", "255.255.255.255", [254]), ("10.0.0.8/32", "10.0.0.8", []),
    ]
    for row in table {
      let addresses = IPRange(row.range)?.podAddresses(after: IPAddress(row.last))
      let ends = addresses?.map { $0.bits & 255 }
      #expect(ends == row.ends)
    }
  }

  @Test func `an invalid hostIP never becomes part of an nftables rule`() throws {
    let attachment = PodAttachment(try spec(hostIP: "192.0.2.1 accept"), sandboxID: "1", chain: nil)
    #expect(throws: HostOperationError.self) {
      try PodLink(attachment).checkHostPortAddresses(for: IPFamily.allCases)
    }
    let range = IPRange(NetworkSettings().serviceRange)
    #expect(
      !PodLink(attachment).hostPortScript(podAddress: range.first, serviceRange: range).contains(
        "192"))
  }

  // CNI specification 1.1, section 3, "Deriving request configuration from plugin configuration".
  @Test func `a plugin gets the network name, its capabilities and the previous result`() throws {
    let written = PodAttachment(try spec(), sandboxID: "1", chain: try chain(Self.list))
    let read = try PodAttachment(decoding: written.encoded)
    #expect(read == written)
    let previous = [nil, try PodNetworkResult(decoding: Bytes(Self.result))]
    let inputs = try zip(read.chain?.plugins ?? [], previous).map {
      try JSONValue(parsing: $0.podCommandInput(previous: $1))
    }
    let expected = """
      [{"type":"ptp","mtu":1400,"name":"pods","cniVersion":"1.0.0",
        "runtimeConfig":{"ipRanges":[[{"subnet":"10.244.0.0/24"}]]}},
       {"type":"portmap","name":"pods","cniVersion":"1.0.0","runtimeConfig":{"portMappings":
         [{"protocol":"tcp","hostIP":"","hostPort":8080,"containerPort":80}]},
        "prevResult":\(Self.result)}]
      """
    #expect(try JSONValue(parsing: Bytes(expected)).array == inputs)
  }

  @Test func `plugins get the highest supported CNI version in cniVersions`() throws {
    let versions = #""cniVersion":"0.3.1","cniVersions":["0.4.0","1.0.0","9.0.0"]"#
    let chain = try chain(Self.list.replacing(#""cniVersion":"1.0.0""#, with: versions))
    #expect(
      try JSONValue(parsing: chain.plugins[0].podCommandInput(previous: nil))["cniVersion"]
        == "1.0.0")
  }

  // CNI specification 1.1, section 2.
  @Test func `CHECK, STATUS and GC depend on the CNI version and the disable options`() throws {
    let table: [(String, [CNIChain.Command])] = [
      (#""0.3.1""#, []), (#""1.0.0""#, [.check]),
      (#""1.1.0""#, [.check, .status, .collectGarbage]),
      (#""1.1.0","disableCheck":true,"disableGC":true"#, [.status]),
    ]
    for (members, expected) in table {
      let chain = try chain(Self.list.replacing(#""1.0.0""#, with: members))
      #expect([CNIChain.Command.check, .status, .collectGarbage].filter(chain.allows) == expected)
    }
  }

  @Test func `an unusable CNI configuration is rejected with a reason`() {
    let table = [
      ("{", "not valid JSON"), (#"{"type":"ptp"}"#, "network name"),
      (#"{"name":"n","plugins":[]}"#, "does not list any plugins"),
      (#"{"name":"n","type":"ptp"}"#, "hostPort"),
      (#"{"name":"n","type":"../p","capabilities":{"portMappings":true}}"#, "without a path"),
    ]
    for (text, words) in table {
      let failure = #expect(throws: HostOperationError.self) { try chain(text) }
      #expect(failure?.message.contains(words) == true, "\(text)")
    }
    #expect(
      CNIChain.selectConfigurationFile(among: ["2.conf", "0.conf.old", "1.conflist"])
        == "1.conflist")
  }

  @Test func `the pod's addresses are read from results of every version`() throws {
    let table = [
      (Self.result, ["10.1.0.5", "fd00::5"]), (#"{"ip4":{"ip":"10.1.0.6/16"}}"#, ["10.1.0.6"]),
      (#"{"interfaces":[],"ips":[{"interface":-1,"address":"10.1.0.7/8"}]}"#, ["10.1.0.7"]),
      (#"{"ips":[{"address":"nonsense"}]}"#, []),
    ]
    for (text, addresses) in table {
      #expect(try PodNetworkResult(decoding: Bytes(text)).addresses == addresses)
    }
  }

  @Test func `corrupt input never crashes a decoder`() throws {
    let attachment = PodAttachment(try spec(), sandboxID: "1", chain: try chain(Self.list))
    let routing = NodeRouting(range: IPRange(NetworkSettings().podRange), nodeDirectory: "/n")
    let readers: [(Bytes, (Bytes) throws -> Void)] = [
      (Bytes(Self.list), { _ = try chain($0.text) }),
      (Bytes(Self.result), { _ = try PodNetworkResult(decoding: $0).addresses }),
      (attachment.encoded, { _ = try PodAttachment(decoding: $0) }),
      (
        Bytes(#"{"cniVersion":"1.1.0","name":"n","podCIDRs":["10.7.0.0/24"],"mtu":1400}"#),
        { _ = try CNIRequest(input: $0, environment: { _ in "ADD" }).parseNetworkSettings() }
      ),
      (routing.encoded, { _ = try NodeRouting(decoding: $0) }),
      ("255.255.255.250/29", { _ = IPRange($0.text)?.podAddresses(after: nil).first }),
      ("search a. b\nnameserver ::1\n", { _ = ResolverConfiguration(parsing: $0.text).text }),
    ]
    let alphabet = Array("0139-./:\" #\n".utf8) + [0xFF]
    var random = PRNG(seed: 1)
    for (complete, read) in readers {
      let readable = (0..<500).count { _ in
        var bytes = complete.array
        let position = random.randomBelow(bytes.count)
        bytes[position..<position + random.randomBelow(2)] = [
          alphabet[random.randomBelow(alphabet.count)]
        ]
        return (try? read(Bytes(bytes))) != nil
      }
      #expect(readable > 0, "all damage to \(complete) was refused at the door")
    }
  }
}
