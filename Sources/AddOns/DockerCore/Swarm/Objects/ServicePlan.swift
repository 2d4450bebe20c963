public import JSON
public import KubeClientCore

/// The objects that make a service what its spec asks: those of `Translation`, with Swarm's
/// placement, rolling updates and routing mesh laid over them.
public struct ServicePlan: Sendable {
  public private(set) var spec: ServiceSpec
  public let existing: SwarmService?
  public let isRollback: Bool
  public private(set) var translation: Translation
  /// These are deleted first.
  public private(set) var obsolete: [ObjectAddress] = []
  /// These must be there before the first pod starts.
  public private(set) var supportingObjects: [JSONValue]
  public private(set) var workload: JSONValue = .null

  private let deploy: DeploySettings
  private var service: Service { translation.project.services[0] }

  /// An update has failed if no further task gets ready for so long, beside its own delays.
  private static let progressSeconds = 300

  public init(_ wanted: ServiceSpec, in state: SwarmState, isRollback: Bool = false) throws {
    try state.checkNames(of: wanted)
    spec = wanted
    self.isRollback = isRollback
    existing = state.services.first { wanted.owns($0.object) || $0.name == wanted.name }
    if let old = existing?.spec {
      guard old.stack == wanted.stack, old.key == wanted.key else {
        throw SwarmError.exists(noun: "service", name: old.name)
      }
      guard old.isGlobal == wanted.isGlobal else { throw SwarmError.modeChange(service: old.name) }
      if wanted.replicas.isNull, !old.isGlobal { spec.replicas = old.replicas }
      // A stack file knows nothing of `--force`, and must not replace the tasks once more.
      if !isRollback { spec.forcedCount = max(wanted.forcedCount, old.forcedCount) }
    }
    supportingObjects = try spec.chooseCopies(in: state)
    translation = Translation(try spec.project())
    deploy = try DeploySettings(translation.project.services[0])
    if !spec.isGlobal { spec.replicas = .whole(service.replicas) }
    // Tasks can wait for a node, but new volumes are filled before the command ends.
    if existing == nil, service.replicas > 0, !translation.claims.isEmpty,
      !deploy.placement.isPossible(among: state.nodes)
    {
      throw SwarmError.noNodeForVolume(service: spec.name)
    }
    try planNetwork(in: state)
    planWorkload(nodes: state.nodes)
    translation.seedAffinity = [
      "nodeAffinity": workload[at: "spec.template.spec.affinity.nodeAffinity"]
    ]
  }

  /// This tells whether tasks that exist are replaced.
  public var isUpdate: Bool {
    existing.map { SwarmService.version(of: $0.object) != SwarmService.version(of: workload) }
      ?? false
  }

  private mutating func planNetwork(in state: SwarmState) throws(SwarmError) {
    let mesh = try RoutingMesh(state).services(
      for: service.ports.filter { !$0.isOfHost }, of: spec,
      labels: .dictionary(translation.labels(of: service)))
    let objects = nameServices + mesh + [translation.policy(of: service)]
    supportingObjects += objects.map(\.managed)
    for old in state.networkServices + state.supportingObjects {
      guard let address = ObjectAddress(of: old) else { continue }
      let new = objects.first { ObjectAddress(of: $0) == address }
      if spec.owns(old) {
        // A Service cannot gain or lose its cluster IP.
        if new?.isHeadless != old.isHeadless { obsolete.append(address) }
      } else if case .some = new {
        throw .exists(noun: "hostname", name: address.name)
      }
    }
  }

  private var nameServices: [JSONValue] {
    let ports = (service.ports + service.exposed).map { $0.serviceEntry(at: $0.target) }
    return translation.nameServices(of: service).map { headless in
      var object = headless
      // Swarm leads only to healthy tasks.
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
      "selector": ["matchLabels": labels], "minReadySeconds": .whole(policy.readySeconds),
    ]
    fields[at: "template"] = template(selector: ["matchLabels": labels], nodes: nodes)
    fields[at: spec.isGlobal ? "updateStrategy" : "strategy"] = policy.strategy
    var metadata: JSONValue = ["labels": labels]
    if !spec.isGlobal {
      let delays = policy.readySeconds + (service.healthCheck?.startPeriodSeconds ?? 0)
      fields[at: "replicas"] = spec.replicas
      fields[at: "progressDeadlineSeconds"] = .whole(delays + Self.progressSeconds)
      if spec.rollsBackOnFailure {
        metadata[at: "annotations"] = ["keelson.dev/revert-on-failure": "true"]
      }
    }
    workload = spec.workload.object(["metadata": metadata, "spec": fields]).managed
    // Deploying the same file twice must not lose the way back.
    let previous = existing?.spec == spec ? existing?.previous : existing?.spec
    workload.record = [
      "spec": spec.record, "previous": previous?.record ?? .null, "isRollback": .bool(isRollback),
      "template": .string(SwarmService.version(of: workload)),
    ]
  }

  private func template(selector: JSONValue, nodes: [SwarmNode]) -> JSONValue {
    var unpublished = service
    unpublished.ports = service.ports.filter(\.isOfHost)
    var template = translation.podTemplate(of: unpublished).managed
    deploy.placement.apply(to: &template[at: "spec"], selector: selector, nodes: nodes)
    template[at: "spec.containers"] = .array(template[at: "spec.containers"].elements.map(adapted))
    let version = ObjectName.digest("\(spec.forcedCount) \(template.goJSON)")
    template[at: "metadata.annotations"][key: SwarmMark.version] = .string(version)
    return template
  }

  /// Unlike Docker on one host, Swarm pulls `latest` anew and replaces an unhealthy task.
  private func adapted(_ container: JSONValue) -> JSONValue {
    var adapted = container
    if service.field["pull_policy"] == nil, service.image?.withImageTag.hasSuffix(":latest") == true
    {
      adapted[at: "imagePullPolicy"] = "Always"
    }
    guard let check = service.healthCheck else { return adapted }
    adapted[at: "livenessProbe"] = container[at: "readinessProbe"]
    adapted[at: "livenessProbe.initialDelaySeconds"] = .whole(
      check.startPeriodSeconds + check.intervalSeconds)
    return adapted
  }
}

extension ServiceSpec {
  /// Keeps the copies of secrets and configs that the spec names and that still exist. Returns new
  /// ones for the rest.
  fileprivate mutating func chooseCopies(in state: SwarmState) throws(SwarmError) -> [JSONValue] {
    let present = state.supportingObjects.filter { $0.namespace == namespace }.map(
      \.name)
    var made: [JSONValue] = []
    var chosen: JSONValue = [:]
    for kind in SwarmFile.Kind.allCases {
      for name in files(kind) {
        var copyName = copies[at: kind.section][key: name].plainText
        if !present.contains(copyName) {
          guard let original = state.files.first(where: { $0.kind == kind && $0.name == name })
          else { throw .notFound(noun: kind.rawValue, name: name) }
          let copy = original.copy(in: namespace)
          made.append(copy)
          copyName = copy.name
        }
        chosen[at: kind.section][key: name] = .string(copyName)
      }
    }
    copies = chosen
    return made
  }
}

extension Port {
  /// Such a port is open only where a task runs, and bypasses the routing mesh.
  fileprivate var isOfHost: Bool { mode == "host" && published != nil }
}

extension JSONValue {
  fileprivate var isHeadless: Bool { self[at: "spec.clusterIP"] == "None" }

  fileprivate var managed: JSONValue {
    JSONMergePatch.apply(["metadata": ["labels": [SwarmMark.managed: ""]]], to: self)
  }
}
