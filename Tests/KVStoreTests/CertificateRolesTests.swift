import Base
import EtcdAPI
import KVStore
import Testing

/// The standard roles, in which the single role `node` covers every node.
private let document: Bytes = """
  {"roles": [
    {"name": "node", "permissions": [
      {"key": "/nodes/{cn}/", "prefix": true, "access": "read"},
      {"key": "/nodes/{cn}/actual/", "prefix": true, "access": "readwrite"},
      {"key": "/nodes/{cn}/heartbeat", "access": "readwrite"},
      {"key": "/network/", "rangeEnd": "/network0", "access": "read"},
      {"grants": "/nodes/{cn}/grants", "access": "read"}]},
    {"name": "writer", "permissions": [
      {"key": "/logs/", "prefix": true, "access": "write"},
      {"key": "/a", "rangeEnd": "/b", "access": "read"},
      {"key": "/b", "rangeEnd": "/c", "access": "read"}]}]}
  """

private let root = ClientIdentity(commonName: "admin", organizations: ["root"])

private func node(_ name: Bytes) -> ClientIdentity {
  ClientIdentity(commonName: name, organizations: ["node"])
}

/// Returns a store with the roles enabled and keys for each client.
private func makeStoreWithRoles() throws -> Store {
  let store = Store()
  store.identity = root
  for name in ["n1", "n2", "n10"] {
    try store.put(Bytes("/nodes/\(name)/actual/node"), Bytes(name))
    try store.put(Bytes("/nodes/\(name)/desired/pods/p"), Bytes(name))
  }
  try store.put("/registry/secrets/ns/db", "s3cret")
  try store.put("/registry/secrets/ns/db2", "other")
  _ = try store.apply(.certificateRoles, document)
  return store
}

@Suite struct `Certificate roles` {
  @Test func `only the apiserver role can record a Kubernetes user as the author of a write`()
    throws
  {
    let store = try makeStoreWithRoles()
    store.watch(WatchCreateRequest(key: "/logs/a", withOrigin: true))
    store.watch(WatchCreateRequest(key: "/logs/a"), stream: 2)
    let put = RequestOp(request: .put(PutRequest(key: "/logs/a")))
    for roles: [Bytes] in [["writer"], ["writer", "apiserver"]] {
      store.identity = ClientIdentity(commonName: "process", organizations: roles)
      _ = try store.transaction(TxnRequest(success: [put], client: "tool\0bob", apiUser: "alice"))
    }
    let origins = store.pump().mapValues { $0.flatMap(\.events).map(\.origin) }
    #expect(origins[1] == ["process\0tool\0", "process\0tool\0alice"])
    #expect(origins[2] == ["", ""])
  }

  @Test func `the error for a misspelled field names that field`() {
    let text = document.text.replacing(#""prefix""#, with: #""prefx""#, maxReplacements: 1)
    let error = #expect(throws: CertificateRolesError.self) {
      try CertificateRoles(parsing: Bytes(text))
    }
    #expect(
      error?.description.hasPrefix("roles[0].permissions[0].prefx is missing, unknown") == true)
  }

  @Test(arguments: ["n2", "n10"])
  func `a node cannot access another node's keys`(other: String) throws {
    let store = try makeStoreWithRoles()
    store.identity = node("n1")
    let key = Bytes("/nodes/\(other)/actual/node")
    let end = Bytes("/nodes/\(other)/actual0")
    #expect(throws: KVError.permissionDenied) { try store.range(key) }
    #expect(throws: KVError.permissionDenied) { try store.range("/nodes/n1/", end) }
    #expect(throws: KVError.permissionDenied) { try store.range("/nodes/n1/", "\0") }
    #expect(throws: KVError.permissionDenied) { try store.put(key, "x") }
    #expect(throws: KVError.permissionDenied) { try store.delete(key) }
    #expect(throws: KVError.permissionDenied) { try store.delete("/nodes/n1/actual/", end) }
    let operations: [RequestOp.Request] = [
      .range(RangeRequest(key: key)), .put(PutRequest(key: key)),
      .deleteRange(DeleteRangeRequest(key: key)),
      .txn(TxnRequest(failure: [RequestOp(request: .range(RangeRequest(key: key)))])),
    ]
    for operation in operations {
      let branch = [RequestOp(request: operation)]
      #expect(throws: KVError.permissionDenied) {
        try store.transaction(TxnRequest(success: branch))
      }
      #expect(throws: KVError.permissionDenied) {
        try store.transaction(TxnRequest(failure: branch))
      }
    }
    let compare = Compare(target: .value, key: key, targetUnion: .value("n2"))
    #expect(throws: KVError.permissionDenied) {
      try store.transaction(TxnRequest(compare: [compare]))
    }
    store.watch(WatchCreateRequest(key: key))
    store.watch(WatchCreateRequest(key: "/nodes/n1/", rangeEnd: end))
    for response in store.pump()[1] ?? [] {
      #expect(response.created && response.canceled && response.watchID == -1)
      #expect(response.cancelReason == "etcdserver: permission denied")
    }
    #expect(store.space.watcherCount == 0)
  }

  @Test func `a node reads and writes its own keys`() throws {
    let store = try makeStoreWithRoles()
    store.identity = node("n1")
    try store.put("/nodes/n1/actual/pods/p", "up", prevKv: true)
    try store.put("/nodes/n1/heartbeat")
    #expect(try store.range("/nodes/n1/", "/nodes/n10").count == 4)
    #expect(try store.delete("/nodes/n1/actual/", "/nodes/n1/actual0").deleted == 2)
    #expect(throws: KVError.permissionDenied) { try store.put("/nodes/n1/desired/pods/p") }
    #expect(throws: KVError.permissionDenied) { try store.put("/nodes/n1/heartbeat2") }
    _ = try store.range("/network/", "/network0")
    #expect(throws: KVError.permissionDenied) { try store.put("/network/services/x") }
  }

  @Test func `prev_kv requires read access, but a plain write does not`() throws {
    let store = try makeStoreWithRoles()
    store.identity = ClientIdentity(commonName: "w", organizations: ["writer"])
    try store.put("/logs/1", "x")
    #expect(throws: KVError.permissionDenied) { try store.put("/logs/1", "y", prevKv: true) }
    #expect(throws: KVError.permissionDenied) { try store.delete("/logs/1", prevKv: true) }
    #expect(throws: KVError.permissionDenied) { try store.range("/logs/1") }
    try store.delete("/logs/", "/logs0")
    // Adjacent permissions are merged.
    _ = try store.range("/a", "/c")
    #expect(throws: KVError.permissionDenied) { try store.range("/a", "/c0") }
  }

  @Test func `roles deny a client without a certificate, and without roles all is allowed`() throws
  {
    let store = try makeStoreWithRoles()
    store.identity = nil
    #expect(throws: KVError.permissionDenied) { try store.range("/network/x") }
    #expect(throws: KVError.permissionDenied) { try store.grant(5, ttl: 5) }
    store.identity = ClientIdentity(commonName: "x", organizations: ["unknown"])
    #expect(throws: KVError.permissionDenied) { try store.range("/network/x") }
    #expect(throws: KVError.permissionDenied) { try store.compact(2) }
    #expect(throws: KVError.permissionDenied) { try store.apply(.certificateRoles, "") }
    store.identity = root
    _ = try store.apply(.certificateRoles, "")
    store.identity = nil
    try store.put("/anything")
    #expect(store.space.certificateRolesRevision == 2)
  }

  @Test(arguments: ["", "n1/actual", "/", "n1/../n2", "{cn}"])
  func `a crafted common name cannot escape its prefix`(name: String) throws {
    let store = try makeStoreWithRoles()
    store.identity = node(Bytes(name))
    for key in ["/nodes/n1/actual/node", "/nodes/n2/actual/node", "/nodes//actual/x"] as [Bytes] {
      #expect(throws: KVError.permissionDenied) { try store.put(key) }
      #expect(throws: KVError.permissionDenied) { try store.range(key) }
    }
  }

  @Test func `revoking or renewing a lease requires write access to all its keys`() throws {
    let store = try makeStoreWithRoles()
    store.identity = root
    try store.grant(5, ttl: 60)
    try store.put("/nodes/n1/heartbeat", lease: 5)
    store.identity = node("n1")
    _ = try store.renew(5)
    #expect(try store.timeToLive(5, keys: true).keys == ["/nodes/n1/heartbeat"])
    store.identity = node("n2")
    #expect(throws: KVError.permissionDenied) { try store.revoke(5) }
    #expect(throws: KVError.permissionDenied) { try store.renew(5) }
    #expect(throws: KVError.permissionDenied) { try store.timeToLive(5, keys: true) }
    #expect(try store.timeToLive(5).grantedTTL == 60)
    #expect(throws: KVError.permissionDenied) { try store.put("/nodes/n2/heartbeat", lease: 5) }
    store.identity = node("n1")
    try store.revoke(5)
  }

  @Test func `lease access is denied if a forbidden key lies between two permitted keys`() throws {
    let store = try makeStoreWithRoles()
    store.identity = root
    try store.grant(5, ttl: 60)
    for key: Bytes in ["/nodes/n1/actual/node", "/nodes/n1/desired/x", "/nodes/n1/heartbeat"] {
      try store.put(key, lease: 5)
    }
    store.identity = node("n1")
    #expect(throws: KVError.permissionDenied) { try store.revoke(5) }
    store.identity = root
    try store.put("/nodes/n1/desired/x")
    store.identity = node("n1")
    try store.revoke(5)
  }

  @Test func `a node may read a secret only while a key under its grants prefix names it`() throws {
    let store = try makeStoreWithRoles()
    let secret: Bytes = "/registry/secrets/ns/db"
    store.identity = node("n1")
    #expect(throws: KVError.permissionDenied) { try store.range(secret) }
    store.identity = root
    try store.put("/nodes/n1/grants/registry/secrets/ns/db")
    store.identity = node("n1")
    #expect(try store.range(secret).kvs.first?.value == "s3cret")
    #expect(throws: KVError.permissionDenied) {
      try store.range(secret, "/registry/secrets/ns/db0")
    }
    #expect(throws: KVError.permissionDenied) { try store.range("/registry/secrets/ns/db2") }
    #expect(throws: KVError.permissionDenied) { try store.put(secret, "mine") }
    #expect(throws: KVError.permissionDenied) {
      try store.put("/nodes/n1/grants/registry/secrets/ns/db2")
    }
    store.identity = node("n10")
    #expect(throws: KVError.permissionDenied) { try store.range(secret) }
    store.identity = root
    try store.delete("/nodes/n1/grants/registry/secrets/ns/db")
    store.identity = node("n1")
    #expect(throws: KVError.permissionDenied) { try store.range(secret) }
  }

  @Test(arguments: [false, true])
  func `a node's watch ends when the key that grants it read access is deleted`(isCongested: Bool)
    throws
  {
    let store = try makeStoreWithRoles()
    store.identity = root
    try store.put("/nodes/n1/grants/registry/secrets/ns/db")
    store.identity = node("n1")
    store.watch(WatchCreateRequest(key: "/registry/secrets/ns/db"), stream: 4)
    _ = store.pump()
    store.space.setCongested(stream: 4, isCongested)
    store.identity = root
    try store.put("/registry/secrets/ns/db", "seen")
    try store.delete("/nodes/n1/grants/registry/secrets/ns/db")
    try store.put("/registry/secrets/ns/db", "not for n1")
    // Granted again before the next pump. Events from the gap must still not be delivered.
    try store.put("/nodes/n1/grants/registry/secrets/ns/db")
    let responses = store.pump()[4] ?? []
    let values = responses.flatMap(\.events).compactMap(\.kv?.value)
    #expect(values == (isCongested ? [] : ["seen"]))
    #expect(responses.last?.canceled == true)
    #expect(responses.last?.cancelReason == "etcdserver: permission denied")
    #expect(store.space.watcherCount == 0)
  }

  @Test func `replaced roles end the watches that they no longer permit`() throws {
    let store = try makeStoreWithRoles()
    store.identity = node("n1")
    store.watch(WatchCreateRequest(key: "/nodes/n1/", rangeEnd: "/nodes/n10"), stream: 1)
    store.watch(WatchCreateRequest(key: "/network/", rangeEnd: "/network0"), stream: 2)
    _ = store.pump()
    store.identity = root
    let reduced: Bytes = """
      {"roles": [{"name": "node", "permissions": [
        {"key": "/network/", "prefix": true, "access": "read"}]}]}
      """
    _ = try store.apply(.certificateRoles, reduced)
    let responses = store.pump()
    #expect(responses[1]?.map(\.cancelReason) == ["etcdserver: permission denied"])
    #expect(responses[2] == nil && store.space.watcherCount == 1)
  }

  @Test(arguments: [
    #"{"roles": [{"name": "a", "permissions": [{"key": "/n/{cn}", "prefix": true, "access": "read"}]}]}"#,
    #"{"roles": [{"name": "a", "permissions": [{"key": "/n-{cn}/", "prefix": true, "access": "read"}]}]}"#,
    #"{"roles": [{"name": "a", "permissions": [{"key": "/{cn}/{cn}", "access": "read"}]}]}"#,
    #"{"roles": [{"name": "a", "permissions": [{"grants": "/g/{cn}", "access": "read"}]}]}"#,
    #"{"roles": [{"name": "a", "permissions": [{"key": "/{cn}/", "rangeEnd": "/{cn}0", "access": "read"}]}]}"#,
  ])
  func `a placeholder in a role's key pattern must be a complete path component`(text: String) {
    #expect(throws: CertificateRolesError.unsafePlaceholder(path: "roles[0].permissions[0]")) {
      try CertificateRoles(parsing: Bytes(text))
    }
  }

  @Test(arguments: [
    "", "[]", "{}", #"{"roles": {}}"#, #"{"roles": [{}]}"#, #"{"roles": [], "more": 1}"#,
    #"{"roles": [{"name": "root", "permissions": []}]}"#,
    #"{"roles": [{"name": "a", "permissions": []}, {"name": "a", "permissions": []}]}"#,
    #"{"roles": [{"name": "a", "permissions": [{"key": "/x", "access": "all"}]}]}"#,
    #"{"roles": [{"name": "a", "permissions": [{"key": "/x", "acces": "read"}]}]}"#,
    #"{"roles": [{"name": "a", "permissions": [{"key": "", "access": "read"}]}]}"#,
    #"{"roles": [{"name": "a", "permissions": [{"key": "b", "rangeEnd": "a", "access": "read"}]}]}"#,
    #"{"roles": [{"name": "a", "permissions": [{"grants": "/g", "access": "write"}]}]}"#,
  ])
  func `malformed role documents are rejected`(text: String) {
    #expect(throws: CertificateRolesError.self) { try CertificateRoles(parsing: Bytes(text)) }
  }
}
