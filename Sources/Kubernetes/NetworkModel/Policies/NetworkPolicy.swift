public import Base
public import JSON
public import Objects

/// The connections that a networking.k8s.io/v1 NetworkPolicy allows.
///
/// Policies are additive: a pod that any policy isolates in a direction accepts whatever any of
/// their rules allows. A part that cannot be parsed therefore allows nothing.
public struct NetworkPolicy: Equatable, Sendable {
  public let namespace: String
  public let name: String
  public let subjects: LabelSelector
  private let ingress: [Rule]?
  private let egress: [Rule]?

  public enum Direction: String, CaseIterable, Sendable {
    case ingress
    case egress
  }

  /// A rule allows the connections that have one of its peers and one of its ports.
  public struct Rule: Equatable, Sendable {
    /// The allowed peers, or nil if the rule allows every peer.
    public let peers: [Peer]?
    /// The allowed ports, or nil if the rule allows every port and also protocols without ports.
    public let ports: [Port]?
  }

  public enum Peer: Equatable, Sendable {
    case pods(PolicyPodSelector)
    case block(IPRange, except: [IPRange])
  }

  public enum Port: Hashable, Sendable {
    case numbered(IPProtocol, ClosedRange<UInt16>)
    /// A named port, which the destination pod resolves to a number.
    case named(IPProtocol, String)
  }

  public init(namespace: String, name: String, spec: JSONValue) {
    self.namespace = namespace
    self.name = name
    subjects = LabelSelector(lenient: spec["podSelector"]) ?? .everything
    // Apply the API's defaults for `policyTypes`.
    let declared = spec["policyTypes"].list
    let types =
      !declared.isEmpty
      ? declared : spec["egress"].list.isEmpty ? ["Ingress"] : ["Ingress", "Egress"]
    func parseRules(_ list: String, peers: String) -> [Rule] {
      spec[list].list.map { Rule(peers: $0[peers].list, ports: $0["ports"].list, in: namespace) }
    }
    ingress = types.contains("Ingress") ? parseRules("ingress", peers: "from") : nil
    egress = types.contains("Egress") ? parseRules("egress", peers: "to") : nil
  }

  /// Returns nil for a direction in which the policy does not isolate its pods.
  public func rules(_ direction: Direction) -> [Rule]? {
    switch direction {
    case .ingress: ingress
    case .egress: egress
    }
  }

  public func selects(_ pod: PolicyPod) -> Bool {
    !pod.isNode && pod.namespace == namespace && subjects.matches(pod.labels)
  }
}

/// The pods that one entry of a rule's `from` or `to` selects.
public struct PolicyPodSelector: Hashable, Sendable {
  private let namespaces: Namespaces
  private let pods: LabelSelector

  private enum Namespaces: Hashable {
    case named(String)
    case selected(LabelSelector)
  }

  /// Returns nil for an entry without a selector.
  fileprivate init?(_ json: JSONValue, in namespace: String) {
    let pods = LabelSelector(lenient: json["podSelector"])
    let namespaces = LabelSelector(lenient: json["namespaceSelector"])
    guard pods != nil || namespaces != nil else { return nil }
    self.namespaces = namespaces.map(Namespaces.selected) ?? .named(namespace)
    self.pods = pods ?? .everything
  }

  /// `labels` are the labels of the pod's namespace, or nil if they are not known yet.
  public func contains(_ pod: PolicyPod, namespaceLabels labels: [String: String]?) -> Bool {
    let isInside =
      switch namespaces {
      case .named(let name): name == pod.namespace
      case .selected(let selector): labels.map(selector.matches) ?? selector.isEverything
      }
    guard pod.isNode else { return isInside && pods.matches(pod.labels) }
    // A node's addresses are also those of its other processes and of forwarded node ports, so only
    // a selector that requires one of the labels selects them.
    return isInside && !pods.matches([:])
      && PolicyPod.hostProcessLabels.contains(where: pods.matches)
  }
}

// MARK: - Parsing

extension NetworkPolicy.Rule {
  fileprivate init(peers: [JSONValue], ports: [JSONValue], in namespace: String) {
    self.peers = peers.isEmpty ? nil : peers.compactMap { NetworkPolicy.Peer($0, in: namespace) }
    self.ports = ports.isEmpty ? nil : ports.compactMap(NetworkPolicy.Port.init)
  }
}

extension NetworkPolicy.Peer {
  fileprivate init?(_ json: JSONValue, in namespace: String) {
    if let group = PolicyPodSelector(json, in: namespace) {
      self = .pods(group)
      return
    }
    let block = json["ipBlock"]
    let texts = (block?["except"]).list
    let except = texts.compactMap { $0.string.flatMap(IPRange.init) }
    guard let range = block?["cidr"]?.string.flatMap(IPRange.init), except.count == texts.count,
      except.allSatisfy({ $0.family == range.family })
    else { return nil }
    self = .block(range, except: except)
  }
}

extension NetworkPolicy.Port {
  fileprivate init?(_ json: JSONValue) {
    guard let transport = IPProtocol(json["protocol"]?.string ?? "TCP") else { return nil }
    guard let port = json["port"], !port.isNull else {
      self = .numbered(transport, 0...UInt16.max)
      return
    }
    if let name = port.string {
      self = .named(transport, name)
      return
    }
    guard let first = port.int64.flatMap(UInt16.init(exactly:)),
      let last = UInt16(exactly: json["endPort"]?.int64 ?? Int64(first)), first <= last
    else { return nil }
    self = .numbered(transport, first...last)
  }
}

extension LabelSelector {
  /// Returns nil for a missing selector. An invalid selector selects nothing.
  fileprivate init?(lenient json: JSONValue?) {
    guard let json, !json.isNull else { return nil }
    self = (try? Self(json: json)) ?? .nothing
  }
}

extension JSONValue? {
  var list: [JSONValue] { self?.array ?? [] }

  var labels: [String: String] {
    (self?.object?.members ?? []).reduce(into: [:]) { $0[$1.name] = $1.value.string }
  }
}
