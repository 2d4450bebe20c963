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
    "apply", summary: "Make objects as manifests want them; works without an API server."
  ) {
    var flags = ObjectCommand.flags("apply", operands: "(-f FILE | -k FOLDER)")
    ObjectCommand.declareFiles(&flags)
    flags.declare(
      "server-side", .boolean,
      help: "keep account of each field's owner instead of the last applied manifest")
    flags.declare(
      "force-conflicts", .boolean, help: "with --server-side: take fields from their owners")
    flags.declare(
      "field-manager", .text, help: "whose the written fields become (default kubectl's own name)")
    return flags
  } run: { flags, arguments in
    ObjectCommand.run(flags, arguments) { values, access, loop in
      guard ManifestFiles.isGiven(values), values.operands.isEmpty else {
        throw ObjectFailure(
          "error: must specify one of -f and -k, and nothing behind it\n"
            + "See 'keelson apply --help' for usage.")
      }
      let isServerSide = values.boolean("server-side")
      let takesFields = values.boolean("force-conflicts")
      guard isServerSide || !takesFields else {
        throw ObjectFailure("error: --force-conflicts only works with --server-side")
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
      return 0
    }
  }
}
