public import JSON
public import Base
public import Objects

/// A request to the metrics API for the resource usage of pods. Usage changes constantly and is not
/// stored, so it is not in the cache: a plan requests it, the runtime fetches it, and the key is
/// reconciled again.
public struct PodMetricsRequest: Hashable, Sendable {
  public let namespace: String
  public let selector: LabelSelector
  /// Additional API paths to read, for custom and external metrics.
  public var paths: [String] = []

  public init(namespace: String, selector: LabelSelector) {
    self.namespace = namespace
    self.selector = selector
  }
}

/// The response to a `PodMetricsRequest`.
public struct PodMetricsResponse: Hashable, Sendable {
  public let request: PodMetricsRequest
  public let outcome: Outcome
  public let received: WallTime

  public enum Outcome: Hashable, Sendable {
    /// Pods that are not running, or whose node is unresponsive, are omitted. `documents` has the
    /// response for each path, or a Status if the request failed.
    case measured([PodUsage], documents: [String: JSONValue] = [:])
    /// `reason` is shown to users.
    case failed(reason: String)
  }

  public init(to request: PodMetricsRequest, _ outcome: Outcome, received: WallTime) {
    self.request = request
    self.outcome = outcome
    self.received = received
  }
}
