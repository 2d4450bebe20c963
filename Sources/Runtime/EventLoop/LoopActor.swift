/// An actor that runs on a loop's thread. The loop's callbacks can access it with `assumeIsolated`,
/// without an executor hop.
public protocol LoopActor: Actor {
  nonisolated var loop: EventLoop { get }
}

extension LoopActor {
  public nonisolated var unownedExecutor: UnownedSerialExecutor {
    // Safety: the actor holds its loop, so the executor outlives every use by the actor.
    unsafe loop.asUnownedSerialExecutor()
  }
}
