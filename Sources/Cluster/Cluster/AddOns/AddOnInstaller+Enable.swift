import AddOnBundles
import Base
import ClusterCore
import CommandKit
import JSON
import KubeClient
import KubeClientCore
import Linux

extension AddOnInstaller {
  /// Installs or updates the add-on with the given settings, and waits until it is healthy. Safe to
  /// interrupt and repeat.
  public func enable(assigning assignments: [String]) async throws {
    let programs = try host.programsToPack()
    _ = try addOn.userSettings(after: assignments, earlier: [:])
    for other in try addOn.prerequisites.map(makeInstaller) where try await !other.isEnabled() {
      try await other.enable(assigning: [])
    }
    let lock = try await acquireLock()
    try requireSameSupervisorExecutable()
    let existingRecord = try await readRecordForUpdate()
    var record = existingRecord ?? AddOnRecord(addOn, host: hostName)
    var installation = try host.readInstallation() ?? host.newInstallation()
    // Clients have saved the password, so it stays the same if the add-on moves to another host.
    if record.objects.contains(AddOn.registrySecret),
      let password = try await objects.api.get(AddOn.registrySecret.path)?["data"]?["password"]?
        .string.flatMap(Base64.decode)
    {
      installation = AddOnInstallation(of: addOn, port: installation.port, password: password.text)
    }
    installation.choices = try addOn.userSettings(after: assignments, earlier: record.choices)
    try requireHostFiles(in: installation.choices)
    var context = host.makeContext(installation)
    // Compute the changes before building the image, so that a rejection leaves nothing to clean
    // up.
    var changes = try await makeEnablePlan(to: addOn.bundle(context), from: record)
    record.recordStart(changes, on: hostName)
    try await objects.save(record, isNew: existingRecord == nil)

    if !programs.isEmpty {
      try host.buildImage(of: programs, into: &context.image)
      steps.printStep(
        "image", "\(context.image.name), built from \(programs.joined(separator: ", "))")
      changes = try await self.makeEnablePlan(to: addOn.bundle(context), from: record)
    }
    let bundle = addOn.bundle(context)
    try host.install(installation, bundle: bundle)
    try await run([.publishReservedPorts(of: plan), HostCertificates(plan).renew()])
    let retained = try await applyChanges(changes)
    try await startOrStopProcess(of: bundle)
    record.recordCompletion(changes, keeping: retained, choices: installation.choices)
    try await objects.save(record)
    try lock.unlock()

    try await awaitHealth(of: record)
    if let (service, port) = bundle.service { try await awaitService(service, port: port) }
    steps.printStep(addOn.name, "version \(addOn.version) is enabled and healthy")
    if !bundle.hints.isEmpty { steps.printHeading(bundle.hints.joined(separator: "\n")) }
  }

  /// Throws if a setting names a file that this host does not have.
  private func requireHostFiles(in choices: [String: String]) throws {
    for setting in addOn.settings where setting.isHostFile {
      guard let path = choices[setting.name], path != setting.defaultValue else { continue }
      if Files.exists(path), try Files.status(path).kind != .directory { continue }
      throw CommandError(
        "\(setting.name): \(path) does not exist or is not a file",
        advice: "install the file on this host, or reset the setting with --set \(setting.name)=")
    }
  }

  /// Throws if the supervisor runs a different Keelson executable, because an older one would not
  /// renew the add-on's certificates.
  private func requireSameSupervisorExecutable() throws {
    let supervisor = try ClusterProcesses(directory: directory).supervisor()
    guard
      try supervisor.flatMap({
        try HostProcess(inspecting: $0, expecting: Machine.executablePath())
      })?.runsOtherProgram == false
    else {
      throw CommandError(
        "this keelson binary differs from the binary that the cluster is running",
        advice: "run 'keelson upgrade apply' to switch the cluster to this binary, then try again")
    }
  }

  private func makeEnablePlan(to bundle: AddOnBundle, from record: AddOnRecord) async throws
    -> AddOnEnablePlan
  {
    var live: [APIObjectReference: JSONValue] = [:]
    for address in bundle.addresses { live[address] = try await objects.api.get(address.path) }
    return try AddOnEnablePlan(addOn, bundle: bundle, record: record, live: live)
  }

  /// Applies the changes and returns the obsolete objects that could not be deleted.
  private func applyChanges(_ changes: AddOnEnablePlan) async throws -> [APIObjectReference] {
    for address in changes.reused {
      steps.printStep("found", "\(address) already exists and is not managed by the add-on")
    }
    for (address, object) in changes.applied {
      try await objects.apply(object, at: address)
      // Later objects may depend on this one, for example if it defines their kind.
      if address.holdsObjects { try await awaitHealth(of: address) }
    }
    let retained = try await objects.deleteObjects(changes.pruned, purges: false)
    let prunedCount = changes.pruned.count - retained.count
    steps.printStep("objects", "\(changes.applied.count) applied, \(prunedCount) pruned")
    printRetainedObjects(retained)
    return retained.map(\.address)
  }

  private func startOrStopProcess(of bundle: AddOnBundle) async throws {
    guard bundle.process != nil else {
      return try await run(HostProcesses.stopAddOn(process: host.processName))
    }
    try await run([HostProcesses.updateAddOnRows, HostProcesses(plan).restartOutdatedAddOns])
    steps.printStep(
      "process", "\(host.processName), logging to \(directory.logFile(of: host.processName))")
  }
}
