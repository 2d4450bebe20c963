import Base
import EventLoop
import HTTP
import JSON
import KubeClient
import Linux
import MonitoringCore
import Transport

/// Sends alert notifications. They are rare, so each uses its own DNS lookup and connection.
final class NotificationSender {
  typealias Completion = (ReceiverIntegration.DeliveryResult) -> Void

  /// The threads for DNS lookups and TLS handshakes.
  private let dialers: WorkerPool
  private let client: APIClient
  private let loop: EventLoop

  private struct Message {
    let body: String
    let integration: ReceiverIntegration
    let completion: Completion
    /// The request to send after a redirect, or nil before any redirect.
    var request: ExternalRequest?
  }

  private static let timeout = Duration.seconds(10)

  init(client: APIClient, loop: EventLoop) throws(Errno) {
    dialers = try WorkerPool(threads: 2)
    self.client = client
    self.loop = loop
  }

  /// Sends a notification, and calls `completion` once on the event loop.
  func post(
    _ body: String, to integration: ReceiverIntegration, listed: [String: [JSONValue]] = [:],
    completion: @escaping Completion
  ) {
    switch NotificationTarget.resolveTarget(integration, among: ClusterObjects(listed)) {
    case .failed(let reason): completion(.failure(reason: reason))
    case .found(let target):
      deliver(Message(body: body, integration: integration, completion: completion), to: target)
    case .needs(let path):
      listObjects(path, orFail: completion) { [self] objects in
        post(
          body, to: integration, listed: listed.merging([path: objects]) { $1 },
          completion: completion)
      }
    }
  }

  private func listObjects(
    _ path: String, orFail fail: @escaping Completion, then proceed: @escaping ([JSONValue]) -> Void
  ) {
    let (fail, proceed) = (LoopBound(fail, on: loop), LoopBound(proceed, on: loop))
    // The task is never cancelled, because the request's timeout limits its duration.
    Task(executorPreference: loop) { [client, loop] in
      do {
        let objects = try await client.list(path)
        loop.submit { proceed.value(objects) }
      } catch {
        loop.submit { fail.value(.failure(reason: "\(error)")) }
      }
    }
  }

  /// Resolves and checks the target's addresses, and sends the message. It connects only to the
  /// checked addresses, because a second DNS lookup may return others.
  private func deliver(_ message: Message, to target: NotificationTarget) {
    let proxy: HTTPProxy?
    do {
      proxy = try target.proxy(from: HTTPProxySettings(environment: Machine.environmentValue))
    } catch {
      return message.completion(.failure(reason: error.description))
    }
    let isPrivileged = message.integration.origin.isPrivileged
    let (host, port) = target.address
    // A proxy that is configured in the AlertmanagerConfig must pass the same address check as a
    // server.
    let chosenProxy = target.proxyURL == nil ? nil : proxy?.url
    loop.runInBackground(to: dialers) {
      Result { () throws(ResolveError) -> (checked: [SocketAddress], proxy: [SocketAddress]) in
        guard proxy != nil else { return (try HostNameResolver.resolve(host, port: port), []) }
        // Ignore a failed lookup, because often only the proxy can resolve external names.
        let known = isPrivileged ? nil : try? HostNameResolver.resolve(host, port: port)
        guard let chosenProxy else { return (known ?? [], []) }
        return (known ?? [], try HostNameResolver.resolve(chosenProxy.host, port: 0))
      }
    } completion: { [self] outcome in
      switch outcome {
      case .failure(let error):
        message.completion(.failure(reason: "\(DialError.unresolved(error))"))
      case .success(let (addresses, proxyAddresses)):
        let all = (addresses + proxyAddresses).map(\.host.address)
        if !isPrivileged, let rejection = NotificationTarget.rejectionReason(of: all) {
          return message.completion(.failure(reason: rejection))
        }
        let endpoints =
          proxy == nil
          ? addresses.map { Endpoint(host: $0.host.description, port: $0.port) }
          : [Endpoint(host: host, port: port)]
        let pinned = proxyAddresses.first.flatMap { proxy?.withAddress($0.host.address) } ?? proxy
        if target.mail != nil { return sendMail(message, to: target, at: addresses[...]) }
        send(message, to: target, at: endpoints[...], through: pinned)
      }
    }
  }

  /// Tries the addresses in order until one accepts the connection.
  private func sendMail(
    _ message: Message, to target: NotificationTarget, at addresses: ArraySlice<SocketAddress>
  ) {
    guard var session = target.mail, let address = addresses.first else {
      return message.completion(Self.unresolvedHostResult(target))
    }
    guard let tls = Self.makeTLSContext(of: target, for: message) else { return }
    session.message = message.body
    let connection = MailConnection(
      session, tls: tls, serverName: target.tls.serverName ?? target.url.host
    ) { [self] result, wasConnected in
      guard !wasConnected, addresses.count > 1 else { return message.completion(result) }
      sendMail(message, to: target, at: addresses.dropFirst())
    }
    connection.connect(to: address, loop: loop, workers: dialers)
  }

  private func send(
    _ message: Message, to target: NotificationTarget, at endpoints: ArraySlice<Endpoint>,
    through proxy: HTTPProxy?
  ) {
    guard let endpoint = endpoints.first else {
      return message.completion(Self.unresolvedHostResult(target))
    }
    var tls: TargetTLSContext?
    if target.url.scheme == "https" {
      guard let created = Self.makeTLSContext(of: target, for: message) else { return }
      tls = created
    }
    let request = message.request ?? target.request(body: message.body)
    let server = HTTPClient.Server(
      endpoint, named: target.tls.serverName ?? target.url.host, through: proxy)
    ExternalHTTPClient(loop: loop, settings: ChannelSettings(tls: tls?.context, workers: dialers))
      .send(request, to: server, timeout: Self.timeout) { [self, tls] outcome in
        extendLifetime(tls)
        switch outcome {
        case .success(let response): handleResponse(message, request, response, from: target)
        case .failure(.unreachable) where endpoints.count > 1:
          send(message, to: target, at: endpoints.dropFirst(), through: proxy)
        case .failure(let error): message.completion(.failure(reason: "\(error)"))
        }
      }
  }

  private func handleResponse(
    _ message: Message, _ request: ExternalRequest, _ response: HTTPResponse,
    from target: NotificationTarget
  ) {
    do {
      if message.integration.followsRedirects,
        let next = try request.redirected(by: response.status, fields: response.fields)
      {
        var message = message
        message.request = next
        return deliver(message, to: target.redirected(to: next.url))
      }
    } catch {
      return message.completion(.failure(reason: error.description))
    }
    message.completion(
      message.integration.deliveryResult(
        status: Int(response.status.rawValue), body: try? JSONValue(parsing: response.body),
        retryAfter: RetryPolicy.retryAfter(response.fields, now: Machine.wallTime())))
  }

  private static func makeTLSContext(of target: NotificationTarget, for message: Message)
    -> TargetTLSContext?
  {
    do { return try TargetTLSContext(target.tls) } catch {
      message.completion(.failure(reason: "invalid TLS configuration: \(error)"))
      return nil
    }
  }

  private static func unresolvedHostResult(_ target: NotificationTarget)
    -> ReceiverIntegration.DeliveryResult
  {
    .failure(reason: "cannot resolve \(target.address.host) to an IP address")
  }
}
