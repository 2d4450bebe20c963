/// A demo of one Kubernetes feature on a running cluster.
public struct Demonstration: Sendable {
  public let name: String
  public let summary: String
  /// Whether the demo needs containers. Pods that run as processes have no volumes or IPs of their
  /// own.
  public internal(set) var needsContainers = false
  let script: @Sendable (DemoSession) async throws -> Void

  public static let all: [Demonstration] = [
    .binPacking, .selfHealing, .scaling, .discovery, .rollouts, .configuration, .storage, .batch,
    .undo, .limits,
  ]

  /// Runs the demo. Throws if the cluster does not behave as described, or if the task is
  /// cancelled. Call `DemoSession.cleanUp` afterwards, even after an error.
  public func run(on session: DemoSession) async throws {
    try await session.createNamespace()
    try await script(session)
  }
}

/// A demo failure, which describes the expected and the actual result.
struct DemoFailure: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) {
    self.description = description
  }
}
