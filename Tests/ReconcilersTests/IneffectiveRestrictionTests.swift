import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit
import Testing

@testable import ObjectRules
@testable import Reconcilers

@Suite struct `An empty or misspelled restriction of an Ingress` {
  /// A name without a slash gets the prefix of ingress-nginx.
  private func ingress(_ annotations: [String: String]) -> StoredObject {
    let members = annotations.sorted(by: <).map { name, value in
      JSONObject.Member(
        name: name.contains(byte: "/") ? name : AnnotationReader.prefix + name,
        value: .string(value))
    }
    let json: JSONValue = [
      "metadata": [
        "name": "web", "namespace": "shop", "annotations": .object(JSONObject(distinct: members)),
      ],
      "spec": ["ingressClassName": "nginx"],
    ]
    return StoredObject(
      key: .object(ObjectKey(.ingress, namespace: "shop", name: "web")),
      json: json.object ?? JSONObject(), createRevision: 1, modRevision: 1)
  }

  private let classes: [NginxClassSettings] = [.standard, .init()]

  @Test(arguments: [
    ("allowlist-source-range", ""), ("denylist-source-range", ","), ("whitelist-source-range", " "),
    ("auth-url", ""), ("auth-type", ""), ("auth-tls-secret", ""), ("limit-rps", ""),
    ("allow-list-source-range", "192.0.2.1"), ("allow-list-source-range", ""),
    ("whitelist-source-ranges", "192.0.2.1"), ("whitelist_source_range", "192.0.2.1"),
    ("ip-allowlist", "192.0.2.1"), ("atuh-url", "http://a/"),
    ("nginx.kubernetes.io/auth-url", "http://a/"),
  ])
  func `is refused by every class`(name: String, value: String) {
    for settings in classes {
      let translation = IngressTranslation(
        ingress([name: value]), settings: settings, in: ClusterView())
      #expect(translation.rejection?.message.contains(bytes: name) == true)
    }
  }

  @Test(arguments: [
    ["allowlist-source-range": "", "whitelist-source-range": "192.0.2.1"],
    ["allowlist-source-range": "192.0.2.1", "whitelist-source-range": ""],
    ["limit-rate": "5", "limit-rps": "5", "example.com/auth-type": "a"],
    ["limit-rps": "5", "ingress.kubernetes.io/limit-rps": "5"],
    ["alb.ingress.kubernetes.io/auth-type": "none"],
  ])
  func `is not confused with other annotations`(annotations: [String: String]) {
    for settings in classes {
      let read = IngressAnnotations(of: ingress(annotations).json, settings: settings)
      #expect(read.rejectionReason == nil)
    }
  }
}
