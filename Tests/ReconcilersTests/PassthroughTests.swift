import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit
import Testing

@testable import ObjectRules
@testable import Reconcilers

@Suite struct `The translation of ssl-passthrough` {
  private func object(_ kind: Kind, _ json: JSONValue) -> StoredObject {
    StoredObject(
      key: .object(ObjectKey(kind, namespace: "shop", name: "web")),
      json: json.object ?? JSONObject(), createRevision: 1, modRevision: 1)
  }

  private func translate(
    _ annotations: [String: String] = [:], host: String = "a.test", path: String = "/",
    service: JSONValue = ["ports": [["port": 443]]], early: [String: String] = [:],
    tls: JSONValue = []
  ) -> IngressTranslation {
    let all = annotations.merging(["ssl-passthrough": "true"]) { given, _ in given }
    var members = all.sorted(by: <).map {
      JSONObject.Member(name: AnnotationReader.prefix + $0, value: .string($1))
    }
    members += early.map { .init(name: "ingress.kubernetes.io/" + $0, value: .string($1)) }
    let metadata: JSONValue = [
      "name": "web", "namespace": "shop", "annotations": .object(JSONObject(distinct: members)),
    ]
    let backend: JSONValue = ["service": ["name": "web", "port": ["number": 443]]]
    let entry: JSONValue = ["path": .string(path), "pathType": "Prefix", "backend": backend]
    let rule: JSONValue = ["host": .string(host), "http": ["paths": [entry]]]
    let ingress = object(.ingress, ["metadata": metadata, "spec": ["rules": [rule], "tls": tls]])
    let own: JSONValue = ["name": "web", "namespace": "shop"]
    let view = ClusterView([object(.service, ["metadata": own, "spec": service])])
    return IngressTranslation(ingress, settings: .standard, in: view)
  }

  @Test func `uses the Service of the root path, and TLS for its requests`() {
    let translation = translate()
    #expect(translation.rejection == nil && translation.problems.isEmpty)
    #expect(translation.record.passthroughBackends.mapValues(\.service.name) == ["a.test": "web"])
    #expect(translation.record.routes.flatMap(\.backends).map(\.scheme) == [.https])
    #expect(translate(["ssl-passthrough": "false"]).record.passthroughBackends.isEmpty)
  }

  @Test func `accepts the early prefix only beside the same current annotation`() {
    #expect(translate(early: ["ssl-passthrough": "true"]).problems.isEmpty)
    #expect(
      translate(["ssl-passthrough": "false"], early: ["ssl-passthrough": "true"]).rejection != nil)
    #expect(translate(early: ["whitelist-source-range": "192.0.2.0/24"]).rejection != nil)
  }

  @Test func `needs no Secret for its own hosts`() {
    #expect(translate(tls: [["hosts": ["a.test"], "secretName": "absent"]]).problems.isEmpty)
    #expect(translate(tls: [["hosts": ["b.test"], "secretName": "absent"]]).problems.count == 1)
  }

  @Test func `is stored with its markers`() {
    let record = translate().record
    #expect(IngressRecord(.object(record.json)) == record)
    let filters = record.json["policy"]?["filters"]
    #expect(filters?[0]?[0]?.string == "version_2" && filters?[1]?[0]?.string == "passthrough")
    #expect(record.json["routes"]?[0]?["backend"] == nil)
  }

  @Test(arguments: [
    ("allowlist-source-range", "192.0.2.0/24"), ("auth-url", "http://auth.test/"),
    ("auth-tls-secret", "ca"), ("limit-connections", "5"), ("server-snippet", "deny all;"),
    ("configuration-snippet", "if ($uri = /a) { return 403; }"), ("canary", "true"),
    ("ssl-passthrough", "yes"),
  ])
  func `blocks the Ingress if it cannot apply with another setting`(name: String, value: String) {
    let translation = translate([name: value])
    #expect(translation.rejection?.message.contains(bytes: "ssl-passthrough") == true)
    #expect(translation.record.backends.isEmpty)
  }

  @Test func `needs an exact host, a root path and a Service with endpoints`() {
    for translation in [translate(host: ""), translate(host: "*.a.test"), translate(path: "/a")] {
      #expect(translation.rejection != nil && translation.record.backends.isEmpty)
    }
    let external = translate(service: ["type": "ExternalName", "externalName": "www.b.test"])
    #expect(external.problems.map(\.reason) == [.badBackend] && external.record.backends.isEmpty)
  }
}
