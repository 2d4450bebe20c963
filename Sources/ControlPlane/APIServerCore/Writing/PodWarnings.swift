import Base
import JSON
import Objects

/// Kubernetes' warnings about a pod or a pod template, except those about its containers
/// (pkg/api/pod warnings.go): deprecated labels, annotations and volumes, selectors that match
/// nothing, and duplicate values.
struct PodWarnings {
  private let spec: JSONObject
  private let annotations: JSONObject
  /// The field paths of the spec and the metadata, such as `spec.template.spec`.
  private let fieldPath: String
  private let metadata: String

  /// `path` is the field path of the spec.
  init(_ template: JSONValue?, spec: JSONObject, at path: [String]) {
    self.spec = spec
    annotations = template?["metadata"]?["annotations"]?.object ?? JSONObject()
    fieldPath = path.joined(separator: ".")
    metadata = (path.dropLast() + ["metadata"]).joined(separator: ".")
  }

  /// The warnings before and after those about containers, in Kubernetes' order.
  var leading: [String] {
    labels + spreads + deprecatedAnnotations + volumes
      + duplicates("hostAliases", "ip") + duplicates("imagePullSecrets", "name") + emptySecrets
      + podProfile
  }

  var trailing: [String] { grace + affinities }

  // MARK: - Node labels

  /// pkg/api/node GetNodeLabelDeprecatedMessage.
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
    let names = (spec["nodeSelector"]?.object?.members ?? []).map(\.name).sorted()
    let selected = names.compactMap { name in
      Self.deprecatedLabels[name].map { "\(fieldPath).nodeSelector[\(name)]: \($0)" }
    }
    let affinity = spec["affinity"]?["nodeAffinity"]
    let required = "requiredDuringSchedulingIgnoredDuringExecution"
    let preferred = "preferredDuringSchedulingIgnoredDuringExecution"
    let start = "\(fieldPath).affinity.nodeAffinity"
    let terms =
      elements(affinity?[required]?["nodeSelectorTerms"]).map {
        ($0.element, "\(start).\(required).nodeSelectorTerms[\($0.offset)]")
      }
      + elements(affinity?[preferred]).map {
        ($0.element["preference"] ?? .null, "\(start).\(preferred)[\($0.offset)].preference")
      }
    return selected
      + terms.flatMap { term, fieldPath in
        elements(term["matchExpressions"]).compactMap { index, expression in
          Self.deprecatedKeyWarning(
            expression["key"], at: "\(fieldPath).matchExpressions[\(index)].key")
        }
      }
  }

  private static func deprecatedKeyWarning(_ key: JSONValue?, at fieldPath: String) -> String? {
    guard let key = key?.string, let text = deprecatedLabels[key] else { return nil }
    return "\(fieldPath): \(key) is \(text)"
  }

  private func elements(_ list: JSONValue?) -> [(offset: Int, element: JSONValue)] {
    Array((list?.array ?? []).enumerated())
  }

  // MARK: - Selectors

  private static let noPods = "a null labelSelector results in matching no pod"

  private var spreads: [String] {
    elements(spec["topologySpreadConstraints"]).flatMap { index, constraint in
      let fieldPath = "\(fieldPath).topologySpreadConstraints[\(index)]"
      return [
        Self.deprecatedKeyWarning(constraint["topologyKey"], at: "\(fieldPath).topologyKey"),
        constraint["labelSelector"]?.object == nil
          ? "\(fieldPath).labelSelector: \(Self.noPods)" : nil,
      ].compactMap { $0 }
    }
  }

  private var affinities: [String] {
    ["podAffinity", "podAntiAffinity"].flatMap { kind in
      [("required", ""), ("preferred", ".podAffinityTerm")].flatMap { when, inner in
        let list = "\(when)DuringSchedulingIgnoredDuringExecution"
        return elements(spec["affinity"]?[kind]?[list]).compactMap { index, term -> String? in
          let selector = (inner.isEmpty ? term : term["podAffinityTerm"])?["labelSelector"]
          guard selector?.object == nil else { return nil }
          return
            "\(fieldPath).affinity.\(kind).\(list)[\(index)]\(inner).labelSelector: \(Self.noPods)"
        }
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
    Self.deprecatedAnnotations.compactMap {
      deprecatedAnnotationWarning($0.0, since: $0.1, field: $0.2)
    }
  }

  private func deprecatedAnnotationWarning(_ name: String, since version: String, field: String)
    -> String?
  {
    guard annotations[name] != nil else { return nil }
    return "\(metadata).annotations[\(name)]: non-functional in \(version); "
      + "use the \"\(field)\" field instead"
  }

  private var podProfile: [String] {
    guard spec["securityContext"]?["seccompProfile"]?.object == nil else { return [] }
    let name = "seccomp.security.alpha.kubernetes.io/pod"
    return [deprecatedAnnotationWarning(name, since: "v1.27+", field: "seccompProfile")].compactMap
    { $0 }
  }

  func profiles(of container: JSONValue) -> [String] {
    let (name, context) = (container["name"]?.string ?? "", container["securityContext"])
    var warnings: [String] = []
    if context?["seccompProfile"]?.object == nil {
      let seccomp = "container.seccomp.security.alpha.kubernetes.io/\(name)"
      warnings += [deprecatedAnnotationWarning(seccomp, since: "v1.27+", field: "seccompProfile")]
        .compactMap {
          $0
        }
    }
    let appArmor = AppArmorAnnotation.prefix + name
    if annotations[appArmor] != nil, context?["appArmorProfile"]?.object == nil,
      spec["securityContext"]?["appArmorProfile"]?.object == nil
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
    elements(spec["volumes"]).flatMap { index, volume in
      Self.deprecatedVolumes.filter { volume[$0.0]?.object != nil }.map { name, text in
        // Kubernetes' warning uses the Go field name here, not the JSON name.
        "\(fieldPath).volumes[\(index)].\(name == "storageos" ? "storageOS" : name): \(text)"
      }
    }
  }

  // MARK: - Values

  private func duplicates(_ list: String, _ field: String) -> [String] {
    var seen: Set<String> = []
    return elements(spec[list]).compactMap { index, element in
      let value = element[field]?.string ?? ""
      guard !seen.insert(value).inserted else { return nil }
      return "\(fieldPath).\(list)[\(index)].\(field): duplicate \(field) \(GoText.quoted(value))"
    }
  }

  private var emptySecrets: [String] {
    elements(spec["imagePullSecrets"]).filter { ($0.element["name"]?.string ?? "").isEmpty }
      .map { "\(fieldPath).imagePullSecrets[\($0.offset)].name: invalid empty name \"\"" }
  }

  /// The warning about a negative grace period. Only templates get it: in a Pod, kube-apiserver
  /// replaces the negative value by 1 before it looks for warnings.
  private var grace: [String] {
    guard fieldPath != "spec", let seconds = spec["terminationGracePeriodSeconds"]?.int64,
      seconds < 0
    else { return [] }
    return [
      "\(fieldPath).terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will "
        + "be treated as 1"
    ]
  }
}
