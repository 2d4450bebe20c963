import Base
import JSON
import Objects
import ReconcilerKit

/// Makes a change of configuration a revision, for a Deployment that asks for it.
///
///     a source changes --> one Txn: a copy of it, and its pin in the template --> a rollout
///
/// A pin moves only when its source changes, not whenever the two differ. So a rollback, which
/// brings older pins back, holds.
extension Rollout {
  private typealias Source = ConfigurationPins.Source

  private var sources: [Source] {
    spec.options.rollsOnChange ? ConfigurationPins.sources(of: spec.template) : []
  }

  /// Pins each source to the copy of its latest data.
  var latestPins: ConfigurationPins {
    var pins = ConfigurationPins()
    for copy in copies { pins.copies[copy.source] = copy.name }
    return pins
  }

  /// Takes over a copy that one of the revisions pins, and that an earlier Deployment has orphaned
  /// together with that revision.
  func adoptCopyStep() -> Step? {
    for set in sets {
      for (source, name) in ConfigurationPins(of: set.template).copies.sorted(by: { $0.1 < $1.1 }) {
        guard let copy = view[ObjectKey(source.kind, namespace: key.namespace, name: name)],
          copy.meta.controller == nil, ConfigurationCopy.isCopy(copy, of: source)
        else { continue }
        let owned = copy.json.adding(owner: .controller(deployment, key))
        return Step([.update(from: copy, to: owned)], guards: [.unchanged(deployment)])
      }
    }
    return nil
  }

  /// Returns whether a template pins a copy that is gone, so that its pods could not start.
  func hasMissingCopy(_ template: CoreV1.PodTemplateSpec) -> Bool {
    ConfigurationPins(of: template).copies.contains { !isValidPin($0.value, for: $0.key) }
  }

  private func isValidPin(_ pin: String?, for source: Source) -> Bool {
    pin == source.name || copies.contains { $0.source == source && $0.name == pin }
  }

  /// Returns the next write that copies and pins need; nil once the template may be rolled out.
  func configurationStep(_ random: inout PRNG) -> Step? {
    // First, since a quota may leave no room for a new copy.
    if let copy = unusedCopy {
      return Step([.delete(copy.object, DeleteOptions())], guards: [.unchanged(deployment)])
    }
    for source in sources {
      if let step = sourceChangeStep(of: source, &random) { return step }
    }
    return repinStep()
  }

  /// A source that is gone is no change: pods go on with its last copy.
  private func sourceChangeStep(of source: Source, _ random: inout PRNG) -> Step? {
    let own = copies.filter { $0.source == source }
    guard let original = view[ObjectKey(source.kind, namespace: key.namespace, name: source.name)],
      own.last?.hasData(of: original) != true
    else { return nil }
    let version = (own.last?.version ?? 0) + 1
    let name: String
    let intent: Intent
    // Data that comes back finds its copy again, and with it its ReplicaSet.
    if let existing = own.first(where: { $0.hasData(of: original) }) {
      var copy = AnyKind.Object(existing.object)
      copy.metadata.annotations[ConfigurationCopy.versionAnnotation] = String(version)
      (name, intent) = (existing.name, .update(from: existing.object, to: copy.json))
    } else {
      // A name made from the data would let readers of the Deployment test guesses at a Secret.
      name = ObjectNames.generated(source.name + "-", &random)
      let json = ConfigurationCopy.json(
        of: original, named: name, version: version, owner: .controller(deployment, key))
      intent = .create(source.kind, json)
    }
    var pins = ConfigurationPins(of: spec.template)
    guard pins.copies.updateValue(name, forKey: source) != name else {
      return Step([intent], guards: [.unchanged(original), .unchanged(deployment)])
    }
    let event = PlannedEvent(
      regarding: deployment, reason: "SourceChanged",
      message: "Rolling out pods that use \(name), an immutable copy of \(source)")
    return Step([intent, updateIntent(pins)], guards: [.unchanged(original)], event: event)
  }

  /// Drops the pins of sources that are used no longer, and replaces those that name no copy.
  /// A source that has never been there is pinned to itself, which a rollback can return to.
  private func repinStep() -> Step? {
    let (current, latest) = (ConfigurationPins(of: spec.template), latestPins)
    var pins = ConfigurationPins()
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
    return pins == current ? nil : Step([updateIntent(pins)], event: event)
  }

  private func updateIntent(_ pins: ConfigurationPins) -> Intent {
    var updated = AppsV1.Deployment(deployment)
    pins.write(into: &updated.spec.template)
    return .update(from: deployment, to: updated.json)
  }

  /// A copy stays while a revision pins it, or while it is the latest of a pinned source.
  private var unusedCopy: ConfigurationCopy? {
    if copies.isEmpty { return nil }
    let revisions = ([spec.template] + sets.map(\.template)).map(ConfigurationPins.init(of:))
    let latest = latestPins
    return copies.first { copy in
      let pinned = revisions.compactMap { $0.copies[copy.source] }
      return pinned.isEmpty
        || !pinned.contains(copy.name) && latest.copies[copy.source] != copy.name
    }
  }
}
