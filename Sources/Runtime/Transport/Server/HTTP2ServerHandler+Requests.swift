internal import Base
internal import HTTP

extension HTTP2ServerHandler {
  enum NonGRPCRequestState {
    case receiving(head: HeaderFields, body: ByteBuffer)
    /// The delegate has the complete request and is responding.
    case responding(isHead: Bool)
  }

  func startRequest(_ stream: UInt32, _ head: HeaderFields) {
    bufferedRequestBytes += head.listBytes
    requests[stream] = .receiving(head: head, body: ByteBuffer())
  }

  func receiveBody(_ bytes: Bytes, on stream: UInt32, for delegate: Delegate) {
    guard !bytes.isEmpty, let position = requests.index(forKey: stream),
      case .receiving(let head, var body) = requests[at: position]
    else { return }
    guard body.count + bytes.count <= limits.bodyBytesMax else {
      _ = removeRequest(stream)
      let content = delegate?.rejectionResponse(.contentTooLarge, of: makeRequest(head, Bytes()))
      return reject(stream, .contentTooLarge, content)
    }
    bufferedRequestBytes += bytes.count
    // Replace the entry first, so that the body is not copied.
    requests[at: position] = .responding(isHead: false)
    body.write(bytes)
    requests[at: position] = .receiving(head: head, body: body)
  }

  func finishRequest(_ stream: UInt32, for delegate: Delegate) {
    guard case .receiving(let head, let body) = requests[stream] else { return }
    _ = removeRequest(stream)
    guard let request = makeRequest(head, body.bytes) else {
      return reject(stream, .badRequest, delegate?.rejectionResponse(.badRequest, of: nil))
    }
    requests[stream] = .responding(isHead: request.method == "HEAD")
    guard !request.isServerWide else { return respond(.ok, HeaderFields(), Bytes(), on: stream) }
    delegate?.received(request, on: streamID(stream))
  }

  func removeRequest(_ stream: UInt32) -> NonGRPCRequestState? {
    let request = requests.removeValue(forKey: stream)
    if case .receiving(let head, let body) = request {
      bufferedRequestBytes -= head.listBytes + body.count
    }
    return request
  }

  private func makeRequest(_ head: HeaderFields, _ body: Bytes) -> HTTPRequest? {
    let method = head[FieldName.method] ?? Bytes()
    guard let target = HTTPRequestTarget(head[FieldName.path] ?? Bytes(), method: method) else {
      return nil
    }
    var fields = HeaderFields()
    for field in head where !field.name.hasPrefix(":") { fields.append(field) }
    return HTTPRequest(
      method: method, target: target.path,
      authority: target.authority ?? head[FieldName.authority] ?? fields["host"] ?? Bytes(),
      fields: fields, body: body, peer: peer)
  }

  // MARK: - Responses

  /// Rejects a request with a server-generated response, and discards the rest of it.
  func reject(_ stream: UInt32, _ status: StatusCode, _ rejection: HTTPRejection?) {
    let content = rejection ?? HTTPRejection(status)
    var fields = Self.responseHeaders(status, content.fields)
    fields.append("content-length", Bytes(String(content.body.count)))
    http2.discardRemainingRequest(stream: stream)
    http2.sendHeaders(stream: stream, fields, endStream: content.body.isEmpty)
    if !content.body.isEmpty { http2.sendData(stream: stream, content.body, endStream: true) }
  }

  func respond(_ status: StatusCode, _ fields: HeaderFields, _ body: Bytes, on stream: UInt32) {
    guard case .responding(let isHead) = requests[stream] else { return }
    requests[stream] = nil
    var all = Self.responseHeaders(status, fields)
    if !status.forbidsBody { all.append("content-length", Bytes(String(body.count))) }
    // The response to HEAD has no body, but has the content length of GET (RFC 9110 section 9.3.2).
    let isEmpty = body.isEmpty || isHead
    http2.sendHeaders(stream: stream, all, endStream: isEmpty)
    if !isEmpty { http2.sendData(stream: stream, body, endStream: true) }
  }

  func sendHead(_ status: StatusCode, _ fields: HeaderFields, on stream: UInt32) {
    guard case .responding = requests[stream] else { return }
    http2.sendHeaders(stream: stream, Self.responseHeaders(status, fields), endStream: false)
  }

  private static func responseHeaders(_ status: StatusCode, _ fields: HeaderFields) -> HeaderFields
  {
    HeaderFields([HeaderField(FieldName.status, Bytes(String(status.rawValue)))] + fields)
  }

  func sendBody(_ bytes: Bytes, isLast: Bool, on stream: UInt32) {
    guard case .responding(let isHead) = requests[stream] else { return }
    if isLast { requests[stream] = nil }
    if isHead && !isLast { return }
    http2.sendData(stream: stream, isHead ? Bytes() : bytes, endStream: isLast)
  }
}
