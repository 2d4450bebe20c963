import Base
import Raft
import Testing

@Suite struct `Quorum calculations compared with a brute-force model` {
  static func subsets<Element>(of list: [Element], atLeast size: Int) -> [[Element]] {
    (0..<1 << list.count).compactMap { mask in
      let chosen = list.indices.filter { mask >> $0 & 1 == 1 }.map { list[$0] }
      return chosen.count >= size ? chosen : nil
    }
  }

  static func majorities(of voters: [NodeID]) -> [[NodeID]] {
    subsets(of: voters, atLeast: voters.count / 2 + 1)
  }

  @Test(arguments: UInt64(1)...300)
  func `the committed index is the highest that a majority of each voter set has reached`(
    seed: UInt64
  ) {
    var random = PRNG(seed: seed)
    let nodes = (1...6 as ClosedRange<UInt64>).map { NodeID($0) }
    let voters = nodes.filter { _ in random.randomBool(Probability(2, in: 3)) }
    let outgoing = nodes.filter { _ in random.randomBool(Probability(1, in: 3)) }
    let match = Dictionary(
      uniqueKeysWithValues: nodes.map { ($0, random.randomBelow(7 as UInt64)) })
    let configuration = ClusterConfiguration(voters: voters, outgoing: outgoing)
    func best(_ half: [NodeID]) -> UInt64 {
      Self.majorities(of: half).map { $0.map { match[$0] ?? 0 }.min() ?? 0 }.max() ?? 0
    }
    let expected =
      voters.isEmpty ? 0 : outgoing.isEmpty ? best(voters) : min(best(voters), best(outgoing))
    let found = Quorum.committedIndex(of: configuration) { LogIndex(match[$0] ?? 0) }
    #expect(found.value == expected)
  }

  @Test(arguments: UInt64(1)...300)
  func `an election is won, lost or pending according to the possible remaining votes`(seed: UInt64)
  {
    var random = PRNG(seed: seed)
    let nodes = (1...5 as ClosedRange<UInt64>).map { NodeID($0) }
    let voters = nodes.filter { _ in random.randomBool(Probability(3, in: 4)) }
    let outgoing = nodes.filter { _ in random.randomBool(Probability(1, in: 3)) }
    guard !voters.isEmpty else { return }
    var votes: [NodeID: Bool] = [:]
    for node in nodes where random.randomBool(Probability(2, in: 3)) {
      votes[node] = random.randomBool(Probability(1, in: 2))
    }
    func wins(_ granted: Set<NodeID>) -> Bool {
      [voters, outgoing].allSatisfy { half in
        half.isEmpty || Self.majorities(of: half).contains { granted.isSuperset(of: $0) }
      }
    }
    let granted = Set(nodes.filter { votes[$0] == true })
    let notRejected = Set(nodes.filter { votes[$0] != false })
    let expected: Quorum.VoteResult = wins(granted) ? .won : wins(notRejected) ? .pending : .lost
    let configuration = ClusterConfiguration(voters: voters, outgoing: outgoing)
    #expect(Quorum.voteResult(of: configuration) { votes[$0] } == expected)
  }

  @Test func `without voters nothing is committed and no election is won`() {
    let nobody = ClusterConfiguration(voters: [])
    #expect(Quorum.committedIndex(of: nobody) { _ in 9 } == .zero)
    #expect(Quorum.voteResult(of: nobody) { _ in true } == .lost)
  }
}
