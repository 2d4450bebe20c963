import Base
import ImageStoreCore
import JSON
import Objects
import Testing

@testable import NodeAgentCore

/// Container pods on a hollow host. The messages are the kubelet's.
@Suite struct `A container pod` {
  private func harness() -> NodeHarness {
    var harness = NodeHarness {
      $0.agent.isHollow = false
      $0.agent.runtime = .containers
    }
    harness.start()
    return harness
  }

  private func put(
    _ harness: inout NodeHarness, _ container: String = #""image":"web:1""#, spec: String = "",
    uid: String = "u1"
  ) {
    let value = """
      {"metadata":{"name":"web","namespace":"default","uid":"\(uid)"},"spec":{\(spec)
      "containers":[{"name":"main",\(container)}]}}
      """
    harness.store.put(Bytes("/nodes/n1/desired/pods/\(uid)"), Bytes(value))
    harness.runUntilIdle()
    harness.advance(.milliseconds(1500))
  }

  private func status(_ harness: NodeHarness) throws -> JSONValue {
    try #require(try harness.report("u1")?["status"])
  }

  private func waiting(_ harness: NodeHarness, _ field: String) throws -> String? {
    try status(harness)["containerStatuses"]?[0]?["state"]?["waiting"]?[field]?.string
  }

  private func file(_ harness: NodeHarness, _ name: String) -> String? {
    guard
      case .files(let files)? = harness.node.host.podResources["u1"]?.volumes?.volumes.first?
        .backing
    else { return nil }
    return files[ByteComparedString(name)]?.bytes.text
  }

  private static let mounting = #""image":"web:1","volumeMounts":[{"name":"v","mountPath":"/v"}]"#
  private static let settings = #""volumes":[{"name":"v","configMap":{"name":"settings"}}],"#

  @Test func `the pod is reported once, with the address that the network assigned`() throws {
    var harness = harness()
    let variable = #"{"name":"IP","valueFrom":{"fieldRef":{"fieldPath":"status.podIP"}}}"#
    put(&harness, #""image":"web:1","env":[\#(variable)]"#)
    let address = try #require(harness.node.host.podResources["u1"]?.address)
    #expect(try status(harness)["podIP"]?.string == address)
    #expect(try status(harness)["hostIP"] == "127.0.0.1")
    #expect(harness.node.desiredState("u1")?["main"]?.spec.environment.last?.value == address)
    #expect(harness.reportCount("u1") == 1)
    harness.deletePod("u1")
    harness.advance(.seconds(1))
    #expect(harness.podEvents.map(\.reason) == ["Pulled", "Created", "Started", "Killing"])
    #expect(harness.node.host.podResources.isEmpty && harness.node.podUIDs.isEmpty)
  }

  @Test(arguments: [("none", ""), ("web:1", #""runtimeClassName":"process","#)])
  func `a pod with image 'none' or runtime class 'process' runs as host processes`(
    image: String, spec: String
  ) throws {
    var harness = harness()
    put(&harness, #""image":"\#(image)","command":["x"]"#, spec: spec)
    #expect(harness.running("u1") == 1 && harness.node.host.podResources.isEmpty)
    #expect(try status(harness)["podIP"] == "127.0.0.1")
  }

  @Test(arguments: [
    (#""schedulingGroup":{"podGroupName":"a"},"#, "", "spec.schedulingGroup"),
    ("", #","ofLaterVersions":1"#, "spec.containers[0].ofLaterVersions"),
  ])
  func `an unsupported field is named in the waiting message`(
    spec: String, extraFields: String, field: String
  ) throws {
    var harness = harness()
    put(&harness, #""image":"web:1""# + extraFields, spec: spec)
    #expect(try waiting(harness, "message") == "this node does not support " + field)
    #expect(harness.running("u1") == 0)
  }

  @Test func `an unknown runtime handler is rejected before any container starts`() throws {
    var harness = harness()
    put(&harness, spec: #""runtimeClassName":"gvisor","#)
    #expect(try waiting(harness, "message")?.hasPrefix(#"no runtime for "gvisor""#) == true)
    #expect(harness.node.desiredState("u1")?["main"] == nil)
  }

  @Test func `a profile that the host cannot enforce is rejected before any container starts`()
    throws
  {
    var harness = harness()
    put(&harness, spec: #""securityContext":{"appArmorProfile":{"type":"RuntimeDefault"}},"#)
    #expect(try waiting(harness, "reason") == "CreateContainerConfigError")
    #expect(try waiting(harness, "message")?.hasPrefix("Cannot enforce AppArmor") == true)
    #expect(harness.node.desiredState("u1")?["main"] == nil)
  }

  /// Kubernetes' "Define a Command and Arguments for a Container".
  @Test(arguments: [
    ("", ["entry", "$(A)"]), (#","command":["c"]"#, ["c"]),
    (#","args":["$(A)"]"#, ["entry", "pod"]),
    (#","command":["c"],"args":["$(B)"]"#, ["c", "$(B)"]),
  ])
  func `the pod's command and args override those of the image`(
    extraFields: String, arguments: [String]
  ) throws {
    var decodingContext = PodDecodingContext()
    decodingContext.runtime = .containers
    let text = """
      {"metadata":{"name":"web"},"spec":{"containers":[{"name":"main","image":"web:1",
      "env":[{"name":"A","value":"pod"}]\(extraFields)}]}}
      """
    let setup = try #require(
      try Pod(decoding: Bytes(text), uid: "u1", for: decodingContext).ociConfiguration)
    var image = UnpackedImage(id: "sha256:1")
    (image.entrypoint, image.command, image.workingDirectory) = (["entry"], ["$(A)"], "/app")
    image.environment = ["PATH=/bin", "A=image", "B=a=b"]
    let spec = try setup.templates[0].makeContainerSpec(
      image: image, in: setup, decodingContext: decodingContext)
    #expect(spec.arguments == arguments && spec.workingDirectory == "/app")
    #expect(
      spec.environment.map { "\($0.name)=\($0.value)" }
        == ["PATH=/bin", "HOSTNAME=web", "A=pod", "B=a=b"])
  }

  @Test func `a failed image pull is reported and retried with backoff`() throws {
    var harness = harness()
    harness.node.host.settings.failures = .always
    put(&harness)
    #expect(try waiting(harness, "reason") == "ErrImagePull")
    harness.node.host.settings.failures = .never
    harness.advance(.seconds(8))
    #expect(try waiting(harness, "reason") == "ImagePullBackOff")
    #expect(
      try waiting(harness, "message")
        == #"Back-off pulling image "web:1": ErrImagePull: simulated failure"#)
    harness.advance(.seconds(1))
    #expect(try harness.phase("u1") == "Running")
  }

  @Test func `the active deadline runs while the pod waits for its image`() throws {
    var harness = harness()
    harness.node.host.settings.failures = .always
    put(&harness, spec: #""activeDeadlineSeconds":5,"#)
    harness.advance(.seconds(6))
    #expect(try status(harness)["reason"] == "DeadlineExceeded")
  }

  @Test(arguments: [(#"{"name":"card","resourceClaimName":"card"}"#, "Running"), ("", "Failed")])
  func `only claims make the terminal phase wait for the teardown`(claim: String, phase: String)
    throws
  {
    var harness = harness()
    put(&harness, spec: #""activeDeadlineSeconds":5,"resourceClaims":[\#(claim)],"#)
    harness.node.host.settings.failures = .always
    harness.advance(.seconds(10))
    #expect(try status(harness)["containerStatuses"]?[0]?["state"]?["terminated"] != nil)
    #expect(try harness.phase("u1") == phase)
    harness.node.host.settings.failures = .never
    harness.advance(.seconds(30))
    #expect(try harness.phase("u1") == "Failed")
  }

  @Test func `the active deadline is not reset when the container or the agent restarts`() throws {
    var harness = harness()
    put(&harness, Self.mounting, spec: Self.settings + #""activeDeadlineSeconds":20,"#)
    harness.advance(.seconds(10))
    harness.store.put("/registry/configmaps/default/settings", "{}")
    harness.advance(.seconds(5))
    #expect(harness.running("u1") == 1)
    harness.killAgent()
    harness.start()
    harness.advance(.seconds(5))
    #expect(try status(harness)["reason"] == "DeadlineExceeded")
  }

  @Test func `a volume is updated from its ConfigMap by a watch that ends with the pod`() throws {
    var harness = harness()
    put(&harness, Self.mounting, spec: Self.settings)
    #expect(try waiting(harness, "message")?.hasSuffix(#"configmap "settings" not found"#) == true)
    for (data, text) in [(#""data":{"a":"blue"}"#, "blue"), (#""binaryData":{"a":"cmVk"}"#, "red")]
    {
      harness.store.put("/registry/configmaps/default/settings", Bytes("{\(data)}"))
      harness.store.put("/registry/configmaps/default/settings2", #"{"data":{"a":"other"}}"#)
      harness.runUntilIdle()
      #expect(file(harness, "a") == text)
    }
    #expect(harness.store.watchCount == 2)
    harness.deletePod("u1")
    harness.advance(.seconds(1))
    #expect(harness.store.watchCount == 1)
  }

  @Test func `a new pod gets a ConfigMap's current values, not those read for an earlier pod`() {
    var harness = harness()
    let container = #""image":"web:1","envFrom":[{"configMapRef":{"name":"settings"}}]"#
    for (uid, colour) in [("u1", "blue"), ("u2", "red")] {
      harness.store.put(
        "/registry/configmaps/default/settings", Bytes(#"{"data":{"A":"\#(colour)"}}"#))
      put(&harness, container, uid: uid)
      #expect(harness.node.desiredState(uid)?["main"]?.spec.environment.last?.value == colour)
    }
    #expect(harness.node.desiredState("u1")?["main"]?.attempt == 1)
  }

  @Test func `a token is renewed after 80 percent of its lifetime`() throws {
    var harness = harness()
    let source = #"{"serviceAccountToken":{"path":"token","expirationSeconds":600}}"#
    put(
      &harness, Self.mounting,
      spec: #""volumes":[{"name":"v","projected":{"sources":[\#(source)]}}],"#)
    let first = try #require(file(harness, "token"))
    harness.advance(.seconds(475))
    #expect(file(harness, "token") == first)
    harness.advance(.seconds(10))
    #expect(try #require(file(harness, "token")) != first)
  }

  @Test func `a container is restarted while the store is unavailable`() {
    var harness = NodeHarness {
      $0.agent.isHollow = false
      $0.agent.runtime = .containers
      $0.runtime.exits = .always
    }
    harness.start()
    harness.store.put("/registry/configmaps/default/settings", #"{"data":{"a":"blue"}}"#)
    put(&harness, Self.mounting, spec: Self.settings)
    let attempt = harness.node.desiredState("u1")?["main"]?.attempt ?? .max
    harness.killAgent()
    harness.isPartitioned = true
    harness.start()
    harness.advance(.seconds(120))
    #expect(harness.node.desiredState("u1")?["main"]?.attempt ?? 0 > attempt)
  }

  @Test func `a resize is applied in place, is deferred, or restarts the container`()
    throws
  {
    var harness = harness()
    func resize(cpu: Int, memory: String = "64Mi") throws -> String {
      put(
        &harness,
        """
        "image":"web:1","resources":{"requests":{"cpu":"\(cpu)","memory":"\(memory)"}},
        "resizePolicy":[{"resourceName":"memory","restartPolicy":"RestartContainer"}]
        """)
      let containerStatus = try status(harness)["containerStatuses"]?[0]
      let pending = try status(harness)["conditions"]?.array?.first {
        $0["type"] == "PodResizePending"
      }
      return "\(containerStatus?["resources"]?["requests"]?["cpu"]?.string ?? "") cores, "
        + "\(containerStatus?["restartCount"]?.int64 ?? -1) restarts \(pending?["reason"]?.string ?? "")"
    }
    #expect(try resize(cpu: 1) == "1 cores, 0 restarts ")
    #expect(try resize(cpu: 2) == "2 cores, 0 restarts ")
    #expect(try resize(cpu: 9) == "2 cores, 0 restarts Infeasible")
    put(&harness, #""image":"web:1","resources":{"requests":{"cpu":"5"}}"#, uid: "u2")
    #expect(try resize(cpu: 4) == "2 cores, 0 restarts Deferred")
    harness.deletePod("u2")
    harness.advance(.seconds(6))
    #expect(harness.node.desiredState("u1")?.resources.total.requests.cpuMillicores == 4000)
    #expect(try resize(cpu: 4, memory: "96Mi") == "4 cores, 1 restarts ")
    let applied = ["ResizeStarted", "ResizeCompleted"]
    let reasons = harness.podEvents.map(\.reason).filter { $0.contains("Resize") }
    #expect(reasons == applied + ["ResizeInfeasible", "ResizeDeferred"] + applied + applied)
  }

  @Test func `a pod-level resize reaches the containers that inherit its limit`() throws {
    var harness = harness()
    let debugger = #""ephemeralContainers":[{"name":"debug","image":"shell"}],"#
    for amount in ["64Mi", "0.5Gi", "32Mi"] {
      put(&harness, spec: debugger + #""resources":{"limits":{"memory":"\#(amount)"}},"#)
      let (status, quantity) = (CoreV1.PodStatus(value: try status(harness)), Quantity(amount))
      #expect(status.resources?.limits["memory"] == quantity)
      #expect(status.allocatedResources["memory"] == quantity)
      #expect(status.conditions["PodResizeInProgress"] == nil)
      #expect(status.allContainerStatuses.map(\.resources) == [.empty, .empty])
      let limits = harness.node.desiredState("u1")?.containers.map {
        $0.spec.oci?.resources.limits.memoryBytes
      }
      #expect(limits == [quantity?.value, quantity?.value])
    }
  }

  @Test(arguments: [false, true])
  func `the downward API shows the allocated limit while a resize is deferred`(isPodLevel: Bool) {
    var harness = harness()
    func resize(cpu: Int, memory: String, image: String) {
      let resources = """
        "resources":{"limits":{"memory":"\(memory)"},"requests":{"cpu":"\(cpu)"}}
        """
      let field = """
        "resourceFieldRef":{"containerName":"main","resource":"limits.memory","divisor":"1Mi"}
        """
      let container = """
        "image":"\(image)","volumeMounts":[{"name":"v","mountPath":"/v"}],
        "env":[{"name":"LIMIT","valueFrom":{\(field)}}]
        """
      let volumes = #""volumes":[{"name":"v","downwardAPI":{"items":[{"path":"a",\#(field)}]}}],"#
      put(
        &harness, container + (isPodLevel ? "" : "," + resources),
        spec: volumes + (isPodLevel ? resources + "," : ""))
    }
    resize(cpu: 1, memory: "100Mi", image: "web:1")
    put(&harness, #""image":"web:1","resources":{"requests":{"cpu":"5"}}"#, uid: "u2")
    // The new image restarts the container, which resolves its variables again.
    resize(cpu: 4, memory: "500Mi", image: "web:2")
    harness.advance(.seconds(6))
    let restarted = harness.node.desiredState("u1")?["main"]
    #expect(restarted?.attempt == 2)
    #expect(restarted?.spec.environment.last?.value == "100")
    #expect(file(harness, "a") == "100")
    harness.deletePod("u2")
    harness.advance(.seconds(6))
    #expect(file(harness, "a") == "500")
  }

  @Test func `an invalid ephemeral container does not affect the other containers`() throws {
    var harness = harness()
    put(&harness)
    let debuggers = #"{"name":"bad","image":"sh","ofLaterVersions":1},{"name":"good","image":"sh"}"#
    put(&harness, spec: #""ephemeralContainers":[\#(debuggers)],"#)
    #expect(harness.node.runtime.running.map(\.container) == ["main", "good"])
    let containerStatus = try status(harness)["ephemeralContainerStatuses"]
    #expect(containerStatus?[0]?["state"]?["waiting"]?["reason"] == "CreateContainerConfigError")
  }

  @Test(arguments: [("kube-root-ca.crt", 1), ("settings", 0)])
  func `after a reboot the pod starts without the store, unless it needs its own ConfigMap`(
    configMap: String, running: Int
  ) {
    var harness = harness()
    let key = Bytes("/registry/configmaps/default/\(configMap)")
    harness.store.put(key, Bytes(#"{"data":{"a":"text"}}"#))
    let parts = #"{"configMap":{"name":"\#(configMap)"}},{"serviceAccountToken":{"path":"t"}}"#
    put(
      &harness, Self.mounting,
      spec: #""volumes":[{"name":"v","projected":{"sources":[\#(parts)]}}],"#)
    harness.reboot()
    harness.isPartitioned = true
    harness.start()
    harness.advance(.seconds(9))
    #expect(harness.running("u1") == 0)
    harness.advance(.seconds(2))
    #expect(harness.running("u1") == running)
    harness.isPartitioned = false
    harness.failPendingCalls()
    harness.advance(.seconds(10))
    #expect(harness.running("u1") == 1 && file(harness, "a") == "text")
  }

  /// Kubernetes' "Init Containers": if the pod restarts, all of them must execute again.
  @Test func `init containers run again after a reboot, but not after an agent crash`() {
    var harness = harness()
    put(&harness, spec: #""initContainers":[{"name":"first","image":"sh"}],"#)
    for (isRebooted, attempt) in [(false, 1), (true, 2)] {
      if isRebooted { harness.reboot() } else { harness.killAgent() }
      harness.start()
      harness.advance(.seconds(2))
      #expect(harness.node.desiredState("u1")?.containers.map(\.attempt) == [attempt, attempt])
      #expect(harness.running("u1") == 1)
    }
  }
}
