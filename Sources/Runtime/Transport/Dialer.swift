internal import Base
internal import Cryptography
internal import EventLoop
public import Linux

/// The address of a server.
public struct Endpoint: Hashable, Sendable {
  /// A name or an IP address, without brackets. With TLS, the certificate must contain it.
  public var host: String
  public var port: UInt16
  /// The Unix socket to connect to instead of `host` and `port`.
  public var socketPath: String?

  public init(host: String, port: UInt16) {
    self.host = host
    self.port = port
  }
}

extension Endpoint: CustomStringConvertible {
  public var description: String {
    host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)"
  }
}

/// An error in connecting to a server.
public enum DialError: Error, Hashable, Sendable {
  case unresolved(ResolveError)
  case channel(ChannelError)
  /// The first address that failed, and why. A TLS error takes precedence over other failures.
  case closed(SocketAddress, ChannelCloseReason)
  /// The TLS handshake succeeded, but the server does not support the required protocol.
  case noCommonProtocol(SocketAddress)
  case cancelled
}

/// Connects to the first address of an endpoint that accepts, using Happy Eyeballs (RFC 8305):
/// address families alternate, and an address that does not respond delays the next one only
/// briefly.
final class Dialer {
  private let endpoint: Endpoint
  private let serverName: String
  private let loop: EventLoop
  private let settings: ChannelSettings
  private let makeDelegate: () -> any ChannelDelegate
  private let completion: (Result<Channel, DialError>) -> Void
  private var addresses: [SocketAddress] = []
  private var attempts: [DialAttempt] = []
  private var timer: LoopTimer?
  private var firstError: DialError?
  private var isDone = false

  /// The Connection Attempt Delay that RFC 8305 §5 recommends.
  private static let attemptDelay = Duration.milliseconds(250)

  /// Starts connecting immediately. `completion` receives an open channel whose delegate comes from
  /// `makeDelegate`. `serverName` overrides the endpoint's host for certificate verification.
  init(
    _ endpoint: Endpoint, serverName: String? = nil, loop: EventLoop, settings: ChannelSettings,
    makeDelegate: @escaping () -> any ChannelDelegate,
    completion: @escaping (Result<Channel, DialError>) -> Void
  ) {
    self.endpoint = endpoint
    self.serverName = serverName ?? endpoint.host
    self.loop = loop
    self.settings = settings
    self.makeDelegate = makeDelegate
    self.completion = completion
    resolveEndpoint()
  }

  func cancel() {
    completeDial(.failure(.cancelled))
  }

  private func resolveEndpoint() {
    if endpoint.socketPath != nil {
      return loop.submitLocally { [self] in
        handleResolvedAddresses(.success([SocketAddress(.anyV4, port: 0)]))
      }
    }
    let isLiteral = endpoint.host == "localhost" || SocketHost(endpoint.host) != nil
    guard let workers = settings.workers, !isLiteral else {
      // Deferred, so that the initializer returns before any callback runs.
      return loop.submitLocally { [self] in handleResolvedAddresses(Dialer.lookUp(endpoint)) }
    }
    let target = endpoint
    loop.runInBackground(to: workers) {
      Dialer.lookUp(target)
    } completion: { [self] outcome in
      handleResolvedAddresses(outcome)
    }
  }

  private static func lookUp(_ endpoint: Endpoint) -> Result<[SocketAddress], ResolveError> {
    Result { () throws(ResolveError) in
      try HostNameResolver.resolve(endpoint.host, port: endpoint.port)
    }
  }

  private func handleResolvedAddresses(_ outcome: Result<[SocketAddress], ResolveError>) {
    guard !isDone else { return }
    switch outcome {
    case .failure(let error): completeDial(.failure(.unresolved(error)))
    case .success(let found):
      addresses = Dialer.interleavedByFamily(found).reversed()
      tryNextAddress()
    }
  }

  /// Alternates the address families, and keeps the resolver's order within each (RFC 8305 §4).
  private static func interleavedByFamily(_ addresses: [SocketAddress]) -> [SocketAddress] {
    let family = addresses.first?.host.address.family
    let preferred = addresses.filter { $0.host.address.family == family }
    let others = addresses.filter { $0.host.address.family != family }
    return zip(preferred, others).flatMap { [$0, $1] } + preferred.dropFirst(others.count)
      + others.dropFirst(preferred.count)
  }

  private func tryNextAddress() {
    guard !isDone else { return }
    cancelTimer()
    attempts.removeAll { $0.channel == nil }
    // Start no further attempt while one is in its TLS handshake, however slow the handshake is.
    guard attempts.allSatisfy({ $0.channel?.isConnecting == true }) else { return }
    guard let address = addresses.popLast() else {
      let noAddressError = ResolveError.failed(host: endpoint.host, reason: "no IP address found")
      if attempts.isEmpty { completeDial(.failure(firstError ?? .unresolved(noAddressError))) }
      return
    }
    let attempt = DialAttempt { [self] outcome in
      switch outcome {
      case .success(let channel): completeDial(.success(channel))
      case .failure(let reason): handleAttemptFailure(.closed(address, reason))
      }
    }
    do {
      if let path = endpoint.socketPath {
        attempt.channel = try Channel(
          toSocketAt: path, serverName: serverName, loop: loop, settings: settings,
          delegate: attempt)
      } else {
        attempt.channel = try Channel(
          to: address, serverName: serverName, loop: loop, settings: settings, delegate: attempt)
      }
    } catch {
      return handleAttemptFailure(.channel(error))
    }
    attempt.target = makeDelegate()
    attempts.append(attempt)
    guard !addresses.isEmpty else { return }
    timer = loop.schedule(after: Self.attemptDelay) { [self] in
      timer = nil
      tryNextAddress()
    }
  }

  private func handleAttemptFailure(_ error: DialError) {
    if case .closed(_, .tls) = error { firstError = error }
    firstError = firstError ?? error
    tryNextAddress()
  }

  private func completeDial(_ outcome: Result<Channel, DialError>) {
    guard !isDone else { return }
    isDone = true
    cancelTimer()
    // The attempt that succeeded has already released its channel.
    for attempt in attempts { attempt.channel?.abort() }
    attempts = []
    completion(outcome)
  }

  private func cancelTimer() {
    if let timer = timer.take() { loop.cancel(timer) }
  }
}

/// A connection attempt to one address. Reports the result to the dialer, then forwards the
/// channel's events.
private final class DialAttempt: ChannelDelegate {
  var channel: Channel?
  var target: (any ChannelDelegate)?
  private var completion: ((Result<Channel, ChannelCloseReason>) -> Void)?

  init(completion: @escaping (Result<Channel, ChannelCloseReason>) -> Void) {
    self.completion = completion
  }

  func opened(_ channel: Channel) {
    let completion = completion.take()
    self.channel = nil
    completion?(.success(channel))
    target?.opened(channel)
  }

  func received(_ bytes: Bytes, on channel: Channel) { target?.received(bytes, on: channel) }
  func peerClosed(_ channel: Channel) { target?.peerClosed(channel) }
  func congestionChanged(_ channel: Channel) { target?.congestionChanged(channel) }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    self.channel = nil
    if let completion = completion.take() {
      completion(.failure(reason))
    } else {
      target?.closed(channel, because: reason)
    }
    target = nil
  }
}
