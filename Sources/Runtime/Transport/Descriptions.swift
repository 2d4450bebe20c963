internal import Cryptography
internal import HTTP
internal import Linux

// Error messages for logs and terminals.

extension ChannelCloseReason: CustomStringConvertible {
  public var description: String {
    switch self {
    case .local: "connection closed locally"
    case .peer: "connection closed by the peer"
    case .connection(let errno): errno.description
    case .connectTimedOut: "connection timed out"
    case .tls(let error): error.description
    case .handshakeTimedOut: "TLS handshake timed out"
    }
  }
}

extension ChannelError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .system(let errno): errno.description
    case .crypto(let error): error.description
    }
  }
}

extension DialError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .unresolved(.failed(let host, let reason)): "\(host): \(reason)"
    case .unresolved(.system(let host, let errno)): "\(host): \(errno)"
    case .channel(let error): error.description
    case .closed(let address, let reason): "\(address): \(reason)"
    case .noCommonProtocol(let address): "\(address) does not support HTTP/2"
    case .cancelled: "connection attempt canceled"
    }
  }
}

extension CallInterruptionReason: CustomStringConvertible {
  public var description: String {
    switch self {
    case .closed(let reason): reason.description
    case .reset(let code): "the stream was reset with HTTP/2 error \(code.rawValue)"
    case .protocolError: "the server sent invalid HTTP/2 data"
    case .pingTimeout: "the server did not respond to a ping"
    }
  }
}

extension HTTPClientError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .unreachable(let error): error.description
    case .unsupportedScheme(let scheme):
      scheme == "https"
        ? "cannot use an https URL because TLS is not configured for this client"
        : "unsupported URL scheme \"\(scheme)\"; use http or https"
    case .invalidResponse(let error): "the server sent an invalid HTTP/1.1 response: \(error)"
    // A TLS handshake that fails inside a proxy tunnel is reported as a truncated response.
    case .truncated(.tls(let error)) where error != .truncated: error.description
    case .truncated(let reason): "the response was truncated: \(reason)"
    case .bodyTooLarge(let bytesMax): "the response is larger than \(bytesMax) bytes"
    case .timedOut: "timed out waiting for a response"
    case .invalidProxy(let error): error.description
    case .rejectedByProxy(let status): "the proxy responded with HTTP \(status.rawValue)"
    }
  }
}

extension GRPCCallError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .status(let status):
      "the server returned gRPC status \(status.code)\(status.message.isEmpty ? "" : ": ")"
        + status.message
    case .unreachable(let error): error.description
    case .notProcessed: "the server did not process the request"
    case .lost(let loss): "the request was interrupted: \(loss)"
    case .deadlineExceeded(wasSent: true): "timed out waiting for a response"
    case .deadlineExceeded(wasSent: false): "timed out before the request was sent"
    case .cancelled: "the request was canceled"
    }
  }
}
