import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft
import Testing

@testable import StoreServerCore

@Suite struct `Membership changes` {
  private let url = "http://127.0.0.1:9000"

  /// Returns three members that have published their attributes, with one key.
  private func running(
    _ change: (inout MemberConfiguration) -> Void = { _ in }
  ) throws -> (cluster: TestCluster, leader: NodeID, followers: [NodeID]) {
    let cluster = try TestCluster(3, change)
    let leader = try cluster.awaitLeader()
    cluster.advance(.seconds(1))
    _ = try cluster.put(leader, "a", "1")
    return (cluster, leader, cluster.ids.filter { $0 != leader })
  }

  @Test func `a membership change is rejected until every member supports its format`() throws {
    let old = NodeID(0x1003)
    let (cluster, leader, _) = try running { if $0.id == old { $0.format = 1 } }
    let request = MemberAddRequest(peerURLs: [url], isLearner: true)
    #expect(cluster.finalStatus(leader, .memberAdd, request) == .notCapable)
    try cluster.kill(old)
    try cluster.node(old).configuration.format = KVCommand.Kind.newestFormat
    try cluster.start(old)
    cluster.advance(.seconds(5))
    #expect(cluster.finalStatus(old, .memberAdd, request) == .ok)
  }

  @Test func `a member that lost its disk is replaced, and its replacement votes`() throws {
    let (cluster, leader, followers) = try running()
    try cluster.kill(followers[0])
    #expect(
      cluster.finalStatus(followers[1], .memberRemove, MemberRemoveRequest(id: followers[0].value))
        == .ok)
    #expect(cluster.finalStatus(leader, .memberAdd, MemberAddRequest(peerURLs: [url])) == .ok)
    let successor = try cluster.join(at: url, via: leader)
    cluster.advance(.seconds(3))
    try cluster.kill(leader)
    _ = try cluster.awaitLeader()
    _ = try cluster.put(successor, "b", "2")
    #expect(try cluster.value(successor, "a") == "1")
  }

  @Test func `adding a member that never starts does not lose the quorum`() throws {
    let cluster = try TestCluster(1)
    let leader = try cluster.awaitLeader()
    #expect(cluster.finalStatus(leader, .memberAdd, MemberAddRequest(peerURLs: [url])) == .ok)
    cluster.advance(.seconds(5))
    #expect(try cluster.put(leader, "a", "1").header?.revision == 2)
  }

  @Test func `a removal is rejected if the remaining members would have no quorum`() throws {
    let (cluster, leader, followers) = try running()
    try cluster.kill(followers[0])
    cluster.advance(.seconds(2))
    let removal = MemberRemoveRequest(id: followers[1].value)
    #expect(cluster.finalStatus(leader, .memberRemove, removal) == .unhealthy)
    #expect(
      cluster.finalStatus(leader, .memberAdd, MemberAddRequest(peerURLs: [url])) == .unhealthy)
    #expect(
      cluster.finalStatus(leader, .memberRemove, MemberRemoveRequest(id: 1)) == .memberNotFound)
  }

  @Test func `a learner is promoted only once it has caught up`() throws {
    let (cluster, leader, _) = try running()
    let added: MemberAddResponse = try cluster.call(
      leader, .memberAdd, MemberAddRequest(peerURLs: [url], isLearner: true))
    let promotion = MemberPromoteRequest(id: try #require(added.member).id)
    #expect(cluster.finalStatus(leader, .memberPromote, promotion) == .learnerNotReady)
    let second = MemberAddRequest(peerURLs: ["http://127.0.0.1:9001"], isLearner: true)
    #expect(cluster.finalStatus(leader, .memberAdd, second) == .tooManyLearners)
    _ = try cluster.join(at: url, via: leader)
    cluster.advance(.seconds(3))
    #expect(cluster.finalStatus(leader, .memberPromote, promotion) == .ok)
    #expect(cluster.finalStatus(leader, .memberPromote, promotion) == .memberNotLearner)
  }

  @Test func `a removed leader transfers leadership and stops`() throws {
    let (cluster, leader, followers) = try running()
    #expect(
      cluster.finalStatus(leader, .memberRemove, MemberRemoveRequest(id: leader.value)) == .ok)
    cluster.advance(until: { cluster.nodes[leader]?.stopped == .removed }, "its stop")
    #expect(try cluster.value(followers[0], "a") == "1")
  }

  @Test func `force-new-cluster makes the last survivor a single-member cluster with its log`()
    throws
  {
    let (cluster, leader, followers) = try running()
    let revision = try cluster.stats(leader).revision
    for id in cluster.ids { try cluster.kill(id) }
    let survivor = try cluster.node(followers[0])
    let memberList = try StoreMember.forceNewCluster(survivor.configuration, disk: survivor.disk)
    survivor.configuration.memberList = memberList
    try cluster.start(followers[0])
    #expect(try cluster.awaitLeader() == followers[0])
    let response = try cluster.get(followers[0], "a")
    #expect(response.kvs.map(\.value) == ["1"])
    #expect(response.header?.revision == revision + StoreMember.skippedRevisions)
  }

  @Test func `a follower whose disk was rolled back stops and reports that it must be replaced`()
    throws
  {
    let (cluster, leader, followers) = try running()
    // A second cluster with the same seed provides a copy of this cluster's current disks.
    let older = try running().cluster.node(followers[0]).disk
    for value in 0..<5 { _ = try cluster.put(leader, "a", Bytes("\(value)")) }
    try cluster.kill(followers[0])
    let node = try cluster.node(followers[0])
    (node.disk, node.mark) = (older, nil)
    try cluster.start(followers[0])
    cluster.advance(until: { node.stopped != nil }, "its stop")
    guard case .rolledBack(let had, let has) = node.stopped else {
      Issue.record("stopped for \(String(describing: node.stopped))")
      return
    }
    #expect(had > has)
  }

  @Test func `a rolled-back follower is replaced even if all its peers have restarted`() throws {
    let (cluster, leader, followers) = try running()
    let (id, node) = (followers[0], try cluster.node(followers[0]))
    let older = try running().cluster.node(id).disk
    for value in 0..<5 { _ = try cluster.put(leader, "a", Bytes("\(value)")) }
    cluster.advance(.seconds(7))
    for member in cluster.ids { try cluster.kill(member) }
    (node.disk, node.mark) = (older, nil)
    for member in [id, followers[1]] { try cluster.start(member) }
    cluster.step(followers[1], .connected(id))
    cluster.advance(.seconds(5))
    #expect(node.stopped.map { if case .rolledBack = $0 { true } else { false } } == true)
    #expect(cluster.leader == nil)
    try cluster.kill(id)
    try cluster.start(leader)
    _ = try cluster.awaitLeader()
    cluster.step(followers[1], .replacementRequested(id))
    cluster.advance(.seconds(1))
    let successor = try cluster.join(at: node.configuration.localMember.peerURLs[0], via: leader)
    cluster.advance(.seconds(2))
    #expect(try successor != id && cluster.value(successor, "a") == "4")
  }
}

extension TestCluster {
  /// Sends a call and returns its final status, which may take some ticks.
  fileprivate func finalStatus(_ id: NodeID, _ method: RPCMethod, _ request: some ProtobufMessage)
    -> EtcdStatus?
  {
    let origin = send(id, method, request)
    settle()
    advance(until: { responses[origin]?.end != nil }, "an answer to \(method)")
    return responses[origin]?.end
  }

  /// Starts the member that was added with this URL, on an empty disk.
  fileprivate func join(at url: String, via peer: NodeID) throws -> NodeID {
    let memberList = try node(peer).member?.reportedMemberList
    let entry = memberList?.members.first { $0.peerURLs == [url] }
    var configuration = try node(peer).configuration
    configuration.id = NodeID(try #require(entry).id)
    configuration.initialMembers = [.init(id: configuration.id, name: "new", peerURLs: [url])]
    configuration.memberList = memberList
    nodes[configuration.id] = TestNode(configuration)
    ids.append(configuration.id)
    try start(configuration.id)
    return configuration.id
  }
}
