import Base
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// The messages are those of k8s.io/apiserver/pkg/server/healthz.
@Suite struct `Health of an API server` {
  private func response(_ path: String, isFilled: Bool = true) -> (code: Int, text: String) {
    let harness = APIHarness()
    let server = isFilled ? harness.server : harness.startServer(isHeld: true)
    let response = server.send("GET", path)
    return (response.code, response.body.text)
  }

  @Test(arguments: [
    "/healthz", "/livez", "/readyz", "/readyz/ping", "/readyz/informer-sync", "/healthz/etcd",
    "/livez/etcd", "/readyz/etcd", "/readyz/etcd-readiness",
  ])
  func `a healthy endpoint returns ok`(_ path: String) {
    #expect(response(path) == (200, "ok"))
  }

  @Test func `verbose output lists each check`() {
    #expect(
      response("/readyz?verbose") == (200, "[+]ping ok\n[+]informer-sync ok\nreadyz check passed\n")
    )
    #expect(response("/livez?verbose") == (200, "[+]ping ok\nlivez check passed\n"))
    #expect(
      response("/readyz?verbose&exclude=ping&exclude=etcd")
        == (
          200,
          "[+]ping excluded: ok\n[+]informer-sync ok\n"
            + "warn: some health checks cannot be excluded: no matches for \"etcd\"\n"
            + "readyz check passed\n"
        ))
  }

  @Test func `a server whose cache is not yet populated is live but not ready`() {
    #expect(response("/livez", isFilled: false) == (200, "ok"))
    #expect(
      response("/readyz", isFilled: false)
        == (500, "[+]ping ok\n[-]informer-sync failed: reason withheld\nreadyz check failed\n"))
    #expect(response("/readyz?exclude=informer-sync", isFilled: false) == (200, "ok"))
  }

  @Test func `an unresponsive store fails its check but the server stays live`() {
    let harness = APIHarness()
    harness.server.holds = { _ in true }
    let probe = harness.begin("GET", "/readyz/etcd")
    harness.server.loseHeldCalls()
    let response = harness.server.responses[probe]
    #expect(response?.code == 500)
    #expect(
      response?.body.text == "internal server error: etcd: the store did not respond\n")
    #expect(harness.send("GET", "/livez").code == 200)
  }

  @Test func `a post-start hook check passes once its objects exist`() {
    let harness = APIHarness()
    let path = "/livez/poststarthook/scheduling/bootstrap-system-priority-classes"
    #expect(harness.send("GET", path).code == 500)
    for (name, value) in [
      ("system-node-critical", 2_000_001_000), ("system-cluster-critical", 2_000_000_000),
    ] as [(String, Int64)] {
      let created = harness.send(
        "POST", "/apis/scheduling.k8s.io/v1/priorityclasses",
        body: [
          "kind": "PriorityClass", "metadata": ["name": .string(name)], "value": .number(value),
        ])
      #expect(created.code == 201, "\(created.body)")
    }
    #expect(harness.send("GET", path).body == "ok")
  }

  @Test func `an unknown check returns 404`() {
    #expect(response("/livez/etcd-readiness").code == 404)
    #expect(response("/readyz/nope").code == 404)
    #expect(response("/readyz/ping/more").code == 404)
  }

  @Test func `the root path lists the served paths`() {
    let paths = APIHarness().send("GET", "/").json["paths"]?.array?.compactMap(\.string) ?? []
    #expect(paths.contains("/api/v1") && paths.contains("/apis/apps") && paths.contains("/livez"))
    #expect(paths == paths.sorted())
  }
}
