import Base
import EtcdAPI
import StoreClient

/// The subcommands that list and change members. They accept a member's ID, name or peer URL.
extension StoreCommand {
  static let memberCommands: [StoreCommand] = [
    memberList, memberAdd, memberRemove, memberUpdate, memberPromote, memberReplace,
  ]

  private static let memberList = StoreCommand(
    "member", "list", summary: "List the store's members.",
    flags: KeyCommandArguments.declareConsistencyFlag
  ) { (values, session) async throws(CommandFailure) in
    let isSerializable = try KeyCommandArguments.isSerializable(values)
    let response = try await session.withClient { (client) async throws(StoreError) in
      try await client.memberList(linearizable: !isSerializable)
    }
    try session.show(response, using: session.printer.render)
  }

  private static let memberAdd = StoreCommand(
    "member", "add", operands: "NAME",
    summary: "Add a member to the store; run this before you start the new member.",
    flags: { flags in
      declarePeerURLsFlag(&flags)
      flags.declare(
        "learner", .boolean,
        help: "add the member as a learner, which does not vote until it is promoted")
    }
  ) { (values, session) async throws(CommandFailure) in
    let name = try singleOperand(of: values, "the name of the new member")
    let urls = try peerURLs(values)
    guard try await !session.listMembers().contains(where: { $0.name == name }) else {
      throw CommandFailure(
        .error, "a member named \(name) already exists",
        hint: "Choose another name. If that member has lost its data, run 'keelson store member "
          + "replace \(name)'.")
    }
    try await session.addMember(name, at: urls, isLearner: values.boolean("learner"))
  }

  private static let memberRemove = StoreCommand(
    "member", "remove", operands: "MEMBER",
    summary: "Remove a member from the store cluster; its process then exits."
  ) { (values, session) async throws(CommandFailure) in
    try await session.remove(session.findMember(singleOperand(of: values)))
  }

  private static let memberUpdate = StoreCommand(
    "member", "update", operands: "MEMBER", summary: "Update the peer URLs of a member.",
    flags: declarePeerURLsFlag
  ) { (values, session) async throws(CommandFailure) in
    let urls = try peerURLs(values)
    let member = try await session.findMember(singleOperand(of: values))
    let response = try await session.withClient { (client) async throws(StoreError) in
      try await client.memberUpdate(id: member.id, peerURLs: urls)
    }
    try session.show(MemberChangeResult("updated in", member, response.header, response.members))
  }

  private static let memberPromote = StoreCommand(
    "member", "promote", operands: "MEMBER",
    summary: "Promote a learner (non-voting member) to a voting member."
  ) { (values, session) async throws(CommandFailure) in
    let member = try await session.findMember(singleOperand(of: values))
    let response = try await session.withClient { (client) async throws(StoreError) in
      try await client.memberPromote(id: member.id)
    }
    try session.show(MemberChangeResult("promoted in", member, response.header, response.members))
  }

  private static let memberReplace = StoreCommand(
    "member", "replace", operands: "MEMBER",
    summary: "Replace a member that has lost its data, keeping its name and URLs."
  ) { (values, session) async throws(CommandFailure) in
    let member = try await session.findMember(singleOperand(of: values))
    try await session.remove(member)
    do throws(CommandFailure) {
      try await session.addMember(member.name, at: member.peerURLs, isLearner: member.isLearner)
    } catch {
      let urls = member.peerURLs.joined(separator: ",")
      throw CommandFailure(
        error.code, error.message,
        hint: "The member was removed but not added again. Run 'keelson store member add "
          + "\(member.name) --peer-urls \(urls)'.")
    }
  }

  static let moveLeader = StoreCommand(
    "move-leader", operands: "MEMBER", summary: "Transfer leadership to another member."
  ) { (values, session) async throws(CommandFailure) in
    let transferee = try await session.findMember(singleOperand(of: values)).id
    let statuses = try await session.fetchEndpointStatuses()
    guard let leader = statuses.first(where: { $0.response.leader == $0.response.header?.memberID })
    else {
      throw CommandFailure(
        .badArguments, "no leader endpoint given at \(session.configuration.endpoints)",
        hint: "List all members in --endpoints.")
    }
    let result = await session.callEndpoint(leader.endpoint) { (client) async throws(StoreError) in
      try await client.moveLeader(to: transferee)
    }
    if case .failure(let error) = result { throw CommandFailure(error) }
    let old = GoStringFormatting.hex(leader.response.leader)
    let new = GoStringFormatting.hex(transferee)
    session.console.write(Bytes("Leadership transferred from \(old) to \(new)\n"))
  }

  private static func singleOperand(
    of values: FlagValues, _ expected: String = "a member ID, name or peer URL"
  ) throws(CommandFailure) -> String {
    guard values.operands.count == 1, !values.operands[0].isEmpty else {
      throw CommandFailure(.badArguments, "expected one argument: \(expected)")
    }
    return values.operands[0]
  }

  @Sendable private static func declarePeerURLsFlag(_ flags: inout FlagSet) {
    flags.declare("peer-urls", .text, help: "comma-separated peer URLs of the member")
  }

  private static func peerURLs(_ values: FlagValues) throws(CommandFailure) -> [String] {
    let urls = values.text("peer-urls").split(byte: ",").map(String.init)
    guard !urls.isEmpty else {
      throw CommandFailure(
        .badArguments, "member peer urls not provided", hint: "Add --peer-urls http://HOST:2380.")
    }
    return urls
  }
}

extension CommandSession {
  fileprivate func listMembers() async throws(CommandFailure) -> [Member] {
    try await withClient { (client) async throws(StoreError) in
      try await client.memberList().members
    }
  }

  fileprivate func findMember(_ reference: String) async throws(CommandFailure) -> Member {
    let members = try await listMembers()
    let id = UInt64(reference, radix: 16)
    if let member = members.first(where: { $0.id == id }) { return member }
    let named = members.filter { $0.name == reference || $0.peerURLs.contains(reference) }
    guard named.count == 1 else {
      throw CommandFailure(
        .error,
        named.isEmpty ? EtcdStatus.memberNotFound.text : "several members are named \(reference)",
        hint: "See 'keelson store member list'. If the member has never started, specify its ID "
          + "or peer URL.")
    }
    return named[0]
  }

  fileprivate func addMember(
    _ name: String, at urls: [String], isLearner: Bool
  ) async throws(CommandFailure) {
    let response = try await withClient { (client) async throws(StoreError) in
      try await client.memberAdd(peerURLs: urls, isLearner: isLearner)
    }
    let member = response.member ?? Member()
    var outcome = MemberChangeResult(
      isLearner ? "added as learner to" : "added to", member, response.header, response.members)
    outcome.newName = name
    try show(outcome)
  }

  fileprivate func remove(_ member: Member) async throws(CommandFailure) {
    let response = try await withClient { (client) async throws(StoreError) in
      try await client.memberRemove(id: member.id)
    }
    try show(MemberChangeResult("removed from", member, response.header, response.members))
  }

  fileprivate func show(_ outcome: MemberChangeResult) throws(CommandFailure) {
    try show(outcome, using: printer.render)
  }
}
