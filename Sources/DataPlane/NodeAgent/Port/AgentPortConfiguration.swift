public import Cryptography
public import JSON
public import Linux
public import NodeAgentCore

/// The settings of the node agent's HTTPS port, which serves the kubelet API.
public struct AgentPortConfiguration: Sendable {
  /// Port 0 selects a free port.
  public var address: SocketAddress
  public var allowsOtherPort = false
  /// A server context that verifies client certificates.
  public var tls: TLSContext
  /// The CNs of the API servers' certificates. Their requests need no SubjectAccessReview.
  public var apiServerNames: Set<String>
  public var cacheLifetimes = AccessReviewCache.Lifetimes()
  /// The agent's settings as a KubeletConfiguration, for `/configz`.
  public var kubeletConfiguration = JSONObject()

  public init(address: SocketAddress, tls: TLSContext, apiServerNames: Set<String>) {
    precondition(tls.settings.verification != .none, "API servers use client certificates")
    self.address = address
    self.tls = tls
    self.apiServerNames = apiServerNames
  }
}
