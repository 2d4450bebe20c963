import Base
import Testing

@Suite struct `A text table` {
  @Test func `every cell except the last is padded`() {
    let rows = [["a", "b"], ["cc", "dd"]]
    #expect(TextTable.plain.text(rows) == "a   b\ncc  dd\n")
    #expect(TextTable.indented.lines(rows) == ["  a   b", "  cc  dd"])
    #expect(TextTable.kubectl.lines(rows) == ["a     b", "cc    dd"])
    #expect(TextTable.docker.lines(rows) == ["a         b", "cc        dd"])
  }

  @Test func `rows can have different lengths`() {
    let rows = [["a", "b"], [], ["longer"]]
    #expect(TextTable.plain.lines(rows) == ["a       b", "", "longer"])
    #expect(TextTable.kubectl.lines(rows) == ["a     b", "", "longer"])
  }

  @Test func `appended rows keep the earlier column widths`() {
    var table = TextTable.plain
    #expect(table.renderKeepingWidths([["long", "a"]]) == "long  a\n")
    #expect(table.renderKeepingWidths([["b", "c"]]) == "b     c\n")
  }

  @Test func `a bordered table has borders and uppercase headings`() {
    let text = """
      +-------+------+
      |  ID   | HASH |
      +-------+------+
      | 12345 |    7 |
      +-------+------+

      """
    #expect(TextTable.renderWithBorders(["id", "hash"], [["12345", "7"]]) == text)
    #expect(TextTable.renderWithBorders(["id"], []) == "+----+\n| ID |\n+----+\n")
  }
}
