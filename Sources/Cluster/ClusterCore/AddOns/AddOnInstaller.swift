public import AddOnBundles
import Base
import JSON
import KubeClientCore

/// Manages one add-on's files on this host and its objects in the cluster, for `keelson addon`.
public struct AddOnInstaller: Sendable {
  let files: AddOnHostFiles
  /// The deadline for all waits.
  let deadline: Instant
  /// The retiring host from which this host takes the add-on over.
  var previousHost: String?

  var addOn: AddOn { files.addOn }
  var plan: ClusterPlan { files.plan }
  /// The name of this host in an `AddOnRecord`. It is empty in a single-host cluster.
  var hostName: String { plan.membership?.host.name ?? "" }
  var recordAddress: APIObjectReference { AddOnRecord.objectReference(of: addOn.name) }

  /// Runs a command. It fails unless this is a control plane host on which the cluster is running.
  public static func with(
    _ addOns: [AddOn], from previousHost: String? = nil, within timeout: Duration = .zero,
    _ command: @escaping @Sendable (AddOnInstaller) throws -> HostStep
  ) -> HostStep {
    HostStep.withPlan { plan, _ in
      try plan.requireControlPlane()
      return .process(.read([]))
    }.then { host in
      guard host.isSupervised else {
        throw CommandError(
          "the cluster is not running on this host", advice: "start it with 'keelson up'")
      }
      let (plan, deadline) = (try host.files.requirePlan(), host.clock.instant + timeout)
      return try .forEach(addOns) {
        let files = AddOnHostFiles(addOn: $0, plan: plan, directory: host.directory)
        return try command(Self(files: files, deadline: deadline, previousHost: previousHost))
      }
    }
  }

  func installer(of other: AddOn) -> AddOnInstaller {
    Self(
      files: AddOnHostFiles(addOn: other, plan: plan, directory: files.directory),
      deadline: deadline)
  }

  /// Repeats a check until it passes, or until the deadline. The check throws a `CommandError` that
  /// gives the reason for waiting. The wait also outlasts a restart of the API server.
  func wait(for check: HostStep) -> HostStep {
    .decide { host in
      check.retrying(
        within: max(.seconds(1), deadline - host.clock.instant), every: .milliseconds(50)
      ) { $0 is CommandError || ($0 as? APIFailure)?.isPermanent == false }
    }
  }

  /// Takes the lock that serializes the commands that change this host's processes.
  var lock: HostStep {
    let attempt = HostStep.file(.lock(.command)).check {
      guard $0.locks.contains(.command) else {
        throw CommandError(
          "another keelson up, upgrade or addon command is in progress",
          advice: "wait for it to finish")
      }
    }
    return [wait(for: attempt), .file(.readAll)]
  }

  // MARK: - The record

  func withRecord(_ decide: @escaping @Sendable (AddOnRecord?) throws -> HostStep) -> HostStep {
    .get(recordAddress.path) {
      try decide($0.isNull ? nil : AddOnRecord(addOn.name, configMap: $0))
    }
  }

  /// Fails if another host owns the add-on. Any host may take over an add-on whose host has left
  /// the cluster.
  func withOwnRecord(_ decide: @escaping @Sendable (AddOnRecord?) throws -> HostStep) -> HostStep {
    withRecord { record in
      guard let owner = record?.host, owner != previousHost,
        plan.otherServers(with: .controlPlane).contains(where: { $0.name == owner })
      else { return try decide(record) }
      throw CommandError(
        "the add-on \(addOn.name) is installed on the host \(owner)",
        advice: "run this command on that host; if the host is permanently lost, "
          + "first run 'keelson hosts remove \(owner)'")
    }
  }

  func save(_ record: AddOnRecord) -> HostStep { apply(record.configMap, at: recordAddress) }

  func apply(_ object: JSONValue, at address: APIObjectReference) -> HostStep {
    .workloads(.apply(object, at: address.path, manager: "keelson-addon"))
      .withContext("cannot apply \(address)", advice: "fix the error, then run the command again")
  }
}
