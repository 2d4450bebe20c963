import Base
import HTTP
import JSON
import PodHistory
import Testing

@Suite struct `A query for deleted pods` {
  private func query(_ parameters: [String: String]) throws -> DeletedPodQuery {
    try DeletedPodQuery(namespace: "shop", name: "") { parameters[$0] }
  }

  private func agentResponse(_ pods: DeletedPod...) -> Bytes {
    var list = DeletedPodList()
    list.pods = pods
    return Bytes(list.json.text())
  }

  @Test(arguments: [
    (["owner": "deployment/web"], true), (["owner": "ReplicaSet/web-5d9c"], true),
    (["owner": "Deployment/we"], false), (["labelSelector": "app in (web, db),!canary"], true),
    (["labelSelector": "app=db"], false), (["uid": "other"], false),
  ])
  func `a query matches the same pods on the server and on the agent`(
    parameters: [String: String], matches: Bool
  )
    throws
  {
    var original = try query(parameters)
    original.namespaceUID = "first"
    let sent = try #require(URLQuery(Array(original.agentTarget.utf8).dropFirst("/gone?".count)))
    #expect(try DeletedPodQuery(forAgent: sent) == original)
    #expect(original.matches(pod()) == matches)
  }

  @Test(arguments: [["limit": "0"], ["limit": "5001"], ["owner": "web"], ["labelSelector": "a b"]])
  func `an invalid parameter is rejected`(parameters: [String: String]) {
    #expect(throws: DeletedPodQuery.ParameterError.self) { try query(parameters) }
  }

  @Test func `the merged list has the newest pods and names the nodes that did not respond`() throws
  {
    let responses: [(String, Bytes?)] = [
      ("n1", agentResponse(pod("c", at: 3), pod("a", at: 1))),
      ("n2", agentResponse(pod("b", at: 2))),
      ("n3", nil), ("n4", "404 page not found"),
    ]
    let list = DeletedPodList(merging: responses, to: try query(["limit": "2"]))
    #expect(list.pods.map { "\($0.name) on \($0.node)" } == ["c on n1", "b on n2"])
    #expect(list.isTruncated && list.unreachableNodes == ["n3", "n4"])
  }

  @Test func `an agent's pods are omitted if their namespace UID is different or unknown`()
    throws
  {
    var original = try query([:])
    original.namespaceUID = "second"
    var unknown = pod()
    unknown.namespaceUID = ""
    #expect(
      DeletedPodList(merging: [("n1", agentResponse(pod(), unknown))], to: original).pods.isEmpty)
  }
}
