import Base
import HTTP
import JSON

/// The addresses and templates of an `emailConfigs` entry, which produce a MIME message.
struct EmailMessage: Sendable {
  let server: URL
  let hello: String
  let sender: String
  let recipients: [String]
  private let addressFields: [String]
  private var headers = ["subject": MessageFieldTemplate(default: MessageFieldTemplate.title)]
  private var parts: [(subtype: String, text: MessageFieldTemplate)] = []

  private static let fields = [
    "to", "from", "smarthost", "hello", "authUsername", "authPassword", "authIdentity",
    "requireTLS", "tlsConfig", "headers", "text", "html", "sendResolved",
  ]
  private static let ownHeaders = [
    "from", "to", "date", "message-id", "mime-version", "content-type", "content-transfer-encoding",
  ]

  init(_ field: JSONField, errors: inout [JSONFieldError]) throws(JSONFieldError) {
    errors += field.ignoredMemberErrors(beside: Self.fields)
    guard let server = URL(scraping: "http://" + field["smarthost"].text), server.port != nil else {
      throw field["smarthost"].error("expected HOST:PORT, such as smtp.example.com:587")
    }
    self.server = server
    hello = field["hello"].value.string ?? "localhost"
    guard Self.isValidAddressPart(hello) else { throw field["hello"].error("expected a host name") }
    let (from, to) = (try Self.parseMailboxes(field["from"]), try Self.parseMailboxes(field["to"]))
    (sender, recipients) = (from[0].address, to.map(\.address))
    addressFields = [
      "From: " + from[0].field, "To: " + to.map(\.field).joined(separator: ",\r\n "),
    ]
    for header in field["headers"].elements {
      let name = header["key"].text.lowercased()
      guard Self.isValidAddressPart(name), !Self.ownHeaders.contains(name) else {
        errors.append(
          header["key"].error("cannot be set").appendingExplanation("The header is ignored"))
        continue
      }
      headers[name] = MessageFieldTemplate(
        header["value"], default: name == "subject" ? MessageFieldTemplate.title : "",
        errors: &errors)
    }
    let details = MessageFieldTemplate.details
    parts = [("plain", MessageFieldTemplate(field["text"], default: details, errors: &errors))]
    if !field["html"].text.isEmpty {
      let html = MessageFieldTemplate(
        field["html"], default: "<pre>\(details)</pre>", errors: &errors)
      parts.append(("html", html))
    }
  }

  /// Returns the message, in which no line starts with a period.
  func body(for message: JSONValue, id: String, at time: WallTime) -> String {
    var lines =
      addressFields + [
        "Date: \(time.httpDate.text.dropLast(3))+0000", "Message-ID: <\(id).\(sender)>",
        "MIME-Version: 1.0",
      ]
    for (name, text) in headers.sorted(by: { $0.key < $1.key }) {
      let value = Self.encodedHeaderValue(text.expand(message))
      lines.append("\(name.prefix(1).uppercased())\(name.dropFirst()): \(value)")
    }
    lines += ["Content-Type: multipart/alternative; boundary=part", ""]
    for (subtype, template) in parts {
      let escape = MessageFieldTemplate.htmlEscaper(subtype == "html" ? "&<>\"'" : "")
      let text = Array(template.expand(message, escape: escape).utf8)
      lines += [
        "--part", "Content-Type: text/\(subtype); charset=utf-8",
        "Content-Transfer-Encoding: base64", "",
      ]
      lines += stride(from: 0, to: text.count, by: 57).map {
        Base64.encode(Bytes(Array(text[$0...].prefix(57))))
      }
    }
    return (lines + ["--part--"]).joined(separator: "\r\n")
  }

  /// Parses a comma-separated list of `user@host` or `Name <user@host>`. The result is never empty.
  private static func parseMailboxes(_ field: JSONField) throws(JSONFieldError) -> [(
    address: String, field: String
  )] {
    try splitEntries(ofList: field.text).map { pieces throws(JSONFieldError) in
      guard let address = pieces.last, pieces.count <= 2, isValidAddressPart(address),
        address.split(byte: "@").count == 2
      else { throw field.error("expected addresses such as ops@example.com, separated by commas") }
      return (address, pieces.count == 2 ? "\(encodedWords(pieces[0])) <\(address)>" : address)
    }
  }

  /// Splits each entry of a list at its angle brackets. Within quotes, no character is a separator,
  /// and a backslash escapes the next one (RFC 5322 section 3.2.4).
  private static func splitEntries(ofList text: String) -> [[String]] {
    var (entries, pieces, piece): ([[String]], [String], [UInt8]) = ([], [], [])
    var (rest, isQuoted) = (Array((text + ",").utf8)[...], false)
    while let byte = rest.popFirst() {
      if byte == UInt8(ascii: "\"") {
        isQuoted.toggle()
      } else if isQuoted || !"<>,".utf8.contains(byte) {
        piece.append(isQuoted && byte == UInt8(ascii: "\\") ? rest.popFirst() ?? byte : byte)
      } else {
        pieces.append(String(Bytes(exchange(&piece, with: [])).text.trimmed))
        if byte == UInt8(ascii: ",") {
          entries.append(exchange(&pieces, with: []).filter { !$0.isEmpty })
        }
      }
    }
    return isQuoted ? [[]] : entries
  }

  private static func isValidAddressPart(_ text: String) -> Bool {
    !text.isEmpty && text.utf8.first != 0x2E
      && text.utf8.allSatisfy { (0x21..<0x7F).contains($0) && !":;<>{}()".utf8.contains($0) }
  }

  private static func encodedHeaderValue(_ text: String) -> String {
    let bytes = text.utf8.prefix(900).map { max($0, 0x20) }
    let line = String(String(decoding: bytes, as: UTF8.self).trimmed)
    let isPlain = line.utf8.allSatisfy { $0 < 0x7F && $0 != UInt8(ascii: "?") }
    return isPlain ? line : encodedWords(line)
  }

  /// Encodes header text by RFC 2047, which limits each word to 75 characters.
  private static func encodedWords(_ text: String) -> String {
    let scalars = Array(text.unicodeScalars)
    return stride(from: 0, to: scalars.count, by: 11).map { start in
      "=?utf-8?b?\(Base64.encode(Bytes(String(String.UnicodeScalarView(scalars[start...].prefix(11))))))?="
    }.joined(separator: "\r\n ")
  }
}
