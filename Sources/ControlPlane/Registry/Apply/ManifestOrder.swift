import Base
import Objects

/// The order in which manifests are applied: dependencies first, regardless of their file.
enum ManifestOrder {
  /// The kinds that the API server requires first, then those that pods wait for, in Helm's install
  /// order (helm/pkg/releaseutil kind_sorter.go).
  ///
  /// Quotas, limit ranges and disruption budgets keep their position, so as with kubectl they do
  /// not apply to the manifests before them.
  private static let first = [
    "namespaces", "customresourcedefinitions", "priorityclasses", "runtimeclasses",
    "storageclasses", "serviceaccounts", "secrets", "configmaps", "persistentvolumes",
    "persistentvolumeclaims", "clusterroles", "clusterrolebindings", "roles", "rolebindings",
    "services", "ingressclasses",
  ]

  /// These kinds may reject later objects, or send them to a server that is not running yet.
  private static let last = [
    "apiservices", "mutatingwebhookconfigurations", "validatingwebhookconfigurations",
    "validatingadmissionpolicies", "validatingadmissionpolicybindings", "mutatingadmissionpolicies",
    "mutatingadmissionpolicybindings",
  ]

  private static let ranks: [String: Int] = {
    var ranks: [String: Int] = [:]
    for (index, plural) in first.enumerated() { ranks[plural] = index - first.count }
    for (index, plural) in last.enumerated() { ranks[plural] = index + 1 }
    return ranks
  }()

  static func rank(of kind: Kind) -> Int { ranks[kind.directory] ?? 0 }
}

extension ManifestApplyPlanner {
  /// Sorts dependencies first. Manifests of equal rank keep their order.
  public static func sortedInApplyOrder(_ manifests: [Manifest]) -> [Manifest] {
    manifests.enumerated()
      .map { (rank: ManifestOrder.rank(of: $0.element.kind), place: $0.offset, $0.element) }
      .sorted { ($0.rank, $0.place) < ($1.rank, $1.place) }
      .map(\.2)
  }
}
