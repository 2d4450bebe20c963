import DockerCore
import JSON
import Testing

@Suite struct ListingTests {
  let listing = DockerTable(["ID": "ID", "Name": "NAME"], rows: [["ID": "1", "Name": "frontend"]])

  @Test(arguments: [
    ("table", ["ID        NAME", "1         frontend"]),
    (#"table {{.Name}}\t{{.ID}}"#, ["NAME       ID", "frontend   1"]),
    ("{{.ID}}: {{upper .Name}}", ["1: FRONTEND"]), ("json", [#"{"ID":"1","Name":"frontend"}"#]),
  ])
  func `a format selects the fields and the layout`(format: String, lines: [String]) throws {
    #expect(try listing.lines(format: format) == lines)
  }

  @Test(arguments: [
    ("{{.Labels}}", "map[a:1 b.c:2]"),
    ("{{range $k, $v := .Labels}}{{$k}}={{$v}} {{end}}", "a=1 b.c=2 "),
    (#"{{index .Labels "b.c"}}"#, "2"), ("{{(index .Ports 0).Port}}", "80"),
    ("{{if .Absent}}yes{{else}}no{{end}}", "no"), ("{{json .Ports}}", #"[{"Port":80}]"#),
    (#"{{join (split "a:b" ":") "+"}}"#, "a+b"),
  ])
  func `a template can access the nested fields of an object`(format: String, line: String) throws {
    let object: JSONValue = ["Labels": ["b.c": "2", "a": "1"], "Ports": [["Port": 80]]]
    #expect(try DockerTable.lines(of: [object], format: format) == [line])
  }

  @Test func `filters with the same key are ORed, and those with different keys are ANDed`() throws
  {
    let found = try FakeSwarm.nodes(3).filtered(by: ["name=n1", "name=n2", "role=worker"])
    #expect(found.map(\.name) == ["n2"])
    #expect(throws: SwarmError.self) { try found.filtered(by: ["colour=red"]) }
  }

  @Test func `a format that names an unknown field is an error`() {
    #expect(throws: SwarmError.self) { try listing.lines(format: "{{.Nme}}") }
  }

  @Test func `an ID prefix must be unique`() throws {
    #expect(try FakeSwarm.nodes(2).findByNameOrID("node", "abc2").name == "n2")
    #expect(throws: SwarmError.ambiguous(noun: "node", prefix: "abc")) {
      try FakeSwarm.nodes(2).findByNameOrID("node", "abc")
    }
  }
}
