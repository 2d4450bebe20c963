import Base
import HTTP
import NetworkModel

/// The annotations for cross-origin resource sharing.
extension NginxAnnotations {
  private struct CORSSettings {
    var origins: [String]?
    var methods: String?
    var headers: String?
    var exposedHeaders: String?
    var allowsCredentials: Bool?
    var maxAge: Int64?
  }

  private static let expectedOrigins = "origins such as https://example.com"

  mutating func readCORS() -> [RouteFilter] {
    guard let settings = policy.nginx == nil ? readOwnCORS() : readNginxCORS() else { return [] }
    let defaultHeaders =
      "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,"
      + "Content-Type,Range,Authorization"
    let headers: [(String, String?)] = [
      ("allow-methods", settings.methods ?? "GET, PUT, POST, DELETE, PATCH, OPTIONS"),
      ("allow-headers", settings.headers ?? defaultHeaders),
      ("expose-headers", settings.exposedHeaders),
      ("allow-credentials", settings.allowsCredentials == false ? nil : "true"),
      ("max-age", String(settings.maxAge ?? 1_728_000)),
    ]
    return [
      .cors(
        origins: settings.origins ?? ["*"],
        headers: headers.compactMap { name, value in value.map { ("access-control-\(name)", $0) } })
    ]
  }

  private mutating func readOwnCORS() -> CORSSettings? {
    guard reader.readBool("enable-cors") == true else { return nil }
    let errorCount = reader.errors.count
    func readNames(_ name: String) -> String? {
      reader.readList(name, of: "names") { RouteFilter.isHTTPToken($0) ? $0 : nil }?
        .joined(separator: ", ")
    }
    let origins = reader.readList("cors-allow-origin", of: Self.expectedOrigins) {
      $0 == "*" || (try? URL($0))?.target == "/" ? ($0.removingSuffix("/") ?? $0).lowercased() : nil
    }
    let settings = CORSSettings(
      origins: origins, methods: readNames("cors-allow-methods"),
      headers: readNames("cors-allow-headers"), exposedHeaders: readNames("cors-expose-headers"),
      allowsCredentials: reader.readBool("cors-allow-credentials"),
      maxAge: reader.readInteger("cors-max-age", in: 0...Int64(Int32.max)))
    // Do not fall back to the defaults, which could allow more than the invalid value was meant to.
    return reader.errors.count == errorCount ? settings : nil
  }

  // MARK: - The syntax of ingress-nginx

  /// Reads the settings as ingress-nginx does, which replaces each invalid one with its default.
  /// Invalid origins and credentials are the exception, because their defaults allow the most.
  private mutating func readNginxCORS() -> CORSSettings? {
    guard readUntrimmed("enable-cors", "true or false", NginxValidation.bool) == true else {
      return nil
    }
    func readNames(_ name: String, where isValid: (String) -> Bool) -> String? {
      readUntrimmed(name, "a comma-separated list of names on one line") {
        isValid($0) ? String($0.trimmed) : nil
      }
    }
    return CORSSettings(
      origins: readNginxOrigins(),
      methods: readNames("cors-allow-methods") {
        Self.isList($0, punctuation: "") && !$0.utf8.contains(where: Self.isDigit)
      },
      headers: readNames("cors-allow-headers") { NginxValidation.consists($0, of: "-_, ") },
      exposedHeaders: readNames("cors-expose-headers") { Self.isList($0, punctuation: "-_*") },
      allowsCredentials: readNginxCredentials(),
      maxAge: readUntrimmed("cors-max-age", "a number") { Int64($0) })
  }

  /// Parses a value with its surrounding white space, which ingress-nginx validates too.
  private mutating func readUntrimmed<Value>(
    _ name: String, _ expected: String, _ parse: (String) -> Value?
  ) -> Value? {
    let text = reader.annotations[AnnotationReader.prefix + name] ?? ""
    return reader.readValue(name, expected) { _ in parse(text) }
  }

  private mutating func readUntrimmed(_ name: String) -> String? {
    readUntrimmed(name, "text") { $0 }
  }

  /// Returns nil if the annotation is absent.
  private mutating func readNginxCredentials() -> Bool? {
    let name = "cors-allow-credentials"
    guard let text = readUntrimmed(name) else { return nil }
    if let value = NginxValidation.bool(text) { return value }
    if ["true", "on", "yes"].contains(text.trimmed.lowercased()) { return true }
    let warning =
      "\(AnnotationReader.prefix)\(name) is not true or false, so credentials are not allowed; "
      + "ingress-nginx would allow them"
    corsWarnings.append(warning)
    corsDifferences.append(warning)
    return false
  }

  /// Returns nil if every origin is allowed. Invalid items are skipped.
  private mutating func readNginxOrigins() -> [String]? {
    let key = AnnotationReader.prefix + "cors-allow-origin"
    guard let text = readUntrimmed("cors-allow-origin") else { return nil }
    if text.trimmed == "$http_origin" {
      corsWarnings.append("\(key) is $http_origin, which means * and allows every origin")
      return nil
    }
    let items = text.split(byte: ",").map { String($0.trimmed) }.filter { !$0.isEmpty }
    if items.contains("*") { return nil }
    var warning = "\(key) allows only its items that are \(Self.expectedOrigins)"
    if let index = items.firstIndex(where: { !Self.isOrigin($0) }) {
      warning += ", and item \(index + 1) is not"
    }
    if !Self.passesOriginValidation(text.replacing(bytes: " ", with: "")) {
      warning += "; ingress-nginx would reject the value and allow all origins"
      corsWarnings.append(warning)
      corsDifferences.append(warning)
    } else if !items.allSatisfy(Self.isOrigin) {
      corsWarnings.append(warning)
    }
    return items.filter(Self.isOrigin).map { $0.lowercased() }
  }

  /// Returns whether a text has only schemes, wildcards, names, ports and commas.
  private static func passesOriginValidation(_ text: String) -> Bool {
    let bytes = Array(text.utf8)
    func isSchemeEnd(_ index: Int) -> Bool {
      index > 0 && (0x61...0x7A).contains(bytes[index - 1])
        && bytes[index...].starts(with: "://".utf8)
    }
    return NginxValidation.consists(text, of: "-.,*:/")
      && bytes.indices.allSatisfy { index in
        let next = index + 1 < bytes.count ? bytes[index + 1] : 0
        switch bytes[index] {
        case UInt8(ascii: "*"): return next == UInt8(ascii: ".")
        case UInt8(ascii: ":"): return isDigit(next) || isSchemeEnd(index)
        case UInt8(ascii: "/"): return isSchemeEnd(index - 1) || isSchemeEnd(index - 2)
        default: return true
        }
      }
  }

  private static func isOrigin(_ text: String) -> Bool {
    guard let (scheme, rest) = text.split(atFirst: ":"),
      let authority = String(rest).removingPrefix("//")
    else { return text == "null" }
    let address = authority.removingPrefix("*.") ?? authority
    let (host, port) = address.split(atFirst: ":") ?? (address[...], "0")
    return !scheme.isEmpty && scheme.utf8.allSatisfy { (0x61...0x7A).contains($0) }
      && NginxValidation.consists(String(host), of: "-.") && port.utf8.allSatisfy(isDigit)
  }

  /// Returns whether a text has words that are separated by a comma, a space, or both.
  private static func isList(_ text: String, punctuation: String) -> Bool {
    let list = String(text.trimmed)
    return NginxValidation.consists(text, of: punctuation + ", ") && !list.hasPrefix(bytes: ",")
      && !["  ", " ,", ",,"].contains { list.contains(bytes: $0) }
  }

  private static func isDigit(_ byte: UInt8) -> Bool { (0x30...0x39).contains(byte) }
}
