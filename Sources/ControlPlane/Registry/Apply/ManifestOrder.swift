import Base
import Objects

/// The order in which manifests are applied: what others need goes first, whatever file it stands
/// in.
enum ManifestOrder {
  /// Kinds without which the API server refuses an object, then those without which a pod waits, in
  /// the order in which Helm installs them (helm/pkg/releaseutil kind_sorter.go).
  ///
  /// Not in it, and so left where the user put them, are quotas, limits and disruption budgets:
  /// what stands in front of them is not bound by them, as with kubectl.
  private static let first = [
    "namespaces", "customresourcedefinitions", "priorityclasses", "runtimeclasses",
    "storageclasses", "serviceaccounts", "secrets", "configmaps", "persistentvolumes",
    "persistentvolumeclaims", "clusterroles", "clusterrolebindings", "roles", "rolebindings",
    "services", "ingressclasses",
  ]

  /// These may refuse what comes behind them, or hand it to a server that does not run yet.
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

extension ManifestApply {
  /// The manifests in the order in which they are to be applied; those of one rank keep their own.
  public static func ordered(_ manifests: [Manifest]) -> [Manifest] {
    manifests.enumerated()
      .map { (rank: ManifestOrder.rank(of: $0.element.kind), place: $0.offset, $0.element) }
      .sorted { ($0.rank, $0.place) < ($1.rank, $1.place) }
      .map(\.2)
  }
}
