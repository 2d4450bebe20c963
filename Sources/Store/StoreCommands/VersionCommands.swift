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
    downgrade(
      "validate", .validate,
      summary: "Check if an etcd cluster can be downgraded (a Keelson store cannot)."),
    downgrade(
      "enable", .enable, summary: "Start downgrading an etcd cluster (fails on a Keelson store)."),
    downgrade(
      "cancel", .cancel,
      summary: "Cancel the downgrade of an etcd cluster (fails on a Keelson store)."),
  ]

  private static func downgrade(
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
      try session.checkFormat()
      let response = try await session.call { (client) async throws(StoreError) in
        try await client.downgrade(request)
      }
      var output = ResponseOutput(
        response, response.header, "Downgrade \(verb) success, cluster version \(response.version)")
      output.json.add("version", nonempty: response.version)
      output.fields = [("Version", GoText.quoted(response.version))]
      try session.show(output)
    }
  }
}
