public import EtcdAPI
public import EventLoop
import StoreClientCore

/// Carries out what a pure component asks of the store, on a client's connections.
///
/// Calls and watches end with `close`. Every verb is for the loop's thread.
public final class StoreCaller {
  private let runner: ClientCoreRunner

  /// `deliver` gets each event on the loop's thread, never within a verb. `logger` is told why the
  /// store cannot be reached.
  public init(client: StoreClient, logger: Logger? = nil, deliver: @escaping (StoreEvent) -> Void) {
    runner = client.makeRunner { deliver(StoreEvent($0)) }
    runner.outages = logger.map(OutageLog.init)
  }

  public func perform(_ effect: StoreEffect) { runner.handle(ClientCore.Event(effect)) }

  /// Ends all calls and watches: nothing is delivered any more.
  public func close() { runner.close() }
}
