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

/// The I/O layer around `MarathonController`. It serves reads immediately, and applies changes one
/// at a time.
public final class MarathonServer: AddOnService {
  private let controller: APIController<MarathonController>
  private let events: MarathonEventSubscribers
  private let client: APIClient
  private let loop: EventLoop
  /// The queued changes. The first one is in progress.
  private var writeRequests: [(call: AddOnRequest, request: MarathonRequest)] = []

  private static let writeRequestsMax = 256

  /// Starts the controller. `defaultImage` fetches artifacts, and runs an app that names no image.
  public init(defaultImage: String, client: APIClient, loop: EventLoop, logger: Logger) {
    self.client = client
    self.loop = loop
    events = MarathonEventSubscribers(loop: loop)
    controller = APIController(
      MarathonController(defaultImage: defaultImage), client: client, logger: logger)
    controller.afterDecision = { [unowned self] in
      events.publish(controller.decisions.takeEvents(now: Machine.wallTime()))
    }
    controller.start()
  }

  public func requiredPermissions(for request: HTTPRequest) -> [AccessPermission] {
    func permission(to verb: String) -> AccessPermission {
      AccessPermission(
        verb, "marathondeployments", group: "keelson.dev", in: MarathonController.namespace)
    }
    if request.path == "/ping" { return [] }
    if request.method == "GET" { return [permission(to: "list")] }
    // An app can do everything that a pod can, so creating one requires the permission to create
    // pods.
    return [
      permission(to: "create"),
      AccessPermission("create", "pods", in: MarathonController.namespace),
    ]
  }

  public func serve(_ call: AddOnRequest) {
    let sent = call.request
    guard controller.hasListed else {
      return call.fail(.serviceUnavailable, "the Marathon add-on is starting; try again")
    }
    guard let path = PercentEncoding.decoded(sent.path.array[...], plusIsSpace: false),
      let query = URLQuery(sent.query.array[...])
    else { return call.fail(.badRequest, "the URL is not percent-encoded UTF-8") }
    let caller = DeploymentRequester(
      user: call.user, address: sent.peer.host, method: sent.method.text, path: path)
    let request = MarathonRequest(
      caller, query: query, authority: sent.authority.text, body: sent.body)
    switch (sent.method.text, path) {
    case (_, "/ping"): call.respond(.ok, ["content-type": "text/plain"], body: "pong")
    case ("GET", "/v2/events"): events.subscribe(call, types: Set(query.values(of: "event_type")))
    case ("GET", _): call.respond(handle(request))
    case _ where writeRequests.count >= Self.writeRequestsMax:
      call.fail(.serviceUnavailable, "too many pending changes; try again")
    default:
      writeRequests.append((call, request))
      if writeRequests.count == 1 { startNextWriteRequest() }
    }
  }

  private func handle(_ request: MarathonRequest) -> MarathonResponse {
    controller.decisions.handleRequest(request, from: controller.cache, now: Machine.wallTime())
  }

  /// Starts the first queued change. A conflict means that the cache was stale, so the request is
  /// retried a few times.
  private func startNextWriteRequest(retries: Int = 3) {
    guard let request = writeRequests.first?.request else { return }
    let (response, server) = (handle(request), LoopBound(self, on: loop))
    Task(executorPreference: loop) { [client] in
      do throws(APIFailure) {
        for dryRunWrite in response.dryRuns { try await client.perform(dryRunWrite.dryRun) }
        for write in response.writes {
          if let object = try await client.perform(write) {
            server.value.controller.recordWrite(result: object)
          }
        }
        server.value.finishWriteRequest(with: response)
      } catch {
        server.value.retryOrFailWriteRequest(error, retries: retries)
      }
    }
  }

  private func retryOrFailWriteRequest(_ failure: APIFailure, retries: Int) {
    guard failure.status == 409, retries > 0 else {
      return finishWriteRequest(with: MarathonResponse(failure: failure))
    }
    loop.schedule(after: .milliseconds(100)) { [self] in startNextWriteRequest(retries: retries - 1)
    }
  }

  private func finishWriteRequest(with response: MarathonResponse) {
    let call = writeRequests.removeFirst().call
    startNextWriteRequest()
    call.respond(response)
  }
}

extension AddOnRequest {
  fileprivate func respond(_ response: MarathonResponse) {
    respond(response.status, response.fields, body: response.body)
  }

  fileprivate func fail(_ status: StatusCode, _ message: String) {
    respond(MarathonResponse(status, message: message))
  }
}
