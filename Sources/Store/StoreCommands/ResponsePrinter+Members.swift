import Base
import EtcdAPI
import JSON

/// The result of a membership change: the affected member and the new member list.
struct MemberChangeResult {
  /// The phrase between the member and the cluster in the output, such as "added to".
  let verb: String
  let member: Member
  let list: MemberListResponse
  /// The name with which an added member must be started.
  var newName: String?

  init(_ verb: String, _ member: Member, _ header: ResponseHeader?, _ members: [Member]) {
    self.verb = verb
    self.member = member
    list = MemberListResponse(header: header, members: members)
  }
}

extension ResponsePrinter {
  func render(_ outcome: MemberChangeResult, into out: inout ByteBuffer) throws(CommandFailure) {
    guard style.format != .json || outcome.newName == nil else {
      var object = GoJSONObjectBuilder()
      object.add(header: outcome.list.header)
      object.add("member", outcome.member.goJSON)
      object.add("members", nonempty: outcome.list.members.map(\.goJSON))
      return out.writeLine(goJSON: object.value)
    }
    guard style.format == .simple else { return try render(outcome.list, into: &out) }
    let member = paddedHex(outcome.member.id)
    let cluster = paddedHex(outcome.list.header?.clusterID ?? 0)
    out.writeLine("Member \(member) \(outcome.verb) cluster \(cluster)")
    guard let name = outcome.newName else { return }
    let initialCluster = outcome.list.members.flatMap { member in
      // A member that never started has no name, but --initial-cluster requires one.
      let memberName = member.name.isEmpty ? GoStringFormatting.hex(member.id) : member.name
      return member.peerURLs.map { "\(member.id == outcome.member.id ? name : memberName)=\($0)" }
    }
    out.writeLine("")
    out.writeLine("ETCD_NAME=\(GoStringFormatting.quoted(name))")
    out.writeLine(
      "ETCD_INITIAL_CLUSTER=\(GoStringFormatting.quoted(initialCluster.joined(separator: ",")))")
    let ownURLs = outcome.member.peerURLs.joined(separator: ",")
    out.writeLine("ETCD_INITIAL_ADVERTISE_PEER_URLS=\(GoStringFormatting.quoted(ownURLs))")
    out.writeLine("ETCD_INITIAL_CLUSTER_STATE=\"existing\"")
  }

  /// Go's `%16x`.
  private func paddedHex(_ id: UInt64) -> String {
    let digits = GoStringFormatting.hex(id)
    return String(repeating: " ", count: 16 - digits.count) + digits
  }
}
