import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Data from other objects in a node's copy of a pod` {
  private func object(
    _ kind: String, _ name: String, in namespace: String = "default", _ spec: JSONValue
  ) -> JSONValue {
    let meta: JSONValue = [
      "namespace": .string(namespace), "name": .string(name), "uid": .string("uid-" + name),
    ]
    return ["kind": .string(kind), "metadata": meta, "spec": spec]
  }

  private func desiredField(_ member: String, of pod: String = "p", _ scenario: inout NodeScenario)
    -> JSONValue?
  {
    scenario.runUntilIdle()
    return scenario.view[.desiredPod(node: "n1", uid: "uid-" + pod)]?.json[member]
  }

  @Test func `a node's copy of a pod lists the Services that had a cluster IP at its creation`() {
    var scenario = NodeScenario([PodDispatcher()])
    let https: JSONValue = [["name": "https", "port": 443, "protocol": "TCP"]]
    let dns: JSONValue = ["clusterIP": "10.96.0.7", "ports": [["port": 53, "protocol": "UDP"]]]
    scenario.put(object("Service", "kubernetes", ["clusterIP": "10.96.0.1", "ports": https]))
    scenario.put(object("Service", "foreign", dns))
    scenario.put(object("Service", "dns", in: "own", dns))
    scenario.put(object("Service", "headless", in: "own", dns.replacing("clusterIP", "None")))
    let meta: JSONValue = ["namespace": "own"]
    scenario.put(podObject("p", node: "n1", meta: meta))
    scenario.put(podObject("q", node: "n1", meta: meta, spec: ["enableServiceLinks": false]))
    let always: JSONValue = ["kubernetes": ["10.96.0.1", [443, "TCP", "https"]]]
    let linked = always.replacing("dns", ["10.96.0.7", [53, "UDP"]])
    #expect(desiredField("services", of: "q", &scenario) == always)
    #expect(desiredField("services", &scenario) == linked)
    scenario.put(object("Service", "later", in: "own", dns))
    scenario.put(podObject("p", node: "n1", meta: meta.replacing("labels", ["a": "b"])))
    #expect(desiredField("services", &scenario) == linked)
  }

  @Test func `more than 16 Services are replaced by a wildcard, if the node agent supports it`() {
    var scenario = NodeScenario([PodDispatcher()])
    let spec: JSONValue = ["clusterIP": "10.96.0.7", "ports": [["port": 80]]]
    let current = nodeReport().replacing("expandsServiceLinks", true)
    scenario.put(.actualNode("n1"), current)
    for number in 1...16 { scenario.put(object("Service", "s\(number)", spec)) }
    scenario.put(podObject("few", node: "n1"))
    #expect(desiredField("services", of: "few", &scenario)?.object?.count == 16)
    scenario.put(object("Service", "s17", spec))
    scenario.put(podObject("p", node: "n1"))
    #expect(desiredField("services", &scenario) == ["*": true])

    scenario.put(.actualNode("n1"), nodeReport())
    scenario.put(podObject("q", node: "n1"))
    for pod in ["p", "q"] {
      #expect(desiredField("services", of: pod, &scenario)?.object?.count == 17)
    }
    scenario.put(.actualNode("n1"), current)
    scenario.resyncAll()
    #expect(desiredField("services", &scenario)?["s17"] == ["10.96.0.7", [80, "TCP"]])
  }

  @Test func `a change to a canonically equivalent annotation reaches the node`() {
    var scenario = NodeScenario([PodDispatcher()])
    for text: JSONValue in ["\u{E9}", "e\u{301}"] {
      scenario.put(podObject("p", node: "n1", meta: ["annotations": ["a": text]]))
      #expect(desiredField("metadata", &scenario)?["annotations"]?["a"] == text)
    }
  }

  @Test func `the wildcard is replaced when an older agent creates the node's report again`() {
    var scenario = NodeScenario([PodDispatcher()])
    let spec: JSONValue = ["clusterIP": "10.96.0.7", "ports": [["port": 80]]]
    scenario.put(.actualNode("n1"), nodeReport().replacing("expandsServiceLinks", true))
    for number in 1...17 { scenario.put(object("Service", "s\(number)", spec)) }
    scenario.put(podObject("p", node: "n1"))
    #expect(desiredField("services", &scenario) == ["*": true])
    scenario.remove(.actualNode("n1"))
    scenario.runUntilIdle()
    scenario.put(.actualNode("n1"), nodeReport())
    #expect(desiredField("services", &scenario)?.object?.count == 17)
  }

  @Test func `the 'process' RuntimeClass is created, and pods keep its handler after its deletion`()
    throws
  {
    var scenario = NodeScenario([PodDispatcher()])
    scenario.put(podObject("p", node: "n1", spec: ["runtimeClassName": "process"]))
    #expect(desiredField("runtimeHandler", &scenario) == nil)
    for step in scenario.plan(ProcessRuntimeClassReconciler(), .everything).steps {
      try scenario.apply(step)
    }
    #expect(scenario.plan(ProcessRuntimeClassReconciler(), .everything) == .nothing)
    #expect(desiredField("runtimeHandler", &scenario) == "process")
    scenario.remove(.object(ObjectKey(.runtimeClass, name: "process")))
    scenario.resyncAll()
    #expect(desiredField("runtimeHandler", &scenario) == "process")
  }

  @Test func `a claim is added to the node's copy of a pod once it is bound to a volume there`() {
    var scenario = NodeScenario([PodDispatcher()])
    func expect(_ message: String) {
      let problem = desiredField("claims", &scenario)?["c"]?["problem"]?.string ?? ""
      #expect(problem.hasPrefix("persistentvolumeclaim \"c\" " + message))
    }
    let reference: JSONValue = ["namespace": "default", "name": "c"]
    let term: JSONValue = ["matchExpressions": [["key": "disk", "operator": "Exists"]]]
    let volume: JSONValue = [
      "local": ["path": "/data"], "volumeMode": "Filesystem", "capacity": ["storage": "1Gi"],
      "nodeAffinity": ["required": ["nodeSelectorTerms": [term]]],
    ]
    scenario.put(nodeObject("n1"))
    let volumes: JSONValue = [["name": "v", "persistentVolumeClaim": ["claimName": "c"]]]
    scenario.put(podObject("p", node: "n1", spec: ["volumes": volumes]))
    expect("not found")
    scenario.put(object("PersistentVolumeClaim", "c", ["volumeName": "pv"]))
    for member in ["namespace", "name", "uid"] {
      let wrong = reference.replacing(member, "other")
      scenario.put(object("PersistentVolume", "pv", in: "", volume.replacing("claimRef", wrong)))
      scenario.resyncAll()
      expect("is not bound")
    }
    scenario.put(object("PersistentVolume", "pv", in: "", volume.replacing("claimRef", reference)))
    expect("is bound to pv, whose nodeAffinity excludes n1")
    let bound: JSONValue = ["c": ["volume": "pv", "spec": ["local": ["path": "/data"]]]]
    for labels in [["disk": "ssd"], [:]] as [JSONValue] {
      scenario.put(nodeObject("n1", labels: labels))
      #expect(desiredField("claims", &scenario) == bound)
    }
  }

  @Test func `a pod with 140 claims is dispatched in several transactions`() {
    var scenario = NodeScenario([PodDispatcher()])
    let volumes = (0..<140).map {
      ["persistentVolumeClaim": ["claimName": .string("c\($0)")]] as JSONValue
    }
    scenario.put(podObject("p", node: "n1", spec: ["volumes": .array(volumes)]))
    #expect(desiredField("claims", &scenario)?.object?.count == 140)
    #expect(scenario.committed.allSatisfy { $0.preconditions.count < 128 })
  }
}
