import Base
import DNS
import NodeNetworkCore
import Testing

@Suite struct `DNS query limits for each namespace` {
  private let server = ServerUnderTest()
  private let web = Question(name("web.br.svc.cluster.local"), .a)

  @Test func `the pods of a namespace share one rate limit, which does not affect other clients`() {
    for number in 0..<2500 { server.send(web, from: 10 + number % 20, in: "a") }
    #expect(server.answers.count == 2000 && server.reported == [podAddress(10)])
    server.answers = []
    server.send(web, from: 2, in: "b")
    server.send(web, from: 3)
    #expect(server.answers.count == 2)
    server.now = server.now + .milliseconds(10)
    for _ in 0..<200 { server.send(web, from: 10, in: "a") }
    #expect(server.answers.count == 52 && server.reported.count == 1)
  }

  @Test func `many pods of one namespace cannot use up the queries reserved for another`() {
    for number in 0..<2000 {
      server.send(Question(name("\(number).a"), .a), from: 10 + number % 100, in: "a")
    }
    #expect(server.attempts.count == 1000 && server.reported.count == 1)
    for number in 0..<100 { server.send(Question(name("\(number).b"), .a), from: 2, in: "b") }
    #expect(server.attempts.count == 1100 && server.reported.count == 1)
  }
}
