import Base
import CommandKit
import JSON
import Linux
import Objects
import ReconcilerKit
import Registry
import Schemas

extension Command {
  static let get = Command(
    "get", summary: "Show one or more objects, such as pods and Deployments.", operands: .objects
  ) {
    var flags = ObjectCommand.makeFlags(
      "get", operands: "(KIND[,KIND...] [NAME...] | KIND/NAME...)")
    flags.declare("all-namespaces", letter: "A", .boolean, help: "list objects in all namespaces")
    flags.declare("output", letter: "o", .text, help: "output format: wide, json, yaml or name")
    flags.declare(
      "selector", letter: "l", .text, help: "label selector, such as app=web,tier!=cache")
    flags.declare("no-headers", .boolean, help: "do not print column headers")
    flags.declare("watch", letter: "w", .boolean, help: "keep running and print each change")
    flags.declare("ignore-not-found", .boolean, help: "do not fail if an object does not exist")
    flags.declare(
      "show-managed-fields", .boolean, help: "include managedFields in JSON and YAML output")
    flags.declare(
      "at", .text, help: "show the objects as they were at this point: \(HistoryQuery.pointHelp)")
    return flags
  } run: { flags, arguments in
    if let values = try? flags.parse(arguments), values.isGiven("at") {
      return runOnEventLoop { try await HistoricalGetCommandRunner(values: values).run(on: $0) }
    }
    return ObjectCommand.run(flags, arguments) { values, client, _ in
      var listing = try await GetCommandRunner(client: client, values: values)
      return try await listing.run()
    }
  }
}

/// Prints objects as `kubectl get` does.
struct GetCommandRunner {
  private enum OutputFormat: String {
    case table = ""
    case wide
    case json
    case yaml
    case name
  }

  private let client: ObjectClient
  private let values: FlagValues
  private let format: OutputFormat
  private let named: ResourceArgument
  private let selector: LabelSelector?
  private var table = TextTable.kubectl

  init(client: ObjectClient, values: FlagValues) async throws {
    self.client = client
    self.values = values
    guard let format = OutputFormat(rawValue: values.text("output")) else {
      throw ObjectCommandError(
        "error: unable to match a printer suitable for the output format "
          + "\"\(values.text("output"))\", allowed formats are: json,name,wide,yaml")
    }
    self.format = format
    named = try await client.parseResourceArgument(values.operands)
    selector = try CommandKit.parseLabelSelector(values.text("selector"))
    if !named.objects.isEmpty, values.boolean("all-namespaces") {
      throw ObjectCommandError(
        "error: a resource cannot be retrieved by name across all namespaces")
    }
    if values.boolean("watch"), named.kinds.count > 1 {
      throw ObjectCommandError("error: you may only specify a single resource type with --watch")
    }
  }

  /// Returns 1 if a named object does not exist.
  mutating func run() async throws -> Int32 {
    var code: Int32 = 0
    var groups: [(kind: Kind, objects: [StoredObject])] = []
    var revision: Int64 = 0
    if named.objects.isEmpty {
      for kind in named.kinds {
        do {
          let (objects, listed) = try await client.list(kind, in: namespaceToList(kind))
          groups.append((kind, objects.filter { selector?.matches($0.meta.labels) ?? true }))
          revision = listed
        } catch let rejection as WriteRejection where rejection.code == 403 && named.kinds.count > 1
        {
          printError("Error from server (Forbidden): \(rejection.message)")
          code = 1
        }
      }
    } else {
      (groups, revision, code) = try await readNamedObjects()
    }
    printObjectsByKind(
      groups.map { kind, objects in (kind, objects.map { Self.convertedForDisplay($0, as: kind) }) }
    )
    if values.boolean("watch"), code == 0, let kind = named.kinds.first {
      try await watchChanges(kind, after: revision)
    }
    return code
  }

  private func namespaceToList(_ kind: Kind) -> String? {
    kind.isNamespaced && !values.boolean("all-namespaces") ? client.namespace : nil
  }

  private func readNamedObjects() async throws -> (
    [(kind: Kind, objects: [StoredObject])], Int64, Int32
  ) {
    var groups: [(kind: Kind, objects: [StoredObject])] = []
    var revision: Int64 = 0
    var code: Int32 = 0
    for target in named.objects {
      let key = ObjectKey(
        target.kind, namespace: namespaceToList(target.kind) ?? "", name: target.name)
      let read = try await client.read(key)
      revision = max(revision, read.revision)
      guard let object = read.object else {
        if !values.boolean("ignore-not-found") {
          printError(
            "Error from server (NotFound): \(WriteRejection.notFound(key.kind, name: key.name))")
          code = 1
        }
        continue
      }
      if groups.last?.kind == target.kind {
        groups[groups.count - 1].objects.append(object)
      } else {
        groups.append((target.kind, [object]))
      }
    }
    return (groups, revision, code)
  }

  // MARK: - Printing

  /// A custom object that only a webhook could convert is shown in its stored version.
  private static func convertedForDisplay(_ object: StoredObject, as kind: Kind) -> StoredObject {
    guard let custom = kind.custom else { return object }
    let needsWebhook = custom.needsWebhook(from: object.json["apiVersion"]?.string)
    return object.withKindAndContent(
      as: kind,
      needsWebhook ? custom.normalizedFromStorage(object.json) : custom.servedForm(object.json))
  }

  private mutating func printObjectsByKind(_ groups: [(kind: Kind, objects: [StoredObject])]) {
    let all = groups.flatMap(\.objects)
    switch format {
    case .json, .yaml:
      return Self.printDocuments(
        all.map(servedJSON), isOne: named.objects.count == 1, asYAML: format == .yaml)
    case .name, .table, .wide: break
    }
    guard !all.isEmpty else {
      guard named.objects.isEmpty, !values.boolean("ignore-not-found") else { return }
      let namespaces = named.kinds.compactMap(namespaceToList)
      printError("No resources found" + (namespaces.first.map { " in \($0) namespace." } ?? ""))
      return
    }
    let nonEmpty = groups.filter { !$0.objects.isEmpty }
    for (index, group) in nonEmpty.enumerated() {
      if format == .name {
        for object in group.objects { printOutput(printedName(of: object, group.kind)) }
        continue
      }
      if index > 0 { printOutput("") }
      table = TextTable.kubectl
      var rows = values.boolean("no-headers") ? [] : [tableHeader(group.kind)]
      rows += group.objects.map { tableRow($0, group.kind, isMixed: groups.count > 1) }
      printOutput(table.renderKeepingWidths(rows), terminator: "")
    }
  }

  /// Prints one object, or a List.
  static func printDocuments(_ documents: [JSONValue], isOne: Bool, asYAML: Bool) {
    if isOne, documents.isEmpty { return }
    let value: JSONValue =
      isOne && documents.count == 1
      ? documents[0]
      : [
        "apiVersion": "v1", "items": .array(documents), "kind": "List",
        "metadata": ["resourceVersion": ""],
      ]
    if asYAML { return printOutput(value.yaml, terminator: "") }
    // kubectl indents by four.
    let lines = value.text(.indented).split(byte: "\n", omittingEmptySubsequences: false)
    printOutput(
      lines.map { String(repeating: " ", count: $0.prefix { $0 == " " }.count) + $0 }
        .joined(separator: "\n"))
  }

  /// Returns the object as the API serves it: with sorted members and its resource version.
  private func servedJSON(_ object: StoredObject) -> JSONValue {
    var json = object.json
    var meta = json["metadata"]?.object ?? JSONObject()
    meta["resourceVersion"] = .string(String(object.modRevision))
    if !values.boolean("show-managed-fields") { meta["managedFields"] = nil }
    json["metadata"] = .object(meta)
    if let kind = object.objectKey?.kind {
      json["apiVersion"] = json["apiVersion"] ?? .string(kind.apiVersion)
      json["kind"] = json["kind"] ?? .string(kind.name)
    }
    return JSONValue.object(json).sorted
  }

  private func printedName(of object: StoredObject, _ kind: Kind) -> String {
    "\(kind.printedName)/\(object.meta.name)"
  }

  private func tableHeader(_ kind: Kind) -> [String] {
    var header = visibleColumns(ObjectTable(kind)).map { $0.column.name.uppercased() }
    if showsNamespace(kind) { header.insert("NAMESPACE", at: 0) }
    return header
  }

  private func visibleColumns(
    _ table: ObjectTable
  ) -> [(place: Int, column: ObjectTable.Column)] {
    table.columns.enumerated().map { ($0.offset, $0.element) }
      .filter { format == .wide || !$0.column.isWide }
  }

  private func showsNamespace(_ kind: Kind) -> Bool {
    kind.isNamespaced && values.boolean("all-namespaces")
  }

  /// With `isMixed`, several kinds are listed, so each name is prefixed with its kind.
  private func tableRow(_ object: StoredObject, _ kind: Kind, isMixed: Bool) -> [String] {
    let table = ObjectTable(kind)
    let cells = table.cells(of: object, now: Machine.wallTime())
    var row = visibleColumns(table).map { index, column in
      column.name == "Name" && isMixed ? "\(kind.printedName)/\(cells[index])" : cells[index]
    }
    if showsNamespace(kind) { row.insert(object.meta.namespace, at: 0) }
    return row
  }

  // MARK: - Watching

  /// Prints every change until the process is stopped.
  private func watchChanges(_ kind: Kind, after revision: Int64) async throws {
    let names = Set(named.objects.map(\.name))
    var listing = self
    try await client.watch(kind, in: namespaceToList(kind), after: revision) { stored in
      guard names.isEmpty || names.contains(stored.meta.name) else { return }
      listing.printUpdate(changed: Self.convertedForDisplay(stored, as: kind), kind)
    }
  }

  private mutating func printUpdate(changed object: StoredObject, _ kind: Kind) {
    guard selector?.matches(object.meta.labels) ?? true else { return }
    switch format {
    case .json, .yaml:
      Self.printDocuments([servedJSON(object)], isOne: true, asYAML: format == .yaml)
    case .name: printOutput(printedName(of: object, kind))
    case .table, .wide:
      printOutput(
        table.renderKeepingWidths([tableRow(object, kind, isMixed: false)]), terminator: "")
    }
  }
}
