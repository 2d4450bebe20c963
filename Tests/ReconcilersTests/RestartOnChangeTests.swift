import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Restart on configuration change` {
  private func source(_ kind: String, _ name: String, _ value: String) -> JSONValue {
    [
      "kind": .string(kind), "metadata": ["namespace": "default", "name": .string(name)],
      "data": ["key": .string(value)],
    ]
  }

  @Test(arguments: [true, false])
  func `the pod template changes when a ConfigMap or Secret used in env changes`(isEnabled: Bool)
    throws
  {
    let variables: JSONValue = [["configMapRef": ["name": "env"]], ["secretRef": ["name": "db"]]]
    let spec: JSONValue = [
      "containers": [["name": "c", "image": "a:1", "envFrom": variables]],
      "volumes": [["name": "v", "configMap": ["name": "files"]]],
    ]
    let annotation: JSONValue = ["keelson.dev/restart-on-change": .string("\(isEnabled)")]
    var deployment = JSONObject()
    deployment["metadata"] = ["namespace": "default", "name": "web", "annotations": annotation]
    deployment["spec"] = [
      "selector": ["matchLabels": ["a": "b"]],
      "template": ["metadata": ["labels": ["a": "b"]], "spec": spec],
    ]
    var scenario = NodeScenario([RestartOnChangeReconciler()])
    scenario.put(source("ConfigMap", "env", "1"))
    try scenario.applyAsUser(.create(.deployment, deployment))
    func restarts(_ change: JSONValue?) -> Bool {
      let before = scenario.view.objects(.deployment).first?.json["spec"]
      if let change { scenario.put(change) }
      scenario.runUntilIdle()
      return scenario.view.objects(.deployment).first?.json["spec"] != before
    }
    let changes: [(JSONValue?, matters: Bool)] = [
      (nil, false), (source("ConfigMap", "env", "1").replacing("immutable", false), false),
      (source("ConfigMap", "files", "1"), false), (source("ConfigMap", "env", "2"), true),
      (source("ConfigMap", "env", "1"), true), (source("Secret", "db", "YQ=="), true),
      (source("Secret", "db", "Yg=="), true),
    ]
    #expect(changes.map { restarts($0.0) } == changes.map { $0.matters && isEnabled })
    scenario.remove(.object(ObjectKey(.secret, namespace: "default", name: "db")))
    #expect(restarts(source("ConfigMap", "env", "1")) == false)
    #expect(scenario.rejections.isEmpty)
  }
}
