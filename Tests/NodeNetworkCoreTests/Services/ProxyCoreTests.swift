import Base
import EtcdAPI
import NetworkModel
import NodeNetworkCore
import Objects
import Testing

@Suite struct `The state machine of the Service proxy` {
  private var core: ProxyCore
  private var now = Instant(nanoseconds: 0)

  /// The effects of one step, by their kind.
  private struct Step {
    var update: KernelUpdate?
    var appliedRevision: Int64?
    var call: (id: StoreCallID, call: StoreCall)?
    var delay: Duration?
    var warnings = 0
    var hasStopped = false
  }

  private let frontend = Frontend(Self.endpoint("10.96.0.20", 53), .udp)
  private let done = ProxyCore.Event.written(KernelUpdateResult())
  private let writeFailed = ProxyCore.Event.writeFailed(reason: "no memory")

  init() {
    let network = NodeNetworkSettings(
      nodeAddress: Self.address("192.0.2.1"),
      clusterRange: IPRange(Self.address("10.244.0.0"), prefixLength: 16),
      serviceRange: IPRange(Self.address("10.96.0.0"), prefixLength: 16))
    core = ProxyCore(
      .init(node: "n1", networks: [network], mode: .ipvs, syncPeriod: .seconds(10), hasStore: true),
      entropy: 1)
  }

  private static func address(_ text: String) -> IPAddress {
    guard let address = IPAddress(text) else { preconditionFailure(text) }
    return address
  }

  private static func endpoint(_ text: String, _ port: UInt16) -> IPEndpoint {
    IPEndpoint(address(text), port: port)
  }

  private func pod(_ number: Int) -> IPEndpoint { Self.endpoint("10.244.0.\(number)", 53) }

  private func row(_ pods: Int...) -> VirtualService {
    VirtualService(.clusterIP, backends: pods.map(pod))
  }

  private func batch(_ pods: Int..., at revision: Int64, drains: Bool = false) -> ProxyCore.Event {
    let name = ServiceName(namespace: "default", name: "names")
    let ports = [NamedPort(transport: .udp, number: 53)]
    let endpoints = pods.map { EndpointsRecord.Endpoint(pod($0).address) }
    let changes: [NetworkChange] = [
      .service(name, ServiceRecord(clusterIPs: [frontend.endpoint.address], ports: ports)),
      .endpoints(name, slice: "a", EndpointsRecord(ports: ports, endpoints: endpoints)),
    ]
    return .batch(NetworkChangeBatch(changes, revision: revision, wantsAcknowledgement: drains))
  }

  @discardableResult
  private mutating func step(_ events: ProxyCore.Event..., after delay: Duration = .zero) -> Step {
    now = now + delay
    var effects: [ProxyCore.Effect] = []
    core.step(
      events, at: ClockReading(instant: now, wall: WallTime(milliseconds: 0)), into: &effects)
    return effects.reduce(into: Step()) { step, effect in
      switch effect {
      case .write(let update): step.update = update
      case .revisionApplied(let revision): step.appliedRevision = revision
      case .store(.call(let id, let call)): step.call = (id, call)
      case .store: Issue.record("the core only calls")
      case .wake(let due): step.delay = due - now
      case .log: step.warnings += 1
      case .stopped: step.hasStopped = true
      }
    }
  }

  @discardableResult
  private mutating func start() -> Step {
    step(batch(2, at: 1))
    return step(done)
  }

  @Test mutating func `the proxy writes to neither the kernel nor the store before the first list`()
  {
    let idle = step(.hostAddresses([Self.address("192.0.2.1")]), .tick, after: .seconds(60))
    #expect(idle.update == nil && idle.call == nil && idle.delay == nil)
    let first = step(batch(2, at: 7))
    #expect(first.update?.services == .synchronize([frontend: row(2)]))
    #expect(first.call == nil && core.notReadyReason != nil)
    var outcome = KernelUpdateResult()
    outcome.differences = 30
    let afterWrite = step(.written(outcome))
    #expect(afterWrite.appliedRevision == 7 && afterWrite.call != nil)
    #expect(core.notReadyReason == nil && core.report.repairs == 0)
  }

  @Test
  mutating func `cached records are written, but no status is reported before the store responds`()
  {
    guard case .batch(let records) = batch(2, at: 0) else { return }
    #expect(step(.cached(records)).update?.services == .synchronize([frontend: row(2)]))
    let afterWrite = step(done)
    #expect(
      afterWrite.appliedRevision == nil && afterWrite.call == nil && core.notReadyReason == nil)
    let listed = step(batch(3, at: 7))
    #expect(
      listed.update?.services == .apply([ServiceTableChange(frontend, old: row(2), new: row(3))]))
    #expect(listed.call != nil && step(done).appliedRevision == 7)
  }

  @Test mutating func `a change is written immediately, and changes during a write are merged`() {
    start()
    let grown = step(batch(2, 3, at: 2)).update
    #expect(grown?.services == .apply([ServiceTableChange(frontend, old: row(2), new: row(2, 3))]))
    #expect(grown?.nodes == nil && grown?.staleFlows == nil)
    #expect(step(batch(3, at: 3, drains: true), batch(3, 4, at: 4)).update == nil)
    let merged = step(done).update
    #expect(
      merged?.services == .apply([ServiceTableChange(frontend, old: row(2, 3), new: row(3, 4))]))
    #expect(merged?.staleFlows != nil && core.report.acknowledged == 0)
    let node = NetworkChangeBatch([.node("n2", NodeRecord())], revision: 5)
    #expect(step(done, .batch(node)).update?.nodes == ["n2": NodeRecord()])
    #expect(step(done).appliedRevision == 5)
    #expect(core.report.acknowledged == 4)
  }

  @Test
  mutating func `a pod's drain is acknowledged only after the ingress proxy has also applied it`() {
    start()
    step(.ingressApplied(revision: 1))
    step(batch(3, at: 2, drains: true))
    step(done)
    #expect(core.report.acknowledged < 2)
    step(.ingressApplied(revision: 3))
    #expect(core.report.acknowledged == 2)
  }

  @Test
  mutating func `a failed write is retried with backoff, and acknowledged only after success`()
    throws
  {
    start()
    step(batch(3, at: 2, drains: true))
    #expect(step(writeFailed).update?.services == .synchronize([frontend: row(3)]))
    #expect(core.report.failure == nil)
    let short = try #require(step(writeFailed).delay)
    #expect(step(batch(4, at: 3)).update == nil)
    #expect(step(.tick, after: short).update?.services == .synchronize([frontend: row(4)]))
    let again = step(writeFailed)
    let long = try #require(again.delay)
    #expect(long > short && again.warnings == 0)
    #expect(core.notReadyReason == "no memory" && core.report.acknowledged == 0)
    step(.tick, after: long)
    step(done)
    #expect(core.report.failure == nil && core.report.acknowledged == 3)
  }

  @Test
  mutating func `the drift check includes pending changes, and a due drain wakes the proxy`() {
    #expect(start().delay == .seconds(10))
    step(batch(3, at: 2), after: .seconds(10))
    #expect(step(done).update?.services == .check([frontend: row(3)]))
    var outcome = KernelUpdateResult()
    outcome.differences = 2
    outcome.drainDue = now + .seconds(1)
    #expect(step(.written(outcome)).delay == .seconds(1))
    #expect(core.report.lastDrift?.differences == 2)
    #expect(step(.tick, after: .seconds(1)).update?.services == .apply([]))
    #expect(step(done).delay == .seconds(9))
  }

  @Test mutating func `stale flows of a previous proxy are detected, and other flows are kept`()
    throws
  {
    let stale = try #require(step(batch(2, at: 1)).update?.staleFlows)
    let nameServer = Self.endpoint("10.96.0.10", 53)
    let flows: [(String, IPEndpoint, IPEndpoint, Bool)] = [
      ("to a present endpoint", frontend.endpoint, pod(2), false),
      ("to a removed endpoint", frontend.endpoint, pod(3), true),
      ("never translated", frontend.endpoint, frontend.endpoint, true),
      ("to a deleted Service", Self.endpoint("10.96.0.21", 53), pod(2), true),
      ("to a deleted node port", Self.endpoint("192.0.2.1", 30_053), pod(2), true),
      ("to a host port", Self.endpoint("192.0.2.1", 53), pod(2), false),
      ("to the name server", nameServer, nameServer, false),
    ]
    for (name, destination, responder, isStale) in flows {
      #expect(stale.contains(flowTo: destination, responder: responder) == isStale, "\(name)")
    }
  }

  @Test(arguments: [true, false])
  mutating func `a stopping proxy deletes its status key, and exits even without a store response`(
    responds: Bool
  ) throws {
    let grant = try #require(start().call)
    let granted = step(.store(.completed(grant.id, .leaseGrant(LeaseGrantResponse(id: 9)))))
    let write = try #require(granted.call)
    let revocation = try #require(step(.stop).call)
    #expect(revocation.call == .leaseRevoke(id: 9))
    let waiting = step(.store(.completed(write.id, .unknown)))
    let last =
      responds
      ? step(.store(.completed(revocation.id, .leaseRevoke))) : step(.tick, after: .seconds(1))
    #expect(!waiting.hasStopped && last.hasStopped)
  }
}
