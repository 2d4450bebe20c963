import Base
import EtcdAPI
import StoreClientCore
import Testing

@Suite struct `Following the member list` {
  private func url(_ number: Int) -> String { "https://192.0.2.\(number):2379" }

  private func list(_ numbers: [Int], learners: [Int] = []) -> MemberListResponse {
    var response = MemberListResponse()
    response.members = (numbers + learners).map {
      Member(id: UInt64($0), clientURLs: [url($0)], isLearner: learners.contains($0))
    }
    return response
  }

  @Test func `a client keeps its endpoints until one fails, and never uses a learner`() throws {
    let configured = try StoreEndpoint.parseList([url(1), url(2)])
    var endpoints = MemberEndpoints(configured)
    endpoints.update(from: list([1, 2], learners: [3]))
    endpoints.recordFailure(of: 0)
    #expect(endpoints.active == configured)
    endpoints.update(from: list([2, 3]))
    #expect(endpoints.active == configured)
    endpoints.recordFailure(of: 0)
    #expect(endpoints.active.map(\.host) == ["192.0.2.3", "192.0.2.2"])
  }

  @Test(arguments: 0..<50 as Range<UInt64>)
  func `failing over reaches any member of the last list`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    let count = 1 + random.randomBelow(3)
    var endpoints = MemberEndpoints(try StoreEndpoint.parseList((1...count).map(url)))
    let members = (1...9).filter { _ in random.randomBelow(2) == 0 } + [10]
    endpoints.update(from: list(members))
    var tried: Set<String> = []
    for attempt in 0..<count + members.count {
      tried.insert(endpoints.active[attempt % count].host)
      endpoints.recordFailure(of: attempt % count)
    }
    #expect(tried.isSuperset(of: members.map { "192.0.2.\($0)" }))
  }
}
