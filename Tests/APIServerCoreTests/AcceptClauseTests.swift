import Base
import HTTP
import Testing

@testable import APIServerCore

@Suite struct `Accept headers` {
  @Test func `a common header has the same clauses as one that is parsed`() {
    for (line, _) in AcceptClause.commonHeaders {
      // Trailing white space has no meaning, but the line is then not a common one.
      let parsed = AcceptClause.clauses(["accept": Bytes(line.text + " ")])
      #expect(AcceptClause.clauses(["accept": line]) == parsed)
    }
  }

  @Test func `a common header line does not hide a second line`() {
    var fields: HeaderFields = ["accept": "application/json"]
    fields.append("accept", Bytes("application/yaml"))
    #expect(AcceptClause.clauses(fields).map(\.subtype) == ["json", "yaml"])
  }
}
