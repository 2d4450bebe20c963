import Base
import CommandKit
import StoreServer

extension Command {
  /// What the store reports of itself on the wire is etcd's version; this is our own.
  static let version = Command(
    "version", aliases: ["--version"], summary: "Print the version."
  ) {
    var flags = FlagSet(command: "keelson version")
    flags.declare(
      "store-format", .boolean, help: "print the newest format of the store's log instead")
    return flags
  } run: { _, arguments in
    let wantsFormat = arguments.contains("--store-format")
    say(wantsFormat ? "\(StoreConfiguration.newestFormat)" : "keelson \(ProductVersion.text)")
    return 0
  }
}
