import Base
import Objects

/// Connects a pod's planner and its prerequisites: the planner decides which container attempts are
/// due, and the prerequisites produce their specs.
extension AgentPod {
  /// The state of the node that a plan depends on.
  struct NodeContext {
    let planner: PodPlanner
    let decodingContext: PodDecodingContext
    let rejection: PodFailure?
    let hasStoreSession: Bool
    /// Whether the store has been unreachable since the agent started, for longer than the lease.
    let isInitialSyncOverdue: Bool
    let isAPIServerOptional: Bool
    /// Whether the pod is waiting in the `PodStartQueue`, where only its images are pulled.
    let isQueuedForStart: Bool
    /// The CSI volumes that pods may mount, by attachment name.
    let usableVolumes: [String: DesiredVolumeState.MountParameters]
  }

  mutating func plan(in node: NodeContext, _ context: inout PrerequisiteContext)
    -> [PodPlanner.Effect]
  {
    prerequisites.isAPIServerOptional = node.isAPIServerOptional
    prerequisites.defersAPIAccess =
      node.isInitialSyncOverdue && configSources == nil && observedState?.firstStart != nil
      && pod?.ociConfiguration?.readsOnlyAPIAccess == true
    if let setup = pod?.ociConfiguration, needsSandbox, !node.isQueuedForStart {
      prerequisites.mountVolumes(
        setup.volumes.externalMounts, attachments: node.usableVolumes, &context)
      prerequisites.advanceSetup(
        setup, sources: usableConfigSources, desiredState: desiredState,
        decodingContext: decodingContext(on: node), &context)
    }
    var input = planInput
    input.rejection = node.rejection
    var effects = node.planner.plan(input, now: context.now)
    if let setup = pod?.ociConfiguration {
      context.events += resizeEvents.events(for: input)
      var due: [String: Int] = [:]
      for case .prepare(let container, let attempt) in effects { due[container] = attempt }
      if shouldRun, needsSandbox { fetchImages(of: setup, due: due, &context) }
      if let readySandbox = input.readySandbox {
        for template in setup.templates {
          guard let attempt = due[template.name] else { continue }
          prerequisites.prepareDevicesAndEnvFiles(template, in: setup, attempt: attempt, &context)
          input.preparedSpecs[template.name] = containerSpec(
            of: template, in: setup, on: readySandbox, node, &context)
        }
      }
      if !input.preparedSpecs.isEmpty { effects = node.planner.plan(input, now: context.now) }
    }
    return effects
  }

  /// Returns the node's decoding context, with the resources that a pending resize leaves in place.
  private func decodingContext(on node: NodeContext) -> PodDecodingContext {
    guard resizeRejection != nil, let desiredState else { return node.decodingContext }
    var context = node.decodingContext
    for container in desiredState.containers {
      context.allocatedResources[container.spec.name] = container.spec.oci?.resources
    }
    return context
  }

  private var usableConfigSources: ConfigSourceContents? {
    prerequisites.defersAPIAccess ? ConfigSourceContents() : configSources
  }

  /// Requests images, also for containers yet to run, so pulls do not wait for init containers.
  private mutating func fetchImages(
    of setup: OCIPodConfiguration, due: [String: Int], _ context: inout PrerequisiteContext
  ) {
    guard let secrets = setup.pullSecrets(in: configSources) else { return }
    for template in setup.templates
    where due[template.name] != nil || desiredState?[template.name] == nil {
      prerequisites.fetchImage(
        for: template, attempt: due[template.name] ?? 1, secrets: secrets, &context)
    }
  }

  private mutating func containerSpec(
    of template: ContainerTemplate, in setup: OCIPodConfiguration,
    on readySandbox: PodPlanner.ReadySandbox, _ node: NodeContext,
    _ context: inout PrerequisiteContext
  ) -> ContainerSpec? {
    guard let sources = usableConfigSources else {
      // Without the store, the container restarts with its previous spec.
      guard !node.hasStoreSession, let last = desiredState?[template.name]?.spec,
        last.oci?.sandboxID == readySandbox.sandbox.id, last.oci?.imageName == template.imageName,
        last.oci?.resources == template.resources
      else { return nil }
      return last
    }
    var decodingContext = decodingContext(on: node)
    decodingContext.configSources = sources.variables
    decodingContext.addresses.assigned = readySandbox.addresses
    return prerequisites.containerSpec(
      of: template, in: setup, decodingContext: decodingContext, &context)
  }
}
