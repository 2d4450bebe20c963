import JSON
import Objects

/// Builds the table of a custom kind from its `additionalPrinterColumns` (apiextensions
/// tableconvertor).
extension TableDefinition {
  /// The maximum number of columns shown. Each one adds a cell to every row of a list.
  private static let columnsMax = 100

  init(_ version: CRDVersion) {
    let age: JSONValue = [
      "name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp",
      "description": .string(ObjectTable.Column.age.description),
    ]
    let defined = version.columns.isEmpty ? [age] : Array(version.columns.prefix(Self.columnsMax))
    let columns = defined.map(ObjectTable.Column.init(defined:))
    let paths = defined.map { JSONPath($0["jsonPath"]?.string ?? "") }
    self.init([.name] + columns) { row in
      let json = JSONValue.object(row.json)
      // The budget covers the evaluation of all JSONPaths and the bytes of all cells, because any
      // column can repeat the entire object.
      var budget = 4096 + 16 * JSONSize(of: json).bytes
      return [row.name]
        + zip(columns, paths).map { column, path in
          guard let value = path?.firstMatch(in: json, budget: &budget) else { return .null }
          budget -= JSONSize(of: value).bytes
          return Self.cell(value, column.type, row) ?? .null
        }
    }
  }

  /// Returns nil for a value that does not match its column's type.
  private static func cell(
    _ value: JSONValue, _ type: ObjectTable.CellType, _ row: TableRow
  ) -> JSONValue? {
    switch (type, value) {
    case (_, .null): nil
    case (.string, .string), (.boolean, .bool), (.number, .number): value
    case (.string, _): .string(value.text())
    case (.integer, .number(let number)):
      (value.int64 ?? Double(number.text).flatMap { Int64(exactly: $0.rounded(.towardZero)) })
        .map { .number($0) }
    case (.date, .string): .string(row.ageText(value) ?? "<invalid>")
    case (.boolean, _), (.number, _), (.integer, _), (.date, _): nil
    }
  }
}
