import Base
import ControllerRuntime
public import EventLoop
import HTTP
import JSON
public import KubeClient
import KubeClientCore
import Linux
import MesosCore
public import Transport

/// The shell around `Marathon`: it answers reads at once, and makes changes one after another.
public final class MarathonServer: FrontService {
  private let controller: APIController<Marathon>
  private let events: EventStreams
  private let client: APIClient
  private let loop: EventLoop
  /// The first of these is being carried out.
  private var changes: [(call: FrontCall, request: Request)] = []

  private static let changesMax = 256

  /// Starts the controller. `defaultImage` fetches artifacts, and runs an app that names no image.
  public init(defaultImage: String, client: APIClient, loop: EventLoop, logger: Logger) {
    self.client = client
    self.loop = loop
    events = EventStreams(loop: loop)
    controller = APIController(Marathon(defaultImage: defaultImage), client: client, logger: logger)
    controller.afterDecision = { [unowned self] in
      events.publish(controller.decisions.takeEvents(now: Machine.wallTime()))
    }
    controller.start()
  }

  public func rights(for request: HTTPRequest) -> [AccessRight] {
    func right(to verb: String) -> AccessRight {
      AccessRight(verb, "marathondeployments", group: "keelson.dev", in: Marathon.namespace)
    }
    if request.path == "/ping" { return [] }
    if request.method == "GET" { return [right(to: "list")] }
    // An app can do all that a pod can, so nobody gains a right by coming this way.
    return [right(to: "create"), AccessRight("create", "pods", in: Marathon.namespace)]
  }

  public func serve(_ call: FrontCall) {
    let sent = call.request
    guard controller.hasListed else {
      return call.respond(
        MarathonResponse(.serviceUnavailable, message: "the Marathon add-on is starting; try again")
      )
    }
    guard let path = PercentEncoding.decoded(sent.path.array[...], plusIsSpace: false),
      let query = URLQuery(sent.query.array[...])
    else {
      return call.respond(
        MarathonResponse(.badRequest, message: "the URL is not percent-encoded UTF-8"))
    }
    let caller = Caller(
      user: call.user, address: sent.peer.host, method: sent.method.text, path: path)
    let request = Request(caller, query: query, authority: sent.authority.text, body: sent.body)
    switch (sent.method.text, path) {
    case (_, "/ping"): call.respond(.ok, ["content-type": "text/plain"], body: "pong")
    case ("GET", "/v2/events"): events.attach(call, types: Set(query.values(of: "event_type")))
    case ("GET", _): call.respond(answer(request))
    case _ where changes.count >= Self.changesMax:
      call.respond(
        MarathonResponse(.serviceUnavailable, message: "too many pending changes; try again"))
    default:
      changes.append((call, request))
      if changes.count == 1 { beginChange() }
    }
  }

  private func answer(_ request: Request) -> MarathonResponse {
    controller.decisions.answer(request, from: controller.cache, now: Machine.wallTime())
  }

  /// A conflict says that the cache was behind, so the request is decided again a few times.
  private func beginChange(retries: Int = 3) {
    guard let request = changes.first?.request else { return }
    let (answer, server) = (answer(request), LoopBound(self, on: loop))
    Task(executorPreference: loop) { [client] in
      do throws(APIFailure) {
        for trial in answer.trials { try await client.perform(trial.dryRun) }
        for write in answer.writes {
          if let object = try await client.perform(write) {
            server.value.controller.take(written: object)
          }
        }
        server.value.endChange(with: answer)
      } catch {
        server.value.failChange(error, retries: retries)
      }
    }
  }

  private func failChange(_ failure: APIFailure, retries: Int) {
    guard failure.status == 409, retries > 0 else {
      return endChange(with: MarathonResponse(failure: failure))
    }
    loop.schedule(after: .milliseconds(100)) { [self] in beginChange(retries: retries - 1) }
  }

  private func endChange(with answer: MarathonResponse) {
    let call = changes.removeFirst().call
    beginChange()
    call.respond(answer)
  }
}

extension FrontCall {
  fileprivate func respond(_ answer: MarathonResponse) {
    respond(answer.status, answer.fields, body: answer.body)
  }
}
