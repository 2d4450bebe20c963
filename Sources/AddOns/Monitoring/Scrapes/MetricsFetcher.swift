import Base
import Cryptography
import EventLoop
import HTTP
import KubeClient
import Linux
import MonitoringCore
import Transport

/// Fetches a target's metrics over HTTP, through the API server, or from a built-in source.
final class MetricsFetcher {
  typealias Outcome = Result<ScrapeResponse, ScrapeFailure>
  typealias BuiltIn = (_ completion: @escaping (Outcome) -> Void) -> Void

  var builtInPages: [String: BuiltIn] = [:]
  /// The TLS contexts. Targets with the same settings share one, because the system's CA
  /// certificates use 1 MiB.
  private var contexts: [ScrapeTLS: TargetTLSContext] = [:]
  /// The threads for DNS lookups and TLS handshakes.
  private let dialers: WorkerPool
  private let client: APIClient?
  private let loop: EventLoop

  init(client: APIClient?, loop: EventLoop) throws(Errno) {
    dialers = try WorkerPool(threads: 4)
    self.client = client
    self.loop = loop
  }

  /// Fetches a target's metrics, and calls `completion` once on the event loop. The caller keeps
  /// `connection` for the next scrape.
  func fetch(
    _ target: ScrapeTarget, over connection: inout TargetConnection?,
    completion: @escaping (Outcome) -> Void
  ) {
    switch target.source {
    case .builtIn(let name): builtInPages[name]?(completion)
    case .apiServer(let path):
      fetchThroughAPIServer(path, timeout: target.settings.effectiveTimeout, completion)
    case .url(let url):
      do {
        connection = try connection ?? connect(to: url, target.settings)
        connection?.fetch { completion(Self.scrapeOutcome(from: $0)) }
      } catch {
        completion(.failure(.requestFailed(reason: "invalid TLS configuration: \(error)")))
      }
    }
  }

  func removeTLSContexts(except used: Set<ScrapeTLS>) {
    contexts = contexts.filter { used.contains($0.key) }
  }

  private func connect(to url: URL, _ settings: ScrapeSettings) throws -> TargetConnection {
    var channel = ChannelSettings(workers: dialers)
    if url.scheme == "https" {
      let tls = try contexts[settings.tls] ?? TargetTLSContext(settings.tls)
      contexts[settings.tls] = tls
      channel.tls = tls.context
    }
    return TargetConnection(to: url, settings, over: channel, loop: loop)
  }

  private func fetchThroughAPIServer(
    _ path: String, timeout: Duration, _ completion: @escaping (Outcome) -> Void
  ) {
    guard let client else { preconditionFailure("only a cluster's nodes are asked this way") }
    let completion = LoopBound(completion, on: loop)
    // The task is never cancelled, because the timeout limits its duration.
    Task(executorPreference: loop) { [loop] in
      let outcome: Outcome
      do {
        let response = try await client.send("GET", path, timeout: timeout)
        outcome = MetricsFetcher.scrapeOutcome(from: .success(response))
      } catch {
        outcome = .failure(.requestFailed(reason: "\(error)"))
      }
      loop.submit { completion.value(outcome) }
    }
  }

  private static func scrapeOutcome(from result: HTTPClient.Outcome) -> Outcome {
    Result { () throws(ScrapeFailure) in
      let response = try result.mapError { ScrapeFailure.requestFailed(reason: "\($0)") }.get()
      return try ScrapeResponse(
        status: response.status, fields: response.fields, body: response.body)
    }
  }
}
