import EtcdAPI

/// The open LeaseKeepAlive streams. A stream without messages has no entry.
struct KeepAliveStreams {
  /// `pending` counts the renewals without a response. Never iterated.
  private var streams: [RequestOrigin: (pending: Int, isHalfClosed: Bool)] = [:]

  mutating func addRenewal(for origin: RequestOrigin) {
    streams[origin, default: (0, false)].pending += 1
  }

  /// Sends the response to a renewal. `bytes` is its range in the reply buffer.
  mutating func respond(
    to origin: RequestOrigin, bytes: Range<Int>, into output: inout MemberStepOutput
  ) {
    guard var stream = streams[origin] else { return }
    output.reply.items.append(.message(origin, bytes: bytes))
    stream.pending -= 1
    if stream.pending == 0, stream.isHalfClosed { return end(origin, .ok, into: &output) }
    streams[origin] = stream
  }

  /// Ends the stream once all its renewals have responses.
  mutating func halfClose(_ origin: RequestOrigin, into output: inout MemberStepOutput) {
    guard streams[origin]?.pending ?? 0 > 0 else { return end(origin, .ok, into: &output) }
    streams[origin]?.isHalfClosed = true
  }

  mutating func end(
    _ origin: RequestOrigin, _ status: EtcdStatus, into output: inout MemberStepOutput
  ) {
    removeStream(origin)
    output.endCall(origin, status)
  }

  mutating func removeStream(_ origin: RequestOrigin) { streams[origin] = nil }
}
