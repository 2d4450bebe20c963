import Base
public import HTTP
import Objects

/// A query for deleted pods. An empty field matches all pods.
public struct DeletedPodQuery: Equatable, Sendable {
  public let namespace: String
  /// The pod name. A query with a name returns full records, and any other returns summaries.
  public let name: String
  /// Restricts results to this namespace UID. Set for a user whose permission is namespace-scoped.
  public var namespaceUID = ""
  public let limit: Int
  private let uid: String
  private let owner: String
  private let selectorText: String
  private let selector: LabelSelector

  public static let group = "history.keelson.dev"

  /// An invalid query parameter. The message names it and the expected value.
  public struct ParameterError: Error, Equatable, Sendable {
    public let message: String
  }

  /// Reads the parameters `uid`, `owner`, `labelSelector` and `limit`.
  public init(namespace: String, name: String, parameter: (String) -> String?)
    throws(ParameterError)
  {
    self.namespace = namespace
    self.name = name
    uid = parameter("uid") ?? ""
    owner = parameter("owner") ?? ""
    guard owner.isEmpty || owner.split(byte: "/").count == 2 else {
      throw ParameterError(message: "owner: expected KIND/NAME, such as Deployment/web")
    }
    selectorText = parameter("labelSelector") ?? ""
    do {
      selector = try LabelSelector(parsing: selectorText)
    } catch {
      throw ParameterError(message: "labelSelector: \(error)")
    }
    let (defaultLimit, maximumLimit) = name.isEmpty ? (500, 5000) : (5, 20)
    guard let limit = Int(parameter("limit") ?? "\(defaultLimit)"),
      (1...maximumLimit).contains(limit)
    else { throw ParameterError(message: "limit: expected a number from 1 to \(maximumLimit)") }
    self.limit = limit
  }

  /// Parses the query string of a request to a node agent, as `agentTarget` writes it.
  public init(forAgent query: URLQuery) throws(ParameterError) {
    try self.init(namespace: query["namespace"] ?? "", name: query["name"] ?? "") { query[$0] }
    namespaceUID = query["namespaceUID"] ?? ""
  }

  public func matches(_ pod: DeletedPod) -> Bool {
    let fields = [
      (namespace, pod.namespace), (namespaceUID, pod.namespaceUID), (name, pod.name),
      (uid, pod.uid),
    ]
    return fields.allSatisfy { $0.isEmpty || $0 == $1 } && selector.matches(pod.labels)
      && ["", pod.owner.lowercased(), pod.workload.lowercased()].contains(owner.lowercased())
  }

  /// The path and query for a request to the API server. A name requires a namespace.
  public var apiTarget: String {
    let scope = namespace.isEmpty ? [] : ["namespaces", namespace]
    let parts = scope + ["gonepods"] + (name.isEmpty ? [] : [name])
    let path = parts.map(PercentEncoding.encoded).joined(separator: "/")
    return "/apis/\(Self.group)/v1/\(path)" + queryString(adding: [])
  }

  /// The path and query for a request to a node agent.
  public var agentTarget: String {
    let scope = [("namespace", namespace), ("namespaceUID", namespaceUID), ("name", name)]
    return "/gone" + queryString(adding: scope)
  }

  private func queryString(adding scope: [(String, String)]) -> String {
    let parameters = [
      ("uid", uid), ("owner", owner), ("labelSelector", selectorText), ("limit", "\(limit)"),
    ]
    var query = URLQuery()
    for (name, value) in scope + parameters where !value.isEmpty { query.append(name, value) }
    return query.encoded
  }
}
