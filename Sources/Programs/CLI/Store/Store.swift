import Cluster
import CommandKit
import Daemons
import StoreClient
import StoreCommands

extension Command {
  static let store = Command(
    CommandTable(
      program: "keelson store", summary: "Serve the store, or ask it.",
      rows: [.storeUp, .storeDown, .storeServe, .storeVerify] + StoreVerbs.rows),
    name: "store", arrange: { StoreCommand.verbFirst(StoreVerbs.exact($0)) })
}
