import Base
import HTTP
import Testing

/// RFC 9112 §3.2, as interpreted by Go's net/http.
@Suite struct `Targets of requests` {
  @Test(arguments: [
    ("GET", "/version", "/version", nil),
    ("GET", "/a?b=http://c/d", "/a?b=http://c/d", nil),
    ("GET", "http://127.0.0.1:2379/version", "/version", "127.0.0.1:2379"),
    ("POST", "https://[::1]:2379/v3/kv/range?x=/y", "/v3/kv/range?x=/y", "[::1]:2379"),
    ("GET", "HTTP://example.com", "/", "example.com"),
    ("GET", "http://example.com?a=1", "/?a=1", "example.com"),
    ("GET", "http://someone:secret@example.com:80/x", "/x", "example.com:80"),
    ("OPTIONS", "*", "*", nil),
    ("OPTIONS", "http://example.com:8001", "*", "example.com:8001"),
    ("OPTIONS", "http://example.com/", "/", "example.com"),
    ("CONNECT", "example.com:443", "example.com:443", nil),
  ])
  func `request targets are parsed in all forms`(
    _ method: String, _ text: String, _ path: String, _ authority: String?
  ) throws {
    let target = try #require(HTTPRequestTarget(Bytes(text), method: Bytes(method)))
    #expect(target.path.text == path)
    #expect(target.authority?.text == authority)
  }

  @Test(arguments: [
    ("GET", "*"), ("GET", ""), ("GET", "version"), ("GET", "example.com:80"), ("GET", "http://"),
    ("GET", "http:///x"), ("GET", "http://:80/x"), ("GET", "://a/b"), ("GET", "1http://a/b"),
    ("GET", "http:/a"), ("GET", "ht tp://a/b"),
  ])
  func `invalid request targets are rejected`(_ method: String, _ text: String) {
    #expect(HTTPRequestTarget(Bytes(text), method: Bytes(method)) == nil)
  }
}
