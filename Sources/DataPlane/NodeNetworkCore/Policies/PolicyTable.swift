import Base
import Netlink
import NetworkModel

/// The nftables table with which a node enforces network policies for its own pods, in one family.
///
/// A policy is active only while it selects one of these pods. A changed pod is removed from its
/// old sets and added to its new ones, so the cost is one check for each peer of an active policy.
struct PolicyTable: Sendable {
  let family: IPFamily
  /// The policies by namespace, and then by name.
  private var policies: [String: [String: PolicyRules]] = [:]
  private var namespaces: [String: [String: String]] = [:]
  /// The pods by namespace. A local pod can appear twice: from the agent, and from the store.
  private var pods: [String: [PodSource: PolicyPod]] = [:]
  /// The policies that select a local pod, sorted by name. `contents` has their set elements.
  private var activePolicies: [PolicyRules] = []
  private var namedPorts: Set<NFTSet> = []
  private var activePoliciesMayChange = false
  private var contents = NFTSetContents()
  /// The layout as of the last `takeChanges`.
  private(set) var layout: NFTTableLayout

  enum PodSource: Hashable, Sendable {
    case store(name: String)
    /// The pod runs on this node.
    case agent(uid: String)
    /// A synthetic pod that represents this node's DNS server.
    case settings
  }

  init(family: IPFamily) {
    self.family = family
    layout = IsolationRules.setsAndChains([], family: family)
  }

  var hasPolicies: Bool { !policies.isEmpty }

  /// Whether no policy selects a local pod, as of the last `takeChanges`. The kernel then needs no
  /// table.
  var isEmpty: Bool { activePolicies.isEmpty }

  /// The elements of the layout's sets by set name, as of the last `takeChanges`.
  var elements: [String: [NFTElement]] { contents.all }

  func isolates(_ pod: PolicyPod) -> Bool {
    pod.addresses.contains { contents.contains($0.hairpinElement, in: IsolationRules.hairpin) }
  }

  // MARK: - Changes

  mutating func apply(_ record: PolicyRecord) {
    switch record {
    case .pod(let namespace, let name, let pod):
      setPod(pod, in: namespace, from: .store(name: name))
    case .namespace(let name, let labels):
      guard namespaces[name] != labels else { return }
      let namespacePods = (pods[name] ?? [:]).values
      for pod in namespacePods { adjustPeerCounts(-1, pod) }
      namespaces[name] = labels
      for pod in namespacePods { adjustPeerCounts(1, pod) }
    case .policy(let namespace, let name, let policy):
      let old = policies[namespace]?[name]
      guard old?.policy != policy else { return }
      let new = policy.map {
        PolicyRules($0, family: family, variant: old?.nameSuffix ?? unusedNameSuffix(for: $0))
      }
      for case (.agent, let pod) in pods[namespace] ?? [:] {
        if let old { adjustSelectedPodCounts(-1, pod, of: old) }
        if let new { adjustSelectedPodCounts(1, pod, of: new) }
      }
      activePoliciesMayChange = true
      policies[namespace, default: [:]][name] = new
      if policies[namespace]?.isEmpty == true { policies[namespace] = nil }
    }
  }

  private func unusedNameSuffix(for policy: NetworkPolicy) -> Int {
    let name = PolicyRules.shortName(policy.name)
    guard name != policy.name else { return 0 }
    let colliding = (policies[policy.namespace] ?? [:]).filter {
      PolicyRules.shortName($0.key) == name
    }
    return colliding.values.map { $0.nameSuffix + 1 }.max() ?? 0
  }

  mutating func setPod(_ pod: PolicyPod?, in namespace: String, from source: PodSource) {
    let (old, pod) = (pods[namespace]?[source], pod?.narrowed(to: family))
    guard old != pod else { return }
    // Add before removing, so that a set that retains the pod is never temporarily empty.
    for case (let delta, let pod?) in [(1, pod), (-1, old)] {
      adjustPeerCounts(delta, pod)
      guard case .agent = source else { continue }
      for rules in (policies[namespace] ?? [:]).values {
        adjustSelectedPodCounts(delta, pod, of: rules)
      }
    }
    pods[namespace, default: [:]][source] = pod
    if pods[namespace]?.isEmpty == true { pods[namespace] = nil }
  }

  /// Returns the nftables transaction for the changes since the last call.
  mutating func takeChanges() -> [NFTChange] {
    guard activePoliciesMayChange else { return contents.takeChanges(without: []) }
    activePoliciesMayChange = false
    let before = layout
    updateActivePolicies()
    layout = IsolationRules.setsAndChains(activePolicies, family: family)
    let removedSets = Set(before.sets.map(\.name)).subtracting(layout.sets.map(\.name))
    return layout.changes(from: before) + contents.takeChanges(without: removedSets)
  }

  // MARK: - Counting

  private mutating func updateActivePolicies() {
    let desired = policies.values.flatMap(\.values).filter { !contents.isEmpty($0.selectedPods) }
      .sorted { $0.selectedPods.name < $1.selectedPods.name }
    let old = Dictionary(activePolicies.map { ($0.selectedPods.name, $0.policy) }) { first, _ in
      first
    }
    let unchanged = Set(
      desired.filter { old[$0.selectedPods.name] == $0.policy }.map(\.selectedPods.name))
    let ports = Set(desired.flatMap(\.namedPorts))
    let changes = [
      (
        -1, activePolicies.filter { !unchanged.contains($0.selectedPods.name) },
        namedPorts.subtracting(ports)
      ),
      (
        1, desired.filter { !unchanged.contains($0.selectedPods.name) },
        ports.subtracting(namedPorts)
      ),
    ]
    for (delta, policies, ports) in changes where !policies.isEmpty {
      for pod in pods.values.flatMap(\.values) { adjustPeerCounts(delta, pod, of: policies, ports) }
    }
    (activePolicies, namedPorts) = (desired, ports)
  }

  private mutating func adjustSelectedPodCounts(
    _ delta: Int, _ pod: PolicyPod, of rules: PolicyRules
  ) {
    guard rules.policy.selects(pod) else { return }
    let wasEmpty = contents.isEmpty(rules.selectedPods)
    contents.adjustReferenceCounts(delta, pod.elements, in: rules.selectedPods)
    if wasEmpty || contents.isEmpty(rules.selectedPods) { activePoliciesMayChange = true }
    contents.adjustReferenceCounts(
      delta, pod.addresses.map(\.hairpinElement), in: IsolationRules.hairpin)
    for direction in NetworkPolicy.Direction.allCases where rules.policy.rules(direction) != nil {
      contents.adjustReferenceCounts(
        delta, pod.elements, in: IsolationRules.isolatedPodSet(direction))
    }
  }

  private mutating func adjustPeerCounts(_ delta: Int, _ pod: PolicyPod) {
    adjustPeerCounts(delta, pod, of: activePolicies, namedPorts)
  }

  private mutating func adjustPeerCounts(
    _ delta: Int, _ pod: PolicyPod, of policies: [PolicyRules], _ ports: Set<NFTSet>
  ) {
    let labels = namespaces[pod.namespace]
    for rules in policies {
      for (set, group) in rules.peers where group.contains(pod, namespaceLabels: labels) {
        contents.adjustReferenceCounts(delta, pod.elements, in: set)
      }
    }
    for port in pod.ports where !ports.isEmpty {
      let set = PolicyRules.namedPortSet(port.transport, port.name)
      guard ports.contains(set) else { continue }
      contents.adjustReferenceCounts(
        delta, pod.elements.map { NFTElement($0.key.appending(port: port.number)) }, in: set)
    }
  }
}

extension PolicyPod {
  fileprivate var elements: [NFTElement] { addresses.map { NFTElement(NFTTuple().appending($0)) } }

  /// Returns the pod with only its addresses of one family, or nil if it has none.
  fileprivate func narrowed(to family: IPFamily) -> PolicyPod? {
    var pod = self
    pod.addresses.removeAll { $0.family != family }
    return pod.addresses.isEmpty ? nil : pod
  }
}

extension IPAddress {
  fileprivate var hairpinElement: NFTElement {
    NFTElement(NFTTuple().appending(self).appending(self))
  }
}
