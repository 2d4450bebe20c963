public import Base

/// Status codes of gRPC (grpc/doc/statuscodes.md).
public enum GRPCStatusCode: UInt32, CaseIterable, Sendable {
  case ok, cancelled, unknown, invalidArgument, deadlineExceeded, notFound, alreadyExists
  case permissionDenied, resourceExhausted, failedPrecondition, aborted, outOfRange
  case unimplemented, internalError, unavailable, dataLoss, unauthenticated
}

/// The final status of a gRPC call.
public struct GRPCStatus: Error, Hashable, Sendable {
  /// A raw number, because peers may send codes outside `GRPCStatusCode`. Those count as
  /// `.unknown`.
  public let code: UInt32
  /// Plain text; percent-encoded on the wire.
  public let message: String

  public init(code: UInt32, message: String = "") {
    self.code = code
    self.message = message
  }

  public init(_ code: GRPCStatusCode, _ message: String = "") {
    self.init(code: code.rawValue, message: message)
  }

  public static let ok = GRPCStatus(.ok)

  /// Reads the status from a response's trailers, or from its headers if it is "Trailers-Only".
  ///
  /// Without a valid `grpc-status` the HTTP status is mapped
  /// (grpc/doc/http-grpc-status-mapping.md).
  public init(trailers: HeaderFields, httpStatus: Bytes?) {
    if let text = trailers[FieldName.grpcStatus], let code = parseDecimal(text),
      code <= UInt64(UInt32.max)
    {
      let message =
        trailers[FieldName.grpcMessage].map { GRPCMessagePercentEncoding.decode($0).text } ?? ""
      self.init(code: UInt32(code), message: message)
      return
    }
    let code: GRPCStatusCode =
      switch httpStatus {
      case "400": .internalError
      case "401": .unauthenticated
      case "403": .permissionDenied
      case "404": .unimplemented
      case "429", "502", "503", "504": .unavailable
      default: .unknown
      }
    let status = httpStatus?.text ?? "none"
    self.init(code, "no grpc-status in the response; HTTP status \(status)")
  }

  public var trailers: HeaderFields {
    var fields: HeaderFields = ["grpc-status": Bytes(String(code))]
    if !message.isEmpty {
      fields.append("grpc-message", GRPCMessagePercentEncoding.encode(Bytes(message)))
    }
    return fields
  }
}

/// The encoding of `grpc-message`: "%" and all bytes other than printable ASCII become %XX
/// (PROTOCOL-HTTP2.md).
enum GRPCMessagePercentEncoding {
  static func encode(_ bytes: Bytes) -> Bytes {
    let digits = Array("0123456789ABCDEF".utf8)
    var coded = ByteBuffer(capacity: bytes.count)
    for offset in 0..<bytes.count {
      let byte = bytes[offset]
      if (0x20...0x7E).contains(byte) && byte != UInt8(ascii: "%") {
        coded.write(byte)
      } else {
        coded.write(UInt8(ascii: "%"))
        coded.write(digits[Int(byte >> 4)])
        coded.write(digits[Int(byte & 15)])
      }
    }
    return coded.take()
  }

  /// Leaves invalid escapes unchanged, as the protocol requires.
  static func decode(_ bytes: Bytes) -> Bytes {
    var plain = ByteBuffer(capacity: bytes.count)
    var offset = 0
    while offset < bytes.count {
      if bytes[offset] == UInt8(ascii: "%"), offset + 2 < bytes.count,
        let high = bytes[offset + 1].hexDigitValue, let low = bytes[offset + 2].hexDigitValue
      {
        plain.write(high << 4 | low)
        offset += 3
      } else {
        plain.write(bytes[offset])
        offset += 1
      }
    }
    return plain.take()
  }
}
