public import Base

/// The names in a certification request (PKCS #10, RFC 2986).
///
/// A certificate is built only from these values and the request's key. So no name can reach a
/// certificate without validation.
public struct CertificateRequestNames: Hashable, Sendable {
  public struct Attribute: Hashable, Sendable {
    /// The last number of its object identifier below 2.5.4 (X.520): 3 for CN, 10 for O.
    public let number: UInt8
    public let text: String
  }

  /// One subject alternative name (RFC 5280 section 4.2.1.6).
  public struct AlternativeName: Hashable, Sendable {
    public let form: Form
    public let value: Bytes

    /// The raw value is the ASN.1 tag.
    public enum Form: UInt8, Sendable {
      case email = 0x81
      case host = 0x82
      case uri = 0x86
      case address = 0x87
    }
  }

  /// The complete request. Its signature has not been checked.
  public let der: Bytes
  public private(set) var subject: [Attribute] = []
  public private(set) var alternativeNames: [AlternativeName] = []
  /// The DER encoding of exactly the `alternativeNames`, or empty if there are none.
  public private(set) var alternativeNamesDER = Bytes()

  /// The user name. If there are several common names, the last one counts, as in authentication.
  public var commonName: String { subject.last { $0.number == 3 }?.text ?? "" }
  /// The user's groups.
  public var organizations: [String] { subject.filter { $0.number == 10 }.map(\.text) }

  private typealias Malformed = DERElement.MalformedError
  /// CN, serialNumber, C, L, ST, street, O, OU and postalCode: the attributes that Kubernetes
  /// preserves.
  private static let supportedAttributes: Set<UInt8> = [3, 5, 6, 7, 8, 9, 10, 11, 17]
  /// UTF8String, NumericString, PrintableString, TeletexString and IA5String.
  private static let textTags: Set<UInt8> = [0x0C, 0x12, 0x13, 0x14, 0x16]
  /// The object identifier 1.2.840.113549.1.9.14.
  private static let extensionRequest: [UInt8] = [42, 134, 72, 134, 247, 13, 1, 9, 14]
  /// The object identifier 2.5.29.17.
  private static let subjectAltName: [UInt8] = [85, 29, 17]

  /// Parses the first request in a PEM text. Fails if there is none or it is malformed.
  public init?(pem: Bytes) {
    let lines = pem.text.split(whereSeparator: \.isNewline)
    guard let first = lines.firstIndex(of: "-----BEGIN CERTIFICATE REQUEST-----"),
      let last = lines[first...].firstIndex(of: "-----END CERTIFICATE REQUEST-----"),
      let der = Base64.decode(lines[first + 1..<last].joined())
    else { return nil }
    self.der = der
    do throws(Malformed) {
      // The parts are the version, the subject, the key and the attributes.
      let parts =
        try DERElement.parseSequence(der).first?.childElements(of: DERElement.sequence) ?? []
      guard parts.count == 4 else { return nil }
      try read(subject: parts[1])
      try read(attributes: parts[3])
    } catch {
      return nil
    }
  }

  private mutating func read(subject name: DERElement) throws(Malformed) {
    for group in try name.childElements(of: DERElement.sequence) {
      for attribute in try group.childElements(of: DERElement.set) {
        let (type, value) = try attribute.identifierAndValue()
        guard type.dropLast() == [85, 4], Self.supportedAttributes.contains(type[2]) else {
          continue
        }
        guard Self.textTags.contains(value.tag), let text = value.content.utf8,
          !text.utf8.contains(0)
        else { throw Malformed() }
        subject.append(Attribute(number: type[2], text: text))
      }
    }
  }

  private mutating func read(attributes: DERElement) throws(Malformed) {
    for attribute in try attributes.childElements(of: 0xA0) {
      let (type, values) = try attribute.identifierAndValue()
      guard type == Self.extensionRequest,
        let list = try values.childElements(of: DERElement.set).first
      else { continue }
      for requested in try list.childElements(of: DERElement.sequence) {
        let (type, value) = try requested.identifierAndValue()
        if type == Self.subjectAltName { try read(alternativeNames: value) }
      }
    }
  }

  private mutating func read(alternativeNames value: DERElement) throws(Malformed) {
    guard value.tag == DERElement.octets, alternativeNames.isEmpty else { throw Malformed() }
    for name in try DERElement.parseSequence(value.content) {
      guard let form = AlternativeName.Form(rawValue: name.tag) else { throw Malformed() }
      let isWellFormed =
        form == .address
        ? [4, 16].contains(name.content.count)
        : name.content.array.allSatisfy { $0 > 32 && $0 < 127 }
      guard isWellFormed else { throw Malformed() }
      alternativeNames.append(AlternativeName(form: form, value: name.content))
    }
    if !alternativeNames.isEmpty { alternativeNamesDER = value.content }
  }
}
