import APIServerCore
import Base
import EtcdAPI
import JSON
import Objects
import Testing

@testable import ClusterHistory

@Suite struct `Reading the history` {
  let history: RecordedCluster
  let byName = "resource=configmaps&namespace=shop&name=a"

  init() throws { history = try RecordedCluster() }

  @discardableResult
  func set(_ value: String) -> Int64 {
    history.advance(seconds: 600)
    return history.patch(.configMap, "a", ["data": ["x": .string(value)]])
  }

  func value(at point: String) throws -> JSONValue? {
    try history.reader("objects", "\(byName)&at=\(point)").objectsAtRevisionJSON()["items"]?[0]?[
      "content"]?[
        "data"]?["x"]
  }

  func errorCode(at point: String) -> Int? {
    #expect(throws: APIStatus.self) { try value(at: point) }.map { Int($0.code) }
  }

  @Test func `a revision or a duration selects the version that was current then`() throws {
    let revisions = ["1", "2", "3"].map(set)
    let deletion = try history.delete(.configMap, "a")
    #expect(try revisions.map { try value(at: "\($0)") } == ["1", "2", "3"])
    #expect(try value(at: "10m") == "2" && value(at: "10m1s") == "1")
    #expect(errorCode(at: "\(revisions[0] - 1)") == 404 && errorCode(at: "\(deletion)") == 404)
  }

  @Test func `reading a revision inside a history gap returns 410, but both ends are readable`()
    throws
  {
    let (start, recorded) = (set("1"), history.log)
    let (missed, end) = (set("2"), set("3"))
    history.log = recorded
    let key = HistoryLog.key("shop/a")
    var stored = KeyValue(key: key, modRevision: end)
    stored.value = Bytes(JSONValue.object(try #require(history[.configMap, "a"])).text())
    try history.log.recordListPage([stored], at: end, now: history.now)
    try history.log.finishList(of: [key], at: end, now: history.now)
    #expect(try value(at: "\(start)") == "1" && value(at: "\(end)") == "3")
    #expect(errorCode(at: "\(missed)") == 410 && errorCode(at: "5m") == 410)
    let changes = try history.reader("changes", byName).changesJSON()
    #expect(changes["gaps"]?.array?.map { $0["cause"] } == ["missed"])
    #expect(changes["items"]?.array?.map { $0["user"] } == ["", "alice"])
  }

  @Test(arguments: [1, 2, 5])
  func `the pages of a list have every change once, newest first`(limit: Int) throws {
    let revisions = (0..<7).map { set("\($0)") }
    var (listed, until): ([Int64?], Int64?) = ([], history.revision)
    for _ in 0..<7 {
      guard let end = until else { break }
      let page = try history.reader("changes", "\(byName)&limit=\(limit)&until=\(end)")
        .changesJSON()
      listed += page["items"]?.array?.map { $0["revision"]?.int64 } ?? []
      until = page["next"]?.int64
    }
    #expect(listed == revisions.reversed() && until == nil)
  }

  @Test func `a diff omits changes that cancel each other`() throws {
    let start = set("1")
    let middle = set("2")
    set("1")
    history.patch(.configMap, "b", [:])
    try history.delete(.configMap, "b")
    #expect(try history.reader("diff", "from=\(start)").diffJSON()["items"] == [])
    let fields = try history.reader("diff", "from=\(middle)").diffJSON()["items"]?[0]?["fields"]
    #expect(fields == [["path": "data.x", "from": "2", "to": "1"]])
  }

  @Test func `a user sees no changes of a kind that they may not read`() throws {
    let query = "since=\(history.revision)"
    set("1")
    history.patch(.secret, "s", [:])
    history.forbiddenResource = "configmaps"
    let items = try history.reader("changes", query).changesJSON()["items"]?.array
    #expect(items?.map { $0["name"] } == ["s"] && errorCode(at: "now") == 403)
  }
}
