import APIServerCore
import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import ClusterHistory

@Suite struct `Planning an undo` {
  let history: RecordedCluster
  let byName = "resource=configmaps&namespace=shop&name=a"
  var data: JSONValue? { history[.configMap, "a"]?["data"] }

  init() throws {
    history = try RecordedCluster()
    history.patch(.configMap, "a", ["data": ["x": "1"]])
    history.advance(seconds: 3600)
  }

  func steps(_ query: String) throws -> [String] {
    try history.plan(query).steps.map { "\($0.action) \($0.resource)/\($0.name)" }
  }

  @discardableResult
  func set(_ fields: JSONValue, as user: String = "alice") -> Int64 {
    history.patch(.configMap, "a", ["data": fields], as: user)
  }

  @discardableResult
  func createClaim() -> Int64 {
    history.patch(.persistentVolumeClaim, "files", ["spec": UndoCluster.claimSpec("external")])
  }

  @Test func `undoing a named object reverts its last change, and a second undo reverts the first`()
    throws
  {
    set(["x": "2"])
    set(["x": "3"])
    try history.perform(history.plan(byName))
    #expect(data == ["x": "2"])
    try history.perform(history.plan(byName))
    #expect(data == ["x": "3"])
  }

  @Test func `a pod's resources are restored through the resize subresource`() throws {
    func spec(_ resources: JSONValue) -> JSONValue {
      ["containers": [["name": "c", "image": "a", "resources": resources]]]
    }
    history.patch(.pod, "p", ["spec": spec(["requests": ["cpu": "2m"], "limits": ["cpu": "1"]])])
    let key = history.cluster.key(.pod, "p")
    let live = try #require(history.cluster.view[key])
    func writes(_ resources: JSONValue, labels: JSONValue? = nil) throws -> [PlannedWrite] {
      var container = try #require(live.json["spec"]?["containers"]?.array?.first?.object)
      container["resources"] = resources
      var target = live.json
      target.editMember("spec") { $0["containers"] = [.object(container)] }
      target.editMember("metadata") { $0["labels"] = labels }
      return PlannedWrite(key: key, live: live, target: target).splitBySubresource
    }
    func errors(_ writes: [PlannedWrite]) -> [String] {
      writes.compactMap { $0.podUpdateError(in: history.cluster.view, at: history.now)?.path }
    }
    let smaller: JSONValue = ["requests": ["cpu": "1m"], "limits": ["cpu": "1"]]
    #expect(try writes(smaller).map(\.isResize) == [true])
    let both = try writes(smaller, labels: ["a": "b"])
    let reader = try history.reader("undo", byName)
    let steps = both.map { $0.undoStep(reader) }
    let path = "/api/v1/namespaces/shop/pods/p"
    #expect(steps.map(\.path) == [path + "/resize", path] && errors(both) == [])
    #expect(steps.map(\.objectPath) == [path, path])
    let unlimited = try writes(["requests": ["cpu": "2m"]])
    #expect(errors(unlimited) == ["spec.containers[0].resources.limits"])
  }

  @Test func `later changes to other fields are kept`() throws {
    let revision = set(["x": "2"])
    set(["y": "1"], as: "bob")
    let plan = try history.plan("revision=\(revision)")
    try history.perform(plan)
    #expect(plan.conflicts == [] && data == ["x": "1", "y": "1"])
  }

  @Test func `a later change to the same field is a conflict that names the field and the user`()
    throws
  {
    let revision = set(["x": "2"])
    set(["x": "3"], as: "bob")
    let conflicts = try history.plan("revision=\(revision)").conflicts
    #expect(
      conflicts.count == 1 && conflicts.allSatisfy { $0.contains("data.x") && $0.contains("bob") })
  }

  @Test func `an undo by user reverts exactly the fields that the user changed since a revision`()
    throws
  {
    for seed: UInt64 in 0..<20 {
      var random = PRNG(seed: seed)
      let (start, before) = (history.revision, data)
      for number in 0..<8 {
        let user = ["alice", "bob"][random.randomBelow(2)]
        let member = JSONObject.Member(
          name: "\(user)\(random.randomBelow(3))", value: .string("\(seed).\(number)"))
        set(.object(JSONObject([member])), as: user)
      }
      var expected = try #require(data?.object)
      for name in ["alice0", "alice1", "alice2"] { expected[name] = before?[name] }
      let plan = try history.plan("user=alice&since=\(start)")
      try history.perform(plan)
      #expect(plan.conflicts == [] && data == .object(expected), "seed \(seed)")
      set(["alice0": .string("\(seed)")])
    }
  }

  @Test func `repeating a finished undo changes nothing, and an undo can be reverted by its ID`()
    throws
  {
    let query = "namespace=shop&since=\(history.revision)"
    set(["x": "2"])
    history.patch(.configMap, "b", [:])
    #expect(try steps(query).sorted() == ["delete configmaps/b", "update configmaps/a"])
    let plan = try history.plan(query)
    try history.perform(plan)
    #expect(try steps(query) == [])
    try history.perform(history.plan("id=\(plan.id)"))
    #expect(data == ["x": "2"] && history[.configMap, "b"] != nil)
  }

  @Test func `a duration, a namespace and a resource type each limit the selection`() throws {
    set(["x": "2"])
    history.advance(seconds: 3600)
    history.patch(.secret, "s", [:])
    history.patch(.configMap, "b", [:])
    #expect(try steps("since=10m").sorted() == ["delete configmaps/b", "delete secrets/s"])
    #expect(try steps("since=10m&resource=secrets") == ["delete secrets/s"])
    #expect(try steps("since=10m&namespace=other") == [])
  }

  @Test func `a deleted object is restored with a new UID, and a repeated undo changes nothing`()
    throws
  {
    let uid = history[.configMap, "a"]?["metadata"]?["uid"]
    try history.delete(.configMap, "a")
    try history.perform(history.plan(byName))
    #expect(data == ["x": "1"] && history[.configMap, "a"]?["metadata"]?["uid"] != uid)
    #expect(try steps(byName) == [])
  }

  @Test func `a deleted namespace is restored before its contents`() throws {
    try history.delete(.namespace, "shop")
    let planned = try steps("resource=namespaces&name=shop")
    #expect(planned.first == "create namespaces/shop" && planned.contains("create configmaps/a"))
  }

  @Test func `a deletion and a creation by one user within a minute are one change`() throws {
    try history.delete(.configMap, "a")
    history.advance(seconds: 59)
    set(["x": "2"])
    try history.perform(history.plan(byName))
    #expect(data == ["x": "1"])
  }

  @Test(arguments: [("bob", 1), ("alice", 61)])
  func `undoing a recreated object by name is refused, with the deletion's revision as advice`(
    user: String, seconds: Int64
  ) throws {
    let deletion = try history.delete(.configMap, "a")
    history.advance(seconds: seconds)
    set(["x": "2"], as: user)
    let plan = try history.plan(byName)
    #expect(plan.steps == [] && plan.problems.contains { $0.contains("--revision \(deletion)") })
    #expect(try !history.plan("revision=\(deletion)").conflicts.isEmpty)
  }

  @Test(arguments: ["namespaces&name=shop", "persistentvolumeclaims&namespace=shop&name=files"])
  func `undoing a named namespace or PVC never deletes it`(query: String) throws {
    createClaim()
    let plan = try history.plan("resource=" + query)
    #expect(plan.steps == [] && plan.problems.count == 1)
  }

  @Test
  func `an undo that would delete a PVC, or an object that another user changed, is a conflict`()
    throws
  {
    let (claim, map) = (createClaim(), history.patch(.configMap, "b", [:]))
    #expect(try !history.plan("revision=\(claim)").conflicts.isEmpty)
    #expect(try history.plan("revision=\(map)").conflicts.isEmpty)
    history.patch(.configMap, "b", ["data": ["x": "1"]], as: "bob")
    #expect(try !history.plan("revision=\(map)").conflicts.isEmpty)
  }

  @Test func `an undo skips and keeps a service account's metadata-only change`() throws {
    set(["x": "2"])
    history.patch(
      .configMap, "a", ["metadata": ["labels": ["seen": "yes"]]], as: "system:serviceaccount:a:b")
    try history.perform(history.plan(byName))
    #expect(
      data == ["x": "1"] && history[.configMap, "a"]?["metadata"]?["labels"] == ["seen": "yes"])
  }

  @Test func `objects that the user may not read are left out, with a note`() throws {
    let query = "since=\(history.revision)"
    history.patch(.secret, "s", [:])
    set(["x": "2"])
    history.forbiddenResource = "secrets"
    #expect(try steps(query) == ["update configmaps/a"])
    #expect(try history.plan(query).notes.contains { $0.contains("not allowed") })
  }

  @Test func `the preview does not show the values of a Secret`() throws {
    history.patch(.secret, "s", ["data": ["a": "b2xk"]])
    let revision = history.patch(.secret, "s", ["data": ["a": "bmV3"]])
    let plan = try history.plan("revision=\(revision)")
    let preview = plan.preview.text()
    #expect(plan.steps.first?.body["data"] == ["a": "b2xk"] && preview.contains("data.a"))
    #expect(!preview.contains("b2xk") && !preview.contains("bmV3"))
  }

  @Test func `a range with expired changes is reported as a problem`() throws {
    let start = history.revision
    set(["x": "2"])
    try history.log.expireChanges(through: history.now, bytesMax: 1 << 30)
    let plan = try history.plan("since=\(start)")
    #expect(plan.steps == [] && plan.problems.contains { $0.contains("expired") })
  }

  @Test(arguments: [
    ("revision=9999", 404), ("id=1", 404), ("resource=configmaps&namespace=shop&name=z", 404),
    ("revision=-1", 400), ("since=9999", 400), ("since=yesterday", 400), ("", 400),
  ])
  func `a selection that matches nothing or is invalid is an error`(query: String, code: Int) {
    #expect(
      #expect(throws: APIStatus.self) { try history.plan(query) }.map { Int($0.code) } == code)
  }

  @Test func `a client rejects a plan with a step that it does not know`() throws {
    set(["x": "2"])
    let text = try history.plan(byName).json.text()
    #expect(try UndoPlan(JSONValue(parsing: Bytes(text)))?.steps.count == 1)
    let newer = text.replacing(#""update""#, with: #""evict""#)
    #expect(try UndoPlan(JSONValue(parsing: Bytes(newer))) == nil)
  }
}
