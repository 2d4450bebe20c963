public import Base

/// Scripts for `nft -f`. Each is one transaction, and works whether or not the table exists.
public enum NFTScript {
  public static func removeTableScript(_ table: String, _ family: IPFamily) -> String {
    // Adding an existing table is not an error, but deleting a missing one is.
    "add table \(family.nftName) \(table)\ndelete table \(family.nftName) \(table)\n"
  }

  static func replaceTableScript(_ table: String, _ family: IPFamily, with chains: String) -> String
  {
    removeTableScript(table, family) + "table \(family.nftName) \(table) {\n\(chains)\n}\n"
  }
}

extension IPFamily {
  /// The name that `nft` uses for the family's tables and headers.
  var nftName: String { self == .v4 ? "ip" : "ip6" }
}
