import Base
import DNS
import Testing

@testable import NodeNetworkCore

@Suite struct `Server-side expansion of the DNS search list` {
  static let searches = [
    "br.svc.cluster.local", "svc.cluster.local", "cluster.local", "lan", "own",
  ]

  /// Searches as specified in resolv.conf(5). Returns the owner name of the address, and the number
  /// of queries.
  func search(
    _ text: String, at server: ServerUnderTest, likeMusl: Bool,
    in upstreamRecords: [DomainName: Answer]
  ) -> (owner: DomainName?, questionCount: Int) {
    let suffixed = Self.searches.map { text + "." + $0 }
    let steps = name(text).labels.count > 5 ? [text] + suffixed : suffixed + [text]
    for (index, step) in steps.enumerated() {
      let answer = server.query(step) {
        upstreamRecords[$0.lookup.question.name] ?? absent(.noSuchName)
      }
      if let last = answer?.records.last { return (last.type == .a ? last.name : nil, index + 1) }
      if likeMusl, answer?.code != .noSuchName { return (nil, index + 1) }
    }
    return (nil, steps.count)
  }

  @Test func `server-side expansion gives the same result as the client's own search`() {
    let texts = [
      "web", "web.br", "web.br.svc", "web.br.svc.cluster.local", "gone", "gone.br",
      "gone.br.svc.cluster.local", "db-0.app", "db-0.app.br.svc.cluster.local", "www.shop.com",
      "www.shop.com.br", "www.shop.com.br.svc", "a.b.c.d.e", "a.b.c.d.e.br", "a.b.c.d.e.f",
    ]
    var random = PRNG(seed: 5)
    var savedCount = 0
    for round in 0..<60 {
      var upstreamRecords: [DomainName: Answer] = [:]
      for owner in texts.flatMap({ [$0, $0 + ".lan", $0 + ".own"] }).map(name) {
        let kinds = [found(owner), found(owner), absent(.noError), Answer(.serverFailure)]
        if random.randomBool(Probability(1, in: 2)) {
          upstreamRecords[owner] = kinds[random.randomBelow(kinds.count)]
        }
      }
      let (plain, helping) = (ServerUnderTest(), ServerUnderTest())
      helping.resolver = ResolverConfiguration(searches: Self.searches, options: ["ndots:5"])
      for text in texts {
        let own = search(text, at: plain, likeMusl: round % 2 == 0, in: upstreamRecords)
        let helped = search(text, at: helping, likeMusl: round % 2 == 0, in: upstreamRecords)
        #expect(helped.owner == own.owner, "\(text) in round \(round)")
        savedCount += own.questionCount - helped.questionCount
      }
    }
    #expect(savedCount > 500)
  }

  @Test func `only a query for the first domain of the client's search list is expanded`() {
    let table: [(String, ResponseCode)] = [
      ("search br.svc.cluster.local\noptions ndots:3", .noError),
      ("search br.svc.cluster.local\noptions ndots:2", .noSuchName),
      ("search other.svc.cluster.local svc.cluster.local\noptions ndots:5", .noSuchName),
      ("search svc.cluster.local\noptions ndots:5", .noSuchName),
      ("search br.svc.cluster.local a..b\noptions ndots:5", .noSuchName), ("", .noSuchName),
    ]
    for (text, code) in table {
      let server = ServerUnderTest()
      server.resolver = ResolverConfiguration(parsing: text)
      let answer = server.query("a.b.c.br.svc.cluster.local") { found($0.lookup.question.name) }
      #expect(answer?.code == code, "\(text)")
    }
  }
}
