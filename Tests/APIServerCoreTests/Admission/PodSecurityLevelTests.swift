import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

/// The messages are those of k8s.io/pod-security-admission 0.33.
@Suite struct `Pod Security` {
  private static let confined = """
    securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}},
    containers: [{name: c, image: a,
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}}]
    """
  private static let plain = "containers: [{name: c, image: a}]"
  private static let onHost = "hostPID: true, \(plain)"
  private static let pods = "/api/v1/namespaces/v/pods"

  private func yaml(_ text: String) throws -> JSONValue {
    try YAMLDocument.documents(in: Bytes(text))[0].value
  }

  private func pod(_ spec: String, name: String = "p") throws -> JSONValue {
    try yaml(
      "{apiVersion: v1, kind: Pod, metadata: {name: \(name), namespace: v}, spec: {\(spec)}}")
  }

  @discardableResult
  private func label(_ cluster: AdmissionCluster, _ labels: KeyValuePairs<String, String>)
    -> APIResponse
  {
    let members = labels.map {
      JSONObject.Member(name: "pod-security.kubernetes.io/\($0)", value: .string($1))
    }
    return cluster.harness.mergePatch(
      "/api/v1/namespaces/v", with: ["metadata": ["labels": .object(JSONObject(members))]])
  }

  private func warnings(_ response: APIResponse) -> [String] {
    response.fields.values(of: "warning").map { String($0.text.dropFirst(7).dropLast()) }
      .map { $0.replacing("\\\"", with: "\"") }
  }

  /// Returns the violations for which the pod is rejected, or nil if it is admitted.
  private func violations(_ spec: String, _ level: String, _ version: String = "latest") throws
    -> String?
  {
    let cluster = AdmissionCluster([])
    label(cluster, ["enforce": level, "enforce-version": version])
    let response = cluster.harness.send("POST", Self.pods, body: try pod(spec))
    guard response.code != 201 else { return nil }
    let lead = "pods \"p\" is forbidden: violates PodSecurity \"\(level):\(version)\": "
    return response.json["message"]?.string?.replacing(lead, with: "")
  }

  @Test(arguments: AdmissionPath.allCases)
  func `a violating pod is rejected on every write path`(writePath: AdmissionPath) throws {
    var cluster = AdmissionCluster([])
    label(cluster, ["enforce": "baseline"])
    #expect(
      cluster.write(try pod(Self.onHost), on: writePath)
        == .rejected(
          code: 403, reason: "Forbidden",
          message: #"pods "p" is forbidden: violates PodSecurity "baseline:latest": "#
            + "host namespaces (hostPID=true)"))
  }

  @Test func `the error lists everything that the baseline level forbids`() throws {
    let spec = """
      hostIPC: true, volumes: [{name: h, hostPath: {path: /}}],
      securityContext: {seccompProfile: {type: Unconfined}, seLinuxOptions: {type: spc_t},
        sysctls: [{name: kernel.msgmax, value: "1"}]},
      initContainers: [{name: i, image: a, ports: [{containerPort: 1, hostPort: 81}],
        securityContext: {seLinuxOptions: {user: u}, appArmorProfile: {type: Unconfined}}}],
      containers: [{name: c, image: a, ports: [{containerPort: 1, hostPort: 80}],
        securityContext: {privileged: true, capabilities: {add: [SYS_ADMIN, CHOWN, NET_RAW]}}}]
      """
    let expected = [
      #"forbidden AppArmor profile (container "i" must not set AppArmor profile type to "Unconfined")"#,
      #"non-default capabilities (container "c" must not include "NET_RAW", "SYS_ADMIN" in "#
        + "securityContext.capabilities.add)",
      "host namespaces (hostIPC=true)", #"hostPath volumes (volume "h")"#,
      #"hostPort (containers "i", "c" use hostPorts 80, 81)"#,
      #"privileged (container "c" must not set securityContext.privileged=true)"#,
      #"seLinuxOptions (pod and container "i" set forbidden securityContext.seLinuxOptions: "#
        + #"type "spc_t"; user may not be set)"#,
      #"seccompProfile (pod must not set securityContext.seccompProfile.type to "Unconfined")"#,
      "forbidden sysctls (kernel.msgmax)",
    ]
    #expect(try violations(spec, "baseline") == expected.joined(separator: ", "))
    #expect(try violations(spec, "privileged") == nil)
    #expect(try violations(Self.plain, "baseline") == nil)
  }

  @Test func `the error lists everything that the restricted level requires`() throws {
    let spec = "volumes: [{name: h, hostPath: {path: /}}], securityContext: {runAsUser: 0}, "
    let expected = [
      #"allowPrivilegeEscalation != false (container "c" must set "#
        + "securityContext.allowPrivilegeEscalation=false)",
      #"unrestricted capabilities (container "c" must set securityContext.capabilities.drop=["ALL"])"#,
      #"restricted volume types (volume "h" uses restricted volume type "hostPath")"#,
      #"runAsNonRoot != true (pod or container "c" must set securityContext.runAsNonRoot=true)"#,
      "runAsUser=0 (pod must not set runAsUser=0)",
      #"seccompProfile (pod or container "c" must set securityContext.seccompProfile.type to "#
        + #""RuntimeDefault" or "Localhost")"#,
    ]
    #expect(try violations(spec + Self.plain, "restricted") == expected.joined(separator: ", "))
    #expect(try violations(Self.confined, "restricted") == nil)
  }

  @Test func `the version label selects the policy version`() throws {
    let sysctl =
      "securityContext: {sysctls: [{name: net.ipv4.tcp_rmem, value: '1'}]}, \(Self.plain)"
    #expect(try violations(sysctl, "baseline", "v1.31") == "forbidden sysctls (net.ipv4.tcp_rmem)")
    #expect(try violations(sysctl, "baseline", "v1.32") == nil)
    let windows = "os: {name: windows}, securityContext: {runAsNonRoot: true}, \(Self.plain)"
    #expect(try violations(windows, "restricted", "v1.24") != nil)
    #expect(try violations(windows, "restricted", "v1.25") == nil)
  }

  @Test func `a label with an invalid level or version is rejected`() {
    let response = label(AdmissionCluster([]), ["enforce": "strict", "warn-version": "1.30"])
    #expect(
      response.json["message"]?.string
        == #"Namespace "v" is invalid: [metadata.labels[pod-security.kubernetes.io/enforce]: "#
        + #"Invalid value: "strict": must be one of privileged, baseline, restricted, "#
        + #"metadata.labels[pod-security.kubernetes.io/warn-version]: Invalid value: "1.30": "#
        + #"must be "latest" or "v1.x"]"#)
  }

  @Test func `a stricter level warns about existing pods and still allows updating them`() throws {
    let cluster = AdmissionCluster(
      try [pod(Self.onHost, name: "b"), pod(Self.onHost, name: "a"), pod(Self.plain)])
    #expect(
      warnings(label(cluster, ["enforce": "baseline"])) == [
        #"existing pods in namespace "v" violate the new PodSecurity enforce level "#
          + #""baseline:latest""#, "a (and 1 other pod): host namespaces",
      ])
    let labelled: JSONValue = ["metadata": ["labels": ["x": "y"]]]
    #expect(cluster.harness.mergePatch(Self.pods + "/a", with: labelled).code == 200)
    var strategic = HeaderFields()
    strategic.append("content-type", "application/strategic-merge-patch+json")
    func patch(_ path: String, _ spec: String) throws -> Int {
      cluster.harness.send(
        "PATCH", Self.pods + path, fields: strategic, body: try yaml("{spec: {\(spec)}}")
      ).code
    }
    #expect(try patch("/a", "containers: [{name: c, image: b}]") == 403)
    let debugger = "ephemeralContainers: [{name: e, image: a, securityContext: {privileged: true}}]"
    #expect(try patch("/p/ephemeralcontainers", debugger) == 403)
    #expect(
      try patch("/p/ephemeralcontainers", "ephemeralContainers: [{name: e, image: a}]") == 200)
  }

  @Test(arguments: ["enforce", "warn"])
  func `a violating workload template gets a warning and is stored`(mode: String) throws {
    let cluster = AdmissionCluster([])
    label(cluster, [mode: "baseline"])
    let job = """
      {metadata: {name: j}, spec: {schedule: "@daily", jobTemplate: {spec: {template: {spec: {
        restartPolicy: Never, \(Self.onHost)}}}}}}
      """
    let response = cluster.harness.send(
      "POST", "/apis/batch/v1/namespaces/v/cronjobs", body: try yaml(job))
    #expect(response.code == 201)
    #expect(
      warnings(response)
        == [#"would violate PodSecurity "baseline:latest": host namespaces (hostPID=true)"#])
  }
}
