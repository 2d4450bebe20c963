import Base
import EtcdAPI
import StoreClient

extension StoreCommand {
  static let importing = StoreCommand(
    "import", summary: "Migrate the data of a running etcd cluster into an empty store.",
    flags: { flags in
      flags.declare("from", .text, help: "comma-separated client URLs of the source etcd cluster")
      flags.declare(
        "from-cacert", .text, help: "CA certificate file for verifying etcd's server certificates")
      flags.declare(
        "from-cert", .text, help: "client certificate file for TLS authentication to etcd")
      flags.declare("from-key", .text, help: "private key file for --from-cert")
      ClientConfiguration.declareUserFlags(&flags, prefix: "from-", of: "etcd")
      flags.declare(
        "cut-over", .boolean,
        help: "finish the import without prompting for confirmation; before using this flag, "
          + "stop all clients that write to etcd")
    },
    { (values, session) async throws(CommandFailure) in
      guard let endpoints = values.nonEmptyText("from"), values.operands.isEmpty else {
        throw CommandFailure(
          .badArguments, "import requires --from URL and accepts no arguments",
          hint: "See 'keelson help import'.")
      }
      let etcd = try session.configuration.secondStoreConfiguration(
        at: endpoints, values, prefix: "from-", prompt: "Password for etcd: ", session.console)
      let source = ImportStoreClient("etcd", try session.makeClient(etcd)) { error in
        [.status(.userNameEmpty), .status(.permissionDenied)].contains(error)
          ? "The import reads all keys, users and roles. Pass a user with the role root as --from-user."
          : importHint(for: error)
      }
      var storeImport = StoreImport(
        source: source,
        target: ImportStoreClient("the store", try session.makeClient(), hint: importHint),
        console: session.console
      ) { () async throws(CommandFailure) in
        try await AuthRecords.read(from: source, etcd, session)
      }
      storeImport.usesClientCertificate = session.configuration.credentials.certificate != nil
      try await storeImport.run(waitsForEnter: !values.boolean("cut-over"))
    })

  @Sendable private static func importHint(for error: StoreError) -> String? {
    switch error {
    case .compacted, .status(.compacted), .status(.futureRevision), .status(.importOutOfOrder):
      StoreImport.restartHint
    case .timedOut(let cause?):
      "No member responded (\(cause)). Check the endpoint URLs and certificates."
    case .timedOut(nil): "Increase --command-timeout and run the import again."
    default: nil
    }
  }
}
