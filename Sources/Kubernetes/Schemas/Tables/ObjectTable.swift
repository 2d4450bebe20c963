public import Base
public import JSON
public import Objects

/// The table that `kubectl get` shows for a kind, with the same columns and cells as
/// kube-apiserver's printers (meta/v1 Table).
public struct ObjectTable: Sendable {
  public struct Column: Equatable, Sendable {
    /// The column name, such as `Up-to-date`.
    public let name: String
    public let type: CellType
    /// `name` for the column with the object's name, and otherwise usually empty.
    public let format: String
    public let description: String
    /// A column with a priority above 0 is shown only with `-o wide`.
    public let priority: Int64

    public var isWide: Bool { priority > 0 }

    init(_ name: String, _ type: CellType, _ description: String) {
      self.name = name
      self.type = type
      self.description = description
      format = ""
      priority = 0
    }

    /// Reads one of a definition's `additionalPrinterColumns`.
    init(defined json: JSONValue) {
      name = json["name"]?.string ?? ""
      type = CellType(rawValue: json["type"]?.string ?? "") ?? .string
      format = json["format"]?.string ?? ""
      priority = json["priority"]?.int64 ?? 0
      let path = json["jsonPath"]?.string ?? ""
      description =
        json["description"]?.string
        ?? "Custom resource definition column (in JSONPath format): \(path)"
    }

    init(_ name: String, format: String = "", priority: Int64 = 0, _ description: String) {
      self.name = name
      type = .string
      self.format = format
      self.priority = priority
      self.description = description
    }
  }

  /// The declared type of a column's cells. As in Kubernetes, not all cells match it.
  public enum CellType: String, Sendable {
    case string
    case integer
    case number
    case boolean
    case date
  }

  public let kind: Kind
  /// The columns. The object's name is first, except for events, where it is last.
  public let columns: [Column]
  private let makeCells: @Sendable (TableRow) -> [JSONValue]

  public init(_ kind: Kind) {
    self.init(kind, kind.custom.map { TableDefinition($0.version) } ?? TableDefinition[kind])
  }

  private init(_ kind: Kind, _ rows: TableDefinition) {
    self.kind = kind
    columns = rows.columns
    makeCells = rows.cells
  }

  /// The table of the scale subresource, which kubectl gets as an autoscaling/v1 Scale.
  public static let scale = ObjectTable(
    Kind(
      group: "autoscaling", version: "v1", name: "Scale", plural: "scales", isNamespaced: true),
    TableDefinition(
      [
        .name, .init("Desired", .integer, "Desired number of replicas."),
        .init("Available", .integer, "Current number of replicas."), .age,
      ]
    ) { [$0.name, $0.specCount("replicas"), $0.statusCount("replicas"), $0.age] })

  /// Returns one cell for each column, as in the Table's JSON: strings, numbers and booleans. A
  /// field of the wrong type is shown as missing.
  public func values(of object: StoredObject, now: WallTime) -> [JSONValue] {
    let cells = makeCells(TableRow(object: object, now: now))
    precondition(cells.count == columns.count, "a cell for each column")
    return cells
  }

  /// Returns the cells as kubectl prints them.
  public func cells(of object: StoredObject, now: WallTime) -> [String] {
    values(of: object, now: now).map { cell in
      switch cell {
      case .string(let text): text
      case .number(let number): number.text
      case .bool(let flag): flag ? "true" : "false"
      case .null: CellPlaceholder.none
      case .array, .object: preconditionFailure("a cell is a scalar")
      }
    }
  }
}

/// The columns of one kind, and the function that computes its cells.
struct TableDefinition: Sendable {
  let columns: [ObjectTable.Column]
  let cells: @Sendable (TableRow) -> [JSONValue]

  init(_ columns: [ObjectTable.Column], _ cells: @escaping @Sendable (TableRow) -> [JSONValue]) {
    self.columns = columns
    self.cells = cells
  }

  /// Returns a built-in kind's table. One without specific columns shows the creation time.
  static subscript(kind: Kind) -> TableDefinition { table[kind.directory] ?? plain }

  private static let plain = TableDefinition(
    [.name, .init("Created At", .date, "When the object was created.")]
  ) { row in
    [row.name, row.json["metadata"]?["creationTimestamp"] ?? .string(CellPlaceholder.unknown)]
  }

  private static let table = [
    workloads, batch, network, storage, cluster, configuration, devices,
  ].reduce(into: [:]) { table, rows in
    table.merge(rows) { _, _ in preconditionFailure("two rows for one kind") }
  }
}

/// The object of a row, with accessors for commonly used fields.
struct TableRow {
  let object: StoredObject
  let now: WallTime

  var json: JSONObject { object.json }
  var name: JSONValue { .string(object.meta.name) }
  var age: JSONValue { .string(AgeFormatter.text(since: object.meta.creationTime, now: now)) }

  var selector: JSONValue { .string(LabelSelectorFormatter.format(spec?["selector"])) }
  var spec: JSONValue? { json["spec"] }
  var status: JSONValue? { json["status"] }

  func specCount(_ field: String) -> JSONValue { .number(spec?[field]?.int64 ?? 0) }

  func statusCount(_ field: String) -> JSONValue { .number(status?[field]?.int64 ?? 0) }

  func condition(_ type: String) -> JSONValue? {
    status?["conditions"]?.array?.first { $0["type"]?.string == type }
  }

  /// Returns the age of a timestamp field, or nil if it is not set.
  func ageText(_ value: JSONValue?) -> String? {
    Self.parseTime(value).map { AgeFormatter.text(since: $0, now: now) }
  }

  static func parseTime(_ value: JSONValue?) -> WallTime? {
    value?.string.flatMap(WallTime.init(rfc3339:))
  }
}

extension ObjectTable.Column {
  static let name = Self("Name", format: "name", "The object's name.")
  static let age = Self("Age", "Time since the object was created.")
  static let containers = Self("Containers", priority: 1, "Names of the template's containers.")
  static let images = Self("Images", priority: 1, "Images of the template's containers.")
  static let selector = Self("Selector", priority: 1, "Label selector for the pods.")
}

/// The placeholders for missing values in cells.
enum CellPlaceholder {
  static let none = "<none>"
  static let unknown = "<unknown>"
  static let unset = "<unset>"

  static func textOrNone(_ text: String?) -> JSONValue {
    guard let text, !text.isEmpty else { return .string(none) }
    return .string(text)
  }
}

/// Formats lists for table cells.
enum CellListFormatter {
  /// The first `max` of `count` elements, and the number of the others: `80,81,82 + 1 more...`
  static func truncatedList(
    _ elements: [String], of count: Int? = nil, max: Int = 3, separator: String = ","
  ) -> String {
    let shown = elements.prefix(max).joined(separator: separator)
    let others = (count ?? elements.count) - max
    return others > 0 ? "\(shown) + \(others) more..." : shown
  }

  /// Formats labels as sorted terms, such as `a=b,c=d` (labels.FormatLabels), or `<none>` if there
  /// are none.
  static func formatLabels(_ labels: JSONValue?) -> String {
    let terms = (labels?.object?.members ?? []).map { "\($0.name)=\($0.value.string ?? "")" }
    return terms.isEmpty ? CellPlaceholder.none : terms.sorted().joined(separator: ",")
  }

  static func strings(_ list: JSONValue?) -> [String] { (list?.array ?? []).compactMap(\.string) }
}

/// Formats ages as kubectl does (apimachinery duration.HumanDuration).
public enum AgeFormatter {
  static func text(since time: WallTime?, now: WallTime) -> String {
    guard let time else { return CellPlaceholder.unknown }
    let (milliseconds, overflow) = now.milliseconds.subtractingReportingOverflow(time.milliseconds)
    guard !overflow else { return CellPlaceholder.unknown }
    return text(seconds: milliseconds / 1000)
  }

  /// Formats a duration: `90s`, `3h20m`, `5d`.
  public static func text(seconds: Int64) -> String {
    if seconds < -1 { return "<invalid>" }
    if seconds < 0 { return "0s" }
    if seconds < 120 { return "\(seconds)s" }
    let minutes = seconds / 60
    if minutes < 10 { return "\(minutes)m" + unitText(seconds % 60, "s") }
    if minutes < 180 { return "\(minutes)m" }
    let hours = minutes / 60
    if hours < 8 { return "\(hours)h" + unitText(minutes % 60, "m") }
    if hours < 48 { return "\(hours)h" }
    let days = hours / 24
    if hours < 192 { return "\(days)d" + unitText(hours % 24, "h") }
    if days < 365 * 2 { return "\(days)d" }
    if days < 365 * 8 { return "\(days / 365)y" + unitText(days % 365, "d") }
    return "\(days / 365)y"
  }

  private static func unitText(_ count: Int64, _ unit: String) -> String {
    count == 0 ? "" : "\(count)\(unit)"
  }
}
