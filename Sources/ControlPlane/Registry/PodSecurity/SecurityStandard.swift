import Base
import JSON
import Objects
import ReconcilerKit

/// A level of the Pod Security Standards, as one release of Kubernetes defined it.
struct SecurityStandard: Equatable, CustomStringConvertible {
  var level = Level.privileged
  /// The minor version, such as 25 for `v1.25`, or nil for `latest`.
  var minorVersion: Int?

  enum Level: String, CaseIterable { case privileged, baseline, restricted }

  /// The standard in the form `restricted:v1.25`.
  var description: String { "\(level):\(minorVersion.map { "v1.\($0)" } ?? "latest")" }

  func isAtLeastMinorVersion(_ minor: Int) -> Bool { minorVersion ?? .max >= minor }

  /// Returns the violations of a pod or pod template, in Kubernetes' order.
  func violations(of pod: CoreV1.Pod, in view: ClusterView) -> [PodSecurityChecks.Violation] {
    guard level != .privileged else { return [] }
    var pod = PodSecurityChecks(pod, under: self)
    pod.runtimeHandler = pod.spec.runtimeClassName.map { name in
      view[ObjectKey(.runtimeClass, name: name)].map { NodeV1.RuntimeClass($0).handler } ?? name
    }
    return (pod.baseline + (level == .restricted ? pod.restricted : [])).compactMap(\.self)
  }
}

/// The standard for each of the three modes, from a namespace's `pod-security.kubernetes.io/*`
/// labels.
struct PodSecurityLabels {
  private(set) var enforce = SecurityStandard()
  private(set) var audit = SecurityStandard()
  private(set) var warn = SecurityStandard()
  private(set) var errors: [FieldError] = []
  /// Whether the enforced level is the cluster's default.
  private(set) var isDefault = false

  static let prefix = "pod-security.kubernetes.io/"

  /// Parses the labels of a namespace. An invalid level, which a stored object may have, enforces
  /// `restricted` and has no effect in the other modes.
  init(of namespace: StoredObject?, in view: ClusterView) {
    var labels = namespace?.json.metadata.labels.json ?? JSONObject()
    if namespace?.usesDefaultPodSecurity == true, DefaultPodSecurity.restrictsPods(in: view) {
      isDefault = true
      labels[Self.prefix + "enforce"] = .string(DefaultPodSecurity.level(in: view).rawValue)
    }
    guard labels.members.contains(where: { $0.name.hasPrefix(Self.prefix) }) else { return }
    enforce = parseStandard("enforce", labels, ifInvalid: .restricted)
    let isEnforceValid = !errors.contains { $0.path.hasSuffix("enforce]") }
    audit = parseStandard("audit", labels, ifInvalid: .privileged)
    warn = parseStandard("warn", labels, ifInvalid: .privileged)
    // By default, the author of a workload is warned that its pods will be rejected.
    guard isEnforceValid, labels[Self.prefix + "warn"] == nil else { return }
    warn.level = enforce.level
    if labels[Self.prefix + "warn-version"] == nil { warn.minorVersion = enforce.minorVersion }
  }

  var restrictsNothing: Bool { [enforce, audit, warn].allSatisfy { $0.level == .privileged } }

  private mutating func parseStandard(
    _ mode: String, _ labels: JSONObject, ifInvalid fallback: SecurityStandard.Level
  ) -> SecurityStandard {
    var standard = SecurityStandard()
    if let text = labels[Self.prefix + mode]?.string {
      let level = SecurityStandard.Level(rawValue: text)
      standard.level = level ?? fallback
      if level == nil { addError(mode, text, "must be one of privileged, baseline, restricted") }
    }
    if let text = labels[Self.prefix + mode + "-version"]?.string, text != "latest" {
      standard.minorVersion = Int(text.dropFirst(3)).flatMap {
        $0 >= 0 && text == "v1.\($0)" ? $0 : nil
      }
      if standard.minorVersion == nil {
        addError(mode + "-version", text, "must be \"latest\" or \"v1.x\"")
      }
    }
    return standard
  }

  private mutating func addError(_ label: String, _ text: String, _ detail: String) {
    errors.append(
      FieldError(
        path: "metadata.labels[\(Self.prefix)\(label)]", type: .invalid,
        value: GoStringFormatting.goSyntax(.string(text)), detail: detail))
  }
}
