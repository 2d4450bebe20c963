import Base
import EtcdAPI
import Protobuf
import Testing

@testable import StoreClientCore

extension ClientStage {
  /// The methods of the calls and streams that the last step opened.
  fileprivate var methods: [MethodPath] {
    effects.compactMap { effect in
      switch effect {
      case .call(_, _, let method, _, _), .open(_, _, let method, _): method
      case .send, .cancel, .tell, .wake: nil
      }
    }
  }

  /// Answers the Authenticate call of the last step.
  fileprivate mutating func issue(_ token: String) throws {
    try #require(methods == [.authenticate])
    take(.answered(opened[0].stream, .success(AuthenticateResponse(token: token).encoded)))
  }

  fileprivate mutating func reject(with status: EtcdStatus) {
    take(.answered(opened[0].stream, .failure(.status(status))))
  }
}

@Suite struct `Authentication with a password` {
  private static let login = AuthenticateRequest(name: "alice", password: "secret")
  private let write = ClientCore.Event.call(StoreCallID(1), .put(PutRequest(key: "k")))
  private let watch = ClientCore.Event.watch(StoreWatchID(1), WatchCreateRequest(key: "k"))

  @Test func `calls and watches share one Authenticate call`() throws {
    var stage = ClientStage(login: Self.login)
    stage.take(write, watch, .keepAlive(StoreCallID(2), lease: 7))
    #expect(stage.sent == [Self.login.encoded])
    try stage.issue("one")
    #expect(stage.methods == [.put, .watch, .leaseKeepAlive])
    #expect(stage.core.token == "one" && stage.reports.isEmpty)
  }

  @Test(arguments: [EtcdStatus.invalidAuthToken, .authRevisionOld, .userNameEmpty])
  func `a write whose token is rejected is sent again with a new one`(status: EtcdStatus) throws {
    var stage = ClientStage(login: Self.login)
    stage.take(write)
    try stage.issue("one")
    stage.reject(with: status)
    try stage.issue("two")
    #expect(stage.methods == [.put] && stage.core.token == "two")
  }

  @Test func `a late rejection of the old token keeps the new one`() throws {
    var stage = ClientStage(login: Self.login)
    stage.take(write, .keepAlive(StoreCallID(2), lease: 7))
    try stage.issue("one")
    let renewal = stage.opened[1].stream
    stage.reject(with: .invalidAuthToken)
    try stage.issue("two")
    stage.take(.answered(renewal, .failure(.status(.invalidAuthToken))))
    #expect(stage.methods == [.leaseKeepAlive])
  }

  @Test func `a request that is always rejected fails with the error of the store`() throws {
    var stage = ClientStage(endpoints: 9, login: Self.login)
    stage.take(write)
    for number in 0..<5 {
      try stage.issue("token \(number)")
      stage.reject(with: .userNameEmpty)
    }
    #expect(stage.reports == [.answered(StoreCallID(1), .put, .failure(.status(.userNameEmpty)))])
  }

  @Test func `no token is sent until the store enables authentication`() throws {
    var stage = ClientStage(login: Self.login)
    stage.take(write)
    stage.reject(with: .authNotEnabled)
    #expect(stage.methods == [.put] && stage.core.token == nil)
    stage.reject(with: .userNameEmpty)
    try stage.issue("one")
    #expect(stage.methods == [.put])
  }

  @Test func `a wrong password fails every call and watch`() {
    var stage = ClientStage(login: Self.login)
    stage.take(write, watch)
    stage.reject(with: .authenticationFailed)
    let error = StoreError.status(.authenticationFailed)
    #expect(
      stage.reports == [
        .answered(StoreCallID(1), .put, .failure(error)),
        .delivered(StoreWatchID(1), .failure(error)),
      ])
    #expect(stage.core.isIdle)
  }

  @Test func `without a member a call times out with the cause, and a watch keeps trying`() {
    var stage = ClientStage(login: Self.login)
    stage.take(write, watch)
    stage.take(.answered(stage.opened[0].stream, .failure(refused)))
    let second = stage.opened[0].stream
    stage.wait(.seconds(4))
    let timeout = StoreError.timedOut(cause: refused.cause(after: nil))
    #expect(stage.reports == [.answered(StoreCallID(1), .put, .failure(timeout))])
    stage.take(.answered(second, .failure(.deadline)))
    #expect(stage.methods == [.authenticate] && stage.reports.isEmpty)
  }

  // etcd 3.5.1 reports an expired token with the second reason.
  @Test(arguments: [
    "rpc error: code = Unauthenticated desc = etcdserver: invalid auth token",
    "rpc error: code = PermissionDenied desc = etcdserver: permission denied",
  ])
  func `a rejected watch is opened again with a new token`(reason: String) throws {
    var stage = ClientStage(login: Self.login)
    stage.take(watch)
    try stage.issue("one")
    let rejection = WatchResponse(created: true, canceled: true, cancelReason: reason).encoded
    stage.take(.received(stage.opened[0].stream, rejection))
    try stage.issue("two")
    try #require(stage.methods == [.watch])
    let denial = WatchResponse(canceled: true, cancelReason: EtcdStatus.permissionDenied.text)
    stage.take(.received(stage.opened[0].stream, denial.encoded))
    #expect(stage.reports == [.delivered(StoreWatchID(1), .failure(.status(.permissionDenied)))])
  }

  @Test func `a fixed token is sent and never renewed`() {
    var stage = ClientStage(token: "jwt")
    stage.take(write)
    #expect(stage.methods == [.put] && stage.core.token == "jwt")
    stage.reject(with: .invalidAuthToken)
    #expect(
      stage.reports == [.answered(StoreCallID(1), .put, .failure(.status(.invalidAuthToken)))])
  }
}
