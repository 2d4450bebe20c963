import JSON
import Objects

/// The columns of a custom kind are its `additionalPrinterColumns` (apiextensions tableconvertor).
extension TableRows {
  init(_ version: DefinedVersion) {
    let age: JSONValue = [
      "name": "Age", "type": "date", "jsonPath": ".metadata.creationTimestamp",
      "description": .string(ObjectTable.Column.age.description),
    ]
    let defined = version.columns.isEmpty ? [age] : version.columns
    let columns = defined.map(ObjectTable.Column.init(defined:))
    let paths = defined.map { JSONPath($0["jsonPath"]?.string ?? "") }
    self.init([.name] + columns) { row in
      let json = JSONValue.object(row.json)
      return [row.name]
        + zip(columns, paths).map { column, path in
          path?.first(in: json).flatMap { Self.cell($0, column.type, row) } ?? .null
        }
    }
  }

  /// Returns nil for a value that does not fit its column.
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
    case (.date, .string): .string(row.since(value) ?? "<invalid>")
    case (.boolean, _), (.number, _), (.integer, _), (.date, _): nil
    }
  }
}
