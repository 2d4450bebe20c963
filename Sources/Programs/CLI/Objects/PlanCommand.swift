import Base
import CLICore
import ClusterCore
import CommandKit
import Daemons
import JSON
import KubeClientCore
import Objects
import Registry

extension Command {
  static let plan = Command(
    "plan", summary: "Predict what applying or deleting objects would do, without writing."
  ) {
    var flags = ObjectCommand.makeFlags(
      "plan", operands: "(-f FILE | -k DIR | --delete KIND/NAME...)")
    ObjectCommand.declareFileFlags(&flags)
    flags.declareApplyModeFlags()
    flags.declare("delete", .boolean, help: "predict the deletion of the objects")
    flags.declare(
      "prune", .boolean, help: "also delete applied objects that match -l and are not in the files")
    flags.declare(
      "selector", letter: "l", .text, help: "with --prune: label selector, such as app=web")
    flags.declareSchedulerConfigFlag()
    flags.declareReportOutputFlag()
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, client, loop in
      let selector = try CommandKit.parseLabelSelector(values.text("selector"))
      guard values.boolean("prune") == (selector != nil),
        selector == nil || !values.boolean("delete")
      else { throw InvalidFlagError("--prune and -l must be used together, and without --delete") }
      let files = ManifestFiles(values: values, namespace: client.namespace, loop: loop)
      var request = ForecastRequest()
      if values.boolean("delete") {
        request.deleted = try await keysToDelete(values, files, client)
      } else {
        request.mode = try values.applyMode(of: "plan")
        request.fieldManager = values.nonEmptyText("field-manager")
        request.input = try await files.readManifests(definitions: client.customResourceDefinitions)
          .input
        request.pruneSelector = values.text("selector")
      }
      let plan = try await client.plan(
        request, schedulerFile: values.nonEmptyText("scheduler-config"))
      try values.printReport(.planReport(plan), ifEmpty: "No changes.")
      return plan.stringArrayMember("problems").isEmpty ? 0 : 1
    }
  }

  private static func keysToDelete(
    _ values: FlagValues, _ files: ManifestFiles, _ client: ObjectClient
  ) async throws -> [ObjectKey] {
    let usage = InvalidFlagError(
      "with --delete, specify either files or objects, such as deployment/web")
    guard ManifestFiles.hasManifestFlags(values) == values.operands.isEmpty else { throw usage }
    if values.operands.isEmpty {
      return try await files.readManifests(definitions: client.customResourceDefinitions).manifests
        .map(\.key)
    }
    let keys = try await client.parseResourceArgument(values.operands).keys(in: files.namespace)
    guard !keys.isEmpty else { throw usage }
    return keys
  }
}
