import Base
import EtcdAPI
import StoreServer
import StoreServerCore
import Testing

@Suite struct `Health` {
  private static let healthy = HealthCheckInputs(alarms: [], hasLeader: true, isLearner: false)

  private static func respond(_ target: String, _ inputs: HealthCheckInputs = healthy)
    -> PlainHTTPResponse?
  {
    let parts = target.split(separator: "?", maxSplits: 1).map(String.init)
    let request = HealthRequest(path: parts[0], query: parts.count > 1 ? parts[1] : "")
    return request?.response(inputs)
  }

  // The response bodies of etcd 3.6.13.
  @Test(arguments: [
    ("/health", "{\"health\":\"true\",\"reason\":\"\"}"),
    ("/livez", "ok\n"),
    ("/readyz", "ok\n"),
    ("/livez?verbose", "[+]serializable_read ok\nok\n"),
    ("/readyz/linearizable_read?verbose", "[+]linearizable_read ok\nok\n"),
    (
      "/readyz?verbose&exclude=data_corruption&exclude=non_learner",
      "[+]serializable_read ok\n[+]linearizable_read ok\nok\n"
    ),
  ])
  func `a healthy member responds as etcd does`(target: String, body: String) {
    #expect(Self.respond(target)?.status == 200)
    #expect(Self.respond(target)?.body == body)
  }

  @Test(arguments: ["/", "/healthz", "/readyz/nothing", "/livez/linearizable_read", "/health/x"])
  func `an unknown HTTP path is not treated as a health endpoint`(target: String) {
    #expect(Self.respond(target) == nil)
  }

  @Test func `an alarm makes health false unless it is excluded`() {
    var inputs = Self.healthy
    inputs.alarms = [.nospace]
    let response = Self.respond("/health", inputs)
    #expect(response?.status == 503)
    #expect(response?.body == "{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}\n")
    #expect(Self.respond("/health?exclude=NOSPACE", inputs)?.status == 200)
    #expect(Self.respond("/readyz", inputs)?.status == 200)
    inputs.alarms = [.corrupt]
    #expect(
      Self.respond("/readyz/data_corruption", inputs)?.body
        == "[-]data_corruption failed: alarm activated: CORRUPT\n\n")
  }

  @Test func `without a leader, the checks that need one fail`() {
    var inputs = Self.healthy
    inputs.hasLeader = false
    inputs.linearizable = .noLeader
    #expect(
      Self.respond("/health", inputs)?.body
        == "{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}\n")
    #expect(Self.respond("/health?serializable=true", inputs)?.status == 200)
    #expect(Self.respond("/livez", inputs)?.status == 200)
    #expect(Self.respond("/readyz", inputs)?.status == 503)
  }

  @Test func `each health request performs the reads that it needs`() {
    #expect(HealthRequest(path: "/health", query: "")?.reads == [.linearizable])
    #expect(HealthRequest(path: "/health", query: "serializable=true")?.reads == [.serializable])
    #expect(HealthRequest(path: "/livez", query: "")?.reads == [.serializable])
    #expect(HealthRequest(path: "/readyz", query: "")?.reads == [.serializable, .linearizable])
    #expect(HealthRequest(path: "/readyz/non_learner", query: "")?.reads == [])
  }
}

@Suite struct `gRPC method routing` {
  private let table = MethodTable()

  @Test func `etcd's gRPC paths are routed to the store member`() {
    #expect(table["/etcdserverpb.KV/Txn"] == .core(.transaction))
    #expect(table["/grpc.health.v1.Health/Check"] == .healthCheck)
  }

  // The error messages of grpc-go for status 12 (Unimplemented).
  @Test(arguments: [
    ("/etcdserverpb.KV/Append", "unknown method Append for service etcdserverpb.KV"),
    ("/a.B/C", "unknown service a.B"),
    ("nonsense", "malformed method name: \"nonsense\""),
  ])
  func `an unknown gRPC path returns Unimplemented`(path: String, text: String) {
    #expect(table[.init(path)] == .unimplemented(EtcdStatus(code: 12, text: text)))
  }
}
