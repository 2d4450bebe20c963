import Base
import CommandKit
import Docker
import DockerCore
import JSON
import Linux

/// One call of a verb of Swarm, with the ways of printing and waiting that the verbs share.
struct SwarmCall: Sendable {
  let values: FlagValues
  let operands: [String]
  let swarm: SwarmSession

  /// All that went wrong has been printed, and only the exit code is left to give.
  struct AlreadyReported: Error {}

  /// Goes on behind an element that fails, as Docker does, and fails at the end.
  func forEach<Element>(_ elements: [Element], _ body: (Element) async throws -> Void) async throws
  {
    var hasFailed = false
    for element in elements {
      do {
        try await body(element)
      } catch {
        printError("Error: \(error)")
        hasFailed = true
      }
    }
    if hasFailed { throw AlreadyReported() }
  }

  /// Prints the findings, and fails if one of them is a refusal.
  func report(_ findings: [ComposeFinding]) throws {
    for finding in findings { printError("\(finding.isError ? "Error" : "warning"): \(finding)") }
    if findings.contains(where: \.isError) { throw AlreadyReported() }
  }

  func list<Row: SwarmResource>(
    _ all: [Row], columns: Listing.Columns = Row.columns, truncates: Bool = false
  ) throws {
    let now = Machine.wallTime()
    var listing = Listing(
      columns, rows: try all.filtered(by: values.repeated("filter")).map { $0.row(now: now) })
    if truncates { listing.truncate() }
    let format = values.boolean("quiet") ? "{{.ID}}" : values.text("format")
    for line in try listing.lines(format: format) { printOutput(line) }
  }

  func list(tasks: [SwarmTask]) throws { try list(tasks, truncates: !values.boolean("no-trunc")) }

  /// Prints what `find` returns for each operand.
  func inspect(_ find: (String) throws -> JSONValue) async throws {
    var found: [JSONValue] = []
    let (format, isPretty) = (values.text("format"), values.boolean("pretty"))
    let printsArray = !isPretty && ["", "json"].contains(format)
    defer {
      if printsArray {
        printOutput(JSONValue.array(found).text(format.isEmpty ? .indented : .compact))
      }
    }
    try await forEach(operands) { reference in
      let object = try find(reference)
      found.append(object)
      if printsArray { return }
      printOutput(isPretty ? object.yaml : try Listing.lines(of: [object], format: format).joined())
    }
  }

  func converge(_ plans: [ServicePlan]) async throws {
    if values.boolean("detach") { return }
    try await forEach(plans) {
      try await swarm.converge(
        $0, within: values.duration("timeout"), isQuiet: values.boolean("quiet"))
    }
  }

  /// Reads a file, or for `-` the standard input.
  func read(_ path: String) throws -> Bytes {
    do {
      return path == "-" ? try ManifestFiles.standardInput() : try Files.read(path)
    } catch {
      throw CommandError("cannot read \(path): \(error)")
    }
  }
}
