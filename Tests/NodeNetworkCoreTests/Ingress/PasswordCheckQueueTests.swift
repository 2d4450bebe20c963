import Base
import NetworkModel
import NodeNetworkCore
import Testing

@Suite struct `The queue of password checks` {
  typealias Queue = PasswordCheckQueue<Int>

  func check(_ namespace: String, _ password: Int) throws -> Queue.PasswordCheck {
    let hash = try #require(PasswordHash("$2y$12$" + String(repeating: "a", count: 53)))
    return Queue.PasswordCheck(namespace: namespace, hash: hash, password: Bytes("\(password)"))
  }

  @Test func `a password check waits for at most one check of a busy namespace`() throws {
    var queue = Queue()
    var accepted = 0
    for number in 0..<1000 where queue.add(try check("a", number), for: number) { accepted += 1 }
    #expect((10..<100).contains(accepted))
    #expect(queue.startNext()?.namespace == "a")
    let isAccepted = queue.add(try check("b", 0), for: -1)
    #expect(isAccepted)
    #expect(queue.finishRunningCheck() == [0])
    #expect(queue.startNext()?.namespace == "b")
  }

  @Test func `identical password checks are computed once`() throws {
    var queue = Queue()
    for client in 0..<3 { _ = queue.add(try check("a", 7), for: client) }
    _ = queue.startNext()
    #expect(queue.finishRunningCheck() == [0, 1, 2])
    #expect(queue.startNext() == nil)
  }
}
