public import Base
import JSON
import NetworkModel
public import Objects
public import Schemas

/// A local, indexed cache of the collections that a component's informers watch.
///
/// Results are sorted by store key, so that decisions do not depend on hash order.
public struct ClusterView: Sendable {
  private var objects = ObjectsByKey()
  /// The objects of each collection, except those that `partitions(of:)` returns.
  private var byCollection: [KeyCollection: SortedObjects] = [:]
  @Indirect private var indexes: ClusterViewIndexes = ClusterViewIndexes()
  private var isFullyIndexed = true
  /// The API types, including those of the CustomResourceDefinitions in the cache.
  @Indirect public private(set) var types = APIResourceRegistry()
  /// The revision up to which all collections are in sync, as reported by the informers. A cache
  /// that is built from a list of objects is always in sync.
  public var syncedRevision: Int64 = .max
  /// The time at which this process last observed a renewal of each node's Lease.
  private var leaseRenewalTimes: [String: WallTime] = [:]
  /// The names of the Nodes that are known to be unresponsive without reading a clock: the agent's
  /// heartbeat key has expired, or the kubelet's Ready condition is Unknown.
  public private(set) var unresponsiveNodes: Set<String> = []
  @Indirect public private(set) var admission = AdmissionRules()
  /// Keys that exist but whose values cannot be read, as objects without content. They appear in no
  /// other lookup, so a decision that relies on an object being absent must check here too.
  public var unreadable: [StoreKey: StoredObject] = [:]
  /// The crash context of the process, and the reconciler that is reading the cache.
  public var reader: (name: String, crashContext: CrashContext)?
  /// Counts the objects that lookups return or examine, as a measure of a plan's cost.
  public var scannedObjectCount: Guarded<Int>?

  public init() {}

  /// Creates an empty cache. If `isFullyIndexed` is false, only Services and disruption budgets are
  /// parsed on insertion. Other objects are found by label or selector with a scan, and belong to
  /// no `IndexedObjectGroup`.
  public init(isFullyIndexed: Bool) {
    self.isFullyIndexed = isFullyIndexed
  }

  /// Creates a cache with exactly these objects, for tests and tools.
  public init(_ objects: [StoredObject]) {
    for object in objects { _ = put(object) }
  }

  // MARK: - Reading

  public subscript(key: StoreKey) -> StoredObject? { objects[key] }

  public subscript(key: ObjectKey) -> StoredObject? { objects[.object(key)] }

  public func object(uid: String) -> StoredObject? { indexes.byUID[uid] }

  public func objects(_ kind: Kind, in namespace: String? = nil) -> ArraySlice<StoredObject> {
    countingAsScanned(slice(of: kind, in: namespace))
  }

  public func count(of kind: Kind, in namespace: String? = nil) -> Int {
    if namespace == nil, !kind.isCustom { return count(in: kind.collection) }
    return slice(of: kind, in: namespace).count
  }

  public func count(in collection: KeyCollection) -> Int {
    if let parts = partitions(of: collection) {
      return parts.values.reduce(0) { $0 + $1.items.count }
    }
    switch collection {
    case .objects(let kind) where kind.isCustom: return slice(of: kind, in: nil).count
    case .registry, .customObjects: return objects(in: collection).count
    default: return byCollection[collection]?.items.count ?? 0
    }
  }

  public func objects(
    _ kind: Kind, in namespace: String, matching selector: LabelSelector
  ) -> [StoredObject] {
    if selector.isNothing { return [] }
    let all = slice(of: kind, in: kind.isNamespaced ? namespace : nil)
    // For a large share of the namespace, a scan is cheaper than looking up and sorting names.
    guard hasLabelIndex(kind),
      let names = indexes.byLabel.candidates(for: selector, kind, in: namespace),
      names.count * 4 < all.count
    else { return countingAsScanned(all).filter { selector.matches($0.meta.labels) } }
    addToScannedObjectCount(names.count)
    return objects(kind, in: namespace, named: names).filter { selector.matches($0.meta.labels) }
  }

  /// Returns the objects whose `spec.selector` matches the labels.
  public func objects(
    _ kind: Kind, in namespace: String, selecting labels: [String: String]
  ) -> [StoredObject] {
    guard hasSelectorIndex(kind) else {
      return objects(kind, in: namespace).filter { $0.selector.matches(labels) }
    }
    let (names, tested) = indexes.bySelector.names(selecting: labels, kind, in: namespace)
    addToScannedObjectCount(tested)
    return objects(kind, in: namespace, named: names)
  }

  private func objects(_ kind: Kind, in namespace: String, named names: [String]) -> [StoredObject]
  {
    names.sorted().compactMap { self[ObjectKey(kind, namespace: namespace, name: $0)] }
  }

  private func slice(of kind: Kind, in namespace: String?) -> ArraySlice<StoredObject> {
    if let parts = partitions(of: kind.collection) {
      return namespace.map { parts[$0]?.items[...] ?? [] } ?? SortedObjects.joined(parts.values)
    }
    guard let all = byCollection[kind.collection] else { return [] }
    guard let namespace else {
      return kind.isCustom
        ? all.objects(withPrefix: KeyCollection.objects(kind).prefix) : all.items[...]
    }
    return all.objects(withPrefix: Bytes("/registry/\(kind.directory)/\(namespace)/"))
  }

  /// Returns the objects of a collection by node or by namespace, or nil if it is held as one list.
  ///
  /// These collections are the largest, and an insertion into one list would move megabytes.
  /// Reconcilers rarely read them whole, but an API server does so for each page of a list.
  private func partitions(of collection: KeyCollection) -> [String: SortedObjects]? {
    if collection == .nodes { return indexes.entriesByNode }
    return isFullyIndexed && collection == .objects(.event) ? indexes.eventsByNamespace : nil
  }

  private func hasLabelIndex(_ kind: Kind) -> Bool {
    isFullyIndexed && ObjectsByLabel.isIndexed(kind)
  }

  private func hasSelectorIndex(_ kind: Kind) -> Bool {
    isFullyIndexed ? ObjectsBySelector.isIndexed(kind) : kind == .podDisruptionBudget
  }

  /// Records objects that were examined, such as the entries of a `ClusterViewIndex`.
  public func addToScannedObjectCount(_ count: Int) {
    scannedObjectCount?.withLock { $0 += count }
  }

  private func countingAsScanned(_ objects: ArraySlice<StoredObject>?) -> ArraySlice<StoredObject> {
    addToScannedObjectCount(objects?.count ?? 0)
    return objects ?? []
  }

  public func objects(in collection: KeyCollection) -> ArraySlice<StoredObject> {
    switch collection {
    case .objects(let kind): return objects(kind)
    case .registry, .customObjects:
      let parts = Set(byCollection.keys).union([.objects(.event)]).filter { part in
        if case .objects = part { collection == .registry } else { part.isGroup }
      }
      return countingAsScanned(parts.sorted().flatMap(allObjects)[...])
    case .group, .nodes, .candidates, .allocations, .network:
      return countingAsScanned(allObjects(in: collection))
    }
  }

  private func allObjects(in collection: KeyCollection) -> ArraySlice<StoredObject> {
    if let parts = partitions(of: collection) { return SortedObjects.joined(parts.values) }
    return byCollection[collection]?.items[...] ?? []
  }

  /// Returns the objects whose owner of this custom kind does not exist, and that the garbage
  /// collector has not processed yet. Scans the cache's whole index of owner references.
  public func orphans(of kind: Kind) -> [StoredObject] {
    indexes.byOwner.keys.filter { indexes.byUID[$0] == nil }.sorted().flatMap { uid in
      dependents(of: uid).filter { dependent in
        let meta = dependent.meta
        return !meta.isBeingDeleted && (!kind.isNamespaced || !meta.namespace.isEmpty)
          && dependent.objectKey?.kind != .event
          && meta.owners.contains {
            $0.uid == uid && $0.kind == kind.name && $0.apiVersion.hasPrefix("\(kind.group)/")
          }
      }
    }
  }

  public func dependents(of uid: String) -> ArraySlice<StoredObject> {
    countingAsScanned(indexes.byOwner[uid]?.items[...])
  }

  /// Returns the objects of a namespaced kind that match a selector and have no controller.
  public func objectsWithoutController(
    _ kind: Kind, in namespace: String, matching selector: LabelSelector
  ) -> [StoredObject] {
    let all = indexes.uncontrolled[KindInNamespace(kind, namespace)]?.items[...] ?? []
    // Most namespaces have few uncontrolled objects, while a selector may match many pods.
    guard all.count > 16, hasLabelIndex(kind) else {
      return countingAsScanned(all).filter { selector.matches($0.meta.labels) }
    }
    return objects(kind, in: namespace, matching: selector).filter { $0.meta.controller == nil }
  }

  /// Returns the Pods that are bound to a node, or the unscheduled Pods for an empty name.
  public func pods(onNode node: String) -> ArraySlice<StoredObject> {
    countingAsScanned(indexes.podsByNode[node]?.items[...])
  }

  /// Returns the Pods that the Job with this uid still tracks. Finished Pods that are already
  /// counted are excluded, so that a Job's cost does not grow with its history.
  public func pods(trackedBy job: String) -> ArraySlice<StoredObject> {
    countingAsScanned(indexes.podsByJob[job]?.items[...])
  }

  /// Returns all entries under `/nodes/<node>/`.
  public func entries(ofNode node: String) -> ArraySlice<StoredObject> {
    countingAsScanned(indexes.entriesByNode[node]?.items[...])
  }

  /// Returns the ingress records of a node that changed after a revision, oldest first.
  public func ingressRecords(onNode node: String, changedAfter revision: Int64 = .min)
    -> ArraySlice<StoredObject>
  {
    precondition(isFullyIndexed, "the view does not have this index")
    return countingAsScanned(indexes.ingressRecords.records(onNode: node, changedAfter: revision))
  }

  public func hasIngressRecords(onNode node: String) -> Bool {
    precondition(isFullyIndexed, "the view does not have this index")
    return indexes.ingressRecords.hasRecords(onNode: node)
  }

  public func members(of group: IndexedObjectGroup) -> ArraySlice<StoredObject> {
    precondition(isFullyIndexed || group.isServiceGroup, "the view does not have this group")
    return countingAsScanned(indexes.byGroup[group]?.items[...])
  }

  /// Returns up to `limit` matching members of a group, and stops scanning at the limit.
  public func firstMembers(
    _ limit: Int, of group: IndexedObjectGroup, where matches: (StoredObject) -> Bool
  ) -> [StoredObject] {
    precondition(isFullyIndexed, "the view does not have this group")
    return firstObjects(limit, among: indexes.byGroup[group]?.items[...] ?? [], where: matches)
  }

  /// Stops at the first match.
  public func contains(_ kind: Kind, where matches: (StoredObject) -> Bool) -> Bool {
    !firstObjects(1, among: slice(of: kind, in: nil), where: matches).isEmpty
  }

  /// Returns the first match in key order.
  public func firstObject(
    _ kind: Kind, in namespace: String?, where matches: (StoredObject) -> Bool
  )
    -> StoredObject?
  {
    firstObjects(1, among: slice(of: kind, in: namespace), where: matches).first
  }

  private func firstObjects(
    _ limit: Int, among objects: ArraySlice<StoredObject>, where matches: (StoredObject) -> Bool
  ) -> [StoredObject] {
    var found: [StoredObject] = []
    for object in objects {
      guard found.count < limit else { break }
      addToScannedObjectCount(1)
      if matches(object) { found.append(object) }
    }
    return found
  }

  /// Returns the Events for objects with this name. May include a few other Events.
  public func events(about name: String, in namespace: String) -> ArraySlice<StoredObject> {
    let first = ObjectKey(
      .event, namespace: namespace, name: ObjectNameGenerator.eventPrefix(of: name))
    let events =
      isFullyIndexed ? indexes.eventsByNamespace[namespace] : byCollection[.objects(.event)]
    return events?.objects(withPrefix: StoreKey.object(first).bytes) ?? []
  }

  /// Returns the values under `/network/` that describe a Service's EndpointSlices.
  public func endpointsRecords(of service: ServiceName) -> ArraySlice<StoredObject> {
    byCollection[.network]?.objects(
      withPrefix: NetworkRecordKey.endpoints(service, slice: "").bytes)
      ?? []
  }

  /// Returns when a node's Lease was last renewed, or nil if it has none. Uses the local time at
  /// which the renewal was observed, because the node's clock may differ, and falls back to
  /// `spec.renewTime`.
  public func lastLeaseRenewal(ofNode node: String) -> WallTime? {
    if let seen = leaseRenewalTimes[node] { return seen }
    let lease = self[ObjectKey(.lease, namespace: Self.nodeLeaseNamespace, name: node)]
    return lease.flatMap { CoordinationV1.Lease($0).spec.renewTime }
  }

  /// The namespace that holds one Lease per node, named after the node.
  public static let nodeLeaseNamespace = "kube-node-lease"

  // MARK: - Applying store changes

  /// Inserts or updates an object, and returns the previous one. `time` is when the change was
  /// observed, or nil if it did not come from a watch.
  public mutating func put(_ object: StoredObject, at time: WallTime? = nil) -> StoredObject? {
    let old = objects.put(object)
    if let time { recordLeaseRenewal(object, replacing: old, at: time) }
    if isFullyIndexed, case .object(let key) = object.key, key.kind == .event {
      indexes.eventsByNamespace[key.namespace, default: SortedObjects()].put(object, replacing: old)
    } else if object.key.collection != .nodes {
      byCollection[object.key.collection, default: SortedObjects()].put(object, replacing: old)
    }
    switch object.key {
    case .object(let key):
      putIntoIndexes(object, key, replacing: old)
      indexLabels(from: old, to: object, key)
      admission.update(key, object)
      if key.kind == .customResourceDefinition { types.updateDefinition(key.name, object) }
    case .desiredPod(let node, _), .grant(let node, _), .actualPod(let node, _),
      .actualNode(let node), .actualProxy(let node), .actualBalancer(let node),
      .desiredIngress(let node, _), .actualIngress(let node), .heartbeat(let node),
      .desiredVolume(let node, _), .actualVolume(let node, _):
      indexes.entriesByNode[node, default: SortedObjects()].put(object, replacing: old)
    case .candidate, .policy, .balancer, .allocation, .record, .drain: break
    }
    indexGroups(from: old, to: object)
    updateUnresponsiveNodes(after: object.key)
    return old
  }

  /// Treats every node Lease as renewed at `time`. A process that has only just started watching
  /// may have missed renewals.
  public mutating func resetLeaseRenewals(at time: WallTime) {
    leaseRenewalTimes = leaseRenewalTimes.mapValues { _ in time }
  }

  private mutating func updateUnresponsiveNodes(after change: StoreKey) {
    let name: String
    switch change {
    case .heartbeat(let node), .actualNode(let node): name = node
    case .object(let key) where key.kind == .node: name = key.name
    default: return
    }
    if isUnresponsive(name) {
      unresponsiveNodes.insert(name)
    } else {
      unresponsiveNodes.remove(name)
    }
  }

  private func isUnresponsive(_ name: String) -> Bool {
    guard let node = self[ObjectKey(.node, name: name)], self[.heartbeat(name)] == nil else {
      return false
    }
    guard self[.actualNode(name)] == nil else { return true }
    return CoreV1.Node(node).status.conditions["Ready"]?.status == "Unknown"
  }

  private mutating func recordLeaseRenewal(
    _ object: StoredObject, replacing old: StoredObject?, at time: WallTime
  ) {
    guard case .object(let key) = object.key, key.kind == .lease,
      key.namespace == Self.nodeLeaseNamespace
    else { return }
    let renewed = object.json["spec"]?["renewTime"]
    if renewed != nil, renewed != old?.json["spec"]?["renewTime"] {
      leaseRenewalTimes[key.name] = time
    }
  }

  private mutating func putIntoIndexes(
    _ object: StoredObject, _ key: ObjectKey, replacing old: StoredObject?
  ) {
    let relations = object.indexFields
    if let old { removeFromIndexes(old, key, except: relations) }
    if !relations.uid.isEmpty { indexes.byUID[relations.uid] = object }
    for owner in relations.owners {
      indexes.byOwner[owner.uid, default: SortedObjects()].put(object, replacing: old)
    }
    if key.kind.isNamespaced, !relations.isControlled {
      let scope = KindInNamespace(key.kind, key.namespace)
      indexes.uncontrolled[scope, default: SortedObjects()].put(object, replacing: old)
    }
    guard key.kind == .pod else { return }
    if let job = relations.trackingJob {
      indexes.podsByJob[job, default: SortedObjects()].put(object, replacing: old)
    }
    indexes.podsByNode[relations.node, default: SortedObjects()].put(object, replacing: old)
  }

  /// Removes an object from the indexes, except where its next version will replace it.
  private mutating func removeFromIndexes(
    _ old: StoredObject, _ key: ObjectKey, except next: ObjectIndexFields?
  ) {
    let relations = old.indexFields
    if relations.uid != next?.uid, indexes.byUID[relations.uid] === old {
      indexes.byUID[relations.uid] = nil
    }
    if next?.owners.elementsEqual(relations.owners, by: { $0.uid == $1.uid }) != true {
      for owner in relations.owners { Self.remove(old, from: &indexes.byOwner, owner.uid) }
    }
    if key.kind.isNamespaced, !relations.isControlled, next?.isControlled != false {
      Self.remove(old, from: &indexes.uncontrolled, KindInNamespace(key.kind, key.namespace))
    }
    guard key.kind == .pod else { return }
    if let job = relations.trackingJob, job != next?.trackingJob {
      Self.remove(old, from: &indexes.podsByJob, job)
    }
    if relations.node != next?.node { Self.remove(old, from: &indexes.podsByNode, relations.node) }
  }

  private mutating func indexLabels(
    from old: StoredObject?, to new: StoredObject?, _ key: ObjectKey
  ) {
    if hasLabelIndex(key.kind) { indexes.byLabel.update(key, from: old, to: new) }
    if hasSelectorIndex(key.kind) { indexes.bySelector.update(key, from: old, to: new) }
  }

  private mutating func indexGroups(from old: StoredObject?, to new: StoredObject?) {
    guard isFullyIndexed || (new ?? old)?.objectKey?.kind == .service else { return }
    indexes.ingressRecords.update(from: old, to: new)
    let groups = new.map { IndexedObjectGroup.groups(of: $0) } ?? []
    if let old {
      let oldGroups = IndexedObjectGroup.groups(of: old)
      if oldGroups != groups {
        for group in oldGroups { Self.remove(old, from: &indexes.byGroup, group) }
      }
    }
    guard let new else { return }
    for group in groups {
      indexes.byGroup[group, default: SortedObjects()].put(new, replacing: old)
    }
  }

  public mutating func remove(_ key: StoreKey) -> StoredObject? {
    guard let old = objects.remove(key) else { return nil }
    byCollection[key.collection]?.remove(old)
    switch key {
    case .object(let key):
      if key.kind == .event { Self.remove(old, from: &indexes.eventsByNamespace, key.namespace) }
      indexLabels(from: old, to: nil, key)
      admission.update(key, nil)
      if key.kind == .customResourceDefinition { types.updateDefinition(key.name, nil) }
      if key.kind == .lease, key.namespace == Self.nodeLeaseNamespace {
        leaseRenewalTimes[key.name] = nil
      }
      removeFromIndexes(old, key, except: nil)
    case .desiredPod(let node, _), .grant(let node, _), .actualPod(let node, _),
      .actualNode(let node), .actualProxy(let node), .actualBalancer(let node),
      .desiredIngress(let node, _), .actualIngress(let node), .heartbeat(let node),
      .desiredVolume(let node, _), .actualVolume(let node, _):
      Self.remove(old, from: &indexes.entriesByNode, node)
    case .candidate, .policy, .balancer, .allocation, .record, .drain: break
    }
    indexGroups(from: old, to: nil)
    updateUnresponsiveNodes(after: key)
    return old
  }

  private static func remove<Name>(
    _ object: StoredObject, from index: inout [Name: SortedObjects], _ name: Name
  ) {
    index[name]?.remove(object)
    if index[name]?.items.isEmpty == true { index[name] = nil }
  }
}

private struct KindInNamespace: Hashable, Sendable {
  let kind: Kind
  let namespace: String

  init(_ kind: Kind, _ namespace: String) { (self.kind, self.namespace) = (kind, namespace) }
}

/// The secondary indexes of a `ClusterView`.
private struct ClusterViewIndexes: Sendable {
  var byUID: [String: StoredObject] = [:]
  var byOwner: [String: SortedObjects] = [:]
  var podsByJob: [String: SortedObjects] = [:]
  var podsByNode: [String: SortedObjects] = [:]
  var entriesByNode: [String: SortedObjects] = [:]
  var eventsByNamespace: [String: SortedObjects] = [:]
  var uncontrolled: [KindInNamespace: SortedObjects] = [:]
  var byGroup: [IndexedObjectGroup: SortedObjects] = [:]
  var byLabel = ObjectsByLabel()
  var bySelector = ObjectsBySelector()
  var ingressRecords = IngressRecordsByRevision()
}
