public import Base
public import ControllerRuntimeCore
import JSON
public import KubeClientCore
public import Objects
public import ReconcilerKit

/// Decides when certificates are ordered. Its keys are the Secrets that Ingresses and Gateways
/// name.
public struct CertificateController: Controller {
  /// Returns the validity of a PEM certificate, or nil unless it has all of the hosts.
  public typealias Inspect = (_ chain: Bytes, _ hosts: [String]) -> ClosedRange<WallTime>?

  public let collections = [
    FollowedCollection("v1", "Secret"), FollowedCollection("v1", "Namespace"),
    FollowedCollection("networking.k8s.io/v1", "Ingress"),
    FollowedCollection("networking.k8s.io/v1", "IngressClass"),
    FollowedCollection(GatewayAPI.group + "/v1", "Gateway").optional,
    FollowedCollection(GatewayAPI.group + "/v1", "GatewayClass").optional,
  ]
  private let server: String
  private let inspect: Inspect
  private var attempts: [ObjectKey: (hosts: [String], count: Int, next: WallTime)] = [:]
  private var running: Set<ObjectKey> = []
  private var due: [CertificateOrder] = []
  private var reported: [ObjectKey: [String]] = [:]

  /// The delay before each attempt. The first lets the nodes load the challenge route. The others
  /// stay within Let's Encrypt's limit of five failed validations per hour.
  private static let delaySeconds: [Int64] = [2, 15, 60, 240, 960, 3600]
  private static let runningMax = 4

  public init(server: String, inspect: @escaping Inspect) {
    (self.server, self.inspect) = (server, inspect)
  }

  /// Returns the orders to place now. The caller must `finish` each of them.
  public mutating func takeOrders() -> [CertificateOrder] { exchange(&due, with: []) }

  public mutating func finish(_ order: CertificateOrder) { running.remove(order.secret) }

  public func keys(old: StoredObject?, new: StoredObject?, in cache: ObjectCache) -> [WorkKey] {
    guard let key = (new ?? old)?.objectKey else { return [] }
    if key.kind == .secret { return [.object(key)] }
    let kinds = [Kind.ingress, GatewayAPI.gateway]
    let users =
      kinds.contains(key.kind)
      ? [old, new].compactMap(\.self) : kinds.flatMap { cache.view.objects($0) }
    return users.flatMap(CertificateOrder.requests).map { .object($0.secret) }
  }

  public mutating func reconcile(_ key: WorkKey, in cache: ObjectCache, now: WallTime)
    -> ControllerStep
  {
    var step = ControllerStep()
    guard case .key(.object(let key)) = key else { return step }
    let order = CertificateOrder(key, server: server, in: cache.view)
    step.plans["events"] = order.problems.filter { reported[key]?.contains($0) != true }.flatMap {
      order.events(failure: $0, at: now)
    }
    reported[key] = order.problems.isEmpty ? nil : order.problems
    let renewal = order.currentChain.flatMap { inspect($0, order.hosts) }.map {
      WallTime(milliseconds: ($0.lowerBound.milliseconds + 2 * $0.upperBound.milliseconds) / 3)
    }
    guard !order.hosts.isEmpty, renewal ?? now <= now else {
      attempts[key] = nil
      if let renewal, renewal > now { step.wake(at: renewal) }
      return step
    }
    var attempt =
      attempts[key].flatMap { $0.hosts == order.hosts ? $0 : nil } ?? (
        hosts: order.hosts, count: 0, next: Self.time(ofAttempt: 0, after: now)
      )
    if attempt.next <= now, running.count < Self.runningMax, running.insert(key).inserted {
      due.append(order)
      attempt.count += 1
      attempt.next = Self.time(ofAttempt: attempt.count, after: now)
    }
    attempts[key] = attempt
    step.wake(at: max(attempt.next, WallTime(milliseconds: now.milliseconds + 500)))
    return step
  }

  private static func time(ofAttempt index: Int, after now: WallTime) -> WallTime {
    WallTime(
      milliseconds: now.milliseconds + 1000 * delaySeconds[min(index, delaySeconds.count - 1)])
  }
}
