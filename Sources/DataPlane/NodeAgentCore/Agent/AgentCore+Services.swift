import Base
import EtcdAPI
import Informers
import JSON
import NetworkModel

/// Expands the wildcard in a new pod's Service links before the node stores the pod. The stored pod
/// lists every Service, so its containers can restart without the store, and under any release.
extension AgentCore {
  /// Accepts a desired pod, at once or when the Services of its namespace have been read.
  mutating func expandServiceLinks(of uid: String, _ desired: DesiredPodFile, _ turn: inout Turn) {
    // A hollow node starts no containers, and so needs no variables.
    guard !configuration.isHollow, var json = try? JSONValue(parsing: desired.value).object,
      json[ServiceLinks.member]?[ServiceLinks.wildcard] != nil,
      let namespace = json["metadata"]?["namespace"]?.string
    else {
      stopAwaitingServices(uid, &turn)
      return want(uid, desired, &turn)
    }
    // Containers may have started with the earlier list.
    if let known = pods[uid]?.newest,
      let links = try? JSONValue(parsing: known.value)[ServiceLinks.member],
      links[ServiceLinks.wildcard] == nil
    {
      json[ServiceLinks.member] = links
      let value = Bytes(JSONValue.object(json).text())
      return want(uid, DesiredPodFile(revision: desired.revision, value: value), &turn)
    }
    // A list that starts now is newer than the pod.
    let isNew = services[namespace] == nil
    let needs = isNew ? 0 : min(desired.revision, session.informer?.revision ?? 0)
    services[namespace, default: ServiceWatch(namespace: namespace)].users.insert(uid)
    services[namespace]?.waiting[uid] = .init(revision: desired.revision, json: json, needs: needs)
    services[namespace]?.informer.want(needs)
    let next = isNew ? services[namespace]?.informer.beginListing() : .changed([])
    perform(next, in: namespace, &turn)
  }

  /// The uids of the desired pods that wait for Services.
  var podsAwaitingServices: [String] { services.values.flatMap(\.waiting.keys) }

  /// Drops a pod's pending expansion, and closes a watch that no other pod has used.
  mutating func stopAwaitingServices(_ uid: String, _ turn: inout Turn) {
    guard let namespace = services.first(where: { $0.value.users.contains(uid) })?.key else {
      return
    }
    services[namespace]?.waiting[uid] = nil
    services[namespace]?.users.remove(uid)
    guard services[namespace]?.users.isEmpty == true,
      let watch = services.removeValue(forKey: namespace)?.informer.watch
    else { return }
    turn.effects.append(.store(.cancelWatch(watch)))
  }

  mutating func servicesAnswered(_ id: StoreCallID, _ answer: StoreResult, _ turn: inout Turn) {
    guard let namespace = services.first(where: { $0.value.listing == id })?.key else { return }
    let next = services[namespace]?.informer.take(answer, now: turn.now, random: &random)
    perform(next, in: namespace, &turn)
  }

  mutating func servicesDelivered(_ id: StoreWatchID, _ delivery: StoreDelivery, _ turn: inout Turn)
  {
    guard let namespace = services.first(where: { $0.value.informer.watch == id })?.key else {
      return
    }
    let next = services[namespace]?.informer.take(delivery, now: turn.now, random: &random)
    perform(next, in: namespace, &turn)
  }

  mutating func servicesTick(_ turn: inout Turn) {
    for namespace in services.filter({ $0.value.informer.nextDue != nil }).keys.sorted() {
      perform(services[namespace]?.informer.due(now: turn.now), in: namespace, &turn)
    }
  }

  /// Performs the request of a namespace's informer, or applies its result.
  private mutating func perform(_ next: Informer.Next?, in namespace: String, _ turn: inout Turn) {
    switch next {
    case .list(let request):
      let id = call(.range(request), &turn)
      services[namespace]?.listing = id
    case .listed(let records):
      services[namespace]?.replaceAll(with: records)
      let watch = session.nextWatch()
      if let request = services[namespace]?.informer.follow(watch) {
        turn.effects.append(.store(.watch(watch, request)))
      }
      perform(.changed([]), in: namespace, &turn)
    case .changed(let changes):
      for change in changes { services[namespace]?.update(change.key, to: change.value?.value) }
      for (uid, file) in services[namespace]?.takeExpanded() ?? [] { want(uid, file, &turn) }
      perform(services[namespace]?.informer.due(now: turn.now), in: namespace, &turn)
    case .requestProgress(let watch): turn.effects.append(.store(.requestProgress(watch)))
    case .pause(let status):
      guard services[namespace]?.waiting.isEmpty == false else { return }
      turn.note(
        "failed to read the Services for a pod's environment variables",
        [["namespace", namespace], ["cause", status?.text ?? "no response"]])
    case nil: break
    }
  }
}
