public import Base
public import NetworkModel

/// The password checks that wait for the one thread that computes hashes. The namespace that has
/// used the least time goes next, so a check waits for at most one check of each other namespace.
public struct PasswordCheckQueue<Client> {
  private var namespaces: [String: NamespaceQueue] = [:]
  /// The clients of each check that is waiting or running. Equal checks are computed once.
  private var clients: [PasswordCheck: [Client]] = [:]
  private var running: PasswordCheck?
  /// The virtual time for fair queuing: the `start` of the check that ran last. An idle namespace
  /// resumes from this time, so being idle gives it no priority.
  private var time = 0

  public struct PasswordCheck: Hashable, Sendable {
    public let namespace: String
    public let hash: PasswordHash
    public let password: Bytes

    public init(namespace: String, hash: PasswordHash, password: Bytes) {
      (self.namespace, self.hash, self.password) = (namespace, hash, password)
    }

    fileprivate var cost: Int { max(1, hash.cost) }
  }

  private struct NamespaceQueue {
    var waiting: [PasswordCheck] = []
    var clientCount = 0
    /// The virtual time, in milliseconds, at which the namespace's next check is due.
    var start = 0
  }

  private static var waitMillisecondsMax: Int { 10_000 }
  private static var clientsMax: Int { 256 }

  public init() {}

  /// Returns false if too many checks of the namespace are waiting.
  public mutating func add(_ check: PasswordCheck, for client: Client) -> Bool {
    var namespace = namespaces[check.namespace] ?? NamespaceQueue(start: time)
    let isNew = clients[check] == nil
    guard namespace.clientCount < Self.clientsMax,
      !isNew || namespace.waiting.reduce(0, { $0 + $1.cost }) < Self.waitMillisecondsMax
    else { return false }
    if isNew { namespace.waiting.append(check) }
    namespace.clientCount += 1
    namespaces[check.namespace] = namespace
    clients[check, default: []].append(client)
    return true
  }

  /// Returns the check to compute now, or nil if one is running or none is waiting.
  public mutating func startNext() -> PasswordCheck? {
    let candidates = namespaces.filter { !$0.value.waiting.isEmpty }
    guard running == nil,
      var next = candidates.min(by: { ($0.value.start, $0.key) < ($1.value.start, $1.key) })?.value
    else { return nil }
    let check = next.waiting.removeFirst()
    (running, time) = (check, next.start)
    next.start += check.cost
    namespaces[check.namespace] = next
    return check
  }

  /// Ends the running check, and returns its clients.
  public mutating func finishRunningCheck() -> [Client] {
    guard let check = running.take(), let waiting = clients.removeValue(forKey: check) else {
      return []
    }
    namespaces[check.namespace]?.clientCount -= waiting.count
    namespaces = namespaces.filter { $0.value.clientCount > 0 }
    return waiting
  }
}
