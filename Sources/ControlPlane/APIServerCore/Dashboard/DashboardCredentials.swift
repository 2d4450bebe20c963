public import Base
import HTTP
import JSON

/// The credentials that were used to request a dashboard link.
///
/// Each request of the resulting session is authenticated with these credentials. So a session ends
/// when its token expires or is revoked, and can impersonate only while RBAC allows it.
public struct DashboardCredentials: Equatable, Sendable {
  private static let version: JSONValue = 1

  private let certificate: ClientCertificate?
  private let fields: [HeaderField]
  /// The time at which the link or session expires.
  public private(set) var expiry = WallTime(milliseconds: 0)

  /// Copies the request's credentials. They are expired until `withLifetime` gives them a lifetime.
  public init(of request: APIRequest) {
    certificate = request.certificate
    fields = request.fields.filter(Self.isCredential)
  }

  /// Returns the same credentials with a new lifetime, which ends no later than the certificate's.
  public func withLifetime(seconds: Int64, from now: WallTime) -> DashboardCredentials {
    let requestedExpiry = WallTime(milliseconds: now.milliseconds + seconds * 1000)
    var credentials = self
    credentials.expiry = min(requestedExpiry, certificate?.notAfter ?? requestedExpiry)
    return credentials
  }

  /// Returns the request with these credentials instead of its own. A request with a client
  /// certificate is returned unchanged, because responses proxied from pods are not sandboxed for a
  /// browser that has one.
  public func applied(to request: APIRequest) -> APIRequest {
    guard request.certificate == nil else { return request }
    var request = request
    request.certificate = certificate
    request.fields = HeaderFields(request.fields.filter { !Self.isCredential($0) } + fields)
    return request
  }

  private static func isCredential(_ field: HeaderField) -> Bool {
    field.name == "authorization" || field.name.hasPrefix("impersonate-")
  }

  // MARK: - The stored form

  /// The JSON encoding. It may contain a bearer token, so it must be encrypted before it is stored.
  public var encoded: Bytes {
    let pairs = fields.map { JSONValue.array([.string($0.name.text), .string($0.value.text)]) }
    let json: JSONValue = [
      "version": Self.version, "expiry": .number(JSONNumber(expiry.milliseconds)),
      "certificate": certificate?.json ?? .null, "fields": .array(pairs),
    ]
    return Bytes(json.text())
  }

  /// Fails unless the text was written by `encoded` in this version.
  public init?(decoding text: Bytes) {
    guard let json = try? JSONValue(untrusted: text), json["version"] == Self.version,
      let milliseconds = json["expiry"]?.int64, let pairs = json["fields"]?.array
    else { return nil }
    expiry = WallTime(milliseconds: milliseconds)
    certificate = json["certificate"].flatMap { ClientCertificate(json: $0) }
    fields = pairs.map { HeaderField(Bytes($0[0]?.string ?? ""), Bytes($0[1]?.string ?? "")) }
  }
}

extension ClientCertificate {
  fileprivate var json: JSONValue {
    [
      "commonName": .string(commonName), "fingerprint": .string(fingerprint),
      "organizations": .array(organizations.map(JSONValue.string)),
      "notAfter": notAfter.map { JSONValue.number(JSONNumber($0.milliseconds)) } ?? .null,
    ]
  }

  fileprivate init?(json: JSONValue) {
    guard let commonName = json["commonName"]?.string else { return nil }
    self.init(
      commonName: commonName,
      organizations: (json["organizations"]?.array ?? []).compactMap(\.string),
      fingerprint: json["fingerprint"]?.string ?? "",
      notAfter: json["notAfter"]?.int64.map { WallTime(milliseconds: $0) })
  }
}
