import Base
import EtcdAPI
import KVStore
import Protobuf
import Testing

@testable import StoreServerCore

@Suite struct `Users and roles in a three-member cluster` {
  private let root = ClientIdentity.token("root")
  private let app = ClientIdentity.token("app")

  @Test func `roles cannot be added while a member supports only an older log format`() throws {
    let old = NodeID(0x1003)
    let cluster = try TestCluster(3) { if $0.id == old { $0.format = 2 } }
    _ = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    #expect(cluster.status(.roleAdd, AuthRoleAddRequest(name: "r")) == .notCapable)
    try cluster.kill(old)
    try cluster.node(old).configuration.format = KVCommand.Kind.newestFormat
    try cluster.start(old)
    cluster.advance(.seconds(5))
    #expect(cluster.status(.roleAdd, AuthRoleAddRequest(name: "r")) == .ok)
  }

  @Test func `roles can be added as soon as a new cluster starts`() throws {
    let cluster = try TestCluster()
    cluster.advance(until: { cluster.leader != nil }, "a leader", settling: 1)
    #expect(cluster.status(.roleAdd, AuthRoleAddRequest(name: "r")) == .ok)
  }

  @Test func `a token's user is not written to the log until authentication is first used`() throws
  {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    var sent = Bytes()
    cluster.onEffect = { _, effect in
      if case .send(let frame, _) = effect { sent = Bytes(joining: [sent] + frame) }
    }
    let put = PutRequest(key: "the-key")
    #expect(cluster.status(.put, put, at: leader, as: .token("the-user")) == .ok)
    #expect(sent.text.contains("the-key") && !sent.text.contains("the-user"))
  }

  @Test func `only the hash of a password enters the log`() throws {
    let cluster = try TestCluster()
    let leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    var sent = Bytes()
    cluster.onEffect = { _, effect in
      if case .send(let frame, _) = effect { sent = Bytes(joining: [sent] + frame) }
    }
    let origin = cluster.send(leader, .userAdd, AuthUserAddRequest(name: "u", password: "hunter2"))
    cluster.settle()
    let job = try #require(cluster.passwordJobs.first)
    #expect(job.password == "hunter2")
    cluster.step(leader, .client(try #require(job.requestWithPasswordHash(with: "$2a$hash"))))
    cluster.settle()
    #expect(cluster.responses[origin]?.end == .ok)
    #expect(sent.text.contains(Base64.encode("$2a$hash")) && !sent.text.contains("hunter2"))
  }

  @Test func `no password is hashed for a client that may not change users`() throws {
    let cluster = try TestCluster.withUsers()
    let request = AuthUserAddRequest(name: "u", password: "p")
    #expect(cluster.status(.userAdd, request, as: app) == .permissionDenied)
    #expect(cluster.status(.userAdd, request) == .userNameEmpty)
    #expect(cluster.passwordJobs.isEmpty)
  }

  @Test func `all members share one token secret, also after a restart`() throws {
    let cluster = try TestCluster.withUsers()
    try cluster.kill(cluster.ids[1])
    try cluster.start(cluster.ids[1])
    cluster.advance(.seconds(3))
    #expect(
      cluster.ids.map { cluster.nodes[$0]?.member?.tokenSecret }
        == Array(repeating: Bytes("secret of \(cluster.ids[0])"), count: 3))
  }

  @Test func `an open watch ends when its user loses the permission`() throws {
    let cluster = try TestCluster.withUsers()
    let create = WatchRequest(requestUnion: .create(WatchCreateRequest(prefix: "app/")))
    let watch = cluster.send(cluster.ids[2], .watch, create, as: app)
    #expect(cluster.status(.put, PutRequest(key: "app/seen"), as: root) == .ok)
    cluster.advance(.milliseconds(200))
    #expect(cluster.status(.roleDelete, AuthRoleDeleteRequest(role: "app"), as: root) == .ok)
    #expect(cluster.status(.put, PutRequest(key: "app/hidden"), as: root) == .ok)
    cluster.advance(.milliseconds(200))
    let responses: [WatchResponse] = try #require(cluster.responses[watch]).decoded()
    #expect(responses.flatMap(\.events).map(\.kv?.key) == ["app/seen"])
    #expect(
      responses.last?.cancelReason
        == "rpc error: code = PermissionDenied desc = etcdserver: permission denied")
  }

  @Test func `auth cannot be enabled while controllers use the store without certificate roles`()
    throws
  {
    let cluster = try TestCluster.withUsers(enabling: false)
    for key in ["/election/deployment/1", "/registry/namespaces/default"] {
      #expect(cluster.status(.put, PutRequest(key: Bytes(key))) == .ok)
    }
    let rejection = try #require(cluster.status(.authEnable, AuthEnableRequest()))
    #expect(rejection.code == 9 && rejection.text.contains("certificate roles"))
  }

  @Test func `a member can apply its initial certificate roles while auth is enabled`() throws {
    let cluster = try TestCluster.withUsers()
    try cluster.kill(cluster.ids[0])
    try cluster.node(cluster.ids[0]).configuration.certificateRoles = #"{"roles": []}"#
    try cluster.start(cluster.ids[0])
    cluster.advance(.seconds(8))
    let administrator = ClientIdentity(commonName: "a", organizations: ["root"])
    #expect(cluster.status(.put, PutRequest(key: "k"), as: administrator) == .ok)
  }

  @Test func `automatic compaction continues while auth is enabled`() throws {
    let cluster = try TestCluster.withUsers {
      $0.limits.autoCompaction = .periodic(retention: .seconds(1))
    }
    for _ in 0..<3 { #expect(cluster.status(.put, PutRequest(key: "app/k"), as: app) == .ok) }
    cluster.advance(
      until: { cluster.nodes[cluster.ids[0]]?.member?.compactRevision == 4 }, "compaction")
  }
}

extension ClientIdentity {
  static func token(_ name: Bytes) -> ClientIdentity {
    ClientIdentity(commonName: "", organizations: [], user: .token(name: name, revision: 1_000))
  }
}

extension TestCluster {
  /// Returns a cluster with the users root and app. The user app may read and write under `app/`.
  static func withUsers(
    enabling: Bool = true, _ change: (inout MemberConfiguration) -> Void = { _ in }
  ) throws -> TestCluster {
    let cluster = try TestCluster(3, change)
    _ = try cluster.awaitLeader()
    let permission = AuthPermission(permType: .readwrite, key: "app/", rangeEnd: "app0")
    #expect(cluster.status(.roleAdd, AuthRoleAddRequest(name: "app")) == .ok)
    let grant = AuthRoleGrantPermissionRequest(name: "app", perm: permission)
    #expect(cluster.status(.roleGrantPermission, grant) == .ok)
    for name in ["root", "app"] {
      let user = AuthUserAddRequest(name: name, options: AuthUserAddOptions(noPassword: true))
      #expect(cluster.status(.userAdd, user) == .ok)
      #expect(
        cluster.status(.userGrantRole, AuthUserGrantRoleRequest(user: name, role: name)) == .ok)
    }
    if enabling { #expect(cluster.status(.authEnable, AuthEnableRequest()) == .ok) }
    cluster.advance(.milliseconds(200))
    return cluster
  }

  /// Sends a call and waits for its status.
  func status(
    _ method: RPCMethod, _ request: some ProtobufMessage, at id: NodeID? = nil,
    as identity: ClientIdentity? = nil
  ) -> EtcdStatus? {
    let origin = send(id ?? ids[0], method, request, as: identity)
    settle()
    advance(until: { responses[origin]?.end != nil }, "a response to \(method)")
    return responses[origin]?.end
  }
}
