public import Base
internal import COpenSSL
internal import JSON

/// Client certificates that a server rejects although a trusted CA has signed them.
///
/// Unlike a CRL, it selects certificates by name, because no record of their serial numbers exists.
/// A server that trusts the CAs in `NAME.crt` reads the list from `NAME.denied.json`.
public struct CertificateDenyList: Hashable, Sendable {
  /// Certificates that have one of these DNS names are rejected.
  public var hostNames: [String] = []
  /// For each common name, the latest `notBefore` time that is rejected. This applies only to
  /// certificates that have no DNS name in `domain`.
  public var commonNames: [String: WallTime] = [:]

  /// The DNS domain of the names that identify the host to which a certificate was issued.
  public static let domain = ".host.keelson.invalid"

  public init() {}

  /// Returns the path of the list that belongs to a file of CA certificates.
  public static func path(forTrustedFile file: String) -> String {
    (file.removingSuffix(".crt") ?? file) + ".denied.json"
  }

  public var encoded: Bytes {
    let names = commonNames.sorted { $0.key < $1.key }.map {
      JSONObject.Member(name: $0.key, value: .number(JSONNumber($0.value.milliseconds)))
    }
    let value: JSONValue = [
      "hostNames": .array(hostNames.map(JSONValue.string)),
      "commonNames": .object(JSONObject(names)),
    ]
    return Bytes(value.text(.indented) + "\n")
  }

  public init?(decoding bytes: Bytes) {
    guard let value = try? JSONValue(parsing: bytes), let hosts = value["hostNames"]?.array,
      let names = value["commonNames"]?.object?.members
    else { return nil }
    hostNames = hosts.compactMap(\.string)
    for name in names {
      commonNames[name.name] = name.value.int64.map { WallTime(milliseconds: $0) }
    }
    guard hostNames.count == hosts.count, commonNames.count == names.count else { return nil }
  }

  init?(file path: String) {
    defer { ERR_clear_error() }
    guard let file = unsafe BIO_new_file(path, "rb") else { return nil }
    defer { unsafe BIO_free(file) }
    var (bytes, chunk): ([UInt8], [UInt8]) = ([], [UInt8](repeating: 0, count: 4096))
    // Safety: OpenSSL writes at most the length of `chunk`.
    while case let count = unsafe BIO_read(file, &chunk, 4096), count > 0 {
      bytes += chunk.prefix(Int(count))
    }
    self.init(decoding: Bytes(bytes))
  }

  public func denies(_ certificate: Certificate) -> Bool {
    // A name that starts with a dot matches every name in that domain.
    if certificate.hasAlternativeName(Self.domain) {
      return hostNames.contains(where: certificate.hasAlternativeName)
    }
    guard let name = certificate.identity?.commonName, let limit = commonNames[name] else {
      return false
    }
    return certificate.notBefore <= limit
  }
}
