import Base
import CommandKit
import JSON
import Objects
import ReconcilerKit
import Registry

extension Command {
  static let apply = Command("apply", summary: "Create or update objects from manifest files.") {
    var flags = ObjectCommand.makeFlags("apply", operands: "(-f FILE | -k DIR)")
    ObjectCommand.declareFileFlags(&flags)
    flags.declareApplyModeFlags()
    flags.declare(
      "wait", .boolean, help: "wait until the objects are ready, and print their progress")
    flags.declare(
      "timeout", .duration, default: "5m", help: "with --wait: how long to wait; 0 means no limit")
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments, access: .write) { values, client, loop in
      let mode = try values.applyMode(of: "apply")
      guard values.boolean("wait") || !values.isGiven("timeout") else {
        throw ObjectCommandError("error: --timeout only works with --wait")
      }
      let manifests = try await ManifestFiles(
        values: values, namespace: client.namespace, loop: loop
      ).readManifests(definitions: client.customResourceDefinitions).manifests
      try await ManifestApplier(
        client: client, mode: mode, fieldManager: values.nonEmptyText("field-manager")
      ).applyManifests(manifests) {
        printOutput("\($0.served.printedName)/\($0.name) \($1.rawValue)")
      }
      guard values.boolean("wait") else { return 0 }
      return try await ReadinessWaiter(client: client, loop: loop).waitUntilReady(
        for: ManifestApplyPlanner.sortedInApplyOrder(manifests).map(\.key),
        timeout: values.duration("timeout")
      )
    }
  }
}

extension FlagSet {
  /// Declares the flags that `apply` and `plan` share.
  mutating func declareApplyModeFlags() {
    declare(
      "server-side", .boolean, help: "use server-side apply, which tracks the owner of each field")
    declare(
      "force-conflicts", .boolean,
      help: "with --server-side: overwrite fields owned by other field managers")
    declare(
      "field-manager", .text,
      help: "manager name to record in managedFields "
        + "(default: kubectl-client-side-apply, or kubectl with --server-side)")
  }
}

extension FlagValues {
  func applyMode(of command: String) throws -> ManifestApplyPlanner.Mode {
    guard ManifestFiles.hasManifestFlags(self), operands.isEmpty else {
      throw ObjectCommandError(
        "error: must specify one of -f and -k, and no other arguments\n"
          + "See 'keelson \(command) --help' for usage.")
    }
    let isServerSide = boolean("server-side")
    let forcesConflicts = boolean("force-conflicts")
    guard isServerSide || !forcesConflicts else {
      throw ObjectCommandError("error: --force-conflicts only works with --server-side")
    }
    return isServerSide ? .serverSide(force: forcesConflicts) : .clientSide
  }
}
