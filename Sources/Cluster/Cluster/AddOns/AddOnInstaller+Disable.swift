import AddOnBundles
import ClusterCore
import CommandKit
import EventLoop
import KubeClientCore
import Linux

extension AddOnInstaller {
  /// Removes everything that the add-on created, except objects that contain a user's objects. Its
  /// data is retained unless `purges` is set. Safe to interrupt and repeat.
  func disable(purges: Bool) async throws {
    let lock = try await acquireLock()
    try await requireNoDependents()
    let existingRecord = try await readRecordForUpdate()
    // Continue without an `AddOnRecord`, because after a restore of the store the host may still
    // have the add-on's files.
    var record = existingRecord ?? AddOnRecord(addOn, host: hostName)
    record.state = .disabling
    if existingRecord != nil { try await objects.save(record) }

    try await run([host.stopProcess, .publishReservedPorts(of: plan)])
    if let withdrawal = addOn.cleanup { try await objects.performCleanup(withdrawal) }
    let retained = try await objects.deleteObjects(record.objects, purges: purges)
    try await removeImages()
    try host.removeFiles(purges: purges)

    printRetainedObjects(retained)
    let hasData = Files.exists(host.dataDirectory)
    if hasData {
      steps.printStep("kept", "\(host.dataDirectory): contains data; use --purge to delete it")
    }
    if retained.isEmpty, !hasData {
      try await objects.removeRecord()
      steps.printStep(addOn.name, "is disabled and completely removed")
    } else {
      record.state = .disabled
      record.objects = retained.map(\.address)
      try await objects.save(record)
      steps.printStep(addOn.name, "is disabled")
    }
    try lock.unlock()
  }

  private func requireNoDependents() async throws {
    for other in AddOn.all where other.prerequisites.contains(where: { $0.name == addOn.name }) {
      guard try await makeInstaller(for: other).isEnabled() else { continue }
      throw CommandError(
        "cannot disable the add-on \(addOn.name): the add-on \(other.name) depends on it",
        advice: "run 'keelson addon disable \(other.name)' first")
    }
  }

  /// Retries, because a node releases an image shortly after the pod is removed from the API.
  private func removeImages() async throws {
    try await loop.pollUntil(within: objects.timeLeft) {
      CommandError(
        "cannot delete the image of the add-on \(addOn.name): a pod still uses it",
        advice: "find the pod with 'keelson get pods -A', delete it, then run the command again")
    } _: {
      try host.removeImages() ? true : nil
    }
  }
}
