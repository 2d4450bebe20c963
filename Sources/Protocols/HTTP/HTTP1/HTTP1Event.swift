public import Base

/// The head of a request (RFC 9112 §3). Field names are lower case.
public struct HTTP1RequestHead: Equatable, Sendable {
  public let method: Bytes
  /// The request target, usually `/path?query`.
  public let target: Bytes
  /// The minor HTTP version: 0 or 1.
  public let minorVersion: UInt8
  public let fields: HeaderFields
  /// Whether the client keeps the connection open after the response.
  public let keepAlive: Bool
  /// Whether the client sent `Expect: 100-continue` and waits before it sends the body.
  public let expectsContinue: Bool

  public var contentLength: UInt64? { fields[FieldName.contentLength].flatMap(parseDecimal) }
}

/// The head of a final response (RFC 9112 §4). Field names are lower case.
public struct HTTP1ResponseHead: Equatable, Sendable {
  public let status: StatusCode
  public let minorVersion: UInt8
  public let fields: HeaderFields
  public let keepAlive: Bool
}

/// An event parsed from an HTTP/1.1 connection. Each message yields a head, body parts and `.end`.
public enum HTTP1Event: Equatable, Sendable {
  case request(HTTP1RequestHead)
  case response(HTTP1ResponseHead)
  /// Part of a body, without chunk framing. Shares the storage of the received bytes.
  case body(Bytes)
  /// The message is complete. Trailer fields are dropped, as RFC 9110 §6.5.1 allows.
  case end
  /// Parsing cannot continue. A server responds with `HTTP1Error.status` and closes the connection.
  case failed(HTTP1Error)
}

/// A protocol violation by the peer that ends an HTTP/1.1 connection.
public enum HTTP1Error: Error, Equatable, Sendable {
  case badStartLine
  /// The version is neither HTTP/1.0 nor HTTP/1.1.
  case badVersion
  /// A field has line folding, a space before the colon or a forbidden character (RFC 9112 §5).
  case badField
  case headTooLarge
  /// `Content-Length` is repeated, malformed or combined with chunked encoding, which could allow
  /// request smuggling (RFC 9112 §6.3).
  case badLength
  case unsupportedCoding
  case badChunk
  /// An HTTP/1.1 request has no `Host`, or a request has several (RFC 9112 §3.2).
  case badHost
  case truncated

  /// The status that a server sends before it closes the connection.
  public var status: StatusCode {
    switch self {
    case .badStartLine, .badField, .badLength, .badChunk, .badHost, .truncated: .badRequest
    case .headTooLarge: .headerFieldsTooLarge
    case .unsupportedCoding: .notImplemented
    case .badVersion: .versionNotSupported
    }
  }
}

/// Limits for an HTTP/1.1 connection.
public struct HTTP1Limits: Equatable, Sendable {
  /// The maximum size of the start line and fields: 1 MiB, plus the extra 4 KiB that Go's servers
  /// allow.
  public var headBytesMax = 1 << 20 + 4_096
  /// The maximum number of fields: as many as fit into 1 MiB in HTTP/2, with 32 bytes of overhead
  /// each.
  public var fieldsMax = 1 << 15
  /// The maximum size of a chunk-size line with its extensions (CVE-2023-39326), and of all
  /// trailers.
  public var chunkLineBytesMax = 4_096

  public init() {}
}

extension HTTP1Error: CustomStringConvertible {
  public var description: String {
    switch self {
    case .badStartLine: "the first line is not an HTTP request line or status line"
    case .badVersion: "the HTTP version must be 1.0 or 1.1"
    case .badField: "a header is malformed"
    case .headTooLarge: "the headers exceed the size limit"
    case .badLength: "Content-Length is invalid, repeated or combined with Transfer-Encoding"
    case .unsupportedCoding: "Transfer-Encoding must be chunked"
    case .badChunk: "the chunked encoding of the body is malformed"
    case .badHost: "the request must have exactly one Host header"
    case .truncated: "the connection was closed before the message was complete"
    }
  }
}
