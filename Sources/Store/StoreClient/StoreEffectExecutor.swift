public import EtcdAPI
public import EventLoop
import StoreClientCore

/// Performs the `StoreEffect`s of a state machine, using a client's connections.
///
/// Calls and watches end with `close`. All methods must be called on the event loop's thread.
public final class StoreEffectExecutor {
  private let runner: ClientCoreRunner

  /// `deliver` receives each event on the event loop's thread, never synchronously within a method
  /// call. `logger` logs why the store cannot be reached.
  public init(client: StoreClient, logger: Logger? = nil, deliver: @escaping (StoreEvent) -> Void) {
    runner = client.makeRunner { deliver(StoreEvent($0)) }
    runner.outages = logger.map(ConnectionOutageLogger.init)
  }

  public func perform(_ effect: StoreEffect) { runner.handle(ClientCore.Event(effect)) }

  /// Ends all calls and watches. No further events are delivered.
  public func close() { runner.close() }
}
