import Base
import JSON
import NodeAgentCore
import Testing

/// An event recorder with a simulated clock and scripted API server responses.
private struct RecorderFixture {
  private var recorder = EventRecorder(node: "n1")
  private(set) var effects: [EventRecorder.Effect] = []
  var now = Instant(nanoseconds: 0)

  mutating func record(_ reason: String, _ message: String = "m", pod: String = "web") {
    let name = PodIdentity(namespace: "shop", name: pod, uid: "uid-\(pod)")
    let record = PodEventRecord(
      pod: name, fieldPath: "spec.containers{main}", isWarning: true, reason: reason,
      message: message)
    step(.record(record))
  }

  /// Runs until the recorder has no more effects. Calls beyond `statuses` succeed.
  mutating func calls(respondingWith statuses: [Int?] = []) -> [APIServerRequest] {
    var calls: [APIServerRequest] = []
    while let effect = effects.popLast() {
      switch effect {
      case .wake(let due):
        now = max(now, due)
        step(.tick)
      case .send(let call):
        step(.responseReceived(status: calls.count < statuses.count ? statuses[calls.count] : 200))
        calls.append(call)
      }
    }
    return calls
  }

  private mutating func step(_ event: EventRecorder.Event) {
    let wall = WallTime(milliseconds: now.nanoseconds / 1_000_000)
    recorder.step([event], at: ClockReading(instant: now, wall: wall), into: &effects)
  }
}

extension APIServerRequest {
  fileprivate subscript(name: String) -> JSONValue? { (try? JSONValue(parsing: body))?[name] }
}

@Suite struct `Event writes and token requests of a node` {
  @Test func `events are written in order after a delay, and repeated ones are counted`() throws {
    var fixture = RecorderFixture()
    for reason in ["Pulled", "Unhealthy", "Unhealthy"] { fixture.record(reason) }
    let calls = fixture.calls()
    #expect(fixture.now >= Instant(nanoseconds: 500_000_000))
    #expect(calls.map { $0["reason"]?.string } == ["Pulled", "Unhealthy"])
    #expect(calls.map { $0["count"]?.int64 } == [1, 2])
    let names = calls.compactMap { $0["metadata"]?["name"]?.string }
    try #require(names.count == 2 && names[0] < names[1])
    fixture.now = Instant(nanoseconds: 7_000_000_000)
    fixture.record("Unhealthy")
    let patch = try #require(fixture.calls().first)
    #expect(patch.path == "/api/v1/namespaces/shop/events/\(names[1])")
    #expect(patch.body == #"{"count":3,"lastTimestamp":"1970-01-01T00:00:07Z"}"#)
  }

  @Test func `container starts postpone event writes by at most three seconds`() {
    for (starts, firstWrite) in [(2, 900), (8, 3000)] {
      var fixture = RecorderFixture()
      for number in 0..<starts {
        fixture.now = Instant(nanoseconds: Int64(number) * 400_000_000)
        fixture.record("Started", pod: "web-\(number)")
      }
      #expect(fixture.effects.last == .wake(Instant(nanoseconds: Int64(firstWrite) * 1_000_000)))
    }
  }

  @Test func `only retriable failures of event writes are retried`() {
    var fixture = RecorderFixture()
    let rounds: [(answers: [Int?], methods: [Bytes])] = [
      ([403], ["POST"]), ([404], ["POST"]),
      ([nil, 429, 500, 409], ["POST", "POST", "POST", "POST", "PATCH"]),
      ([404], ["PATCH", "POST"]),
      (Array(repeating: nil, count: 100), Array(repeating: "PATCH", count: 30)),
    ]
    for round in rounds {
      fixture.record("BackOff")
      #expect(fixture.calls(respondingWith: round.answers).map(\.method) == round.methods)
    }
  }

  @Test func `a repeated event is rate-limited but counted, and other events are not delayed`() {
    var fixture = RecorderFixture()
    var writes = 0
    for _ in 0..<100 {
      fixture.record("Unhealthy")
      writes += fixture.calls().count
    }
    #expect(writes == 25)
    fixture.record("Killing")
    #expect(fixture.calls().count == 1)
    fixture.now = fixture.now + .seconds(60)
    fixture.record("Unhealthy")
    #expect(fixture.calls().map { $0["count"]?.int64 } == [101])
  }

  @Test func `the event queue, write rate, name length and message length are limited`() throws {
    var fixture = RecorderFixture()
    let long = String(repeating: "a-", count: 126) + "a"
    fixture.record("Unhealthy", String(repeating: "é", count: 5000), pod: long)
    for number in 0..<1500 { fixture.record("Started", pod: "web-\(number)") }
    let calls = fixture.calls()
    try #require(calls.count == 1000)
    #expect(fixture.now >= Instant(nanoseconds: 20_000_000_000))
    #expect(calls[0]["message"]?.string == String(repeating: "é", count: 510) + "...")
    #expect(calls[0]["metadata"]?["name"]?.string == long.prefix(235) + ".0000000000000001")
  }

  @Test func `a token request escapes the account name and reports why it failed`() {
    let request = PodTokenRequest(
      pod: PodIdentity(namespace: "shop", name: "web", uid: "u"), account: "a/b c", audience: "",
      expirationSeconds: 600)
    #expect(request.call.path == "/api/v1/namespaces/shop/serviceaccounts/a%2Fb%20c/token")
    let reasons: [(Int, Bytes, String)] = [
      (403, #"{"status":"Failure","message":"forbidden"}"#, "forbidden"),
      (502, "<html>", "the API server returned status 502 with invalid JSON"),
      (201, #"{"status":{"token":"t"}}"#, "the API server returned status 201 without a token"),
    ]
    for (status, body, reason) in reasons {
      #expect(
        request.parseResponse(status: status, body: body)
          == .failure(request.makeFetchFailure(reason)))
    }
  }
}
