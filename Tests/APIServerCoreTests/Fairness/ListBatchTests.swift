import Base
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

@Suite struct `Batches of a list` {
  private static let maps = "/api/v1/namespaces/w/configmaps"
  private let harness = APIHarness(namespace: "w", maps: 0)

  private func addMaps(_ count: Int, bytesEach: Int) {
    let data: JSONValue = ["k": .string(String(repeating: "v", count: bytesEach))]
    for number in 0..<count {
      let map: JSONValue = [
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": ["name": .string("m\(number)"), "namespace": "w"], "data": data,
      ]
      harness.store.put(Bytes("/registry/configmaps/w/m\(number)"), Bytes(map.text()))
    }
    harness.runUntilIdle()
  }

  private func request(_ number: UInt64, _ target: String, accept: Bytes) -> APICore.Event {
    var request = APIRequest(method: "GET", target: target, fields: ["accept": accept])
    request.certificate = .administrator
    return .request(RequestID(number), request)
  }

  private func step(_ core: inout APICore, _ event: APICore.Event, after delay: Duration = .zero)
    -> [APICore.Effect]
  {
    var effects: [APICore.Effect] = []
    let moment = ClockReading(instant: harness.now + delay, wall: harness.moment.wall)
    core.step([event], at: moment, into: &effects)
    return effects
  }

  private func chunkCount(_ effects: [APICore.Effect]) -> Int {
    effects.count { if case .body = $0 { true } else { false } }
  }

  @Test(arguments: [10, 3_000, 50_000])
  func `measuring a protobuf list encodes a limited amount in each iteration`(bytesEach: Int) {
    let count = min(400, 2_000_000 / bytesEach)
    addMaps(count, bytesEach: bytesEach)
    var core = harness.server.core
    var event = request(
      10_000, Self.maps + "?resourceVersion=0", accept: "application/vnd.kubernetes.protobuf")
    // The cache is charged for an item's JSON, its message and less than 500 bytes more.
    let entryBytes = 2 * bytesEach + 500
    let itemsMax = min(ListStream.batchItemsMax, ListStream.batchBytesMax / bytesEach + 1)
    var iterationCount = 0
    repeat {
      let before = core.watchDispatcher.messages.size
      _ = step(&core, event)
      #expect(core.watchDispatcher.messages.size - before <= itemsMax * entryBytes)
      event = .tick
      iterationCount += 1
    } while core.lists.count > 0 && iterationCount < 1_000
    #expect(core.lists.count == 0 && iterationCount >= count / itemsMax)
  }

  @Test func `a long list pauses only while another request waits for the store`() {
    addMaps(ListStreams.longListSliceCount + 4, bytesEach: ListStream.batchBytesMax)
    var core = harness.server.core
    let list = request(10_000, Self.maps + "?resourceVersion=0", accept: "application/json")
    #expect(chunkCount(step(&core, list)) == 1)
    for _ in 0..<ListStreams.longListSliceCount { #expect(chunkCount(step(&core, .tick)) == 1) }
    let effects = step(&core, request(10_001, Self.maps + "/m0", accept: "application/json"))
    #expect(chunkCount(effects) == 0 && chunkCount(step(&core, .tick)) == 0)
    let interval = ListStreams.longListInterval
    let due = harness.now + interval
    #expect(effects.contains { if case .wake(let time) = $0 { time == due } else { false } })
    // The list continues even if the store never responds.
    #expect(chunkCount(step(&core, .tick, after: interval)) == 1)
    #expect(chunkCount(step(&core, .tick, after: interval)) == 0)
    #expect(chunkCount(step(&core, .tick, after: interval + interval)) == 1)
  }
}
