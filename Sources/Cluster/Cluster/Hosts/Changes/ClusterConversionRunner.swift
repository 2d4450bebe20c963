import Base
import ClusterCore
import CommandKit
import Cryptography
import Daemons
import EtcdAPI
import EventLoop
import Linux
import NodeAgentCore
import StoreClient
import StoreServer

/// Performs the steps of a `MultiHostConversionPlan` for `keelson init --convert`.
struct ClusterConversionRunner {
  private let starter: ClusterStarter
  private let old: ClusterPlan
  private var directory: ClusterDirectory { starter.directory }

  private static let fixedFlags = ["pki", "static-pods", "runtime", "cluster-cidr", "dual-stack"]

  init(start: ClusterStarter) throws {
    self.starter = start
    old = try ClusterPlan.readExisting(in: start.directory)
    if old.membership != nil {
      try withCommandErrors(try HostSetupPlan(start.directory).requireNoCluster)
    }
  }

  /// Returns the plan of the running multi-host cluster.
  func run(_ values: FlagValues, holding lock: consuming FileDescriptor) async throws -> ClusterPlan
  {
    var host = try HostPreflight.makeHost(
      values, towards: try values.address("api-address"), defaultName: old.nodes.first)
    host.uid = Hex.encode(SecureRandom.bytes(Host.uidLength / 2))
    let steps: [MultiHostConversionPlan.Step]
    do {
      steps = try MultiHostConversionPlan.steps(try await observeHost(host, values))
    } catch let failure as MultiHostConversionPlan.Failure {
      throw CommandError("cannot convert the cluster: \(failure.message)", advice: failure.advice)
    }
    let plan = try old.asFirstHost(host, values)
    if let problem = plan.routingProblems.first { throw problem }
    try HostPreflight(plan: plan, directory: directory).run(towards: nil, changing: old)
    try await plan.requireUnusedAPIAddress(loop: starter.loop)
    let stop = ClusterStopper(plan: old, directory: directory, steps: starter.steps)
    for step in steps {
      switch step {
      case .stopAllButStore: try stop.stopAllButStore()
      case .copyStore: try await copyStoreData(to: plan, stop)
      case .createSharedCAs: try plan.createSharedCAs(in: directory)
      case .savePlan: try save(plan)
      case .start: _ = try await starter.run(holding: try lock.duplicate())
      case .deleteNodes(let names): try await deleteNodes(names, in: plan)
      case .deleteOldMembers:
        for member in old.members { try Files.removeTree(directory.dataPath(of: member.name)) }
      }
    }
    HostChangeRunner(starter: starter).printAddOnAdvice(of: plan)
    return try ClusterPlan.readExisting(in: directory)
  }

  private func observeHost(_ host: Host, _ values: FlagValues) async throws
    -> MultiHostConversionPlan.ObservedState
  {
    var observed = MultiHostConversionPlan.ObservedState(host: host, nodes: old.nodes)
    observed.fixedFlags = Self.fixedFlags.filter(values.isGiven)
    observed.isRunning = try ClusterProcesses(directory: directory).isSupervised()
    guard observed.isRunning else { return observed }
    try await makeStoreAccess(to: old).withStore { store in
      for node in old.nodes.dropFirst() {
        observed.pods[node] = try await store.evictablePods(onNode: node)
        observed.claims[node] = try await store.claims(onNode: node)
      }
    }
    return observed
  }

  private func makeStoreAccess(to plan: ClusterPlan) -> StoreClientFactory {
    StoreClientFactory(plan: plan, directory: directory, loop: starter.loop)
  }

  private func copyStoreData(to plan: ClusterPlan, _ stop: ClusterStopper) async throws {
    let keyFile = directory.privateKeyFile("store-encryption")
    let isEncrypted = Files.exists(keyFile)
    let snapshot = try await makeStoreAccess(to: old).withStore([old.endpoints[0]]) {
      try await currentSnapshot(of: $0, inMemory: isEncrypted)
    }
    try stop.stopStore()
    let member = plan.members[0]
    let url = member.peerURL(at: try plan.requireMembership().host.address)
    let flags =
      [
        "--data-dir", directory.dataPath(of: member.name), "--name", member.name,
        "--initial-advertise-peer-urls", url, "--initial-cluster", "\(member.name)=\(url)",
        "--initial-cluster-token", plan.token,
      ] + (isEncrypted ? ["--encryption-key-file", keyFile] : [])
    // An interrupted conversion may have left an older copy.
    try Files.removeTree(directory.dataPath(of: member.name))
    let outcome = try BackupRestore(BackupRestore.flags.parse(flags)).run(from: snapshot)
    starter.steps.printStep("member \(member.name)", "\(outcome.keys) keys copied")
  }

  /// Returns a snapshot that includes the store's last write. It retries, because expiring leases
  /// may still cause writes for a while.
  private func currentSnapshot(of store: HostStore, inMemory: Bool) async throws -> BackupFile {
    for _ in 0..<20 {
      let revision = try await store.records().revision
      let snapshot = try await snapshot(of: store.client, inMemory: inMemory)
      if try await store.records().revision == revision { return snapshot }
    }
    throw CommandError(
      "cannot convert the cluster: a client keeps writing to the store",
      advice: "stop that client, run 'keelson up', then run this command again")
  }

  /// The snapshot of an encrypted store must not reach the disk.
  private func snapshot(of client: StoreClient, inMemory: Bool) async throws -> BackupFile {
    let (stream, path) = (client.backup(), directory.run + "/conversion.db")
    var contents = ByteBuffer()
    let file = try Files.open(path, [.read, .write, .create, .truncate], mode: 0o600)
    try Files.remove(path)
    while let chunk = try await stream.next() {
      if inMemory { contents.write(chunk) } else { try file.write(chunk) }
    }
    let source =
      inMemory
      ? try Files.makeSealedExecutable(contents.take(), named: "snapshot") : try file.duplicate()
    let snapshot = try BackupFile(source.procPath)
    try source.close()
    return snapshot
  }

  private func save(_ plan: ClusterPlan) throws {
    for row in try ClusterCommandLines(old, directory: directory).table.rows where row.isPod {
      try Files.removeTree("\(directory.nodePath(old.nodes[0]))/manifests/\(row.name).yaml")
    }
    try Files.replace(directory.clusterFile, with: plan.encoded)
  }

  /// The Nodes' directories are kept, because they may contain released volumes.
  private func deleteNodes(_ names: [String], in plan: ClusterPlan) async throws {
    try await makeStoreAccess(to: plan).withStore { store in
      for name in names {
        try await store.commit([.deleteNode(name: name)])
        starter.steps.printStep("node \(name)", "removed")
      }
    }
  }
}
