import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft
import StoreServerCore

/// Tests users and locks under faults: no two clients hold a lock simultaneously, and a revoked
/// permission stays revoked on every member, across leader changes.
final class AccessScenario {
  let calls: ScenarioStoreClient
  private unowned let world: SimulationWorld
  /// The keys whose permission is certainly revoked: no earlier grant request for them can still be
  /// applied.
  private var revokedKeys: [Bytes] = []
  private var keyCount = 0
  /// The highest applied index when authentication was enabled.
  private var enabledIndex: LogIndex?
  private var leaseCount: Int64 = 0
  /// The lease of the last client that acquired the lock, and the time until which that client may
  /// assume that it holds the lock.
  private var holder: (lease: Int64, until: Instant)?

  private static let root = userIdentity("root")
  private static let app = userIdentity("app")
  private static let lockName = "lock"

  private static func userIdentity(_ name: Bytes) -> ClientIdentity {
    ClientIdentity(commonName: "", organizations: [], user: .token(name: name, revision: 1 << 40))
  }

  init(in world: SimulationWorld) {
    self.world = world
    calls = ScenarioStoreClient(in: world)
  }

  func run() {
    world.startStore()
    setUp(step: 0)
    world.queue.schedule(.heal, after: world.plan.faultTime)
    world.runUntil(.start + world.plan.faultTime + world.plan.healingTime)
    let before = world.counters
    let isLive = world.runUntil(world.queue.now + .seconds(60)) { [world] in
      world.counters.lockGrants > before.lockGrants && world.counters.denials > before.denials
    }
    guard world.violations.isEmpty else { return }
    if !isLive { world.violations.append("no lock is granted, or nothing revoked, without faults") }
    world.checkRetention()
  }

  private func setUp(step: Int) {
    let noPassword = AuthUserAddOptions(noPassword: true)
    let locks = AuthPermission(permType: .readwrite, key: "lock/", rangeEnd: "lock0")
    let steps: [(RPCMethod, any ProtobufMessage)] = [
      (.userAdd, AuthUserAddRequest(name: "root", options: noPassword)),
      (.userGrantRole, AuthUserGrantRoleRequest(user: "root", role: "root")),
      (.userAdd, AuthUserAddRequest(name: "app", options: noPassword)),
      (.roleAdd, AuthRoleAddRequest(name: "app")),
      (.userGrantRole, AuthUserGrantRoleRequest(user: "app", role: "app")),
      (.roleGrantPermission, AuthRoleGrantPermissionRequest(name: "app", perm: locks)),
      (.authEnable, AuthEnableRequest()),
    ]
    guard step < steps.count else {
      enabledIndex = appliedIndexes.max()
      grantAndRevoke()
      for _ in 0..<2 { accessRevokedKey() }
      for _ in 0..<4 { contendForLock() }
      return
    }
    calls.call(steps[step].0, steps[step].1, as: Self.root) { [unowned self] status in
      let isDone = [.ok, .userExists, .roleExists].contains(status)
      calls.runAfterRandomDelay(upTo: 20) { [unowned self] in setUp(step: isDone ? step + 1 : step)
      }
    }
  }

  // MARK: - Permissions

  /// Runs one round of granting, using and revoking a permission. Each round uses a new key,
  /// because a grant with an unknown outcome may still be applied later.
  private func grantAndRevoke() {
    keyCount += 1
    let key = Bytes("key\(keyCount)")
    let grant = AuthRoleGrantPermissionRequest(
      name: "app", perm: AuthPermission(permType: .readwrite, key: key))
    calls.call(.roleGrantPermission, grant, as: Self.root) { [unowned self] status in
      calls.runAfterRandomDelay(upTo: 300) { [unowned self] in
        status == .ok ? writeGrantedKey(key) : grantAndRevoke()
      }
    }
  }

  private var appliedIndexes: [LogIndex] {
    world.hosts.compactMap { $0.member?.stats.appliedIndex }
  }

  private func writeGrantedKey(_ key: Bytes) {
    // A member that has not yet applied the change that enables authentication ignores tokens. The
    // write then fails with an error on which both etcd's and Keelson's clients retry.
    let mayIgnoreToken = appliedIndexes.contains { $0 < enabledIndex ?? $0 }
    calls.call(.put, PutRequest(key: key, value: key), as: Self.app) { [unowned self] status in
      if status == .userNameEmpty, mayIgnoreToken { return writeGrantedKey(key) }
      // Code 14 is Unavailable.
      if status != .ok, status.code != 14 {
        world.violations.append("a put of \(key), which is permitted, ends with \(status)")
      }
      revokePermission(key)
    }
  }

  private func revokePermission(_ key: Bytes) {
    let request = AuthRoleRevokePermissionRequest(role: "app", key: key)
    calls.call(.roleRevokePermission, request, as: Self.root) { [unowned self] status in
      guard status == .ok || status == .permissionNotGranted else {
        return calls.runAfterRandomDelay(upTo: 50) { [unowned self] in revokePermission(key) }
      }
      revokedKeys.append(key)
      grantAndRevoke()
    }
  }

  /// Reads or writes a key after its revocation was acknowledged, as the user or unauthenticated.
  private func accessRevokedKey() {
    let key = revokedKeys.isEmpty ? nil : revokedKeys.suffix(1 + world.random.randomBelow(4)).first
    let identity = key == nil || world.random.oneIn(4) ? nil : Self.app
    let isWrite = world.random.oneIn(2)
    let request: any ProtobufMessage =
      isWrite ? PutRequest(key: key ?? "key") : RangeRequest(key: key ?? "key")
    calls.call(isWrite ? .put : .range, request, as: identity) { [unowned self] status in
      if status == .permissionDenied { world.counters.denials += 1 }
      if status == .ok {
        let who = identity == nil ? "a client without a token" : "a user without the permission"
        world.violations.append("\(who) \(isWrite ? "writes" : "reads") \(key ?? "key")")
      }
      calls.runAfterRandomDelay(upTo: 100) { [unowned self] in accessRevokedKey() }
    }
  }

  // MARK: - Locks

  private func contendForLock() {
    leaseCount += 1
    let request = LeaseGrantRequest(ttl: Int64(2 + world.random.randomBelow(4)), id: leaseCount)
    let expiry = world.queue.now + .seconds(request.ttl)
    calls.call(.leaseGrant, request, as: Self.app) { [unowned self] status in
      guard status == .ok else { return scheduleLockContention() }
      acquireLock(request.id, expiry: expiry)
    }
  }

  private func scheduleLockContention() {
    calls.runAfterRandomDelay(upTo: 200) { [unowned self] in contendForLock() }
  }

  /// Requests the lock. Half of the calls that time out are retried with the same lease, usually on
  /// another member.
  private func acquireLock(_ lease: Int64, expiry: Instant) {
    let method: RPCMethod = world.random.oneIn(2) ? .lock : .campaign
    let request = LockRequest(name: Bytes(Self.lockName), lease: lease)
    calls.call(method, request, as: Self.app) { [unowned self] status in
      if status == .ok { return holdLock(lease, expiry: expiry) }
      guard status.code == 14, world.random.oneIn(2) else {
        return scheduleLockContention()
      }
      acquireLock(lease, expiry: expiry)
    }
  }

  /// Records that a client has acquired the lock, and checks that no other client holds it. A
  /// client holds the lock until it unlocks, or until its lease could have expired.
  private func holdLock(_ lease: Int64, expiry: Instant) {
    world.counters.lockGrants += 1
    guard world.queue.now < expiry else { return scheduleLockContention() }
    if let holder, world.queue.now < holder.until {
      world.violations.append("the leases \(holder.lease) and \(lease) hold the lock at once")
    }
    holder = (lease, expiry)
    if world.random.oneIn(10) { return scheduleLockContention() }
    calls.runAfterRandomDelay(upTo: 600) { [unowned self] in
      if holder?.lease == lease { holder = nil }
      let request = UnlockRequest(key: Bytes("\(Self.lockName)/\(String(lease, radix: 16))"))
      calls.call(.unlock, request, as: Self.app) { [unowned self] _ in scheduleLockContention() }
    }
  }
}
