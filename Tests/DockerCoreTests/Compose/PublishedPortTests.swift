import JSON
import KubeClientCore
import Objects
import Testing

@testable import DockerCore

@Suite struct `A published port without a fixed host port` {
  private func translate(_ ports: String, scale: Int = 1, isNew: Bool = true) throws
    -> ProjectTranslation
  {
    let fixture = ProjectFixture(web: "ports: \(ports)", "scale: \(scale)", "restart: always")
    var translation = ProjectTranslation(try fixture.project())
    translation.enableStableIdentity { _ in isNew }
    return translation
  }

  private func template(_ translation: ProjectTranslation) -> JSONValue {
    translation.workload(of: translation.project.services[0]).at("spec", "template")
  }

  @Test func `the node is asked for each port, whatever the number of replicas`() throws {
    let ports = "[80, '8000-8010:81/udp', '127.0.0.1::82', '9000:83']"
    let translation = try translate(ports)
    let service = translation.project.services[0]
    #expect(
      service.hostPortRequests == "0.0.0.0::80/tcp 0.0.0.0:8000-8010:81/udp 127.0.0.1::82/tcp")
    #expect(translation.nodePortService(of: service) == .none)
    let container = Container(pod: template(translation))
    #expect(container.spec.ports.map(\.hostPort) == [0, 0, 0, 9000])
    #expect(try template(translate(ports, scale: 3)) == template(translation))
  }

  @Test func `containers of an earlier release keep their ports`() throws {
    let translation = try translate("[80, '8000-8010:81']", scale: 2, isNew: false)
    let service = translation.project.services[0]
    #expect(service.hostPortRequests == nil)
    #expect(translation.nodePortService(of: service) != .none)
    #expect(Container(pod: template(translation)).spec.ports.map(\.hostPort) == [0, 8000])
    #expect(service.sharedHostPortError(advice: "") != nil)
  }

  @Test func `a range needs a port for each replica`() throws {
    #expect(try translate("['8000-8001:80']", scale: 2).project.swarmOnlyFindings.isEmpty)
    for (ports, scale) in [("['8000-8001:80']", 3), ("['30000-30010:80']", 2)] {
      #expect(try translate(ports, scale: scale).project.swarmOnlyFindings.map(\.isError) == [true])
    }
  }

  @Test func `a port with a host IP never becomes a node port`() throws {
    let translation = try translate("['127.0.0.1::80']", isNew: false)
    var service = translation.project.services[0]
    service.prefersNodePorts = true
    #expect(translation.nodePortService(of: service) == .none)
    #expect(translation.project.manifestFindings.map(\.isError) == [true])
    #expect(throws: ComposeFinding.self) { try DeploySettings(service) }
  }

  @Test func `a running container whose node reports the ports has started`() throws {
    let translation = try translate("[80]")
    let service = translation.project.services[0]
    let goal = ServiceWaitCondition(
      .started, of: service, workload: translation.workload(of: service))
    let running: JSONValue = ["containerStatuses": [["state": ["running": [:]]]]]
    let pod = template(translation).merging(["status": running])
    let condition: JSONValue = ["type": "HostPortsAllocated", "message": "0.0.0.0:61007:80/tcp"]
    let reported = Container(pod: pod.merging(["status": ["conditions": [condition]]]))
    #expect(goal.progress([reported]) == .reached("started"))
    #expect(reported.publishedPorts([]).map(\.description) == ["0.0.0.0:61007->80/tcp"])
  }
}
