import Base
import EtcdAPI
import HTTP
import JSON
import Testing

@testable import APIServerCore

@Suite struct `Concurrent API writes` {
  private let harness = APIHarness()
  private let maps = "/api/v1/namespaces/team/configmaps"
  private let quota = "/api/v1/namespaces/team/resourcequotas"
  private let merge: HeaderFields = ["content-type": "application/merge-patch+json"]

  init() {
    harness.send("POST", "/api/v1/namespaces", body: ["metadata": ["name": "team"]]).expect(201)
  }

  /// Starts all requests before the store has responded to any.
  private func burst(
    _ count: Int, _ begin: (APIHarnessServer, String) -> RequestID
  ) -> (codes: [Int], transactions: Int) {
    func isTxn(_ call: StoreCall) -> Bool { if case .txn = call { true } else { false } }
    let servers = harness.servers
    let before = servers.flatMap(\.calls).count(where: isTxn)
    for server in servers { server.holds = isTxn }
    let requests = (0..<count).map { number in
      let server = servers[number % servers.count]
      return (server: server, id: begin(server, "n\(number)"))
    }
    for server in servers { server.holds = { _ in false } }
    for server in servers { server.release() }
    return (
      requests.compactMap { $0.server.responses[$0.id]?.code },
      servers.flatMap(\.calls).count(where: isTxn) - before
    )
  }

  @Test(arguments: [1, 3]) func `concurrent creates fill a quota exactly, with few retries`(
    servers: Int
  ) {
    for _ in 1..<servers { harness.startServer() }
    let hard: JSONValue = ["configmaps": "110"]
    harness.send("POST", quota, body: ["metadata": ["name": "q"], "spec": ["hard": hard]])
      .expect(201)
    harness.send("PATCH", "\(quota)/q/status", fields: merge, body: ["status": ["hard": hard]])
      .expect(200)
    let result = burst(120) { $0.begin("POST", maps, body: ["metadata": ["name": .string($1)]]) }
    let expected = Array(repeating: 201, count: 110) + Array(repeating: 403, count: 10)
    #expect(result.codes.sorted() == expected)
    #expect(result.transactions <= 240)
    #expect(harness.send("GET", "\(quota)/q").json["status"]?["used"] == hard)
  }

  @Test func `concurrent writes to one object all succeed, with few retries`() {
    harness.send("POST", maps, body: ["metadata": ["name": "m"]]).expect(201)
    let result = burst(120) {
      $0.begin("PATCH", "\(maps)/m", fields: merge, body: ["data": ["last": .string($1)]])
    }
    #expect(result.codes == Array(repeating: 200, count: 120))
    #expect(result.transactions <= 4 * 120)
  }
}
