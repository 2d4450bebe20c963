import Base
import Objects

/// Gives the numbers and names behind one node's refusals.
struct RefusalMetrics {
  let filters: NodeFilters
  let node: NodeState

  /// Completes "the node has", with the label or the volume where one is to blame.
  func obstacle(_ refusal: Refusal) -> String {
    let unmet = filters.demands.nodeSelector.first { node.meta.labels[$0.name] != $0.value }
    if refusal == .affinity, let unmet { return "no label \(unmet.name)=\(unmet.value)" }
    let distant = filters.volumes?.volumes.first { !$0.isReachable(from: node.meta) }
    if refusal == .volumeAffinity, let distant {
      return "other labels than the node affinity of persistentvolume/\(distant.name) selects"
    }
    let keys = filters.around.spreads.filter(\.term.isRequired).map(\.term.topologyKey)
    if refusal == .spreadLabel, let key = keys.first(where: { node.meta.labels[$0] == nil }) {
      return "no label \(key), by which the pod is spread"
    }
    return refusal.obstacle
  }

  func text(of refusal: Refusal) -> String {
    let pod = filters.demands
    switch refusal {
    case .insufficient(let name):
      let all = node.facts.allocatable.amount(ofAny: name)
      let texts = [pod.requests.amount(ofAny: name), node.free(name), all].map {
        quantityText($0, of: name)
      }
      return "the pod asks for \(texts[0]) \(name); \(texts[1]) of \(texts[2]) is free"
    case .tooManyPods: return "\(node.podCount) of \(node.facts.podsMax) pods are there"
    case .ports: return portHolders
    case .affinity: return labels
    case .spread: return skews
    case .podAntiAffinity: return neighbours(.apart) + " that the pod must be apart from"
    case .existingAntiAffinity: return neighbours(.repelling) + " that must be apart from the pod"
    case .podAffinity:
      let domains = filters.around.requiredNear.map { domain($0.topologyKey) }
      return "\(listed(domains)) has no pod that the pod must be near"
    case .unschedulable, .taint, .pinnedElsewhere, .claimInUse, .volumeAffinity, .volumeZone,
      .volumeMissing, .noVolume, .spreadLabel:
      return "it has \(obstacle(refusal))"
    }
  }

  private var portHolders: String {
    let wanted = filters.demands.hostPorts
    return listed(
      node.residents.flatMap { resident in
        resident.demands.hostPorts.filter { wanted.contains(where: $0.collides) }
          .map { "\(resident.pod.qualifiedName) has port \($0.port)/\($0.transport)" }
      })
  }

  private var labels: String {
    let unmet = filters.demands.nodeSelector.filter { node.meta.labels[$0.name] != $0.value }
    guard !unmet.isEmpty else { return "it matches no term of the pod's node affinity" }
    return "the pod selects \(listed(unmet.map { "\($0.name)=\($0.value)" })); it has "
      + listed(unmet.map { domain($0.name) })
  }

  private var skews: String {
    listed(
      filters.around.spreads.filter(\.term.isRequired).map { spread in
        let key = spread.term.topologyKey
        let count = node.meta.labels[key].flatMap { spread.byDomain[$0] } ?? 0
        return "\(domain(key)) has \(counted(count, "such pod")), the emptiest \(spread.least), "
          + "at a maxSkew of \(spread.term.maxSkew)"
      })
  }

  private func neighbours(_ role: Neighbourhood.Role) -> String {
    listed(
      filters.around.tallies.filter { $0.role == role && $0.count(at: node) > 0 }
        .map { "\(domain($0.topologyKey)) has \(counted($0.count(at: node), "pod"))" }.sorted())
  }

  private func domain(_ key: String) -> String {
    node.meta.labels[key].map { "\(key)=\($0)" } ?? "no \(key)"
  }
}

extension Refusal {
  /// Completes "the node has".
  fileprivate var obstacle: String {
    switch self {
    case .unschedulable: "been cordoned"
    case .taint(let key, let value): "the taint \(key)\(value.isEmpty ? "" : "=\(value)")"
    case .affinity, .pinnedElsewhere: "other labels than the pod selects"
    case .ports: "a host port of the pod taken"
    case .tooManyPods: "no room for another pod"
    case .insufficient(let resource): "too little \(resource)"
    case .claimInUse: "no access to a ReadWriteOncePod claim that another pod uses"
    case .volumeAffinity, .volumeZone: "no access to the pod's volume"
    case .volumeMissing, .noVolume: "no volume for the pod's claim"
    case .spreadLabel: "no label by which the pod is spread"
    case .spread: "too many of the pods that it is spread among"
    case .podAffinity: "no pod nearby that it must be near"
    case .podAntiAffinity: "a pod nearby that it must be apart from"
    case .existingAntiAffinity: "a pod nearby that must be apart from it"
    }
  }
}

extension NodeState {
  func free(_ resource: String) -> Int64 {
    max(0, facts.allocatable.amount(ofAny: resource) - requested.amount(ofAny: resource))
  }
}

/// Writes an amount as a manifest would. Many bytes are rounded down to mebibytes.
func quantityText(_ amount: Int64, of resource: String) -> String {
  if resource == "cpu" { return Quantity(milli: amount).description }
  let isBytes =
    ["memory", "ephemeral-storage"].contains(resource) || resource.hasPrefix("hugepages-")
  guard isBytes else { return String(amount) }
  return Quantity(amount < 1 << 20 ? amount : (amount >> 20) << 20, format: .binarySI).description
}
