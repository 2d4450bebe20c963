import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `The backends of a Service` {
  @Test(arguments: 0..<4) func `each backend has the ports of its own pod`(seed: Int) throws {
    var random = PRNG(seed: UInt64(seed))
    func randomContainers(port name: JSONValue) -> JSONValue {
      let number: JSONValue = random.randomBelow(2) == 0 ? 8080 : 9090
      let port: JSONValue = ["name": name, "containerPort": number]
      return [["name": name, "restartPolicy": "Always", "ports": [port]]]
    }
    let pods = (0..<30).map { index -> StoredObject in
      let spec: JSONValue = [
        "containers": randomContainers(port: "web"),
        "initContainers": randomContainers(port: "proxy"),
      ]
      return .of(
        podObject(
          "p\(index)", meta: ["labels": ["app": "a"]], spec: spec,
          status: ["podIP": .string("10.1.0.\(index)")]))
    }
    let ports: JSONValue = [
      ["name": "web", "port": 80, "targetPort": "web"],
      ["name": "proxy", "port": 81, "targetPort": "proxy"],
    ]
    let object = StoredObject.of([
      "apiVersion": "v1", "kind": "Service", "metadata": ["name": "s", "namespace": "default"],
      "spec": ["selector": ["app": "a"], "ports": ports],
    ])
    let service = try #require(ServicePods(object))
    let backends = service.backends(in: ClusterView(pods))
    #expect(backends.count == pods.count)
    for backend in backends {
      #expect(backend.ports == EndpointPorts(service.resolvePorts(on: backend.pod)))
    }
  }
}
