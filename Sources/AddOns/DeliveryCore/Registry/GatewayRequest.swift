public import Base
public import HTTP
public import JSON

/// A pod's request to the registry gateway, which authenticates pods so that they do not need the
/// registry's password.
///
/// A token identifies the pod's namespace. The pod may pull any image, because it may run any
/// image, and may push to the repositories under `NAMESPACE/`. It may not delete or list
/// repositories.
public struct GatewayRequest: Sendable {
  private let head: HTTP1RequestHead

  /// The audience of the pods' registry tokens. The API server does not accept these tokens.
  public static let audience = "keelson.dev/registry"

  private static let forwardedFields: Set<Bytes> = [
    "host", "accept", "range", "content-type", "content-length", "content-range",
    "transfer-encoding",
  ]

  /// An error response from the gateway itself.
  public struct Rejection: Error, Hashable, Sendable {
    public let status: StatusCode
    let message: String

    public init(_ status: StatusCode, _ message: String) {
      self.status = status
      self.message = message
    }

    /// The complete HTTP response, with an error in the format of the OCI distribution
    /// specification.
    public var encoded: Bytes {
      let body: JSONValue = ["errors": [["code": "DENIED", "message": .string(message)]]]
      let fields: HeaderFields = [
        "content-type": "application/json", "www-authenticate": #"Basic realm="keelson""#,
      ]
      var response = ByteBuffer()
      HTTP1Writer.writeResponse(
        status, fields, body: Bytes(body.text()), keepAlive: false, into: &response)
      return response.take()
    }
  }

  public init(_ head: HTTP1RequestHead) { self.head = head }

  /// Returns the TokenReview that identifies the caller. The token is sent as the password.
  public func makeTokenReview() throws(Rejection) -> JSONValue {
    let words = head.fields["authorization"]?.text.split(byte: " ") ?? []
    guard words.count == 2, words[0] == "Basic", let login = Base64.decode(String(words[1])),
      let token = login.text.split(byte: ":").last
    else {
      throw Rejection(.unauthorized, "log in with a pod's service account token as the password")
    }
    return [
      "apiVersion": "authentication.k8s.io/v1", "kind": "TokenReview",
      "spec": ["token": .string(String(token)), "audiences": [.string(Self.audience)]],
    ]
  }

  /// Throws unless the completed review identifies a caller that may make this request.
  public func authorize(by review: JSONValue) throws(Rejection) {
    let status = review["status"]
    let user = status?["user"]?["username"]?.string?.split(byte: ":") ?? []
    guard status?["authenticated"] == true, status?["audiences"] == [.string(Self.audience)],
      user.count == 4, user.starts(with: ["system", "serviceaccount"])
    else {
      throw Rejection(.unauthorized, "the token is not valid for the audience \(Self.audience)")
    }
    let namespace = user[2]
    let isAllowed =
      switch head.method {
      case "GET", "HEAD": head.target == "/v2/" || !repository.isEmpty
      case "POST", "PATCH", "PUT": repository.count > 1 && repository[0] == namespace
      default: false
      }
    guard isAllowed else {
      throw Rejection(
        .forbidden, "this pod may only pull images and push to repositories under \(namespace)/")
    }
  }

  /// Returns the request head to send to the registry. It has `Connection: close`, so that no
  /// further request can follow on the connection.
  public func forwardedHead(password: Bytes) -> Bytes {
    var fields = HeaderFields(head.fields.filter { Self.forwardedFields.contains($0.name) })
    let login = Base64.encode(Bytes("\(RegistryServerRole.user):\(password.text)"))
    fields.append("authorization", Bytes("Basic \(login)"))
    fields.append("connection", "close")
    var buffer = ByteBuffer()
    HTTP1Writer.writeRequest(method: head.method, target: head.target, fields, into: &buffer)
    return buffer.take()
  }

  /// Writes a part of the body, with chunked encoding if the request uses it. Nil marks the end of
  /// the body.
  public func writeBodyPart(_ part: Bytes?, into buffer: inout ByteBuffer) {
    guard head.fields["transfer-encoding"] != nil else { return buffer.write(part ?? Bytes()) }
    guard let part else { return HTTP1Writer.writeLastChunk(into: &buffer) }
    HTTP1Writer.writeChunk(part, into: &buffer)
  }

  /// The components of the repository name. Empty if the registry might parse the path differently.
  private var repository: [Substring] {
    let path = head.target.text.prefix { $0 != "?" }
    let parts = path.split(byte: "/", omittingEmptySubsequences: false).dropFirst(2)
    guard path.hasPrefix("/v2/"), !parts.dropLast().contains(""),
      !parts.contains(where: { $0.hasPrefix(bytes: ".") }),
      path.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "/._-:".contains($0)) })
    else { return [] }
    let routes: [[Substring]] = [["blobs", "uploads"], ["blobs"], ["manifests"], ["tags"]]
    let route = routes.first { parts.dropLast().suffix($0.count).elementsEqual($0) }
    return route.map { Array(parts.dropLast($0.count + 1)) } ?? []
  }
}
