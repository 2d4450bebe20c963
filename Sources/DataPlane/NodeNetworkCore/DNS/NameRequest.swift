public import Base
import DNS

/// The sender of a query, and the way back to it.
public struct NameClient: Hashable, Sendable {
  public let endpoint: IPEndpoint
  /// The number of the TCP connection; nil for UDP.
  public let connection: UInt64?
  /// Nil for a client that is not a known pod of this node.
  public let namespace: String?
  public let receivedAt: Instant

  public init(
    _ endpoint: IPEndpoint, connection: UInt64? = nil, namespace: String? = nil, receivedAt: Instant
  ) {
    (self.endpoint, self.connection) = (endpoint, connection)
    (self.namespace, self.receivedAt) = (namespace, receivedAt)
  }

  /// The name under which the client's waiting queries and connections count.
  public var owner: String { namespace ?? "\(endpoint.address)" }
}

/// A query on its way to a response. It looks up one name after another:
///
///     the name asked for --alias of an ExternalName--> its target --> ...
///          | does not exist
///          +--> the next step of the client's search --> ...
public struct NameRequest: Hashable, Sendable {
  public let client: NameClient
  private var query: DNSMessage
  let question: Question
  /// The lookup whose answer is needed next.
  private(set) var lookup: Lookup
  /// The aliases that lead from the question to the lookup.
  private var aliases: [ResourceRecord] = []
  private var searchNames: ArraySlice<DomainName> = []
  /// The answer to the question itself, once a search has begun.
  private var originalAnswer: Answer?
  private var isAuthoritative = false

  private static let aliasesMax = 8

  init(_ query: DNSMessage, question: Question, from client: NameClient) {
    self.client = client
    self.query = query
    self.question = question
    // The request may wait, and a client can fill its query with records.
    self.query.answer = Answer(.noError)
    lookup = Lookup(
      question: question, wantsSignatures: query.edns?.wantsSignatures ?? false,
      disablesChecking: query.flags.contains(.checkingDisabled))
  }

  mutating func search(_ searchNames: [DomainName]) {
    self.searchNames = searchNames[...]
  }

  /// Takes the zone's answer to `lookup`. Returns the final answer, or nil for a further lookup.
  mutating func resolve(fromZone answer: Answer) -> Answer? {
    isAuthoritative = true
    guard question.type != .cname, question.type != .any, let alias = answer.records.first,
      alias.type == .cname, let target = alias.data.names.first
    else {
      // Most clients take the first address. Their random ids spread them over all.
      // An address's first name, though, must stay the same.
      var answer = answer
      let rotation = question.type == .ptr ? 0 : Int(query.id) % max(answer.records.count, 1)
      if rotation > 0 {
        answer.records = Array(answer.records[rotation...] + answer.records[..<rotation])
      }
      return resolve(answer)
    }
    guard aliases.count < Self.aliasesMax else { return originalAnswer ?? Answer(.serverFailure) }
    aliases.append(alias)
    lookup.question.name = target
    return nil
  }

  /// Does the same for an answer whose aliases have been followed, such as an upstream's.
  mutating func resolve(_ answer: Answer) -> Answer? {
    if answer.code == .noSuchName, let searchName = searchNames.popFirst() {
      originalAnswer = originalAnswer ?? answer
      aliases = [
        ResourceRecord(question.name, ttlSeconds: ClusterZone.ttlSeconds, .cname(searchName))
      ]
      lookup.question.name = searchName
      return nil
    }
    if let originalAnswer, !endsSearch(answer) { return originalAnswer }
    var complete = answer
    if !aliases.isEmpty { complete.records = aliases + answer.records }
    return complete
  }

  func response(_ answer: Answer) -> NameServer.Effect {
    var response = query.response(answer)
    if isAuthoritative, answer.isConclusive { response.flags.insert(.authoritative) }
    let bytesMax = client.connection == nil ? query.datagramBytesMax : DNSMessage.streamBytesMax
    return .respond(response, bytesMax: bytesMax, to: client)
  }

  /// After a failure, or a name without addresses, glibc searches on and musl does not. The client
  /// then gets the plain answer, and searches by itself.
  private func endsSearch(_ answer: Answer) -> Bool {
    answer.code == .noError
      && (searchNames.isEmpty || answer.records.contains { $0.type == question.type })
  }
}
