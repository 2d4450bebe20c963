import Cluster
import CommandKit
import Daemons
import StoreClient
import StoreCommands

extension Command {
  static let store = Command(
    CommandTable(
      program: "keelson store", summary: "Run the etcd-compatible store, or send requests to it.",
      rows: [.storeUp, .storeDown, .storeServe, .storeVerify] + StoreSubcommands.rows,
      substitutes: [
        "status": "'keelson status' or 'keelson store endpoint status'",
        "backup": "'keelson store snapshot save FILE'", "delete": "'keelson store del'",
        "restore": "the steps in 'keelson help snapshots'",
      ]), name: "store",
    arrange: { StoreCommand.movingFlagsAfterSubcommand(StoreSubcommands.rawArguments($0)) })
}
