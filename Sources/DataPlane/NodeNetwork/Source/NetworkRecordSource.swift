import Base
public import EventLoop
import Linux
public import NodeNetworkCore
public import StoreClient

/// Delivers Services, endpoints and nodes to a proxy or DNS server: first all, then each change.
///
/// All methods must be called on the loop's thread.
public final class NetworkRecordSource {
  private let stop: () -> Void

  public enum Origin {
    case store(StoreClient)
    /// The path of a `ServiceTableFile`.
    case file(String)
  }

  /// The file cannot be read or watched.
  public struct Failure: Error, CustomStringConvertible {
    public let description: String
  }

  /// Starts watching `origin`. `deliver` is never called before the initializer returns.
  public init(
    _ origin: Origin, loop: EventLoop, logger: Logger,
    deliver: @escaping (NetworkChangeBatch) -> Void
  ) throws(Failure) {
    switch origin {
    case .file(let path):
      stop = try TableFileWatcher(path, loop: loop, logger: logger, deliver: deliver).close
    case .store(let client):
      let host = CoreHost(NetworkRecordWatcher(entropy: Machine.randomUInt64()), on: loop)
      let caller = StoreEffectExecutor(client: client, logger: logger) { [weak host] in
        host?.enqueue(.store($0))
      }
      host.setEffectHandler { [weak host] effect in
        switch effect {
        case .store(let effect): caller.perform(effect)
        case .deliver(let batch): deliver(batch)
        case .wake(let due): host?.scheduleTick(at: due)
        case .log(let note):
          logger.log(note.isWarning ? .warn : .info, note.text, pairs: note.fields)
        }
      }
      host.enqueue(.start)
      stop = {
        host.close()
        caller.close()
      }
    }
  }

  public func close() { stop() }
}
