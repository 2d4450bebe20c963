import Base
import JSON
import Objects
import ReconcilerKit

/// Turns each change of a ConfigMap or Secret into a new revision, if the Deployment enables this.
///
///     a source changes --> one Txn: create a copy, and pin it in the template --> a rollout
///
/// A pin maps a source (the ConfigMap or Secret) to an immutable copy. It is updated only when the
/// source changes, not whenever the two differ, so that a rollback to older pins is not undone.
extension DeploymentRollout {
  private typealias Source = PinnedConfigCopies.SourceReference

  private var sources: [Source] {
    spec.options.rollsOnChange ? PinnedConfigCopies.pinnableSources(of: spec.template) : []
  }

  /// Pins each source to the copy of its latest data.
  var latestPinnedCopies: PinnedConfigCopies {
    var pins = PinnedConfigCopies()
    for copy in copies { pins.copies[copy.source] = copy.name }
    return pins
  }

  /// Returns the step that adopts a pinned copy, which a deleted Deployment orphaned together with
  /// its ReplicaSet.
  func adoptOrphanedCopyStep() -> WriteStep? {
    for set in sets {
      for (source, name) in PinnedConfigCopies(of: set.template).copies.sorted(by: { $0.1 < $1.1 })
      {
        guard let copy = view[ObjectKey(source.kind, namespace: key.namespace, name: name)],
          copy.meta.controller == nil, ImmutableConfigCopy.isCopy(copy, of: source)
        else { continue }
        let owned = copy.json.addingReference(owner: .controller(deployment, key))
        return WriteStep([.update(from: copy, to: owned)], guards: [.unchanged(deployment)])
      }
    }
    return nil
  }

  /// Returns whether a template pins a deleted copy, so that its pods could not start.
  func referencesDeletedCopy(_ template: CoreV1.PodTemplateSpec) -> Bool {
    PinnedConfigCopies(of: template).copies.contains { !isValidPin($0.value, for: $0.key) }
  }

  private func isValidPin(_ pin: String?, for source: Source) -> Bool {
    pin == source.name || copies.contains { $0.source == source && $0.name == pin }
  }

  /// Returns the next write for copies and pins, or nil once the template can be rolled out.
  func nextConfigCopyStep(_ random: inout PRNG) -> WriteStep? {
    // Unused copies are deleted first, because a quota may not allow another copy.
    if let copy = unusedCopy {
      return WriteStep([.delete(copy.object)], guards: [.unchanged(deployment)])
    }
    for source in sources {
      if let step = copyChangedSourceStep(of: source, &random) { return step }
    }
    return syncPinnedCopiesStep()
  }

  /// Returns the step that copies a changed source. If a source is deleted, pods keep using its
  /// last copy.
  private func copyChangedSourceStep(of source: Source, _ random: inout PRNG) -> WriteStep? {
    let own = copies.filter { $0.source == source }
    guard let original = view[ObjectKey(source.kind, namespace: key.namespace, name: source.name)],
      own.last?.hasSameData(of: original) != true
    else { return nil }
    let version = (own.last?.version ?? 0) + 1
    let name: String
    let intent: WriteIntent
    // If the data matches an earlier copy, that copy and its ReplicaSet are reused.
    if let existing = own.first(where: { $0.hasSameData(of: original) }) {
      var copy = AnyKind.Object(existing.object)
      copy.metadata.annotations[ImmutableConfigCopy.versionAnnotation] = String(version)
      (name, intent) = (existing.name, .update(from: existing.object, to: copy.json))
    } else {
      // A name derived from the data would let readers of the Deployment brute-force a Secret.
      name = ObjectNameGenerator.generateName(source.name + "-", &random)
      let json = ImmutableConfigCopy.makeCopyJSON(
        of: original, named: name, version: version, owner: .controller(deployment, key))
      intent = .create(source.kind, json)
    }
    var pins = PinnedConfigCopies(of: spec.template)
    guard pins.copies.updateValue(name, forKey: source) != name else {
      return WriteStep([intent], guards: [.unchanged(original), .unchanged(deployment)])
    }
    let event = PlannedEvent.normal(
      deployment, "SourceChanged",
      "Rolling out pods that use \(name), an immutable copy of \(source)")
    return WriteStep(
      [intent, pinnedCopiesUpdateIntent(pins)], guards: [.unchanged(original)], event: event)
  }

  /// Removes the pins of unused sources, and replaces those whose copy is missing. A source that
  /// has never existed is pinned to itself, so that a rollback can return to that state.
  private func syncPinnedCopiesStep() -> WriteStep? {
    let (current, latest) = (PinnedConfigCopies(of: spec.template), latestPinnedCopies)
    var pins = PinnedConfigCopies()
    var event: PlannedEvent?
    for source in sources {
      let pin = current.copies[source]
      guard !isValidPin(pin, for: source) else {
        pins.copies[source] = pin
        continue
      }
      pins.copies[source] = latest.copies[source] ?? source.name
      guard let pin else { continue }
      event = .warning(
        deployment, "CopyLost",
        "\(pin), the immutable copy of \(source) that the pod template uses, was deleted; "
          + "using the latest data instead")
    }
    return pins == current ? nil : WriteStep([pinnedCopiesUpdateIntent(pins)], event: event)
  }

  private func pinnedCopiesUpdateIntent(_ pins: PinnedConfigCopies) -> WriteIntent {
    var updated = AppsV1.Deployment(deployment)
    pins.write(into: &updated.spec.template)
    return .update(from: deployment, to: updated.json)
  }

  /// A copy that can be deleted: no revision pins it, and it is not the latest copy of a pinned
  /// source.
  private var unusedCopy: ImmutableConfigCopy? {
    if copies.isEmpty { return nil }
    let revisions = ([spec.template] + sets.map(\.template)).map(PinnedConfigCopies.init(of:))
    let latest = latestPinnedCopies
    return copies.first { copy in
      let pinned = revisions.compactMap { $0.copies[copy.source] }
      return pinned.isEmpty
        || !pinned.contains(copy.name) && latest.copies[copy.source] != copy.name
    }
  }
}
