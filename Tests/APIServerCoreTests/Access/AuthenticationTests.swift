import Base
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// A cluster with the service account `w/robot`, and tokens for it.
struct TokenScenario {
  let scenario = RBACScenario()
  var harness: APIHarness { scenario.harness }

  init() {
    scenario.create(
      "/api/v1/namespaces/w/serviceaccounts",
      ["kind": "ServiceAccount", "metadata": ["name": "robot"]])
  }

  func request(_ spec: JSONValue, for account: String = "robot") -> APIResponse {
    harness.send(
      "POST", "/api/v1/namespaces/w/serviceaccounts/\(account)/token",
      body: ["kind": "TokenRequest", "apiVersion": "authentication.k8s.io/v1", "spec": spec])
  }

  func token(_ spec: JSONValue = [:], source: SourceLocation = #_sourceLocation) -> String {
    let response = request(spec)
    #expect(response.code == 201, "\(response.body)", sourceLocation: source)
    return response.json["status"]?["token"]?.string ?? ""
  }

  /// Returns the user that the token authenticates as, or nil if it is rejected.
  func user(_ token: String, of server: APIHarnessServer? = nil) -> JSONValue? {
    let response = (server ?? harness.server).send(
      "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", user: nil,
      fields: ["authorization": Bytes("Bearer \(token)")], body: ["kind": "SelfSubjectReview"])
    guard response.code == 401 else { return response.json["status"]?["userInfo"] }
    #expect(response.json["message"] == "Unauthorized")
    #expect(response.json["reason"] == "Unauthorized")
    return nil
  }

  /// Allows all users to review their own identity, as `system:basic-user` does.
  func allowSelfReviews() {
    scenario.clusterRole(
      "basic",
      [
        [
          "apiGroups": ["authentication.k8s.io", "authorization.k8s.io"],
          "resources": [
            "selfsubjectreviews", "selfsubjectaccessreviews", "selfsubjectrulesreviews",
          ], "verbs": ["create"],
        ]
      ])
    scenario.bindCluster("basic", to: RBACScenario.group("system:authenticated"))
  }
}

@Suite struct `Authentication of requests` {
  private let tokens = TokenScenario()
  private var harness: APIHarness { tokens.harness }

  init() { tokens.allowSelfReviews() }

  @Test func `a certificate authenticates as its CN with its O values as groups`() {
    let user = ClientCertificate(
      commonName: "carol", organizations: ["a", "b"], fingerprint: "0aff")
    let response = harness.send(
      "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", user: user,
      body: ["kind": "SelfSubjectReview", "apiVersion": "authentication.k8s.io/v1"])
    #expect(response.code == 201)
    #expect(
      response.json["status"]?["userInfo"]
        == [
          "username": "carol", "groups": ["a", "b", "system:authenticated"],
          "extra": ["authentication.kubernetes.io/credential-id": ["X509SHA256=0aff"]],
        ])
  }

  @Test func `a token authenticates as its service account`() throws {
    let user = try #require(tokens.user(tokens.token()))
    #expect(user["username"] == "system:serviceaccount:w:robot")
    #expect(
      user["groups"]
        == ["system:serviceaccounts", "system:serviceaccounts:w", "system:authenticated"])
    let account = harness.send("GET", "/api/v1/namespaces/w/serviceaccounts/robot").json
    #expect(user["uid"] == account["metadata"]?["uid"])
    let id = user["extra"]?["authentication.kubernetes.io/credential-id"]?[0]?.string ?? ""
    #expect(id.hasPrefix("JTI=") && id.utf8.count == 40)
  }

  @Test func `a token is accepted only before it expires and for its audience`() {
    let token = tokens.token(["expirationSeconds": 600])
    harness.advance(.seconds(598))
    #expect(tokens.user(token) != nil)
    harness.advance(.seconds(3))
    #expect(tokens.user(token) == nil)
    #expect(tokens.user(tokens.token(["audiences": ["vault"]])) == nil)
  }

  @Test func `an unknown token gets a 401`() {
    #expect(tokens.user("nonsense") == nil)
    // Another scheme, or none, is anonymous.
    for value in ["Basic YTpi", "Bearer", "Bearer ", "token x", ""] {
      let response = harness.send(
        "GET", "/api/v1/pods", user: nil, fields: ["authorization": Bytes(value)])
      #expect(response.code == 403)
    }
  }

  @Test func `a validly signed token with invalid claims is rejected`() throws {
    let good = try #require(harness.tokens[tokens.token()])
    let claims = try #require(JSONValue(parsing: good).object)
    func signed(_ change: (inout JSONObject) -> Void) -> String {
      var claims = claims
      change(&claims)
      let token = "changed.\(harness.tokens.count)"
      harness.tokens[token] = claims.bytes
      return token
    }
    #expect(tokens.user(signed { _ in }) != nil)
    #expect(tokens.user(signed { $0["iss"] = "https://elsewhere" }) == nil)
    #expect(tokens.user(signed { $0["sub"] = "system:serviceaccount:w:other" }) == nil)
    #expect(tokens.user(signed { $0["aud"] = "https://elsewhere" }) == nil)
    #expect(tokens.user(signed { $0["exp"] = nil }) == nil)
    #expect(tokens.user(signed { $0["kubernetes.io"] = nil }) == nil)
    let later = APIHarness.epoch / 1000 + 100
    #expect(tokens.user(signed { $0["nbf"] = .number(later) }) == nil)
    #expect(tokens.user(signed { $0["iat"] = .number(later) }) == nil)
    #expect(
      tokens.user(
        signed { claims in
          claims.editMember("kubernetes.io") { own in
            own["serviceaccount"] = ["name": "robot", "uid": "another"]
          }
        }) == nil)
    harness.tokens["empty"] = Bytes()
    harness.tokens["list"] = "[]"
    #expect(tokens.user("empty") == nil && tokens.user("list") == nil)
  }

  @Test func `a token is invalidated when its account is deleted`() {
    let token = tokens.token()
    #expect(tokens.user(token) != nil)
    harness.send("DELETE", "/api/v1/namespaces/w/serviceaccounts/robot")
    #expect(tokens.user(token) == nil)
    tokens.scenario.create(
      "/api/v1/namespaces/w/serviceaccounts",
      ["kind": "ServiceAccount", "metadata": ["name": "robot"]])
    #expect(tokens.user(token) == nil)
    #expect(tokens.user(tokens.token()) != nil)
  }

  @Test func `a token issued by one server is accepted by another whose cache lags`() {
    let other = harness.startServer()
    other.holdsDeliveries = true
    harness.send("DELETE", "/api/v1/namespaces/w/serviceaccounts/robot")
    tokens.scenario.create(
      "/api/v1/namespaces/w/serviceaccounts",
      ["kind": "ServiceAccount", "metadata": ["name": "robot"]])
    let request = other.begin(
      "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", user: nil,
      fields: ["authorization": Bytes("Bearer \(tokens.token())")],
      body: ["kind": "SelfSubjectReview"])
    #expect(other.responses[request] == nil)
    other.holdsDeliveries = false
    harness.runUntilIdle()
    #expect(other.responses[request]?.code == 201)
  }

  @Test func `a token's signature is checked once and the cache is bounded`() throws {
    var cache = TokenCache()
    let now = Instant(nanoseconds: 0)
    let claims = try #require(harness.tokens[tokens.token()])
    for number in 0..<TokenCache.countMax + 2 { cache.put("\(number)", claims: claims, now: now) }
    #expect(cache.count == TokenCache.countMax)
    #expect(cache["0"] == nil && cache["1"] == nil && cache["2"] != nil)
    cache.put("nonsense", claims: "{}", now: now)
    #expect(cache["nonsense"] == nil)
    cache.removeExpired(now + TokenCache.lifetime)
    #expect(cache.count == 0)
    let token = tokens.token()
    #expect(tokens.user(token) != nil)
    // The shell no longer knows the token, but the cache makes a check unnecessary.
    harness.tokens[token] = nil
    #expect(tokens.user(token) != nil)
    harness.advance(TokenCache.lifetime)
    #expect(tokens.user(token) == nil)
  }
}

@Suite struct `Impersonation of users` {
  private let tokens = TokenScenario()

  private func selfReview(_ user: ClientCertificate, _ fields: HeaderFields) -> APIResponse {
    tokens.harness.send(
      "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", user: user, fields: fields,
      body: ["kind": "SelfSubjectReview"])
  }

  init() { tokens.allowSelfReviews() }

  @Test func `an administrator can impersonate any user`() {
    let response = selfReview(
      .administrator,
      [
        "impersonate-user": "jane", "impersonate-group": "g1", "impersonate-group": "g2",
        "impersonate-uid": "u-1", "impersonate-extra-Scopes%2fx": "a",
        "impersonate-extra-scopes%2fx": "b",
      ])
    #expect(
      response.json["status"]?["userInfo"]
        == [
          "username": "jane", "uid": "u-1", "groups": ["g1", "g2", "system:authenticated"],
          "extra": ["scopes/x": ["a", "b"]],
        ])
    let robot = selfReview(.administrator, ["impersonate-user": "system:serviceaccount:w:robot"])
    #expect(
      robot.json["status"]?["userInfo"]?["groups"]
        == ["system:serviceaccounts", "system:serviceaccounts:w", "system:authenticated"])
    let nobody = selfReview(.administrator, ["impersonate-user": "system:anonymous"])
    #expect(nobody.code == 403)
  }

  @Test func `other users need the impersonate verb for each part of the identity`() {
    #expect(
      selfReview(.alice, ["impersonate-user": "jane"]).json["message"]
        == #"users "jane" is forbidden: User "alice" cannot impersonate resource "users" in API group "" at the cluster scope"#
    )
    #expect(
      selfReview(.alice, ["impersonate-user": "system:serviceaccount:w:robot"]).json["message"]
        == #"serviceaccounts "robot" is forbidden: User "alice" cannot impersonate resource "serviceaccounts" in API group "" in the namespace "w""#
    )
    tokens.scenario.clusterRole(
      "speaker",
      [
        [
          "apiGroups": [""], "resources": ["users"], "verbs": ["impersonate"],
          "resourceNames": ["jane"],
        ],
        [
          "apiGroups": ["authentication.k8s.io"], "resources": ["userextras/scopes"],
          "verbs": ["impersonate"],
        ],
      ])
    tokens.scenario.bindCluster("speaker", to: RBACScenario.user("alice"))
    let fields: HeaderFields = ["impersonate-user": "jane", "impersonate-extra-scopes": "a"]
    #expect(selfReview(.alice, fields).json["status"]?["userInfo"]?["username"] == "jane")
    #expect(selfReview(.alice, ["impersonate-user": "joe"]).code == 403)
    let group: HeaderFields = ["impersonate-user": "jane", "impersonate-group": "system:masters"]
    #expect(
      selfReview(.alice, group).json["message"]
        == #"groups "system:masters" is forbidden: User "alice" cannot impersonate resource "groups" in API group "" at the cluster scope"#
    )
    let uid: HeaderFields = ["impersonate-user": "jane", "impersonate-uid": "1"]
    #expect(selfReview(.alice, uid).code == 403)
  }

  @Test func `impersonating a group without a user is an error`() {
    #expect(selfReview(.administrator, ["impersonate-group": "g"]).code == 500)
  }
}
