import Base
public import EventLoop
import Linux
import Objects
public import ReconcilerKit
public import ReconcilerRuntimeCore
import Registry
public import StoreClient

/// Runs one `ControlComponent` on an event loop with real connections. All methods must be called
/// on the loop's thread.
public final class ComponentProcess {
  private let logger: Logger
  private let host: CoreHost<ControlComponent>
  private let caller: StoreEffectExecutor
  private let leaseFile: LeaseFile?
  private let podMetricsClient: PodMetricsClient?
  private let remoteAdmissionClient: RemoteAdmissionClient?
  private let runExternalCall: RunExternalCall
  private var onStopped: (() -> Void)?
  public let metrics: ComponentMetrics

  /// The CPU time limit for reconciling one key. All reconcilers share a thread, so their election
  /// lease has already expired by then.
  private static let keySecondsMax: Int32 = 10

  /// Runs an external call, and delivers its outcome on the loop's thread.
  public typealias RunExternalCall = (
    ExternalProgramCall, @escaping (ExternalProgramCall.Outcome) -> Void
  ) ->
    Void

  /// `leaseFile` stores the election lease ID across restarts.
  public init(
    _ configuration: ControlComponent.Configuration, client: StoreClient, loop: EventLoop,
    logger: Logger, leaseFile: LeaseFile? = nil, usage: PodMetricsClient? = nil,
    delegation: RemoteAdmissionClient? = nil, runExternalCall: @escaping RunExternalCall
  ) {
    self.logger = logger
    self.leaseFile = leaseFile
    self.podMetricsClient = usage
    self.runExternalCall = runExternalCall
    self.remoteAdmissionClient = delegation
    var configuration = configuration
    configuration.previousLease = leaseFile?.previousLease
    let crashContext = CrashContext()
    configuration.crashContext = crashContext
    crashContext.reportCrashes(appendingTo: leaseFile?.crashLog.path)
    if let leaseFile {
      do throws(Errno) {
        configuration.crashes = try leaseFile.crashLog.readRecords()
        try crashContext.abortStalledWork(afterSeconds: Self.keySecondsMax)
      } catch {
        logger.warn(
          "failed to set up crash recovery; if an object causes this process to crash or hang, "
            + "the failure may repeat after every restart", ["error": error])
      }
    }
    let host = CoreHost(ControlComponent(configuration), on: loop)
    self.host = host
    metrics = ComponentMetrics(host.core.status)
    caller = StoreEffectExecutor(client: client, logger: logger) { host.enqueue(.store($0)) }
    host.onStep = { [stepSeconds = metrics.stepSeconds] in stepSeconds.observe($0) }
    host.setEffectHandler { [weak self] in self?.perform($0) }
  }

  public var status: ComponentStatus { host.core.status }

  /// The current metrics in Prometheus text format.
  public var metricsPage: String { metrics.render(status, now: Machine.now()) }

  public var notReadyReasons: [String] {
    let unsynced = status.informers.filter { !$0.isReady }
    return unsynced.map { "the informer for \($0.collection.prefix.text) has not synced yet" }
  }

  /// Starts the informers, the leader elections and the reconcilers.
  public func start() {
    host.enqueue(.start)
  }

  /// Leaves all elections, stops sending store requests and then calls `body`. Takes at most one
  /// request timeout.
  public func stop(then body: @escaping () -> Void) {
    onStopped = body
    host.enqueue(.stop)
  }

  private func perform(_ effect: ControlComponent.Effect) {
    switch effect {
    case .store(let effect): caller.perform(effect)
    case .saveLease(let lease): save(lease: lease)
    case .requestUsage(let ticket, let request): requestPodMetrics(request, ticket)
    case .runExternalCall(let ticket, let call):
      runExternalCall(call) { [host] in host.enqueue(.externalCallFinished(ticket, $0)) }
    case .delegate(let ticket, let step): requestAdmission(step, ticket)
    case .wake(let due): host.scheduleTick(at: due)
    case .note(let entry):
      logger.log(entry.isWarning ? .warn : .info, entry.text, pairs: entry.fields)
    case .setProblems(let problems): ProcessProblemsFile.set(problems, of: "ignored objects")
    case .stopped:
      host.close()
      caller.close()
      remoteAdmissionClient?.close()
      onStopped?()
      onStopped = nil
    }
  }

  private func requestPodMetrics(_ request: PodMetricsRequest, _ ticket: WaitingReconcileID) {
    guard let podMetricsClient else {
      let reason = "no API server is configured; start the controller manager with --master"
      return host.enqueue(.usage(ticket, .failed(reason: reason)))
    }
    podMetricsClient.fetchPodMetrics(request) { [host] in host.enqueue(.usage(ticket, $0)) }
  }

  private func requestAdmission(
    _ step: DelegatedAdmissionRequest, _ ticket: RemoteAdmissionRequestID
  ) {
    guard let remoteAdmissionClient else {
      let reason = "a webhook or an admission policy requires an API server; set --master"
      return host.enqueue(.admitted(ticket, .rejected(.failed(reason))))
    }
    remoteAdmissionClient.admit(step) { [host] in host.enqueue(.admitted(ticket, $0)) }
  }

  private func save(lease: Int64) {
    do throws(Errno) { try leaseFile?.save(lease) } catch {
      logger.warn(
        "failed to save the leader election lease ID; "
          + "after a restart, this process will have to wait for the old lease to expire",
        ["error": error])
    }
  }
}
