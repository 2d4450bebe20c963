import Base
import ControllerRuntime
public import EventLoop
import HTTP
public import KubeClient
import Linux
import MesosCore
public import Transport

/// Serves the Mesos scheduler API on the event loop's thread, and does the I/O for `MesosMaster`.
public final class OffersServer: AddOnService {
  private let controller: APIController<MesosMaster>
  private var requests: [CallID: AddOnRequest] = [:]
  private var lastCall: CallID = 0

  /// Starts watching the cluster immediately. A task that specifies no image runs in
  /// `defaultImage`.
  public init(defaultImage: String, client: APIClient, logger: Logger) {
    let master = MesosMaster(defaultImage: defaultImage, seed: Machine.randomUInt64())
    controller = APIController(master, client: client, logger: logger)
    controller.afterDecision = { [weak self] in self?.performEffects() }
    controller.start()
  }

  /// Requires the permissions that the framework's user would need to manage its tasks with
  /// kubectl.
  public func requiredPermissions(for request: HTTPRequest) -> [AccessPermission] {
    guard request.path != "/health" else { return [] }
    return ["create", "delete"].map {
      AccessPermission($0, "pods", in: OffersObjectNames.taskNamespace)
    }
  }

  public func serve(_ call: AddOnRequest) {
    guard call.request.path != "/health" else {
      return call.respond(controller.decisions.hasRecovered ? .ok : .serviceUnavailable)
    }
    if let (status, message) = call.request.rejection { return call.respond(status, text: message) }
    lastCall += 1
    requests[lastCall] = call
    call.onClose = { [self, id = lastCall] in
      requests[id] = nil
      controller.decisions.handleConnectionClosed(id, now: Machine.wallTime())
      controller.requestFullReconcile()
    }
    controller.decisions.receive(
      call.request.body, as: lastCall, from: call.user,
      streamID: call.request.fields["mesos-stream-id"]?.text, now: Machine.wallTime())
    performEffects()
    controller.requestFullReconcile()
  }

  private func performEffects() {
    for effect in controller.decisions.takeEffects() {
      switch effect {
      case .respond(let id, let status, let message):
        requests.removeValue(forKey: id)?.respond(status, text: message)
      case .beginStream(let id, let streamID):
        requests[id]?.startStream([
          "content-type": "application/json", "mesos-stream-id": Bytes(streamID),
        ])
      case .send(let id, let events): requests[id]?.send(RecordIO.encode(events))
      case .endStream(let id): requests.removeValue(forKey: id)?.endResponse()
      }
    }
  }
}

extension HTTPRequest {
  /// The error response if the request is not a JSON call of the scheduler API.
  fileprivate var rejection: (status: UInt16, message: String)? {
    guard path == "/api/v1/scheduler" || path == "/master/api/v1/scheduler" else {
      return (404, "only /api/v1/scheduler is served")
    }
    guard method == "POST" else { return (405, "the request method must be POST") }
    guard fields["content-type"]?.text.lowercased().hasPrefix("application/json") == true else {
      return (415, "Content-Type must be application/json")
    }
    return fields["accept"] == "application/x-protobuf"
      ? (406, "protobuf is not supported; Accept must be application/json") : nil
  }
}

extension AddOnRequest {
  fileprivate func respond(_ status: UInt16, text: String) {
    respond(
      StatusCode(rawValue: status), ["content-type": "text/plain; charset=utf-8"],
      body: Bytes(text.isEmpty ? "" : text + "\n"))
  }
}
