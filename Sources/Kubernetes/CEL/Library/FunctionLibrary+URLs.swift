import Base

/// An absolute URL or an absolute path, as accepted by Go's `url.ParseRequestURI`.
private struct URLValue: OpaqueValue, CustomStringConvertible {
  static let typeName = "kubernetes.URL"
  static let errorPrefix = "URL parse error during conversion from string: "

  let description: String
  private(set) var scheme = ""
  /// The host, including the port and the brackets of an IPv6 address.
  private(set) var host = ""
  private(set) var path: Substring
  private let query: Substring

  init(_ text: String) throws(CELRuntimeError) {
    func parseError(_ reason: String) -> CELRuntimeError {
      .failed(Self.errorPrefix + "parse \(Value.quoted(Bytes(text))): \(reason)")
    }
    guard !text.utf8.contains(where: { $0 < 0x20 || $0 == 0x7F }) else {
      throw parseError("net/url: invalid control character in URL")
    }
    description = text
    let withoutFragment = text.prefix { $0 != "#" }
    path = withoutFragment.prefix { $0 != "?" }
    query = withoutFragment[path.endIndex...].dropFirst()
    let word = path.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || "+-.".contains($0)) }
    if word.first?.isLetter == true, path[word.endIndex...].first == ":" {
      (scheme, path) = (word.lowercased(), path[word.endIndex...].dropFirst())
    }
    guard path.first == "/" else {
      guard !scheme.isEmpty else {
        throw parseError(text.isEmpty ? "empty url" : "invalid URI for request")
      }
      // A URL such as mailto:somebody has no slash after its scheme, and so it has no path.
      path = ""
      return
    }
    if path.hasPrefix(bytes: "//") {
      let authority = path.dropFirst(2).prefix { $0 != "/" }
      (host, path) = (
        String(authority.split(byte: "@", omittingEmptySubsequences: false).last ?? ""),
        path[authority.endIndex...]
      )
    }
    if let invalid = host.first(where: " \"<>\\^`{|}".contains) {
      throw parseError("invalid character \"\(invalid)\" in host name")
    }
    guard host.first != "[" || host.contains("]") else { throw parseError("missing ']' in host") }
    guard port.allSatisfy({ $0.isASCII && $0.isNumber }) else {
      throw parseError("invalid port \":\(port)\" after host")
    }
    guard Self.unescaped(path) != nil else { throw parseError("invalid URL escape") }
  }

  private var colon: String.Index? {
    host.hasSuffix("]") ? nil : host.unicodeScalars.lastIndex(of: ":")
  }

  var port: String { colon.map { String(host[$0...].dropFirst()) } ?? "" }

  var hostName: String { host[..<(colon ?? host.endIndex)].filter { $0 != "[" && $0 != "]" } }

  var escapedPath: String {
    path.utf8.map { byte in
      let isPlain = (0x21..<0x7F).contains(byte) && !"\"<>\\^`{|}".utf8.contains(byte)
      return isPlain ? String(Unicode.Scalar(byte)) : "%" + Hex.encode(Bytes([byte])).uppercased()
    }.joined()
  }

  /// The query parameters as a map of lists. Malformed pairs are skipped.
  var parameters: Value {
    var values: [String: [Value]] = [:]
    for pair in query.split(byte: "&") where !pair.contains(";") {
      let parts = pair.split(byte: "=", maxSplits: 1, omittingEmptySubsequences: false)
        .map { Self.unescaped(String($0.map { $0 == "+" ? " " : $0 })[...]) }
      guard let name = parts[0], let value = parts.count == 2 ? parts[1] : "" else { continue }
      values[name, default: []].append(Value(value))
    }
    return .map(ValueMap(fields: values.keys.sorted().map { ($0, Value(values[$0] ?? [])) }))
  }

  private static func unescaped(_ text: Substring) -> String? {
    let parts = text.utf8.split(separator: UInt8(ascii: "%"), omittingEmptySubsequences: false)
    var bytes = Array(parts[0])
    for part in parts.dropFirst() {
      guard let byte = Hex.decode(String(decoding: part.prefix(2), as: UTF8.self)), byte.count == 1
      else { return nil }
      bytes += byte.array + part.dropFirst(2)
    }
    return Bytes(bytes).text
  }
}

extension FunctionLibrary {
  static func validationError(forURL text: String) -> String? {
    do {
      _ = try URLValue(text)
      return nil
    } catch {
      return String(error.description.dropFirst(URLValue.errorPrefix.count))
    }
  }

  mutating func addURLFunctions() {
    addParseAndTestFunctions("url", test: "isURL", resultSize: .likeFirst, URLValue.init)
    let parts: [(String, CELType, @Sendable (URLValue) -> Value)] = [
      (".getScheme", .string, { Value($0.scheme) }), (".getHost", .string, { Value($0.host) }),
      (".getHostname", .string, { Value($0.hostName) }), (".getPort", .string, { Value($0.port) }),
      (".getEscapedPath", .string, { Value($0.escapedPath) }),
      (".getQuery", .map(.string, .list(.string)), { $0.parameters }),
    ]
    for (name, result, part) in parts {
      addFunction(
        name, [URLValue.type], result, runtimeCost: { Double($0[0].plainText.utf8.count / 100) },
        resultSize: .atMost { 3 * $0[0] }
      ) { part($0.opaqueValue(0, URLValue.self)) }
    }
  }
}
