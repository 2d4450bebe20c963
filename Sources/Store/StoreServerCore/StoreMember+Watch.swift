import Base
import EtcdAPI
import KVStore

extension StoreMember {
  mutating func handleWatch(
    _ origin: RequestOrigin, _ identity: ClientIdentity?, _ body: Bytes
  ) throws(KVError) {
    handleWatchRequest(
      try RequestValidator.decode(body, as: WatchRequest.self), for: origin, as: identity)
  }

  /// Opens a watch for a call of the Lock or Election service.
  mutating func openLockWatch(
    _ request: WatchCreateRequest, for origin: RequestOrigin, as identity: ClientIdentity?
  ) {
    handleWatchRequest(WatchRequest(requestUnion: .create(request)), for: origin, as: identity)
  }

  private mutating func handleWatchRequest(
    _ request: WatchRequest, for origin: RequestOrigin, as identity: ClientIdentity?
  ) {
    let stream = watchStreams.open(origin)
    withWatchOutput { member, responses in
      member.keySpace.handleWatchRequest(
        stream: stream, request: request, identity: identity, now: member.now.instant,
        header: member.header, into: &responses)
    }
  }

  mutating func closeWatches(_ origin: RequestOrigin) {
    guard let stream = watchStreams.remove(origin) else { return }
    keySpace.closeWatchStream(stream)
  }

  /// Ends a watch stream with a status, and drops its pending requests.
  mutating func endWatches(_ origin: RequestOrigin, _ status: EtcdStatus) {
    catchUp.dropWatches(of: origin)
    closeWatches(origin)
    output.endCall(origin, status)
  }

  /// Sends events to watchers, up to `MemberLimits.watchBytesPerStep`.
  mutating func deliverWatchEvents() {
    guard keySpace.watchStreamCount > 0 else {
      isWatchBacklogged = false
      return
    }
    let limits = configuration.limits
    keySpace.watchFragmentBytes = limits.requestBytesMax
    withWatchOutput { member, responses in
      member.isWatchBacklogged = member.keySpace.deliverWatchEvents(
        bytesMax: limits.watchBytesPerStep, now: member.now.instant,
        progressPeriod: limits.watchProgressPeriod, header: member.header, into: &responses)
    }
  }

  /// Lets the key space append watch responses directly to the reply buffer, without a copy.
  private mutating func withWatchOutput(_ body: (inout StoreMember, inout WatchOutput) -> Void) {
    var responses = WatchOutput()
    swap(&responses.buffer, &output.reply.buffer)
    body(&self, &responses)
    swap(&responses.buffer, &output.reply.buffer)
    counters.watchEvents += UInt64(responses.eventCount)
    for item in responses.items {
      guard let origin = watchStreams.origin(of: item.stream) else { continue }
      if !lockCalls.isEmpty, lockCalls[origin] != nil {
        handleLockWatchResponse(copyOfReply(item.bytes), for: origin)
      } else {
        output.reply.items.append(.message(origin, bytes: item.bytes))
      }
    }
  }
}
