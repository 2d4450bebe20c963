import Base
import Linux
import Netlink
import NodeAgentCore

/// One of Keelson's nftables tables on the host. The `nft` program is run only to change it.
struct NFTable {
  let name: String
  let family: IPFamily

  private static let timeout = Duration.seconds(30)

  func exists() throws(HostFailure) -> Bool {
    try trying(to: "look up the nftables table \(name)") { () throws(Errno) in
      var kernel = try NetlinkSocket(.netfilter)
      return try ignoringErrno(.notFound) { () throws(Errno) in
        try kernel.reply(to: NFTQuery.table(named: name, family: family))
      } != nil
    }
  }

  static func program() throws(HostFailure) -> String {
    guard let nft = Process.find("nft", path: SubprocessRun.searchPath) else {
      throw HostFailure("pod networking requires the nft program: install the nftables package")
    }
    return nft
  }

  func load(_ script: String) throws(HostFailure) {
    let run = try SubprocessRun(
      ProcessSpecification(Self.program(), ["-f", "-"]), input: Bytes(script),
      timeout: Self.timeout)
    guard run.hasSucceeded else {
      throw HostFailure("nft failed to update the table \(name): \(run.errorSummary)")
    }
  }

  func remove() throws(HostFailure) {
    if try exists() { try load(NFTScript.removing(name, family)) }
  }
}
