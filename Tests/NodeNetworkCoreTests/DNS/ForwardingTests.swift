import Base
import DNS
import Testing

@testable import NodeNetworkCore

@Suite struct `Forwarding to upstream DNS servers` {
  let shop = name("shop.test")

  @Test func `an answer is cached for its shortest TTL`() {  // RFC 2308 §5, RFC 2181 §8
    let table: [(Answer, seconds: Int)] = [
      (found(shop, seconds: 7), 7), (found(shop, seconds: 3600), 30), (found(shop, seconds: 0), 0),
      (found(shop, seconds: 1 << 31), 0), (absent(.noSuchName, minimum: 9), 9),
      (absent(.noError, seconds: 4), 4), (Answer(.noSuchName), 0), (Answer(.noError), 0),
      (Answer(.serverFailure), 1),
    ]
    for (answer, seconds) in table {
      let server = ServerUnderTest()
      _ = server.query("shop.test") { _ in answer }
      for left in (0..<seconds).reversed() {
        let cached = server.query("SHOP.test") { _ in Answer(.noError) }
        let ttls = cached.map { ($0.records + $0.authorities).map { Int($0.ttlSeconds) } }
        #expect(cached?.code == answer.code && ttls == (answer.isConclusive ? [left + 1] : []))
        server.now = server.now + .seconds(1)
      }
      server.send(Question(shop, .a))
      #expect(server.attempts.count == 1, "\(answer)")
    }
  }

  @Test func `an answer that is not cached has a TTL of zero for the client too`() {
    let answer = ServerUnderTest().query("shop.test") { _ in found(shop, seconds: 1 << 31) }
    #expect(answer?.records.map(\.ttlSeconds) == [0])
  }

  @Test func `the oldest cache entries are evicted first`() {
    var map = ExpiringMap<Int, Int>(weightMax: 100)
    let now = Instant(nanoseconds: 0)
    for key in 0..<1000 { map.insert(key, for: key, until: now + .seconds(1), weight: 10) }
    map.insert(0, for: 0, until: now + .seconds(1), weight: 101)
    #expect((0..<1000).compactMap { map.entry(for: $0, at: now)?.value } == Array(990..<1000))
  }

  @Test func `an unresponsive upstream is tried last for a while, but a refusing one is not`() {
    let server = ServerUnderTest(upstreams: ["silent", "refusing", "good"])
    func queriedUpstreams(for text: String) -> [String] {
      var queriedUpstreams: [String] = []
      let answer = server.query(text) { attempt in
        if attempt.lookup.question.type == .a { queriedUpstreams.append(attempt.upstream) }
        return ["refusing": Answer(.refused), "good": found(name(text))][attempt.upstream]
      }
      #expect(answer?.records.count == 1)
      return queriedUpstreams
    }
    #expect(queriedUpstreams(for: "a") == ["silent", "refusing", "good"])
    #expect(queriedUpstreams(for: "b") == ["refusing", "good"])
    server.now = server.now + .seconds(30)
    #expect(queriedUpstreams(for: "c") == ["silent", "refusing", "good"])
  }

  @Test func `an upstream that forwards queries back to this server is no longer used`() {
    let server = ServerUnderTest()
    _ = server.query("shop.test") { attempt in
      server.send(attempt.lookup.question, from: 3)
      return nil
    }
    server.answers = []
    server.send(Question(name("other.test"), .a))
    #expect(server.attempts.isEmpty && server.answers == [Answer(.serverFailure)])
  }

  @Test func `identical queries share one upstream request, and waiting queries are limited`() {
    let server = ServerUnderTest()
    for pod in 0..<3 { server.send(Question(shop, .a), from: pod) }
    #expect(server.attempts.count == 1)
    server.answerForwardedQueries { _ in found(shop) }
    #expect(server.answers.map(\.records.count) == [1, 1, 1])
    server.answers = []
    for (pod, flights, failures) in [(0, 500, 10), (1, 1000, 20), (2, 1100, 430)] {
      for number in 0..<510 { server.send(Question(name("\(number).\(pod)"), .a), from: pod) }
      #expect(server.attempts.count == flights && server.answers.count == failures)
    }
    server.send(Question(name("web.br.svc.cluster.local"), .a), from: 0)
    #expect(server.answers.last?.code == .noError)
    server.answerForwardedQueries { _ in nil }
    server.send(Question(name("later"), .a), from: 0)
    #expect(server.attempts.count == 1)
  }

  @Test func `only a response that matches the query is accepted`() throws {
    var exchange = UpstreamQuery(DNSLookup(question: Question(shop, .a)), id: 7)
    let response = try DNSMessage(decoding: exchange.bytes).response(found(shop))
    let table: [((inout DNSMessage) -> Void, UpstreamQuery.ResponseOutcome)] = [
      ({ $0.id = 8 }, .ignored), ({ $0.flags = [] }, .ignored), ({ $0.question = nil }, .ignored),
      ({ $0.question?.name = name("shop") }, .ignored), ({ $0.question?.type = .aaaa }, .ignored),
      (
        { ($0.flags, $0.answer) = (.response, Answer(.noError)) }, .answered(Answer(.serverFailure))
      ),
      ({ $0.answer.code = .formatError }, .resend),
      ({ $0.answer.code = .formatError }, .answered(Answer(.formatError))),
      ({ $0.flags.insert(.truncated) }, .resend), ({ _ in }, .answered(found(shop))),
    ]
    for (row, (change, expected)) in table.enumerated() {
      var changed = response
      change(&changed)
      let verdict = exchange.handleResponse(changed.encoded())
      #expect(verdict == expected, "row \(row)")
    }
    #expect(try DNSMessage(decoding: exchange.bytes).edns == nil && exchange.usesTCP)
  }
}
