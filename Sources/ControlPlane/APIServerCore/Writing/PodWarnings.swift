import Base
import JSON
import Objects

/// Kubernetes' warnings about a pod or a pod template, except those about its containers
/// (pkg/api/pod warnings.go): deprecated labels, annotations and volumes, selectors that match
/// nothing, and duplicate values.
struct PodWarnings {
  private let spec: CoreV1.PodSpec
  private let annotations: StringMap
  /// The field paths of the spec and the metadata, such as `spec.template.spec`.
  private let fieldPath: String
  private let metadata: String

  /// `path` is the field path of the spec.
  init(_ template: CoreV1.PodTemplateSpec, at path: [String]) {
    spec = template.spec
    annotations = template.metadata.annotations
    fieldPath = path.joined(separator: ".")
    metadata = (path.dropLast() + ["metadata"]).joined(separator: ".")
  }

  /// The warnings before and after those about containers, in Kubernetes' order.
  var leading: [String] {
    labels + spreads + deprecatedAnnotations + volumes
      + duplicateWarnings(spec.hostAliases.map(\.ip), in: "hostAliases", field: "ip")
      + duplicateWarnings(spec.imagePullSecrets.map(\.name), in: "imagePullSecrets", field: "name")
      + emptySecrets + podProfile
  }

  var trailing: [String] { grace + affinities }

  // MARK: - Node labels

  /// The warning for each deprecated node label (pkg/api/node GetNodeLabelDeprecatedMessage).
  private static let deprecatedLabels: [String: String] = [
    "app.kubernetes.io/created-by": "deprecated since v1.19",
    "beta.kubernetes.io/arch": #"deprecated since v1.14; use "kubernetes.io/arch" instead"#,
    "beta.kubernetes.io/instance-type":
      #"deprecated since v1.17; use "node.kubernetes.io/instance-type" instead"#,
    "beta.kubernetes.io/os": #"deprecated since v1.14; use "kubernetes.io/os" instead"#,
    "failure-domain.beta.kubernetes.io/region":
      #"deprecated since v1.17; use "topology.kubernetes.io/region" instead"#,
    "failure-domain.beta.kubernetes.io/zone":
      #"deprecated since v1.17; use "topology.kubernetes.io/zone" instead"#,
    "node-role.kubernetes.io/master": #"use "node-role.kubernetes.io/control-plane" instead"#,
    "scheduler.alpha.kubernetes.io/preferAvoidPods":
      "deprecated since v1.22; use Taints and Tolerations instead",
  ]

  private var labels: [String] {
    let names = spec.nodeSelector.entries.map(\.name).sorted()
    let selected = names.compactMap { name in
      Self.deprecatedLabels[name].map { "\(fieldPath).nodeSelector[\(name)]: \($0)" }
    }
    let affinity = spec.affinity?.nodeAffinity ?? .empty
    let required = affinity.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
    let path = "\(fieldPath).affinity.nodeAffinity"
    let terms =
      required.withPaths("\(path).\(Self.required).nodeSelectorTerms")
      + affinity.preferredDuringSchedulingIgnoredDuringExecution.withPaths(
        "\(path).\(Self.preferred)"
      ).map { ($0.preference, "\($1).preference") }
    let expressions = terms.flatMap { $0.matchExpressions.withPaths("\($1).matchExpressions") }
    return selected + expressions.compactMap { Self.deprecatedKeyWarning($0.key, at: "\($1).key") }
  }

  private static func deprecatedKeyWarning(_ key: String, at fieldPath: String) -> String? {
    deprecatedLabels[key].map { "\(fieldPath): \(key) is \($0)" }
  }

  // MARK: - Selectors

  private static let noPods = "a null labelSelector results in matching no pod"
  private static let required = "requiredDuringSchedulingIgnoredDuringExecution"
  private static let preferred = "preferredDuringSchedulingIgnoredDuringExecution"

  private var spreads: [String] {
    spec.topologySpreadConstraints.withPaths("\(fieldPath).topologySpreadConstraints").flatMap {
      constraint, path in
      [
        Self.deprecatedKeyWarning(constraint.topologyKey, at: "\(path).topologyKey"),
        constraint.labelSelector == nil ? "\(path).labelSelector: \(Self.noPods)" : nil,
      ].compactMap { $0 }
    }
  }

  private var affinities: [String] {
    ["podAffinity", "podAntiAffinity"].flatMap { name in
      // Affinity and anti-affinity have the same fields.
      let affinity = CoreV1.PodAffinity(value: spec.affinity?.json[name])
      let path = "\(fieldPath).affinity.\(name)"
      let terms =
        affinity.requiredDuringSchedulingIgnoredDuringExecution.withPaths(
          "\(path).\(Self.required)")
        + affinity.preferredDuringSchedulingIgnoredDuringExecution.withPaths(
          "\(path).\(Self.preferred)"
        ).map { ($0.podAffinityTerm, "\($1).podAffinityTerm") }
      return terms.filter { $0.element.labelSelector == nil }.map {
        "\($0.path).labelSelector: \(Self.noPods)"
      }
    }
  }

  // MARK: - Non-functional fields

  private static let deprecatedAnnotations = [
    ("scheduler.alpha.kubernetes.io/critical-pod", "v1.16+", "priorityClassName"),
    ("security.alpha.kubernetes.io/sysctls", "v1.11+", "sysctls"),
    ("security.alpha.kubernetes.io/unsafe-sysctls", "v1.11+", "sysctls"),
  ]

  private var deprecatedAnnotations: [String] {
    Self.deprecatedAnnotations.flatMap { annotationWarnings($0.0, since: $0.1, field: $0.2) }
  }

  private func annotationWarnings(_ name: String, since version: String, field: String) -> [String]
  {
    guard annotations[name] != nil else { return [] }
    let advice = "use the \"\(field)\" field instead"
    return ["\(metadata).annotations[\(name)]: non-functional in \(version); \(advice)"]
  }

  private var podProfile: [String] {
    guard spec.securityContext?.seccompProfile == nil else { return [] }
    let name = "seccomp.security.alpha.kubernetes.io/pod"
    return annotationWarnings(name, since: "v1.27+", field: "seccompProfile")
  }

  func securityProfileWarnings(of container: CoreV1.Container) -> [String] {
    let (name, context) = (container.name, container.securityContext)
    var warnings: [String] = []
    if context?.seccompProfile == nil {
      let seccomp = "container.seccomp.security.alpha.kubernetes.io/\(name)"
      warnings += annotationWarnings(seccomp, since: "v1.27+", field: "seccompProfile")
    }
    let appArmor = AppArmorAnnotation.prefix + name
    if annotations[appArmor] != nil, context?.appArmorProfile == nil,
      spec.securityContext?.appArmorProfile == nil
    {
      warnings.append(
        "\(metadata).annotations[\(appArmor)]: deprecated since v1.30; "
          + "use the \"appArmorProfile\" field instead")
    }
    return warnings
  }

  private static let deprecatedVolumes = [
    ("photonPersistentDisk", "deprecated in v1.11, non-functional in v1.16+"),
    ("gitRepo", "deprecated in v1.11"),
    ("scaleIO", "deprecated in v1.16, non-functional in v1.22+"),
    ("flocker", "deprecated in v1.22, non-functional in v1.25+"),
    ("storageos", "deprecated in v1.22, non-functional in v1.25+"),
    ("quobyte", "deprecated in v1.22, non-functional in v1.25+"),
    ("glusterfs", "deprecated in v1.25, non-functional in v1.26+"),
    ("cephfs", "deprecated in v1.28, non-functional in v1.31+"),
    ("rbd", "deprecated in v1.28, non-functional in v1.31+"),
  ]

  private var volumes: [String] {
    spec.volumes.enumerated().flatMap { index, volume in
      Self.deprecatedVolumes.filter { volume.json[$0.0]?.object != nil }.map { name, text in
        // Kubernetes' warning uses the Go field name here, not the JSON name.
        "\(fieldPath).volumes[\(index)].\(name == "storageos" ? "storageOS" : name): \(text)"
      }
    }
  }

  // MARK: - Values

  private func duplicateWarnings(_ values: [String], in list: String, field: String) -> [String] {
    var seen: Set<String> = []
    return values.enumerated().compactMap { index, value in
      guard !seen.insert(value).inserted else { return nil }
      return
        "\(fieldPath).\(list)[\(index)].\(field): duplicate \(field) \(GoStringFormatting.quoted(value))"
    }
  }

  private var emptySecrets: [String] {
    spec.imagePullSecrets.enumerated().filter(\.element.name.isEmpty)
      .map { "\(fieldPath).imagePullSecrets[\($0.offset)].name: invalid empty name \"\"" }
  }

  /// The warning about a negative grace period. Only templates get it: in a Pod, kube-apiserver
  /// replaces the negative value by 1 before it looks for warnings.
  private var grace: [String] {
    guard fieldPath != "spec", let seconds = spec.terminationGracePeriodSeconds, seconds < 0 else {
      return []
    }
    return [
      "\(fieldPath).terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will "
        + "be treated as 1"
    ]
  }
}
