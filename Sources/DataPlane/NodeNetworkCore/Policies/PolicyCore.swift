public import Base
public import EtcdAPI
import JSON
public import Netlink
import NetworkModel

/// The state machine that decides which network policy rules a node agent writes to the kernel, and
/// when a pod may start.
///
///     store watch --> policies, namespaces, all pods --+--> a table for each family --> write
///     agent --------> its own pods and their addresses-/                                 |
///                                                                              admit <---/
///
/// A pod that gets its address waits until the kernel isolates it, so policies apply from its first
/// packet. Nothing is written before the first list; until then, the table of the previous agent
/// process stays in effect. If the kernel has no table and the store does not respond, the disk
/// cache is used instead of the list.
public struct PolicyCore: Core, Sendable {
  private var policyWatcher: PolicyWatcher
  private var writers = IPFamily.allCases.map(PolicyTableWriter.init)
  private var pods: [String: LocalPodState] = [:]
  /// The UIDs of the pods that are waiting for permission to start, in arrival order.
  private var waiting: [String] = []
  /// The pods that are waiting for the kernel write in progress, or nil if there is no such write.
  private var inFlight: [String]?
  private var listDeadline: Instant?
  private var hadTable = false
  /// The disk cache, until it is used or the store responds.
  private var cache: Bytes?
  private var usesCache = false

  public enum Event: CoreEvent, Sendable {
    /// Sent once, after the events for the pods of the previous agent process. `tables` lists the
    /// IP families for which that process may have left an nftables table.
    case start(tables: [IPFamily])
    /// The contents of the disk cache. Sent after `start`, and only if the kernel has no table.
    case cached(Bytes)
    case tick
    case store(StoreEvent)
    /// A pod's JSON, with its metadata and spec, or nil when the agent removes the pod.
    case podUpdated(uid: String, Bytes?)
    /// A pod has these addresses from the previous agent process. An empty list releases its
    /// addresses.
    case addressesChanged(uid: String, [IPAddress])
    /// A pod was assigned these addresses, and is waiting for `admit`.
    case attached(uid: String, [IPAddress])
    case done([IPFamily: KernelCommandOutcome])
  }

  public enum Effect: Sendable {
    case store(StoreEffect)
    /// Replace the disk cache, or remove it if nil. Later kernel writes must wait for this, so that
    /// the cache never allows traffic that the kernel has already denied.
    case save(Bytes?)
    /// Write to the kernel. The caller responds with `done`.
    case write([IPFamily: KernelCommand])
    /// The pod may start, unless a reason is given why its policies cannot be enforced.
    case admit(uid: String, rejection: String?)
    case wake(Instant)
    case log(LogMessage)
  }

  public enum KernelCommand: Sendable {
    case apply([NFTChange])
    /// Read the kernel's table, and write the differences from this layout.
    case synchronize(NFTTableLayout, elements: [String: [NFTElement]])
    case remove
    /// Check whether another process has changed nftables.
    case check
  }

  public enum KernelCommandOutcome: Equatable, Sendable {
    case current
    case mayHaveDrifted
    case failed(String)
  }

  private struct LocalPodState: Sendable {
    var text: Bytes?
    var addresses: [IPAddress] = []
    /// The addresses that the previous agent process assigned to the pod.
    var inherited: [IPAddress] = []
    /// The parsed pod. It stays nil in a cluster without policies, to avoid the cost of parsing.
    var parsed: PolicyPod?
  }

  /// How long pods wait for the policies to load. It is longer than a store leader election.
  private static let listTimeout = Duration.seconds(3)

  /// `nameServers` are the addresses on which this node's DNS server listens.
  public init(nameServers: [IPAddress], entropy: UInt64) {
    policyWatcher = PolicyWatcher(entropy: entropy)
    let pod = PolicyPod.syntheticCoreDNSPod(at: nameServers)
    updateEachTable { $0.setPod(pod, in: pod.namespace, from: .settings) }
  }

  public mutating func step(
    _ events: [Event], at moment: ClockReading, into effects: inout [Effect]
  ) {
    let now = moment.instant
    for event in events { handle(event, now: now, &effects) }
    if policyWatcher.isListed { cache = nil }
    if let listDeadline, listDeadline <= now, let bytes = cache.take() {
      restoreFromCache(bytes, &effects)
    }
    if let entries = policyWatcher.takeCacheUpdate() {
      effects.append(.save(hasPolicies ? CacheFile.encode(entries) : nil))
    }
    if !isLoaded {
      if let listDeadline, listDeadline <= now {
        let reason =
          "cannot load network policies from the store; this node has enforced policies before, "
          + "so it does not start pods without them"
        for uid in exchange(&waiting, with: []) {
          effects.append(.admit(uid: uid, rejection: hadTable ? reason : nil))
        }
      }
    } else if inFlight == nil {
      startKernelWrite(now: now, &effects)
    }
    let timeout = isLoaded || waiting.isEmpty && cache == nil ? nil : listDeadline
    if let due = [policyWatcher.nextDue, timeout, commandDue].compactMap(\.self).min() {
      effects.append(.wake(due))
    }
  }

  private var isLoaded: Bool { policyWatcher.isListed || usesCache }

  private mutating func restoreFromCache(_ bytes: Bytes, _ effects: inout [Effect]) {
    var text = "ignoring the corrupt disk cache of network policies"
    if let file = CacheFile(decoding: bytes), file.isIntact {
      apply(policyWatcher.restore(from: file))
      usesCache = true
      text = "the store is not responding; using the disk cache of network policies"
    }
    effects.append(.log(LogMessage(isWarning: true, text: text)))
  }

  // MARK: - Events

  private mutating func handle(_ event: Event, now: Instant, _ effects: inout [Effect]) {
    switch event {
    case .start(let families):
      (hadTable, listDeadline) = (!families.isEmpty, now + Self.listTimeout)
      for index in writers.indices where families.contains(writers[index].table.family) {
        writers[index].invalidateKernelState()
      }
      policyWatcher.start(&effects)
    case .cached(let bytes): (cache, hadTable) = (bytes, true)
    case .tick: apply(policyWatcher.handle(nil, now: now, &effects))
    case .store(let event): apply(policyWatcher.handle(event, now: now, &effects))
    case .podUpdated(let uid, let text): updatePod(uid) { $0.text = text }
    case .addressesChanged(let uid, let addresses):
      updatePod(uid) { ($0.addresses, $0.inherited) = (addresses, addresses) }
    case .attached(let uid, let addresses):
      // The pod was running before the agent restarted, so the existing kernel table covers it.
      if !isLoaded, pods[uid]?.inherited == addresses {
        return effects.append(.admit(uid: uid, rejection: nil))
      }
      updatePod(uid) { $0.addresses = addresses }
      waiting.append(uid)
    case .done(let outcomes): finishKernelWrite(outcomes, now: now, &effects)
    }
  }

  private mutating func apply(_ records: [PolicyRecord]) {
    let hadPolicies = hasPolicies
    for record in records { updateEachTable { $0.apply(record) } }
    if hasPolicies != hadPolicies { for uid in pods.keys.sorted() { updatePod(uid) { _ in } } }
  }

  private mutating func updatePod(_ uid: String, _ body: (inout LocalPodState) -> Void) {
    var pod = pods[uid] ?? LocalPodState()
    body(&pod)
    let old = exchange(&pod.parsed, with: hasPolicies ? Self.parsePod(pod) : nil)
    if let namespace = (old ?? pod.parsed)?.namespace {
      updateEachTable { $0.setPod(pod.parsed, in: namespace, from: .agent(uid: uid)) }
    }
    pods[uid] = pod.text == nil && pod.addresses.isEmpty ? nil : pod
  }

  private static func parsePod(_ pod: LocalPodState) -> PolicyPod? {
    guard let text = pod.text, !pod.addresses.isEmpty else { return nil }
    // The agent does not run a pod whose JSON is invalid.
    return try? PolicyPod(JSONValue(parsing: text), at: pod.addresses)
  }

  private var hasPolicies: Bool { writers.contains(where: \.table.hasPolicies) }

  private mutating func updateEachTable(_ body: (inout PolicyTable) -> Void) {
    for index in writers.indices { body(&writers[index].table) }
  }

  // MARK: - Kernel writes

  private var commandDue: Instant? {
    isLoaded && inFlight == nil ? writers.compactMap(\.nextDue).min() : nil
  }

  private mutating func startKernelWrite(now: Instant, _ effects: inout [Effect]) {
    let uids = exchange(&waiting, with: [])
    var commands: [IPFamily: KernelCommand] = [:]
    for index in writers.indices {
      let command = writers[index].nextCommand(now: now)
      commands[writers[index].table.family] = command
    }
    guard !commands.isEmpty else { return admitOrRejectPods(uids, &effects) }
    inFlight = uids
    effects.append(.write(commands))
  }

  private mutating func finishKernelWrite(
    _ outcomes: [IPFamily: KernelCommandOutcome], now: Instant, _ effects: inout [Effect]
  ) {
    guard let uids = inFlight.take() else { preconditionFailure("no write is under way") }
    for index in writers.indices {
      guard let outcome = outcomes[writers[index].table.family] else { continue }
      writers[index].handle(outcome, now: now, &effects)
    }
    guard writers.contains(where: \.isRetryPending) else {
      return admitOrRejectPods(uids, &effects)
    }
    waiting = uids + waiting
  }

  /// Admits or rejects the pods. While the kernel rejects a table, only pods that it would not
  /// isolate may start.
  private func admitOrRejectPods(_ uids: [String], _ effects: inout [Effect]) {
    for uid in uids {
      let isolating = writers.filter { pods[uid]?.parsed.map($0.table.isolates) ?? false }
      let failure = isolating.compactMap(\.failure).first
      let rejection = failure.map { "cannot enforce the pod's network policies: \($0)" }
      effects.append(.admit(uid: uid, rejection: rejection))
    }
  }
}
