import APIServerCore
import Base
import Cryptography
public import EventLoop
import HTTP
public import Linux
public import StoreClient
import Transport

/// Runs one `APICore` on a loop and real connections.
///
///     RequestDesk --\               /--> GzipAnswers --> RequestDesk
///     StoreCaller ---+--> APICore --+--> StoreCaller
///     workers ------/               \--> workers, Upstreams, PageDesk --> RequestDesk
///
/// Answers leave in the turn of the loop that brought their requests, where the core has them by
/// then. Every verb is for the loop's thread.
public final class APIServer {
  private let loop: EventLoop
  private let logger: Logger
  private let workers: WorkerPool
  private let tokens: TokenKeys?
  private let metrics: APIServerMetrics
  private let host: CoreHost<APICore>
  private let usage: AgentUsage
  private let agents: HTTPClient?
  private let outside: OutsideCaller
  private let frontProxy: FrontProxy
  private let auditLog: AuditLog?
  private var caller: StoreCaller?
  private var desk: RequestDesk?
  private var answers: GzipResponses?
  private var upstreams: Upstreams?
  private var page: DashboardRequests?
  private var history: HistoryService?
  private var issuerChecks: RepeatingTimer?
  private var onReady: (() -> Void)?
  private var onStopped: (() -> Void)?
  /// Where it listens, with the port that the kernel chose if 0 was asked for.
  public private(set) var address: SocketAddress

  private enum Bounds {
    /// From being told to end to ending, whoever still waits for an answer.
    static let stop = Duration.seconds(10)
    /// For clients that have just connected to ask. One that has rested for `pause` is not about
    /// to.
    static let lastRequests = Duration.seconds(2)
    static let pause = Duration.milliseconds(250)
    /// For connections to take their last bytes.
    static let flush = Duration.seconds(2)
    static let flushStep = Duration.milliseconds(10)
    /// Of one connection: a thousand clients that do not read hold a quarter of a GiB.
    static let unsent = TCPConnection.Marks(low: 64 << 10, high: 256 << 10)
  }

  /// Listens at once; requests are answered once the view of the store is filled. Until then a
  /// predecessor goes on answering.
  public init(
    _ configuration: APIServerConfiguration, client: StoreClient, workers: WorkerPool,
    loop: EventLoop, logger: Logger
  ) throws(Errno) {
    self.loop = loop
    self.logger = logger
    self.workers = workers
    tokens = configuration.tokens
    let metrics = APIServerMetrics()
    self.metrics = metrics
    auditLog = try configuration.auditLog.map { file throws(Errno) in
      try AuditLog(file, metrics.registry, loop: loop, logger: logger)
    }
    let host = CoreHost(APICore(configuration.coreWithKeys), on: loop)
    self.host = host
    metrics.requests.customResource = { host.core.resource(for: $0) }
    let toAgents = configuration.agents.map { ChannelSettings(tls: $0, workers: workers) }
    agents = toAgents.map { HTTPClient(loop: loop, settings: $0) }
    usage = AgentUsage(settings: toAgents, loop: loop, logger: logger) {
      host.take(.answered($0, .usage($1)))
    }
    outside = OutsideCaller(workers: workers, loop: loop)
    frontProxy = FrontProxy(configuration.frontProxy, workers: workers, loop: loop)
    address = configuration.address
    // With one connection, the store sends the events of both watches together.
    let caller = StoreCaller(client: client, logger: logger) { [weak self] event in
      if self?.history?.take(event) != true { host.take(.store(event)) }
    }
    self.caller = caller
    host.onStep = { [weak self] in self?.stepped(in: $0) }
    host.carryOut { [weak self] in self?.perform($0) }
    let desk = RequestDesk(loop: loop, logger: logger, metrics: metrics.requests) {
      [weak self] event in
      self?.receive(event)
    }
    self.desk = desk
    answers = GzipResponses(desk: desk, workers: workers, loop: loop) { host.take($0) }
    upstreams = Upstreams(
      desk: desk, agentTLS: configuration.agents, workers: workers, loop: loop, logger: logger)
    page = DashboardRequests(configuration.page, desk: desk, loop: loop) { host.take($0) }
    history = try configuration.history.map { history throws(Errno) in
      try HistoryService(
        history, store: caller, desk: desk, metrics: metrics.registry, loop: loop, logger: logger)
    }
    if host.core.issuerProblems != nil {
      issuerChecks = loop.scheduleRepeating(every: .seconds(5)) {
        ProcessProblems.set(host.core.issuerProblems ?? [], of: "issuer")
      }
    }
    var settings = ChannelSettings(tls: configuration.tls, workers: workers)
    settings.marks = Bounds.unsent
    if let pid = configuration.predecessor {
      let hosts = [address.host] + configuration.furtherHosts
      try succeed(try Predecessor(pid: pid), at: hosts, settings)
      return
    }
    address = try desk.listen(on: configuration.address, settings)
    for host in configuration.furtherHosts {
      _ = try desk.listen(on: SocketAddress(host, port: address.port), settings)
    }
    Privileges.release()
  }

  /// Takes the predecessor's sockets now, so that a wrong pid is an error of the start.
  private func succeed(
    _ predecessor: Predecessor, at hosts: [SocketHost], _ settings: ChannelSettings
  ) throws(Errno) {
    var isInherited = false
    var sockets: [WaitingSocket] = []
    for host in hosts {
      let place = SocketAddress(host, port: address.port)
      if let socket = try predecessor.socket(at: place) {
        isInherited = true
        sockets.append(WaitingSocket(socket, host: host))
      } else {
        sockets.append(WaitingSocket(try Socket.listen(on: place), host: host))
      }
    }
    guard isInherited else { throw .addressUnavailable }
    onReady = { [weak self, logger] in
      defer { Privileges.release() }
      do throws(Errno) {
        for waiting in sockets {
          guard let socket = waiting.socket.take() else { continue }
          try self?.desk?.accept(from: socket, at: waiting.host, settings)
        }
        try predecessor.dismiss()
        logger.info("took over the listening sockets; stopping the previous API server")
      } catch {
        logger.warn(
          "failed to take over from the previous API server process, which may still be running",
          ["error": error])
      }
    }
  }

  /// Begins to fill the view.
  public func start() {
    host.core.crashContext.reportCrashes()
    host.take(.start)
  }

  /// Takes no further connections, ends watches, lets requests have their answers; then `body`
  /// runs.
  public func stop(then body: @escaping () -> Void) {
    guard onStopped == nil else { return }
    onStopped = body
    onReady = nil
    desk?.stopAccepting()
    history?.prepareToStop()
    drain(by: Machine.now() + Bounds.lastRequests)
    loop.schedule(after: Bounds.stop) { [weak self] in self?.finish() }
  }

  /// Clients that are about to ask still get their answers.
  private func drain(by limit: Instant) {
    if desk?.expectsRequests(within: Bounds.pause) == true, Machine.now() < limit {
      loop.schedule(after: Bounds.flushStep) { [weak self] in self?.drain(by: limit) }
      return
    }
    desk?.drain()
    upstreams?.stop()
    host.take(.stop)
  }

  /// The view holds every API object: requests can be answered.
  public var isReady: Bool { host.core.isReady }

  // MARK: - Events

  private func stepped(in time: Duration) {
    metrics.stepSeconds.observe(time)
    if onReady != nil, isReady { onReady.take()?() }
  }

  /// Hands what the desk tells to the one that is answering the request.
  private func receive(_ event: APICore.Event) {
    if case .closed(let id) = event { history?.clientLeft(id) }
    if page?.take(event) == true { return }
    if upstreams?.take(event) != true, answers?.take(event) != true { host.take(event) }
  }

  // MARK: - Effects

  private func perform(_ effect: APICore.Effect) {
    switch effect {
    case .store(let effect): caller?.perform(effect)
    case .respond(let id, let response): answers?.respond(id, response)
    case .head(let id, let status, let fields): answers?.head(id, status, fields)
    case .body(let id, let bytes, let isLast): answers?.body(id, bytes, isLast: isLast)
    case .abort(let id): answers?.abort(id)
    case .ask(let id, let question): answer(question, of: id)
    case .handOver(let id, let fields): desk?.handOver(id, adding: fields)
    case .audit(let events): auditLog?.append(events)
    case .forward(let id, let request): upstreams?.open(id, request)
    case .proxy(let id, let request): upstreams?.open(id, request)
    case .delegate(let id, let call): upstreams?.open(id, call, through: frontProxy)
    case .page(let id, let request): page?.open(id, request)
    case .history(let id, let request):
      if let history { return history.open(id, request) }
      let reason = "it is disabled on this API server; see 'keelson help history'"
      desk?.respond(id, HistoryRequest.unavailable(reason).response)
    case .makeObjects(let page):
      loop.offload(to: workers) {
        page.objects()
      } completion: { [host] objects in
        host.take(.made(objects))
      }
    case .wake(let due): host.wake(at: due)
    case .note(let note):
      logger.log(note.isWarning ? .warn : .info, note.text, pairs: note.fields)
    case .stopped: answers?.whenIdle { [weak self] in self?.finish() }
    }
  }

  private func answer(_ question: ShellRequest, of id: RequestID) {
    switch question {
    case .verify(let token): ask(.verify(token), of: id)
    case .sign(let claims): ask(.sign(claims), of: id)
    case .check(let token, let keys):
      work(for: id) { .verified(claims: WebKey.claims(of: token, signedByOneOf: keys)) }
    case .read(let path):
      work(for: id) {
        do throws(Errno) {
          return .called([.answered(APIResponse(.ok, body: try Files.read(path)))])
        } catch {
          return .failed("cannot read \(path): \(error)")
        }
      }
    case .usage(let agents): usage.ask(agents, for: id)
    case .call(let calls): outside.make(calls) { [host] in host.take(.answered(id, .called($0))) }
    case .callAgents(let calls):
      AgentCalls.make(calls, by: agents) { [host] in host.take(.answered(id, .called($0))) }
    case .callExtensions(let calls):
      frontProxy.make(calls) { [host] in host.take(.answered(id, .called($0))) }
    case .metrics:
      metrics.unreadableKeys.set(host.core.unreadableKeyCount)
      let page = metrics.page(revision: host.core.revision, watches: host.core.watchCount)
      host.take(.answered(id, .metrics(Bytes(page + host.core.flowControlPage))))
    }
  }

  /// Signs or verifies a token off the event loop, because each signature takes 0.1 ms.
  private func ask(_ question: TokenOperation, of id: RequestID) {
    guard let tokens else {
      return host.take(.answered(id, .failed("this API server has no service account keys")))
    }
    work(for: id) { tokens.answer(question) }
  }

  private func work(for id: RequestID, _ body: @escaping @Sendable () -> ShellResponse) {
    loop.offload(to: workers) {
      body()
    } completion: { [host] answer in
      host.take(.answered(id, answer))
    }
  }

  // MARK: - The end

  private func finish() {
    issuerChecks?.cancel()
    guard let caller else { return }
    host.close()
    page?.close()
    history?.close()
    usage.close()
    agents?.close()
    outside.close()
    frontProxy.close()
    caller.close()
    self.caller = nil
    desk?.close()
    awaitFlush(until: Machine.now() + Bounds.flush)
  }

  /// Waits until the last responses, audit events and changes are written, or until `limit`.
  private func awaitFlush(until limit: Instant) {
    let isWriting = auditLog?.isIdle == false || history?.isIdle == false
    guard desk?.connectionCount != 0 || isWriting, Machine.now() < limit else {
      onStopped?()
      onStopped = nil
      return
    }
    loop.schedule(after: Bounds.flushStep) { [weak self] in self?.awaitFlush(until: limit) }
  }
}
