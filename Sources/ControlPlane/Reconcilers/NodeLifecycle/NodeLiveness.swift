import Base
import JSON
import Objects
import ReconcilerKit

/// Whether a node is heard, and by what: Keelson's own agents hold a heartbeat key in the store,
/// whose lease ends when they fall silent; a kubelet renews a Lease in `kube-node-lease`, and the
/// times in its status.
struct NodeLiveness {
  /// What tells of the node.
  enum Source {
    /// An agent of Keelson's; nil: its heartbeat is gone.
    case agent(heartbeat: StoredObject?)
    /// Whoever registered the Node himself. Nil: it has no Lease.
    case kubelet(lease: StoredObject?, lastSeen: WallTime, grace: Duration)
  }

  let source: Source
  private let name: String
  private let now: WallTime

  /// A kubelet that is not heard for so long is silent (--node-monitor-grace-period).
  static let grace = Duration.seconds(50)
  /// As long as it has never said how it is (--node-startup-grace-period).
  static let startupGrace = Duration.seconds(60)

  init(of node: StoredObject, _ name: String, in view: ClusterView, now: WallTime) {
    self.name = name
    self.now = now
    if Self.hasKeelsonAgent(name, in: view) {
      source = .agent(heartbeat: view[.heartbeat(name)])
      return
    }
    let lease = view[Self.lease(of: name)]
    let never = WallTime(milliseconds: 0)
    let renewed = view.lastLeaseRenewal(ofNode: name) ?? never
    guard let ready = Self.readyCondition(of: node) else {
      let lastSeen = max(renewed, node.meta.creationTime ?? never)
      source = .kubelet(lease: lease, lastSeen: lastSeen, grace: Self.startupGrace)
      return
    }
    let posted = ready.lastHeartbeatTime ?? never
    source = .kubelet(lease: lease, lastSeen: max(renewed, posted), grace: Self.grace)
  }

  /// One of Keelson's agents speaks for the node, or did.
  static func hasKeelsonAgent(_ name: String, in view: ClusterView) -> Bool {
    view[.actualNode(name)] != nil || view[.heartbeat(name)] != nil
  }

  static func lease(of name: String) -> ObjectKey {
    ObjectKey(.lease, namespace: ClusterView.nodeLeaseNamespace, name: name)
  }

  static func readyCondition(of node: StoredObject) -> Condition? {
    CoreV1.Node(node).status.conditions["Ready"]
  }

  /// As far as it is known without a clock: what was found out about a kubelet is in its Node.
  static func isKnownUnresponsive(_ node: StoredObject, in view: ClusterView) -> Bool {
    node.objectKey.map { view.unresponsiveNodes.contains($0.name) } ?? false
  }

  private var timeSinceLastSeen: Duration? {
    guard case .kubelet(_, let lastSeen, _) = source else { return nil }
    let (age, overflow) = now.milliseconds.subtractingReportingOverflow(lastSeen.milliseconds)
    return overflow ? .seconds(86_400) : .milliseconds(max(0, age))
  }

  var isResponsive: Bool {
    switch source {
    case .agent(let heartbeat): heartbeat != nil
    case .kubelet(_, _, let grace): (timeSinceLastSeen ?? .zero) <= grace
    }
  }

  /// After this a kubelet that has said nothing more is silent; nil if a change will tell.
  var requeueAfter: Duration? {
    guard case .kubelet(_, _, let grace) = source, isResponsive else { return nil }
    return grace - (timeSinceLastSeen ?? .zero) + .milliseconds(1)
  }

  /// That the node is still silent, or still heard, when the store takes what follows from it.
  var guards: [Guard] {
    switch source {
    case .agent(let heartbeat): [heartbeat.map(Guard.exists) ?? .absent(.heartbeat(name))]
    case .kubelet(let lease, _, _):
      if isResponsive {
        []
      } else {
        [lease.map(Guard.unchanged) ?? .absent(.object(Self.lease(of: name)))]
      }
    }
  }
}
