import Base
import EventLoop
import Linux
import NodeAgentCore
import NodeNetworkCore
import StoreClient

/// Runs a `PolicyCore`, and withholds a pod's addresses from `AgentCore` until the pod's network
/// policies are in the kernel. Use it only on the loop's thread.
final class NetworkPolicyEnforcer {
  private let host: CoreHost<PolicyCore>
  private let storeCaller: StoreEffectExecutor
  private let logger: Logger
  private let tables: [KernelPolicyTable]
  private var pendingAdmissions: [String: (HostOperationError?) -> Void] = [:]
  private let loop: EventLoop
  private let worker: WorkerPool
  private let cachePath: String
  private var isSaving = false
  /// The latest contents of the disk cache, if they have not been saved yet.
  private var unsaved: Bytes??
  /// The kernel commands that wait until the policy cache has been saved `saves` more times.
  private var delayed: (commands: [IPFamily: PolicyCore.KernelCommand], saves: Int)?

  static func cachePath(in nodeDirectory: String) -> String { nodeDirectory + "/network-policies" }

  init(_ configuration: AgentConfiguration, client: StoreClient, loop: EventLoop, logger: Logger)
    throws(Errno)
  {
    worker = try WorkerPool(threads: 1)
    (self.loop, cachePath) = (loop, Self.cachePath(in: configuration.directory))
    let nameServers = configuration.network.clusterDNS.compactMap { IPAddress($0) }
    let host = CoreHost(
      PolicyCore(nameServers: nameServers, entropy: Machine.randomUInt64()), on: loop)
    self.host = host
    self.logger = logger
    storeCaller = StoreEffectExecutor(client: client, logger: logger) { host.enqueue(.store($0)) }
    tables = IPFamily.allCases.map { KernelPolicyTable($0, nodeDirectory: configuration.directory) }
    host.setEffectHandler { [weak self] in self?.perform($0) }
  }

  /// Starts with the pods recovered from the previous agent, and their addresses.
  func start(with pods: [(pod: StoredPod, addresses: [String])]) {
    for (pod, addresses) in pods {
      host.enqueue(.podUpdated(uid: pod.uid, pod.spec.value))
      host.enqueue(.addressesChanged(uid: pod.uid, addresses.compactMap { IPAddress($0) }))
    }
    host.enqueue(.start(tables: tables.filter(\.mayHaveTable).map(\.family)))
    guard Files.exists(cachePath), !tables.contains(where: \.hasTable) else { return }
    // An unreadable cache counts as corrupt.
    host.enqueue(.cached((try? Files.read(cachePath)) ?? Bytes()))
  }

  /// Tracks the node's pods by observing the effects of `AgentCore`.
  func trackPodChanges(_ effect: AgentCore.Effect) {
    if case .runtime(.saveSpec(let uid, let spec)) = effect {
      host.enqueue(.podUpdated(uid: uid, spec.value))
    } else if case .runtime(.removePod(let uid)) = effect {
      host.enqueue(.podUpdated(uid: uid, nil))
    } else if case .prerequisite(let uid, .host(.remove(.network))) = effect {
      host.enqueue(.addressesChanged(uid: uid, []))
    }
  }

  /// Calls `body` with nil once the pod may start, or with the reason why it may not.
  func admitPod(
    _ uid: String, at addresses: [String], then body: @escaping (HostOperationError?) -> Void
  ) {
    guard !addresses.isEmpty else { return body(nil) }
    pendingAdmissions[uid] = body
    host.enqueue(.attached(uid: uid, addresses.compactMap { IPAddress($0) }))
  }

  /// Leaves the nftables tables in place, so that the policies stay enforced.
  func close() {
    host.close()
    storeCaller.close()
  }

  private func perform(_ effect: PolicyCore.Effect) {
    switch effect {
    case .store(let effect): storeCaller.perform(effect)
    case .save(let contents):
      unsaved = .some(contents)
      savePendingCache()
    case .write(let commands):
      guard isSaving else { return applyCommands(commands) }
      delayed = (commands, saves: unsaved == nil ? 1 : 2)
    case .admit(let uid, let reason):
      pendingAdmissions.removeValue(forKey: uid)?(reason.map { HostOperationError($0) })
    case .wake(let due): host.scheduleTick(at: due)
    case .log(let entry):
      logger.log(entry.isWarning ? .warn : .info, entry.text, pairs: entry.fields)
    }
  }

  private func applyCommands(_ commands: [IPFamily: PolicyCore.KernelCommand]) {
    var outcomes: [IPFamily: PolicyCore.KernelCommandOutcome] = [:]
    for table in tables { outcomes[table.family] = commands[table.family].map(table.execute) }
    host.enqueue(.done(outcomes))
  }

  private func savePendingCache() {
    guard !isSaving, let contents = unsaved.take() else { return }
    isSaving = true
    loop.runInBackground(to: worker) { [cachePath] in
      NetworkPolicyEnforcer.saveCache(contents, at: cachePath)
    } completion: { [self] failure in
      if let failure {
        logger.warn(
          "failed to write the disk cache of network policies",
          ["path": cachePath, "error": failure])
      }
      isSaving = false
      delayed?.saves -= 1
      if delayed?.saves == 0, let commands = delayed.take()?.commands { applyCommands(commands) }
      savePendingCache()
    }
  }

  private static func saveCache(_ contents: Bytes?, at path: String) -> Errno? {
    do throws(Errno) {
      if let contents {
        try Files.replace(path, with: contents)
      } else {
        try Files.removeTree(path)
      }
      return nil
    } catch {
      // Empty the old cache, which may allow too much. No pod starts with an empty (corrupt) one.
      try? Files.open(path, [.write, .create, .truncate], mode: 0o600).sync()
      return error
    }
  }
}
