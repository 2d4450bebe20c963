import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import Netlink

/// The checks of `keelson restore --rehearse`. They run only inside a `TestRestoreProcess`.
struct TestRestore {
  let archive: BackupArchive
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter

  func run() async throws -> TestRestoreResult {
    steps.printStep("backup", archive.manifest.verifiedText)
    if let shortage = try memoryShortageMessage() { return TestRestoreResult(.skipped, shortage) }
    let source = try RestoredHostConfiguration.readPlan(in: archive)
    let servers = TestRestoreServers(source: source, files: archive.clusterFiles, in: directory)
    try configureLoopback(for: servers.plan)
    try writeFiles(of: servers.plan)
    let shell = HostShell(directory, loop: loop, steps: steps)
    defer { shell.recovery.killProcesses() }
    try await shell.run(servers.start)
    guard !source.isStoreOnly else { return TestRestoreResult(.passed, "the store started") }
    var objects = try TestRestoreObjectReader(plan: servers.plan, directory: directory, loop: loop)
    try await objects.readAll()
    steps.printStep("objects", "read \(objects.count) through the API server")
    for resource in objects.skipped {
      steps.printStep("not checked", "\(resource), which needs a conversion webhook")
    }
    let volumes = try verifyVolumes()
    let claims = objects.claims.filter { !volumes.contains($0.volume) }.map(\.name).sorted()
    steps.printHeading("A restore on a new host would lack:")
    for item in itemsMissingFromBackup(from: source, claims: claims) { printOutput("  - " + item) }
    let lacking = OmittedVolumes(claims: claims).map { ", without \($0.text)" } ?? ""
    return TestRestoreResult(
      .passed,
      "\(objects.count) objects and \(volumes.count) \(volumes.count == 1 ? "volume" : "volumes")"
        + lacking)
  }

  private func configureLoopback(for plan: ClusterPlan) throws {
    var kernel = try NetlinkSocket(.route)
    guard try kernel.addresses(.v4).isEmpty, let index = try kernel.link(named: "lo")?.index else {
      throw CommandError("the network is not isolated", advice: "use 'keelson restore --rehearse'")
    }
    try kernel.sendRequests([NetworkLink.linkUpRequest(index: index)])
    guard let address = plan.membership?.host.address, !address.isLoopback else { return }
    try kernel.sendRequests([
      NetworkLink.addAddressRequest(.v4(address), prefixLength: 32, scope: .global, index: index)
    ])
  }

  private func writeFiles(of plan: ClusterPlan) throws {
    try directory.create()
    for (name, contents) in archive.clusterFiles
    where name.hasPrefix(bytes: "pki/") || name == "certificate-roles.json" {
      try Files.update("\(directory.path)/\(name)", to: contents)
    }
    try Files.update(directory.clusterFile, to: plan.encoded)
    let store = StoreDataRestore(archive: archive, plan: plan, directory: directory, steps: steps)
    try store.stageMemberData(currentRevision: nil)
    try store.replaceMemberData()
  }

  private func itemsMissingFromBackup(from source: ClusterPlan, claims: [String]) -> [String] {
    var items = claims.map { "the data of the PVC \($0)" }
    items += archive.missingFlagFiles(of: source).map {
      "\($0.path), which --\($0.flag) names; create it before the restore"
    }
    if source.members.isEmpty { items.append("the store encryption key, if there is one") }
    return items + archive.omittedHostData + ["pod logs, and images that are in no registry"]
      + (archive.hostData.contains(.history) ? [] : ["the cluster history"])
  }

  /// Returns a message if the host has too little memory. The data is held in memory several times:
  /// in the snapshot, in the member's files, and in both servers.
  private func memoryShortageMessage() throws -> String? {
    let required = archive.snapshotBytes * 6 + (256 << 20)
    let line = try Files.read("/proc/meminfo").text.split(byte: "\n").first {
      $0.hasPrefix("MemAvailable:")
    }
    guard let kibibytes = line.flatMap({ UInt64($0.filter(\.isNumber)) }),
      kibibytes << 10 < required
    else { return nil }
    return
      "\(formatMebibytes(required)) of memory are required, but \(formatMebibytes(kibibytes << 10)) are available"
  }
}
