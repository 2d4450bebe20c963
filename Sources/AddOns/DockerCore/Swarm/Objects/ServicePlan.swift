public import JSON
public import KubeClientCore

/// The objects that implement a service's spec: those of `ProjectTranslation`, extended with
/// Swarm's placement, rolling updates and routing mesh.
public struct ServicePlan: Sendable {
  public private(set) var spec: SwarmServiceSpec
  public let existing: SwarmService?
  public let isRollback: Bool
  public private(set) var translation: ProjectTranslation
  /// The objects to delete first.
  public private(set) var obsolete: [APIObjectReference] = []
  public private(set) var supportingObjects: [JSONValue]
  public private(set) var workload: JSONValue = .null
  /// The warnings about the service's external networks.
  public private(set) var warnings: [ComposeFinding] = []

  private let deploy: DeploySettings
  private var service: Service { translation.project.services[0] }

  /// An update fails if no further task becomes ready within this time, in addition to its
  /// configured delays.
  private static let progressSeconds = 300

  public init(_ desired: SwarmServiceSpec, in state: SwarmState, isRollback: Bool = false) throws {
    try state.checkNameCollisions(of: desired)
    spec = desired
    self.isRollback = isRollback
    existing = state.services.first { desired.owns($0.object) || $0.name == desired.name }
    if let old = existing?.spec {
      guard old.stack == desired.stack, old.key == desired.key else {
        throw SwarmError.exists(noun: "service", name: old.name)
      }
      guard old.isGlobal == desired.isGlobal else { throw SwarmError.modeChange(service: old.name) }
      if desired.replicas.isNull, !old.isGlobal { spec.replicas = old.replicas }
      // Keep the count of `--force` updates. A stack file does not record it, and resetting it
      // would replace the tasks again.
      if !isRollback { spec.forcedCount = max(desired.forcedCount, old.forcedCount) }
    }
    supportingObjects = try spec.selectSecretAndConfigCopies(in: state)
    translation = ProjectTranslation(try spec.singleServiceProject())
    deploy = try DeploySettings(translation.project.services[0])
    if !spec.isGlobal { spec.replicas = .integer(service.replicas) }
    // Fail if a service with volumes fits on no node. Tasks can wait for a node, but new volumes
    // must be initialized before the command exits.
    if existing == nil, service.replicas > 0, !translation.claims.isEmpty,
      !deploy.placement.isSatisfiable(among: state.nodes)
    {
      throw SwarmError.noNodeForVolume(service: spec.name)
    }
    try checkExternalNetworks(in: state)
    if var old = existing?.spec, existing?.object.hasOptionalPodAnnotations == false {
      old.replicas = spec.replicas
      // Stored format: a spec may lack the marks of shared volumes.
      let key = ComposeField.sharedVolumeKey
      for name in spec.volumeNames where spec.definitions.at("volumes", name, key) == true {
        old.definitions[at: "volumes"][key: name][key: key] = true
      }
      translation.project.services[0].omitsOptionalAnnotations = old == spec
    }
    try planNetwork(in: state)
    planWorkload(nodes: state.nodes)
    translation.seedAffinity = [
      "nodeAffinity": workload[at: "spec.template.spec.affinity.nodeAffinity"]
    ]
  }

  /// Whether existing tasks are replaced.
  public var isUpdate: Bool {
    existing.map { SwarmService.version(of: $0.object) != SwarmService.version(of: workload) }
      ?? false
  }

  private mutating func checkExternalNetworks(in state: SwarmState) throws(ComposeFinding) {
    translation.applySettings(of: state.networks)
    // Outside a stack, `--network` creates a missing network.
    guard spec.stack != nil else { return }
    let namespace = state.namespaces.first { $0.name == spec.namespace } ?? .null
    warnings = NetworkMembership(translation, namespace: namespace)
      .findings(among: state.networks, isSwarm: true)
    if let error = warnings.first(where: \.isError) { throw error }
  }

  private mutating func planNetwork(in state: SwarmState) throws(SwarmError) {
    let mesh = try RoutingMesh(state).services(
      for: service.ports.filter { !$0.isHostMode }, of: spec,
      labels: .dictionary(translation.labels(of: service)))
    // Services can share an alias, whose Service then belongs to the first of them.
    let taken = state.networkServices.filter { $0.namespace == spec.namespace && !spec.owns($0) }
      .map(\.name)
    let names = nameServices.filter { $0.name == service.objectName || !taken.contains($0.name) }
    let objects = names + mesh + [translation.networkPolicy(of: service)]
    supportingObjects += objects.map(\.withManagedLabel)
    for old in state.networkServices + state.supportingObjects {
      guard let address = APIObjectReference(of: old) else { continue }
      let new = objects.first { APIObjectReference(of: $0) == address }
      if spec.owns(old) {
        // Recreate the Service, because an existing Service cannot gain or lose its cluster IP.
        if new?.isHeadless != old.isHeadless { obsolete.append(address) }
      } else if case .some = new {
        throw .exists(noun: "hostname", name: address.name)
      }
    }
  }

  private var nameServices: [JSONValue] {
    let ports = (service.ports + service.exposed).map { $0.servicePortEntry(at: $0.target) }
    return translation.hostNameServices(of: service, swarmName: spec.name).map { headless in
      var object = headless
      // Swarm routes only to healthy tasks.
      object[at: "spec.publishNotReadyAddresses"] = .null
      if deploy.hasVirtualIP {
        object[at: "spec.clusterIP"] = .null
        object[at: "spec.ports"] = .array(ports.distinct(by: \.self))
      }
      return object
    }
  }

  private mutating func planWorkload(nodes: [SwarmNode]) {
    let policy = isRollback ? deploy.rollback : deploy.update
    let labels = JSONValue.dictionary(translation.labels(of: service))
    var fields: JSONValue = [
      "selector": ["matchLabels": labels], "minReadySeconds": .integer(policy.readySeconds),
    ]
    fields[at: "template"] = podTemplate(selector: ["matchLabels": labels], nodes: nodes)
    fields[at: spec.isGlobal ? "updateStrategy" : "strategy"] = policy.strategy
    var metadata: JSONValue = ["labels": labels]
    if !spec.isGlobal {
      let delays = policy.readySeconds + (service.healthCheck?.startPeriodSeconds ?? 0)
      fields[at: "replicas"] = spec.replicas
      fields[at: "progressDeadlineSeconds"] = .integer(delays + Self.progressSeconds)
      if spec.rollsBackOnFailure {
        metadata[at: "annotations"] = ["keelson.dev/revert-on-failure": "true"]
      }
    }
    workload = spec.workload.makeObject(["metadata": metadata, "spec": fields]).withManagedLabel
    // Keep the rollback target if the spec is unchanged, as when a file is deployed twice.
    let previous = existing?.spec == spec ? existing?.previous : existing?.spec
    workload.record = [
      "spec": spec.record, "previous": previous?.record ?? .null, "isRollback": .bool(isRollback),
      "template": .string(SwarmService.version(of: workload)),
    ]
  }

  private func podTemplate(selector: JSONValue, nodes: [SwarmNode]) -> JSONValue {
    var unpublished = service
    unpublished.ports = service.ports.filter(\.isHostMode)
    var template = translation.podTemplate(of: unpublished).withManagedLabel
    deploy.placement.apply(to: &template[at: "spec"], selector: selector, nodes: nodes)
    template[at: "spec.containers"] = .array(
      template[at: "spec.containers"].elements.map(adaptedForSwarm))
    let version = KubernetesNames.shortChecksum("\(spec.forcedCount) \(template.goJSON)")
    template[at: "metadata.annotations"][key: SwarmMetadata.version] = .string(version)
    return template
  }

  /// Adapts a container to Swarm, which unlike Docker on one host always pulls `latest` and
  /// replaces unhealthy tasks.
  private func adaptedForSwarm(_ container: JSONValue) -> JSONValue {
    var adapted = container
    if service.field["pull_policy"] == nil, service.image?.withImageTag.hasSuffix(":latest") == true
    {
      adapted[at: "imagePullPolicy"] = "Always"
    }
    guard let check = service.healthCheck else { return adapted }
    adapted[at: "livenessProbe"] = container[at: "readinessProbe"]
    adapted[at: "livenessProbe.initialDelaySeconds"] = .integer(
      check.startPeriodSeconds + check.intervalSeconds)
    return adapted
  }
}

extension SwarmServiceSpec {
  /// Selects the per-namespace copies of the secrets and configs that the spec uses. Reuses
  /// existing copies, and returns the copies that must be created.
  fileprivate mutating func selectSecretAndConfigCopies(in state: SwarmState) throws(SwarmError)
    -> [JSONValue]
  {
    let existingNames = state.supportingObjects.filter { $0.namespace == namespace }.map(\.name)
    var created: [JSONValue] = []
    var chosen: JSONValue = [:]
    for kind in SwarmSecretOrConfig.Kind.allCases {
      for name in secretOrConfigNames(kind) {
        var copyName = copies[at: kind.section][key: name].plainText
        if !existingNames.contains(copyName) {
          guard let original = state.files.first(where: { $0.kind == kind && $0.name == name })
          else { throw .notFound(noun: kind.rawValue, name: name) }
          let copy = original.copy(in: namespace)
          created.append(copy)
          copyName = copy.name
        }
        chosen[at: kind.section][key: name] = .string(copyName)
      }
    }
    copies = chosen
    return created
  }
}

extension ComposePort {
  /// Whether the port is open only on nodes that run a task, and bypasses the routing mesh.
  fileprivate var isHostMode: Bool { mode == "host" && published != nil }
}

extension JSONValue {
  fileprivate var isHeadless: Bool { self[at: "spec.clusterIP"] == "None" }

  fileprivate var withManagedLabel: JSONValue {
    merging(["metadata": ["labels": [SwarmMetadata.managed: ""]]])
  }
}
