import Base
import HTTP
import Testing

@testable import ImageStoreCore

/// Returns a `.dockerconfigjson` in which each registry key is also the user name.
func secretFile(_ keys: [String]) -> String {
  let entries = keys.map { #""\#($0)":{"username":"\#($0)","password":"p"}"# }
  return #"{"auths":{\#(entries.joined(separator: ","))}}"#
}

func plan(_ name: String, _ settings: String = "", keys: [String] = []) throws -> PullPlan {
  try PullPlan(
    ImageReference(name), settings: RegistrySettings(Bytes(settings), file: "file"),
    secrets: PullSecrets([Bytes(secretFile(keys))]))
}

@Suite struct `Endpoint and credential selection for an image pull` {
  /// Returns the routes that are tried if all fail with the same error.
  private func routes(_ plan: PullPlan, failing error: ImageError) -> [String] {
    var (plan, tried) = (plan, [String]())
    repeat {
      let pair = (plan.route.credential?.basic).flatMap { Base64.decode(String($0.dropFirst(6))) }
      tried.append("\(plan.route.endpoint)" + (pair.map { " as \($0.name.dropLast(2))" } ?? ""))
    } while errorMessage({ try plan.handleFailure(error) }).isEmpty
    return tried
  }

  @Test func `the type of pull failure selects the next endpoint and credential`() throws {
    let settings = """
      mirrors: {docker.io: {endpoint: [m.test]}}
      configs: {m.test: {auth: {username: node, password: p}}}
      """
    let (mirror, hub) = ("mirror https://m.test", "https://registry-1.docker.io")
    let denied = ImageError.rejected(subject: "", status: 401, detail: "")
    let both = try plan("nginx", settings, keys: ["m.test", "m.test/library", "quay.io"])
    let first = "\(mirror) as m.test/library"
    let cases: [(PullPlan, ImageError, [String])] = try [
      (both, denied, [first, "\(mirror) as m.test", "\(mirror) as node", hub]),
      (both, .stalled(subject: "", for: .zero), [first, hub]),
      (both, .diskFull(directory: ""), [first]),
      (
        plan("a", settings + "\ndisable-default-registry-endpoint: true"), denied,
        ["\(mirror) as node"]
      ),
      (plan("quay.io/a", settings), denied, ["https://quay.io"]),
      (plan("localhost:1/a"), denied, ["https://localhost:1", "http://localhost:1"]),
    ]
    for (plan, error, expected) in cases { #expect(routes(plan, failing: error) == expected) }
  }

  // kubernetes.io, "Images", "Interpretation of config.json".
  @Test func `registry keys in pull secrets match images as in the kubelet`() throws {
    let cases = [
      ("*.k.io", "a.k.io/x", true), ("*.k.io", "k.io/x", false), ("*.k.io", "a.b.k.io/x", false),
      ("*-good.*.io", "a-good.k.io/x", true), ("a*b*c.io", "acb.io/x", false),
      ("k.io/images", "k.io/images/x", true), ("k.io/images", "k.io/other", false),
      ("k.io", "k.io:5000/x", false), ("http://k.io:5000/v2/", "k.io:5000/x", true),
      ("k.io", "k.io.test/x", false), ("https://index.docker.io/v1/", "nginx", true),
    ]
    for (key, name, matches) in cases {
      #expect(try (plan(name, keys: [key]).route.secret != nil) == matches, "\(key) \(name)")
    }
    let old = PullSecrets(["broken", #"{"k.io":{"auth":"YWI6Yw"}}"#])
    #expect(old.all.map(\.basic) == ["Basic YWI6Yw=="])
  }

  // docs.k3s.io, "Private Registry Configuration".
  @Test func `rewrite rules apply to mirrors but not to the default endpoint`() throws {
    let rules = "{'^x/(.*)': 'no/$1', '^rancher/(.*)': 'mirror/rancher-images/$1', 'r': 'no'}"
    var pull = try plan("rancher/a", "mirrors: {docker.io: {endpoint: [m.io], rewrite: \(rules)}}")
    #expect(pull.route.path == "mirror/rancher-images/a")
    try pull.handleFailure(.stalled(subject: "", for: .zero))
    #expect(pull.route.path == "rancher/a")
  }

  @Test func `an endpoint without a scheme uses HTTP only on loopback`() throws {
    let settings = "mirrors: {_default: {endpoint: ['127.0.0.1:5', 'm.io:5', 'm.io:5']}}"
    let expected = ["https://127.0.0.1:5", "http://127.0.0.1:5", "https://m.io:5"]
    let tried = try routes(plan("r.io/a", settings), failing: .stalled(subject: "", for: .zero))
    #expect(tried == expected.map { "mirror " + $0 } + ["https://r.io"])
  }

  @Test(arguments: ["123456", "0123", "1e3", "0x1F", "yes", "1.50"])
  func `an unquoted password keeps its spelling`(password: String) throws {
    let auth = "{username: 7, password: \(password)}"
    for settings in ["configs: {r.io: {auth: \(auth)}}", "auths: {'https://r.io': \(auth)}"] {
      let sent = try plan("r.io/a", settings).route.credential?.basic
      #expect(sent == "Basic " + Base64.encode(Bytes("7:" + password)))
    }
  }

  @Test func `empty sections in registries.yaml are accepted`() throws {
    let settings = "auths: {}\nmirrors: {r.io: }\nconfigs: {r.io: {auth: {}, tls: {ca_file: ''}}}"
    #expect(try plan("r.io/a", settings).route.credential == nil)
  }

  @Test func `an error in the settings names the field's path`() {
    let cases = [
      "mirror: {}": "mirror is not supported", "mirrors: [a]": "mirrors must be a mapping",
      "mirrors: {a: {rewrite: {'(': c}}}": "mirrors.a.rewrite has an invalid key",
      "configs: {a: {auth: {username: b, password: True}}}": "configs.a.auth must be",
      "mirrors: {a: {endpoint: ['ftp://b']}}": "mirrors.a.endpoint must contain URLs",
      "configs: {a: {auth: {username: b}}}": "configs.a.auth must be",
      "configs: {a: {tls: {key_file: b}}}": "configs.a.tls must set both",
      "stall-timeout: 0s": "stall-timeout must",
    ]
    for (text, start) in cases {
      #expect(errorMessage { try plan("a", text) }.hasPrefix("file: " + start))
    }
  }
}

@Suite struct `A single download from a registry` {
  typealias RegistryResponse = (status: UInt16, fields: HeaderFields, body: Bytes)

  let challenge: RegistryResponse = (
    401, ["www-authenticate": #"Bearer realm="https://t.io/t",service=s"#], ""
  )
  let token: RegistryResponse = (200, [:], #"{"access_token":"T"}"#)
  let basic: RegistryResponse = (401, ["www-authenticate": "Basic realm=r"], "")

  private func redirect(_ location: Bytes) -> RegistryResponse { (307, ["location": location], "") }

  private let now = WallTime(milliseconds: 0)

  private func fetch(
    _ resource: RegistryFetch.Resource = .blob(digest(1)), auth: String? = nil,
    after responses: [RegistryResponse]
  ) throws -> RegistryFetch {
    let settings = auth.map { "configs: {r.io: {auth: \($0)}}" } ?? ""
    let route = try plan("r.io/a", settings, keys: auth == nil ? ["r.io"] : []).route
    var fetch = try RegistryFetch(resource, on: route, authorization: nil)
    for response in responses { _ = try delay(after: response, &fetch) }
    return fetch
  }

  private func delay(after response: RegistryResponse, _ fetch: inout RegistryFetch) throws
    -> Duration
  {
    try fetch.handleResponse(
      StatusCode(rawValue: response.status), response.fields, body: response.body, now: now)
  }

  @Test func `credentials are sent only to the server that they belong to`() throws {
    let registryURL = "https://r.io/v2/a/blobs/\(digest(1))"
    let cases: [([RegistryResponse], String, Bytes?)] = [
      ([], registryURL, nil), ([basic], registryURL, "Basic ci5pbzpw"),
      ([challenge], "https://t.io/t?scope=repository%3Aa%3Apull&service=s", "Basic ci5pbzpw"),
      ([challenge, redirect("//u.io/t")], "https://u.io/t", nil),
      ([challenge, token], registryURL, "Bearer T"),
      ([challenge, token, redirect("/b?c=d://e")], "https://r.io/b?c=d://e", "Bearer T"),
      ([basic, redirect("https://r.io:444/b")], "https://r.io:444/b", nil),
      ([basic, redirect("http://r.io/b")], "http://r.io/b", nil),
      ([challenge, token, redirect("http://r.io:443/b")], "http://r.io:443/b", nil),
      (
        [
          basic, (503, [:], ""), redirect("//b.io/x"), challenge, (503, [:], ""),
          redirect("//b.io/x"),
        ],
        "https://b.io/x", nil
      ),
    ]
    for (responses, url, authorization) in cases {
      var fetch = try fetch(after: responses)
      let request = fetch.nextRequest(storedBytes: 0)
      #expect(request.url.description == url && request.fields["authorization"] == authorization)
    }
  }

  @Test func `after a redirect, a token is requested without the password`() throws {
    var requesting = try fetch(after: [redirect("//b.io/x"), challenge])
    var granted = try fetch(after: [redirect("//b.io/x"), challenge, token])
    let sent = [requesting.nextRequest(storedBytes: 0), granted.nextRequest(storedBytes: 0)]
    #expect(sent.map { $0.fields["authorization"] } == [nil, "Bearer T"])
    #expect(sent[1].url.description == "https://b.io/x")
    #expect(granted.authorization == nil)
  }

  @Test func `a server cannot make a fetch loop or downgrade to plain HTTP`() {
    let cases: [([RegistryResponse], String)] = [
      ([basic, basic], "denied"), ([challenge, token, challenge], "denied"),
      ([challenge, challenge], "token from t.io: pull access denied"),
      ([redirect("//cdn.io/b?signature"), basic], "at cdn.io: pull access denied"),
      (Array(repeating: redirect("/b"), count: 11), "too many redirects"),
      ([challenge, redirect("http://t.io/b")], "not encrypted"),
      ([redirect("http://r.io/b"), basic], "denied"), ([redirect("ftp://r.io/b")], "invalid URL"),
      ([(401, ["www-authenticate": "Bearer realm=http://t.io"], "")], "not encrypted"),
      ([challenge, (200, [:], #"{"token":"a\r\nb: c"}"#)], "does not contain a token"),
    ]
    for (responses, reason) in cases {
      #expect(errorMessage { try fetch(after: responses) }.contains(reason), "\(reason)")
    }
    let tag = RegistryFetch.Resource.manifest(.tag("1"))
    #expect(errorMessage { try fetch(tag, after: [redirect("http://r.io")]) }.contains("encrypted"))
  }

  @Test func `an identity token is posted only to the token service`() throws {
    var direct = try fetch(auth: "{identity_token: a/b}", after: [challenge])
    let request = direct.nextRequest(storedBytes: 0)
    #expect(request.method == "POST" && request.url.description == "https://t.io/t")
    #expect(request.body.hasPrefix("grant_type=refresh_token&refresh_token=a%2Fb&"))
    for responses in [[challenge, redirect("//u.io/t")], [redirect("//u.io/b"), challenge]] {
      var redirected = try fetch(auth: "{identity_token: a/b}", after: responses)
      let body = redirected.nextRequest(storedBytes: 0).body
      #expect(body.isEmpty)
    }
  }

  @Test func `a bearer token is sent to the registry unchanged`() throws {
    var fetch = try fetch(auth: "{token: abc}", after: [challenge])
    let request = fetch.nextRequest(storedBytes: 0)
    #expect(request.url.host == "r.io" && request.fields["authorization"] == "Bearer abc")
  }

  @Test func `a download is resumed while it makes progress`() throws {
    var fetch = try fetch(after: [redirect("//cdn.io/b")])
    let cut = ImageError.connection(subject: "a", reason: "b")
    let partial = StatusCode(rawValue: 206)
    _ = try fetch.handleConnectionFailure(cut, isTemporary: false, storedBytes: 10)
    let request = fetch.nextRequest(storedBytes: 10)
    #expect(request.url.host == "r.io" && request.fields["range"] == "bytes=10-")
    #expect(fetch.contentOffset(partial, ["content-range": "bytes 10-19/20"]) == 10)
    #expect(fetch.contentOffset(partial, ["content-range": "bytes 1-19/20"]) == nil)
    let error = errorMessage {
      try fetch.handleConnectionFailure(cut, isTemporary: false, storedBytes: 10)
    }
    #expect(error == "a: b")
  }

  @Test(arguments: [UInt16(206), 400, 403, 416, 501])
  func `a download is retried once without a rejected Range header`(status: UInt16) throws {
    var fetch = try fetch(after: [])
    _ = fetch.nextRequest(storedBytes: 10)
    _ = try delay(after: (status, [:], ""), &fetch)
    let range = fetch.nextRequest(storedBytes: 10).fields["range"]
    let error = errorMessage { try delay(after: (status, [:], ""), &fetch) }
    #expect(range == nil && error.contains("(\(status)"))
  }

  @Test func `temporary failures are retried four times with growing delays`() throws {
    var fetch = try fetch(after: [])
    let delays = try [408, 429, 500, 503].map { try delay(after: ($0, [:], ""), &fetch) }
    #expect(delays == [250, 500, 1000, 2000].map { Duration.milliseconds($0) })
    let error = errorMessage { try delay(after: (502, [:], ""), &fetch) }
    #expect(error.contains("(502"))
  }

  // RFC 9110 §10.2.3.
  @Test func `the Retry-After field sets the delay or ends the fetch`() throws {
    let date: Bytes = "Fri, 31 Dec 1999 23:59:50 GMT"
    let cases: [(Bytes, Duration)] = [
      ("7", .seconds(7)), ("Sat, 01 Jan 2000 00:00:02 GMT", .seconds(12)),
      ("Fri, 31 Dec 1999 23:00:00 GMT", .milliseconds(250)), ("soon", .milliseconds(250)),
    ]
    for (value, expected) in cases {
      var fetch = try fetch(after: [])
      let actual = try delay(after: (429, ["retry-after": value, "date": date], ""), &fetch)
      #expect(actual == expected)
    }
    let error = errorMessage { try fetch(after: [(429, ["retry-after": "120"], "")]) }
    #expect(error.contains("too many requests") && error.contains("retry after 2m0s"))
  }
}
