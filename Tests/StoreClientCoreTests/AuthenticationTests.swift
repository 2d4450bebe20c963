import Base
import EtcdAPI
import Protobuf
import Testing

@testable import StoreClientCore

extension ClientCoreHarness {
  /// The methods of the calls and streams that the last step opened.
  fileprivate var methods: [MethodPath] {
    effects.compactMap { effect in
      switch effect {
      case .call(_, _, let method, _, _), .open(_, _, let method, _): method
      case .send, .cancel, .report, .wake: nil
      }
    }
  }

  /// Responds to the Authenticate call of the last step.
  fileprivate mutating func issue(_ token: String) throws {
    try #require(methods == [.authenticate])
    step(.responded(opened[0].stream, .success(AuthenticateResponse(token: token).encoded)))
  }

  fileprivate mutating func reject(with status: EtcdStatus) {
    step(.responded(opened[0].stream, .failure(.status(status))))
  }
}

@Suite struct `Authentication with a password` {
  private static let login = AuthenticateRequest(name: "alice", password: "secret")
  private let write = ClientCore.Event.call(StoreCallID(1), .put(PutRequest(key: "k")))
  private let watch = ClientCore.Event.watch(StoreWatchID(1), WatchCreateRequest(key: "k"))

  @Test func `calls and watches share one Authenticate call`() throws {
    var harness = ClientCoreHarness(login: Self.login)
    harness.step(write, watch, .keepAlive(StoreCallID(2), lease: 7))
    #expect(harness.sent == [Self.login.encoded])
    try harness.issue("one")
    #expect(harness.methods == [.put, .watch, .leaseKeepAlive])
    #expect(harness.core.token == "one" && harness.reports.isEmpty)
  }

  @Test(arguments: [EtcdStatus.invalidAuthToken, .authRevisionOld, .userNameEmpty])
  func `a write whose token is rejected is sent again with a new one`(status: EtcdStatus) throws {
    var harness = ClientCoreHarness(login: Self.login)
    harness.step(write)
    try harness.issue("one")
    harness.reject(with: status)
    try harness.issue("two")
    #expect(harness.methods == [.put] && harness.core.token == "two")
  }

  @Test func `a late rejection of the old token keeps the new one`() throws {
    var harness = ClientCoreHarness(login: Self.login)
    harness.step(write, .keepAlive(StoreCallID(2), lease: 7))
    try harness.issue("one")
    let renewal = harness.opened[1].stream
    harness.reject(with: .invalidAuthToken)
    try harness.issue("two")
    harness.step(.responded(renewal, .failure(.status(.invalidAuthToken))))
    #expect(harness.methods == [.leaseKeepAlive])
  }

  @Test func `a request that is always rejected fails with the error of the store`() throws {
    var harness = ClientCoreHarness(endpoints: 9, login: Self.login)
    harness.step(write)
    for number in 0..<5 {
      try harness.issue("token \(number)")
      harness.reject(with: .userNameEmpty)
    }
    #expect(
      harness.reports == [.responded(StoreCallID(1), .put, .failure(.status(.userNameEmpty)))])
  }

  @Test func `no token is sent until the store enables authentication`() throws {
    var harness = ClientCoreHarness(login: Self.login)
    harness.step(write)
    harness.reject(with: .authNotEnabled)
    #expect(harness.methods == [.put] && harness.core.token == nil)
    harness.reject(with: .userNameEmpty)
    try harness.issue("one")
    #expect(harness.methods == [.put])
  }

  @Test func `a wrong password fails every call and watch`() {
    var harness = ClientCoreHarness(login: Self.login)
    harness.step(write, watch)
    harness.reject(with: .authenticationFailed)
    let error = StoreError.status(.authenticationFailed)
    #expect(
      harness.reports == [
        .responded(StoreCallID(1), .put, .failure(error)),
        .delivered(StoreWatchID(1), .failure(error)),
      ])
    #expect(harness.core.isIdle)
  }

  @Test func `without a member a call times out with the cause, and a watch keeps trying`() {
    var harness = ClientCoreHarness(login: Self.login)
    harness.step(write, watch)
    harness.step(.responded(harness.opened[0].stream, .failure(refused)))
    let second = harness.opened[0].stream
    harness.advance(.seconds(4))
    let timeout = StoreError.timedOut(cause: refused.connectionFailureToReport(after: nil))
    #expect(harness.reports == [.responded(StoreCallID(1), .put, .failure(timeout))])
    harness.step(.responded(second, .failure(.deadline)))
    #expect(harness.methods == [.authenticate] && harness.reports.isEmpty)
  }

  // etcd 3.5.1 reports an expired token with the second reason.
  @Test(arguments: [
    "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token",
    "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
  ])
  func `a rejected watch is opened again with a new token`(reason: String) throws {
    var harness = ClientCoreHarness(login: Self.login)
    harness.step(watch)
    try harness.issue("one")
    let rejection = WatchResponse(created: true, canceled: true, cancelReason: reason).encoded
    harness.step(.received(harness.opened[0].stream, rejection))
    try harness.issue("two")
    try #require(harness.methods == [.watch])
    let denial = WatchResponse(canceled: true, cancelReason: EtcdStatus.permissionDenied.text)
    harness.step(.received(harness.opened[0].stream, denial.encoded))
    #expect(harness.reports == [.delivered(StoreWatchID(1), .failure(.status(.permissionDenied)))])
  }

  @Test func `a fixed token is sent and never renewed`() {
    var harness = ClientCoreHarness(token: "jwt")
    harness.step(write)
    #expect(harness.methods == [.put] && harness.core.token == "jwt")
    harness.reject(with: .invalidAuthToken)
    #expect(
      harness.reports == [.responded(StoreCallID(1), .put, .failure(.status(.invalidAuthToken)))])
  }
}
