import Base
import JSON
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `Host resource reservations, runtimes and security modules` {
  private let host = HostInfo(hostName: "h", processors: 16, memoryKibibytes: 32 << 20)

  // The example in Kubernetes' "Reserve Compute Resources for System Daemons".
  @Test
  func `reservations add up, and the eviction threshold lowers allocatable but no cgroup limit`() {
    var resources = NodeResourceSettings()
    let amounts: [(NodeResourceSettings.Resource, String)] = [
      (.cpu, "1"), (.memory, "2Gi"), (.cpu, "500m"), (.memory, "1Gi"), (.pid, "1000"),
    ]
    #expect(amounts.map { resources.addReservation($0, $1) }.allSatisfy { $0 })
    var eviction = EvictionSettings()
    eviction.hard[.memory] = EvictionThreshold("512Mi")
    let allocatable = resources.allocatable(on: host, eviction: eviction)
    #expect(allocatable.cpuMillicores == 14_500 && allocatable.memoryKibibytes == 57 << 19)
    #expect(
      resources.parentCgroupSettings(.v1, on: host, pidCapacity: 32768) == [
        .init("cpu.shares", "14848"), .init("pids.max", "31768"),
        .init("memory.limit_in_bytes", "\(29 << 30)"),
      ])
  }

  @Test func `a memory reservation above the capacity sets no cgroup memory limit for pods`() {
    var resources = NodeResourceSettings()
    #expect(
      [resources.addReservation(.memory, "8Ei"), resources.addReservation(.memory, "8Ei")] == [
        true, true,
      ])
    let settings = resources.parentCgroupSettings(.v2, on: host, pidCapacity: nil)
    #expect(settings.map(\.file) == ["cpu.weight", "pids.max"])
    #expect(resources.allocatable(on: host, eviction: EvictionSettings()).memoryKibibytes == 0)
  }

  @Test func `crun is the default runtime if runc is missing, unless a default is configured`()
    throws
  {
    var handlers = RuntimeHandlers.wellKnown
    #expect(
      try handlers.resolvingInstalledHandlers { _ in true }.runtimeExecutable(of: "") == "runc")
    let onlyCrun = handlers.resolvingInstalledHandlers { $0 == "crun" }
    #expect(try onlyCrun.runtimeExecutable(of: "") == "crun")
    #expect(throws: PodError.self) { try onlyCrun.runtimeExecutable(of: "runc") }
    handlers.defaultName = "nvidia"
    #expect(
      try handlers.resolvingInstalledHandlers { $0 == "crun" }.runtimeExecutable(of: "")
        == "nvidia-container-runtime")
  }

  private func profile(
    _ context: JSONValue, pod: JSONValue = nil, annotation: JSONValue? = nil,
    on modules: SecurityModules
  ) throws -> ContainerSecurityContext.Profile {
    let container = PodReader(["name": "c", "securityContext": context], path: "c")
    let spec: JSONValue = ["securityContext": pod]
    let annotations = JSONValue.objectOmittingNils([
      "container.apparmor.security.beta.kubernetes.io/c": annotation
    ])
    var security = try ContainerSecurityContext(container, pod: PodReader(spec, path: "spec"))
    try security.resolveAppArmor(
      of: CoreV1.Container(container),
      in: CoreV1.Pod(value: ["metadata": ["annotations": annotations], "spec": spec]), on: modules)
    return security.appArmor
  }

  @Test func `the default AppArmor profile applies unless the pod opts out`() throws {
    var modules = SecurityModules(hasAppArmor: true)
    let standard = ContainerSecurityContext.Profile.localhost("keelson-default")
    let unconfined: JSONValue = ["appArmorProfile": ["type": "Unconfined"]]
    let requested: JSONValue = ["appArmorProfile": ["type": "RuntimeDefault"]]
    let builds: JSONValue = [
      "seccompProfile": ["type": "Localhost", "localhostProfile": "keelson.dev/builds"]
    ]
    #expect(try profile(nil, on: modules) == standard)
    #expect(try profile(requested, pod: unconfined, on: modules) == standard)
    #expect(try profile(builds, pod: requested, on: modules) == standard)
    #expect(try profile(nil, annotation: "localhost/mine", on: modules) == .localhost("mine"))
    #expect(try profile(nil, pod: unconfined, on: modules) == .unconfined)
    #expect(try profile(nil, annotation: "unconfined", on: modules) == .unconfined)
    for context in [unconfined, builds, ["privileged": true]] {
      #expect(try profile(context, on: modules) == .unconfined)
    }
    #expect(try profile(nil, on: SecurityModules()) == .unconfined)
    modules.defaultProfileFailure = "no parser"
    #expect(try profile(nil, on: modules) == .unconfined)
    let error = #expect(throws: PodError.self) { try profile(requested, on: modules) }
    #expect(error?.message.hasSuffix("no parser") == true)
  }

  @Test func `enforcing SELinux accepts only options that request no confinement`() throws {
    let modules = SecurityModules(enforcesSELinux: true)
    _ = try profile(["seLinuxOptions": ["type": "spc_t", "level": "s0"]], on: modules)
    #expect(throws: PodError.self) {
      try profile(["seLinuxOptions": ["type": "container_t"]], on: modules)
    }
  }
}
