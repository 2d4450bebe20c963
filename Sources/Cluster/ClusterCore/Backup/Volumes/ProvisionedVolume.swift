import Base
import EtcdAPI
import JSON
import NodeAgentCore
import Objects
public import ReconcilerKit

/// An editable copy of a PersistentVolume that Keelson provisioned, used to change its node.
struct ProvisionedVolume: Sendable {
  let object: StoredObject
  var json: JSONObject
  /// The size that the claim requests. During an expansion, it is above the volume's capacity.
  var requestedBytes: Int64 = 0

  static let nodeAnnotation = "keelson.dev/node"
  static let unlimitedAnnotation = "keelson.dev/size-not-enforced"
  /// The prefix of a nonexistent node name. In a volume's node affinity, it keeps new pods Pending.
  private static let blockPrefix = "running-or-interrupted-volume-transfer-"

  init(_ object: StoredObject) { (self.object, json) = (object, object.json) }

  var name: String { object.meta.name }
  /// The name of the volume that has the data, if this one is a `VolumeLink`.
  var linkSource: String? { object.meta.annotations[VolumeLink.sourceAnnotation] }
  /// Nil if Keelson did not provision the volume.
  var node: String? { object.meta.annotations[Self.nodeAnnotation] }
  var unlimitedReason: String? { object.meta.annotations[Self.unlimitedAnnotation] }
  var capacityBytes: Int64 {
    max(Quantity(json: json["spec"]?["capacity"]?["storage"])?.value ?? 0, requestedBytes)
  }

  /// The claim that the volume names. After a release, another claim may have that name.
  var claim: ClaimName? {
    CoreV1.PersistentVolume(value: .object(json)).spec.claimRef.map {
      ClaimName(namespace: $0.namespace, name: $0.name)
    }
  }

  func isBound(to claim: StoredObject) -> Bool {
    json["spec"]?["claimRef"]?["uid"]?.string == claim.meta.uid
  }

  /// The ID of the `ClaimTransfer` that is blocking the scheduling of the volume's pods.
  var transfer: String? {
    let terms = json["spec"]?["nodeAffinity"]?["required"]?["nodeSelectorTerms"]
    return terms?[0]?["matchFields"]?[0]?["values"]?[0]?.string?.removingPrefix(Self.blockPrefix)
  }

  /// Keeps the scheduler from starting pods that use the volume.
  mutating func blockScheduling(for transfer: String) {
    setNodeAffinity(node: Self.blockPrefix + transfer)
  }

  func requireSchedulingBlocked(by id: String) throws {
    if transfer != id { throw CommandError("another command has taken over the volume \(name)") }
  }

  /// Assigns the volume to a node, which also undoes `blockScheduling`.
  mutating func assignNode(to target: String) {
    guard node != target || transfer != nil else { return }
    setAnnotation(Self.nodeAnnotation, to: target)
    setNodeAffinity(node: target)
  }

  mutating func setAnnotation(_ key: String, to value: String?) {
    json.editMember("metadata") {
      $0.editMember("annotations") { $0[key] = value.map(JSONValue.string) }
    }
  }

  private mutating func setNodeAffinity(node: String) {
    let name: JSONValue = ["key": "metadata.name", "operator": "In", "values": [.string(node)]]
    json.editMember("spec") {
      $0["nodeAffinity"] = ["required": ["nodeSelectorTerms": [["matchFields": [name]]]]]
    }
  }

  /// Writes the volume, and its location to its links, unless one has changed since `objects` was
  /// read. It writes directly to the store, because the API does not allow these changes.
  func save(in objects: ClusterView) -> HostStep {
    var request = TxnRequest()
    for var volume in [self] + objects.links(to: self) {
      volume.json.editMember("spec") { spec in
        for field in ["nodeAffinity", "local"] { spec[field] = json["spec"]?[field] }
      }
      let old = volume.object
      let put = TxnRequest(
        put: volume.json.bytes, at: old.key.bytes, ifModRevision: old.modRevision)
      request.compare += put.compare
      if volume.json != old.json { request.success += put.success }
    }
    return .when(!request.success.isEmpty, .store(.commit(request)))
  }
}

extension ClusterView {
  func volume(named name: String) -> ProvisionedVolume? {
    self[ObjectKey(.persistentVolume, name: name)].map(ProvisionedVolume.init)
  }

  /// Returns the node that a volume of a backup belongs to. It may have moved since the backup.
  public func currentNode(of saved: VolumeIndex.Volume) -> String {
    volume(named: saved.name)?.node ?? saved.node
  }

  /// Returns the volume that has the claim's data, which is not a link.
  func volume(of claim: ClaimName) -> ProvisionedVolume? {
    let bound = boundVolume(of: claim)
    guard let source = bound?.linkSource else { return bound }
    return volume(named: source)
  }

  func boundVolume(of claim: ClaimName) -> ProvisionedVolume? {
    guard let object = self[claim.key], !object.meta.isBeingDeleted, let spec = object.json["spec"],
      var bound = spec["volumeName"]?.string.flatMap(volume(named:)), bound.isBound(to: object)
    else { return nil }
    bound.requestedBytes = Quantity(json: spec["resources"]?["requests"]?["storage"])?.value ?? 0
    return bound
  }

  /// Returns the claims that use the volume's data: its own, and those of its links.
  func claims(using volume: ProvisionedVolume) -> [ClaimName] {
    ([volume] + links(to: volume)).compactMap { volume in
      volume.claim.flatMap { self[$0.key].map(volume.isBound) == true ? $0 : nil }
    }
  }

  /// Returns the pods that use, or are about to use, one of the claims.
  func pods(using claims: [ClaimName]) -> [StoredObject] {
    objects(.pod).filter {
      $0.pod?.isTerminal == false && $0.pod?.node != ""
        && $0.claimNames.contains(where: claims.contains)
    }
  }

  fileprivate func links(to volume: ProvisionedVolume) -> [ProvisionedVolume] {
    guard volume.object.meta.annotations[VolumeLink.linkedAnnotation] != nil else { return [] }
    return objects(.persistentVolume).map(ProvisionedVolume.init).filter {
      $0.linkSource == volume.name
    }
  }
}

extension StoredObject {
  /// The claims that a pod uses.
  var claimNames: [ClaimName] {
    (pod?.claims ?? []).map { ClaimName(namespace: meta.namespace, name: $0) }
  }
}

extension HostStep {
  /// Reads all volumes and claims, the pods in the namespaces of `claims`, and the given objects.
  static func readVolumes(podsOf claims: [ClaimName] = [], and keys: [ObjectKey] = []) -> HostStep {
    let volumes = [Kind.persistentVolume, .persistentVolumeClaim].map(\.collection.prefix)
    return .store(.readObjects(keys, below: volumes + podPrefixes(of: claims)))
  }

  static func readPods(of claims: [ClaimName]) -> HostStep {
    .store(.readObjects([], below: podPrefixes(of: claims)))
  }

  private static func podPrefixes(of claims: [ClaimName]) -> [Bytes] {
    Set(claims.map(\.namespace)).sorted().map { Bytes("/registry/pods/\($0)/") }
  }

  /// Reads a Node, and puts it in `recovery.nodes` only if it is connected. If this cluster was
  /// restored from a backup, a disconnected node may still belong to the original cluster.
  static func findNode(_ name: String) -> HostStep {
    let key = ObjectKey(.node, name: name)
    let heartbeat = read(key: NodeStoreKeys(node: name).heartbeat).check {
      $0.recovery.nodes[name] = $0.store.range.kvs.isEmpty ? nil : $0.store.objects[key]
    }
    return [.store(.readObjects([key])), heartbeat]
  }

  /// Sends one of the requests that replace a volume to a node's agent, and sets `response`.
  static func request(
    _ action: String, volume: String, _ parameters: [String: String] = [:], node: String
  ) -> HostStep {
    let send = HostStep.recovery(.request(action, volume: volume, parameters, node: node))
    return [send, awaitAgent(of: node), .recovery(.readResponse)]
  }

  static func requestCopy(of volume: String, on node: String) -> HostStep {
    [.recovery(.requestCopy(volume: volume, node: node)), awaitAgent(of: node)]
  }

  /// An agent can need hours for a large volume, so the wait ends early only if it is unhealthy.
  private static func awaitAgent(of node: String) -> HostStep {
    HostStep.recovery(.awaitResponse).then {
      .when(
        $0.recovery.isAwaitingAgent, [.recovery(.checkAgent(node: node)), awaitAgent(of: node)])
    }
  }

  /// Repeats a copy of a volume until its node has finished the copies of other commands.
  var retryingWhileNodeIsBusy: HostStep {
    retrying(within: .seconds(3600), every: .seconds(1)) { $0 is NodeBusyError }
  }
}
