import APIServerCore
import Base
import ClusterHistory
import EtcdAPI
import HTTP
import JSON
import Objects
import ReconcilerKit

/// The store, the recorders and the user of a `HistorySimulation`.
final class HistorySimulationWorld {
  final class Host {
    var disk: SimulatedDisk
    /// The ID of this host's connection to the `InProcessStore`.
    fileprivate var client = 0
    fileprivate var recorder: HistoryRecorder?
    fileprivate var inbox: [HistoryRecorder.Event] = []
    /// Receives the response to each request, or nil if the process dies.
    fileprivate var handlers: [RequestID: (APIResponse?) -> Void] = [:]

    init(disk: SimulatedDisk) { self.disk = disk }
  }

  let store = InProcessStore()
  let hosts: [Host]
  var report = HistorySimulation.Report()
  /// The user's changes, in order; a nil spec is a deletion.
  private(set) var changes: [(revision: Int64, name: String, spec: JSONValue?, user: String)] = []
  private var settings = HistorySettings()
  private var random: PRNG
  private var number = 0
  private var milliseconds: Int64 = 0

  init(bytesMax: Int, random: PRNG) {
    var random = random
    hosts = (0..<3).map { _ in Host(disk: SimulatedDisk(random: random.fork())) }
    self.random = random
    (settings.bytesMax, settings.peerCount) = (bytesMax, hosts.count - 1)
  }

  private var now: ClockReading {
    ClockReading(
      instant: Instant(nanoseconds: milliseconds * 1_000_000),
      wall: WallTime(milliseconds: 1_790_000_000_000 + milliseconds))
  }

  /// Creates, changes or deletes an object. There are few specs, so some writes change only the
  /// status, and others return to an earlier value.
  func writeObject() {
    let (name, user) = ("s\(random.randomBelow(6))", "user-\(random.randomBelow(3))")
    let key = Bytes("/registry/services/default/\(name)")
    var spec: JSONValue?
    var operation = RequestOp(request: .deleteRange(DeleteRangeRequest(key: key)))
    if random.randomBool(Probability(4, in: 5)) {
      spec = ["externalName": .string("v\(random.randomBelow(3))")]
      let object: JSONValue = [
        "metadata": ["name": .string(name)], "spec": spec ?? .null,
        "status": .number(store.revision),
      ]
      operation = RequestOp(request: .put(PutRequest(key: key, value: Bytes(object.text()))))
    }
    store.now = now.wall
    _ = store.call(.txn(TxnRequest(success: [operation], apiUser: Bytes(user))))
    if spec != changes.last(where: { $0.name == name })?.spec {
      changes.append((store.revision, name, spec, user))
    }
  }

  /// Starts the host's recorder if it is not running, and delivers the pending events to it.
  func stepRecorder(_ host: Host) {
    milliseconds += 200
    if host.recorder == nil {
      number += 1
      host.client = number
      host.recorder = HistoryRecorder(
        settings, disk: host.disk, secret: Bytes("\(number)"), entropy: random.next(), at: now
      ) { UInt64($0.text).map(SimulatedEncryptionKey.init) }
    }
    let events =
      store.takeEvents(for: host.client).map(HistoryRecorder.Event.store)
      + exchange(&host.inbox, with: [])
    let effects = host.recorder?.step(events, at: now) ?? []
    guard host.disk.operationsBeforeCrash ?? 0 >= 0 else { return crash(host) }
    for effect in effects {
      switch effect {
      case .store(let effect): store.perform(effect, for: host.client)
      case .respond(let id, let response): host.handlers.removeValue(forKey: id)?(response)
      case .log(let event): if !event.isWarning { report.copies += 1 }
      case .fetch(let peer, let target):
        send(target, to: hosts.filter { $0 !== host }[peer]) {
          [weak host, client = host.client] response in
          guard host?.client == client else { return }
          host?.inbox.append(.fetched(response?.status == .ok ? response?.body : nil))
        }
      }
    }
  }

  func crash(_ host: Host) {
    if random.oneIn(2) {
      host.disk.crash()
    } else {
      host.disk.endProcess()
    }
    store.disconnect(host.client)
    (host.recorder, host.inbox, host.client) = (nil, [], 0)
    for (_, handler) in exchange(&host.handlers, with: [:]).sorted(by: { $0.key < $1.key }) {
      handler(nil)
    }
    report.crashes += 1
  }

  func corruptFile(of host: Host) {
    guard let names = try? host.disk.list(nil), !names.isEmpty else { return }
    let file = FilePath(random.pick(names))
    guard let size = try? host.disk.size(file), size > 0 else { return }
    try? host.disk.perform([.write(file, offset: random.randomBelow(size), "?"), .sync(file)])
  }

  /// Ends the faults, and gives the recorders time to fill their gaps.
  func endFaults() {
    for host in hosts { (host.disk.operationsBeforeCrash, host.disk.syncsToFail) = (nil, 0) }
    for _ in 0..<400 { hosts.forEach(stepRecorder) }
  }

  /// Sends a request, retries it while there is no response or the status is 503, and returns the
  /// response body.
  func requestWithRetries(_ route: String, of host: Host) -> JSONValue {
    for _ in 0..<20 {
      var outcome: APIResponse??
      send("\(HistoryRequest.root)/\(route)", to: host) { outcome = $0 }
      stepRecorder(host)
      while outcome == nil { hosts.forEach(stepRecorder) }
      guard let response = outcome ?? nil, response.status.rawValue != 503 else { continue }
      return (try? JSONValue(parsing: response.body)) ?? .null
    }
    return "no response"
  }

  private func send(_ target: String, to host: Host, then handler: @escaping (APIResponse?) -> Void)
  {
    let request = APIServerCore.APIRequestTarget(target).flatMap {
      HistoryRequest($0, user: "admin", view: ClusterView(), revision: store.revision) { _ in true }
    }
    guard let request else { preconditionFailure("not a route: \(target)") }
    number += 1
    host.handlers[RequestID(UInt64(number))] = handler
    host.inbox.append(.request(RequestID(UInt64(number)), request))
  }
}
