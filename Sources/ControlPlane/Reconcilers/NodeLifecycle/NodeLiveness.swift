import Base
import JSON
import Objects
import ReconcilerKit

/// Determines whether a node is responsive. A Keelson agent holds a heartbeat key in the store,
/// which expires with its lease. A kubelet renews a Lease in `kube-node-lease`, and the heartbeat
/// times in its status.
struct NodeLiveness {
  enum HeartbeatSource {
    /// A Keelson agent. `heartbeat` is nil if it has expired.
    case agent(heartbeat: StoredObject?)
    /// A kubelet that registered the Node itself. `lease` is nil if it has no Lease.
    case kubelet(lease: StoredObject?, lastSeen: WallTime, grace: Duration)
  }

  let source: HeartbeatSource
  private let name: String
  private let now: WallTime

  /// A kubelet is unresponsive after this time without a heartbeat (--node-monitor-grace-period).
  static let grace = Duration.seconds(50)
  /// The grace period for a kubelet that has never posted its status (--node-startup-grace-period).
  static let startupGrace = Duration.seconds(60)

  init(of node: StoredObject, _ name: String, in view: ClusterView, now: WallTime) {
    self.name = name
    self.now = now
    if Self.hasKeelsonAgent(name, in: view) {
      source = .agent(heartbeat: view[.heartbeat(name)])
      return
    }
    let lease = view[Self.leaseKey(of: name)]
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

  static func hasKeelsonAgent(_ name: String, in view: ClusterView) -> Bool {
    view[.actualNode(name)] != nil || view[.heartbeat(name)] != nil
  }

  static func leaseKey(of name: String) -> ObjectKey {
    ObjectKey(.lease, namespace: ClusterView.nodeLeaseNamespace, name: name)
  }

  static func readyCondition(of node: StoredObject) -> Condition? {
    CoreV1.Node(node).status.conditions["Ready"]
  }

  /// Whether the node is known to be unresponsive without reading a clock. For a kubelet, this uses
  /// the Node's status.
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

  /// The time until a kubelet without further heartbeats becomes unresponsive. Nil if no timer is
  /// needed.
  var requeueAfter: Duration? {
    guard case .kubelet(_, _, let grace) = source, isResponsive else { return nil }
    return grace - (timeSinceLastSeen ?? .zero) + .milliseconds(1)
  }

  /// Guards that the node is still responsive, or still unresponsive, when a step is committed.
  var preconditions: [StepPrecondition] {
    switch source {
    case .agent(let heartbeat):
      [heartbeat.map(StepPrecondition.exists) ?? .absent(.heartbeat(name))]
    case .kubelet(let lease, _, _):
      if isResponsive {
        []
      } else {
        [lease.map(StepPrecondition.unchanged) ?? .absent(.object(Self.leaseKey(of: name)))]
      }
    }
  }
}
