import Base
import JSON
import Objects
import Testing

@testable import CLICore

@Suite struct `Readiness for apply --wait` {
  private func readiness(_ kind: Kind, _ text: String, applied: String? = nil) throws
    -> ObjectReadiness
  {
    func parse(_ text: String) throws -> JSONValue {
      try #require(try YAMLDocument.documents(in: Bytes(text)).first).value
    }
    return try ObjectReadiness(
      kind, parse(text), applied: parse(applied ?? text), lateBindingClasses: ["local"])
  }

  @Test(arguments: [
    ("{replicas: 3, updatedReplicas: 1, availableReplicas: 3}", "waiting: 1 of 3 pods updated"),
    (
      "{replicas: 4, updatedReplicas: 3, availableReplicas: 3}", "waiting: 1 old pods still running"
    ),
    ("{replicas: 3, updatedReplicas: 3, availableReplicas: 2}", "waiting: 2 of 3 pods available"),
    ("{replicas: 3, updatedReplicas: 3, availableReplicas: 3}", "ready"),
    (
      "{conditions: [{type: Progressing, reason: ProgressDeadlineExceeded, message: slow}]}",
      "failed: slow"
    ),
  ])
  func `a Deployment is ready as kubectl defines it`(status: String, expected: String) throws {
    let object = "{spec: {replicas: 3}, status: \(status)}"
    #expect(try readiness(.deployment, object).description == expected)
  }

  @Test func `an object is not ready while its status is from an earlier generation`() throws {
    let object = """
      {metadata: {generation: 2}, spec: {replicas: 1},
       status: {observedGeneration: 1, replicas: 1, updatedReplicas: 1, availableReplicas: 1}}
      """
    #expect(try readiness(.deployment, object).description.hasPrefix("waiting"))
  }

  @Test(arguments: [
    ("{type: RollingUpdate, rollingUpdate: {partition: 2}}", "ready"),
    ("{type: OnDelete}", "ready"),
    ("{type: RollingUpdate}", "waiting: 1 of 3 pods updated"),
  ])
  func `a StatefulSet waits only for the pods that its strategy updates`(
    strategy: String, expected: String
  ) throws {
    let object = """
      {spec: {replicas: 3, updateStrategy: \(strategy)},
       status: {replicas: 3, updatedReplicas: 1, availableReplicas: 3}}
      """
    #expect(try readiness(.statefulSet, object).description == expected)
  }

  @Test func `waiting fails if the applied object is rolled back or replaced`() throws {
    let now = "{metadata: {uid: a}, spec: {replicas: 0, template: {spec: {hostname: old}}}}"
    #expect(try readiness(.deployment, now) == .done("ready"))
    for applied in [now.replacing("old", with: "new"), now.replacing("uid: a", with: "uid: b")] {
      #expect(try readiness(.deployment, now, applied: applied).description.hasPrefix("failed"))
    }
  }

  @Test func `an unused PVC with WaitForFirstConsumer binding is not waited for`() throws {
    func claim(_ storageClass: String, _ annotations: String = "") throws -> String {
      let object =
        "{metadata: {annotations: {\(annotations)}}, spec: {storageClassName: \(storageClass)}}"
      return try readiness(.persistentVolumeClaim, object).description
    }
    #expect(try claim("local") == "will be bound when a pod uses it")
    #expect(try claim("other").hasPrefix("waiting"))
    #expect(try claim("local", "volume.kubernetes.io/selected-node: n1").hasPrefix("waiting"))
  }

  @Test func `Jobs, load balancers and other kinds report their readiness`() throws {
    let failed = "{status: {conditions: [{type: Failed, status: 'True', message: limit}]}}"
    #expect(try readiness(.job, failed) == .failed("limit"))
    #expect(try readiness(.job, "{spec: {completions: 2}}") == .waiting("0 of 2 pods completed"))
    #expect(
      try readiness(.service, "{spec: {type: LoadBalancer}}").description.hasPrefix("waiting"))
    #expect(try readiness(.configMap, "{}") == .done("ready"))
    let unready = "{status: {conditions: [{type: Ready, status: 'False', message: down}]}}"
    #expect(try readiness(.node, unready) == .waiting("down"))
  }
}
