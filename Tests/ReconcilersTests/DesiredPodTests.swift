import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `Other objects in a desired pod` {
  private func object(
    _ kind: String, _ name: String, in namespace: String = "default", _ spec: JSONValue
  ) -> JSONValue {
    let meta: JSONValue = [
      "namespace": .string(namespace), "name": .string(name), "uid": .string("uid-" + name),
    ]
    return ["kind": .string(kind), "metadata": meta, "spec": spec]
  }

  private func told(_ member: String, of pod: String = "p", _ story: inout NodeStory) -> JSONValue?
  {
    story.settle()
    return story.view[.desiredPod(node: "n1", uid: "uid-" + pod)]?.json[member]
  }

  @Test func `services are those with an address when the pod is first told`() {
    var story = NodeStory([Dispatcher()])
    let https: JSONValue = [["name": "https", "port": 443, "protocol": "TCP"]]
    let dns: JSONValue = ["clusterIP": "10.96.0.7", "ports": [["port": 53, "protocol": "UDP"]]]
    story.put(object("Service", "kubernetes", ["clusterIP": "10.96.0.1", "ports": https]))
    story.put(object("Service", "foreign", dns))
    story.put(object("Service", "dns", in: "own", dns))
    story.put(object("Service", "headless", in: "own", dns.replacing("clusterIP", "None")))
    let meta: JSONValue = ["namespace": "own"]
    story.put(podObject("p", node: "n1", meta: meta))
    story.put(podObject("q", node: "n1", meta: meta, spec: ["enableServiceLinks": false]))
    let always: JSONValue = ["kubernetes": ["10.96.0.1", [443, "TCP", "https"]]]
    let linked = always.replacing("dns", ["10.96.0.7", [53, "UDP"]])
    #expect(told("services", of: "q", &story) == always)
    #expect(told("services", &story) == linked)
    story.put(object("Service", "later", in: "own", dns))
    story.put(podObject("p", node: "n1", meta: meta.replacing("labels", ["a": "b"])))
    #expect(told("services", &story) == linked)
  }

  @Test func `many Services become a wildcard, unless the agent is of an earlier release`() {
    var story = NodeStory([Dispatcher()])
    let spec: JSONValue = ["clusterIP": "10.96.0.7", "ports": [["port": 80]]]
    let current = nodeReport().replacing("expandsServiceLinks", true)
    story.put(.actualNode("n1"), current)
    for number in 1...16 { story.put(object("Service", "s\(number)", spec)) }
    story.put(podObject("few", node: "n1"))
    #expect(told("services", of: "few", &story)?.object?.count == 16)
    story.put(object("Service", "s17", spec))
    story.put(podObject("p", node: "n1"))
    #expect(told("services", &story) == ["*": true])

    story.put(.actualNode("n1"), nodeReport())
    story.put(podObject("q", node: "n1"))
    for pod in ["p", "q"] { #expect(told("services", of: pod, &story)?.object?.count == 17) }
    story.put(.actualNode("n1"), current)
    story.lookAtAll()
    #expect(told("services", &story)?["s17"] == ["10.96.0.7", [80, "TCP"]])
  }

  @Test func `the class process is made, and its handler is told for good`() throws {
    var story = NodeStory([Dispatcher()])
    story.put(podObject("p", node: "n1", spec: ["runtimeClassName": "process"]))
    #expect(told("runtimeHandler", &story) == nil)
    for step in story.plan(ProcessClassReconciler(), .everything).steps { try story.apply(step) }
    #expect(story.plan(ProcessClassReconciler(), .everything) == .nothing)
    #expect(told("runtimeHandler", &story) == "process")
    story.remove(.object(ObjectKey(.runtimeClass, name: "process")))
    story.lookAtAll()
    #expect(told("runtimeHandler", &story) == "process")
  }

  @Test func `a claim is told once it and a volume of this node name each other`() {
    var story = NodeStory([Dispatcher()])
    func expect(_ words: String) {
      let problem = told("claims", &story)?["c"]?["problem"]?.string ?? ""
      #expect(problem.hasPrefix("persistentvolumeclaim \"c\" " + words))
    }
    let reference: JSONValue = ["namespace": "default", "name": "c"]
    let term: JSONValue = ["matchExpressions": [["key": "disk", "operator": "Exists"]]]
    let volume: JSONValue = [
      "local": ["path": "/data"], "volumeMode": "Filesystem", "capacity": ["storage": "1Gi"],
      "nodeAffinity": ["required": ["nodeSelectorTerms": [term]]],
    ]
    story.put(nodeObject("n1"))
    let volumes: JSONValue = [["name": "v", "persistentVolumeClaim": ["claimName": "c"]]]
    story.put(podObject("p", node: "n1", spec: ["volumes": volumes]))
    expect("not found")
    story.put(object("PersistentVolumeClaim", "c", ["volumeName": "pv"]))
    for member in ["namespace", "name", "uid"] {
      let wrong = reference.replacing(member, "other")
      story.put(object("PersistentVolume", "pv", in: "", volume.replacing("claimRef", wrong)))
      story.lookAtAll()
      expect("is not bound")
    }
    story.put(object("PersistentVolume", "pv", in: "", volume.replacing("claimRef", reference)))
    expect("is bound to pv, whose nodeAffinity excludes n1")
    let bound: JSONValue = ["c": ["volume": "pv", "spec": ["local": ["path": "/data"]]]]
    for labels in [["disk": "ssd"], [:]] as [JSONValue] {
      story.put(nodeObject("n1", labels: labels))
      #expect(told("claims", &story) == bound)
    }
  }

  @Test func `more claims than a Txn can compare are told in several`() {
    var story = NodeStory([Dispatcher()])
    let volumes = (0..<140).map {
      ["persistentVolumeClaim": ["claimName": .string("c\($0)")]] as JSONValue
    }
    story.put(podObject("p", node: "n1", spec: ["volumes": .array(volumes)]))
    #expect(told("claims", &story)?.object?.count == 140)
    #expect(story.committed.allSatisfy { $0.guards.count < 128 })
  }
}
