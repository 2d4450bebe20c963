public import APIServerCore
import EventLoop

/// The interface through which an API server calls the dashboard, from tasks outside its loop. The
/// dashboard is an add-on, which the control plane cannot import.
public protocol DashboardService: Sendable {
  /// Returns the request with the credentials of its session, or throws 401.
  func authenticate(_ request: APIRequest) async throws(APIStatus) -> APIRequest

  func handle(_ request: DashboardRequest) async -> APIResponse
}

/// Runs dashboard requests in tasks, and delivers the results on the loop.
///
///     RequestDispatcher --request with a dashboard key--> authenticate --> APICore
///     APICore --request below /page--> handle --> RequestDispatcher
///
/// Call all methods on the loop's thread.
final class DashboardRequestRunner {
  /// Unauthenticated clients can trigger a store lookup, so requests above this limit get a 429.
  private static let tasksMax = 1024

  private let service: (any DashboardService)?
  private let dispatcher: RequestDispatcher
  private let loop: EventLoop
  private let deliver: (APICore.Event) -> Void
  /// The requests whose clients are still waiting. A task continues after its client disconnects.
  private var waiting: Set<RequestID> = []
  private var taskCount = 0

  /// `deliver` passes an event to `APICore`. Without a service, dashboard paths return 404.
  init(
    _ service: (any DashboardService)?, dispatcher: RequestDispatcher, loop: EventLoop,
    deliver: @escaping (APICore.Event) -> Void
  ) {
    self.service = service
    self.dispatcher = dispatcher
    self.loop = loop
    self.deliver = deliver
  }

  /// Returns false if the event does not concern the dashboard.
  func tryHandle(_ event: APICore.Event) -> Bool {
    if case .closed(let id) = event { return !waiting.isEmpty && waiting.remove(id) != nil }
    guard case .request(let id, let request) = event, request.hasPageKey else { return false }
    runTask(for: id) { service async throws(APIStatus) -> APIRequest in
      try await service.authenticate(request)
    } then: { [dispatcher, deliver] result in
      switch result {
      case .success(let authenticated): deliver(.request(id, authenticated))
      case .failure(let status):
        deliver(.rejected(request, status.response))
        dispatcher.respond(id, status.response)
      }
    }
    return true
  }

  func serveRequest(_ id: RequestID, _ request: DashboardRequest) {
    runTask(for: id) { service async throws(APIStatus) -> APIResponse in
      await service.handle(request)
    } then: { [dispatcher] result in
      switch result {
      case .success(let response): dispatcher.respond(id, response)
      case .failure(let status): dispatcher.respond(id, status.response)
      }
    }
  }

  /// Discards the results of the tasks that are still running.
  func close() { waiting = [] }

  private func runTask<Value: Sendable>(
    for id: RequestID,
    _ work: @escaping @Sendable (any DashboardService) async throws(APIStatus) -> Value,
    then finish: @escaping (Result<Value, APIStatus>) -> Void
  ) {
    guard let service else { return finish(.failure(.noSuchPath)) }
    guard taskCount < Self.tasksMax else {
      return finish(
        .failure(APIStatus(429, "TooManyRequests", "too many dashboard requests; try again later")))
    }
    waiting.insert(id)
    taskCount += 1
    let complete = { [self] (result: Result<Value, APIStatus>) in
      taskCount -= 1
      if waiting.remove(id) != nil { finish(result) }
    }
    let completion = LoopBound(complete, on: loop)
    // The task needs no cancelling: each of its calls to the store has a time limit.
    Task { [loop] in
      let result: Result<Value, APIStatus>
      do throws(APIStatus) {
        result = .success(try await work(service))
      } catch {
        result = .failure(error)
      }
      loop.submit { completion.value(result) }
    }
  }
}
