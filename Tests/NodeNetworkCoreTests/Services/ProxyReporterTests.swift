import Base
import EtcdAPI
import NetworkModel
import NodeNetworkCore
import Testing

@Suite struct `A status reporter that writes its key with a lease` {
  private var reporter = LeasedStatusReporter(
    ProxyReport(mode: "ipvs"), at: ProxyReport.storeKey("n1"))
  private var now = Instant(nanoseconds: 0)
  private var random = PRNG(seed: 1)
  private let done = StoreResult.txn(TxnResponse(succeeded: true))

  init() {
    register(under: 7)
  }

  private mutating func register(under lease: Int64) {
    expect(.leaseGrant(ttlSeconds: 10), response: .leaseGrant(LeaseGrantResponse(id: lease)))
    expect(write(under: lease), response: done)
    expect(nil)
  }

  private mutating func expect(
    _ call: StoreCall?, response: StoreResult? = nil, at location: SourceLocation = #_sourceLocation
  ) {
    let actual = reporter.nextCall(now: now)
    #expect(actual == call, sourceLocation: location)
    if let response { reporter.handle(response, now: now, random: &random) }
  }

  private func write(under lease: Int64) -> StoreCall {
    let value = reporter.report.encoded
    let put = PutRequest(key: "/nodes/n1/actual/proxy", value: value, lease: lease)
    return .txn(TxnRequest(success: [RequestOp(request: .put(put))]))
  }

  @Test
  mutating func `an unchanged status is written again only if its lease is lost`()
    throws
  {
    for seconds: Int64 in [10, 10, 0] {
      now = try #require(reporter.nextDue)
      expect(.leaseKeepAlive(id: 7), response: .leaseKeepAlive(ttlSeconds: seconds))
      if seconds > 0 { expect(nil) }
    }
    register(under: 8)
    #expect(reporter.revokeCall == .leaseRevoke(id: 8))
  }

  @Test mutating func `changes that occur during a write are batched into one write`() {
    reporter.report.acknowledgeRevision(20)
    expect(write(under: 7))
    for revision: Int64 in [21, 22] { reporter.report.acknowledgeRevision(revision) }
    expect(nil, response: done)
    expect(write(under: 7), response: done)
    expect(nil)
  }

  @Test mutating func `a write with an unknown outcome is repeated after a delay`() throws {
    reporter.report.failure = "no memory"
    expect(write(under: 7), response: .unknown)
    reporter.report.failure = nil
    expect(nil)
    now = try #require(reporter.nextDue)
    expect(write(under: 7), response: .rejected(.leaseNotFound))
    register(under: 8)
  }

  @Test mutating func `a renewal is repeated within a second during an outage of any length`()
    throws
  {
    now = try #require(reporter.nextDue)
    for _ in 0..<20 {
      expect(.leaseKeepAlive(id: 7), response: .unknown)
      now = now + .seconds(1)
    }
  }
}
