public import JSON
import KubeClientCore

/// A Job whose containers run once, in sequence, without any API permissions.
public struct BuildStepJob: Sendable {
  private let step: String
  private let containers: [JSONValue]
  /// The time after which the pod is stopped, or nil for no limit.
  public var timeoutSeconds: Int64?
  public var gitSecret: String?
  /// The Secret whose keys are build secrets.
  var buildSecret: String?
  /// The Secrets with credentials and CA certificates for base images.
  public var pullSecrets: [String] = []
  /// The claim for the volume `layers`. Without one, nothing is cached.
  public var cacheClaim: String?
  public var labels: JSONValue = [:]

  /// A volume that a container can request. It is mounted at `/NAME`.
  public enum Volume: String, CaseIterable, Sendable {
    /// Contains the source in `/work/source`.
    case work
    case layers
    /// Contains the `token` and the `ca.crt` for the registry gateway.
    case registry
    case git
    /// These contain the files of `buildSecret` and of `pullSecrets`, respectively.
    case secrets, logins

    public var mount: JSONValue {
      ["name": .string(rawValue), "mountPath": .string("/" + rawValue)]
    }
  }

  public static let sourceDirectory = "/work/source"

  public init(_ step: String, containers: [JSONValue]) {
    self.step = step
    self.containers = containers
  }

  public func jobFields(with toolbox: BuildToolsImage) -> JSONValue {
    let metadata: JSONValue = ["labels": labels.merging([BuildToolsImage.label: .string(step)])]
    let drains: JSONValue = ["action": "Ignore", "onPodConditions": [["type": "DisruptionTarget"]]]
    return [
      "metadata": metadata,
      "spec": [
        "backoffLimit": 0, "podFailurePolicy": ["rules": [drains]],
        // The Job's deadline applies only to a pod that never starts. Otherwise the pod's own
        // deadline expires first, which preserves its log.
        "activeDeadlineSeconds": deadlineSeconds(plus: 60),
        "template": ["metadata": metadata, "spec": podSpec(on: toolbox.nodes)],
      ],
    ]
  }

  private func deadlineSeconds(plus seconds: Int64) -> JSONValue {
    timeoutSeconds.map { .integer($0 + seconds) } ?? .null
  }

  private func podSpec(on nodes: [String]) -> JSONValue {
    let all = containers.map { $0.merging(["terminationMessagePolicy": "FallbackToLogsOnError"]) }
    let hasToolbox: JSONValue = [
      "key": "kubernetes.io/hostname", "operator": "In", "values": .stringArray(nodes),
    ]
    let terms: JSONValue = ["nodeSelectorTerms": [["matchExpressions": [hasToolbox]]]]
    return [
      "restartPolicy": "Never", "activeDeadlineSeconds": deadlineSeconds(plus: 0),
      "terminationGracePeriodSeconds": 1, "automountServiceAccountToken": false,
      "enableServiceLinks": false, "hostUsers": false,
      "securityContext": ["seccompProfile": ["type": "RuntimeDefault"]],
      "affinity": ["nodeAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": terms]],
      "tolerations": [["key": "node-role.kubernetes.io/control-plane", "operator": "Exists"]],
      "initContainers": .array(Array(all.dropLast())), "containers": .array(Array(all.suffix(1))),
      "volumes": .array(volumes),
    ]
  }

  private var volumes: [JSONValue] {
    let mounts = containers.flatMap { $0.at("volumeMounts").elements }
    return Volume.allCases.filter { mounts.contains($0.mount) }.map {
      volumeSource(of: $0).merging(["name": .string($0.rawValue)])
    }
  }

  private func volumeSource(of volume: Volume) -> JSONValue {
    let empty: JSONValue = ["emptyDir": [:]]
    switch volume {
    case .work: return empty
    case .layers:
      return cacheClaim.map { ["persistentVolumeClaim": ["claimName": .string($0)]] } ?? empty
    case .secrets: return buildSecret.map { ["secret": ["secretName": .string($0)]] } ?? empty
    case .logins:
      let sources = pullSecrets.enumerated().map { index, name -> JSONValue in
        let items: JSONValue = [
          ["key": ".dockerconfigjson", "path": .string("\(index).json")],
          ["key": "ca.crt", "path": .string("\(index).crt")],
        ]
        return ["secret": ["name": .string(name), "optional": true, "items": items]]
      }
      return sources.isEmpty ? empty : ["projected": ["sources": .array(sources)]]
    case .git:
      guard let gitSecret else { return empty }
      // ssh rejects a key that other users can read.
      return ["secret": ["secretName": .string(gitSecret), "defaultMode": 0o400]]
    case .registry:
      let token: JSONValue = ["path": "token", "audience": .string(GatewayRequest.audience)]
      let sources: JSONValue = [
        ["serviceAccountToken": token], ["configMap": ["name": "kube-root-ca.crt"]],
      ]
      return ["projected": ["sources": sources]]
    }
  }
}
