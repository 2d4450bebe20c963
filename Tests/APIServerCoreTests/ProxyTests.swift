import Base
import HTTP
import JSON
import Testing

@testable import APIServerCore

@Suite struct `The proxy to pods and Services` {
  private let scenario = RBACScenario()
  private let root = "/api/v1/namespaces/w"

  init() {
    let addresses = [
      "web": "10.244.0.7", "local": "127.0.0.1", "metadata": "169.254.169.254", "new": "",
    ]
    for (name, address) in addresses {
      let container: JSONValue = ["name": "a", "image": "none", "ports": [["containerPort": 8080]]]
      var pod: JSONObject = JSONObject()
      pod["kind"] = "Pod"
      pod["metadata"] = ["name": .string(name)]
      pod["spec"] = ["containers": [container]]
      scenario.create("\(root)/pods", .object(pod))
      pod["status"] = ["podIP": .string(address)]
      #expect(
        scenario.harness.send("PUT", "\(root)/pods/\(name)/status", body: .object(pod)).code == 200)
    }
    for (name, address): (JSONValue, JSONValue) in [("web", "10.244.0.7"), ("forged", "10.0.0.1")] {
      let spec: JSONValue = ["clusterIP": "None", "ports": [["name": "http", "port": 80]]]
      scenario.create(
        "\(root)/services", ["kind": "Service", "metadata": ["name": name], "spec": spec])
      let subset: JSONValue = [
        "addresses": [["ip": address, "targetRef": ["kind": "Pod", "name": "web"]]],
        "ports": [["name": "http", "port": 9090]],
      ]
      scenario.create(
        "\(root)/endpoints", ["kind": "Endpoints", "metadata": ["name": name], "subsets": [subset]])
    }
  }

  private func proxied(
    _ path: String, method: String = "GET", fields: HeaderFields = HeaderFields()
  ) throws -> ProxyRequest {
    let id = scenario.harness.begin(method, "\(root)/\(path)", fields: fields)
    return try #require(scenario.harness.server.proxied[id])
  }

  @Test(arguments: [
    ("pods/web/proxy/", "http://10.244.0.7:8080/"),
    ("pods/https:web:443/proxy/a%2Fb//c/?q=%2f+", "https://10.244.0.7:443/a%2Fb//c/?q=%2f+"),
    ("services/web:http/proxy/proxy", "http://10.244.0.7:9090/proxy"),
    ("services/https:web:80/proxy/?a=/b", "https://10.244.0.7:9090/?a=/b"),
  ])
  func `the proxy forwards to the port with the path and query unchanged`(
    path: String, url: String
  ) throws {
    let request = try proxied(path)
    #expect(request.links.origins[0] + request.target == url)
  }

  @Test(arguments: ["POST", "PUT", "PATCH", "DELETE", "OPTIONS"])
  func `the proxy forwards other methods, even without a path`(method: String) throws {
    let request = try proxied("pods/web/proxy?a", method: method)
    #expect(request.method == method && request.target == "/?a")
  }

  @Test func `the proxy does not forward the dashboard session to the pod`() throws {
    let request = try proxied(
      "pods/web/proxy/",
      fields: ["cookie": "a=1; __Host-keelson-page-6443=c; b=2", "keelson-page-key": "k"])
    #expect(request.fields["cookie"] == "a=1; b=2" && request.fields["keelson-page-key"] == nil)
  }

  @Test func `the proxy sandboxes pages that a browser could load on the dashboard's origin`() {
    scenario.role("open", [["apiGroups": [""], "resources": ["pods/proxy"], "verbs": ["get"]]])
    scenario.bind("open", to: RBACScenario.user("system:anonymous"))
    func isSandboxed(_ user: ClientCertificate?, _ fields: HeaderFields = [:]) -> Bool {
      let id = scenario.harness.begin("GET", "\(root)/pods/web/proxy/", user: user, fields: fields)
      return scenario.harness.server.addedFields[id]?["content-security-policy"] != nil
    }
    #expect(isSandboxed(nil) && isSandboxed(.administrator, ["keelson-page-key": "k"]))
    #expect(!isSandboxed(.administrator))
  }

  @Test(arguments: [
    ("kube-system", "127.0.0.1:9090", true), ("w", "127.0.0.1:9090", false),
    ("kube-system", "169.254.1.1:80", false), ("kube-system", "localhost:80", false),
  ])
  func `the proxy reaches a Service on the host only if a kube-system ConfigMap allows it`(
    namespace: String, address: String, isAllowed: Bool
  ) {
    scenario.create(
      "/api/v1/namespaces", ["kind": "Namespace", "metadata": ["name": "kube-system"]])
    let exception: JSONValue = [
      "kind": "ConfigMap", "metadata": ["name": "host-service.w.forged"],
      "data": ["http": .string(address)],
    ]
    scenario.create("/api/v1/namespaces/\(namespace)/configmaps", exception)
    let id = scenario.harness.begin("GET", "\(root)/services/forged:80/proxy/")
    let origin = scenario.harness.server.proxied[id]?.links.origins[0]
    #expect(origin == (isAllowed ? "http://\(address)" : nil))
  }

  @Test func `the proxy redirects a browser to the root with a trailing slash`() {
    let response = scenario.harness.send("GET", "\(root)/pods/web/proxy?a=b")
    #expect(response.code == 301)
    #expect(response.fields["location"]?.text == "\(root)/pods/web/proxy/?a=b")
  }

  @Test(arguments: [
    ("pods/nobody", #"pods "nobody" not found"#), ("pods/new", "address not allowed"),
    ("pods/local", "address not allowed"), ("pods/metadata", "address not allowed"),
    ("pods/web/proxy/a b", "spaces and control characters in the path must be percent-encoded"),
    ("pods/ftp:web:21", #"invalid pod request "ftp:web:21""#),
    ("pods/web:65536", #"invalid pod request "web:65536""#),
    ("services/web:81", #"no service port 81 found for service "web""#),
    ("services/web", #"no endpoints available for service "web""#),
    ("services/forged:http", #"no endpoints available for service "forged:http""#),
  ])
  func `the proxy rejects a target that is not a pod's port`(name: String, message: String) {
    #expect(
      scenario.harness.send("GET", "\(root)/\(name)/proxy/").json["message"]?.string == message)
  }

  @Test func `the proxy subresource requires its own permission`() {
    scenario.role("read", [["apiGroups": [""], "resources": ["pods"], "verbs": ["get"]]])
    scenario.bind("read", to: RBACScenario.user("alice"))
    #expect(scenario.code(.alice, "GET", "\(root)/pods/web/proxy/") == 403)
  }

  @Test func `the proxy does not forward credentials or hop-by-hop headers`() throws {
    let fields: HeaderFields = [
      "authorization": "Basic c2VjcmV0", "impersonate-user": "kubernetes-admin",
      "impersonate-group": "system:masters", "connection": "x-hop", "x-hop": "1", "cookie": "a=1",
      "cookie": "b=2", "accept": "text/plain",
    ]
    let passed = try proxied("pods/web/proxy/", fields: fields).fields
    #expect(passed.map(\.name) == ["accept", "cookie", "x-forwarded-for", "x-forwarded-uri"])
    #expect(passed["cookie"] == "a=1; b=2")
  }

  @Test(arguments: [
    (#"<A x HREF = '/a'><img src=/b alt="/c">"#, #"<A x HREF = '/p/a'><img src=/p/b alt="/c">"#),
    (#"<a href="http://10.0.0.7:80/a">"#, #"<a href="/p/a">"#),
    (#"<a href="//other/a"><a href="a"><a href="/p/a"> href="/a""#, nil),
    (#"<!-- <a href="/a"> --><script>s = '<a href="/a">'</SCRIPT><a href="#, nil),
    (
      #"<script src="/a">1 <2</script><a href="/"#, #"<script src="/p/a">1 <2</script><a href="/p/"#
    ),
  ])
  func `the proxy rewrites only those links in an HTML page that point to the pod`(
    page: String, changed: String?
  ) {
    let links = ProxyLinkRewriter(prefix: "/p", origins: ["http://10.0.0.7:80"])
    #expect(Bytes(links.rewrittenPage(Array(page.utf8))).text == changed ?? page)
  }

  @Test func `link rewriting only inserts the proxy's path prefix, even in malformed HTML`() {
    let pieces = ["<", ">", "a", " ", "href", "=", "\"", "'", "/", "!--", "-->", "script", "é"]
    let links = ProxyLinkRewriter(prefix: "/#", origins: ["http://10.0.0.7:80"])
    var random = PRNG(seed: 1)
    for _ in 0..<2_000 {
      let page =
        "<a href=" + (0..<20).map { _ in pieces[random.randomBelow(pieces.count)] }.joined()
      #expect(Bytes(links.rewrittenPage(Array(page.utf8))).text.replacing("/#", with: "") == page)
    }
  }

  @Test func `the proxy buffers a page to rewrite its links unless it is too large`() throws {
    let request = try proxied("pods/web/proxy/")
    let html: HeaderFields = ["content-type": "text/html; charset=utf-8"]
    var response = ProxiedResponse(to: request)
    #expect(response.receiveHead(.notFound, html).isEmpty && response.receiveBody("<a hr").isEmpty)
    var long = response
    #expect(response.receiveBody("ef=/a>").isEmpty)
    let page = Bytes("<a href=\(root)/pods/web/proxy/a>")
    #expect(response.receiveEnd() == [.complete(APIResponse(.notFound, html, body: page))])
    let rest = Bytes([UInt8](repeating: 32, count: ProxiedResponse.pageBytesMax))
    let all = Bytes(joining: ["<a hr", rest])
    let isPassedOn = long.receiveBody(rest) == [.head(.notFound, html), .body(all, isLast: false)]
    #expect(isPassedOn && long.receiveEnd() == [.body(Bytes(), isLast: true)])
  }

  @Test(arguments: ["/login", "http://10.244.0.7:80/login", "http://10.244.0.7/login"])
  func `the proxy rewrites a redirect to point through itself`(location: String) throws {
    var response = ProxiedResponse(to: try proxied("pods/web:80/proxy/"))
    let found = StatusCode(rawValue: 302)
    #expect(
      response.receiveHead(
        found, ["location": Bytes(location), "content-length": "0", "connection": "close"])
        == [.head(found, ["location": Bytes("\(root)/pods/web:80/proxy/login")])])
  }
}
