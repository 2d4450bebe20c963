/// A writer that aligns rows of cells in columns. The last cell of a row is not padded.
public struct TextTable: Sendable {
  private var indent = ""
  /// The number of spaces after the widest cell of a column.
  private var gap = 2
  private var widthMin = 0
  /// Whether the last cell of each row counts towards the width of its column.
  private var measuresLastCell = true
  private var widths: [Int] = []

  public static let plain = TextTable()
  public static let indented = TextTable(indent: "  ")
  public static let kubectl = TextTable(gap: 3, widthMin: 3, measuresLastCell: false)
  public static let docker = TextTable(gap: 3, widthMin: 7)

  /// Returns one line for each row, without line breaks.
  public func lines(_ rows: [[String]]) -> [String] {
    let widths = widths(fitting: rows)
    return rows.map { row in
      let padded = zip(row.dropLast(), widths).map { Self.pad($0, to: $1 + gap) }
      return indent + padded.joined() + (row.last ?? "")
    }
  }

  public func text(_ rows: [[String]]) -> String { lines(rows).map { $0 + "\n" }.joined() }

  /// Returns `text(rows)`, and keeps the column widths for later rows, as `kubectl get -w` does.
  public mutating func renderKeepingWidths(_ rows: [[String]]) -> String {
    widths = widths(fitting: rows)
    return text(rows)
  }

  /// Returns a table with borders like etcdctl's: centred uppercase headings, right-aligned cells.
  public static func renderWithBorders(_ headings: [String], _ rows: [[String]]) -> String {
    precondition(rows.allSatisfy { $0.count == headings.count }, "one cell for each heading")
    let headings = headings.map { $0.uppercased() }
    let widths = plain.widths(fitting: [headings] + rows)
    func borderedLine(_ cells: [String], leading: (Int) -> Int) -> String {
      "|\(zip(cells, widths).map { " \(pad($0, to: $1, leading: leading)) |" }.joined())\n"
    }
    let rule = "+\(widths.map { String(repeating: "-", count: $0 + 2) + "+" }.joined())\n"
    let header = borderedLine(headings) { $0 / 2 }
    let body = rows.map { row in borderedLine(row) { $0 } }.joined()
    return [rule, header, rule, body, rows.isEmpty ? "" : rule].joined()
  }

  private func widths(fitting rows: [[String]]) -> [Int] {
    var widths = widths
    for row in rows {
      for (column, cell) in row.dropLast(measuresLastCell ? 0 : 1).enumerated() {
        if column == widths.count { widths.append(widthMin) }
        widths[column] = max(widths[column], cell.count)
      }
    }
    return widths
  }

  /// Pads a cell with spaces. `leading` returns how many of the spaces go before the cell.
  private static func pad(_ cell: String, to width: Int, leading: (Int) -> Int = { _ in 0 })
    -> String
  {
    let spaces = width - cell.count
    return String(repeating: " ", count: leading(spaces)) + cell
      + String(repeating: " ", count: spaces - leading(spaces))
  }
}
