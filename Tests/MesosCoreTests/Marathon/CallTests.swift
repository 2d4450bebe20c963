import Base
import ControllerRuntimeCore
import HTTP
import JSON
import KubeClientCore
import Testing

@testable import MesosCore

@Suite struct `The Marathon API` {
  var rig = MarathonFixture()

  private let shop = """
    {"id": "shop", "groups": [
      {"id": "front", "dependencies": ["../data"], "apps": [
        {"id": "api", "cmd": "x"}, {"id": "web", "cmd": "x", "dependencies": ["api"]}]},
      {"id": "data", "apps": [{"id": "db", "cmd": "x"}, {"id": "queue", "cmd": "x"}]}]}
    """

  @Test mutating func `apps are deployed after their own and their groups' dependencies`() throws {
    let data = ["/shop/data/db", "/shop/data/queue"]
    let plan = try rig.call("PUT", "/v2/groups?dryRun=true", shop)
    #expect(plan.steps == [data, ["/shop/front/api"], ["/shop/front/web"]])
    #expect(rig.writtenApps().isEmpty)
    try rig.call("PUT", "/v2/groups", shop)
    #expect(rig.writtenApps() == data)
  }

  @Test mutating func `a rollback preserves later changes to other apps`() throws {
    let id = try #require(rig.call("POST", "/v2/groups", shop).json["deploymentId"]?.string)
    try rig.post(#""id": "/shop/data/cache""#)
    try rig.call("DELETE", "/v2/deployments/\(id)")
    #expect(rig.writtenApps() == ["/shop/data/cache"])
    #expect(try rig.call("GET", "/v2/groups/shop/front").status == .notFound)
    #expect(try rig.call("GET", "/v2/groups/shop/data").status == .ok)
  }

  @Test mutating func `an app and a group cannot have the same ID`() throws {
    try rig.call("POST", "/v2/groups", shop)
    #expect(try rig.call("POST", "/v2/groups", shop).status == .conflict)
    #expect(try rig.post(#""id": "/shop/data""#).status == .conflict)
    #expect(try rig.post(#""id": "/shop/data/db/x""#).status == .conflict)
    #expect(try rig.post(#""id": "/shop/db-data""#).rejectedPaths == ["/id"])
  }

  @Test mutating func `a corrupt deployment blocks all writes and is reported by name`() throws {
    try rig.post(#""mem": 1"#)
    let damaged = WatchedCollection.history.objectReference(of: "by-hand").makeObject(["spec": [:]])
    rig.cache.apply(.changed(damaged), to: .history)
    #expect(rig.writtenApps().isEmpty)
    #expect(try rig.call("GET", "/v2/apps").body.text.contains("by-hand"))
    rig.cache.apply(.removed(damaged), to: .history)
    #expect(rig.writtenApps() == ["/a"])
  }

  @Test(arguments: [
    ("a", true), ("z", false), ("a==b", true), ("a != b", false), ("z!=b", false),
    (#"a in (x, b), c==d\ e"#, true), ("a notin (b)", false), ("a, c notin (b)", true),
  ])
  func `a label selector matches apps by their labels`(selector: String, matches: Bool) throws {
    #expect(try MarathonLabelSelector(selector).matches(["a": "b", "c": "d e"]) == matches)
  }

  @Test(arguments: ["a=b", "a==", "a in (b", ",", "a b", "a==b c"])
  func `an invalid label selector is rejected`(selector: String) {
    #expect(throws: MarathonError.self) { try MarathonLabelSelector(selector) }
  }
}
