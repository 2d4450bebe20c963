import Base
import EtcdAPI
import JSON
import NodeAgentCore
import ObjectRules
import Objects
import ReconcilerKit
import ReconcilerRuntimeCore
import Registry
import Testing

@testable import ClusterCore
@testable import Simulator

extension StartupHost {
  /// Runs a step on a store that has these objects, and returns its writes. The first `conflicts`
  /// writes fail.
  fileprivate func writes(
    of step: HostStep, given objects: [ObjectKey: JSONValue] = [:], conflicts: Int = 0
  ) throws -> [WriteIntent] {
    let stored = try objects.map {
      try StoredObject(decoding: KeyValue(key: StoreKey.object($0).bytes, value: Bytes($1.text())))
    }
    var intents: [WriteIntent] = []
    script = { effect, state in
      switch effect {
      case .store(.readObjects): state.store.objects = ClusterView(stored)
      case .store(.writeObjects(let step)):
        intents += step.intents
        state.store.hasCommitted = intents.count > conflicts
      default: return false
      }
      return true
    }
    try run(step)
    return intents
  }
}

extension WriteIntent {
  fileprivate var written: JSONValue? {
    switch self {
    case .create(_, let json), .update(_, let json): .object(json)
    default: nil
    }
  }
}

@Suite struct `What a start writes to the store and waits for` {
  @Test func `a missing system namespace is created again, and the others are not written`() throws
  {
    let host = try StartupHost(joining: [])
    let key = ObjectKey(.namespace, name: "kube-public")
    host.cluster[object: key] = nil
    try host.up()
    #expect(host.cluster[object: key] != nil)
    #expect(host.events.count { $0 == "store.writeObjects" } == 1)
  }

  @Test func `the API servers count as ready only after the Service ranges are published`() throws {
    let host = try StartupHost(joining: [])
    let range = try #require(IPv4Range("10.9.0.0/16"))
    try host.editPlan { $0.network.serviceRange = range }
    func publish(_ range: String) {
      host.cluster[object: ServiceRanges.published] = [
        "apiVersion": "networking.k8s.io/v1", "kind": "ServiceCIDR",
        "metadata": ["name": "kubernetes"], "spec": ["cidrs": [.string(range)]],
      ]
    }
    publish("10.96.0.0/16")
    #expect(host.failure().contains("timed out waiting for the ServiceCIDR"))
    #expect(!host.events.contains("peer.probeAPIServer"))
    publish("10.9.0.0/16")
    try host.up()
  }

  @Test func `a session of an earlier process does not make a node ready`() throws {
    let host = try StartupHost(joining: [])
    host[file: host.directory.sessionFile(of: "h0")] = "99999 1 boot"
    #expect(host.failure().contains("h0 is not ready: it has not connected to the store"))
    try host.up { $0.waits = false }
  }

  // MARK: - Certificate roles

  private static func document(_ roles: [JSONValue]) -> Bytes {
    let json: JSONValue = ["roles": .array(roles)]
    return Bytes(json.text())
  }

  @Test func `an interrupted upgrade of the roles still adds new permissions and keeps edits`()
    throws
  {
    let host = try StartupHost(joining: [])
    let defaults = try #require(DefaultCertificateRoles.document.json?["roles"]?.array)
    var older = try #require(defaults[0].object)
    older["permissions"] = .array(try #require(older["permissions"]?.array).dropLast())
    let previous = [.object(older)] + defaults.dropFirst()
    let custom: JSONValue = ["name": "auditor", "permissions": []]
    let step = HostStep.updateCertificateRoles(of: try host.plan)
    for limit in 0...5 {
      host[file: host.directory.rolesFile] = Self.document(previous)
      host.cluster.store.roles = Self.document(previous + [custom])
      try? host.run(step, killedAfter: limit)
      try host.run(step)
      #expect(host.cluster.store.roles.json?["roles"]?.array == defaults + [custom], "\(limit)")
      #expect(host[file: host.directory.rolesFile] == DefaultCertificateRoles.document)
    }
    #expect(!host.events.contains("store.writeRoles"))
  }

  @Test func `a damaged roles file is an error that leaves the store's roles unchanged`() throws {
    let host = try StartupHost(joining: [])
    host[file: host.directory.rolesFile] = "{\"roles\": ["
    #expect(host.failure().contains("restore /k/certificate-roles.json from a backup"))
    #expect(!host.events.contains("store.writeRoles"))
  }

  // MARK: - Reserved ports

  private func publishPorts(
    pool: String, given objects: [ObjectKey: JSONValue] = [:], conflicts: Int = 0
  ) throws -> [WriteIntent] {
    let host = StartupHost(isRoot: true)
    try host.up { $0.options.controllerFlags = ["load-balancer-pool": pool] }
    return try host.writes(
      of: .publishReservedPorts(of: try host.plan), given: objects, conflicts: conflicts)
  }

  @Test func `load balancers on the nodes' addresses are kept from every port of the host`() throws
  {
    let data = try #require(try publishPorts(pool: "nodes").first?.written?["data"])
    let owners = [
      "6443": "apiserver-1", "12380": "s1", "32379": "s3", "29379": "s3", "29381": "s3",
    ]
    for (port, process) in owners { #expect(data[port]?.string == process) }
    #expect(try publishPorts(pool: "192.0.2.0/28").isEmpty)
  }

  @Test func `the ports are written until there is no conflict, and only if they differ`() throws {
    let attempts = try publishPorts(pool: "nodes", conflicts: 2)
    #expect(attempts.count == 3)
    let key = ObjectKey(.configMap, namespace: "kube-system", name: "host-ports.local")
    var stored = try #require(attempts.last?.written?.object)
    #expect(try publishPorts(pool: "nodes", given: [key: .object(stored)]).isEmpty)
    stored.editMember("data") { $0["80"] = "former" }
    let updates = try publishPorts(pool: "nodes", given: [key: .object(stored)])
    #expect(updates.map { $0.written?["data"] } == [attempts.last?.written?["data"]])
  }
}

@Suite struct `The ingress flags of a start` {
  let host = StartupHost()
  private static let safeSelector = "node-restriction.kubernetes.io/edge=true"

  init() throws { try host.up() }

  private func apply(
    _ selector: String?, className: String = "keelson", classes: [String: String] = [:],
    conflicts: Int = 0
  ) throws -> [WriteIntent] {
    var objects: [ObjectKey: JSONValue] = [:]
    for (name, controller) in classes {
      objects[ObjectKey(IngressClasses.kind, name: name)] = [
        "metadata": ["name": .string(name), "annotations": ["owner": "ada"]],
        "spec": ["controller": .string(controller)],
      ]
    }
    let step = IngressOption(className: className, selector: selector).apply(in: try host.plan)
    return try host.writes(of: step, given: objects, conflicts: conflicts)
  }

  @Test(arguments: [[:], ["traefik": "traefik.io/ingress"]])
  func `the new class is the default only if no other class exists`(classes: [String: String])
    throws
  {
    let written = try #require(try apply("", classes: classes).first?.written)
    let annotations = written["metadata"]?["annotations"]
    #expect(written["spec"]?["controller"] == "keelson.dev/ingress")
    #expect(annotations?["keelson.dev/node-selector"] == "")
    #expect(
      (annotations?["ingressclass.kubernetes.io/is-default-class"] == "true") == classes.isEmpty)
  }

  @Test func `a new selector changes nothing else in the class`() throws {
    let writes = try apply(Self.safeSelector, classes: ["keelson": "keelson.dev/ingress"])
    let expected: JSONValue = [
      "owner": "ada", "keelson.dev/node-selector": .string(Self.safeSelector),
    ]
    #expect(writes.map { $0.written?["metadata"]?["annotations"] } == [expected])
  }

  @Test(arguments: ["keelson", "nginx"])
  func `only the class nginx gets the defaults of that controller`(name: String) throws {
    let metadata = try #require(try apply("", className: name).first?.written?["metadata"])
    #expect(metadata["name"]?.string == name)
    #expect((metadata["annotations"]?[NginxClassSettings.annotation] != nil) == (name == "nginx"))
  }

  @Test func `turning ingress off deletes only its class, and can be repeated`() throws {
    let other = ["nginx": "keelson.dev/ingress"]
    #expect(try apply(nil, classes: other).isEmpty)
    let writes = try apply(nil, classes: other.merging(["keelson": "keelson.dev/ingress"]) { $1 })
    guard writes.count == 1, case .delete(let object, _) = writes[0] else {
      throw CommandError("expected one deletion: \(writes)")
    }
    #expect(object.meta.name == "keelson")
  }

  @Test(arguments: ["", nil] as [String?])
  func `the class of another controller is neither changed nor deleted`(selector: String?) {
    let error = #expect(throws: CommandError.self) {
      try apply(selector, className: "nginx", classes: ["nginx": "k8s.io/ingress-nginx"])
    }
    #expect(error?.message.contains("belongs to another ingress controller") == true)
    #expect(!host.events.contains("store.writeObjects"))
  }

  @Test func `a conflicting write is not reported as a success`() {
    let error = #expect(throws: CommandError.self) { try apply("", conflicts: 1) }
    #expect(error?.advice == "run the command again" && host.output.isEmpty)
  }

  @Test(arguments: [("", false), (safeSelector, false), ("edge=true", true)])
  func `a label that nodes can give themselves causes a warning`(selector: String, warns: Bool)
    throws
  {
    _ = try apply(selector)
    #expect(host.output.contains("receives the TLS keys of all namespaces") == warns)
  }
}
