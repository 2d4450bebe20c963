internal import Base
internal import HTTP

/// The streams that are plain requests.
extension HTTP2ServerHalf {
  enum PlainRequest {
    case receiving(head: HeaderFields, body: ByteBuffer)
    /// The user has the whole request, and answers it.
    case answering(isHead: Bool)
  }

  func beginRequest(_ stream: UInt32, _ head: HeaderFields) {
    heldRequestBytes += head.listBytes
    requests[stream] = .receiving(head: head, body: ByteBuffer())
  }

  func takeBody(_ bytes: Bytes, on stream: UInt32, for user: User) {
    guard !bytes.isEmpty, let place = requests.index(forKey: stream),
      case .receiving(let head, var body) = requests[at: place]
    else { return }
    guard body.count + bytes.count <= limits.bodyBytesMax else {
      _ = removeRequest(stream)
      let words = user?.refusal(.contentTooLarge, of: whole(head, Bytes()))
      return answer(stream, .contentTooLarge, words)
    }
    heldRequestBytes += bytes.count
    // Taken out, so that the body is not copied.
    requests[at: place] = .answering(isHead: false)
    body.write(bytes)
    requests[at: place] = .receiving(head: head, body: body)
  }

  func finishRequest(_ stream: UInt32, for user: User) {
    guard case .receiving(let head, let body) = requests[stream] else { return }
    _ = removeRequest(stream)
    guard let whole = whole(head, body.bytes) else {
      return answer(stream, .badRequest, user?.refusal(.badRequest, of: nil))
    }
    requests[stream] = .answering(isHead: whole.method == "HEAD")
    guard !whole.isAboutServer else { return respond(.ok, HeaderFields(), Bytes(), on: stream) }
    user?.received(whole, on: id(stream))
  }

  func removeRequest(_ stream: UInt32) -> PlainRequest? {
    let request = requests.removeValue(forKey: stream)
    if case .receiving(let head, let body) = request {
      heldRequestBytes -= head.listBytes + body.count
    }
    return request
  }

  /// Nil where the target is none.
  private func whole(_ head: HeaderFields, _ body: Bytes) -> HTTPRequest? {
    let method = head[FieldName.method] ?? Bytes()
    guard let target = RequestTarget(head[FieldName.path] ?? Bytes(), method: method) else {
      return nil
    }
    var fields = HeaderFields()
    for field in head where !field.name.hasPrefix(":") { fields.append(field) }
    return HTTPRequest(
      method: method, target: target.path,
      authority: target.authority ?? head[FieldName.authority] ?? fields["host"] ?? Bytes(),
      fields: fields, body: body, peer: peer)
  }

  // MARK: - Answers

  /// Turns a request away in the server's own name, and drops the rest of it.
  func answer(_ stream: UInt32, _ status: StatusCode, _ refusal: HTTPRefusal?) {
    let words = refusal ?? HTTPRefusal(status)
    var fields: HeaderFields = [":status": Bytes(String(status.rawValue))]
    for field in words.fields { fields.append(field) }
    fields.append("content-length", Bytes(String(words.body.count)))
    http2.dropRest(stream: stream)
    http2.sendHeaders(stream: stream, fields, endStream: words.body.isEmpty)
    if !words.body.isEmpty { http2.sendData(stream: stream, words.body, endStream: true) }
  }

  func respond(_ status: StatusCode, _ fields: HeaderFields, _ body: Bytes, on stream: UInt32) {
    guard case .answering(let isHead) = requests[stream] else { return }
    requests[stream] = nil
    var all: HeaderFields = [":status": Bytes(String(status.rawValue))]
    for field in fields { all.append(field) }
    if !status.forbidsBody { all.append("content-length", Bytes(String(body.count))) }
    // The answer to HEAD has no body, but names the length of GET's (RFC 9110 section 9.3.2).
    let isEmpty = body.isEmpty || isHead
    http2.sendHeaders(stream: stream, all, endStream: isEmpty)
    if !isEmpty { http2.sendData(stream: stream, body, endStream: true) }
  }

  func sendHead(_ status: StatusCode, _ fields: HeaderFields, on stream: UInt32) {
    guard case .answering = requests[stream] else { return }
    var all: HeaderFields = [":status": Bytes(String(status.rawValue))]
    for field in fields { all.append(field) }
    http2.sendHeaders(stream: stream, all, endStream: false)
  }

  func sendBody(_ bytes: Bytes, isLast: Bool, on stream: UInt32) {
    guard case .answering(let isHead) = requests[stream] else { return }
    if isLast { requests[stream] = nil }
    if isHead && !isLast { return }
    http2.sendData(stream: stream, isHead ? Bytes() : bytes, endStream: isLast)
  }
}
