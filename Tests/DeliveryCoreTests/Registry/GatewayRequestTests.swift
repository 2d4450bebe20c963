import Base
import DeliveryCore
import HTTP
import JSON
import Testing

@Suite struct GatewayRequestTests {
  private func request(_ line: String, fields: String = "") throws -> GatewayRequest {
    var (parser, events) = (HTTP1Parser(role: .server), [HTTP1Event]())
    parser.receive(Bytes("\(line) HTTP/1.1\r\nHost: gateway\r\n\(fields)\r\n"), into: &events)
    guard case .request(let head) = events.first else { throw HTTP1Error.badStartLine }
    return GatewayRequest(head)
  }

  private func review(
    of user: JSONValue = "system:serviceaccount:shop:default",
    for audience: JSONValue = "keelson.dev/registry"
  ) -> JSONValue {
    ["status": ["authenticated": true, "audiences": [audience], "user": ["username": user]]]
  }

  private func rejectionStatus(of line: String, by review: JSONValue) -> StatusCode? {
    #expect(throws: GatewayRequest.Rejection.self) { try request(line).authorize(by: review) }?
      .status
  }

  @Test(arguments: [
    "GET /v2/", "GET /v2/base/manifests/1.0", "HEAD /v2/bank/api/blobs/sha256:ab",
    "POST /v2/shop/web/blobs/uploads/", "PATCH /v2/shop/web/blobs/uploads/1-2?_state=a%3D",
    "PUT /v2/shop/deep/web/manifests/latest",
  ])
  func `a pod may pull any image, and push only under its own namespace`(line: String) throws {
    try request(line).authorize(by: review())
  }

  @Test(arguments: [
    "PUT /v2/bank/api/manifests/1", "PUT /v2/shopping/web/manifests/1", "PUT /v2/shop/manifests/1",
    "POST /v2/shop/blobs/uploads/", "PUT /v2/shop/../bank/manifests/1",
    "PUT /v2/shop/%2e%2e/bank/manifests/1", "PUT /v2/shop//manifests/1", "GET /v2/_catalog",
    "DELETE /v2/shop/web/manifests/sha256:ab", "GET /",
  ])
  func `requests other than pulls and pushes to the pod's namespace are forbidden`(line: String) {
    #expect(rejectionStatus(of: line, by: review()) == .forbidden)
  }

  @Test func `only a service account token with the registry's audience is accepted`() {
    for other in [review(of: "oidc:team:shop:ada"), review(for: "api"), ["status": [:]]] {
      #expect(rejectionStatus(of: "GET /v2/", by: other) == .unauthorized)
    }
  }

  @Test func `the gateway replaces the token with the registry password for a single request`()
    throws
  {
    let fields = "Authorization: Basic cG9kOnQ=\r\nConnection: keep-alive\r\n"
    let request = try request("GET /v2/", fields: fields)
    #expect(try request.makeTokenReview()["spec"]?["token"] == "t")
    #expect(
      request.forwardedHead(password: "p").text.split(separator: "\r\n") == [
        "GET /v2/ HTTP/1.1", "host: gateway", "authorization: Basic a2VlbHNvbjpw",
        "connection: close",
      ])
  }
}
