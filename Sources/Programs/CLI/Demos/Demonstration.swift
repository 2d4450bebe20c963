/// Shows one of the features that Kubernetes lists for itself, on a living cluster.
public struct Demonstration: Sendable {
  public let name: String
  public let summary: String
  /// Pods that are processes have neither volumes nor addresses of their own.
  public internal(set) var needsContainers = false
  let script: @Sendable (DemoSession) async throws -> Void

  public static let all: [Demonstration] = [
    .binPacking, .selfHealing, .scaling, .discovery, .rollouts, .configuration, .storage, .batch,
    .undo, .limits,
  ]

  /// Throws where the cluster does not do what is told, and when the task is cancelled. Close the
  /// stage afterwards in either case.
  public func run(on session: DemoSession) async throws {
    try await session.open()
    try await script(session)
  }
}

/// Says what a demonstration expected, and what it found instead.
struct DemoFailure: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) {
    self.description = description
  }
}
