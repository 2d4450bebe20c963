public import Base
public import JSON

/// The response to a `DeletedPodQuery`, for one node or for the cluster.
public struct DeletedPodList: Equatable, Sendable {
  /// The pods, most recently deleted first.
  public var pods: [DeletedPod] = []
  public var isTruncated = false
  /// The nodes that did not respond, and whose pods are therefore missing.
  public var unreachableNodes: [String] = []

  public init() {}

  /// Merges the responses of nodes; a body is nil if the node did not respond. The query is applied
  /// again, so that access control never depends on an agent.
  public init(merging responses: [(node: String, body: Bytes?)], to query: DeletedPodQuery) {
    for (node, body) in responses {
      guard let list = body.flatMap({ try? JSONValue(parsing: $0) }).flatMap({ DeletedPodList($0) })
      else {
        unreachableNodes.append(node)
        continue
      }
      isTruncated = isTruncated || list.isTruncated
      for var pod in list.pods where query.matches(pod) {
        pod.node = node
        pods.append(pod)
      }
    }
    isTruncated = isTruncated || pods.count > query.limit
    pods = Array(pods.sorted { $0.deletedAt > $1.deletedAt }.prefix(query.limit))
  }

  /// Returns nil for a document of another kind.
  public init?(_ json: JSONValue) {
    guard json["kind"] == "GonePodList" else { return nil }
    pods = json[list: "items"].compactMap { DeletedPod($0) }
    isTruncated = json["truncated"] == true
    unreachableNodes = json[list: "silentNodes"].compactMap(\.string)
  }

  public var json: JSONValue {
    [
      "kind": "GonePodList", "apiVersion": .string("\(DeletedPodQuery.group)/v1"),
      "truncated": .bool(isTruncated),
      "silentNodes": .array(unreachableNodes.map(JSONValue.string)),
      "items": .array(pods.map(\.json)),
    ]
  }
}
