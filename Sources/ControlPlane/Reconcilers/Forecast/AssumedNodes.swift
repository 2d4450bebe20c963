import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// Stands in for the node agents in a forecast: they stop pods, create volumes, and start every new
/// pod that has its configuration.
struct AssumedNodes {
  /// The state before the forecast. Its pods stay as ready or unready as they are.
  let initial: ClusterView
  private var addressCount: UInt32 = 0

  init(initial: ClusterView) { self.initial = initial }

  /// Responds to these writes.
  mutating func act(on keys: Set<StoreKey>, in copy: inout ClusterCopy) {
    let objects = keys.compactMap { copy.view[$0] }.sorted { $0.keyBytes < $1.keyBytes }
    for object in objects {
      guard let intent = intent(for: object, in: copy.view, now: copy.now) else { continue }
      var context = copy.context()
      context.admission.isExempt = true
      let step = Step([intent])
      guard
        let transaction = try? copy.registry.transaction(
          for: step, in: copy.view, context: &context)
      else { continue }
      copy.commit(transaction)
    }
  }

  /// Returns the first ConfigMap, Secret or key without which a pod cannot start.
  static func missingConfiguration(of pod: StoredObject, in view: ClusterView) -> String? {
    func missing(_ kind: Kind, _ reference: JSONValue?) -> String? {
      guard let name = (reference?["name"] ?? reference?["secretName"])?.string,
        reference?["optional"] != true, name != PodSources.rootCertificates
      else { return nil }
      guard let source = view[ObjectKey(kind, namespace: pod.meta.namespace, name: name)]?.json
      else {
        return "\(kind.name) \(name) does not exist"
      }
      return ([reference ?? .null] + (reference?["items"]?.array ?? [])).compactMap {
        $0["key"]?.string
      }
      .first { source["data"]?[$0] == nil && source["binaryData"]?[$0] == nil }
      .map { "\(kind.name) \(name) has no key \($0)" }
    }
    let spec = CoreV1.Pod(pod).spec
    var sources = spec.volumes.flatMap { [$0.json] + ($0.projected?.sources.map(\.json) ?? []) }
    for container in spec.allContainers {
      sources += container.envFrom.map(\.json) + container.env.compactMap(\.valueFrom?.json)
    }
    for source in sources {
      for suffix in ["", "Ref", "KeyRef"] {
        if let reason = missing(.configMap, source["configMap" + suffix]) { return reason }
        if let reason = missing(.secret, source["secret" + suffix]) { return reason }
      }
    }
    return nil
  }

  private mutating func intent(for object: StoredObject, in view: ClusterView, now: WallTime)
    -> Intent?
  {
    if case .desiredVolume(let node, let name) = object.key {
      let isDeleted = VolumeOrder(object.json)?.deletesData == true
      let outcome: VolumeOutcome = isDeleted ? .deleted : .ready(path: "/\(name)")
      let key = StoreKey.actualVolume(node: node, name: name)
      return .put(key, outcome.report(answering: object.modRevision), from: view[key])
    }
    guard let facts = object.pod, view[ObjectKey(.node, name: facts.node)]?.node?.isReady == true
    else { return nil }
    if object.meta.isBeingDeleted { return .delete(object, DeleteOptions(graceSeconds: 0)) }
    guard facts.phase == .pending, initial.object(uid: object.meta.uid)?.pod?.node.isEmpty != false,
      Self.missingConfiguration(of: object, in: view) == nil
    else { return nil }
    addressCount += 1
    let address = "\(IPv4Address(bits: 0x0A00_0000 + addressCount))"
    let ipv6 = "fd00::\(1 + addressCount / 9000):\(1 + addressCount % 9000)"
    var pod = CoreV1.Pod(object)
    (pod.status.phase, pod.status.podIP, pod.status.startTime) = ("Running", address, now)
    pod.status.podIPs = [address, ipv6].map { text in .init { $0.ip = text } }
    pod.status.conditions.set(.init("Ready", "True", "", ""), at: now)
    return .updateStatus(from: object, to: pod.json)
  }
}
