import Base
import Objects
import ReconcilerKit

/// The objects that remain in a terminating namespace, and the conditions that report them
/// (pkg/controller/namespace/deletion).
struct RemainingNamespaceContent {
  private var counts: [(kind: Kind, count: Int)] = []
  private var finalizerCounts: [String: Int] = [:]

  mutating func add(_ kind: Kind, count: Int, finalizerCounts: [String: Int]) {
    counts.append((kind, count))
    self.finalizerCounts.merge(finalizerCounts, uniquingKeysWith: +)
  }

  var isEmpty: Bool { counts.isEmpty }

  var conditions: [Condition] {
    [
      .init(
        "NamespaceDeletionDiscoveryFailure", "False", "ResourcesDiscovered",
        "All resources successfully discovered"),
      .init(
        "NamespaceDeletionGroupVersionParsingFailure", "False", "ParsedGroupVersions",
        "All legacy kube types successfully parsed"),
      .init(
        "NamespaceDeletionContentFailure", "False", "ContentDeleted",
        "All content successfully deleted, may be waiting on finalization"),
      content, finalizers,
    ]
  }

  private var content: Condition {
    guard !counts.isEmpty else {
      return .init(
        "NamespaceContentRemaining", "False", "ContentRemoved", "All content successfully removed")
    }
    let texts = counts.map { kind, count in
      "\(kind.plural).\(kind.group) has \(count) resource instances"
    }
    return .init(
      "NamespaceContentRemaining", "True", "SomeResourcesRemain",
      "Some resources are remaining: " + texts.sorted().joined(separator: ", "))
  }

  private var finalizers: Condition {
    guard !finalizerCounts.isEmpty else {
      return .init(
        "NamespaceFinalizersRemaining", "False", "ContentHasNoFinalizers",
        "All content-preserving finalizers finished")
    }
    let texts = finalizerCounts.sorted { $0.key < $1.key }.map {
      "\($0.key) in \($0.value) resource instances"
    }
    return .init(
      "NamespaceFinalizersRemaining", "True", "SomeFinalizersRemain",
      "Some content in the namespace has finalizers remaining: " + texts.joined(separator: ", "))
  }
}
