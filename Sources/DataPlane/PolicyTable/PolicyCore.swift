public import Base
public import EtcdAPI
public import IP
import JSON
public import Netlink
import NetworkPolicies

/// Decides what a node's agent writes to the kernel for network policies, and when a pod may start.
///
///     store watch --> policies, namespaces, all pods --+--> PolicyTable --> one order at a time
///     agent --------> its own pods and their addresses-/                      |
///                                                                   admit <---/
///
/// A pod that gets its address waits until the kernel isolates it, so a policy holds from its first
/// packet. Nothing is written before the first list: until then the table of an earlier life holds.
public struct PolicyCore: Core, Sendable {
  private var follower: PolicyFollower
  private var table = PolicyTable()
  private var pods: [String: OwnPod] = [:]
  /// These pods wait for their `admit`, in the order of their arrival.
  private var waiting: [String] = []
  private var kernel = Kernel.unknown(retry: nil)
  /// The pods that wait for the order under way; nil while there is none.
  private var underWay: [String]?
  private var listDue: Instant?
  private var hadTable = false
  /// The last order has failed or found drift, so the one under way writes the whole table.
  private var isRetrying = false
  /// The kernel has refused the whole table for this reason.
  private var failure: String?

  public enum Event: CoreEvent, Sendable {
    /// It comes once, behind the pods that an earlier life has left. `hadTable` tells whether
    /// policies isolated any of them.
    case start(hadTable: Bool)
    case tick
    case store(StoreEvent)
    /// The agent has a pod's text, with its metadata and its spec; nil once it forgets the pod.
    case described(uid: String, Bytes?)
    /// A pod has this address from an earlier life of the agent, or with nil gives its address up.
    case addressed(uid: String, IPv4Address?)
    /// A pod has got this address, and waits for its `admit`.
    case attached(uid: String, IPv4Address)
    case done(Outcome)
  }

  public enum Effect: Sendable {
    case store(StoreEffect)
    /// The shell answers with `done`.
    case write(Order)
    /// The pod may start, unless there is a reason why its policies would not hold.
    case admit(uid: String, refusal: String?)
    case wake(Instant)
    case note(Note)
  }

  public enum Order: Sendable {
    case apply([NFTChange])
    /// Read the kernel's table, and write what differs from this.
    case synchronize(NFTLayout, elements: [String: [NFTElement]])
    case remove
    /// Ask whether somebody else has written to nftables.
    case check
  }

  public enum Outcome: Equatable, Sendable {
    case current
    case mayHaveDrifted
    case failed(String)
  }

  private enum Kernel {
    /// The next order is due at `retry`, or with nil at once.
    case unknown(retry: Instant?)
    case withoutTable
    case current(checkDue: Instant)
  }

  private struct OwnPod: Sendable {
    var text: Bytes?
    var address: IPv4Address?
    /// An earlier life of the agent has given the pod this address.
    var inherited: IPv4Address?
    /// It stays nil in a cluster without policies, where nobody needs the text read.
    var counted: PolicyPod?
  }

  /// Pods wait this long for the first list. It is longer than an election of the store.
  private static let listPatience = Duration.seconds(3)
  private static let checkInterval = Duration.seconds(10)
  private static let retryDelay = Duration.seconds(1)

  /// `nameServers` are the addresses at which this node's name server answers.
  public init(nameServers: [IPv4Address], entropy: UInt64) {
    follower = PolicyFollower(entropy: entropy)
    for (index, pod) in nameServers.map(PolicyPod.nameServer).enumerated() {
      table.put(pod, in: pod.namespace, from: .settings(index: index))
    }
  }

  public mutating func step(_ events: [Event], at moment: Moment, into effects: inout [Effect]) {
    let now = moment.instant
    for event in events { take(event, now: now, &effects) }
    if !follower.isListed {
      if let listDue, listDue <= now {
        let reason = "the store does not tell the network policies, and this node had some"
        for uid in exchange(&waiting, with: []) {
          effects.append(.admit(uid: uid, refusal: hadTable ? reason : nil))
        }
      }
    } else if underWay == nil {
      advance(now: now, &effects)
    }
    let patience = follower.isListed || waiting.isEmpty ? nil : listDue
    if let due = [follower.nextDue, patience, orderDue].compactMap(\.self).min() {
      effects.append(.wake(due))
    }
  }

  // MARK: - Events

  private mutating func take(_ event: Event, now: Instant, _ effects: inout [Effect]) {
    switch event {
    case .start(let hadTable):
      (self.hadTable, listDue) = (hadTable, now + Self.listPatience)
      if !hadTable { kernel = .withoutTable }
      follower.start(&effects)
    case .tick: take(follower.take(nil, now: now, &effects))
    case .store(let event): take(follower.take(event, now: now, &effects))
    case .described(let uid, let text): change(uid) { $0.text = text }
    case .addressed(let uid, let address):
      change(uid) { ($0.address, $0.inherited) = (address, address) }
    case .attached(let uid, let address):
      // An earlier life's table holds for such a pod, which is only taken up again.
      if !follower.isListed, pods[uid]?.inherited == address {
        return effects.append(.admit(uid: uid, refusal: nil))
      }
      change(uid) { $0.address = address }
      waiting.append(uid)
    case .done(let outcome): finish(outcome, now: now, &effects)
    }
  }

  private mutating func take(_ records: [PolicyRecord]) {
    let hadPolicies = table.hasPolicies
    for record in records { table.take(record) }
    if table.hasPolicies != hadPolicies { for uid in pods.keys.sorted() { change(uid) { _ in } } }
  }

  private mutating func change(_ uid: String, _ body: (inout OwnPod) -> Void) {
    var pod = pods[uid] ?? OwnPod()
    body(&pod)
    let old = exchange(&pod.counted, with: table.hasPolicies ? Self.read(pod) : nil)
    if let namespace = (old ?? pod.counted)?.namespace {
      table.put(pod.counted, in: namespace, from: .agent(uid: uid))
    }
    pods[uid] = pod.text == nil && pod.address == nil ? nil : pod
  }

  private static func read(_ pod: OwnPod) -> PolicyPod? {
    guard let text = pod.text, let address = pod.address else { return nil }
    // The agent runs nothing of a text that is no JSON.
    do { return PolicyPod(try JSONValue(parsing: text), at: address) } catch { return nil }
  }

  // MARK: - Orders

  private var orderDue: Instant? {
    guard follower.isListed, underWay == nil else { return nil }
    return switch kernel {
    case .unknown(let retry): retry
    case .withoutTable: nil
    case .current(let checkDue): checkDue
    }
  }

  private mutating func advance(now: Instant, _ effects: inout [Effect]) {
    let uids = exchange(&waiting, with: [])
    guard let order = nextOrder(now: now) else { return admit(uids, &effects) }
    underWay = uids
    effects.append(.write(order))
  }

  private mutating func nextOrder(now: Instant) -> Order? {
    let changes = table.takeChanges()
    switch kernel {
    case .unknown(let retry?) where retry > now: return nil
    case .withoutTable where table.isEmpty: return nil
    case .current(let checkDue) where !table.isEmpty:
      if !changes.isEmpty { return .apply(changes) }
      guard checkDue <= now else { return nil }
      kernel = .current(checkDue: now + Self.checkInterval)
      return .check
    case .unknown, .withoutTable, .current:
      kernel = table.isEmpty ? .withoutTable : .current(checkDue: now + Self.checkInterval)
      return table.isEmpty ? .remove : .synchronize(table.layout, elements: table.elements)
    }
  }

  private mutating func finish(_ outcome: Outcome, now: Instant, _ effects: inout [Effect]) {
    guard let uids = underWay.take() else { preconditionFailure("no order is under way") }
    switch outcome {
    case .current:
      (failure, isRetrying) = (nil, false)
      admit(uids, &effects)
    case .failed(let reason) where isRetrying:
      if reason != failure {
        let text = "network policies are not in the kernel; trying again"
        effects.append(.note(Note(isWarning: true, text: text, fields: [["reason", reason]])))
      }
      (failure, kernel) = (reason, .unknown(retry: now + Self.retryDelay))
      admit(uids, &effects)
    // Most likely somebody has removed what a change builds on, which needs no pause.
    case .failed, .mayHaveDrifted:
      (isRetrying, kernel) = (true, .unknown(retry: nil))
      waiting = uids + waiting
    }
  }

  /// While the kernel refuses the table, only pods that no policy isolates may start.
  private func admit(_ uids: [String], _ effects: inout [Effect]) {
    for uid in uids {
      let isIsolated = pods[uid]?.counted.map(table.isolates) ?? false
      let refusal = failure.map { "cannot enforce the pod's network policies: \($0)" }
      effects.append(.admit(uid: uid, refusal: isIsolated ? refusal : nil))
    }
  }
}
