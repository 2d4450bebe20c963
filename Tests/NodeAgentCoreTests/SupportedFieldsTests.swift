import Base
import JSON
import Objects
import Testing

@testable import NodeAgentCore

/// A field that affects what runs is either supported or rejected by name.
@Suite struct `Pod fields for host processes` {
  private func decode(
    spec: String = "", container: String = "", isAdopted: Bool = false
  ) throws(PodError) -> Pod {
    var decodingContext = PodDecodingContext()
    decodingContext.node = "n1"
    decodingContext.addresses = PodAddresses(host: ["10.0.0.7"])
    decodingContext.allocatable.cpuMilli = 4000
    if isAdopted { decodingContext.startedEnvironments = ["main": []] }
    let text = """
      {"metadata":{"name":"web","namespace":"shop","labels":{"app":"a b"}},"spec":{\(spec)
      "containers":[{"name":"main","command":["x"]\(container)}]}}
      """
    return try Pod(decoding: Bytes(text), uid: "u1", for: decodingContext)
  }

  private static let token = """
    "volumes":[{"name":"kube-api-access-x7","projected":{"sources":[]}}],
    """

  @Test(arguments: [
    (#""volumes":[{"name":"data","emptyDir":{}}],"#, "", "spec.volumes[0]"),
    (#""runtimeClassName":"gvisor","#, "", "spec.runtimeClassName"),
    (#""hostAliases":[{"ip":"10.0.0.1"}],"#, "", "spec.hostAliases"),
    (#""dnsPolicy":"None","#, "", "spec.dnsPolicy"),
    (#""hostUsers":false,"#, "", "spec.hostUsers"),
    (#""resources":{"limits":{"memory":"64Mi"}},"#, "", "spec.resources"),
    (#""securityContext":{"fsGroup":7},"#, "", "spec.securityContext.fsGroup"),
    (#""ofLaterVersions":{"a":1},"#, "", "spec.ofLaterVersions"),
    (
      token, #","volumeMounts":[{"name":"kube-api-access-x7"},{"name":"data"}]"#,
      "spec.containers[0].volumeMounts[1]"
    ),
    ("", #","securityContext":{"runAsUser":7}"#, "spec.containers[0].securityContext.runAsUser"),
    (
      "", #","securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}}"#,
      "spec.containers[0].securityContext.allowPrivilegeEscalation, "
        + "spec.containers[0].securityContext.capabilities"
    ),
    (
      "", #","env":[{"name":"A","valueFrom":{"fileKeyRef":{"volumeName":"v"}}}]"#,
      "spec.containers[0].env[0].valueFrom.fileKeyRef"
    ),
    ("", #","tty":true"#, "spec.containers[0].tty"),
    ("", #","lifecycle":{"stopSignal":"SIGUSR1"}"#, "spec.containers[0].lifecycle.stopSignal"),
  ])
  func `a field that host processes do not support is named in the error`(
    spec: String, container: String, fields: String
  ) {
    #expect {
      try decode(spec: spec, container: container)
    } throws: { error in
      let message = (error as? PodError)?.message
      return message == "this node runs pods directly on the host, without a container, "
        + "and does not support " + fields
    }
    // The pod was started by an agent that ignored unknown fields, and must keep running.
    #expect(throws: Never.self) {
      try decode(spec: spec, container: container, isAdopted: true)
    }
  }

  /// The fields that the API server adds to every pod.
  @Test func `the default fields of every pod are accepted`() throws {
    let spec =
      Self.token + """
        "dnsPolicy":"ClusterFirst","restartPolicy":"Always","securityContext":{},"priority":0,
        "schedulerName":"default-scheduler","serviceAccountName":"default","enableServiceLinks":true,
        "preemptionPolicy":"PreemptLowerPriority","tolerations":[{"operator":"Exists"}],
        "terminationGracePeriodSeconds":30,"nodeName":"n1",
        """
    let container = """
      ,"volumeMounts":[{"name":"kube-api-access-x7","mountPath":"/a","readOnly":true}],
      "terminationMessagePath":"/dev/termination-log","terminationMessagePolicy":"File",
      "imagePullPolicy":"Always","resources":{},"ports":[{"containerPort":80}]
      """
    #expect(try decode(spec: spec, container: container).name == "web")
  }

  /// core/v1 EnvVarSource, as the kubelet resolves it.
  @Test func `downward API variables resolve to pod and node values`() throws {
    func field(_ name: String, _ path: String) -> String {
      #"{"name":"\#(name)","valueFrom":{"fieldRef":{"fieldPath":"\#(path)"}}}"#
    }
    func resource(_ name: String, _ path: String, _ divisor: String) -> String {
      #"{"name":"\#(name)","valueFrom":{"resourceFieldRef":{"resource":"\#(path)","#
        + #""divisor":"\#(divisor)"}}}"#
    }
    let variables = [
      field("NAME", "metadata.name"), field("UID", "metadata.uid"), field("NODE", "spec.nodeName"),
      field("IP", "status.podIP"), field("APP", "metadata.labels['app']"),
      resource("CPU", "limits.cpu", "0"), resource("MILLI", "requests.cpu", "1m"),
      resource("MEMORY", "limits.memory", "1Mi"), #"{"name":"ALL","value":"$(NAME)/$(CPU)"}"#,
    ]
    let container = """
      ,"resources":{"requests":{"cpu":"250m"},"limits":{"memory":"1500Ki"}},
      "env":[\(variables.joined(separator: ","))]
      """
    let pod = try decode(container: container)
    #expect(
      pod.containers[0].environment.map(\.value)
        == ["web", "u1", "n1", "10.0.0.7", "a b", "4", "250", "2", "web/4"])
  }

  @Test func `probes and hooks are decoded with Kubernetes' defaults and named ports`() throws {
    let container = """
      ,"ports":[{"name":"web","containerPort":8080}],
      "readinessProbe":{"httpGet":{"path":"ready","port":"web","scheme":"HTTPS",
      "httpHeaders":[{"name":"X-A","value":"1"}]},"periodSeconds":0,"failureThreshold":7},
      "livenessProbe":{"grpc":{"port":9000,"service":"s"}},
      "startupProbe":{"tcpSocket":{"port":"81"}},
      "lifecycle":{"preStop":{"sleep":{"seconds":3}},"postStart":{"exec":{"command":["a"]}}}
      """
    let traits = try #require(try decode(container: container).traits["main"])
    var get = ContainerAction.HTTPGet(port: 8080)
    get.isSecure = true
    get.path = "/ready"
    get.headers = [EnvironmentVariable("X-A", "1")]
    var readiness = Probe(.httpGet(get))
    readiness.failureThreshold = 7
    #expect(traits.readiness == readiness && readiness.periodSeconds == 10)
    #expect(traits.liveness == Probe(.grpc(port: 9000, service: "s")))
    #expect(traits.startup == Probe(.tcpSocket(host: "", port: 81)))
    #expect(traits.preStop == .sleep(seconds: 3) && traits.postStart == .exec(["a"]))
    #expect(throws: PodError.self) {
      try decode(container: #","livenessProbe":{"tcpSocket":{"port":"nobody"}}"#)
    }
  }
}
