import Base
import Linux
import Netlink
import NodeAgentCore

/// One of Keelson's nftables tables on the host. The `nft` program is run only to change it.
struct NFTable {
  let name: String
  let family: IPFamily

  private static let timeout = Duration.seconds(30)

  func exists() throws(HostOperationError) -> Bool {
    try mapErrnoToHostFailure(to: "look up the nftables table \(name)") { () throws(Errno) in
      var kernel = try NetlinkSocket(.netfilter)
      return try ignoringErrno(.notFound) { () throws(Errno) in
        try kernel.reply(to: NFTQuery.tableRequest(named: name, family: family))
      } != nil
    }
  }

  static func nftProgramPath() throws(HostOperationError) -> String {
    guard let nft = Process.findExecutable("nft", path: SubprocessResult.searchPath) else {
      throw HostOperationError(
        "pod networking requires the nft program: install the nftables package")
    }
    return nft
  }

  func loadScript(_ script: String) throws(HostOperationError) {
    let run = try SubprocessResult(
      ProcessSpecification(Self.nftProgramPath(), ["-f", "-"]), input: Bytes(script),
      timeout: Self.timeout)
    guard run.hasSucceeded else {
      throw HostOperationError("nft failed to update the table \(name): \(run.errorSummary)")
    }
  }

  func remove() throws(HostOperationError) {
    if try exists() { try loadScript(NFTScript.removeTableScript(name, family)) }
  }
}
