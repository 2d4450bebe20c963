import Base
import HTTP
import JSON
import Registry
import Testing

@testable import APIServerCore

@Suite struct `Dashboard requests` {
  private let now = WallTime(milliseconds: 1_000_000)

  private func request(_ fields: HeaderFields, by user: ClientCertificate? = nil) -> APIRequest {
    var request = APIRequest(method: "GET", target: "/api/v1/pods", fields: fields)
    request.authority = "[::1]:6443"
    request.certificate = user
    return request
  }

  @Test func `a dashboard request is authorized with its user's RBAC permissions`() throws {
    let scenario = RBACScenario()
    scenario.clusterRole("store", [["nonResourceURLs": ["/page/api/store"], "verbs": ["get"]]])
    scenario.bindCluster("store", to: RBACScenario.user("ada"))
    let ada = ClientCertificate(commonName: "ada", organizations: [])
    for user in [ada, nil] {
      let id = scenario.harness.begin("GET", "/page/api/store", user: user)
      let linkRequest = try #require(scenario.harness.server.pageRequests[id])
      #expect(
        linkRequest.allows(AccessAttributes(verb: "get", .path("/page/api/store"))) == (user == ada)
      )
    }
    #expect(scenario.code(nil, "GET", "/pages") == 403)
  }

  @Test
  func `a session requires both the keelson-page-key header and the cookie for the server's port`()
  {
    func secret(_ fields: HeaderFields) -> String? {
      DashboardCookie(of: request(fields)).sessionSecret
    }
    let cookies: Bytes = "a=b; __Host-keelson-page-64430=x;__Host-keelson-page-6443=c"
    #expect(secret(["cookie": cookies, "keelson-page-key": "k"]) == "c;k")
    #expect(secret(["cookie": cookies]) == nil)
    #expect(secret(["cookie": "__Host-keelson-page-6444=c", "keelson-page-key": "k"]) == nil)
  }

  @Test func `a dashboard session uses the credentials that requested its sign-in link`() throws {
    let linkRequest = request([
      "authorization": "Bearer t", "impersonate-user": "ada", "accept": "a",
    ])
    let stored = try #require(
      DashboardCredentials(decoding: DashboardCredentials(of: linkRequest).encoded))
    let lent = stored.applied(to: request(["impersonate-group": "system:masters", "accept": "b"]))
    #expect(lent.fields == ["accept": "b", "authorization": "Bearer t", "impersonate-user": "ada"])
  }

  @Test func `a session expires with its certificate`() throws {
    let end = WallTime(milliseconds: 1_060_000)
    let ada = ClientCertificate(commonName: "ada", organizations: ["dev"], notAfter: end)
    let link = DashboardCredentials(of: request([:], by: ada)).withLifetime(seconds: 10, from: now)
    let stored = try #require(DashboardCredentials(decoding: link.encoded))
    #expect(stored.expiry.milliseconds == 1_010_000)
    #expect(stored.withLifetime(seconds: 3600, from: now).expiry == end)
    #expect(stored.applied(to: request([:])).certificate == ada)
    #expect(stored.applied(to: request([:], by: .administrator)).certificate == .administrator)
  }
}
