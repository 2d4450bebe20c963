import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import APIServerCore

/// The messages are from Kubernetes' own tests (pkg/api/pod/warnings_test.go,
/// pkg/api/node/util_test.go).
@Suite struct `Warnings about pods` {
  private func warnings(_ spec: String, annotations: String = "{}") throws -> [String] {
    let text = """
      {"metadata":{"name":"p","annotations":\(annotations)},
       "spec":{"containers":[{"name":"c","image":"x"}],\(spec)}}
      """
    let pod = try #require(try JSONValue(parsing: Bytes(text)).object)
    return WriteWarnings.contentWarnings(of: .create(.pod, pod))
  }

  @Test(arguments: [
    (
      #""nodeSelector":{"node-role.kubernetes.io/master":""}"#,
      #"spec.nodeSelector[node-role.kubernetes.io/master]: use "#
        + #""node-role.kubernetes.io/control-plane" instead"#
    ),
    (
      #""affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":"#
        + #"{"nodeSelectorTerms":[{"matchExpressions":[{"key":"beta.kubernetes.io/os"}]}]}}}"#,
      "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution"
        + ".nodeSelectorTerms[0].matchExpressions[0].key: beta.kubernetes.io/os is deprecated "
        + #"since v1.14; use "kubernetes.io/os" instead"#
    ),
    (
      #""topologySpreadConstraints":[{"topologyKey":"zone"}]"#,
      "spec.topologySpreadConstraints[0].labelSelector: a null labelSelector results in matching "
        + "no pod"
    ),
    (
      #""affinity":{"podAntiAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":"#
        + #"[{"podAffinityTerm":{"topologyKey":"zone"}}]}}"#,
      "spec.affinity.podAntiAffinity.preferredDuringSchedulingIgnoredDuringExecution[0]"
        + ".podAffinityTerm.labelSelector: a null labelSelector results in matching no pod"
    ),
    (#""volumes":[{"name":"v","gitRepo":{}}]"#, "spec.volumes[0].gitRepo: deprecated in v1.11"),
    (
      #""hostAliases":[{"ip":"1.1.1.1"},{"ip":"1.1.1.1"}]"#,
      #"spec.hostAliases[1].ip: duplicate ip "1.1.1.1""#
    ),
    (
      #""imagePullSecrets":[{"name":"a"},{"name":"a"}]"#,
      #"spec.imagePullSecrets[1].name: duplicate name "a""#
    ),
  ])
  func `the warnings match kube-apiserver's`(spec: String, warning: String) throws {
    #expect(try warnings(spec) == [warning])
  }

  @Test func `a non-functional annotation gets a warning unless its field is set`() throws {
    let annotations = """
      {"scheduler.alpha.kubernetes.io/critical-pod":"","seccomp.security.alpha.kubernetes.io/pod":"",
       "container.seccomp.security.alpha.kubernetes.io/c":""}
      """
    let fieldPaths = try warnings(#""hostNetwork":false"#, annotations: annotations)
      .map { $0.prefix { $0 != ":" } }
    #expect(
      fieldPaths == [
        "metadata.annotations[scheduler.alpha.kubernetes.io/critical-pod]",
        "metadata.annotations[seccomp.security.alpha.kubernetes.io/pod]",
        "metadata.annotations[container.seccomp.security.alpha.kubernetes.io/c]",
      ])
    let profile = #""securityContext":{"seccompProfile":{"type":"RuntimeDefault"}}"#
    #expect(try warnings(profile, annotations: annotations).count == 2)
  }

  @Test func `the AppArmor annotation gets the warning of kube-apiserver 1.33`() throws {
    let name = "container.apparmor.security.beta.kubernetes.io/c"
    #expect(
      try warnings(#""hostNetwork":false"#, annotations: #"{"\#(name)":"runtime/default"}"#) == [
        #"metadata.annotations[\#(name)]: deprecated since v1.30; use the "appArmorProfile" field instead"#
      ])
  }

  /// In a pod, defaulting has already set it to 1, so kube-apiserver does not warn
  /// (Fixtures/registry/validation.md).
  @Test func `a negative grace period gets a warning only in templates`() throws {
    let spec = #"{"terminationGracePeriodSeconds":-1}"#
    #expect(try warnings(#""terminationGracePeriodSeconds":-1"#) == [])
    let object = try JSONValue(parsing: Bytes(#"{"spec":{"template":{"spec":\#(spec)}}}"#)).object
    #expect(
      WriteWarnings.contentWarnings(of: .create(.deployment, try #require(object))) == [
        "spec.template.spec.terminationGracePeriodSeconds: must be >= 0; negative values are "
          + "invalid and will be treated as 1"
      ])
  }
}
