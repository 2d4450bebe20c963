import Base
import CommandKit
import Docker
import DockerCore
import JSON
import Linux

/// One invocation of a Swarm subcommand, with the shared output and wait functions.
struct SwarmCall: Sendable {
  let values: FlagValues
  let operands: [String]
  let swarm: SwarmSession

  /// The errors have already been printed, so the command only has to exit with a failure code.
  struct AlreadyReported: Error {}

  /// Continues after an element fails, as Docker does, and throws at the end.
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

  /// Prints the findings, and throws if one of them is an error.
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

  /// Reads a file, or standard input for `-`.
  func read(_ path: String) throws -> Bytes {
    do {
      return path == "-" ? try ManifestFiles.standardInput() : try Files.read(path)
    } catch {
      throw CommandError("cannot read \(path): \(error)")
    }
  }
}
