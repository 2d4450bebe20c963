import Base
import JSON
import Objects

/// The claims of a service account token (RFC 7519), with Kubernetes' private claims under
/// `kubernetes.io`.
struct ServiceAccountClaims: Equatable, Sendable {
  var issuer: String
  var audiences: [String]
  /// Seconds since 1970, like all times in a token.
  var expires: Int64
  var notBefore: Int64
  var issuedAt: Int64
  /// The token's ID (`jti`), or empty if it has none.
  var id: String
  var namespace: String
  var account: ObjectReference
  /// The object whose deletion invalidates the token.
  var bound: BoundObject?
  /// The node of the bound pod, as information for the token's recipient.
  var node: ObjectReference?

  struct ObjectReference: Equatable, Sendable {
    var name: String
    var uid: String
  }

  enum BoundObject: Equatable, Sendable {
    case pod(ObjectReference)
    case secret(ObjectReference)
    case node(ObjectReference)
  }

  var subject: String { UserInfo.serviceAccountName(namespace, account.name) }

  /// Fails if the claims are not those of a service account token.
  init?(_ bytes: Bytes) {
    guard let json = try? JSONValue(parsing: bytes),
      let issuer = json["iss"]?.string, let subject = json["sub"]?.string,
      let expires = json["exp"]?.int64, let privateClaims = json["kubernetes.io"],
      let namespace = privateClaims["namespace"]?.string, !namespace.isEmpty,
      let account = ObjectReference(privateClaims["serviceaccount"]), !account.uid.isEmpty
    else { return nil }
    self.issuer = issuer
    audiences = json["aud"]?.string.map { [$0] } ?? (json["aud"]?.array ?? []).compactMap(\.string)
    self.expires = expires
    notBefore = json["nbf"]?.int64 ?? .min
    issuedAt = json["iat"]?.int64 ?? .min
    id = json["jti"]?.string ?? ""
    self.namespace = namespace
    self.account = account
    if let pod = ObjectReference(privateClaims["pod"]) {
      bound = .pod(pod)
      node = ObjectReference(privateClaims["node"])
    } else if let secret = ObjectReference(privateClaims["secret"]) {
      bound = .secret(secret)
    } else if let node = ObjectReference(privateClaims["node"]) {
      bound = .node(node)
    }
    guard subject == self.subject else { return nil }
  }

  init(
    issuer: String, audiences: [String], from: Int64, until: Int64, id: String,
    namespace: String, account: ObjectReference
  ) {
    self.issuer = issuer
    self.audiences = audiences
    expires = until
    notBefore = from
    issuedAt = from
    self.id = id
    self.namespace = namespace
    self.account = account
  }

  var bytes: Bytes {
    var privateClaims: [JSONObject.Member] = [.init(name: "namespace", value: .string(namespace))]
    if let node { privateClaims.append(.init(name: "node", value: node.json)) }
    switch bound {
    case .pod(let pod): privateClaims.append(.init(name: "pod", value: pod.json))
    case .secret(let secret): privateClaims.append(.init(name: "secret", value: secret.json))
    case .node(let node): privateClaims.append(.init(name: "node", value: node.json))
    case nil: break
    }
    privateClaims.append(.init(name: "serviceaccount", value: account.json))
    let json: JSONValue = [
      "aud": .strings(audiences), "exp": .number(expires), "iat": .number(issuedAt),
      "iss": .string(issuer), "jti": .string(id),
      "kubernetes.io": .object(JSONObject(privateClaims)),
      "nbf": .number(notBefore), "sub": .string(subject),
    ]
    return Bytes(json.text())
  }
}

extension ServiceAccountClaims.ObjectReference {
  init?(_ json: JSONValue?) {
    guard let name = json?["name"]?.string, !name.isEmpty else { return nil }
    self.init(name: name, uid: json?["uid"]?.string ?? "")
  }

  init(_ object: StoredObject) {
    self.init(name: object.meta.name, uid: object.meta.uid)
  }

  var json: JSONValue {
    var object = JSONObject([.init(name: "name", value: .string(name))])
    if !uid.isEmpty { object["uid"] = .string(uid) }
    return .object(object)
  }
}
