import Base
import EtcdAPI
import Testing

@testable import ClusterCore

@Suite struct `Comparing a process with its row` {
  func compare(_ running: String, with desired: String, prefix: [String] = []) -> [Bool] {
    var process = HostProcess(pid: 1, startTicks: 1)
    process.arguments = running.split(byte: " ").map(String.init)
    let row = ProcessTable.Row(
      name: "p", arguments: prefix + ["/keelson"] + desired.split(byte: " ").map(String.init))
    return [process.hasSameFlags(of: row), process.hasSameServers(of: row)]
  }

  @Test(arguments: [
    "--endpoints", "--api-servers", "--master", "--history-peers", "--target", "--allow",
  ])
  func `a list of servers is compared apart from the other flags`(flag: String) {
    let desired = "x \(flag) a,b --port 1"
    #expect(compare("x \(flag) a --port 1", with: desired) == [true, false])
    #expect(compare("x \(flag) a,b --port 2", with: desired) == [false, true])
    #expect(compare("x \(flag) a,b", with: desired) == [false, true])
  }

  @Test(arguments: [
    "--initial-cluster a=1,b=2", "--initial-cluster-state existing", "--discard-log-from 7",
    "--keepalive-time 3s --keepalive-timeout 2s", "--force-new-cluster",
    "--discard-log-from 7 --force-new-cluster",
  ])
  func `flags that matter only at a start need no restart`(flags: String) {
    #expect(compare("x --port 1 \(flags)", with: "x --port 1") == [true, true])
    #expect(compare("x --port 1", with: "x --port 1 \(flags)") == [true, true])
    #expect(compare("x --port 2 \(flags)", with: "x --port 1") == [false, true])
  }

  @Test func `a flag is compared even if it follows or resembles an ignored one`() {
    let start = "x --initial-cluster a=1 --initial-cluster-token"
    #expect(compare(start + " old", with: start + " new") == [false, true])
  }

  @Test func `the command that enters a network namespace is not part of the process`() {
    let prefix = ["/usr/bin/nsenter", "--net=/k/run/n2.net"]
    #expect(compare("dns --port 1", with: "dns --port 1", prefix: prefix) == [true, true])
  }

  @Test func `a stored table may lack the program and the kinds of its rows`() throws {
    let text = #"{"format":"keelson.processes/1","processes":[{"name":"s1","arguments":["/k"]}]}"#
    #expect(
      try ProcessTable(decoding: Bytes(text))
        == ProcessTable(rows: [.init(name: "s1", arguments: ["/k"])], program: nil))
  }
}

@Suite struct `The candidates of leader elections` {
  let scheduler = ClusterComponent.first(.scheduler)
  let process = HostProcess(pid: 7, startTicks: 1)

  @Test(arguments: 0..<8 as Range<UInt64>)
  func `the oldest candidate leads each election, in any order of the keys`(seed: UInt64) {
    var random = PRNG(seed: seed)
    let candidates = (1...12).map {
      (created: Int64($0), name: "r\(random.randomBelow(4))", pid: 7 + random.randomBelow(3))
    }
    var entries: [KeyValue] = []
    for candidate in candidates {
      entries.insert(
        .candidate("scheduler-\(candidate.pid)", for: candidate.name, created: candidate.created),
        at: random.randomBelow(entries.count + 1))
    }
    let (elections, names) = (LeaderElections(entries), (0...4).map { "r\($0)" })
    let leaders = names.map { name in candidates.first { $0.name == name }?.pid }
    #expect(names.map(elections.leader) == leaders.map { $0.map { "scheduler-\($0)" } })
    #expect(
      elections.reconcilersLedBy(scheduler, process)
        == zip(names, leaders).filter { $1 == 7 }.map(\.0))
  }

  @Test func `a process is not confused with the same PID on another host or in another role`() {
    let entries: [KeyValue] = [
      .candidate("scheduler-7@b", for: "scheduler"), .candidate("scheduler-77@a", for: "scheduler"),
      .candidate("controller-manager-7@a", for: "jobs"),
    ]
    func elections(on name: String) -> LeaderElections {
      LeaderElections(entries, on: Host(name: name, address: .loopback, roles: .all))
    }
    #expect(!elections(on: "a").isCandidate(scheduler, process))
    #expect(elections(on: "b").isCandidate(scheduler, process))
    #expect(elections(on: "a").hosts == ["a", "b"])
  }

  @Test func `other keys are not candidates, and a single host has no name`() {
    let elections = LeaderElections([
      KeyValue(key: Bytes("/cluster/settings"), value: Bytes("scheduler-8@a")),
      .candidate("scheduler-7", for: "scheduler"),
    ])
    #expect(elections.reconcilers == ["scheduler"] && elections.hosts.isEmpty)
  }

  @Test(arguments: [
    (1, "leader for a"), (3, "leader for a, b, c"), (4, "leader for 4 reconcilers"),
  ])
  func `a summary names up to three elections, and shows the standby`(count: Int, text: String) {
    let entries = ["a", "b", "c", "d"].prefix(count).flatMap {
      [KeyValue.candidate("x-1", for: $0, created: 2), .candidate("x-2", for: $0, created: 1)]
    }
    #expect(
      LeaderElections(entries).summaries.map { "\($0.identity): \($0.state)" }
        == ["x-1: standby", "x-2: \(text)"])
  }
}

@Suite struct `The copies of the API server's files` {
  @Test(arguments: [
    "--audit-policy-file=/etc/audit.yaml", "--authentication-config=",
    "--oidc-client-id=--oidc-jwks-file=/etc/keys",
  ])
  func `only files that the server reads again are copied`(flag: String) {
    #expect(ReloadedFileCopies([flag], in: JobTestHost.directory) == nil)
  }

  @Test func `each flag gets its own copy, even of the same file`() throws {
    let flags = ["authentication-config", "oidc-jwks-file", "oidc-ca-file"].map { "--\($0)=/etc/f" }
    let copies = try #require(ReloadedFileCopies(flags, in: JobTestHost.directory))
    let substituted = copies.substituted(in: flags)
    #expect(Set(copies.files.map(copies.copyPath)).count == 2)
    #expect(substituted.map { $0.contains("=/k/run/reloaded/") } == [true, true, false])
    #expect(substituted.map(copies.namingOriginals) == flags)
  }

  @Test func `the last value of a repeated flag is copied, because the server uses it`() throws {
    let flags = ["--oidc-jwks-file=/old", "--oidc-jwks-file=/new"]
    let copies = try #require(ReloadedFileCopies(flags, in: JobTestHost.directory))
    #expect(copies.originals == ["/new"])
    #expect(copies.substituted(in: flags).last == "--oidc-jwks-file=/k/run/reloaded/oidc-jwks-file")
  }
}
