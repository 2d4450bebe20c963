import Base
import EtcdAPI
import StoreClient

extension StoreCommand {
  static let importing = StoreCommand(
    "import", summary: "Copy a running etcd into an empty store, follow it, and cut over.",
    flags: { flags in
      flags.declare("from", .text, help: "The client URLs of etcd, separated by commas")
      flags.declare("from-cacert", .text, help: "CAs that may have signed etcd's certificates")
      flags.declare("from-cert", .text, help: "The certificate to show to etcd")
      flags.declare("from-key", .text, help: "The key of that certificate")
      ClientConfiguration.declareUserFlags(&flags, prefix: "from-", of: "etcd")
      flags.declare("cut-over", .boolean, help: "Do not wait for Enter: nobody writes any more")
    },
    { (values, session) async throws(CommandFailure) in
      guard let endpoints = values.givenText("from"), values.operands.isEmpty else {
        throw CommandFailure(
          .badArguments, "import expects --from URL and no argument",
          hint: "See 'keelson help import'.")
      }
      let etcd = try session.configuration.secondStore(
        at: endpoints, values, prefix: "from-", prompt: "Password for etcd: ", session.console)
      let source = ImportPeer("etcd", try session.client(etcd)) { error in
        [.status(.userNameEmpty), .status(.permissionDenied)].contains(error)
          ? "The import reads all keys, users and roles. Pass a user with the role root as --from-user."
          : importHint(for: error)
      }
      var move = StoreImport(
        source: source, target: ImportPeer("the store", try session.client(), hint: importHint),
        console: session.console
      ) { () async throws(CommandFailure) in
        try await AuthRecords.read(from: source, etcd, session)
      }
      try await move.run(waitsForEnter: !values.boolean("cut-over"))
    })

  @Sendable private static func importHint(for error: StoreError) -> String? {
    switch error {
    case .compacted, .status(.compacted), .status(.futureRevision), .status(.importOutOfOrder):
      StoreImport.startAnew
    case .timedOut(let cause?): "No member responded (\(cause)). Check its URLs and certificates."
    case .timedOut(nil): "Give it more time with --command-timeout, and run the import again."
    default: nil
    }
  }
}
