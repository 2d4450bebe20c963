import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import Linux
import StoreClient

/// A demo that kills the store's leader during writes and checks that none is lost.
struct LeaderFailoverDemo {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let steps: StepPrinter

  func run() async throws -> ClusterDemo.Timings {
    var times = ClusterDemo.Timings()
    guard plan.members.count >= 3 else { return times }
    steps.printHeading("Killing the store's leader during writes:")
    let status = try await ClusterStatus.read(plan, directory: directory, loop: loop)
    guard let leader = status.leader, let process = leader.process else {
      throw CommandError(
        "cannot run the leader failover demo: the store has no leader",
        advice: "run 'keelson status' for details")
    }
    let client = try StoreClientFactory(plan: plan, directory: directory, loop: loop).client(
      plan.endpoints, timeout: .seconds(1))
    var writes = SequentialWriter()
    try await writes.run(client, until: 20)
    try ClusterProcesses(directory: directory).signal(process, .kill)
    let killed = Machine.now()
    steps.printStep("kill -9 \(process.pid)", "member \(leader.plan.name), the leader")
    try await writes.run(client, until: writes.acknowledged + 20)
    let gap = (writes.firstWriteTimeAfter(killed) ?? Machine.now()) - killed
    steps.printStep(
      "writes", "resumed after \(formatSeconds(gap)) s; \(writes.acknowledged) acknowledged")
    try await writes.verifyWrites(client)
    steps.printStep("reads", "no acknowledged write was lost")
    await client.close()
    try await awaitMember(leader.plan)
    times.add("writes resumed after the store's leader was killed", gap)
    times.add("killed member rejoined the cluster", Machine.now() - killed)
    return times
  }

  private struct SequentialWriter {
    private(set) var acknowledged = 0
    private var times: [Instant] = []
    private static let prefix = "/demo/"
    private static let timeout = Duration.seconds(10)

    mutating func run(_ client: StoreClient, until count: Int) async throws {
      let deadline = Machine.now() + Self.timeout
      while acknowledged < count {
        let key = Bytes("\(Self.prefix)\(acknowledged)")
        do throws(StoreError) {
          // Retrying is safe, because the same key gets the same value.
          _ = try await client.put(PutRequest(key: key, value: Bytes("\(acknowledged)")))
          acknowledged += 1
          times.append(Machine.now())
        } catch {
          guard Machine.now() < deadline else {
            throw CommandError(
              "the store is not accepting writes: \(error)",
              advice: "run 'keelson status' for details")
          }
          try await Task.sleep(for: .milliseconds(20))
        }
      }
    }

    func firstWriteTimeAfter(_ moment: Instant) -> Instant? { times.first { $0 > moment } }

    func verifyWrites(_ client: StoreClient) async throws {
      for number in 0..<acknowledged {
        let stored = try await client.get(Bytes("\(Self.prefix)\(number)"))
        guard stored?.value == Bytes("\(number)") else {
          throw CommandError(
            "the leader failover demo failed: the store acknowledged test write \(number), "
              + "but the value is missing or different")
        }
      }
    }
  }

  private func awaitMember(_ member: ClusterPlan.Member) async throws {
    let client = try StoreClientFactory(plan: plan, directory: directory, loop: loop).client(
      [member.clientURL], timeout: .seconds(1))
    try await loop.pollUntil(within: ClusterDemo.timeout) {
      CommandError(
        "timed out waiting for store member \(member.name) to restart",
        advice: "see \(directory.logFile(of: member.name))")
    } _: {
      ((try? await client.status().leader) ?? 0) != 0 ? true : nil
    }
    await client.close()
    steps.printStep("member \(member.name)", "restarted by the cluster supervisor")
  }
}
