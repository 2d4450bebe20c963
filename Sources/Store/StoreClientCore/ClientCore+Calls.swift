import Base
import EtcdAPI
import Protobuf

/// The state of a call that has no response yet.
struct OpenCall: Sendable {
  let request: UnaryRequest
  /// The lease that this call renews periodically, if it is a keep-alive.
  let lease: Int64?
  /// The deadline for all attempts. Each lease renewal moves it to the lease's new expiry.
  var deadline: Instant
  /// Whether the lease was ever renewed. If so, the deadline is its expiry.
  var hasRenewed = false
  var delay: RetryBackoff
  var attempt: UInt32 = 0
  /// The value of `ClientCore.endpointCounter` when the current attempt was sent.
  var endpointCounter = 0
  var sentAt = Instant(nanoseconds: 0)
  /// The connection error to report if the call times out.
  var cause: ConnectionFailure?
  var token = AuthTokenRetryState()
}

extension ClientCore {
  /// The lower and upper bounds of `renewalTimeout`.
  static let renewalTimeouts = Duration.seconds(2)...Duration.seconds(8)

  mutating func startCall(_ id: StoreCallID, _ request: UnaryRequest, renewing lease: Int64?) {
    if rejectIfClosed(.responded(id, request.method, .failure(.cancelled))) { return }
    var call = OpenCall(
      request: request, lease: lease, deadline: now + configuration.requestTimeout,
      delay: RetryBackoff(endpoints: configuration.endpointCount))
    sendAttempt(id, &call, remaining: configuration.requestTimeout)
    let earlier = calls.updateValue(call, forKey: id)
    precondition(earlier == nil, "a call's number is used once")
  }

  private mutating func sendAttempt(_ id: StoreCallID, _ call: inout OpenCall, remaining: Duration)
  {
    let previous = StreamID(owner: .call(id), attempt: call.attempt)
    if call.request.method != .authenticate, deferUntilTokenAvailable(after: previous) {
      // Schedule a retry at the deadline, so that the call times out even if Authenticate has not
      // finished.
      return scheduleRetry(previous, remaining)
    }
    call.attempt += 1
    call.token.generation = authentication.generation
    (call.endpointCounter, call.sentAt) = (endpointCounter, now)
    emit(
      .call(
        StreamID(owner: .call(id), attempt: call.attempt), endpoint: endpoint, call.request.method,
        call.request.body, timeout: attemptTimeout(call.request.rule, remaining)))
  }

  /// Returns the timeout of one attempt. A retryable request leaves time to try a second member if
  /// the first hangs.
  private func attemptTimeout(_ rule: RetryRule, _ remaining: Duration) -> Duration {
    switch rule {
    case .onlyIfNotSent: remaining
    case .repeatable:
      configuration.endpointCount > 1 ? min(remaining, configuration.requestTimeout / 2) : remaining
    case .stream: min(remaining, renewalTimeout)
    }
  }

  /// Sends a call's next attempt, or fails the call if its deadline has passed. `stream` identifies
  /// the previous attempt.
  mutating func retry(_ id: StoreCallID, after stream: StreamID) {
    guard var call = calls[id], call.attempt == stream.attempt else { return }
    let remaining = call.deadline - now
    guard remaining > .zero else {
      let cause = call.cause ?? calls[Self.authenticationID]?.cause
      return finishCall(
        id, call, .failure(call.hasRenewed ? .leaseExpired : .timedOut(cause: cause)))
    }
    sendAttempt(id, &call, remaining: remaining)
    calls[id] = call
  }

  mutating func cancel(_ id: StoreCallID) {
    guard let call = calls.removeValue(forKey: id) else { return }
    emit(.cancel(StreamID(owner: .call(id), attempt: call.attempt)))
  }

  mutating func handleResponse(_ stream: StreamID, _ result: Result<Bytes, CallFailure>) {
    guard case .call(let id) = stream.owner, let call = calls[id], call.attempt == stream.attempt
    else { return }
    if call.request.rule == .stream { adaptRenewalTimeout(to: result, after: now - call.sentAt) }
    switch result {
    case .success(let response):
      if call.endpointCounter == endpointCounter, let old = timedOutEndpoint.take(), old != endpoint
      {
        failOverWatches(from: old)
      }
      if call.lease == nil {
        finishCall(id, call, .success(response))
      } else {
        handleRenewal(stream, id, response)
      }
    case .failure(let failure): handleFailure(stream, id, failure)
    }
  }

  mutating func finishCall(_ id: StoreCallID, _ call: OpenCall, _ result: Result<Bytes, StoreError>)
  {
    calls[id] = nil
    if id == Self.authenticationID { return handleAuthenticateResult(result) }
    emit(.report(.responded(id, call.request.method, result)))
  }

  private mutating func handleFailure(_ stream: StreamID, _ id: StoreCallID, _ failure: CallFailure)
  {
    guard var call = calls[id] else { return }
    if failure == .deadline {
      timedOutEndpoint = call.endpointCounter % configuration.endpointCount
    }
    failOverIfNeeded(failure, since: call.endpointCounter)
    call.cause = failure.connectionFailureToReport(after: call.cause)
    var decision = retryDecision(call.request.rule, on: failure)
    if call.request.method != .authenticate, case .status(let status) = failure,
      shouldRetryWithNewToken(after: status, &call.token)
    {
      decision = .retry
    }
    switch decision {
    case .fail(.timedOut): finishCall(id, call, .failure(.timedOut(cause: call.cause)))
    case .fail(let error): finishCall(id, call, .failure(error))
    case .retry:
      let delay = call.delay.nextDelay()
      calls[id] = call
      // Do not wait beyond the deadline. A retry at the deadline fails the call with a timeout.
      scheduleRetry(stream, min(delay, max(.zero, call.deadline - now)))
    }
  }

  func retryDecision(_ rule: RetryRule, on failure: CallFailure) -> RetryRule.Decision {
    if configuration.plantedBug.is(.lostWriteRepeated), case .lost = failure { return .retry }
    // A learner has not processed the request, so writes are safe to repeat too.
    if failure == .status(.notSupportedForLearner), configuration.endpointCount > 1 {
      return .retry
    }
    return rule.decision(on: failure)
  }

  // MARK: - Lease keep-alive

  /// Sets the renewal timeout to twice the observed latency, within its bounds. A renewal is a
  /// write, so if all disks are slow, no member would respond within a fixed timeout.
  private mutating func adaptRenewalTimeout(
    to result: Result<Bytes, CallFailure>, after elapsed: Duration
  ) {
    let limits = Self.renewalTimeouts
    let doubled = min(max(elapsed * 2, limits.lowerBound), limits.upperBound)
    switch result {
    case .success: renewalTimeout = doubled
    case .failure(.deadline): renewalTimeout = max(renewalTimeout, doubled)
    case .failure: break
    }
  }

  private mutating func handleRenewal(_ stream: StreamID, _ id: StoreCallID, _ response: Bytes) {
    guard var call = calls[id] else { return }
    let ttl: Int64
    do throws(ProtobufError) { ttl = try LeaseKeepAliveResponse(decoding: response).ttl } catch {
      return finishCall(id, call, .failure(.malformedResponse(error)))
    }
    guard ttl > 0 else { return finishCall(id, call, .failure(.leaseExpired)) }
    call.delay.reset()
    call.deadline = now + .seconds(ttl)
    call.hasRenewed = true
    call.token.rejections = 0
    calls[id] = call
    emit(.report(.responded(id, call.request.method, .success(response))))
    scheduleRetry(stream, .milliseconds(ttl * 1_000 / 3))
  }
}
