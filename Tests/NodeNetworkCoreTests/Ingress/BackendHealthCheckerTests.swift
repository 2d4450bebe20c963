import Base
import Objects
import NetworkModel
import NodeNetworkCore
import Testing

@Suite struct `Ingress backend checks` {
  private var checks = BackendHealthChecker()

  /// Returns whether the backend was tested.
  private mutating func round(errors: Int, failure: String?) throws -> Bool {
    let backend = IngressRoute.Backend(service: ServiceName(namespace: "a", name: "b"), port: "web")
    let endpoint = IPEndpoint(try #require(IPAddress("10.244.1.2")), port: 80)
    let targets = checks.endpointsToCheck(
      statistics: "a_b_web_http,BACKEND,0,0,0,1,9,9,9,9,0,0,,\(errors),0,0,0,UP,1\n",
      endpoints: [backend: [endpoint: 1]])
    checks.recordResults(targets.mapValues { $0.map { ($0, failure) } })
    return !targets.isEmpty
  }

  @Test
  mutating func `a backend is probed after haproxy reports an error, until a connection succeeds`()
    throws
  {
    #expect(try !round(errors: 0, failure: "timed out"))
    for _ in 0..<3 {
      #expect(checks.unreachableBackendProblems { _, _ in nil }.isEmpty)
      #expect(try round(errors: 4, failure: "timed out"))
    }
    #expect(checks.unreachableBackendProblems { _, _ in "n1" }.map(\.subject) == ["service/a/b"])
    #expect(try round(errors: 4, failure: nil) && !round(errors: 4, failure: nil))
    #expect(checks.unreachableBackendProblems { _, _ in nil }.isEmpty)
  }
}
