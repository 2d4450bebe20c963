public import Base
public import HTTP
public import JSON

/// Identifies a request within one API server process.
public struct RequestID: Hashable, Comparable, Sendable {
  public let number: UInt64

  public init(_ number: UInt64) {
    self.number = number
  }

  public static func < (left: RequestID, right: RequestID) -> Bool { left.number < right.number }
}

/// A complete request as `APIServer` received it.
public struct APIRequest: Sendable {
  public let method: String
  /// The path and query as received, percent-encoded.
  public let target: String
  /// The parsed method and target, or nil if they are invalid.
  public let info: RequestInfo?
  public var fields: HeaderFields
  public var body: Bytes
  /// The client's verified certificate, or nil if it presented none.
  public var certificate: ClientCertificate?
  /// The client's IP address.
  public var address = ""
  /// The host and port that the client used to reach this server, or empty if it sent none.
  public var authority = ""

  public init(
    method: String, target: String, fields: HeaderFields = HeaderFields(), body: Bytes = Bytes()
  ) {
    self.method = method
    self.target = target
    info = RequestInfo(method: method, target: target)
    self.fields = fields
    self.body = body
  }
}

/// The identity in a verified client certificate. The CN is the user name, and the O values are the
/// groups.
public struct ClientCertificate: Equatable, Sendable {
  public let commonName: String
  public let organizations: [String]
  /// The SHA-256 of the DER certificate in lowercase hexadecimal, or empty if unknown.
  public let fingerprint: String
  public let notAfter: WallTime?

  public init(
    commonName: String, organizations: [String], fingerprint: String = "", notAfter: WallTime? = nil
  ) {
    self.commonName = commonName
    self.organizations = organizations
    self.fingerprint = fingerprint
    self.notAfter = notAfter
  }
}

/// A complete response.
public struct APIResponse: Hashable, Sendable {
  public var status: StatusCode
  public var fields: HeaderFields
  public var body: Bytes

  public init(_ status: StatusCode, _ fields: HeaderFields = HeaderFields(), body: Bytes = Bytes())
  {
    self.status = status
    self.fields = fields
    self.body = body
  }
}

extension APIResponse {
  public init(json: JSONValue) {
    self.init(.ok, ["content-type": "application/json"], body: Bytes(json.text()))
  }
}
