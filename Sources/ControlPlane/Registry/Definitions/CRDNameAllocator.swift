import Base
import Objects
import Schemas

/// Decides which of its requested names a CRD is granted within its group (apiextensions
/// NamingConditionController).
///
/// Unlike in Kubernetes, only an established CRD holds names. Two pending CRDs thus cannot block
/// each other permanently: the older one is established.
struct CRDNameAllocator {
  /// Plurals, singulars and short names share one namespace, and kinds and list kinds another.
  private var resources: Set<String> = []
  private var kinds: Set<String> = []

  struct NamingResult {
    var accepted: CustomResourceNames
    /// Only the last conflict found is reported.
    var conflict: (reason: String, message: String)?
  }

  /// Collects the names that other CRDs hold, and those that older ones are about to be granted.
  init(against own: ParsedResourceDefinition, in group: [ParsedResourceDefinition]) {
    for other in group where other.isEstablished { reserve(other.accepted) }
    let older = group.filter { $0.object.createRevision < own.object.createRevision }
    for other in older.sorted(by: { $0.object.createRevision < $1.object.createRevision })
    where !other.isEstablished || other.requested != other.accepted {
      let outcome = resolveNames(for: other)
      if other.isEstablished || outcome.conflict == nil { reserve(outcome.accepted) }
    }
  }

  private mutating func reserve(_ names: CustomResourceNames) {
    resources.formUnion(names.resourceNames)
    kinds.formUnion(names.kindNames)
  }

  /// Returns the accepted names. For a name that is in use, the CRD keeps its previous one.
  func resolveNames(for definition: ParsedResourceDefinition) -> NamingResult {
    let requested = definition.requested
    let held = definition.isEstablished ? definition.accepted : CustomResourceNames(nil)
    var outcome = NamingResult(accepted: held)
    func claimNames<Name>(
      _ path: WritableKeyPath<CustomResourceNames, Name>, _ names: [String], _ reason: String,
      isKind: Bool = false
    ) {
      let used = isKind ? kinds : resources
      let own = Set(isKind ? held.kindNames : held.resourceNames)
      let texts = names.filter { used.contains($0) && !own.contains($0) }.map {
        "\(GoStringFormatting.quoted($0)) is already in use"
      }
      guard !texts.isEmpty else {
        return outcome.accepted[keyPath: path] = requested[keyPath: path]
      }
      let message = texts.count == 1 ? texts[0] : "[\(texts.joined(separator: ", "))]"
      outcome.conflict = (reason, message)
    }
    claimNames(\.plural, [requested.plural], "PluralConflict")
    claimNames(\.aliases.singular, [requested.aliases.singular], "SingularConflict")
    claimNames(\.aliases.shortNames, requested.aliases.shortNames, "ShortNamesConflict")
    claimNames(\.kind, [requested.kind], "KindConflict", isKind: true)
    claimNames(\.listKind, [requested.listKind], "ListKindConflict", isKind: true)
    outcome.accepted.aliases.categories = requested.aliases.categories
    return outcome
  }
}

extension CustomResourceNames {
  fileprivate var resourceNames: [String] {
    ([plural, aliases.singular] + aliases.shortNames).filter { !$0.isEmpty }
  }

  fileprivate var kindNames: [String] { [kind, listKind].filter { !$0.isEmpty } }

  func overlaps(_ other: CustomResourceNames) -> Bool {
    !Set(resourceNames).isDisjoint(with: other.resourceNames)
      || kindNames.contains(where: other.kindNames.contains)
  }
}
