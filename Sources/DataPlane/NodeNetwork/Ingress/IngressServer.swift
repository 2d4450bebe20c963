public import Base
public import EventLoop
public import Linux
public import NodeNetworkCore
public import StoreClient

/// Runs an `IngressCore` beside a node's proxy. On a node without Ingresses that costs one idle
/// watch of the store. Every verb is for the loop's thread.
public final class IngressServer {
  private let loop: EventLoop
  private let logger: Logger
  private let host: CoreHost<IngressCore>
  private let caller: StoreCaller
  /// haproxy's start takes long enough to hold up Services, so another thread waits for it.
  private let worker: WorkerPool
  private let followed: (Int64) -> Void
  private let passwords: PasswordServer
  private var driver: HAProxyDriver
  private var watcher: ProcessWatcher?

  /// `followed` hears up to which revision haproxy has dropped the endpoints that have left.
  public init(
    node: String, clusterRanges: [IPRange], client: StoreClient, loop: EventLoop, logger: Logger,
    followed: @escaping (Int64) -> Void
  ) throws(Errno) {
    let host = CoreHost(IngressCore(node: node, entropy: Machine.randomWord()), on: loop)
    (self.loop, self.logger, self.host, self.followed) = (loop, logger, host, followed)
    caller = StoreCaller(client: client, logger: logger) { host.take(.store($0)) }
    worker = try WorkerPool(threads: 1)
    let haproxy = try HAProxy()
    driver = HAProxyDriver(haproxy, clusterRanges: clusterRanges)
    passwords = PasswordServer(at: haproxy.path(HAProxyFiles.proxySocket), loop: loop) {
      host.take(.overloaded(record: $0, $1))
    }
    // The haproxy of an earlier proxy needs the server even while the store is unavailable.
    servePasswords()
    host.carryOut { [weak self] in self?.perform($0) }
    host.take(.start)
  }

  /// Ends the haproxy of this thread's network namespace, and removes its files.
  public static func remove() throws(Errno) { try HAProxy().remove() }

  public func take(_ batch: NetworkBatch) { host.take(.batch(batch)) }

  /// haproxy goes on serving, and the next proxy takes it over.
  public func close() {
    host.close()
    caller.close()
    passwords.close()
    watcher?.cancel()
  }

  private func servePasswords() {
    do { try passwords.listen() } catch {
      logger.warn("cannot check passwords; requests that need one return 503", ["reason": error])
    }
  }

  private func perform(_ effect: IngressCore.Effect) {
    switch effect {
    case .serve(let order): serve(order)
    case .followed(let revision): followed(revision)
    case .store(let effect): caller.perform(effect)
    case .wake(let due): host.wake(at: due)
    case .note(let note): logger.log(note.isWarning ? .warn : .info, note.text, pairs: note.fields)
    }
  }

  private func serve(_ order: IngressCore.Order) {
    guard !order.records.isEmpty || driver.mayRun else { return host.take(.served(faults: [:])) }
    watcher.take()?.cancel()
    loop.offload(to: worker) { [driver] in
      var next = driver
      let outcome = next.carryOut(order)
      return (next, outcome)
    } completion: { [weak self] (next: HAProxyDriver, outcome: IngressCore.Event) in
      self?.host.take(outcome)
      self?.goOn(with: next)
    }
  }

  private func goOn(with next: HAProxyDriver) {
    let former = exchange(&driver, with: next).pid
    servePasswords()
    guard let pid = driver.pid else { return }
    if pid != former {
      logger.info("haproxy is running", ["pid": pid, "folder": driver.haproxy.folder])
    }
    do {
      watcher = try ProcessWatcher(pid: pid, loop: loop) { [weak self] in self?.noteEnd() }
    } catch {
      noteEnd()
    }
  }

  private func noteEnd() {
    logger.warn("restarting the Ingress proxy (haproxy) because it exited")
    driver.forgetProcess()
    host.take(.ended)
  }
}
