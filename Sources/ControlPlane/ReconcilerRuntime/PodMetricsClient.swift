import Base
public import EventLoop
import HTTP
import JSON
import Objects
import ReconcilerKit
public import Transport

/// Fetches the resource usage of pods from the API servers' `metrics.k8s.io`. Connects on first
/// use. All methods must be called on the loop's thread.
public final class PodMetricsClient {
  private let servers: [HTTPClient.Server]
  private var idle: [HTTPClient]
  /// The queued requests. The queue is bounded, because the component has at most one request in
  /// flight per key.
  private var waiting = Deque<(PodMetricsRequest, (PodMetricsResponse.Outcome) -> Void)>()

  /// The maximum number of concurrent requests, matching Kubernetes' five workers.
  private static let connectionsMax = 5
  private static let timeout = Duration.seconds(10)

  /// `servers` must not be empty. `settings` contains their CA and the client certificate.
  public init(servers: [Endpoint], settings: ChannelSettings, loop: EventLoop) {
    self.servers = servers.map { .init($0) }
    idle = (0..<Self.connectionsMax).map { _ in HTTPClient(loop: loop, settings: settings) }
  }

  /// `completion` is called once, asynchronously.
  func fetchPodMetrics(
    _ query: PodMetricsRequest, completion: @escaping (PodMetricsResponse.Outcome) -> Void
  ) {
    waiting.append((query, completion))
    sendNextRequest()
  }

  private func sendNextRequest() {
    guard let client = idle.last, let (query, completion) = waiting.popFirst() else { return }
    idle.removeLast()
    let usage =
      "/apis/metrics.k8s.io/v1beta1/namespaces/\(query.namespace)/pods"
      + "?labelSelector=\(PercentEncoding.encoded(query.selector.description))"
    fetchDocuments(([usage] + query.paths)[...], by: client, into: [:]) { [self] documents in
      idle.append(client)
      sendNextRequest()
      let list = documents[usage]
      guard list?["items"]?.array != nil || !query.paths.isEmpty else {
        return completion(.failed(reason: list?["message"]?.string ?? "the response has no items"))
      }
      completion(
        .measured((list?["items"]?.array ?? []).compactMap(PodUsage.init), documents: documents))
    }
  }

  private func fetchDocuments(
    _ paths: ArraySlice<String>, by client: HTTPClient, into documents: [String: JSONValue],
    completion: @escaping ([String: JSONValue]) -> Void
  ) {
    guard let path = paths.first else { return completion(documents) }
    let request = HTTPClient.Request("GET", path, fields: ["accept": "application/json"])
    client.enqueue(request, toAnyOf: servers, timeout: Self.timeout) { [self] result in
      fetchDocuments(
        paths.dropFirst(), by: client,
        into: documents.merging([path: Self.responseDocument(result)]) { $1 },
        completion: completion)
    }
  }

  /// Returns the response body, or an object whose `message` describes the failure.
  private static func responseDocument(_ result: HTTPClient.Outcome) -> JSONValue {
    switch result {
    case .failure(let error): return ["message": .string("no API server is responding: \(error)")]
    case .success(let response):
      let json = try? JSONValue(parsing: response.body)
      if response.status == .ok, let json { return json }
      let status = "the API server returned status \(response.status.rawValue)"
      return [
        "message": json?["message"] ?? json?["error"]
          ?? .string(status + (json == nil ? " and invalid JSON" : ""))
      ]
    }
  }
}
