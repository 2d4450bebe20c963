public import Base

// startLine ──line──▶ fields ──empty line──▶ body ──────────────────┐
//     ▲                                       ├ length(n) ──────────┤
//     │                                       ├ chunkSize ⇄ chunk   │
//     │                                       │    └0▶ trailers ────┤
//     │                                       └ untilClose (client) │
//     └───────────────────────── .end ◀─────────────────────────────┘

/// Incrementally parses the messages of one HTTP/1.1 connection (RFC 9112).
///
/// Lines must end in CRLF, because parsers that accept a bare LF disagree with others about message
/// boundaries. A bare LF is allowed only in a response head (§2.2), where minimal shell-script
/// servers use it.
public struct HTTP1Parser: Sendable {
  public enum Role: Sendable { case server, client }

  public let role: Role
  public let limits: HTTP1Limits
  /// Client only: the next response has no body regardless of its fields, as for a HEAD request.
  public var nextResponseHasNoBody = false
  private var state = State.startLine
  private var line = ByteBuffer()
  private var startLine = Bytes()
  private var fields = HeaderFields()
  private var headBytes = 0

  private enum State {
    case startLine, fields
    case length(UInt64)
    case chunkSize
    case chunk(UInt64)
    case chunkEnd
    case trailers
    case untilClose
    case failed
  }

  public init(role: Role, limits: HTTP1Limits = HTTP1Limits()) {
    self.role = role
    self.limits = limits
  }

  public var isBetweenMessages: Bool {
    if case .startLine = state { headBytes == 0 } else { false }
  }

  /// Parses received bytes and appends the resulting events. Input after `.failed` is ignored.
  public mutating func receive(_ bytes: Bytes, into events: inout [HTTP1Event]) {
    var input = bytes
    do throws(HTTP1Error) {
      while !input.isEmpty {
        if case .failed = state { return }
        try parseNextElement(&input, &events)
      }
    } catch {
      state = .failed
      events.append(.failed(error))
    }
  }

  /// Handles the end of the stream, which completes a body that is delimited by connection close.
  public mutating func receiveEnd(into events: inout [HTTP1Event]) {
    switch state {
    case .untilClose:
      state = .startLine
      events.append(.end)
    case .startLine where line.isEmpty, .failed:
      break
    case .startLine, .fields, .length, .chunkSize, .chunk, .chunkEnd, .trailers:
      state = .failed
      events.append(.failed(.truncated))
    }
  }

  private mutating func parseNextElement(
    _ input: inout Bytes, _ events: inout [HTTP1Event]
  ) throws(HTTP1Error) {
    switch state {
    case .startLine:
      guard let text = try readLine(&input) else { return }
      // RFC 9112 §2.2: an empty line before the request line is ignored.
      if text.isEmpty { return }
      startLine = text
      state = .fields
    case .fields:
      guard let text = try readLine(&input) else { return }
      if text.isEmpty { try finishHead(&events) } else { try appendField(text) }
    case .length(let remaining):
      let rest = readBody(remaining, from: &input, &events)
      if rest == 0 { finishMessage(&events) } else { state = .length(rest) }
    case .chunkSize:
      guard let text = try readLine(&input) else { return }
      let size = try parseChunkSize(text)
      headBytes = 0
      state = size == 0 ? .trailers : .chunk(size)
    case .chunk(let remaining):
      let rest = readBody(remaining, from: &input, &events)
      state = rest == 0 ? .chunkEnd : .chunk(rest)
    case .chunkEnd:
      guard let text = try readLine(&input) else { return }
      guard text.isEmpty else { throw .badChunk }
      headBytes = 0
      state = .chunkSize
    case .trailers:
      guard let text = try readLine(&input) else { return }
      if text.isEmpty { finishMessage(&events) }
    case .untilClose:
      events.append(.body(input))
      input = Bytes()
    case .failed:
      input = Bytes()
    }
  }

  /// Moves up to `remaining` bytes into a `.body` event, and returns how many are still missing.
  private func readBody(
    _ remaining: UInt64, from input: inout Bytes, _ events: inout [HTTP1Event]
  ) -> UInt64 {
    let part = input.prefix(Int(clamping: remaining))
    input = input.dropFirst(part.count)
    events.append(.body(part))
    return remaining - UInt64(part.count)
  }

  /// The next line without its CRLF, or nil while it is incomplete.
  private mutating func readLine(_ input: inout Bytes) throws(HTTP1Error) -> Bytes? {
    let end = input.firstOffset { $0 == UInt8(ascii: "\n") } ?? input.count
    let isComplete = end < input.count
    let consumed = isComplete ? end + 1 : end
    headBytes += consumed
    guard headBytes <= headLimit else { throw isChunked ? .badChunk : .headTooLarge }
    let part = input.prefix(consumed)
    input = input.dropFirst(consumed)
    // A line that arrived in one piece is not copied.
    let isFirst = line.isEmpty
    if !isComplete || !isFirst { line.write(part) }
    guard isComplete else { return nil }
    let fullLine = isFirst ? part : line.take()
    guard fullLine.count >= 2, fullLine[fullLine.count - 2] == UInt8(ascii: "\r") else {
      if role == .client, !isChunked { return fullLine.prefix(fullLine.count - 1) }
      throw isChunked ? .badChunk : .badField
    }
    return fullLine.prefix(fullLine.count - 2)
  }

  private var isChunked: Bool {
    switch state {
    case .chunkSize, .chunk, .chunkEnd, .trailers: true
    case .startLine, .fields, .length, .untilClose, .failed: false
    }
  }

  private var headLimit: Int { isChunked ? limits.chunkLineBytesMax : limits.headBytesMax }

  private mutating func appendField(_ text: Bytes) throws(HTTP1Error) {
    guard fields.count < limits.fieldsMax else { throw .headTooLarge }
    fields.append(try HTTP1Syntax.parseField(text))
  }

  private func parseChunkSize(_ text: Bytes) throws(HTTP1Error) -> UInt64 {
    var size: UInt64 = 0
    var digits = 0
    while digits < text.count, let digit = text[digits].hexDigitValue {
      guard digits < 15 else { throw .badChunk }
      size = size << 4 | UInt64(digit)
      digits += 1
    }
    guard digits > 0 else { throw .badChunk }
    // RFC 9112 §7.1.1: extensions after ";" are ignored, and surrounding space is tolerated.
    guard digits == text.count || [UInt8(ascii: ";"), 0x20, 0x09].contains(text[digits]) else {
      throw .badChunk
    }
    return size
  }

  private mutating func finishHead(_ events: inout [HTTP1Event]) throws(HTTP1Error) {
    let section = fields
    let first = startLine
    fields = HeaderFields()
    startLine = Bytes()
    headBytes = 0
    switch role {
    case .server:
      let head = try HTTP1Syntax.parseRequestHead(first, section)
      events.append(.request(head))
      startBody(try HTTP1Syntax.bodyFraming(section) ?? .length(0), &events)
    case .client:
      let head = try HTTP1Syntax.parseResponseHead(first, section)
      guard head.status.rawValue >= 200 || head.status == .switchingProtocols else {
        state = .startLine
        return
      }
      events.append(.response(head))
      // Bytes of the upgraded protocol are delivered as a body of unlimited length.
      if head.status == .switchingProtocols { return startBody(.untilClose, &events) }
      let isBodiless = nextResponseHasNoBody || head.status.forbidsBody
      nextResponseHasNoBody = false
      let framing = isBodiless ? .length(0) : try HTTP1Syntax.bodyFraming(section)
      startBody(framing ?? .untilClose, &events)
    }
  }

  private mutating func startBody(_ framing: HTTP1BodyFraming, _ events: inout [HTTP1Event]) {
    switch framing {
    case .length(0): finishMessage(&events)
    case .length(let length): state = .length(length)
    case .chunked: state = .chunkSize
    case .untilClose: state = .untilClose
    }
  }

  private mutating func finishMessage(_ events: inout [HTTP1Event]) {
    headBytes = 0
    state = .startLine
    events.append(.end)
  }
}
