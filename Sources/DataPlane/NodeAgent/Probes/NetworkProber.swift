import Objects
import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import NodeAgentCore
import Protobuf
import Transport

/// Runs HTTP, TCP and gRPC probes, with the kubelet's failure messages. Each call completes once,
/// asynchronously. Use it only on the loop's thread.
final class NetworkProber {
  private let loop: EventLoop
  private let completeCall: (ProbeOrHookCall, ProbeOrHookResult) -> Void
  private var clients: (plain: HTTPClient, secure: HTTPClient, workers: WorkerPool)?

  private static let redirectsMax = 10

  init(loop: EventLoop, completeCall: @escaping (ProbeOrHookCall, ProbeOrHookResult) -> Void) {
    self.loop = loop
    self.completeCall = completeCall
  }

  // MARK: - Requests

  private func ensureHTTPClient(isSecure: Bool) throws(Errno) -> (HTTPClient, WorkerPool) {
    if let clients { return (isSecure ? clients.secure : clients.plain, clients.workers) }
    let workers = try WorkerPool(threads: 1)
    var settings = ChannelSettings(workers: workers)
    let plain = HTTPClient(loop: loop, settings: settings)
    do throws(CryptoError) {
      // As in Kubernetes, probes do not verify the server's certificate.
      settings.tls = try TLSContext(
        TLSSettings(
          role: .client, credentials: nil, trustedFile: nil, verification: .none,
          protocols: ["http/1.1"]))
    } catch {
      // An `https` request then fails with an error about the missing TLS context.
      settings.tls = nil
    }
    let created = (
      plain: plain, secure: HTTPClient(loop: loop, settings: settings), workers: workers
    )
    clients = created
    return (isSecure ? created.secure : created.plain, workers)
  }

  func runHTTPProbe(_ get: ContainerAction.HTTPGet, for call: ProbeOrHookCall) {
    let host = get.host.isEmpty ? call.address : get.host
    let name = host.contains(":") ? "[\(host)]" : host
    let text = "\(get.isSecure ? "https" : "http")://\(name):\(get.port)\(get.path)"
    do throws(URLError) {
      sendProbeRequest(try URL(text), get, for: call, redirects: 0, since: Machine.now())
    } catch {
      loop.submitLocally { [self] in completeCall(call, .failed("\(text): \(error)")) }
    }
  }

  private func sendProbeRequest(
    _ url: URL, _ get: ContainerAction.HTTPGet, for call: ProbeOrHookCall, redirects: Int,
    since start: Instant
  ) {
    var fields = HeaderFields()
    for header in get.headers {
      fields.append(Bytes(header.name.lowercased()), Bytes(header.value))
    }
    let isHook = [.postStart, .preStop].contains(call.purpose)
    if fields["user-agent"] == nil {
      fields.append(
        "user-agent", Bytes("kube-\(isHook ? "lifecycle" : "probe")/\(KubernetesVersion.short)"))
    }
    if fields["accept"] == nil { fields.append("accept", "*/*") }
    // A probe omits the `Accept` or `User-Agent` header by setting an empty value.
    fields = HeaderFields(
      fields.filter { !$0.value.isEmpty || !["accept", "user-agent"].contains($0.name) })
    let client: HTTPClient
    do throws(Errno) { client = try self.ensureHTTPClient(isSecure: url.scheme == "https").0 } catch
    {
      return loop.submitLocally { [self] in
        completeCall(call, .failed("cannot start a worker thread: \(error)"))
      }
    }
    let remaining = max(.zero, call.timeout - (Machine.now() - start))
    client.send("GET", url, fields: fields, timeout: remaining) { [self] outcome in
      switch outcome {
      case .failure(let error): completeCall(call, .failed("Get \"\(url)\": \(error.probeMessage)"))
      case .success(let response):
        let code = response.status.rawValue
        if let next = Self.redirectTarget(of: response, from: url) {
          guard redirects < Self.redirectsMax else {
            return completeCall(
              call, .failed("Get \"\(next)\": stopped after \(redirects) redirects"))
          }
          return sendProbeRequest(next, get, for: call, redirects: redirects + 1, since: start)
        }
        if !isHook, (300..<400).contains(code) {
          let body = response.body.prefix(CommandOutputCollector.outputBytesMax)
          return completeCall(
            call, .warning("Probe terminated redirects, Response body: \(body.text)"))
        }
        // A hook succeeds with any response.
        completeCall(
          call,
          isHook || (200..<300).contains(code)
            ? .succeeded : .failed("HTTP probe failed with statuscode: \(code)"))
      }
    }
  }

  /// Returns the target of a redirect to the same host. As in the kubelet, a redirect to another
  /// host counts as a success.
  private static func redirectTarget(of response: HTTPResponse, from url: URL) -> URL? {
    guard [301, 302, 303, 307, 308].contains(response.status.rawValue),
      let location = response.fields["location"]?.text,
      let target = try? url.resolvingLocation(location)
    else { return nil }
    return target.host == url.host ? target : nil
  }

  // MARK: - Connections

  func runTCPProbe(_ host: String, _ port: Int, for call: ProbeOrHookCall) {
    let host = host.isEmpty ? call.address : host
    let number = UInt16(port)
    if let address = SocketHost(host) {
      return connect(to: SocketAddress(address, port: number), for: call)
    }
    let workers: WorkerPool
    do throws(Errno) { workers = try ensureHTTPClient(isSecure: false).1 } catch {
      return loop.submitLocally { [self] in
        completeCall(call, .failed("cannot start a worker thread: \(error)"))
      }
    }
    // The system resolver may block.
    loop.runInBackground(to: workers) {
      Result { () throws(ResolveError) in try HostNameResolver.resolve(host, port: number) }
    } completion: { [self] outcome in
      switch outcome {
      case .failure(let error): completeCall(call, .failed("\(host): \(error)"))
      case .success(let addresses):
        guard let address = addresses.first else {
          return completeCall(call, .failed("\(host) does not resolve to an IP address"))
        }
        connect(to: address, for: call)
      }
    }
  }

  private func connect(to address: SocketAddress, for call: ProbeOrHookCall) {
    let attempt = ConnectionAttempt { [self] reason in
      completeCall(call, reason.map { .failed($0.probeFailureMessage(address)) } ?? .succeeded)
    }
    do throws(Errno) {
      _ = try TCPConnection(to: address, timeout: call.timeout, loop: loop, delegate: attempt)
    } catch {
      loop.submitLocally { [self] in completeCall(call, .failed(error.probeFailureMessage(address)))
      }
    }
  }

  /// Calls grpc.health.v1.Health/Check. Field 1 of the request is the service name, and field 1 of
  /// the response is its status.
  func runGRPCHealthCheck(_ port: Int, _ service: String, for call: ProbeOrHookCall) {
    var request = ByteBuffer()
    request.write(string: service, field: 1)
    let endpoint = Endpoint(host: call.address, port: UInt16(port))
    let client = GRPCClient(endpoint, loop: loop, settings: GRPCClientSettings())
    client.startUnaryCall("/grpc.health.v1.Health/Check", request.take(), timeout: call.timeout) {
      [self] outcome in
      loop.submitLocally { client.close() }
      switch outcome {
      case .failure(let error):
        completeCall(call, .failed(error.probeFailureMessage(endpoint, timeout: call.timeout)))
      case .success(let response):
        let status = Self.parseServingStatus(response)
        let message = "service unhealthy (responded with \"\(status)\")"
        completeCall(call, status == "SERVING" ? .succeeded : .failed(message))
      }
    }
  }

  private static func parseServingStatus(_ response: Bytes) -> String {
    let names: [UInt64: String] = [1: "SERVING", 2: "NOT_SERVING", 3: "SERVICE_UNKNOWN"]
    var reader = ProtobufReader(response)
    do throws(ProtobufError) {
      while let field = try reader.nextField() {
        if field.number == 1 { return names[try reader.readUInt64(field)] ?? "UNKNOWN" }
        try reader.skip(field)
      }
    } catch {
      // A response that cannot be parsed counts as unhealthy.
      return "UNKNOWN"
    }
    return "UNKNOWN"
  }
}

/// Reports the result of a connection attempt once: nil for success, or else the reason.
private final class ConnectionAttempt: TCPConnectionDelegate {
  private var completion: ((TCPCloseReason?) -> Void)?

  init(completion: @escaping (TCPCloseReason?) -> Void) {
    self.completion = completion
  }

  func connected(_ connection: TCPConnection) {
    completeAttempt(nil)
    connection.close()
  }

  func received(_ bytes: Bytes, on connection: TCPConnection) {}
  func peerClosed(_ connection: TCPConnection) {}
  func closed(_ connection: TCPConnection, because reason: TCPCloseReason) {
    completeAttempt(reason)
  }

  private func completeAttempt(_ reason: TCPCloseReason?) {
    let completion = completion.take()
    completion?(reason)
  }
}

// MARK: - Error messages that match the kubelet's

extension Errno {
  fileprivate func probeFailureMessage(_ address: SocketAddress) -> String {
    "dial tcp \(address): connect: \(description.lowercased())"
  }
}

extension TCPCloseReason {
  fileprivate func probeFailureMessage(_ address: SocketAddress) -> String {
    switch self {
    case .failed(let errno): errno.probeFailureMessage(address)
    case .connectTimedOut: "dial tcp \(address): i/o timeout"
    case .local, .peer: Errno.connectionReset.probeFailureMessage(address)
    }
  }
}

extension HTTPClientError {
  fileprivate var probeMessage: String {
    switch self {
    case .unreachable(.closed(let address, .connection(let errno))):
      errno.probeFailureMessage(address)
    case .timedOut: "context deadline exceeded (Client.Timeout exceeded while awaiting headers)"
    case .truncated(.peer): "EOF"
    case .unreachable, .unsupportedScheme, .invalidResponse, .truncated, .bodyTooLarge,
      .invalidProxy, .rejectedByProxy:
      description
    }
  }
}

extension GRPCCallError {
  fileprivate func probeFailureMessage(_ endpoint: Endpoint, timeout: Duration) -> String {
    let within = "within \(timeout.components.seconds)s"
    return switch self {
    case .status(let status) where status.code == GRPCStatusCode.unimplemented.rawValue:
      "error: this server does not implement the grpc health protocol (grpc.health.v1.Health): "
        + status.message
    case .unreachable(let error): "error: failed to connect service at \"\(endpoint)\": \(error)"
    case .deadlineExceeded(wasSent: false):
      "timeout: failed to connect service \"\(endpoint)\" \(within)"
    case .deadlineExceeded(wasSent: true): "timeout: health rpc did not complete \(within)"
    case .status, .notProcessed, .lost, .cancelled: "error: health rpc probe failed: \(self)"
    }
  }
}
