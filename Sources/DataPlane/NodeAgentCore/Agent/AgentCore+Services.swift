import Base
import EtcdAPI
import Informers
import JSON
import NetworkModel
import Objects

/// Expands the wildcard in a new pod's Service links before the node stores the pod. The stored pod
/// lists every Service, so its containers can restart without the store, and under any release.
extension AgentCore {
  /// Accepts a desired pod, immediately or after the Services of its namespace have been read.
  mutating func expandServiceLinks(
    of uid: String, _ spec: StoredPodSpec, _ context: inout StepContext
  ) {
    // A hollow node starts no containers, and so needs no variables.
    guard !configuration.isHollow, var json = try? JSONValue(parsing: spec.value).object,
      json[ServiceLinks.member]?[ServiceLinks.wildcard] != nil,
      case let namespace = CoreV1.Pod(json).metadata.namespace, !namespace.isEmpty
    else {
      stopAwaitingServices(uid, &context)
      return setPendingSpec(uid, spec, &context)
    }
    // Keep Service links that were already expanded, because containers may have started with them.
    if let latest = pods[uid]?.latestSpec,
      let links = try? JSONValue(parsing: latest.value)[ServiceLinks.member],
      links[ServiceLinks.wildcard] == nil
    {
      json[ServiceLinks.member] = links
      let expanded = StoredPodSpec(revision: spec.revision, value: json.bytes)
      return setPendingSpec(uid, expanded, &context)
    }
    // A new watch needs no minimum revision, because a list request that starts now returns data
    // that is newer than the pod.
    let isNew = services[namespace] == nil
    let requiredRevision = isNew ? 0 : min(spec.revision, session.informer?.revision ?? 0)
    services[namespace, default: ServiceWatch(namespace: namespace)].users.insert(uid)
    services[namespace]?.waiting[uid] = .init(
      revision: spec.revision, json: json, requiredRevision: requiredRevision)
    services[namespace]?.informer.requireRevision(requiredRevision)
    let next = isNew ? services[namespace]?.informer.startListing() : .changed([])
    performServiceInformerAction(next, in: namespace, &context)
  }

  var podsAwaitingServices: [String] { services.values.flatMap(\.waiting.keys) }

  mutating func stopAwaitingServices(_ uid: String, _ context: inout StepContext) {
    guard let namespace = services.first(where: { $0.value.users.contains(uid) })?.key else {
      return
    }
    services[namespace]?.waiting[uid] = nil
    services[namespace]?.users.remove(uid)
    guard services[namespace]?.users.isEmpty == true,
      let watch = services.removeValue(forKey: namespace)?.informer.watch
    else { return }
    context.effects.append(.store(.cancelWatch(watch)))
  }

  mutating func handleServicesResponse(
    _ id: StoreCallID, _ result: StoreResult, _ context: inout StepContext
  ) {
    guard let namespace = services.first(where: { $0.value.pendingList == id })?.key else { return }
    let next = services[namespace]?.informer.handle(result, now: context.now, random: &random)
    performServiceInformerAction(next, in: namespace, &context)
  }

  mutating func handleServiceWatchEvents(
    _ id: StoreWatchID, _ delivery: StoreWatchDelivery, _ context: inout StepContext
  ) {
    guard let namespace = services.first(where: { $0.value.informer.watch == id })?.key else {
      return
    }
    let next = services[namespace]?.informer.handle(delivery, now: context.now, random: &random)
    performServiceInformerAction(next, in: namespace, &context)
  }

  mutating func runServiceInformerTimers(_ context: inout StepContext) {
    for namespace in services.filter({ $0.value.informer.nextDue != nil }).keys.sorted() {
      performServiceInformerAction(
        services[namespace]?.informer.dueAction(now: context.now), in: namespace, &context)
    }
  }

  private mutating func performServiceInformerAction(
    _ next: Informer.Action?, in namespace: String, _ context: inout StepContext
  ) {
    switch next {
    case .list(let request):
      let id = sendStoreCall(.range(request), &context)
      services[namespace]?.pendingList = id
    case .listed(let records):
      services[namespace]?.replaceAll(with: records)
      let watch = session.nextWatchID()
      if let request = services[namespace]?.informer.startWatch(watch) {
        context.effects.append(.store(.watch(watch, request)))
      }
      performServiceInformerAction(.changed([]), in: namespace, &context)
    case .changed(let changes):
      for change in changes {
        services[namespace]?.updateRecord(change.key, to: change.value?.value)
      }
      for (uid, spec) in services[namespace]?.takePodsWithServiceLinks() ?? [] {
        setPendingSpec(uid, spec, &context)
      }
      performServiceInformerAction(
        services[namespace]?.informer.dueAction(now: context.now), in: namespace, &context)
    case .requestProgress(let watch): context.effects.append(.store(.requestProgress(watch)))
    case .pause(let status):
      guard services[namespace]?.waiting.isEmpty == false else { return }
      context.log(
        "failed to read the Services for a pod's environment variables",
        [["namespace", namespace], ["cause", status?.text ?? "no response"]])
    case nil: break
    }
  }
}
