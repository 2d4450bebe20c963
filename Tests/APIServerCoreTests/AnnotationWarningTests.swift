import JSON
import Objects
import ReconcilerKit
import Testing

@testable import APIServerCore

@Suite struct `Warnings about annotations for rollouts` {
  @Test func `only a mistyped or misplaced annotation gets a warning`() {
    let rows: [(kind: Kind, name: String, value: String, advice: String?)] = [
      (.deployment, "rollout-on-change", "true", nil),
      (.deployment, "rollout-on-change", "yes", #"the value must be "true" or "false""#),
      (.deployment, "canary-seconds", "10", nil),
      (.deployment, "canary-seconds", "10s", "the value must be a non-negative integer"),
      (
        .statefulSet, "restart-on-change", "true",
        "set it in the top-level metadata of a Deployment"
      ),
      (.replicaSet, "revert-on-failure", "true", nil),
    ]
    for row in rows {
      let key = "keelson.dev/\(row.name)"
      var object = JSONObject()
      object["metadata"] = ["annotations": [key: .string(row.value)]]
      let expected = row.advice.map { ["metadata.annotations[\(key)]: has no effect; \($0)"] } ?? []
      #expect(AnnotationWarnings.warnings(of: .create(row.kind, object)) == expected)
    }
  }
}
