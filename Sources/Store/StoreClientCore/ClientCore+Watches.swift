import Base
import EtcdAPI
import Protobuf

/// The state of a watch, which uses one stream at a time.
struct OpenWatch: Sendable {
  var cursor: WatchCursor
  var delay: RetryBackoff
  var attempt: UInt32 = 0
  /// The value of `ClientCore.endpointCounter` when the current attempt was sent.
  var endpointCounter = 0
  /// Whether the member has confirmed the watch's creation on the current stream. Progress requests
  /// wait for this, because the member would respond too early on a stream without a watch.
  var isCreated = false
  /// Whether a stream is open. Otherwise, the watch waits for a token or for its next attempt.
  var hasStream = false
  var needsProgress = false
  var token = AuthTokenRetryState()
}

extension ClientCore {
  mutating func startWatch(_ id: StoreWatchID, _ request: WatchCreateRequest) {
    if rejectIfClosed(.delivered(id, .failure(.cancelled))) { return }
    precondition(watches[id] == nil, "a watch's number is used once")
    var cursor = WatchCursor(request)
    cursor.plantedBug = configuration.plantedBug
    watches[id] = OpenWatch(
      cursor: cursor, delay: RetryBackoff(endpoints: configuration.endpointCount))
    openStream(id, after: StreamID(owner: .watch(id), attempt: 0))
  }

  /// Opens a new stream for a watch. `stream` identifies the previous attempt.
  mutating func openStream(_ id: StoreWatchID, after stream: StreamID) {
    guard var watch = watches[id], watch.attempt == stream.attempt else { return }
    if deferUntilTokenAvailable(after: stream) { return }
    watch.attempt += 1
    watch.token.generation = authentication.generation
    watch.endpointCounter = endpointCounter
    (watch.isCreated, watch.hasStream) = (false, true)
    let message = WatchRequest(requestUnion: .create(watch.cursor.request)).encoded
    emit(
      .open(
        StreamID(owner: .watch(id), attempt: watch.attempt), endpoint: endpoint, .watch, message))
    watches[id] = watch
  }

  mutating func cancel(_ id: StoreWatchID) {
    guard let watch = watches.removeValue(forKey: id) else { return }
    emit(.cancel(StreamID(owner: .watch(id), attempt: watch.attempt)))
  }

  /// Moves the watches from an unresponsive member to the current one. They would otherwise receive
  /// nothing until a keepalive ping times out.
  mutating func failOverWatches(from old: Int) {
    let affected = watches.filter { $0.value.endpointCounter % configuration.endpointCount == old }
    for (id, watch) in affected.sorted(by: { $0.key < $1.key }) where watch.hasStream {
      let stream = StreamID(owner: .watch(id), attempt: watch.attempt)
      emit(.cancel(stream))
      handleStreamEnd(stream, nil)
    }
  }

  mutating func requestProgress(_ id: StoreWatchID) {
    guard let watch = watches[id] else { return }
    watches[id]?.needsProgress = true
    if watch.isCreated { sendProgressRequest(StreamID(owner: .watch(id), attempt: watch.attempt)) }
  }

  private mutating func sendProgressRequest(_ stream: StreamID) {
    emit(.send(stream, WatchRequest(requestUnion: .progress(WatchProgressRequest())).encoded))
  }

  mutating func handleMessage(_ stream: StreamID, _ message: Bytes) {
    guard case .watch(let id) = stream.owner, watches[id]?.attempt == stream.attempt else { return }
    let response: WatchResponse
    do throws(ProtobufError) {
      response = try WatchResponse(decoding: message)
    } catch {
      emit(.cancel(stream))
      let status = EtcdStatus(code: 13, text: "invalid WatchResponse: \(error)")
      return handleStreamEnd(stream, .status(status))
    }
    watches[id]?.delay.reset()
    switch watches[id]?.cursor.handleResponse(response) {
    case .deliver(let batch):
      if batch.isProgress { watches[id]?.needsProgress = false }
      emit(.report(.delivered(id, .success(batch))))
    case .created:
      watches[id]?.isCreated = true
      watches[id]?.token.rejections = 0
      if watches[id]?.needsProgress == true { sendProgressRequest(stream) }
    case .reconnect:
      emit(.cancel(stream))
      handleStreamEnd(stream, .status(.noLeader))
    case .fail(.status(let status)):
      emit(.cancel(stream))
      handleStreamEnd(stream, .status(status))
    case .fail(let failure):
      cancel(id)
      emit(.report(.delivered(id, .failure(failure))))
    case nil: break
    }
  }

  /// Resumes the watch after its last delivered event, on another member if this one failed. Ends
  /// the watch if the error is not retryable.
  mutating func handleStreamEnd(_ stream: StreamID, _ failure: CallFailure?) {
    guard case .watch(let id) = stream.owner, var watch = watches[id],
      watch.attempt == stream.attempt
    else { return }
    if let failure {
      failOverIfNeeded(failure, since: watch.endpointCounter)
      if case .fail(let error) = retryDecision(.stream, on: failure),
        !shouldReopenWithNewToken(&watch, after: failure)
      {
        watches[id] = nil
        return emit(.report(.delivered(id, .failure(error))))
      }
    }
    (watch.isCreated, watch.hasStream) = (false, false)
    let delay = watch.delay.nextDelay()
    watches[id] = watch
    scheduleRetry(stream, delay)
  }

  private mutating func shouldReopenWithNewToken(
    _ watch: inout OpenWatch, after failure: CallFailure
  ) -> Bool {
    guard case .status(let status) = failure else { return false }
    // Early releases of etcd 3.5 report an expired token of a watch as "permission denied".
    let mayBeExpired = status == .permissionDenied && watch.token.rejections == 0
    return shouldRetryWithNewToken(after: mayBeExpired ? .invalidAuthToken : status, &watch.token)
  }
}
