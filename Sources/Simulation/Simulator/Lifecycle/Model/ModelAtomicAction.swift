/// One atomic action of a command or a host agent. A crash can follow each of them.
struct ModelAtomicAction {
  /// The plan step or text that describes the effect in a report.
  let step: Any
  /// Performs the effect and returns its follow-up effects, which run before all other queued
  /// effects.
  let run: (inout ModelCluster) throws -> [ModelAtomicAction]

  /// Creates an effect that observes the cluster and decides on further effects.
  init(_ step: Any, run: @escaping (inout ModelCluster) throws -> [ModelAtomicAction]) {
    (self.step, self.run) = (step, run)
  }

  static func withoutFollowUps(_ step: Any, _ body: @escaping (inout ModelCluster) throws -> Void)
    -> Self
  {
    Self(step) { cluster in
      try body(&cluster)
      return []
    }
  }
}

extension Array {
  func mapToEffects(
    _ perform: @escaping (inout ModelCluster, Element) throws -> [ModelAtomicAction]
  )
    -> [ModelAtomicAction]
  {
    map { step in ModelAtomicAction(step) { try perform(&$0, step) } }
  }
}
