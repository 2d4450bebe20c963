import Base
import JSON

/// The output of `store diff`, as tables or as JSON.
struct DiffPrinter {
  let target: DiffTarget
  let isJSON: Bool
  /// Keeps the column widths between the updates of a watch.
  private var table = TextTable.plain
  private var hasHeader = false

  private static let stateHeader = ["DESIRED", "ACTUAL", "DIFFERENCE"]

  init(target: DiffTarget, isJSON: Bool) {
    self.target = target
    self.isJSON = isJSON
  }

  mutating func renderText(_ rows: [DiffRow], at revision: Int64) -> String {
    if isJSON {
      var document = jsonDocument(rows)
      document["revision"] = .number(JSONNumber(revision))
      return Self.jsonLine(document)
    }
    switch target {
    case .node(let name): return Self.renderText(ofNode: name, rows)
    case .allNodes: return rows.isEmpty ? "no nodes\n" : tableText(rows)
    case .prefixes: return rows.isEmpty ? "no keys under either prefix\n" : tableText(rows)
    }
  }

  /// Returns the output of a watch: a line for each row that changed.
  mutating func renderText(_ updates: [DiffState.Update]) -> String {
    guard isJSON else {
      return tableText(updates.filter { $0.row.stateCells != $0.previous?.stateCells }.map(\.row))
    }
    return updates.map { row, _ in
      var object = row.json
      if !row.node.isEmpty {
        object["node"] = .string(row.node)
        object["kind"] = .string(row.kind.rawValue)
      }
      return Self.jsonLine(object)
    }.joined()
  }

  // MARK: - Tables

  private mutating func tableText(_ rows: [DiffRow]) -> String {
    var lines: [[String]]
    if case .prefixes = target {
      lines = [["KEY"] + Self.stateHeader] + rows.map { [$0.name] + $0.stateCells }
    } else {
      lines = [["NODE", "KIND", "NAME"] + Self.stateHeader]
      lines += rows.map {
        [$0.node, $0.kind.rawValue, $0.name.isEmpty ? $0.id.text : $0.name] + $0.stateCells
      }
    }
    if hasHeader { lines.removeFirst() }
    hasHeader = true
    return table.renderKeepingWidths(Self.escapingControlCharacters(lines))
  }

  private static func renderText(ofNode name: Bytes, _ rows: [DiffRow]) -> String {
    let pods = rows.filter { $0.kind == .pod }.map { [$0.name, $0.id.text] + $0.stateCells }
    let others = rows.filter { $0.kind != .pod && $0.kind != .node }
      .map { [$0.kind.rawValue, $0.name] + $0.stateCells }
    var sections = [(["POD", "UID"], pods), (["KIND", "NAME"], others)]
      .filter { !$0.1.isEmpty }.map {
        TextTable.plain.text(escapingControlCharacters([$0 + stateHeader] + $1))
      }
    if sections.isEmpty {
      return "node \(name.printable): no desired state and no reported state\n"
    }
    if !hasHeartbeat(rows) {
      sections.append(
        "node \(name.printable): no heartbeat, so its reported state may be out of date\n")
    }
    return sections.joined(separator: "\n")
  }

  /// Anyone who may write a key chooses the content of a cell, so it may contain escape sequences.
  private static func escapingControlCharacters(_ lines: [[String]]) -> [[String]] {
    lines.map { $0.map { Bytes($0).printable } }
  }

  private static func hasHeartbeat(_ rows: [DiffRow]) -> Bool {
    rows.contains { $0.kind == .node && $0.actual != nil }
  }

  // MARK: - JSON

  private func jsonDocument(_ rows: [DiffRow]) -> JSONObject {
    var document = JSONObject()
    switch target {
    case .node(let name): return Self.jsonDocument(ofNode: name.text, rows)
    case .prefixes: document["keys"] = .array(rows.map { .object($0.json) })
    case .allNodes:
      let nodes = Dictionary(grouping: rows, by: \.node).sorted { $0.key < $1.key }
      document["nodes"] = .array(nodes.map { .object(Self.jsonDocument(ofNode: $0.key, $0.value)) })
    }
    return document
  }

  private static func jsonDocument(ofNode name: String, _ rows: [DiffRow]) -> JSONObject {
    var object = JSONObject()
    object["node"] = .string(name)
    let lists: [(String, DiffRow.Kind)] = [
      ("pods", .pod), ("volumes", .volume), ("ingresses", .ingress), ("keys", .key),
    ]
    for (list, kind) in lists {
      object[list] = .array(rows.filter { $0.kind == kind }.map { .object($0.json) })
    }
    object["heartbeat"] = .bool(hasHeartbeat(rows))
    return object
  }

  private static func jsonLine(_ object: JSONObject) -> String {
    JSONValue.object(object).goEscapedText.escapingUpperControls + "\n"
  }
}

extension String {
  /// JSON text with DEL and the C1 controls escaped. JSON allows them, but terminals act on them.
  var escapingUpperControls: String {
    guard utf8.contains(where: { $0 == 0x7F || $0 == 0xC2 }) else { return self }
    var text = ""
    for scalar in unicodeScalars {
      if (0x7F...0x9F).contains(scalar.value) {
        text += "\\u00" + String(scalar.value, radix: 16)
      } else {
        text.unicodeScalars.append(scalar)
      }
    }
    return text
  }
}
