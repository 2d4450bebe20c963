import EtcdAPI
import Testing
import Transport

@testable import StoreServer

@Suite struct `Health watches` {
  private let first = HTTPStreamID(connection: 1, stream: 1)
  private let second = HTTPStreamID(connection: 1, stream: 3)

  @Test func `a gRPC health watch gets the first status and then only changes`() {
    var watches = HealthWatches()
    watches.add(first, isKnownService: true)
    watches.add(second, isKnownService: false)
    let statuses: [HealthWatches.Status] = [.serving, .serving, .notServing, .serving]
    #expect(statuses.map { watches.recordProbeResult($0) } == [[first], [], [first], [first]])
  }

  @Test func `health probes run one at a time, and only while a health watch is open`() {
    var watches = HealthWatches()
    func ticks() -> [Bool] { (0..<4).map { _ in watches.tick(period: 2) } }
    #expect(ticks() == [false, false, false, false])
    watches.add(first, isKnownService: true)
    #expect(ticks() == [false, true, false, false])
    _ = watches.recordProbeResult(.serving)
    #expect(ticks() == [true, false, false, false])
  }
}
