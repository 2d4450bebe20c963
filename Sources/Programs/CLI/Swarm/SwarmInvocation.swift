import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import JSON
import Linux

/// One invocation of a Swarm subcommand, with the shared output and wait functions.
struct SwarmInvocation: Sendable {
  let values: FlagValues
  let operands: [String]
  let swarm: SwarmSession

  /// The errors have already been printed, so the command only has to exit with a failure code.
  struct AlreadyReportedError: Error {}

  /// Calls `body` for every element and prints its errors, as Docker does. Throws at the end if any
  /// call failed.
  func forEachContinuingOnError<Element>(
    _ elements: [Element], _ body: (Element) async throws -> Void
  ) async throws {
    var hasFailed = false
    for element in elements {
      do {
        try await body(element)
      } catch {
        printError("Error: \(error)")
        hasFailed = true
      }
    }
    if hasFailed { throw AlreadyReportedError() }
  }

  /// Prints the warnings and errors found in a Compose file, and throws if there is an error.
  func reportFindings(_ findings: [ComposeFinding]) throws {
    for finding in findings { printError("\(finding.isError ? "Error" : "warning"): \(finding)") }
    if findings.contains(where: \.isError) { throw AlreadyReportedError() }
  }

  func printList<Row: SwarmResource>(
    _ all: [Row], columns: DockerTable.Columns = Row.columns, truncates: Bool = false
  ) throws {
    let now = Machine.wallTime()
    var listing = DockerTable(
      columns,
      rows: try all.filtered(by: values.repeatedValues("filter")).map { $0.tableRow(now: now) })
    if truncates { listing.truncateIDsAndErrors() }
    let format = values.boolean("quiet") ? "{{.ID}}" : values.text("format")
    for line in try listing.lines(format: format) { printOutput(line) }
  }

  func printList(tasks: [SwarmTask]) throws {
    try printList(tasks, truncates: !values.boolean("no-trunc"))
  }

  /// Prints what `find` returns for each operand.
  func printInspectOutput(_ find: (String) throws -> JSONValue) async throws {
    var found: [JSONValue] = []
    let (format, isPretty) = (values.text("format"), values.boolean("pretty"))
    let printsArray = !isPretty && ["", "json"].contains(format)
    defer {
      if printsArray {
        printOutput(JSONValue.array(found).text(format.isEmpty ? .indented : .compact))
      }
    }
    try await forEachContinuingOnError(operands) { reference in
      let object = try find(reference)
      found.append(object)
      if printsArray { return }
      printOutput(
        isPretty ? object.yaml : try DockerTable.lines(of: [object], format: format).joined())
    }
  }

  func waitForConvergence(_ plans: [ServicePlan]) async throws {
    if values.boolean("detach") { return }
    try await forEachContinuingOnError(plans) {
      try await swarm.waitForConvergence(
        $0, within: values.duration("timeout"), isQuiet: values.boolean("quiet"))
    }
  }

  func readFileOrStandardInput(_ path: String) throws -> Bytes {
    do { return path == "-" ? try ManifestFiles.readStandardInput() : try Files.read(path) } catch {
      throw CommandError("cannot read \(path): \(error)")
    }
  }
}
