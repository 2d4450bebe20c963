import Base

/// The rules for labels that a node sets on itself (kube-apiserver's NodeRestriction plugin).
public enum NodeLabelRestrictions {
  /// The labels in Kubernetes' domains that a node may set (kubelet/pkg/apis well_known_labels).
  private static let allowed: Set<String> = [
    "beta.kubernetes.io/arch", "beta.kubernetes.io/instance-type", "beta.kubernetes.io/os",
    "failure-domain.beta.kubernetes.io/region", "failure-domain.beta.kubernetes.io/zone",
    "kubernetes.io/arch", "kubernetes.io/hostname", "kubernetes.io/os",
    "node.kubernetes.io/instance-type", "topology.kubernetes.io/region",
    "topology.kubernetes.io/zone",
  ]

  /// Whether only an administrator may set the label.
  public static func isRestricted(_ label: String) -> Bool {
    guard let domain = label.split(atFirst: "/")?.before else { return false }
    func isInDomain(_ parent: String) -> Bool { ".\(domain)".hasSuffix(bytes: ".\(parent)") }
    guard isInDomain("kubernetes.io") || isInDomain("k8s.io") else { return false }
    return !allowed.contains(label) && !isInDomain("kubelet.kubernetes.io")
      && !isInDomain("node.kubernetes.io")
  }
}
