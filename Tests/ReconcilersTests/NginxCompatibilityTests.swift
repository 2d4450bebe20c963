import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit
import Testing

@testable import ObjectRules
@testable import Reconcilers

@Suite struct `The translation of ingress-nginx's settings` {
  private func ingress(_ annotations: [String: String]) -> StoredObject {
    let members = annotations.sorted(by: <).map {
      JSONObject.Member(name: AnnotationReader.prefix + $0, value: .string($1))
    }
    let backend: JSONValue = ["service": ["name": "web", "port": ["number": 80]]]
    let path: JSONValue = ["path": "/", "pathType": "Prefix", "backend": backend]
    let json: JSONValue = [
      "metadata": [
        "name": "web", "namespace": "shop", "annotations": .object(JSONObject(distinct: members)),
      ],
      "spec": [
        "ingressClassName": "nginx", "rules": [["host": "a.test", "http": ["paths": [path]]]],
      ],
    ]
    return StoredObject(
      key: .object(ObjectKey(.ingress, namespace: "shop", name: "web")),
      json: json.object ?? JSONObject(), createRevision: 1, modRevision: 1)
  }

  private func translate(_ annotations: [String: String]) -> IngressTranslation {
    IngressTranslation(ingress(annotations), settings: .standard, in: ClusterView())
  }

  @Test func `words are split and unquoted as in nginx`() throws {
    let directives = try NginxDirective.parse(
      #"a "b;c" 'd\'' ${e}\.f; # g;"# + "\nif ($h = '') { i; }")
    let inner = NginxDirective(name: "i", arguments: [])
    #expect(
      directives == [
        NginxDirective(name: "a", arguments: ["b;c", "d'", #"${e}\.f"#]),
        NginxDirective(name: "if", arguments: ["($h", "=", "", ")"], block: [inner]),
      ])
  }

  @Test(arguments: [
    "access_by_lua_block { }", "proxy_pass http://a;", "add_header A $geoip_city;", "deny all",
    "set $proxy_upstream_name a;", "rewrite ^ /a last;", "proxy_set_header Keelson-Backend a;",
    "more_clear_headers Content-*;", "proxy_ssl_verify on;", "if (-f $uri) { return 403; }",
  ])
  func `an unsupported snippet blocks the Ingress and is a difference`(snippet: String) {
    let annotations = ["configuration-snippet": snippet]
    #expect(translate(annotations).rejection != nil)
    #expect(NginxDifferences.clauses(for: ingress(annotations), in: ClusterView()).count == 1)
  }

  @Test func `any sequence of words gives a record that a node reads back unchanged`() {
    let words = [
      "if", "(", "($uri", "~", "a)", ")", "{", "}", ";", ";", ";", "return", "403", "set", "$a",
      "location", "/a", "add_header", "deny", "all", "\"", "\\", "#", "\n", "$", "${", "é",
    ]
    var random = PRNG(seed: 1)
    for _ in 0..<500 {
      let snippet = (0..<random.randomBelow(12)).map { _ in words[Int(random.randomBelow(27))] }
      let record = translate(["server-snippet": snippet.joined(separator: " ")]).record
      #expect(IngressRecord(.object(record.json)) == record)
    }
  }

  @Test(arguments: [
    ("auth-tls-error-page", "https://e.test/a?b=c", "ignores the whole Ingress"),
    ("auth-signin", "https://a.test/?rd=https%3A", "ignores the annotation"),
    ("proxy-read-timeout", "90s", "ignores the annotation"),
    ("auth-url", "http://a.test/", "a client's own X-Forwarded-*"),
    ("auth-url", "http://a.test/\n", "ignores the whole Ingress"),
    ("auth-tls-secret", "ca", "denies all requests"),
    ("whitelist-source-range", "192.0.2.1,", "whitelist-source-range is accepted"),
    ("backend-protocol", "AUTO_HTTP", "always means HTTP"),
    ("proxy-next-upstream", "error http_429", "429 is not retried"),
    ("proxy-next-upstream-tries", "0", "at most 10 times"),
    ("proxy-send-timeout", "600", "one timeout"), ("rewrite-target", "$1", "a slash is added"),
    ("configuration-snippet", "proxy_set_header Host $host;", "the default one for host"),
    ("auth-response-headers", "X-A,\nX-B", "auth-response-headers is accepted"),
    ("limit-rps", "5 ", "ignores the whole Ingress"),
    ("default-backend", "shop/web", "ignores the whole Ingress"),
    ("proxy-next-upstream", "error  timeout", "ignores the annotation"),
    ("proxy-next-upstream-tries", "2\n", "ignores the annotation"),
    ("proxy-buffer-size", "8k\n", "ignores the annotation"),
    ("auth-tls-verify-client", "optional\n", "ignores the annotation"),
    ("load-balance", "leastconn", "ignores the whole Ingress"),
    ("client-body-buffer-size", "1MB", "ignores the whole Ingress"),
    ("custom-http-errors", "302,404", "ignores the whole Ingress"),
    ("auth-tls-secret", "ca", "HTTP is redirected"), ("server-snippet", "deny all;", "precede"),
  ])
  func `a deliberate difference is reported`(name: String, value: String, expected: String) {
    var annotations = ["auth-url": "http://a.test/", "auth-tls-secret": "ca"]
    annotations[name] = value
    let clauses = NginxDifferences.clauses(for: ingress(annotations), in: ClusterView())
    #expect(clauses.count { $0.contains(bytes: expected) } == 1)
  }

  /// The expected results are from the CORS parser of ingress-nginx.
  @Test(arguments: [
    ("$http_origin", "*"), ("*", "*"), ("https://a.test, *", "*"), ("a.test", ""),
    ("Https://a.test", ""), ("https://a.test https://b.test", ""), ("https://a.*.test", ""),
    ("a.test, null, app://*.B.test:81,", "null app://*.b.test:81"),
  ])
  func `CORS allows the same origins as in ingress-nginx`(value: String, expected: String) {
    let annotations = ["enable-cors": "true", "cors-allow-origin": value]
    #expect(allowedOrigins(annotations) == expected)
    #expect(translate(annotations).nginx.corsWarnings.isEmpty == value.hasSuffix(bytes: "*"))
    #expect(NginxDifferences.clauses(for: ingress(annotations), in: ClusterView()) == [])
  }

  @Test(arguments: [
    ("https://a.test/", ""), ("https://a.test/app", ""), ("https://$host", ""),
    ("https://a.test:*", ""), ("https://a.test\n", "https://a.test"),
    ("$http_origin, https://a.test", "https://a.test"),
  ])
  func `an invalid CORS origin does not allow all origins`(value: String, expected: String) {
    let annotations = ["enable-cors": "true", "cors-allow-origin": value]
    #expect(allowedOrigins(annotations) == expected)
    let clauses = NginxDifferences.clauses(for: ingress(annotations), in: ClusterView())
    for messages in [clauses, translate(annotations).problems.map(\.message)] {
      #expect(messages.count { $0.contains(bytes: "allow all origins") } == 1)
    }
  }

  @Test(arguments: ["no", "off", "false\n"])
  func `an invalid way to refuse CORS credentials does not allow them`(value: String) {
    let results = [value, "false"].map {
      translate(["enable-cors": "true", "cors-allow-credentials": $0])
    }
    #expect(results[0].record.policy.filters == results[1].record.policy.filters)
    #expect(results[0].nginx.corsWarnings.count == 1)
  }

  private func allowedOrigins(_ annotations: [String: String]) -> String? {
    let filter = translate(annotations).record.policy.filters.first { $0.name == "cors" }
    return filter?.json[1]?["origins"]?.array?.compactMap(\.string).joined(separator: " ")
  }

  @Test(arguments: [
    ("enable-cors", "on", "false"), ("enable-cors", "1", "true"), ("cors-allow-headers", "*", ""),
    ("cors-allow-methods", "GET , PUT", ""), ("cors-expose-headers", "A\n", ""),
    ("cors-allow-credentials", "yes", "true"), ("cors-max-age", "1h", "1728000"),
  ])
  func `a CORS value means the same as in ingress-nginx`(name: String, value: String, same: String)
  {
    let filters = [value, same].map {
      translate(["enable-cors": "true"].merging([name: $0]) { $1 }).record.policy.filters
    }
    #expect(filters[0] == filters[1])
  }

  @Test(arguments: [("force-ssl-redirect", "true", "yes"), ("proxy-read-timeout", "600", "1h")])
  func `an invalid value gets that of the class`(name: String, inherited: String, own: String) {
    let annotations = JSONObject(distinct: [
      .init(name: NginxClassSettings.annotation, value: .string(NginxClassSettings.value)),
      .init(name: AnnotationReader.prefix + name, value: .string(inherited)),
    ])
    let json: JSONValue = ["metadata": ["name": "nginx", "annotations": .object(annotations)]]
    let ingressClass = StoredObject(
      key: .object(ObjectKey(IngressClasses.kind, name: "nginx")),
      json: json.object ?? JSONObject(), createRevision: 1, modRevision: 1)
    let translation = IngressTranslation(
      ingress([name: own]), settings: NginxClassSettings(of: ingressClass), in: ClusterView())
    #expect(translation.record.policy.filters == translate([name: inherited]).record.policy.filters)
  }

  @Test(arguments: ["true", "false", ""])
  func `rules for ModSecurity block the Ingress unless it is disabled`(isEnabled: String) {
    let annotations = ["enable-modsecurity": isEnabled, "modsecurity-snippet": "SecRuleEngine On"]
    #expect((translate(annotations).rejection == nil) == (isEnabled == "false"))
  }

  @Test func `the retry conditions of a snippet are added to those of the annotation`() {
    let standard = RetryPolicy(conditions: [.error, .timeout], tries: 3)
    #expect(translate([:]).record.policy.upstream.retries == standard)
    let record = translate([
      "proxy-next-upstream": "timeout http_503", "proxy-next-upstream-timeout": "10",
      "configuration-snippet": "proxy_next_upstream error; proxy_next_upstream_tries 5;",
    ]).record
    #expect(
      record.policy.upstream.retries == RetryPolicy(conditions: [.error, .http503], tries: 5))
    #expect(IngressRecord(.object(record.json)) == record)
  }

  @Test(arguments: [
    "add_header X-Cache $upstream_cache_status;", "ssl_verify_client off;", "auth_basic off;",
  ])
  func `a directive for a disabled feature is no difference`(snippet: String) {
    let differences = NginxDifferences.clauses(
      for: ingress(["server-snippet": snippet]), in: ClusterView())
    #expect(differences == [])
  }

  @Test func `a TLS backend gets a server name only if the Ingress has one`() {
    let json: JSONValue = [
      "metadata": ["name": "web", "namespace": "shop"], "spec": ["ports": [["port": 80]]],
    ]
    let service = StoredObject(
      key: .object(ObjectKey(.service, namespace: "shop", name: "web")),
      json: json.object ?? JSONObject(), createRevision: 1, modRevision: 1)
    let filters = ["", "proxy_ssl_server_name on; proxy_ssl_name a.test;"].map {
      let object = ingress(["backend-protocol": "HTTPS", "configuration-snippet": $0])
      return IngressTranslation(object, settings: .standard, in: ClusterView([service]))
        .record.routes[0].filters
    }
    #expect(filters == [[], [.tlsServerName("a.test")]])
  }

  @Test(arguments: [
    ("location /a { proxy_pass https://b.example.com:8443/c; }", true),
    ("location /a { proxy_pass http://$arg_host; }", false),
    ("location /a { proxy_pass http://unix:/run/a.sock; }", false),
    ("location ~ /a { proxy_pass http://b.example.com/c; }", false),
    ("location '/a\r\nB: c' { proxy_pass http://b.example.com/c; }", false),
    ("location /a { proxy_pass https://b.example.com; proxy_ssl_verify on; }", false),
    ("location /a { proxy_pass http://b.example.com; } proxy_set_header X-User '';", false),
  ])
  func `proxy_pass needs a literal URL and supported settings`(snippet: String, isServed: Bool) {
    let translation = translate(["server-snippet": snippet])
    let record = translation.record
    #expect((translation.rejection == nil) == isServed)
    #expect(record.backends.map(\.externalHost) == (isServed ? ["b.example.com"] : []))
    #expect(IngressRecord(.object(record.json)) == record)
  }

  @Test(arguments: ["http", "https"])
  func `proxy_pass to a TLS server is refused with proxy-ssl-verify`(scheme: String) {
    let translation = translate([
      "server-snippet": "location /a { proxy_pass \(scheme)://b.example.com; }",
      "backend-protocol": "HTTPS", "proxy-ssl-secret": "shop/ca", "proxy-ssl-verify": "on",
    ])
    let isRefused = translation.rejection?.message.contains(bytes: "for proxy_pass") == true
    #expect(isRefused == (scheme == "https"))
  }

  @Test func `the aliases above the limit are reported`() {
    let translation = translate(["server-alias": (0...256).map { "a\($0)" }.joined(separator: ",")])
    #expect(translation.record.policy.aliases.count == 256)
    #expect(translation.problems.contains { $0.message.contains(bytes: "more than 256 names") })
  }

  @Test func `a class with other defaults does not protect a whole host, which is a difference`() {
    let json: JSONValue = [
      "metadata": ["name": "nginx"], "spec": ["controller": .string(IngressClasses.controller)],
    ]
    let ingressClass = StoredObject(
      key: .object(ObjectKey(IngressClasses.kind, name: "nginx")),
      json: json.object ?? JSONObject(), createRevision: 1, modRevision: 1)
    let differences = NginxDifferences.clauses(
      for: ingress(["server-snippet": "deny all;"]), in: ClusterView([ingressClass]))
    #expect(differences.contains { $0.contains(bytes: "do not protect other Ingresses") })
  }

  @Test func `an external name with a final dot is not short for a Service`() throws {
    func service(_ name: String, _ namespace: String, _ spec: JSONValue) -> StoredObject {
      let json: JSONValue = [
        "metadata": ["name": .string(name), "namespace": .string(namespace)], "spec": spec,
      ]
      return StoredObject(
        key: .object(ObjectKey(.service, namespace: namespace, name: name)),
        json: json.object ?? JSONObject(), createRevision: 1, modRevision: 1)
    }
    for (name, expected) in [("api.test", ""), ("api.test.", "api.test")] {
      let view = ClusterView([
        service("web", "shop", ["type": "ExternalName", "externalName": .string(name)]),
        service("api", "test", ["ports": [["port": 80]]]),
      ])
      let record = IngressTranslation(ingress([:]), settings: .standard, in: view).record
      #expect(try #require(record.backends.first).externalHost == expected)
    }
  }

  @Test func `a rate limit is stored with the marker that nodes expect`() {
    let stored = JSONValue.object(translate(["limit-rps": "5"]).record.json)
    #expect(stored["policy"]?["filters"]?[0]?[0]?.string == "version_2")
  }

  @Test func `missing objects and annotations that ingress-nginx ignores are no differences`() {
    let same = [
      "auth-type": "basic", "auth-secret": "absent", "rate-limit": "5", "proxy-buffering": "on",
    ]
    #expect(NginxDifferences.clauses(for: ingress(same), in: ClusterView()) == [])
    let differences = NginxDifferences.clauses(
      for: ingress(["mirror-target": "http://a/"]), in: ClusterView())
    #expect(differences.count == 1 && differences[0].contains(bytes: "not mirrored"))
  }
}
