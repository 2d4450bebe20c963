import Base
import HTTP
import Testing

@testable import ImageStoreCore

func proxy(for url: String, _ environment: [String: String]) throws -> HTTPProxy? {
  var settings = RegistrySettings()
  settings.trustClusterRegistry(
    at: "10.96.0.11", trustedFile: nil, certificateFile: nil, keyFile: nil)
  settings.proxies = HTTPProxySettings { environment[$0] }
  return try settings.proxy(for: URL(url))
}

// The rules are those in the documentation of golang.org/x/net/http/httpproxy.
@Suite struct `Proxy variables` {
  @Test func `the URL scheme selects the proxy variable, and uppercase takes precedence`() throws {
    let all = ["HTTP_PROXY": "", "http_proxy": "a:1", "HTTPS_PROXY": "b", "https_proxy": "c"]
    #expect(try proxy(for: "http://r.io", all)?.description == "proxy http://a:1 (http_proxy)")
    #expect(try proxy(for: "https://r.io", all)?.description == "proxy http://b (HTTPS_PROXY)")
    #expect(try proxy(for: "https://r.io", ["HTTP_PROXY": "a"]) == nil)
  }

  @Test func `NO_PROXY matches domains, addresses, ranges and ports`() throws {
    let cases = [
      ("a.io", "a.io", true), ("a.io", "b.a.io", true), ("a.io", "ba.io", false),
      (".a.io", "a.io", false), (".a.io", "b.a.io", true), ("*.a.io", "c.b.a.io", true),
      ("x, A.io ,", "a.io:5", true), ("a.io:443", "a.io", true), ("a.io:5", "a.io", false),
      ("*", "a.io", true), ("10.0.0.0/8", "10.1.2.3", true), ("10.0.0.0/8", "11.1.2.3", false),
      ("10.1.2.3:5", "10.1.2.3:5", true), ("2.3", "10.1.2.3", false), (":443", "a.io", false),
      ("fd00::1", "[fd00:0::1]:5", true), ("[fd00::1]:6", "[fd00::1]:5", false),
      ("fd00::/8", "[fd00::1]", true), ("", "localhost:5", true), ("", "127.0.0.9", true),
      ("", "[::1]", true), ("", "10.96.0.11:5001", true), ("", ClusterRegistry.name, true),
    ]
    for (list, host, isDirect) in cases {
      let found = try proxy(for: "https://" + host, ["HTTPS_PROXY": "p", "NO_PROXY": list])
      #expect((found == nil) == isDirect, "\(list) \(host)")
    }
  }

  @Test func `credentials are decoded and never printed`() throws {
    let found = try proxy(for: "https://r.io", ["HTTPS_PROXY": "http://u:p%40@s@h:1/"])
    #expect(found?.authorization == "Basic " + Base64.encode(Bytes("u:p@@s")))
    #expect(found?.description == "proxy http://h:1 (HTTPS_PROXY)")
    for value in ["socks5://u:secret@h", "http://u:secret@h:x", "u:secret%@h"] {
      let error = errorMessage { try proxy(for: "https://r.io", ["HTTPS_PROXY": value]) }
      #expect(error.hasPrefix("HTTPS_PROXY: ") && !error.contains("secret"))
    }
  }
}
