public import JSON
public import Base
public import Objects

/// Asks the metrics API how much some pods use. Usage changes all the time and is never stored, so
/// no view has it: a plan asks, the component's shell fetches, and the key is planned again.
public struct UsageRequest: Hashable, Sendable {
  public let namespace: String
  public let selector: LabelSelector
  /// Further API paths to read, for custom and external metrics.
  public var paths: [String] = []

  public init(namespace: String, selector: LabelSelector) {
    self.namespace = namespace
    self.selector = selector
  }
}

/// The answer to a `UsageRequest`.
public struct UsageResponse: Hashable, Sendable {
  public let request: UsageRequest
  public let outcome: Outcome
  public let received: WallTime

  public enum Outcome: Hashable, Sendable {
    /// Pods that do not run, or whose node is silent, are missing. `documents` has the response for
    /// each path, or a Status if the request has failed.
    case measured([PodUsage], documents: [String: JSONValue] = [:])
    /// The reason is meant for users.
    case failed(reason: String)
  }

  public init(to request: UsageRequest, _ outcome: Outcome, received: WallTime) {
    self.request = request
    self.outcome = outcome
    self.received = received
  }
}
