public import Base
public import EtcdAPI
public import HTTP
public import Objects
public import ReconcilerKit

/// One request from its arrival to its answer, and what has been learned for it meanwhile.
///
/// Handlers are level-triggered like reconcilers: each is asked again with the same exchange when
/// what it waited for has come, and decides anew from the view.
public struct Exchange: Sendable {
  /// What does not change, behind one reference: an exchange is moved about often.
  private var origin: Origin
  /// Nil until it is known who asks.
  public var user: UserInfo?
  /// This is who was authenticated. It differs from `user` if that one is impersonated.
  @IndirectOptional var requester: UserInfo?
  /// Flow control has been asked for a seat.
  var isClassified = false
  /// RBAC lets the user do it.
  public var isAuthorized = false
  /// The view holds every write that was acknowledged, by any API server, before the request came.
  /// Nothing is refused and nothing is listed before.
  public var isFresh = false
  /// The store's revision at some time since the request came: every write that was acknowledged
  /// before, by any API server, is of it or an older one. Nil until a linearizable read has told.
  public var storeRevision: Int64?
  /// With `.refresh`: asked again once `storeRevision` is known, and the view is waited for to the
  /// end of that step only.
  var waitsBriefly = false
  /// Txns of this request that the store refused, because what they compare had changed.
  public var conflictCount = 0
  /// What the store or the shell answered last, for the handler that asked.
  @IndirectOptional public var lastResult: CallResult?
  /// Texts of `Warning` header fields (RFC 7234 §5.5, code 299) of the answer, whatever it is.
  public var warnings: [String] = []
  /// Admission notes these for the audit log, by their keys.
  var auditAnnotations: [String: String] = [:]
  /// Webhooks have been asked so far. It is nil in a cluster without webhooks and policies.
  @IndirectOptional var admission: AdmissionProgress?
  /// What the shell was asked last; `answer` may be to it.
  var pendingShellRequest: ShellRequest?
  /// Asks how the store is: that it refuses, or does not answer, is an answer too.
  var probesStore = false
  /// Where a deletion of a collection stands.
  @IndirectOptional var deletion: CollectionDeletion?
  /// Where a request of many steps stands; its handler's own.
  public var progress = 0
  /// What a list has read so far.
  var list: ListProgress?
  /// A list from the view has come this far among its candidates.
  @IndirectOptional var selection: ListSelection?
  /// How one object is to be shown; kept, as the handler that reads it is asked twice.
  var representation: Representation?

  /// It is set for a custom resource, which may change while the request waits.
  var resolved: RequestInfo?
  /// It holds what the request keeps about custom resources and their definitions.
  @IndirectOptional var custom: CustomProgress?

  private final class Origin: Sendable {
    let id: RequestID
    let request: APIRequest
    let info: RequestInfo
    let arrived: Moment

    init(_ id: RequestID, _ request: APIRequest, _ info: RequestInfo, _ arrived: Moment) {
      self.id = id
      self.request = request
      self.info = info
      self.arrived = arrived
    }
  }

  public init(id: RequestID, request: APIRequest, info: RequestInfo, arrived: Moment) {
    origin = Origin(id, request, info, arrived)
  }

  /// Goes on with the request as a mutating webhook has changed it.
  mutating func replaceRequest(by request: APIRequest) {
    origin = Origin(id, request, request.info ?? info, arrived)
  }

  public var id: RequestID { origin.id }
  public var request: APIRequest { origin.request }
  public var info: RequestInfo { resolved ?? origin.info }
  public var arrived: Moment { origin.arrived }

  public enum CallResult: Hashable, Sendable {
    case range(RangeResponse)
    /// The revision that was to be read is gone.
    case compacted
    case shell(ShellResponse)
    /// Why the store has not told what it was asked; only for who probes it.
    case storeFailed(String)
    /// The revision of the Txn that was committed last.
    case committed(Int64)
  }
}

extension Exchange {
  /// The client that the cluster history shows: the first word of the User-Agent header. It also
  /// names who was authenticated, if the user is impersonated.
  var clientName: Bytes {
    let agent = (request.fields["user-agent"] ?? Bytes()).prefix(100)
    let product = agent.prefix(agent.firstOffset { $0 <= 0x20 } ?? agent.count)
    guard let name = requester?.name, name != user?.name else { return product }
    return Bytes(joining: [product, Bytes(" (impersonated by \(name))")])
  }

  /// What the shell answered; nil where it was last asked something else, or has not answered.
  func shellResponse(to shellRequest: ShellRequest) -> ShellResponse? {
    guard pendingShellRequest == shellRequest, case .shell(let shellResponse)? = lastResult else {
      return nil
    }
    return shellResponse
  }
}

/// What a handler wants done with an exchange.
public indirect enum HandlerAction: Sendable {
  case respond(APIResponse)
  /// Asked again once `isFresh`.
  case refresh
  /// Asked again once the view has reached the revision; a request that comes too early for it is
  /// answered with a timeout.
  case wait(revision: Int64)
  /// Asked again once the view has reached the revision, which the store may never have, or at the
  /// time.
  case waitUntil(revision: Int64, until: Instant)
  case commit(PendingCommit)
  /// Asked again with the answer: what the view does not hold, such as an old revision.
  case read(RangeRequest)
  /// Asked again with the shell's answer.
  case callShell(ShellRequest)
  /// The handler is asked again once the OIDC issuer has been asked for its keys.
  case awaitKeys
  /// The handler is asked again with this selection, after others have had their slices of time.
  case select(ListSelection)
  /// Answered with a list, in slices where it is long.
  case list(ListStream)
  /// The exchange becomes a watch.
  case watch(WatchPlan)
  /// The exchange is the shell's from now on: bytes flow between an agent and the client.
  case forward(AgentRequest)
  /// The exchange is the shell's from now on: a pod answers it.
  case proxy(ProxyRequest)
  /// The exchange is the shell's from now on: the server of an extension API answers it.
  case delegate(ExtensionCall)
  /// The exchange is the shell's from now on: the page answers it.
  case page(DashboardRequest)
  /// The shell responds from the cluster history.
  case history(HistoryRequest)
}

/// One Txn on behalf of a request.
public struct PendingCommit: Sendable {
  public var transaction: ObjectTransaction
  public var then: Continuation
  /// A key that bursts of such requests all write. They commit one at a time, because otherwise
  /// each success would make all the others retry.
  var contendedKey: StoreKey?

  public enum Continuation: Sendable {
    /// With the Txn's revision, which is the resourceVersion of what it wrote.
    case respond(@Sendable (Int64) -> APIResponse)
    /// Asked again, with `.committed`, once the view has reached the Txn's revision.
    case rerunHandler
  }

  public init(_ transaction: ObjectTransaction, then: Continuation) {
    self.transaction = transaction
    self.then = then
  }
}

/// What only the shell can do: signatures cost time and need OpenSSL. Workers answer.
public enum ShellRequest: Equatable, Sendable {
  /// Whether a bearer token bears the signature of one of the cluster's service account keys.
  case verify(token: String)
  /// The shell says whether one of these JWKs (RFC 7517) has signed a token, by `verified`.
  case check(token: String, keys: [Bytes])
  /// The shell reads a file, and answers as it does to one call.
  case read(file: String)
  /// A token with these claims (RFC 7519), signed ES256 with the service account key. The shell
  /// adds nothing to them.
  case sign(claims: Bytes)
  /// The page of `/metrics`: what the shell counts.
  case metrics
  /// How much the nodes of these agents and their pods use.
  case usage([AgentRequest])
  /// These calls are made side by side, and answered together.
  case call([OutboundCall])
  /// These calls are made as the front proxy, and answered like those of `call`.
  case callExtensions([ExtensionCall])
  /// These agents are asked, and their answers come like those of `call`.
  case callAgents([AgentRequest])
}

public enum ShellResponse: Hashable, Sendable {
  /// The token's claims, whose signature is good; nil for a bad one. Times are not judged.
  case verified(claims: Bytes?)
  case signed(token: String)
  case metrics(Bytes)
  /// By node; those whose agent did not answer are missing.
  case usage([String: NodeUsage])
  /// There is one outcome for each call, in their order.
  case called([OutboundCall.Outcome])
  case failed(String)
}

/// A request that an agent answers, over its own HTTPS port.
public struct AgentRequest: Hashable, Sendable {
  public let node: String
  /// The agent's certificate names the node; this is where it listens.
  public let address: String
  public let port: Int
  public let method: String
  /// Path and query at the agent, as a kubelet has them: `/containerLogs/<ns>/<pod>/<container>`.
  public let target: String
  /// The handshake of a request that switches protocols; empty for any other.
  public var fields = HeaderFields()

  public init(node: String, address: String, port: Int, method: String, target: String) {
    self.node = node
    self.address = address
    self.port = port
    self.method = method
    self.target = target
  }
}
