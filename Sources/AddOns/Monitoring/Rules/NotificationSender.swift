import Base
import EventLoop
import HTTP
import JSON
import KubeClient
import Linux
import MonitoringCore
import Transport

/// Sends notifications. They are rare, so each has its own lookup and connection.
final class NotificationSender {
  typealias Completion = (Integration.Answer) -> Void

  /// These threads look names up and make TLS handshakes.
  private let dialers: WorkerPool
  private let client: APIClient
  private let loop: EventLoop

  private static let timeout = Duration.seconds(10)

  init(client: APIClient, loop: EventLoop) throws(Errno) {
    dialers = try WorkerPool(threads: 2)
    self.client = client
    self.loop = loop
  }

  /// Calls `completion` once, on the loop.
  func post(
    _ body: String, to integration: Integration, listed: [String: [JSONValue]] = [:],
    completion: @escaping Completion
  ) {
    let objects = ClusterObjects(listed)
    switch NotificationTarget.search(integration, among: objects)
    {
    case .failed(let reason): completion(.failure(reason: reason))
    case .found(let target):
      resolve(target, of: integration, orFail: completion) { [self] addresses in
        send(body, of: integration, to: target, at: addresses[...], completion: completion)
      }
    case .needs(let path):
      list(path, orFail: completion) { [self] objects in
        post(
          body, to: integration, listed: listed.merging([path: objects]) { $1 },
          completion: completion)
      }
    }
  }

  private func list(
    _ path: String, orFail fail: @escaping Completion, then proceed: @escaping ([JSONValue]) -> Void
  ) {
    let (fail, proceed) = (LoopBound(fail, on: loop), LoopBound(proceed, on: loop))
    // The task needs no owner, since the request's timeout ends it.
    Task(executorPreference: loop) { [client, loop] in
      do {
        let objects = try await client.list(path)
        loop.submit { proceed.value(objects) }
      } catch {
        loop.submit { fail.value(.failure(reason: "\(error)")) }
      }
    }
  }

  /// The post goes to the very addresses that were checked, since a second look-up may differ.
  private func resolve(
    _ target: NotificationTarget, of integration: Integration, orFail fail: @escaping Completion,
    then proceed: @escaping ([SocketAddress]) -> Void
  ) {
    let (host, port) = target.address
    loop.offload(to: dialers) {
      Result { () throws(ResolveError) in try Resolver.resolve(host, port: port) }
    } completion: { outcome in
      switch outcome {
      case .failure(let error): fail(.failure(reason: "\(DialError.unresolved(error))"))
      case .success(let addresses):
        let refusal = NotificationTarget.refusal(of: addresses.map(\.host.address))
        if let refusal, !integration.origin.isPrivileged { return fail(.failure(reason: refusal)) }
        proceed(addresses)
      }
    }
  }

  /// Tries the addresses in order until one takes the connection.
  private func send(
    _ body: String, of integration: Integration, to target: NotificationTarget,
    at addresses: ArraySlice<SocketAddress>,
    completion: @escaping Completion
  ) {
    guard let address = addresses.first else {
      return completion(.failure(reason: "cannot resolve \(target.address.host) to an IP address"))
    }
    let tls: TargetTLS?
    do {
      tls = target.url.scheme == "https" || target.mail != nil ? try TargetTLS(target.tls) : nil
    } catch {
      return completion(.failure(reason: "invalid TLS configuration: \(error)"))
    }
    if var session = target.mail, let tls {
      session.message = body
      let connection = MailConnection(
        session, tls: tls, serverName: target.tls.serverName ?? target.url.host
      ) { [self] answer, wasConnected in
        guard !wasConnected, addresses.count > 1 else { return completion(answer) }
        send(body, of: integration, to: target, at: addresses.dropFirst(), completion: completion)
      }
      return connection.connect(to: address, loop: loop, workers: dialers)
    }
    var channel = ChannelSettings(workers: dialers)
    channel.tls = tls?.context
    var request = HTTPClient.Request("POST", target.url.target)
    request.body = Bytes(body)
    request.fields = ["content-type": "application/json", "user-agent": "keelson-monitor"]
    if let value = target.authorization { request.fields.append("authorization", Bytes(value)) }
    let endpoint = Endpoint(host: address.host.description, port: address.port)
    let server = HTTPClient.Server(endpoint, named: target.tls.serverName ?? target.url.host)
    let connection = HTTPClient(loop: loop, settings: channel)
    connection.send(request, to: server, timeout: Self.timeout) { [self] outcome in
      loop.submitLocally { withExtendedLifetime(tls) { connection.close() } }
      switch outcome {
      case .success(let response):
        completion(
          integration.answer(
            status: Int(response.status.rawValue), body: try? JSONValue(parsing: response.body)))
      case .failure(.unreachable) where addresses.count > 1:
        send(body, of: integration, to: target, at: addresses.dropFirst(), completion: completion)
      case .failure(let error): completion(.failure(reason: "\(error)"))
      }
    }
  }
}
