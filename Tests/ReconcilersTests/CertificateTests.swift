import Base
import JSON
import ObjectRules
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import Reconcilers

@Suite struct `Requests for certificates` {
  private typealias Samples = SampleRequests
  private let key = ObjectKey(.certificateSigningRequest, name: "r")

  /// The reconcilers, with fake signers whose "certificate" is its validity period.
  static var reconcilers: [any Reconciler] {
    var signers = CertificateSigners()
    for signer in SigningRequest.Signer.allCases {
      signers.sign[signer] = {
        .success(Bytes("\($0.validity.lowerBound.rfc3339) \($0.validity.upperBound.rfc3339)"))
      }
    }
    return [
      SigningReconciler(signers: signers), NodeCertificateApprover(), SigningRequestCleaner(),
    ]
  }

  private func withConditions(_ types: [String], _ stored: StoredObject) -> JSONObject {
    var object = stored.json
    object["status"] = [
      "conditions": .array(types.map { ["type": .string($0), "status": "True"] })
    ]
    return object
  }

  private func world(_ objects: [JSONValue], decided types: [String] = ["Approved"]) throws -> World
  {
    var world = World(Self.reconcilers)
    for object in objects { world.create(object) }
    let stored = try #require(world.store[key])
    world.apply(
      WriteStep([.updateSubresource(from: stored, to: withConditions(types, stored), .approval)]))
    world.runUntilIdle()
    return world
  }

  private func request(in world: World) -> SigningRequest {
    SigningRequest(world.store[key]?.json ?? JSONObject())
  }

  /// Lets the group of nodes create the subresource.
  static func permission(_ subresource: String) -> [JSONValue] {
    let rule = PolicyRule(
      verbs: ["create"], groups: ["certificates.k8s.io"],
      resources: ["certificatesigningrequests/\(subresource)"])
    let base: JSONValue = ["apiVersion": "rbac.authorization.k8s.io/v1", "metadata": ["name": "p"]]
    return [
      base.setting(["kind"], "ClusterRole").setting(["rules"], [rule.json]),
      base.setting(["kind"], "ClusterRoleBinding")
        .setting(["roleRef"], ["kind": "ClusterRole", "name": "p"])
        .setting(["subjects"], [["kind": "Group", "name": "system:nodes"]]),
    ]
  }

  @Test func `requests are parsed as OpenSSL wrote them`() throws {
    let user = try #require(
      CertificateRequestNames(pem: Bytes(Samples.user.replacing("\n", with: "\r\n"))))
    #expect(user.commonName == "ada" && user.organizations == ["dev", "ops"])
    #expect(user.subject.map(\.text) == ["dev", "ops", "x", "first", "ada"])
    let serving = try #require(CertificateRequestNames(pem: Bytes(Samples.serving)))
    #expect(serving.alternativeNames.map(\.value) == ["n1", "N2", Bytes([192, 0, 2, 1])])
  }

  @Test func `a truncated or corrupted certificate request does not crash the parser`() throws {
    let der = try #require(CertificateRequestNames(pem: Bytes(Samples.serving))).der.array
    func isRead(_ der: [UInt8]) -> Bool {
      let text = Base64.encode(Bytes(der))
      let pem = "-----BEGIN CERTIFICATE REQUEST-----\n\(text)\n-----END CERTIFICATE REQUEST-----"
      return CertificateRequestNames(pem: Bytes(pem)) != nil
    }
    #expect(!der.indices.contains { isRead(Array(der[..<$0])) })
    var random = PRNG(seed: 1)
    let read = (0..<2000).count { _ in
      var changed = der
      for _ in 0...random.randomBelow(3) {
        changed[random.randomBelow(der.count)] = UInt8(random.randomBelow(256))
      }
      return isRead(changed)
    }
    #expect(read > 200 && read < 1800)
  }

  @Test func `a request is signed only within its signer's rules`() throws {
    let (user, node) = (
      Samples.object(Samples.user, .client), Samples.object(Samples.node, .nodeClient)
    )
    let serving = Samples.object(Samples.serving, .nodeServing)
    let usages = ["spec", "usages"]
    let n1: JSONValue = ["apiVersion": "v1", "kind": "Node", "metadata": ["name": "n1"]]
    let rows: [(objects: [JSONValue], failure: String?)] = [
      ([user], nil), ([node], nil), ([n1, serving], nil),
      ([user.setting(usages, ["client auth", "cert sign"])], "invalid usage"),
      ([user.setting(usages, ["digital signature"])], "missing required usage"),
      ([serving.setting(usages, ["digital signature", "server auth", "client auth"])], "usages"),
      ([Samples.object(Samples.master, .client)], "system:masters"),
      ([Samples.object(Samples.apiServer, .client)], "reserved for the API servers"),
      ([Samples.object(Samples.frontProxy, .client)], "reserved for the API servers"),
      ([Samples.object(Samples.master, .nodeClient)], "organization"),
      ([Samples.object(Samples.namelessNode, .nodeClient)], "common name"),
      ([Samples.object(Samples.serving, .nodeClient)], "not allowed"),
      ([Samples.object(Samples.node, .nodeServing)], "is required"),
      ([Samples.object(Samples.mail, .nodeServing)], "email"),
      ([Samples.object(Samples.wildcard, .nodeServing)], "another node"),
      ([n1.setting(["metadata", "name"], "n2"), serving], "another node"),
      ([Samples.object(String(Samples.user.prefix(80)), .client)], "PKCS #10"),
    ]
    for (objects, failure) in rows {
      let result = request(in: try world(objects))
      let message = result[.failed]?.message ?? "none"
      #expect(message.contains(failure ?? "none"))
      #expect(result.certificate.isEmpty == (failure != nil), "\(message)")
    }
  }

  @Test func `a certificate has the requested duration, limited to one year`() throws {
    let year: Int64 = 365 * 86_400
    let rows: [(asked: Int64?, end: Int64)] = [
      (600, 600), (86_400, 86_100), (nil, year - 300), (2 * year, year - 300),
    ]
    for (requested, end) in rows {
      let object = Samples.object(Samples.user, .client)
      let world = try world([
        object.setting(["spec", "expirationSeconds"], requested.map { .number($0) })
      ])
      let times = [-300, end].map { world.now.adding(seconds: $0).rfc3339 }
      #expect(Base64.decode(request(in: world).certificate)?.text == times.joined(separator: " "))
    }
  }

  @Test func `a node's request is approved if RBAC allows it`() throws {
    let own = Samples.object(Samples.node, .nodeClient)
    let foreign = own.setting(["spec", "username"], "system:node:n2")
    let rows: [(JSONValue, right: String, isIssued: Bool)] = [
      (own, "selfnodeclient", true), (own, "approval", false),
      (own.setting(["spec", "groups"], ["dev"]), "selfnodeclient", false),
      (foreign, "selfnodeclient", false), (foreign, "nodeclient", true),
      (Samples.object(Samples.user, .nodeClient), "nodeclient", false),
      (Samples.object(Samples.node, .client), "nodeclient", false),
      (Samples.object(Samples.serving, .nodeServing), "nodeclient", false),
    ]
    for (number, (object, right, isIssued)) in rows.enumerated() {
      var world = try world([object], decided: [])
      for object in Self.permission(right) { world.create(object) }
      world.restartsAfterEachWrite = true
      world.runUntilIdle()
      let result = request(in: world)
      #expect(result.conditions.count == (isIssued ? 1 : 0), "row \(number)")
      #expect(result.certificate.isEmpty != isIssued, "row \(number)")
    }
  }

  @Test func `a request is deleted an hour after its decision, and otherwise after a day`() throws {
    let user = Samples.object(Samples.user, .client)
    let rows: [(JSONValue, [String], seconds: Int64)] = [
      (user, ["Approved"], 3600), (user, ["Denied"], 3600), (user, [], 86_400),
      (Samples.object(Samples.master, .client), ["Approved"], 3600),
      (user.setting(["spec", "signerName"], "example.com/other"), ["Approved"], 86_400),
    ]
    for (object, types, seconds) in rows {
      var world = try world([object], decided: types)
      for (step, count) in [(seconds - 1, 1), (1, 0)] {
        world.advanceTime(seconds: step)
        world.runUntilIdle()
        #expect(world.store.objects(key.kind).count == count, "\(types) \(seconds)")
      }
    }
  }

  @Test func `a request's decision and certificate cannot be changed`() throws {
    var pending = try world([Samples.object(Samples.user, .client)], decided: [])
    pending.edit(key, ["status", "conditions"], [["type": "Approved", "status": "True"]])
    #expect(request(in: pending).conditions == [])
    let world = try world([Samples.object(Samples.user, .client)])
    let old = try #require(world.store[key])
    let intents: [WriteIntent] =
      [[], ["Denied"], ["Approved", "Denied"], ["Approved", "Approved"]].map {
        .updateSubresource(from: old, to: withConditions($0, old), .approval)
      } + [.updateStatus(from: old, to: withConditions(["Approved"], old))]
    var context = PlanContext(now: world.now, random: PRNG(seed: 1))
    for intent in intents {
      #expect(throws: WriteRejection.self) {
        try ObjectRegistry(writer: "test").transaction(
          for: WriteStep([intent]), in: world.store, context: &context)
      }
    }
  }
}
