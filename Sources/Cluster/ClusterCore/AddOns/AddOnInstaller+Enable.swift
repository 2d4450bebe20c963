import AddOnBundles
import Base
import JSON
import KubeClientCore
import NodeAgentCore

extension AddOnInstaller {
  /// Installs or updates the add-on with the given settings, and waits until it is healthy. Safe to
  /// interrupt and repeat.
  public func enable(assigning assignments: [String] = []) throws -> HostStep {
    try requireContainers()
    let validate = HostStep.workloads(.requirePrograms(addOn.packedPrograms)).check { _ in
      _ = try addOn.userSettings(after: assignments, earlier: [:])
    }
    let prerequisites = HostStep.forEach(addOn.prerequisites.map(installer)) { other in
      other.withRecord { try .when($0?.state != .enabled, other.enable()) }
    }
    let change = withOwnRecord { existing in
      let record = existing ?? AddOnRecord(addOn, host: hostName)
      return withInstallation(of: record, assigning: assignments) {
        start($0, from: record, isNew: existing == nil)
      }
    }
    return [validate, prerequisites, lock, requireSameSupervisorExecutable, change]
  }

  /// Throws if the add-on has an image, and this host cannot run it.
  private func requireContainers() throws {
    let problems = [
      (plan.nodes.isEmpty, "this host has no node"),
      (
        plan.nodeSettings.runtime != .containers,
        "this host runs pods as processes, not in containers"
      ),
      (!plan.network.isOn, "Service networking is disabled on this host"),
    ]
    guard !addOn.packedPrograms.isEmpty, let (_, problem) = problems.first(where: \.0) else {
      return
    }
    throw CommandError(
      "cannot enable the add-on \(addOn.name): \(problem)",
      advice: "run 'keelson up --runtime containers' as root")
  }

  /// An older supervisor would not renew the add-on's certificates.
  private var requireSameSupervisorExecutable: HostStep {
    .process(.inspect(ProcessTable(rows: [], program: nil))).check {
      guard $0.supervisor?.runsOtherProgram == false else {
        throw CommandError(
          "this keelson binary differs from the binary that the cluster is running",
          advice: "run 'keelson upgrade apply' to switch the cluster to this binary, then try again"
        )
      }
    }
  }

  /// Decides from the port, the password and the settings that the add-on is to have.
  private func withInstallation(
    of record: AddOnRecord, assigning assignments: [String],
    _ decide: @escaping @Sendable (AddOnInstallation) -> HostStep
  ) -> HostStep {
    let secret = AddOn.registrySecret
    let hasSecret = record.objects.contains(secret)
    let read: HostStep = [
      .workloads(.readInstallation(files)), .when(hasSecret, .workloads(.get(secret.path))),
    ]
    return read.then { host in
      guard var installation = host.workloads.installation else {
        preconditionFailure("readInstallation sets the installation")
      }
      // Clients have saved the password, so it stays the same if the add-on moves to another host.
      if hasSecret, let saved = host.response.at("data", "password").string.flatMap(Base64.decode) {
        installation = AddOnInstallation(of: addOn, port: installation.port, password: saved.text)
      }
      installation.choices = try addOn.userSettings(after: assignments, earlier: record.choices)
      return [requireHostFiles(in: installation.choices), decide(installation)]
    }
  }

  /// Fails if a setting names a file that this host does not have.
  private func requireHostFiles(in choices: [String: String]) -> HostStep {
    .forEach(addOn.settings.filter(\.isHostFile)) { setting in
      guard let path = choices[setting.name], path != setting.defaultValue else { return [] }
      // Only a directory has the entry `.`.
      return .forEach([(path, true), (path + "/.", false)]) { entry, mustExist in
        .file(.checkExistence(entry)).check {
          guard ($0.contents != nil) != mustExist else { return }
          throw CommandError(
            "\(setting.name): \(path) does not exist or is not a file",
            advice:
              "install the file on this host, or reset the setting with --set \(setting.name)=")
        }
      }
    }
  }

  /// Computes the changes before it builds the image, so that a rejection leaves nothing to clean
  /// up.
  private func start(_ installation: AddOnInstallation, from old: AddOnRecord, isNew: Bool)
    -> HostStep
  {
    let bundle = addOn.bundle(files.makeContext(installation))
    return withChanges(to: bundle, from: old) { changes in
      var record = old
      record.recordStart(changes, on: hostName)
      // The creation fails if another host has just created the record.
      let create = HostStep.workloads(.create(record.configMap, in: recordAddress.collectionPath))
      return [
        isNew ? create : save(record),
        addOn.packedPrograms.isEmpty
          ? install(installation, bundle, changes, record) : installWithImage(installation, record),
      ]
    }
  }

  private func withChanges(
    to bundle: AddOnBundle, from record: AddOnRecord,
    _ decide: @escaping @Sendable (AddOnEnablePlan) -> HostStep
  ) -> HostStep {
    HostStep.forEach(bundle.addresses) { address in
      .workloads(.get(address.path)).check { $0.workloads.live[address] = $0.response }
    }.then {
      let live = $0.workloads.live.filter { !$0.value.isNull }
      return decide(try AddOnEnablePlan(addOn, bundle: bundle, record: record, live: live))
    }
  }

  /// Builds an image with the add-on's programs and Keelson itself. Nodes never garbage-collect a
  /// built image that has a tag.
  private func installWithImage(_ installation: AddOnInstallation, _ record: AddOnRecord)
    -> HostStep
  {
    let (name, programs) = (files.imageRepository + ":host", addOn.packedPrograms.map(\.name))
    return HostStep.decide {
      .workloads(.buildImage(name, programs: programs + [$0.system.executable]))
    }.then { host in
      var context = files.makeContext(installation)
      (context.image.name, context.image.digest) = (name, host.workloads.imageDigest)
      context.image.keelson = host.system.executable.split(byte: "/").suffix(1).joined()
      let bundle = addOn.bundle(context)
      return [
        .report("image", "\(name), built from \(programs.joined(separator: ", "))"),
        withChanges(to: bundle, from: record) { install(installation, bundle, $0, record) },
      ]
    }
  }

  private func install(
    _ installation: AddOnInstallation, _ bundle: AddOnBundle, _ changes: AddOnEnablePlan,
    _ record: AddOnRecord
  ) -> HostStep {
    let log = files.directory.logFile(of: files.processName)
    let startProcess: HostStep = [
      HostProcesses.updateAddOnRows, HostProcesses(plan).restartOutdatedAddOns,
      .report("process", "\(files.processName), logging to \(log)"),
    ]
    let steps: HostStep = [
      .workloads(.install(files, installation, bundle)), .file(.readAll),
      .publishReservedPorts(of: plan), HostCertificates(plan).renew(), apply(changes),
      bundle.process == nil ? HostProcesses.stopAddOn(process: files.processName) : startProcess,
    ]
    return steps.then { host in
      var record = record
      record.recordCompletion(
        changes, keeping: host.workloads.retained.map(\.address), choices: installation.choices)
      return [
        save(record), .file(.unlock(.command)), awaitHealth(of: record),
        bundle.service.map { awaitService($0.address, port: $0.port) } ?? [],
        .report(addOn.name, "version \(addOn.version) is enabled and healthy"),
        .when(!bundle.hints.isEmpty, .heading(bundle.hints.joined(separator: "\n"))),
      ]
    }
  }

  private func apply(_ changes: AddOnEnablePlan) -> HostStep {
    [
      .forEach(changes.reused) {
        .report("found", "\($0) already exists and is not managed by the add-on")
      },
      .forEach(changes.applied) { address, object in
        // Later objects may depend on this one, for example if it defines their kind.
        [apply(object, at: address), .when(address.holdsObjects, awaitHealth(of: address))]
      },
      deleteObjects(changes.pruned, purges: false).then { host in
        let prunedCount = changes.pruned.count - host.workloads.retained.count
        return .report("objects", "\(changes.applied.count) applied, \(prunedCount) pruned")
      },
      reportRetainedObjects,
    ]
  }
}
