import Base
import EtcdAPI
import KVStore
import Protobuf
import Testing

@Suite struct `Users and roles` {
  private let store = Store()
  private static let document: Bytes = """
    {"roles": [{"name": "node", "permissions": [
      {"key": "/nodes/{cn}/", "prefix": true, "access": "readwrite"}]}]}
    """

  init() throws {
    for name in ["root", "app"] {
      let hash = Base64.encode(Bytes("$2a$\(name)"))
      try change(.addUser, AuthUserAddRequest(name: name, hashedPassword: hash))
      try change(.addRole, AuthRoleAddRequest(name: name))
      try change(.grantRole, AuthUserGrantRoleRequest(user: name, role: name))
    }
    try grant("/app/", "/app0")
    try change(.enable, AuthEnableRequest())
  }

  private func change(_ kind: AuthChange.Kind, _ request: some ProtobufMessage) throws {
    store.identity = .store
    _ = try store.apply(
      .auth, AuthChange(kind, request: request.encoded, secret: "the-secret").encoded)
  }

  private func grant(_ key: Bytes, _ end: Bytes, _ kind: AuthPermission.Kind = .readwrite) throws {
    let permission = AuthPermission(permType: kind, key: key, rangeEnd: end)
    try change(.grantPermission, AuthRoleGrantPermissionRequest(name: "app", perm: permission))
  }

  private func client(
    _ commonName: Bytes = "", _ organizations: [Bytes] = [], token name: Bytes
  ) -> ClientIdentity {
    ClientIdentity(
      commonName: commonName, organizations: organizations,
      user: .token(name: name, revision: store.space.authRevision))
  }

  private func put(_ key: Bytes, as identity: ClientIdentity?) -> EtcdStatus {
    store.identity = identity
    do {
      try store.put(key)
      return .ok
    } catch {
      return error.status
    }
  }

  @Test func `a token is valid until the password changes or authentication is disabled`() throws {
    var app = client(token: "app")
    try grant("/more", "")
    #expect(put("/more", as: app) == .ok)
    try change(.changePassword, AuthUserChangePasswordRequest(name: "app"))
    #expect(put("/more", as: app) == .invalidAuthToken)
    app = client(token: "app")
    try change(.disable, AuthDisableRequest())
    try change(.enable, AuthEnableRequest())
    #expect(put("/more", as: app) == .invalidAuthToken)
  }

  @Test func `a deleted user's token is not valid for a new user with the same name`() throws {
    let old = client(token: "app")
    try change(.deleteUser, AuthUserDeleteRequest(name: "app"))
    try change(.addUser, AuthUserAddRequest(name: "app"))
    try change(.grantRole, AuthUserGrantRoleRequest(user: "app", role: "app"))
    #expect(put("/app/k", as: old) == .invalidAuthToken)
  }

  @Test func `a client certificate grants no access unless its CN is accepted as a user name`() {
    var root = ClientIdentity(commonName: "root", organizations: ["root"])
    #expect(put("k", as: root) == .userNameEmpty)
    root.user = .certificate
    #expect(put("k", as: root) == .ok)
  }

  @Test func `etcd user permissions neither reduce nor extend a client's own certificate role`()
    throws
  {
    try grant("/nodes/n1/a", "/nodes/n2/z")
    _ = try store.apply(.certificateRoles, Self.document)
    let node = ClientIdentity(commonName: "n1", organizations: ["node"], user: .certificate)
    let keys: [Bytes] = ["/nodes/n1/0", "/nodes/n1/b", "/nodes/n2/b", "/app/k"]
    func writable(_ identity: ClientIdentity) -> [Bytes] {
      keys.filter { put($0, as: identity) == .ok }
    }
    #expect(writable(node) == ["/nodes/n1/0", "/nodes/n1/b"])
    #expect(writable(client("n1", ["node"], token: "root")) == ["/nodes/n1/0", "/nodes/n1/b"])
    #expect(writable(client("n1", ["node"], token: "app")) == ["/nodes/n1/b"])
    #expect(writable(client("x", ["root"], token: "app")) == Array(keys[1...]))
    #expect(writable(client("x", token: "app")) == Array(keys[1...]))
    #expect(writable(ClientIdentity(commonName: "x", organizations: ["root"])) == keys)
    try change(.disable, AuthDisableRequest())
    #expect(writable(client(token: "root")) == [])
  }

  /// The model lists the permitted keys one by one.
  @Test(arguments: UInt64(1)...20)
  func `a range is permitted only if the permissions cover all of it`(seed: UInt64) throws {
    var random = PRNG(seed: seed)
    var readable: Set<Int> = []
    func key(_ number: Int) -> Bytes { Bytes([UInt8(100 + number)]) }
    for _ in 0..<6 {
      let start = random.randomBelow(20)
      let end = start + 1 + random.randomBelow(5)
      let kind: AuthPermission.Kind =
        readable.contains(start) || random.randomBelow(4) > 0 ? .read : .write
      try grant(key(start), key(end), kind)
      if kind == .read { readable.formUnion(start..<end) }
    }
    store.identity = client(token: "app")
    for start in 0..<25 {
      for end in start + 1...25 {
        let response = try? store.range(RangeRequest(key: key(start), rangeEnd: key(end)))
        #expect((response != nil) == readable.isSuperset(of: start..<end))
      }
    }
  }

  @Test func `users and roles are restored from a checkpoint`() throws {
    let (app, checkpoint) = (client(token: "app"), store.space.makeCheckpoint())
    store.space = try KeySpaceRestorer(manifest: checkpoint.manifest).buildKeySpace()
    #expect(store.space.tokenSecret == "the-secret")
    #expect([put("/app/k", as: app), put("k", as: app)] == [.ok, .permissionDenied])
    #expect(try store.space.passwordHash(of: "app") == "$2a$app")
  }

  @Test func `users and roles are restored from a backup, which omits the token secret`() throws {
    var writing = try store.space.startBackup(identity: .store)
    var buffer = ByteBuffer()
    while !writing.isFinished { buffer.write(writing.nextChunk(bytesMax: 1_000)) }
    let file = buffer.take()
    #expect(!file.text.contains("the-secret"))
    store.space = try KeySpace.restored(
      from: BoltReader(size: UInt64(file.count)) { file.dropFirst(Int($0)).prefix($1) })
    let app = client(token: "app")
    #expect([put("/app/k", as: app), put("k", as: app)] == [.ok, .permissionDenied])
    #expect(try store.space.passwordHash(of: "app") == "$2a$app")
  }

  @Test(arguments: UInt64(1)...4)
  func `a corrupt manifest or auth change never causes a trap`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let manifest = store.space.makeCheckpoint().manifest.array.dropLast(4)
    var restored = 0
    for _ in 0..<500 {
      var body = ByteBuffer()
      var bytes = Array(manifest)
      bytes[random.randomBelow(bytes.count)] = UInt8(random.randomBelow(256))
      body.write(Bytes(bytes))
      body.write(littleEndian: CRC32C.checksum(Bytes(bytes)))
      if (try? KeySpaceRestorer.segments(of: body.take())) != nil { restored += 1 }
      let kind = AuthChange.Kind(rawValue: UInt64(random.randomBelow(12))) ?? .enable
      let request = Bytes(
        (0..<random.randomBelow(8)).map { _ in [10, 18, 1, 0, 97][random.randomBelow(5)] })
      store.identity = .store
      _ = try? store.apply(.auth, AuthChange(kind, request: request, secret: "").encoded)
    }
    #expect((1..<500).contains(restored))
  }
}
