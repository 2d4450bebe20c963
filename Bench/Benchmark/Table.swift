import Base

/// A text table whose columns are as wide as their longest cell.
public struct Table {
  private var rows: [[String]]

  public init(_ headers: [String]) {
    rows = [headers]
  }

  public mutating func add(_ cells: [String]) {
    rows.append(cells)
  }

  public func show() {
    var widths: [Int] = []
    for row in rows {
      for (column, cell) in row.enumerated() {
        if column == widths.count { widths.append(0) }
        widths[column] = max(widths[column], cell.count)
      }
    }
    for row in rows {
      let cells = row.enumerated().map { padded($1, widths[$0]) }
      printLine("  " + cells.joined(separator: "  "))
    }
  }
}

public func padded(_ text: String, _ width: Int) -> String {
  text + String(repeating: " ", count: max(0, width - text.count))
}

public func seconds(_ duration: Duration) -> Double { Double(duration.nanoseconds) / 1e9 }

/// Formats `value`, rounded to a number of decimal places.
public func decimal(_ value: Double, _ digits: Int = 2) -> String {
  guard value.isFinite, abs(value) < 1e15 else { return "-" }
  var scale = 1.0
  for _ in 0..<digits { scale *= 10 }
  let scaled = Int64((abs(value) * scale).rounded())
  let integerPart = String(scaled / Int64(scale))
  let sign = value < 0 ? "-" : ""
  guard digits > 0 else { return sign + integerPart }
  let fraction = String(scaled % Int64(scale))
  return sign + integerPart + "." + String(repeating: "0", count: digits - fraction.count)
    + fraction
}
