import Base
import Objects

/// Joins a pod's supplies and its planner: the planner says which attempts are due, and the
/// supplies make their specs.
extension AgentPod {
  /// The state of the node that a plan depends on.
  struct Surroundings {
    let planner: PodPlanner
    let reading: PodReading
    /// Why the node has no room for the pod.
    let rejection: PodFailure?
    let hasStore: Bool
    /// The agent has waited in vain for the store since its start.
    let isStranded: Bool
    let isAPIServerOptional: Bool
    /// The pod waits in the `StartQueue`. Only its images are fetched meanwhile.
    let holdsBack: Bool
    /// The orders for the CSI volumes that pods may mount, by name.
    let usableVolumes: [String: VolumeOrder.Use]
  }

  mutating func plan(in node: Surroundings, _ turn: inout PrerequisiteStep) -> [PodPlanner.Effect] {
    supplies.isAPIServerOptional = node.isAPIServerOptional
    supplies.defersAPIAccess =
      node.isStranded && sources == nil && record?.firstStart != nil
      && pod?.setup?.readsOnlyAPIAccess == true
    if let setup = pod?.setup, needsGround, !node.holdsBack {
      supplies.mount(setup.volumes.externalMounts, orders: node.usableVolumes, &turn)
      supplies.advance(setup, sources: usableSources, orders: orders, reading: node.reading, &turn)
    }
    var view = view
    view.rejection = node.rejection
    var effects = node.planner.plan(view, now: turn.now)
    if let setup = pod?.setup {
      var due: [String: Int] = [:]
      for case .prepare(let container, let attempt) in effects { due[container] = attempt }
      if isToRun, needsGround { fetchImages(of: setup, due: due, &turn) }
      if let ground = view.ground {
        for recipe in setup.recipes {
          guard let attempt = due[recipe.name] else { continue }
          supplies.prepare(recipe, in: setup, attempt: attempt, &turn)
          view.prepared[recipe.name] = spec(of: recipe, in: setup, on: ground, node, &turn)
        }
      }
      if !view.prepared.isEmpty { effects = node.planner.plan(view, now: turn.now) }
    }
    return effects
  }

  private var usableSources: SourceContents? {
    supplies.defersAPIAccess ? SourceContents() : sources
  }

  /// Containers that have never run fetch theirs too, so that no pull waits for an init container.
  private mutating func fetchImages(
    of setup: PodSetup, due: [String: Int], _ turn: inout PrerequisiteStep
  ) {
    guard let secrets = setup.pullSecrets(in: sources) else { return }
    for recipe in setup.recipes where due[recipe.name] != nil || orders?[recipe.name] == nil {
      supplies.fetchImage(for: recipe, attempt: due[recipe.name] ?? 1, secrets: secrets, &turn)
    }
  }

  private mutating func spec(
    of recipe: ContainerRecipe, in setup: PodSetup, on ground: PodPlanner.ReadySandbox,
    _ node: Surroundings, _ turn: inout PrerequisiteStep
  ) -> ContainerSpec? {
    guard let sources = usableSources else {
      // A node goes on without the store: the container is started as it was the last time.
      guard !node.hasStore, let last = orders?[recipe.name]?.spec,
        last.oci?.sandboxID == ground.sandbox.id, last.oci?.imageName == recipe.imageName,
        last.oci?.resources == recipe.resources
      else { return nil }
      return last
    }
    var reading = node.reading
    reading.sources = sources.variables
    reading.addresses.own = ground.addresses
    return supplies.spec(of: recipe, in: setup, reading: reading, &turn)
  }
}
