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
      flags.declare("cut-over", .boolean, help: "Do not wait for Enter: nobody writes any more")
    },
    { (values, session) async throws(CommandFailure) in
      var move = StoreImport(
        source: ImportPeer("etcd", try session.client(try sourceConfiguration(values, session))),
        target: ImportPeer("the store", try session.client()), console: session.console)
      try await move.run(waitsForEnter: !values.boolean("cut-over"))
    })

  private static func sourceConfiguration(
    _ values: FlagValues, _ session: CommandSession
  ) throws(CommandFailure) -> ClientConfiguration {
    var source = session.configuration
    source.endpoints = values.text("from").split { $0 == "," || $0 == " " }.map(String.init)
    guard !source.endpoints.isEmpty, values.operands.isEmpty else {
      throw CommandFailure(
        .badArguments, "import expects --from URL and no argument",
        hint: "See 'keelson help import'.")
    }
    source.credentials = StoreCredentials(
      trustedCAs: values.givenText("from-cacert"), certificate: values.givenText("from-cert"),
      key: values.givenText("from-key"))
    guard (source.credentials.certificate == nil) == (source.credentials.key == nil) else {
      throw CommandFailure(.badArguments, "--from-cert and --from-key go together")
    }
    return source
  }
}
