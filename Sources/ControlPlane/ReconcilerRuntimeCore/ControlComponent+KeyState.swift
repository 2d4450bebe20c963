import Base
import Informers
import ReconcilerKit

/// Identifies the reconciler and work key that made a usage request or an external call, so that
/// the response can be delivered to them.
public struct WaitingReconcileID: Hashable, Sendable {
  fileprivate let reconciler: Int
  fileprivate let term: UInt64
  fileprivate let key: WorkKey
}

/// The in-memory state that is carried from one plan of a key to the next.
struct WorkKeyState: Sendable {
  var savedState: (any Sendable)?
  /// A key has at most one usage request in flight.
  var podMetricsRequest: PodMetricsRequest?
  var podMetricsResponse: PodMetricsResponse?
  var hasExternalCallInFlight = false
  var externalCallOutcome: ExternalProgramCall.Outcome?

  var isEmpty: Bool {
    savedState == nil && podMetricsRequest == nil && podMetricsResponse == nil
      && !hasExternalCallInFlight
      && externalCallOutcome == nil
  }
}

/// Handles usage requests, external calls and the saved state of keys.
extension ControlComponent {
  mutating func requestPodMetrics(
    _ usageRequest: PodMetricsRequest, for key: WorkKey, of index: Int
  ) {
    guard runners[index].keyStates[key]?.podMetricsRequest == nil else { return }
    runners[index].keyStates[key, default: WorkKeyState()].podMetricsRequest = usageRequest
    let ticket = WaitingReconcileID(reconciler: index, term: runners[index].term, key: key)
    emit(.requestUsage(ticket, usageRequest))
  }

  mutating func handlePodMetricsResponse(
    _ ticket: WaitingReconcileID, _ outcome: PodMetricsResponse.Outcome
  ) {
    let (index, key) = (ticket.reconciler, ticket.key)
    guard ticket.term == runners[index].term,
      let usageRequest = runners[index].keyStates[key]?.podMetricsRequest.take()
    else { return }
    runners[index].keyStates[key]?.podMetricsResponse = PodMetricsResponse(
      to: usageRequest, outcome, received: now.wall)
    runners[index].queue.add(key)
  }

  mutating func startExternalCall(
    _ externalCall: ExternalProgramCall, for key: WorkKey, of index: Int
  ) {
    guard runners[index].keyStates[key]?.hasExternalCallInFlight != true else { return }
    runners[index].keyStates[key, default: WorkKeyState()].hasExternalCallInFlight = true
    let ticket = WaitingReconcileID(reconciler: index, term: runners[index].term, key: key)
    emit(.runExternalCall(ticket, externalCall))
  }

  mutating func handleExternalCallOutcome(
    _ ticket: WaitingReconcileID, _ outcome: ExternalProgramCall.Outcome
  ) {
    let (index, key) = (ticket.reconciler, ticket.key)
    guard ticket.term == runners[index].term else { return }
    runners[index].keyStates[key]?.hasExternalCallInFlight = false
    runners[index].keyStates[key]?.externalCallOutcome = outcome
    runners[index].queue.add(key)
  }
}

extension ReconcilerRunner {
  /// Stores the `savedState` of an executed plan, and drops the responses that it has consumed.
  mutating func saveState(_ context: PlanContext, for key: WorkKey) {
    guard context.savedState != nil || !keyStates.isEmpty else { return }
    var keyState = keyStates[key] ?? WorkKeyState()
    keyState.savedState = context.savedState
    if keyState.podMetricsResponse == context.podMetrics { keyState.podMetricsResponse = nil }
    if context.externalCallOutcome != nil { keyState.externalCallOutcome = nil }
    keyStates[key] = keyState.isEmpty ? nil : keyState
  }
}
