import Base
import Testing

@testable import Cluster
@testable import ClusterCore

@Suite struct `A completed certificate sync` {
  private func sync(at time: Int64, nextDue: Int64) -> CompletedCertificateSync {
    CompletedCertificateSync(
      time: WallTime(milliseconds: time), nextDue: WallTime(milliseconds: nextDue))
  }

  private func parsed(_ arguments: [String]) throws -> CompletedCertificateSync? {
    var flags = FlagSet(command: "keelson supervise")
    CompletedCertificateSync.declareFlags(in: &flags)
    return CompletedCertificateSync(try flags.parse(arguments))
  }

  @Test func `the next sync is at the due time, but after one second to one hour`() {
    let ends = [0, 25_000, Int64.max].map { sync(at: 5000, nextDue: $0).idlePeriod.upperBound }
    #expect(ends.map(\.milliseconds) == [6000, 25_000, 3_605_000])
  }

  @Test func `a sync with a future time does not delay the next one`() {
    for time in [5001, Int64.max] {
      #expect(!sync(at: time, nextDue: .max).idlePeriod.contains(WallTime(milliseconds: 5000)))
    }
  }

  @Test func `the supervisor uses the times only if it receives both`() throws {
    let original = sync(at: 5000, nextDue: .max)
    #expect(try parsed(original.arguments) == original)
    #expect(try parsed([original.arguments[0]]) == nil)
    #expect(try parsed([]) == nil)
  }
}
