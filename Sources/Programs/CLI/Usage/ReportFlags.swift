import Base
import CLICore
import ClusterCore
import CommandKit
import JSON
import KubeClient
import KubeClientCore

extension FlagSet {
  /// Returns the flags that `top` and `gone` share.
  static func reportFlags(_ command: String, operands: String, isNamespaced: Bool) -> FlagSet {
    var flags = FlagSet(command: "keelson \(command)", operands: operands)
    if isNamespaced {
      flags.declare(
        "namespace", letter: "n", .text,
        help: "namespace (default: the namespace of the kubeconfig context)")
      flags.declare("all-namespaces", letter: "A", .boolean, help: "show pods in all namespaces")
    }
    flags.declare(
      "selector", letter: "l", .text, help: "label selector to filter by, such as app=web")
    flags.declareReportOutputFlag()
    flags.declareAPIAccessFlags()
    return flags
  }

  mutating func declareReportOutputFlag() {
    declare(
      "output", letter: "o", .text,
      help: "output format; the only accepted value is json (default: human-readable text)")
  }
}

extension FlagValues {
  /// Returns the namespace that a report's flags select, or an empty string for all namespaces.
  func selectedNamespace(of client: APIClient) -> String {
    boolean("all-namespaces") ? "" : chosenNamespace(of: client)
  }

  func optionalOperand() throws(InvalidFlagError) -> String {
    guard operands.count <= 1 else {
      throw InvalidFlagError("unexpected argument \"\(operands[1])\"")
    }
    return operands.first ?? ""
  }

  /// Prints the report in the format that `--output` specifies.
  func printReport(_ report: CommandOutput, ifEmpty emptyMessage: String) throws(InvalidFlagError) {
    switch text("output") {
    case "json": printOutput(report.json.text(.indented))
    case "" where report.text.isEmpty: printError(emptyMessage)
    case "": printOutput(report.text, terminator: "")
    case let other: throw InvalidFlagError("--output: expected json, not \"\(other)\"")
    }
    report.notes.forEach(printError)
  }
}
