import JSON
import Objects
import ReconcilerKit
import Testing

/// The validation that the API reference requires for PodSecurityContext, SecurityContext, PodOS
/// and ContainerResizePolicy.
@Suite struct `Pod security validation` {
  private func errors(_ path: String, _ value: JSONValue) -> [String] {
    let pod = podManifest.with(path, value)
    let rejection = ClusterHistory().rejection(of: .create(.pod, pod.members))
    guard case .invalid(_, _, let errors)? = rejection else { return [] }
    return errors.map { "\($0.path): \($0.message)" }
  }

  @Test(arguments: ["spec", "spec.containers.0"])
  func `a security profile needs a valid type and location`(parentPath: String) {
    func profileErrors(_ field: String, _ profile: JSONValue) -> [String] {
      errors(
        "\(parentPath).securityContext", .object(JSONObject([.init(name: field, value: profile)]))
      )
      .map { error in
        let parts = error.split(separator: "\(field).", maxSplits: 1)
        return String(parts.last ?? "")
      }
    }
    let types = "supported values: \"Localhost\", \"RuntimeDefault\", \"Unconfined\""
    for (field, name) in [("seccompProfile", "seccomp"), ("appArmorProfile", "AppArmor")] {
      for good: JSONValue in [
        ["type": "RuntimeDefault"], ["type": "Unconfined"],
        ["type": "Localhost", "localhostProfile": "a/b.json"],
      ] {
        #expect(profileErrors(field, good) == [])
      }
      #expect(
        profileErrors(field, ["type": "runtime/default"])
          == ["type: Unsupported value: \"runtime/default\": \(types)"])
      #expect(
        profileErrors(field, [:]) == ["type: Required value: type is required when \(field) is set"]
      )
      #expect(
        profileErrors(field, ["type": "Localhost"])
          == ["localhostProfile: Required value: must be set when \(name) type is Localhost"])
      #expect(
        profileErrors(field, ["type": "Unconfined", "localhostProfile": "a"])
          == [
            "localhostProfile: Invalid value: \"a\": can only be set when \(name) type is Localhost"
          ])
    }
    #expect(
      profileErrors("seccompProfile", ["type": "Localhost", "localhostProfile": "../a"])
        == ["localhostProfile: Invalid value: \"../a\": must not contain '..'"])
    #expect(
      profileErrors("appArmorProfile", ["type": "Localhost", "localhostProfile": " a"])
        == ["localhostProfile: Invalid value: \" a\": must not be padded with whitespace"])
  }

  @Test func `the pod-level security settings are validated`() {
    #expect(
      errors("spec.securityContext", ["fsGroupChangePolicy": "Never"]) == [
        "spec.securityContext.fsGroupChangePolicy: Unsupported value: \"Never\": "
          + "supported values: \"Always\", \"OnRootMismatch\""
      ])
    #expect(
      errors("spec.securityContext", ["supplementalGroupsPolicy": "All"]) == [
        "spec.securityContext.supplementalGroupsPolicy: Unsupported value: \"All\": "
          + "supported values: \"Merge\", \"Strict\""
      ])
    #expect(
      errors(
        "spec.securityContext",
        [
          "sysctls": [
            ["name": "kernel.shm_rmid_forced", "value": "0"], ["name": "net/ipv4/ip_forward"],
            ["name": "Kernel", "value": "1"], ["value": "1"], ["name": "net/ipv4/ip_forward"],
          ]
        ]) == [
          "spec.securityContext.sysctls[2].name: Invalid value: \"Kernel\": must have at most 253 "
            + "characters and match regex "
            + #"([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?"#,
          "spec.securityContext.sysctls[3].name: Required value",
          "spec.securityContext.sysctls[4].name: Duplicate value: \"net/ipv4/ip_forward\"",
        ])
    let shared = podManifest.with("spec.hostPID", true).with("spec.shareProcessNamespace", true)
    #expect(
      ClusterHistory().rejection(of: .create(.pod, shared.members))?.message.hasSuffix(
        "ShareProcessNamespace and HostPID cannot both be enabled") == true)
    #expect(
      errors("spec.os", ["name": "darwin"]) == [
        "spec.os: Unsupported value: \"darwin\": supported values: \"linux\", \"windows\""
      ])
    #expect(errors("spec.os", ["name": "linux"]) == [])
  }

  @Test func `a resize policy needs a valid resource and restart policy`() {
    let path = "spec.containers.0.resizePolicy"
    #expect(errors(path, [["resourceName": "cpu", "restartPolicy": "NotRequired"]]) == [])
    #expect(
      errors(path, [["resourceName": "disk", "restartPolicy": "Maybe"]]) == [
        "spec.containers[0].resizePolicy: Unsupported value: \"disk\": "
          + "supported values: \"cpu\", \"memory\"",
        "spec.containers[0].resizePolicy: Unsupported value: \"Maybe\": "
          + "supported values: \"NotRequired\", \"RestartContainer\"",
      ])
  }

  private let restartOnResize: JSONValue = [
    ["resourceName": "memory", "restartPolicy": "RestartContainer"]
  ]

  @Test func `a resize may not restart a container that runs only once`() throws {
    let container: JSONValue = ["name": "i", "image": "a:1", "resizePolicy": restartOnResize]
    let invalid = "Invalid value: \"RestartContainer\": must"
    #expect(errors("spec", ["restartPolicy": "OnFailure", "containers": [container]]) == [])
    #expect(
      errors("spec", ["restartPolicy": "Never", "containers": [container]]) == [
        "spec.containers[0].resizePolicy: \(invalid) be 'NotRequired' when pod `restartPolicy` is "
          + "'Never'"
      ])
    #expect(errors("spec.initContainers", [container.with("restartPolicy", "Always")]) == [])
    #expect(
      errors("spec.initContainers", [container]) == [
        "spec.initContainers[0].resizePolicy[0].restartPolicy: \(invalid) not be set to "
          + "'RestartContainer' for non-sidecar initContainers"
      ])
    var cluster = ClusterHistory()
    let pod = try cluster.create(.pod, podManifest.with("spec.restartPolicy", "Never"))
    let resized = pod.with("spec.containers.0.resizePolicy", restartOnResize)
    let rejection = cluster.rejection(of: .updateSubresource(from: pod, to: resized, .resize))
    #expect(rejection?.message.contains("must be 'NotRequired'") == true)
  }

  @Test func `a stored resize policy blocks neither controllers, updates nor deletion`() throws {
    let owner: JSONValue = [
      "apiVersion": "batch/v1", "kind": "Job", "name": "j", "uid": "u", "controller": true,
    ]
    let manifest = podManifest.with("spec.restartPolicy", "Never")
      .with("spec.containers.0.resizePolicy", restartOnResize)
      .with("spec.containers.0.resources.requests.cpu", "1")
      .with("metadata.ownerReferences", [owner])
    var cluster = ClusterHistory()
    let pod = try cluster.create(.pod, manifest)
    let updated = pod.with("spec.containers.0.image", "a:2")
    let resized = pod.with("spec.containers.0.resources.requests.cpu", "2")
    #expect(cluster.rejection(of: .update(from: pod, to: updated)) == nil)
    #expect(cluster.rejection(of: .updateSubresource(from: pod, to: resized, .resize)) == nil)
    #expect(cluster.rejection(of: .delete(pod, DeleteOptions(propagation: .background))) == nil)
  }

  /// The pod validation rules of pkg/apis/core/validation.
  @Test(arguments: [
    ("volumes", #"[{"name":"v","csi":{}}]"#, "volumes[0].csi.driver: Required value"),
    ("volumes", #"[{"name":"v","flexVolume":{}}]"#, "volumes[0].flexVolume.driver: Required value"),
    (
      "volumes", #"[{"name":"v","ephemeral":{}}]"#,
      "volumes[0].ephemeral.volumeClaimTemplate: Required value"
    ),
    (
      "volumes",
      #"[{"name":"v","projected":{"sources":[{"secret":{"name":"s"},"configMap":{"name":"c"}}]}}]"#,
      "volumes[0].projected.sources[0]: Forbidden: may not specify more than 1 volume type "
        + "per source"
    ),
    (
      "volumes",
      #"[{"name":"v","projected":{"sources":[{"secret":{"name":"s","items":[{"key":"k","path":"p"}]"#
        + #"}},{"configMap":{"name":"c","items":[{"key":"k","path":"p"}]}}]}}]"#,
      #"volumes[0].projected: Invalid value: "c": conflicting duplicate paths"#
    ),
    (
      "containers.0.lifecycle", #"{"preStop":{"sleep":{"seconds":31}}}"#,
      "containers[0].lifecycle.preStop.sleep: Invalid value: 31: must be non-negative and less than "
        + "terminationGracePeriodSeconds (30)"
    ),
    ("hostUsers", "false", ""),
    ("os", #"{"name":"windows"}"#, ""),
  ])
  func `invalid pod fields are rejected`(field: String, value: String, error: String) throws {
    let expected = error.isEmpty ? [] : ["spec.\(error)"]
    #expect(errors("spec.\(field)", try JSONValue(value)) == expected)
  }

  @Test func `a pod with its own user namespace shares no other namespace with its host`() {
    let pod = podManifest.with("spec.hostUsers", false).with("spec.hostPID", true)
    #expect(
      ClusterHistory().rejection(of: .create(.pod, pod.members))?.message.hasSuffix(
        "spec.hostPID: Forbidden: when hostUsers is false") == true)
  }

  @Test func `a Windows pod has no Linux settings`() {
    let pod = podManifest.with("spec.os", ["name": "windows"])
      .with("spec.securityContext", ["runAsUser": 1])
    #expect(
      ClusterHistory().rejection(of: .create(.pod, pod.members))?.message.hasSuffix(
        "spec.securityContext.runAsUser: Forbidden: cannot be set for a windows pod") == true)
  }

  /// KEP 3838: a queueing controller narrows a pod's placement before it removes the gate.
  @Test func `a gated pod's node selection may be narrowed but not changed`() throws {
    var cluster = ClusterHistory()
    let gated = podManifest.with("spec.schedulingGates", [["name": "a.example/q"]])
    let pod = try cluster.create(.pod, gated.with("spec.nodeSelector", ["a": "1"]))
    try cluster.commit(.update(from: pod, to: pod.with("spec.nodeSelector", ["a": "1", "b": "2"])))
    let narrowed = try #require(cluster.current(pod))
    #expect(narrowed.at("spec.nodeSelector.b") == "2")
    let other = cluster.rejection(
      of: .update(from: narrowed, to: narrowed.with("spec.nodeSelector", ["a": "2", "b": "2"])))
    #expect(
      other?.message.contains("spec.nodeSelector: Invalid value: map[string]string") == true)
    let term: JSONValue = ["matchExpressions": [["key": "c", "operator": "Exists"]]]
    let affinity: JSONValue = [
      "nodeAffinity": [
        "requiredDuringSchedulingIgnoredDuringExecution": ["nodeSelectorTerms": [term]]
      ]
    ]
    try cluster.commit(.update(from: narrowed, to: narrowed.with("spec.affinity", affinity)))
    let image = cluster.rejection(
      of: .update(from: narrowed, to: narrowed.with("spec.hostname", "other")))
    #expect(image?.message.contains("pod updates may not change fields other than") == true)
  }

  @Test func `the pod deletion cost must be a 32-bit integer`() throws {
    var cluster = ClusterHistory()
    let pod = try cluster.create(.pod, podManifest)
    func annotated(_ cost: String) -> JSONObject {
      let key = "controller.kubernetes.io/pod-deletion-cost"
      return pod.with(
        "metadata.annotations", .object(JSONObject([.init(name: key, value: .string(cost))])))
    }
    for cost in ["x", "+1", "01", "", "3000000000"] {
      #expect(
        cluster.rejection(of: .update(from: pod, to: annotated(cost)))?.message.hasSuffix(
          "must be a 32bit integer") == true, "\(cost)")
    }
    for cost in ["0", "-5", "100"] {
      #expect(cluster.rejection(of: .update(from: pod, to: annotated(cost))) == nil, "\(cost)")
    }
  }

  /// An older release stored base64 with its line breaks.
  @Test func `an immutable Secret with line breaks in its Base64 data can still be labeled`() throws
  {
    let key = ObjectKey(.secret, namespace: "default", name: "old")
    let json = try JSONValue(
      #"{"apiVersion":"v1","kind":"Secret","metadata":{"name":"old","namespace":"default"},"#
        + #""type":"Opaque","immutable":true,"data":{"a":"aGVs\nbG8="}}"#)
    let old = StoredObject(
      key: .object(key), json: json.members, createRevision: 1, modRevision: 1)
    var cluster = ClusterHistory()
    _ = cluster.view.put(old)
    let labelled = old.with("metadata.labels", ["a": "b"])
    let sent = JSONValue.object(labelled).with("data.a", "aGVsbG8=").members
    try cluster.commit(.update(from: old, to: sent))
    #expect(cluster.current(old)?.at("metadata.labels.a") == "b")
  }

  /// A newer rule must not block changes to other fields.
  @Test func `an old object that a new rule rejects can still be changed`() throws {
    let key = ObjectKey(.replicaSet, namespace: "default", name: "old")
    let json = try JSONValue(
      #"{"apiVersion":"apps/v1","kind":"ReplicaSet","metadata":{"name":"old","namespace":"default"},"#
        + #""spec":{"replicas":1,"selector":{"matchLabels":{"a":"b"}},"template":{"metadata":"#
        + #"{"labels":{"a":"b"}},"spec":{"hostUsers":false,"hostPID":true,"containers":"#
        + #"[{"name":"c","image":"x"}]}}}}"#)
    let old = StoredObject(
      key: .object(key), json: json.members, createRevision: 1, modRevision: 1)
    var cluster = ClusterHistory()
    _ = cluster.view.put(old)
    try cluster.commit(.update(from: old, to: old.with("spec.replicas", 2)))
    #expect(cluster.current(old)?.at("spec.replicas") == 2)
    let worse = old.with("spec.template.spec.hostIPC", true)
    #expect(cluster.rejection(of: .update(from: old, to: worse)) != nil)
  }
}
