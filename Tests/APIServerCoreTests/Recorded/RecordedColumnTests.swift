import Base
import HTTP
import JSON
import Objects
import Testing

@testable import APIServerCore

/// Compares every table in `columns.json` with the complete server's response: its columns, and the
/// row of each recorded object.
@Suite struct `Table responses compared with those recorded from Kubernetes` {
  /// Tables that no test asserts, and why.
  private static let skipped = [
    "e.example/v1 foos": "custom objects", "e.example/v2 foos": "custom objects",
    "v1 componentstatuses": "deprecated: it is kept nowhere, but asked of the components",
  ]

  fileprivate struct Table: Sendable, CustomTestStringConvertible {
    /// The API version and resource, such as `apps/v1 deployments`.
    let name: String
    /// `columns` and `sampleRows`, as they were recorded.
    let recorded: JSONValue
    /// Objects that are equivalent to the recorded ones.
    let objects: [JSONValue]

    var testDescription: String { name }
    var columns: [JSONValue] { recorded["columns"]?.array ?? [] }
    var rows: [[JSONValue]] {
      (recorded["sampleRows"]?.array ?? []).map { row in
        // For IPAddresses, kube-apiserver sends a third cell that has no column.
        Array((row["cells"]?.array ?? []).prefix(columns.count))
      }
    }

    /// The column that holds an object's name.
    var nameColumn: Int { columns.firstIndex { $0["format"] == "name" } ?? 0 }

    func index(of column: String) -> Int? { columns.firstIndex { $0["name"]?.string == column } }

    static func read() throws -> [Table] {
      let json = try JSONValue(parsing: Bytes(Array(try RecordedTable.data("columns.json"))))
      let inputs = try JSONValue(
        parsing: Bytes(Array(try RecordedTable.data("columns-inputs.json"))))
      let objects = inputs["rows"]?.array ?? []
      return (json.object?.members ?? []).map { member in
        Table(
          name: member.name, recorded: member.value,
          objects: objects.filter { $0["table"]?.string == member.name })
      }
    }
  }

  @Test func `every recorded table is asserted or listed as skipped`() throws {
    let tables = try Table.read()
    let asserted = tables.filter { Self.skipped[$0.name] == nil }
    #expect(tables.count == 63 && Set(tables.map(\.name)).count == 63)
    #expect(asserted.count == 63 - Self.skipped.count)
    for table in asserted {
      let rows = table.rows.map { $0[table.nameColumn] }
      #expect(table.objects.map { $0["cell"] ?? .null } == rows, "\(table.name)")
    }
    let rows = asserted.reduce(0) { $0 + $1.rows.count }
    print("columns.json: \(tables.count) tables, \(asserted.count) asserted, \(rows) rows asserted")
    // Every stored kind must have a table.
    let storedKinds = Set(Kind.all.map { "\($0.apiVersion) \($0.plural)" })
    #expect(storedKinds.subtracting(asserted.map(\.name)).sorted() == [])
  }

  @Test(arguments: try Table.read().filter { skipped[$0.name] == nil })
  fileprivate func `the served table matches the recorded one`(table: Table) throws {
    let parts = table.name.split(separator: " ").map(String.init)
    let root = parts[0] == "v1" ? "/api/v1" : "/apis/\(parts[0])"
    let harness = APIHarness()
    for object in table.objects { try put(object, of: table, parts[1], in: harness) }
    harness.runUntilIdle()
    let response = harness.send(
      "GET", "\(root)/\(parts[1])?includeObject=None",
      fields: ["accept": "application/json;as=Table;v=v1;g=meta.k8s.io"])
    #expect(response.code == 200, "\(response.body)")
    #expect(response.json["kind"] == "Table" && response.json["apiVersion"] == "meta.k8s.io/v1")
    let columns = (response.json["columnDefinitions"]?.array ?? []).map { column in
      var column = column.object ?? JSONObject()
      #expect(column["description"]?.string?.hasSuffix(".") == true)
      column["description"] = .none
      return JSONValue.object(column)
    }
    #expect(columns == table.columns)
    let cells = (response.json["rows"]?.array ?? []).compactMap { $0["cells"]?.array }
    #expect(cells.count == table.rows.count)
    for row in table.rows {
      let ours = cells.first { $0[table.nameColumn] == row[table.nameColumn] }
      #expect(ours == row)
    }
  }

  /// Writes directly to the store, because a client cannot set the status or the creation time.
  private func put(
    _ input: JSONValue, of table: Table, _ plural: String, in harness: APIHarness
  ) throws {
    let kind = try #require(Kind.storedKind(plural: plural))
    let name = try #require(input["name"]?.string)
    let now = harness.moment.wall
    let row = try #require(table.rows.first { $0[table.nameColumn] == input["cell"] })
    var meta = Self.resolvingTimes(input["object"]?["metadata"] ?? [:], now).object ?? JSONObject()
    meta["name"] = .string(name)
    meta["uid"] = .string("uid-of-\(name)")
    if kind.isNamespaced { meta["namespace"] = "c" }
    // Gives the object the age of the recorded one.
    let age = table.index(of: "Age").flatMap { row[$0].string } ?? "3s"
    meta["creationTimestamp"] =
      table.index(of: "Created At").map { row[$0] }
      ?? Self.resolvingTimes(.string("ago:\(age.dropLast())"), now)
    var object = Self.resolvingTimes(try #require(input["object"]), now).object ?? JSONObject()
    object["metadata"] = .object(meta)
    object["apiVersion"] = .string(kind.apiVersion)
    object["kind"] = .string(kind.name)
    let key = ObjectKey(kind, namespace: kind.isNamespaced ? "c" : "", name: name)
    harness.store.put(StoreKey.object(key).bytes, Bytes(JSONValue.object(object).text()))
  }

  /// Replaces placeholders such as `ago:3` with the time that many seconds before `now`.
  private static func resolvingTimes(_ value: JSONValue, _ now: WallTime) -> JSONValue {
    switch value {
    case .string(let text) where text.hasPrefix("ago:"):
      let seconds = Int64(text.dropFirst(4)) ?? 0
      return .string(WallTime(milliseconds: now.milliseconds - seconds * 1000).rfc3339)
    case .array(let elements): return .array(elements.map { resolvingTimes($0, now) })
    case .object(let object):
      return .object(
        JSONObject(
          object.members.map { .init(name: $0.name, value: resolvingTimes($0.value, now)) }))
    case .null, .bool, .number, .string: return value
    }
  }
}
