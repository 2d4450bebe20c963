import Base
public import DockerCore
import JSON
import KubeClient
import KubeClientCore
import Linux
import Objects

/// Executes `compose up`. It stores no state of its own, so an interrupted command can be repeated.
public struct ComposeUpOperation: Sendable {
  public var recreates = false
  public var removesOrphans = false
  public var ignoresOrphans = false
  /// Whether the containers are started, instead of only created.
  public var startsContainers = true
  /// Whether the command waits until all services are healthy, instead of only started.
  public var awaitsHealth = false
  public var resizesVolumes = false

  private let projectClient: ProjectClient
  private var translation: ProjectTranslation
  private let inventory: ProjectInventory
  private let workloads: [ServiceWorkload]
  private var untouched: [ServiceWorkload] = []
  /// The changed services that are started with their existing configuration, each with the write
  /// that scales it.
  private var outdated: [(service: Service, scaling: APIWrite?)] = []
  /// The workloads to recreate. Each is deleted only immediately before it is created again, so
  /// that its containers' files are preserved.
  private var rerun: [APIObjectReference] = []

  public init(_ translation: ProjectTranslation, by projectClient: ProjectClient) async throws {
    self.projectClient = projectClient
    self.translation = translation
    inventory = try await projectClient.inventory()
    workloads = inventory.workloads
    let older = workloads.filter { $0.identity == nil }.map(\.objectReference.name)
    self.translation.enableStableIdentity { !older.contains($0.objectName) }
  }

  /// Leaves the running services as they are, even if their configuration has changed.
  public mutating func keepRunningServices(except scaled: [String] = []) {
    keep(workloads.filter { $0.isActive && !scaled.contains($0.name) })
  }

  /// Keeps all existing containers. A changed service is started and scaled as it was created.
  public mutating func forbidRecreation(scaling names: [String]) throws(ComposeFinding) {
    let scaled = workloads.filter {
      names.contains($0.name) && $0.replicas != project.service(named: $0.name)?.replicas
    }.map(\.name)
    keepRunningServices(except: scaled)
    for workload in workloads where workload.replicas > 0 {
      guard let service = project.service(named: workload.name), !isKept(service) else { continue }
      let scaling =
        scaled.contains(workload.name)
        ? try inventory.scaleWrite(of: workload, to: service.replicas) : nil
      outdated.append((service, scaling))
      keep([workload])
    }
  }

  /// Keeps the unchanged containers in their current state, for `compose create`.
  public mutating func keepUnchangedServices(scaling names: [String]) throws(ComposeFinding) {
    for workload in workloads where workload.replicas > 0 {
      guard let service = project.service(named: workload.name), isKept(service) else { continue }
      if workload.replicas == service.replicas || !names.contains(service.name) {
        keep([workload])
      } else if !workload.isOnlyCreated {
        throw service.field.error(
          "cannot add or remove replicas without starting them; use `keelson compose scale`")
      }
    }
  }

  private mutating func keep(_ selected: [ServiceWorkload]) {
    let names = Set(selected.map(\.name)).intersection(project.services.map(\.name))
    untouched += selected.filter { names.contains($0.name) }
    translation.project.services.removeAll { names.contains($0.name) }
  }

  private var project: Project { translation.project }

  /// The containers that the services will have, after `prepare`.
  public var plannedContainers: [Container] {
    var planned = ProjectInventory(project: projectClient.name)
    for workload in project.services.map(unstartedWorkload) {
      planned.addObjects([workload], of: workload.objectReference)
    }
    return (planned.workloads + untouched).sorted { $0.name < $1.name }.flatMap(\.currentContainers)
  }

  public mutating func run() async throws {
    try await prepare()
    if startsContainers { try await startServices() } else { try await createWithoutStarting() }
  }

  /// Removes the outdated objects, and creates everything that the containers need.
  public mutating func prepare() async throws {
    try inventory.checkSharedContainersExist(for: project)
    translation.project = await projectClient.selectNodePorts(in: translation)
    for service in project.services { try await validateWithDryRun(service) }
    translation = try await projectClient.mountImageVolumes(
      ImageSettingsResolver(translation, in: inventory, recreates: recreates))
    projectClient.reportVolumeOptionWarnings(of: translation)
    let recreated = project.services.filter { !isKept($0) }.map(\.name)
    translation.enableStableIdentity { recreated.contains($0.name) }
    let advice = "use --force-recreate on a node with Keelson 0.1.14 or later"
    for service in project.services {
      if let error = service.sharedHostPortError(advice: advice) { throw error }
    }
    // Fail before existing containers are removed for a service that then cannot start.
    for service in project.services where startsContainers && existingWorkload(of: service) != nil {
      try checkHealthDependencies(of: service)
    }
    if resizesVolumes { try await resizeVolumes() }
    let orphans = inventory.orphans(of: project)
    if !removesOrphans, !ignoresOrphans, let first = orphans.first {
      projectClient.report(
        "warning: found orphan service \(first.name); remove it with --remove-orphans")
    }
    let stale = inventory.staleObjects(for: translation, recreating: recreates)
    let unchanged = Set(
      project.services.filter { retainedFilesName(of: $0) != nil }.map(\.objectName))
    rerun = workloads.map(\.objectReference).filter {
      stale.contains($0) && unchanged.contains($0.name)
    }
    try await projectClient.remove(
      stale.filter { !rerun.contains($0) } + (removesOrphans ? orphans : []))
    for object in translation.supportingObjects { try await projectClient.apply(object) }
    // Services may share a volume, so all volumes are initialized before any service starts.
    try await prepareVolumes()
  }

  /// Starts the services after `prepare`. If the task is canceled, no further service starts.
  /// While some are still starting, `onProgress` receives the object names of the started ones.
  public func startServices(onProgress: ([String]) async -> Void = { _ in }) async throws {
    do {
      try await startInOrder(onProgress)
    } catch {
      await createMissingWorkloads()
      throw error
    }
    try await projectClient.restartDependents(since: workloads)
    if translation.hasUnlimitedVolumes { try await reportSizeLimits() }
    let names = project.services.map(\.objectName) + untouched.map(\.objectReference.name)
    if awaitsHealth { try await projectClient.awaitHealth(of: projectClient.workloads(names)) }
  }

  private func createWithoutStarting() async throws {
    for service in project.services {
      if let existing = existingWorkload(of: service) {
        try await projectClient.remove([existing.objectReference])
      }
      try await projectClient.createWaitingForQuota(unstartedWorkload(of: service))
      projectClient.report("\(service.name) created")
    }
  }

  /// Creates the containers that a failure kept from starting, so that `start` can start them.
  private func createMissingWorkloads() async {
    // Errors are ignored, because the command reports the failure that caused this call.
    guard let existing = try? await projectClient.workloads().map(\.name) else { return }
    for service in project.services
    where !existing.contains(service.name) && service.original == nil {
      let workload = unstartedWorkload(of: service)
      _ = try? await projectClient.client.create(
        workload, in: workload.objectReference.collectionPath)
    }
  }

  private func unstartedWorkload(of service: Service) -> JSONValue {
    ServiceWorkload.unstarted(desiredWorkload(of: service), replicas: service.replicas)
  }

  private func checkHealthDependencies(of service: Service) throws(ComposeFinding) {
    for dependency in service.dependencies where dependency.isRequired {
      if let other = serviceWithoutHealthCheck(for: dependency) { throw other.noHealthCheckError }
    }
  }

  /// Returns the service that a dependency requires to be healthy, if it has no health check.
  private func serviceWithoutHealthCheck(for dependency: ServiceDependency) -> Service? {
    guard dependency.condition == .healthy, let other = project.service(named: dependency.service),
      other.healthCheck == nil, other.replicas > 0
    else { return nil }
    return other
  }

  private func resizeVolumes() async throws {
    for claim in translation.claims {
      guard let (request, isUnlimited) = inventory.size(ofClaim: claim),
        let desired = Quantity(json: .string(translation.volumeSize))
      else { continue }
      if desired > request {
        try await projectClient.client.patch(
          claim.objectReference.path, merging: ["spec": claim.at("spec")])
        projectClient.report(
          "requested \(desired) for volume \(claim.name); see `kubectl get pvc -n \(projectClient.name)`"
        )
      }
      if isUnlimited || desired < request {
        projectClient.report(
          "warning: --volume-size cannot limit the existing volume \(claim.name)")
      }
    }
  }

  /// Reports the new volumes that have a size limit. A quota or another StorageClass can impose one
  /// on a volume that was requested without a limit.
  private func reportSizeLimits() async throws {
    for claim in translation.claims where !inventory.containsObject(claim) {
      let stored = try await projectClient.client.get(claim.objectReference.path)
      guard let name = stored?.at("spec", "volumeName").string,
        stored?.annotation(DesiredVolumeState.unlimitedAnnotation) != nil
      else { continue }
      let address = APIObjectReference("v1", "PersistentVolume", name: name)
      let volume = try await projectClient.listIfPermitted(address.watchPath).first
      guard volume?.annotation("keelson.dev/size-not-enforced") == nil else { continue }
      let verb = volume == nil ? "may be" : "is"
      projectClient.report(
        "volume \(claim.name) \(verb) limited to \(translation.volumeSize); see --volume-size")
    }
  }

  public func checkClaimNames() throws(ComposeFinding) {
    if let conflict = inventory.nameConflicts(with: translation).first { throw conflict }
  }

  /// Creates the missing claims, and initializes them with the files from their images.
  public func prepareVolumes() async throws {
    try await projectClient.createClaims(of: translation)
    for (claim, patch) in inventory.volumeNamePatches(for: translation) {
      try await projectClient.client.patch(claim.path, merging: patch)
    }
    for service in project.services { try await initializeVolumes(of: service) }
    try await projectClient.nameVolumes(of: translation)
  }

  /// Validates a service with a dry run, before any running workload is changed.
  private func validateWithDryRun(_ service: Service) async throws(ComposeFinding) {
    let desired = translation.workload(of: service)
    let exists = workloads.contains { $0.objectReference == desired.objectReference }
    if let reason = await projectClient.rejectionReason(of: desired, isReplacement: exists) {
      throw service.field.error(reason)
    }
    // Also check a pod, because Pod Security Admission accepts every workload and rejects only its
    // pods.
    let pod = APIObjectReference("v1", "Pod", namespace: projectClient.name, name: desired.name)
      .makeObject(desired.at("spec", "template"))
    if exists, service.replicas > 0,
      let reason = await projectClient.rejectionReason(of: pod, isReplacement: true),
      reason.contains(bytes: "violates PodSecurity")
    {
      throw service.field.error("not started: \(reason); see 'keelson help pod-security'")
    }
  }

  /// Starts the services in dependency order. Independent services start in parallel.
  private func startInOrder(_ onProgress: ([String]) async -> Void) async throws {
    var all = project
    all.services += outdated.map(\.service)
    try await withThrowingTaskGroup(of: String.self) { group in
      var launched: Set<String> = []
      var started: Set<String> = []
      while true {
        for service in all.startableServices(after: started)
        where launched.insert(service.name).inserted {
          group.addTask {
            try await start(service)
            return service.name
          }
        }
        if !started.isEmpty, started.count < all.services.count {
          await onProgress(all.services.filter { started.contains($0.name) }.map(\.objectName))
        }
        guard let name = try await group.next() else { return }
        started.insert(name)
      }
    }
  }

  private func awaitDependencies(of service: Service) async throws {
    for dependency in service.dependencies where dependency.condition != .started {
      do {
        if let other = serviceWithoutHealthCheck(for: dependency) {
          if dependency.isRequired { try await projectClient.checkKeepsRunning(dependency: other) }
          throw other.noHealthCheckError
        } else if let other = project.service(named: dependency.service) {
          try await waitFor(dependency.condition, of: other)
        } else if let kept = untouched.first(where: { $0.name == dependency.service }) {
          let other = try await projectClient.workloads([kept.objectReference.name]).first ?? kept
          try await projectClient.waitFor(
            ServiceWaitCondition(dependency.condition, of: other), at: other.name)
        }
      } catch let finding as ComposeFinding where !dependency.isRequired {
        projectClient.report(
          "warning: optional dependency \"\(dependency.service)\" failed to start: \(finding)")
      }
    }
  }

  private func start(_ service: Service) async throws {
    try await awaitDependencies(of: service)
    try Task.checkCancellation()
    let existing = existingWorkload(of: service)
    if let existing, let kept = outdated.first(where: { $0.service.name == service.name }) {
      return try await startUnchanged(existing, scaling: kept.scaling, to: service.replicas)
    }
    let desired = desiredWorkload(of: service)
    try await runPreStartHooks(of: service, desired)
    if let existing, rerun.contains(existing.objectReference) {
      try await projectClient.removeKeepingFiles(existing)
    } else if let existing, retainedFilesName(of: service) != nil,
      existing.inPlaceUpdateWrite(to: desired) == nil
    {
      try await projectClient.preserveContainerFiles(ofActive: existing, before: "updated")
    }
    for write in existing?.podDeletionCostWrites(to: service.replicas) ?? [] {
      do { try await projectClient.client.perform(write) } catch {
        if error.status != 404 { throw error }
      }
    }
    try await projectClient.createOrReplace(workload: desired, over: existing)
    if let existing {
      try await projectClient.resume(existing.containers, of: existing)
      if !rerun.contains(existing.objectReference), isKept(service) {
        try await projectClient.awaitHostPortRetry(of: existing, replicas: service.replicas)
      }
    }
    if let existing, retainedFilesName(of: service) != nil {
      warn(aboutReplicasOf: existing, as: service)
    }
    try await waitFor(.started, of: service)
    if let existing {
      try await projectClient.removeHelperPod(existing.placeholderReference)
      try await projectClient.awaitScaleDown(of: existing, to: service.replicas)
    }
    // The program of an attached `run` container has not started yet.
    if service.awaitsAttach { return }
    try await projectClient.runPostStartHooks(
      of: service.objectName, except: existing?.containers ?? [])
  }

  private func startUnchanged(_ workload: ServiceWorkload, scaling: APIWrite?, to count: Int)
    async throws
  {
    projectClient.report(
      "warning: \(workload.name) keeps its earlier configuration because of --no-recreate")
    guard let scaling else { return try await projectClient.start([workload], among: []) }
    try await projectClient.client.perform(scaling)
    for scaled in try await projectClient.workloads([workload.objectReference.name]) {
      try await projectClient.waitFor(ServiceWaitCondition(.started, of: scaled), at: scaled.name)
    }
    try await projectClient.awaitScaleDown(of: workload, to: count)
    try await projectClient.runPostStartHooks(
      of: workload.objectReference.name, except: workload.containers)
  }

  /// Runs the hooks unless a replica is already running, after removing outdated containers.
  private func runPreStartHooks(of service: Service, _ desired: JSONValue) async throws {
    guard projectClient.hooks?[service.objectName]?.preStart.isEmpty == false, service.replicas > 0,
      service.original == nil
    else { return }
    if let existing = existingWorkload(of: service) {
      if !isKept(service) {
        try await projectClient.remove([existing.objectReference])
      } else if existing.containers.contains(where: \.isRunning) {
        return
      }
    }
    try await projectClient.runPreStartHooks(of: desired, named: service.name)
  }

  private func existingWorkload(of service: Service) -> ServiceWorkload? {
    workloads.first { $0.objectReference.name == service.objectName }
  }

  /// Returns whether the service has containers that Docker would not recreate.
  private func isKept(_ service: Service) -> Bool {
    !service.isRecreated(byForce: recreates)
      && existingWorkload(of: service)?.isUpToDate(with: service, in: translation) == true
  }

  private func desiredWorkload(of service: Service) -> JSONValue {
    let kept = isKept(service) ? existingWorkload(of: service) : nil
    let name =
      retainedFilesName(of: service) ?? kept?.identity ?? Hex.zeroPadded(Machine.randomUInt64())
    return translation.workloadWithExecAndStopSettings(of: service, filesName: name)
      .merging(kept?.generationsPatch(scalingTo: service.replicas) ?? [:])
  }

  private func warn(aboutReplicasOf existing: ServiceWorkload, as service: Service) {
    if existing.mayRemoveOlderReplicas(scalingTo: service.replicas) {
      projectClient.report(
        "warning: scaling down can remove any replica of \(service.name); "
          + "to recover its files outside of volumes, scale up to \(existing.replicas) again")
    }
    guard !rerun.contains(existing.objectReference) else { return }
    do { try existing.checkNoExitedReplica() } catch { projectClient.report("warning: \(error)") }
  }

  /// Returns the name under which the node stores the files of the service's existing containers,
  /// or nil if the containers will be recreated.
  private func retainedFilesName(of service: Service) -> String? {
    guard !service.isRecreated(byForce: recreates) else { return nil }
    return existingWorkload(of: service)?.retainedFilesName(keptFor: service, in: translation)
  }

  private func waitFor(_ condition: ServiceDependency.Condition, of service: Service) async throws {
    let goal = ServiceWaitCondition(
      condition, of: service, workload: translation.workload(of: service))
    try await projectClient.waitFor(
      goal, at: "\(service.field.location): \(service.name)", named: service.name)
  }

  private func initializeVolumes(of service: Service) async throws {
    // Without a node, it is unknown which host's directory a service will mount.
    let mounts = inventory.uninitializedMounts(of: service).filter {
      $0.volume != nil || translation.node != nil
    }
    let pod = translation.volumeInitializationPod(of: service, for: mounts)
    if mounts.isEmpty { return }
    projectClient.report("\(service.name) initializing volumes")
    try await projectClient.apply(pod)
    let seeder = Container(pod: try await projectClient.awaitAndRemoveHelperPod(pod))
    guard seeder.isFinished else {
      throw service.field.error(
        "cannot initialize the new volumes: the pod that copies files from the image did not finish"
          + "; its status is \"\(seeder.statusText)\"")
    }
    if seeder.state != .exited(code: 0), mounts.contains(where: \.copiesImage) {
      // This is the exit code of `cp`. Others mean that the image lacks a program.
      guard seeder.state != .exited(code: 1) else {
        throw service.field.error(
          "cannot copy the image's files into the new volumes; check their free space and "
            + "permissions, or set `nocopy`")
      }
      let message =
        "failed to copy the image's files into the new volumes; the image needs `sh` and `cp`"
      projectClient.report("warning: \(service.field.warning(message))")
    }
    for volume in mounts.filter(\.copiesImage).compactMap(\.volume) {
      let mark: JSONValue = ["metadata": ["annotations": [ComposeMetadata.seeded: "true"]]]
      try await projectClient.client.patch(inventory.claimReference(of: volume).path, merging: mark)
    }
  }
}

extension Service {
  fileprivate var noHealthCheckError: ComposeFinding {
    field.error(
      "another service waits for it to be healthy, but it has no health check; add `healthcheck`, "
        + "or use --force-recreate if the container lacks the image's HEALTHCHECK")
  }
}
