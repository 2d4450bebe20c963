import Base
import Cryptography
import HTTP
import JSON
import KubeClientCore
import Linux
import Transport

/// The requests that obtain one certificate (RFC 8555 section 7). The nodes respond to HTTP-01
/// challenges without further setup, because they know the account's thumbprint.
struct ACMESession {
  private let http: HTTPClient
  private let key: ACMEKey
  private var directory = JSONValue.null
  private var accountURL: String?
  private var nonce: String?
  private let deadline = Machine.now() + .seconds(300)

  struct Failure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
  }

  private static let timeout = Duration.seconds(30)
  private static let nonceRetriesMax = 20

  /// Creates the account, or finds the one that has the key.
  init(server: String, email: String?, key: ACMEKey, http: HTTPClient) async throws {
    (self.http, self.key) = (http, key)
    let response = try await http.send(
      "GET", URL(server), fields: Self.fields, timeout: Self.timeout)
    directory = (try? JSONValue(parsing: response.body)) ?? .null
    guard directory["newOrder"]?.string != nil else {
      throw Failure("\(server) is not an ACME directory (status \(response.status.rawValue))")
    }
    let account: JSONValue = [
      "termsOfServiceAgreed": true, "contact": .texts(email.map { ["mailto:" + $0] } ?? []),
    ]
    accountURL = try await post(account, to: directory["newAccount"]?.string).fields["location"]?
      .text
  }

  /// Returns the certificate chain in PEM.
  mutating func order(_ hosts: [String], request: Bytes) async throws -> Bytes {
    let identifiers: [JSONValue] = hosts.map { ["type": "dns", "value": .string($0)] }
    let response = try await post(
      ["identifiers": .array(identifiers)], to: directory["newOrder"]?.string)
    let (order, url) = (try JSONValue(parsing: response.body), response.fields["location"]?.text)
    let authorizations = order.at("authorizations").elements.map(\.string)
    for url in authorizations {
      let authorization = try await JSONValue(parsing: post(to: url).body)
      let challenge = authorization.at("challenges").elements.first { $0["type"] == "http-01" }
      if authorization["status"] == "pending", challenge?["status"] != "processing" {
        _ = try await post([:], to: challenge?["url"]?.string)
      }
    }
    for url in authorizations { _ = try await poll(url, until: "valid") }
    _ = try await poll(url, until: "ready")
    _ = try await post(["csr": .string(Base64.encodeURL(request))], to: order["finalize"]?.string)
    let certificate = try await poll(url, until: "valid")["certificate"]?.string
    return try await post(to: certificate).body
  }

  private mutating func poll(_ url: String?, until status: JSONValue) async throws -> JSONValue {
    while Machine.now() < deadline {
      let response = try await post(to: url)
      let object = try JSONValue(parsing: response.body)
      if object["status"] == status { return object }
      guard object["status"] == "pending" || object["status"] == "processing" else {
        let details = ([object] + object.at("challenges").elements).compactMap {
          $0.at("error", "detail").string
        }
        let subject = object.at("identifier", "value").string ?? "the order"
        throw Failure(
          "the CA cannot validate \(subject): \(details.first ?? object.at("status").text())")
      }
      let seconds = response.fields["retry-after"].flatMap { Int($0.text) } ?? 1
      try await Task.sleep(for: .seconds(min(max(seconds, 1), 30)))
    }
    throw Failure("the CA did not complete the order within 5 minutes")
  }

  /// Sends a signed request. Without a payload, it reads the resource.
  private mutating func post(_ payload: JSONValue = .null, to url: String?) async throws
    -> HTTPResponse
  {
    guard let url, url.hasPrefix(bytes: "https://") else {
      throw Failure("the CA's response lacks a required HTTPS URL")
    }
    for _ in 0..<Self.nonceRetriesMax {
      if nonce == nil {
        let source = try URL(directory["newNonce"]?.string ?? "")
        nonce = try await http.send("GET", source, fields: Self.fields, timeout: Self.timeout)
          .fields["replay-nonce"]?.text
      }
      let response = try await http.send(
        "POST", URL(url), fields: Self.fields, body: signed(payload, for: url),
        timeout: Self.timeout)
      nonce = response.fields["replay-nonce"]?.text
      if response.status.rawValue < 300 { return response }
      let problem = (try? JSONValue(parsing: response.body)) ?? .null
      guard problem["type"] == "urn:ietf:params:acme:error:badNonce" else {
        throw Failure(
          "the CA returned status \(response.status.rawValue): \(problem["detail"]?.string ?? "no details")"
        )
      }
    }
    throw Failure("the CA rejected \(Self.nonceRetriesMax) of its own nonces")
  }

  private static let fields: HeaderFields = [
    "content-type": "application/jose+json", "user-agent": Bytes("keelson/\(ProductVersion.text)"),
  ]

  private func signed(_ payload: JSONValue, for url: String) throws -> Bytes {
    let identity: JSONValue =
      try accountURL.map { ["kid": .string($0)] } ?? ["jwk": JSONValue(parsing: Bytes(key.webKey))]
    let header = Base64.encodeURL(
      Bytes(identity.merging(["alg": "ES256", "nonce": .text(nonce), "url": .string(url)]).text()))
    let body = payload.isNull ? "" : Base64.encodeURL(Bytes(payload.text()))
    let signature = Base64.encodeURL(try key.sign(Bytes("\(header).\(body)")))
    let message: JSONValue = [
      "protected": .string(header), "payload": .string(body), "signature": .string(signature),
    ]
    return Bytes(message.text())
  }
}
