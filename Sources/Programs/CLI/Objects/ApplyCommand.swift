import APIServerCore
import Base
import CommandKit
import EtcdAPI
import JSON
import Objects
import ReconcilerKit
import Registry
import StoreClient

extension Command {
  static let apply = Command(
    "apply", summary: "Create or update objects from manifest files."
  ) {
    var flags = ObjectCommand.flags("apply", operands: "(-f FILE | -k DIR)")
    ObjectCommand.declareFiles(&flags)
    flags.declare(
      "server-side", .boolean,
      help: "use server-side apply, which tracks the owner of each field")
    flags.declare(
      "force-conflicts", .boolean,
      help: "with --server-side: overwrite fields owned by other field managers")
    flags.declare(
      "field-manager", .text,
      help: "manager name to record in managedFields "
        + "(default: kubectl-client-side-apply, or kubectl with --server-side)")
    flags.declare(
      "wait", .boolean, help: "wait until the objects are ready, and print their progress")
    flags.declare(
      "timeout", .duration, default: "5m", help: "with --wait: how long to wait; 0 means no limit")
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, access, loop in
      guard ManifestFiles.isGiven(values), values.operands.isEmpty else {
        throw ObjectFailure(
          "error: must specify one of -f and -k, and no other arguments\n"
            + "See 'keelson apply --help' for usage.")
      }
      let isServerSide = values.boolean("server-side")
      let takesFields = values.boolean("force-conflicts")
      guard isServerSide || !takesFields else {
        throw ObjectFailure("error: --force-conflicts only works with --server-side")
      }
      guard values.boolean("wait") || !values.isGiven("timeout") else {
        throw ObjectFailure("error: --timeout only works with --wait")
      }
      let manifests = try await ManifestFiles(values: values, loop: loop).read(access)
      var application = ObjectApplication(access: access)
      if isServerSide { application.mode = .serverSide(takesFields: takesFields) }
      if !values.text("field-manager").isEmpty {
        application.fieldManager = values.text("field-manager")
      }
      try await application.run(manifests) { manifest, outcome in
        say("\(manifest.served.printedName)/\(manifest.name) \(outcome.rawValue)")
      }
      guard values.boolean("wait") else { return 0 }
      return try await ReadinessWait(access: access, loop: loop)
        .run(for: ManifestApply.ordered(manifests), timeout: values.duration("timeout"))
    }
  }
}
