import Base
import EtcdAPI
import Protobuf

/// The token of a client, and the attempts that wait for a new one.
///
///     missing --Authenticate succeeds, or authentication is not enabled--> valid
///        ^                                                                   |
///        +------------------- a member rejects the token --------------------+
struct ClientAuthState: Sendable {
  /// The last token received. It is kept until it is replaced, because a request without a token
  /// would run as the user named by the client certificate.
  var token: String?
  var needsToken: Bool
  /// The number of tokens received. A rejection of an older token does not invalidate a newer one.
  var generation = 0
  /// The calls and watches that are waiting for a token, each identified by its last attempt.
  var waiting: [ClientCore.StreamID] = []
}

/// The token that a call or watch last used, and how many of its tokens were rejected in a row.
struct AuthTokenRetryState: Sendable {
  var generation = 0
  var rejections = 0
}

extension ClientCore {
  /// The ID of the client's own Authenticate call. Callers count their IDs from 0.
  static let authenticationID = StoreCallID(.max)
  /// The maximum number of retries with a new token. A limit is needed because the request itself
  /// can cause a token error: `UserAdd` with an empty name fails with "user name is empty".
  private static let rejectionsMax = 4

  /// The value of the `token` metadata for every `call` and `open` effect except Authenticate.
  public var token: String? { authentication.token }

  /// Returns true if the attempt after `stream` must wait for a token. In that case, it requests a
  /// token and queues the attempt until the token arrives.
  mutating func deferUntilTokenAvailable(after stream: StreamID) -> Bool {
    guard authentication.needsToken, let login = configuration.login else { return false }
    authentication.waiting.append(stream)
    if calls[Self.authenticationID] == nil {
      startCall(Self.authenticationID, .authenticate(login), renewing: nil)
    }
    return true
  }

  /// Decides whether a request that failed with `status` is sent again with a new token. The
  /// member has not applied such a request, so writes are safe to repeat too.
  mutating func shouldRetryWithNewToken(after status: EtcdStatus, _ use: inout AuthTokenRetryState)
    -> Bool
  {
    guard configuration.login != nil, use.rejections < Self.rejectionsMax,
      [.invalidAuthToken, .authRevisionOld, .userNameEmpty].contains(status)
    else { return false }
    use.rejections += 1
    if use.generation == authentication.generation { authentication.needsToken = true }
    return true
  }

  mutating func handleAuthenticateResult(_ result: Result<Bytes, StoreError>) {
    let waiting = authentication.waiting
    authentication.waiting = []
    switch result {
    case .success(let response):
      do throws(ProtobufError) {
        storeAuthentication(token: try AuthenticateResponse(decoding: response).token)
      } catch {
        return fail(waiting, with: .malformedResponse(error))
      }
    case .failure(.status(.authNotEnabled)): storeAuthentication(token: nil)
    case .failure(.timedOut(let cause)):
      // The waiting calls and watches retry after an Authenticate timeout, because each call has
      // its own deadline and watches have none.
      for stream in waiting {
        if case .call(let id) = stream.owner, let cause { calls[id]?.cause = cause }
      }
    case .failure(let error): return fail(waiting, with: error)
    }
    for stream in waiting { scheduleRetry(stream, .zero) }
  }

  private mutating func storeAuthentication(token: String?) {
    authentication.token = token
    authentication.needsToken = false
    authentication.generation += 1
  }

  private mutating func fail(_ waiting: [StreamID], with error: StoreError) {
    for stream in waiting {
      switch stream.owner {
      case .call(let id):
        if let call = calls[id] { finishCall(id, call, .failure(error)) }
      case .watch(let id):
        if watches.removeValue(forKey: id) != nil { emit(.report(.delivered(id, .failure(error)))) }
      }
    }
  }
}
