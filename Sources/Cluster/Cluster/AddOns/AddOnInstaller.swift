import AddOnBundles
import Base
public import ClusterCore
import CommandKit
public import EventLoop
import KubeClient
import Linux

/// Manages one add-on's files on this host and its objects in the cluster, for `keelson addon`.
public struct AddOnInstaller {
  let host: AddOnHostFiles
  let objects: AddOnObjectClient
  let loop: EventLoop
  let steps = StepPrinter()
  /// The retiring host from which this host takes the add-on over.
  var previousHost: String?

  var addOn: AddOn { host.addOn }
  var plan: ClusterPlan { host.plan }
  var directory: ClusterDirectory { host.directory }
  /// The name of this host in an `AddOnRecord`. It is empty in a single-host cluster.
  var hostName: String { plan.membership?.host.name ?? "" }

  /// Throws unless this is a control plane host on which the cluster is running.
  public init(_ host: AddOnHostFiles, timeout: Duration, loop: EventLoop) throws {
    try host.plan.requireControlPlane()
    guard try ClusterProcesses(directory: host.directory).isSupervised() else {
      throw CommandError(
        "the cluster is not running on this host", advice: "start it with 'keelson up'")
    }
    let api = try APIClient(kubeconfig: host.directory.kubeconfig, loop: loop)
    objects = AddOnObjectClient(addOn: host.addOn.name, api: api, deadline: Machine.now() + timeout)
    self.host = host
    self.loop = loop
  }

  func makeInstaller(for other: AddOn) throws -> AddOnInstaller {
    let host = AddOnHostFiles(addOn: other, plan: plan, directory: directory)
    return try AddOnInstaller(host, timeout: objects.timeLeft, loop: loop)
  }

  func run(_ step: HostStep) async throws {
    try await directory.run([.file(.readAll), step], loop: loop)
  }

  func isEnabled() async throws -> Bool { try await objects.readRecord()?.state == .enabled }

  /// Acquires the lock that serializes commands that change this host's processes.
  func acquireLock() async throws -> FileDescriptor {
    let lock = try Files.open(directory.upLock, [.write, .create], mode: 0o600)
    try await loop.pollUntil(within: objects.timeLeft) {
      CommandError(
        "another keelson up, upgrade or addon command is in progress",
        advice: "wait for it to finish")
    } _: {
      try lock.tryLock() ? true : nil
    }
    return lock
  }

  /// Throws if another host owns the add-on. Any host may take over an add-on whose host has left
  /// the cluster.
  func readRecordForUpdate() async throws -> AddOnRecord? {
    guard let record = try await objects.readRecord() else { return nil }
    guard
      record.host == previousHost
        || !plan.otherServers(with: .controlPlane).contains(where: { $0.name == record.host })
    else {
      throw CommandError(
        "the add-on \(addOn.name) is installed on the host \(record.host)",
        advice: "run this command on that host; if the host is permanently lost, "
          + "first run 'keelson hosts remove \(record.host)'")
    }
    return record
  }

  func printRetainedObjects(_ retained: [AddOnObjectClient.RetainedObject]) {
    for (address, reason) in retained { steps.printStep("kept", "\(address): \(reason)") }
  }
}
