public import Base

/// The reason why a request is not a valid gRPC call.
public enum GRPCRequestError: Error, Equatable, Sendable {
  /// The method is not POST. Respond with HTTP status 405.
  case notPost
  /// The content type is not `application/grpc`. Respond with HTTP status 415 (PROTOCOL-HTTP2.md).
  case notGRPC
  /// The call fails with this status, because of a malformed `grpc-timeout` or an unsupported
  /// encoding.
  case rejected(GRPCStatus)
}

/// The header section of a gRPC call (grpc/doc/PROTOCOL-HTTP2.md).
public struct GRPCRequest: Equatable, Sendable {
  /// `/package.Service/Method`.
  public let path: Bytes
  /// The value of `grpc-timeout`, or nil if there is no deadline.
  public let timeoutNanoseconds: UInt64?
  public let usesGzip: Bool
  /// The received header fields, which are the call's metadata.
  public let fields: HeaderFields

  public init(_ fields: HeaderFields) throws(GRPCRequestError) {
    guard fields[FieldName.method] == FieldName.post else { throw .notPost }
    guard let type = fields[FieldName.contentType], Self.isGRPC(type) else { throw .notGRPC }
    let coding = fields[FieldName.grpcEncoding]
    usesGzip = coding == FieldName.gzip
    if let coding, !usesGzip, coding != FieldName.identity {
      let text = "grpc: Decompressor is not installed for grpc-encoding \"\(coding.text)\""
      throw .rejected(GRPCStatus(.unimplemented, text))
    }
    self.fields = fields
    path = fields[FieldName.path] ?? Bytes()
    if let text = fields[FieldName.grpcTimeout] {
      guard let timeout = Self.parseNanoseconds(timeout: text) else {
        throw .rejected(GRPCStatus(.internalError, "malformed grpc-timeout: \(text.text)"))
      }
      timeoutNanoseconds = timeout
    } else {
      timeoutNanoseconds = nil
    }
  }

  /// Whether the type is `application/grpc`, optionally followed by "+subtype" or ";parameters".
  static func isGRPC(_ contentType: Bytes) -> Bool {
    let base = FieldName.applicationGRPC
    guard contentType.hasPrefix(base) else { return false }
    if contentType.count == base.count { return true }
    let next = contentType[base.count]
    return next == UInt8(ascii: "+") || next == UInt8(ascii: ";")
  }

  /// Parses a timeout of 1...8 digits and a unit (H, M, S, m, u or n). Saturates on overflow.
  public static func parseNanoseconds(timeout text: Bytes) -> UInt64? {
    guard (2...9).contains(text.count), let value = parseDecimal(text.prefix(text.count - 1)) else {
      return nil
    }
    let unit: UInt64
    switch text[text.count - 1] {
    case UInt8(ascii: "H"): unit = 3_600_000_000_000
    case UInt8(ascii: "M"): unit = 60_000_000_000
    case UInt8(ascii: "S"): unit = 1_000_000_000
    case UInt8(ascii: "m"): unit = 1_000_000
    case UInt8(ascii: "u"): unit = 1_000
    case UInt8(ascii: "n"): unit = 1
    default: return nil
    }
    let (product, overflow) = value.multipliedReportingOverflow(by: unit)
    return overflow ? .max : product
  }

  /// Formats a duration as a `grpc-timeout` value, rounded up to at most 8 digits.
  public static func timeoutValue(nanoseconds: UInt64) -> Bytes {
    var value = nanoseconds
    for (factor, unit) in [(1, "n"), (1000, "u"), (1000, "m"), (1000, "S"), (60, "M"), (60, "H")] {
      let factor = UInt64(factor)
      value = value / factor + (value % factor == 0 ? 0 : 1)
      if value <= 99_999_999 { return Bytes("\(value)\(unit)") }
    }
    return "99999999H"
  }

  /// Returns the request headers for a client's call. `path` is `/package.Service/Method`.
  public static func headers(path: Bytes, authority: Bytes, scheme: Bytes) -> HeaderFields {
    [
      FieldName.method: FieldName.post, FieldName.scheme: scheme, FieldName.path: path,
      FieldName.authority: authority, FieldName.contentType: FieldName.applicationGRPC,
      FieldName.te: FieldName.trailers,
    ]
  }
}
