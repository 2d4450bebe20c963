import Base
import EtcdAPI
import StoreClient

extension StoreCommand {
  static let version = StoreCommand(
    "version", summary: "Print the version of this client and of the etcd API it uses."
  ) { (_, session) async throws(CommandFailure) in
    session.console.write(Bytes("keelson version: \(ProductVersion.text)\nAPI version: 3.6\n"))
  }

  static let downgradeCommands: [StoreCommand] = [
    makeDowngradeCommand(
      "validate", .validate,
      summary: "Check if an etcd cluster can be downgraded (a Keelson store cannot)."),
    makeDowngradeCommand(
      "enable", .enable, summary: "Start downgrading an etcd cluster (fails on a Keelson store)."),
    makeDowngradeCommand(
      "cancel", .cancel,
      summary: "Cancel the downgrade of an etcd cluster (fails on a Keelson store)."),
  ]

  private static func makeDowngradeCommand(
    _ verb: String, _ action: DowngradeRequest.DowngradeAction, summary: String
  ) -> StoreCommand {
    StoreCommand(
      "downgrade", verb, operands: action == .cancel ? "" : "TARGET_VERSION", summary: summary
    ) { (values, session) async throws(CommandFailure) in
      var request = DowngradeRequest(action: action)
      if action != .cancel {
        request.version = values.operands.first ?? ""
        if request.version.isEmpty {
          throw CommandFailure(.badArguments, "TARGET_VERSION not provided")
        }
        try values.requireOperands(1, "too many arguments")
      }
      try session.rejectTableFormat()
      let response = try await session.withClient { (client) async throws(StoreError) in
        try await client.downgrade(request)
      }
      var output = FormattedResponse(
        response, response.header, "Downgrade \(verb) success, cluster version \(response.version)")
      output.json.add("version", nonempty: response.version)
      output.fields = [("Version", GoStringFormatting.quoted(response.version))]
      try session.show(output)
    }
  }
}
