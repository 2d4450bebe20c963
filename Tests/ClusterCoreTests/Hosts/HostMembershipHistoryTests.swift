import ClusterCore
import JSON
import Testing

@Suite struct `A host that is missing from the store's host list` {
  private func node(_ number: UInt32, uidLength: Int = Host.uidLength) -> Host {
    var node = host("n\(number)", number)
    node.uid = String(repeating: "\(number)", count: uidLength)
    node.podRangeIndex = Int(number)
    return node
  }

  @Test func `an unlisted host may register again unless it was removed`() {
    var history = HostMembershipHistory()
    #expect(history.registration(of: node(2), in: HostList([node(1)])) == .missing)
    history.recordHosts(HostList([node(1)]), removed: [node(2).uid])
    let restored = HostList([node(1), node(2)])
    history.recordHosts(restored, removed: [])
    #expect(HostMembershipHistory(history.json) == history)
    #expect(history.registration(of: node(2), in: restored) == .removed)
    #expect(history.excludingRemovedHosts(restored) == HostList([node(1)]))
  }

  @Test func `an unlisted host counts as removed if an older release may have removed it`() {
    let old = node(2, uidLength: 16)
    var history = HostMembershipHistory()
    #expect(history.registration(of: old, in: HostList([node(1)])) == .removed)
    history.recordHosts(HostList([node(1), old]), removed: [])
    #expect(history.registration(of: old, in: HostList([node(1)])) == .missing)
  }

  @Test func `an unlisted host keeps its name and pod range until it is removed`() {
    let (all, restored) = (HostList([node(1), node(2)]), HostList([node(1)]))
    var history = HostMembershipHistory()
    history.recordHosts(all, removed: [])
    #expect(history.includingUnregisteredHosts(restored) == all)
    history.recordHosts(restored, removed: [node(2).uid])
    #expect(history.includingUnregisteredHosts(restored) == restored)
  }

  @Test func `deleting many host keys or the last server's key does not count as a removal`() {
    let server = host("c", 9, .all)
    let all = HostList([server, node(1), node(2)])
    #expect(all.host(removedIn: HostList([server, node(1)])) == node(2))
    for rest in [[], [server], [node(1), node(2)]] {
      #expect(all.host(removedIn: HostList(rest)) == nil)
    }
  }

  @Test func `an unlisted host does not get a name, address or pod range that is in use`() {
    var sameRange = node(1)
    sameRange.podRangeIndex = 2
    for other in [host("n2", 1), host("n1", 2), sameRange] {
      var history = HostMembershipHistory()
      #expect(history.registration(of: node(2), in: HostList([other])) == .conflicting(other))
      history.recordHosts(HostList(), removed: [other.uid])
      #expect(history.registration(of: node(2), in: HostList([other])) == .missing)
    }
  }
}
