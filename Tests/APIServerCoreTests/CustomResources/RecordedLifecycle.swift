import Base
import HTTP
import JSON
import Reconcilers
import Testing

@testable import APIServerCore

/// Replays the tables of section 1 of `extensions.md`. The harness's clock does not advance, so
/// every expected state is reached no later than its row states.
struct RecordedLifecycle {
  private typealias Cluster = CRDCluster
  private static let name = "lifes.e.example"
  private static let definition = "\(Cluster.definitions)/\(name)"
  private static let lifes = Cluster.path("Life")
  private let cluster = CRDCluster()
  private var harness: APIHarness { cluster.harness }

  private static func row(_ title: String) throws -> RecordedTable.Row {
    try RecordedTable.consumeRow(title, inSection: 1)
  }

  /// Returns the condition that a row describes, in the format of `CRDCluster.conditions`.
  private static func condition(in row: RecordedTable.Row) throws -> String {
    let found = try #require(row.cells[0].firstMatch(of: /(\w+ True), (\w+), `([^`]*)`/))
    return "\(found.1) \(found.2) \(found.3)"
  }

  private static func expectUnserved(_ response: APIResponse) {
    #expect(response.code == 404 && response.fields["content-type"] == "text/plain; charset=utf-8")
  }

  func replayCreation() throws {
    func version(_ field: JSONValue) -> JSONValue {
      Cluster.version("v1", Cluster.schema(["a": field]))
    }
    Self.expectUnserved(cluster.get(Self.lifes))
    cluster.define("Life", versions: [version(["type": "string"])])
    #expect(try cluster.conditions(Self.name).last == Self.condition(in: Self.row("+ 20 ms")))
    try expectPublished(as: Self.row("30–45 ms after the POST"))

    _ = try Self.row("an update of the schema")
    #expect(cluster.create("Life", "a", ["spec": ["a": "xx"]]).code == 201)
    let tight = version(["type": "string", "maxLength": 1])
    let changed = cluster.patch(Self.definition, ["spec": ["versions": [tight]]])
    #expect(changed.json["metadata"]?["generation"] == 2)
    #expect(cluster.create("Life", "b", ["spec": ["a": "xx"]]).code == 422)
  }

  private func expectPublished(as row: RecordedTable.Row) throws {
    #expect(cluster.get(Self.lifes).code == 200)
    let groups = cluster.get(
      "/apis", accept: "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList")
    #expect(groups.json["items"]?.array?.last?["metadata"]?["name"] == "e.example")
    #expect(cluster.get("/openapi/v3").json["paths"]?["apis/e.example/v1"] != nil)
    #expect(cluster.get("/openapi/v2").body.text.contains("\"example.e.v1.Life\""))
    try HarnessReconciler(CustomAPIServiceReconciler(), on: harness).runUntilIdle()
    let service = cluster.get("/apis/apiregistration.k8s.io/v1/apiservices/v1.e.example").json
    let label = service["metadata"]?["labels"]?.object?.members.first
    let reported = [
      "label `\(label?.name ?? ""): \(label?.value.text() ?? "")`",
      "groupPriorityMinimum \(service["spec"]?["groupPriorityMinimum"]?.text() ?? "")",
      "versionPriority \(service["spec"]?["versionPriority"]?.text() ?? "")",
    ]
    let condition = ["type", "status", "reason"].map {
      service["status"]?["conditions"]?[0]?[$0]?.string ?? ""
    }
    let text = "(\(reported.joined(separator: ", ")), condition \(condition[0]) \(condition[1]), "
    #expect(row.cells[0].hasSuffix(text + condition[2] + ")"), "\(service.text())")
  }

  static func replayConflicts() throws {
    let conflicts: [(idea: String, names: JSONValue)] = [
      ("kind", ["plural": "more", "singular": "other", "kind": "Thing"]),
      ("listKind", ["listKind": "LifeList"]), ("singular", ["singular": "others"]),
      ("plural", ["plural": "things"]), ("a short name", ["shortNames": ["lf"]]),
    ]
    for (title, names) in conflicts {
      let (cluster, row) = (CRDCluster(), try row(title))
      cluster.define(
        "Thing",
        names: [
          "plural": "holders", "listKind": "LifeList", "shortNames": ["lf", "things", "others"],
        ])
      let name = cluster.define("Second", names: names)["metadata"]?["name"]?.string ?? ""
      #expect(
        cluster.conditions(name) == [
          "NamesAccepted False \(row.cells[0]) \(row.quotes(1).joined())",
          "Established False NotAccepted not all names are accepted",
        ])
      expectUnserved(cluster.get("/apis/e.example/v1/\(name.prefix { $0 != "." })"))
    }
  }

  func replayDeletion() throws {
    let reconciler = HarnessReconciler(CRDReconciler(), on: harness)
    cluster.define("Life")
    cluster.create("Life", "plain")
    cluster.create("Life", "held", ["metadata": ["name": "held", "finalizers": ["a.b/c"]]])
    let watch = harness.begin("GET", Self.lifes + "?watch=true")
    harness.server.clear(watch)

    let first = try Self.row("at once, in the answer (200, the object)")
    let response = harness.send("DELETE", Self.definition)
    #expect(response.code == 200 && response.json["metadata"]?["deletionTimestamp"] != nil)
    #expect(response.json["metadata"]?["finalizers"] == [.string(first.quotes(0)[0])])
    #expect(try Cluster.conditions(of: response.json).last == Self.condition(in: first))

    try reconciler.runUntilIdle()
    #expect(try cluster.conditions(Self.name).last == Self.condition(in: Self.row("10 ms")))
    let events = harness.frames(of: watch).map { [$0["object"]?["metadata"]?["name"], $0["type"]] }
    #expect(events == [["held", "MODIFIED"], ["plain", "DELETED"]])
    #expect(cluster.get(Self.lifes + "/held").json["metadata"]?["deletionTimestamp"] != nil)

    let refused = cluster.create("Life", "new")
    let words = ["reason", "message"].map { refused.json[$0]?.string ?? "" }
    #expect(
      try Self.row("meanwhile").cells[0]
        .hasPrefix("create: \(refused.code) \(words[0]) `\(words[1])`;"))
    let served = [
      cluster.get(Self.lifes), cluster.get(Self.lifes + "/held"),
      cluster.patch(Self.lifes + "/held", ["spec": ["a": 1]]),
      harness.send("DELETE", Self.lifes + "/held"),
    ]
    #expect(served.map(\.code) == [200, 200, 200, 200])

    _ = try Self.row("last object gone")
    try reconciler.runUntilIdle()
    #expect(cluster.get(Self.definition).code == 200 && !harness.server.ended.contains(watch))
    cluster.patch(Self.lifes + "/held", ["metadata": ["finalizers": nil]])
    try reconciler.runUntilIdle()
    #expect(cluster.get(Self.definition).code == 404)

    _ = try Self.row("CRD gone")
    Self.expectUnserved(cluster.get(Self.lifes))
    #expect(harness.server.ended.contains(watch) && !harness.server.aborted.contains(watch))
    #expect(harness.frames(of: watch).last?["type"] == "DELETED")
  }
}
