import Base
import EventLoop
import KeelsonReconcilerCore
import KeelsonStore
import Linux
import StoreClient
import Transport

/// Starts the user's code for one key and returns a function that cancels it. The completion is
/// called exactly once, on the event loop.
typealias Runner = (
  PrefixReconciler.Run, _ completion: @escaping (PrefixReconciler.RunResult) -> Void
) -> () -> Void

/// Runs a `PrefixReconciler` and performs its effects. It must be used on the event loop's thread.
final class ReconcilerProcess {
  private let logger: Logger
  private let host: CoreHost<PrefixReconciler>
  private let caller: StoreEffectExecutor
  private let runner: Runner
  private let metrics: ReconcilerMetrics
  private let onStopped: (Store.Failure?) -> Void
  private var port: HealthServer?
  private var cancellations: [Bytes: () -> Void] = [:]

  /// `onStopped` is called once, after `stop` or a permanent error.
  init(
    _ options: ReconcilerOptions, client: StoreClient, loop: EventLoop, runner: @escaping Runner,
    onStopped: @escaping (Store.Failure?) -> Void
  ) throws(Store.Failure) {
    let host = CoreHost(PrefixReconciler(try options.validatedConfiguration()), on: loop)
    self.host = host
    logger = options.logHandler.map(Self.makeLogger) ?? Logger("reconcile")
    self.runner = runner
    self.onStopped = onStopped
    metrics = ReconcilerMetrics(host: LoopBound(host, on: loop))
    caller = StoreEffectExecutor(client: client, logger: logger) { host.enqueue(.store($0)) }
    port = try openMetricsPort(options, loop: loop)
    host.setEffectHandler { [weak self] in self?.perform($0) }
    logger.info(
      "started",
      [
        "desired": options.desired, "actual": options.actual,
        "metrics": port?.address.description ?? "none", "pid": Machine.processID,
      ])
    host.enqueue(.tick)
  }

  private static func makeLogger(
    _ handler: @escaping @Sendable (ReconcilerOptions.LogEntry) -> Void
  ) -> Logger {
    Logger("reconcile") { level, message, fields in
      handler(.init(level: level > .info ? .warning : .info, message: message, fields: fields))
    }
  }

  func stop() { host.enqueue(.stop) }

  private func perform(_ effect: PrefixReconciler.Effect) {
    switch effect {
    case .store(let effect): caller.perform(effect)
    case .start(let run):
      let start = Machine.now()
      cancellations[run.key] = runner(run) { [weak self] result in
        self?.metrics.runSeconds.observe(Machine.now() - start)
        self?.cancellations[run.key] = nil
        self?.host.enqueue(.finished(key: run.key, result))
      }
    case .cancel(let key): cancellations.removeValue(forKey: key)?()
    case .wake(let due): host.scheduleTick(at: due)
    case .note(let event):
      logger.log(event.isWarning ? .warn : .info, event.text, pairs: event.fields)
    case .stopped(let error):
      host.close()
      caller.close()
      port?.close()
      onStopped(error.map { Store.Failure($0) })
    }
  }

  private func openMetricsPort(_ options: ReconcilerOptions, loop: EventLoop) throws(Store.Failure)
    -> HealthServer?
  {
    guard let text = options.metricsAddress else { return nil }
    guard let (name, digits) = text.split(atLast: ":"), let port = UInt16(digits),
      let address = SocketHost(String(name.filter { $0 != "[" && $0 != "]" }))
    else {
      throw Store.Failure(
        .invalidOptions, "the metrics address must be an IP address and a port: \(text)")
    }
    func openHealthPort(on port: UInt16) throws(Errno) -> HealthServer {
      try HealthServer(
        on: SocketAddress(address, port: port), loop: loop, logger: logger,
        metrics: metrics.registry.render,
        notReadyReasons: { [host] in host.core.status.notReadyReason.map { [$0] } ?? [] })
    }
    do throws(Errno) {
      do { return try openHealthPort(on: port) } catch {
        guard error == .addressInUse, options.fallsBackToFreePort else { throw error }
        return try openHealthPort(on: 0)
      }
    } catch {
      throw Store.Failure(.invalidOptions, "cannot serve metrics on \(text): \(error)")
    }
  }
}

extension Store.Failure {
  fileprivate init(_ error: PrefixReconciler.FatalFailure) {
    let kind: Kind =
      switch error {
      case .permissionDenied, .notAuthenticated: .permissionDenied
      case .overlapsOther, .boundToOtherPrefix: .invalidOptions
      case .notReconciled, .massDeletion, .suspended: .rejected
      case .incomplete: .unavailable
      }
    self.init(kind, error.description)
  }
}
