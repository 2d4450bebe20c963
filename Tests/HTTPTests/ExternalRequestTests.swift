import Base
import HTTP
import Testing

@Suite struct `A request to an external server` {
  private func follow(_ method: Bytes, _ status: Int, to location: Bytes) throws -> ExternalRequest?
  {
    try ExternalRequest(method, URL("https://a.test/x"), fields: ["authorization": "secret"])
      .redirected(by: StatusCode(rawValue: .init(status)), fields: ["location": location])
  }

  @Test func `the request sets Host as curl does, and a User-Agent`() throws {
    let fields = try ExternalRequest("GET", URL("https://a.test/x")).fields
    #expect(fields["host"] == "a.test" && fields["user-agent"]?.hasPrefix("keelson/") == true)
  }

  @Test func `relative redirects resolve as in the examples of RFC 3986`() throws {
    let examples = [
      "g": "/b/c/g", "./g/": "/b/c/g/", "?y": "/b/c/d;p?y", "..": "/b/",
      "../g?y/../x": "/b/g?y/../x",
      "../../../g": "/g", "g/./h": "/b/c/g/h", "g..": "/b/c/g..",
    ]
    for (location, target) in examples {
      #expect(try URL("http://a/b/c/d;p?q").resolvingLocation(location).target == target)
    }
  }

  @Test func `credentials are sent only to the original server`() throws {
    let targets: [Bytes: Bool] = [
      "/y": true, "https://a.test:443/": true, "https://a.test:8443/": false, "//b.test/": false,
    ]
    for (target, isSent) in targets {
      #expect(try (follow("POST", 308, to: target)?.fields["authorization"] != nil) == isSent)
    }
  }

  @Test func `a redirect never drops the body or TLS, and a redirect loop ends`() throws {
    #expect(try follow("POST", 302, to: "/y") == nil && follow("GET", 302, to: "/y") != nil)
    #expect(throws: ExternalRequest.RedirectError.unencrypted(authority: "a.test")) {
      try follow("GET", 301, to: "http://a.test/")
    }
    var request = try follow("GET", 307, to: "/")
    #expect(throws: ExternalRequest.RedirectError.tooMany) {
      for _ in 0..<10 {
        request = try request?.redirected(by: StatusCode(rawValue: 307), fields: ["location": "/"])
      }
    }
  }
}
