import Base
import HTTP
import JSON
import NodeNetworkCore
import Objects
import Testing

@testable import CLICore

/// The pod `client` runs on n1. The pod `web` runs on n2, behind a load balancer.
@Suite struct `Network path diagnosis` {
  private var objects: [Kind: [StoredObject]] = [:]

  init() {
    for (number, name) in [(1, "client"), (2, "web")] {
      let address: JSONValue = ["type": "InternalIP", "address": .string("192.0.2.\(number)")]
      add(.node, "n\(number)", ["status": ["addresses": [address]]])
      let ips: JSONValue = [
        ["ip": .string("10.0.0.\(number)")], ["ip": .string("fd00::\(number)")],
      ]
      let status: JSONValue = [
        "phase": "Running", "podIP": .string("10.0.0.\(number)"), "podIPs": ips,
      ]
      add(.pod, name, ["spec": ["nodeName": .string("n\(number)")], "status": status])
    }
    let spec: JSONValue = [
      "type": "LoadBalancer", "clusterIP": "10.96.0.5", "ports": [["port": 80, "nodePort": 30080]],
      "loadBalancerSourceRanges": ["198.18.0.0/24"],
    ]
    add(
      .service, "web",
      ["spec": spec, "status": ["loadBalancer": ["ingress": [["ip": "203.0.113.5"]]]]])
    let endpoint: JSONValue = ["addresses": ["10.0.0.2"], "nodeName": "n2"]
    add(
      .endpointSlice, "web",
      ["addressType": "IPv4", "ports": [["port": 8080]], "endpoints": [endpoint]])
  }

  private mutating func add(_ kind: Kind, _ name: String, _ body: JSONValue) {
    let key = ObjectKey(kind, namespace: kind.isNamespaced ? "x" : "", name: name)
    var json = body.object ?? JSONObject()
    json["metadata"] = [
      "name": .string(name), "namespace": .string(key.namespace),
      "labels": ["kubernetes.io/service-name": .string(name)],
    ]
    objects[kind, default: []].append(
      StoredObject(key: .object(key), json: json, createRevision: 1, modRevision: 1))
  }

  /// Diagnoses a path between healthy nodes. Each probe must reach its agent unchanged.
  private func fault(_ from: String, _ to: String, listener: String = "[::]:8080") throws -> String?
  {
    let ends = try NetworkTraceRequest(from: from, to: to, namespace: "x")
    let scene = NetworkSnapshot(objects, serviceRanges: [try #require(IPRange("10.96.0.0/16"))])
    var responses: [NetworkProbe: NetworkProbe.Response] = [:]
    while true {
      switch NetworkTrace.run(ends, in: scene, responses: responses) {
      case .finished(_, let fault): return fault?.text
      case .needs(let probe):
        let query = URLQuery(Array(probe.target.drop { $0 != "?" }.utf8).dropFirst())
        #expect(query.flatMap { NetworkProbe(node: probe.node, query: $0) } == probe)
        let values: [NetworkProbe.Kind: [String]] = [
          .listeners(.tcp): [listener], .resolve("web", .v4): ["10.96.0.5"],
        ]
        responses[probe] = NetworkProbe.Response(values[probe.kind] ?? [])
      }
    }
  }

  @Test(arguments: ["web", "svc/x/web:80", "pod/web:8080", "[fd00::2]:8080", "192.0.2.2:30080"])
  func `net check reports no failure for a working connection`(target: String) throws {
    #expect(try fault("client", target) == nil)
  }

  @Test func `net check applies the loadBalancerSourceRanges of a Service`() throws {
    #expect(try fault("198.18.0.9", "svc/web") == nil)
    #expect(try fault("outside", "svc/web")?.contains("loadBalancerSourceRanges") == true)
  }

  @Test mutating func `a node port on another node hides the client address from a policy`() throws
  {
    let rule: JSONValue = ["from": [["ipBlock": ["cidr": "198.18.0.0/24"]]]]
    add(.networkPolicy, "wall", ["spec": ["ingress": [rule]]])
    #expect(try fault("198.18.0.9", "192.0.2.2:30080") == nil)
    #expect(try fault("198.18.0.9", "192.0.2.1:30080")?.hasSuffix("8080 from node/n1") == true)
    #expect(try fault("192.0.2.2", "pod/web:8080") == nil)
  }

  @Test func `an IPv4 listener is reported as not accepting IPv6`() throws {
    let text = try fault("client", "[fd00::2]:8080", listener: "0.0.0.0:8080")
    #expect(text == "pod/x/web listens only on 0.0.0.0:8080; configure it to listen on [::]:8080")
  }

  @Test func `invalid client and target arguments are rejected`() {
    let invalidInputs: [(String, String, NetworkTraceRequest.ParseError)] = [
      ("svc/a", "b", .client("svc/a")), ("", "b", .client("")), ("a", ":80", .target(":80")),
      ("a", "pod//b", .target("pod//b")), ("a", "b:65536", .port("b:65536")),
      ("10.0.0.1", "[fd00::1]", .mixedFamilies),
    ]
    for (from, to, mistake) in invalidInputs {
      #expect(throws: mistake) { try NetworkTraceRequest(from: from, to: to, namespace: "x") }
    }
  }

}
