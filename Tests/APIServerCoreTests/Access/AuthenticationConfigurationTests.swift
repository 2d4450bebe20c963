import Base
import JSON
import Testing

@testable import APIServerCore

@Suite struct `Authentication configuration` {
  private static let issuer = "issuer: {url: 'https://id.example', audiences: [a]}"
  private static let username = "username: {claim: sub, prefix: ''}"
  private static let minimal = "\(issuer), claimMappings: {\(username)}"

  private func parse(_ body: String) throws(JSONFieldError) -> AuthenticationConfiguration {
    let header = "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\n"
    let environment = AuthenticationConfiguration.Environment(
      serviceAccountIssuer: "https://own.example", algorithms: ["RS256"]
    ) { $0 == "valid" }
    return try AuthenticationConfiguration(parsing: Bytes(header + body), in: environment)
  }

  private func errorPath(_ body: String) -> String? {
    do { _ = try parse(body) } catch { return error.path }
    return nil
  }

  /// Returns nil if the entry of `jwt` rejects the claims.
  private func user(_ entry: String, _ claims: JSONValue...) throws -> UserInfo? {
    let settings = try #require(try parse("jwt: [{\(entry)}]").issuers.first)
    let base: JSONValue = ["iss": "https://id.example", "aud": "a", "sub": "ann"]
    var merged = JSONObject()
    for member in ([base] + claims).flatMap({ $0.object?.members ?? [] }) {
      merged[member.name] = member.value
    }
    return try? settings.user(of: .object(merged))
  }

  @Test(arguments: [
    ("url: 'http://id.example', audiences: [a]", "url"),
    ("url: 'https://own.example', audiences: [a]", "url"),
    ("url: 'https://i', audiences: []", "audiences"),
    ("url: 'https://i', audiences: [a, b]", "audienceMatchPolicy"),
    ("url: 'https://i', audiences: [a, a], audienceMatchPolicy: MatchAny", "audiences[1]"),
    ("url: 'https://i', audiences: [a], discoveryURL: 'https://i/'", "discoveryURL"),
    ("url: 'https://i', audiences: [a], certificateAuthority: x", "certificateAuthority"),
    ("url: 'https://i', audiences: [a], egressSelectorType: cluster", "egressSelectorType"),
    ("url: 'https://i', audiences: [a], audience: b", "audience"),
  ])
  func `an invalid issuer is rejected with the path of the field`(fields: String, path: String) {
    let body = "jwt: [{issuer: {\(fields)}, claimMappings: {\(Self.username)}}]"
    #expect(errorPath(body) == "jwt[0].issuer." + path)
  }

  @Test(arguments: [
    ("", "username"), ("username: {claim: sub}", "username.prefix"),
    ("username: {expression: claims.sub, prefix: a}", "username.prefix"),
    ("username: {expression: claims.sub, claim: sub}", "username.expression"),
    ("username: {expression: user.uid}", "username.expression"),
    ("username: {expression: \"'a:' + claims.email\"}", "username.expression"),
    ("\(username), uid: {claim: sub, prefix: a}", "uid.prefix"),
    ("\(username), extra: [{key: team, valueExpression: claims.a}]", "extra[0].key"),
    ("\(username), extra: [{key: a.k8s.io/b, valueExpression: claims.a}]", "extra[0].key"),
  ])
  func `an invalid mapping is rejected with the path of the field`(fields: String, path: String) {
    let body = "jwt: [{\(Self.issuer), claimMappings: {\(fields)}}]"
    #expect(errorPath(body) == "jwt[0].claimMappings." + path)
  }

  @Test(arguments: [
    ("jwt: [{\(minimal)}, {\(minimal)}]", "jwt[1].issuer.url"),
    ("jwt: [{\(minimal), userValidationRules: [{}]}]", "jwt[0].userValidationRules[0].expression"),
    (
      "jwt: [{\(minimal), claimValidationRules: [{expression: claims.ok}]}]",
      "jwt[0].claimValidationRules[0].expression"
    ),
    ("anonymous: {conditions: [{path: /livez}]}", "anonymous.conditions"),
    ("anonymous: {enabled: false}\nanonymous: {enabled: true}", ""),
  ])
  func `ambiguous and ineffective rules are rejected`(body: String, path: String) {
    #expect(errorPath(body) == path)
  }

  @Test(arguments: [
    ("", true, true), ("anonymous: {enabled: true}", true, true), ("anonymous: {}", false, false),
    ("anonymous: {enabled: true, conditions: [{path: /livez}]}", true, false),
  ])
  func `anonymous access is limited to exact paths`(body: String, exact: Bool, below: Bool) throws {
    let configuration = try parse(body)
    #expect(configuration.allowsAnonymousRequests(to: "/livez") == exact)
    #expect(configuration.allowsAnonymousRequests(to: "/livez/ping") == below)
  }

  @Test func `expressions map claims to a user`() throws {
    let entry = """
      \(Self.issuer), claimMappings: {username: {expression: claims.email}, uid: {claim: sub}, \
      groups: {expression: "claims.roles.split(',')"}, extra: [\
      {key: a.example/team, valueExpression: claims.org.team__dash__name}, \
      {key: a.example/none, valueExpression: "claims.?none.orValue('')"}]}, \
      claimValidationRules: [{expression: "claims.?email_verified.orValue(true) == true"}]
      """
    let claims: JSONValue = ["email": "a@b", "roles": "x,,y", "org": ["team-name": "red"]]
    #expect(
      try user(entry, claims)
        == UserInfo(
          name: "a@b", uid: "ann", groups: ["x", "y", "system:authenticated"],
          extra: [.init(name: "a.example/team", values: ["red"])]))
    let changes: [JSONValue] = [["email_verified": false], ["email": ""], ["email": 1], ["org": 1]]
    for change in changes { #expect(try user(entry, claims, change) == nil) }
  }

  @Test(arguments: [("", "failed"), (", message: denied", "failed: denied")])
  func `the error of a rule ends with its message, if any`(field: String, ending: String) throws {
    let body = "jwt: [{\(Self.minimal), userValidationRules: [{expression: '1 > 2'\(field)}]}]"
    let settings = try #require(try parse(body).issuers.first)
    #expect(throws: OIDCSettings.InvalidTokenError("validation expression '1 > 2' \(ending)")) {
      try settings.user(of: ["iss": "https://id.example", "aud": "a", "sub": "ann"])
    }
  }

  @Test(arguments: ["system:masters", "system:node:n1", "keelson:addon:monitoring"])
  func `no mapping yields a reserved user or group`(name: String) throws {
    let (head, tail) = (name.prefix(3), JSONValue.string(String(name.dropFirst(3))))
    for mapping in ["{claim: x, prefix: '\(head)'}", "{expression: \"'\(head)' + claims.x\"}"] {
      for fields in ["username: \(mapping)", "\(Self.username), groups: \(mapping)"] {
        let entry = "\(Self.issuer), claimMappings: {\(fields)}"
        #expect(try user(entry, ["x": tail]) == nil)
        #expect(try user(entry, ["x": "tems"]) != nil)
      }
    }
  }

  @Test func `a rule that is false or fails rejects the token`() throws {
    let entry = """
      \(Self.minimal), claimValidationRules: [{expression: "claims.exp - claims.nbf <= 60"}], \
      userValidationRules: [{expression: "!user.username.startsWith('system:')"}]
      """
    #expect(try user(entry, ["nbf": 1, "exp": 61])?.name == "ann")
    #expect(try user(entry, ["nbf": 1, "exp": 62]) == nil)
    #expect(try user(entry, ["exp": 61]) == nil)
    #expect(try user(entry, ["nbf": 1, "exp": 61, "sub": "system:admin"]) == nil)
  }
}
