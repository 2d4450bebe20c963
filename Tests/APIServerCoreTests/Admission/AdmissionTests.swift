import JSON
import Objects
import Testing

@testable import APIServerCore

@Suite struct `Admission on every write path` {
  @Test(arguments: AdmissionCase.all)
  func `admission gives the same result for a user, a controller and a CLI command`(
    _ admission: AdmissionCase
  ) throws {
    for writePath in AdmissionPath.allCases {
      var cluster = AdmissionCluster(admission.state)
      let before = cluster.stored(admission.object)
      let outcome = cluster.write(admission.object, on: writePath)
      switch (admission.expected, outcome) {
      case (.rejected(let code, let reason, let message), _):
        #expect(
          outcome == .rejected(code: code, reason: reason, message: message), "by a \(writePath)")
        #expect(cluster.stored(admission.object)?.modRevision == before?.modRevision)
      case (.accepted(let fields, let used), .written(let object)):
        for (path, value) in fields.sorted(by: { $0.key < $1.key }) {
          #expect(
            (object.at(path) ?? .null).sorted == value.sorted, "\(path) by a \(writePath)")
        }
        for (quota, value) in used.sorted(by: { $0.key < $1.key }) {
          #expect(cluster.used(quota)?.sorted == value.sorted, "\(quota) by a \(writePath)")
        }
      case (.accepted, .rejected(_, _, let message)):
        Issue.record("refused by a \(writePath): \(message)")
      }
    }
  }

  /// Compares all fields, not only those that a case names.
  @Test(arguments: AdmissionCase.all)
  func `every write path produces the same object and quota usage`(_ admission: AdmissionCase) {
    var outcomes: [AdmissionOutcome] = []
    var quotas: [[JSONValue?]] = []
    for writePath in AdmissionPath.allCases {
      var cluster = AdmissionCluster(admission.state)
      outcomes.append(cluster.write(admission.object, on: writePath))
      quotas.append(["q", "a", "b", "c"].map { cluster.used($0)?.sorted })
    }
    #expect(outcomes.allSatisfy { $0 == outcomes[0] }, "\(outcomes)")
    #expect(quotas.allSatisfy { $0 == quotas[0] })
  }

  @Test func `a rejection names the rejected object`() throws {
    let cluster = AdmissionCluster([AdmissionObjects.quota(["pods": "0"])])
    let response = cluster.harness.send(
      "POST", "/api/v1/namespaces/v/pods", body: AdmissionObjects.pod())
    #expect(response.code == 403)
    #expect(response.json["details"] == ["name": "x", "kind": "pods"])
    #expect(response.json["status"] == "Failure")
  }
}

extension JSONValue {
  /// The value at a path such as `spec.containers.0.name`.
  func at(_ path: String) -> JSONValue? {
    var value: JSONValue? = self
    for name in path.split(separator: ".") {
      value = Int(name).flatMap { value?[$0] } ?? value?[String(name)]
    }
    return value
  }
}
