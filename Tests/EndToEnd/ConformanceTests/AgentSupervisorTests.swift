import Base
import Linux
import NodeAgent
import NodeAgentCore
import Testing

extension Conformance {
  /// Tests pod supervisors with real processes, controlled through its files as the agent
  /// does.
  @Suite struct `The pod supervisor` {
    /// A pod's directory, and the files that its processes wrote.
    private struct Pod {
      let scratch: ScratchDirectory
      let directory: PodDirectory
      private let keelson: Program

      init(_ keelson: Program? = nil) throws {
        self.keelson = try keelson ?? Program.keelson.get()
        scratch = try ScratchDirectory()
        directory = PodDirectory("\(scratch.path)/u1")
        try directory.create()
      }

      var startsPath: String { "\(scratch.path)/starts" }

      /// Requests a supervisor from a new `supervisor-template`. It is a child of this process.
      func supervisor() throws -> RunningProgram {
        let requests = try Pipe()
        let responses = try Pipe()
        let arguments = ["supervisor-template", "--pods", scratch.path, "--room", scratch.path]
        var specification = ProcessSpecification(keelson.path, keelson.leading + arguments)
        specification.descriptors = [requests.reader.rawValue, responses.writer.rawValue, 2]
        let template = try Process.spawn(specification)
        try requests.writer.write(Bytes("u1"))
        let response = try responses.takeReader().read(32).text
        let pid = try #require(Int32(response))
        try requests.takeWriter().close()
        _ = try template.wait()
        let log = directory.path + "/supervisor.log"
        return RunningProgram(process: Process(pid: pid), outputPath: log, errorPath: log)
      }

      /// Returns a container that appends a line to a file at each start.
      func shell(_ script: String, name: String = "main") -> ContainerSpec {
        ContainerSpec(
          name: name, arguments: ["/bin/sh", "-c", "echo $$ >> '\(startsPath)'; \(script)"])
      }

      func writeDesiredState(
        _ generation: Int64, _ spec: ContainerSpec, attempt: Int = 1,
        stopMilliseconds: Int64? = nil,
        isReleased: Bool = false
      ) throws {
        let stop = stopMilliseconds.map {
          DesiredContainerState.StopRequest(graceMilliseconds: $0, generation: generation)
        }
        try directory.write(
          DesiredPodState(
            generation: generation,
            containers: [DesiredContainerState(spec: spec, attempt: attempt, stop: stop)],
            isReleased: isReleased))
      }

      func starts() throws -> [String] {
        guard Files.exists(startsPath) else { return [] }
        return try Files.read(startsPath).text.split(separator: "\n").map(String.init)
      }

      func running(attempt: Int = 1) async throws -> RunningProcess {
        let found = try await eventually("attempt \(attempt) runs") { () -> RunningProcess? in
          guard case .running(let process)? = try directory.readObservedState()?["main"]?.state,
            process.attempt == attempt
          else { return nil }
          return process
        }
        try await eventually("the process has begun") { try starts().count >= attempt ? true : nil }
        return found
      }

      func exit(attempt: Int = 1) async throws -> ContainerExit {
        try await eventually("attempt \(attempt) has ended") {
          guard case .exited(let exit)? = try directory.readObservedState()?["main"]?.state,
            exit.attempt == attempt
          else { return nil }
          return exit
        }
      }
    }

    private func isAlive(_ pid: Int32) throws -> Bool {
      guard let status = try ProcessStatus.read(pid: pid) else { return false }
      return !status.isZombie
    }

    @Test
    func `the supervisor records the exit code and the log, and exits when the pod is released`()
      async throws
    {
      let pod = try Pod()
      try pod.writeDesiredState(1, pod.shell("echo out; echo err >&2; printf rest; exit 7"))
      let supervisor = try pod.supervisor()
      let exit = try await pod.exit()
      #expect(exit.code == 7 && exit.reason == .error && exit.signal == 0)
      let log = try Files.read(pod.directory.logPath(container: "main", attempt: 1)).text
      let lines = log.split(separator: "\n").map { $0.split(separator: " ", maxSplits: 3) }
      #expect(lines.allSatisfy { $0.count == 4 && $0[0].count == 30 && $0[0].hasSuffix("Z") })
      let output = lines.filter { $0[1] == "stdout" }.map { "\($0[2]) \($0[3])" }
      #expect(output == ["F out", "P rest"])
      #expect(lines.filter { $0[1] == "stderr" }.map { $0[3] } == ["err"])
      try pod.writeDesiredState(
        2, pod.shell("echo out; echo err >&2; printf rest; exit 7"), isReleased: true)
      #expect(try await supervisor.waitForExit(within: .seconds(10)) == .exited(code: 0))
      #expect(try pod.starts().count == 1)
    }

    @Test func `a second supervisor exits while the first is running`() async throws {
      let pod = try Pod()
      try pod.writeDesiredState(1, pod.shell("exec sleep 60"))
      let first = try pod.supervisor()
      let running = try await pod.running()
      let second = try pod.supervisor()
      #expect(try await second.waitForExit(within: .seconds(10)) == .exited(code: 75))
      #expect(try isAlive(running.process.pid))
      try await first.kill()
      try await cleanUp(pod)
    }

    /// Two supervisors start together if an agent is killed while it starts one.
    @Test func `a second supervisor also exits if the first is terminated while it starts`()
      async throws
    {
      let pod = try Pod()
      try pod.writeDesiredState(1, pod.shell("exec sleep 60"))
      let first = try pod.supervisor()
      _ = try await pod.running()
      let second = try pod.supervisor()
      try await eventually("the second has tried the lock") {
        try hasExitedOrWaitsForLock(second.process.pid) ? true : nil
      }
      try first.signal(.terminate)
      #expect(try await first.waitForExit(within: .seconds(10)) == .exited(code: 0))
      #expect(try await second.waitForExit(within: .seconds(10)) == .exited(code: 75))
    }

    /// A supervisor creates its second epoll instance only to pause between attempts to acquire the
    /// lock.
    private func hasExitedOrWaitsForLock(_ pid: Int32) throws -> Bool {
      guard try isAlive(pid), let names = try? Files.list("/proc/\(pid)/fd") else { return true }
      let targets = names.compactMap { try? Files.linkTarget("/proc/\(pid)/fd/\($0)") }
      return targets.count { $0 == "anon_inode:[eventpoll]" } > 1
    }

    @Test func `a request from an agent that has exited starts no supervisor`() async throws {
      let pod = try Pod()
      let template = "exec \"$0\" supervisor-template --pods \"$1\" --room \"$1$1\""
      // The template starts only after the pipe's writer has exited.
      let script = "exec 3< <(printf u1); wait $!; \(template) <&3"
      let outcome = try await Program.locate("bash", package: "bash").get().run([
        "-c", script, try Program.keelson.get().path, pod.scratch.path,
      ])
      #expect(outcome.status == 0 && outcome.errors.isEmpty)
      #expect(outcome.output.isEmpty, "the answer is the pid of a supervisor")
      if let pid = Int32(outcome.output) { try Process(pid: pid).signal(.kill) }
    }

    @Test func `a stop sends SIGTERM, then SIGKILL after the grace period, also to children`()
      async throws
    {
      let pod = try Pod()
      let spec = pod.shell("trap '' TERM; sleep 60 & echo $! >> '\(pod.startsPath)'; wait; wait")
      try pod.writeDesiredState(1, spec)
      let supervisor = try pod.supervisor()
      _ = try await pod.running()
      let child = try await eventually("the child's pid") {
        try pod.starts().dropFirst().first.flatMap { Int32($0) }
      }
      try pod.writeDesiredState(2, spec, stopMilliseconds: 300)
      let exit = try await pod.exit()
      #expect(exit.code == 137 && exit.signal == 9)
      #expect(try !isAlive(child))
      try pod.writeDesiredState(3, spec, stopMilliseconds: 300, isReleased: true)
      #expect(try await supervisor.waitForExit(within: .seconds(10)) == .exited(code: 0))
    }

    /// Linux allows a user 128 inotify instances by default, which as many pods would exhaust.
    @Test(arguments: ["instances", "watches"])
    func `the supervisor needs no inotify instance`(limit: String) async throws {
      let pod = try Pod(AgentNode.keelson(withoutInotify: limit))
      let spec = pod.shell("exec sleep 60")
      try pod.writeDesiredState(1, spec)
      let supervisor = try pod.supervisor()
      _ = try await pod.running()
      try pod.writeDesiredState(2, spec, stopMilliseconds: 0, isReleased: true)
      #expect(try await supervisor.waitForExit(within: .seconds(10)) == .exited(code: 0))
      #expect(try supervisor.errors().isEmpty)
    }

    @Test func `a command that does not exist is reported, not retried`() async throws {
      let pod = try Pod()
      let spec = ContainerSpec(name: "main", arguments: ["/no/such/program"])
      try pod.writeDesiredState(1, spec)
      let supervisor = try pod.supervisor()
      let exit = try await pod.exit()
      #expect(exit.reason == .startError && exit.code == 128)
      #expect(exit.message.contains("/no/such/program"))
      try await supervisor.kill()
    }

    @Test func `a new supervisor adopts the processes of a killed one, and no output is lost`()
      async throws
    {
      let pod = try Pod()
      let spec = pod.shell("trap 'echo meanwhile' USR1; echo $$; sleep 60 & wait; wait")
      let log = pod.directory.logPath(container: "main", attempt: 1)
      try pod.writeDesiredState(1, spec)
      let first = try pod.supervisor()
      let running = try await pod.running()
      try await eventually("the trap is set") { try Files.read(log).isEmpty ? nil : true }
      try await first.kill()
      try Process(pid: running.process.pid).signal(.user1)
      let second = try pod.supervisor()
      try await eventually("the line") { try Files.read(log).text.firstRange(of: "F meanwhile") }
      #expect(try await pod.running() == running)
      try pod.writeDesiredState(2, spec, stopMilliseconds: 0)
      #expect(try await pod.exit().code == 137)
      #expect(try !isAlive(running.process.pid))
      #expect(try pod.starts().count == 1)
      try pod.writeDesiredState(3, spec, stopMilliseconds: 0, isReleased: true)
      #expect(try await second.waitForExit(within: .seconds(10)) == .exited(code: 0))
    }

    @Test
    func `a process that cannot be adopted because it has no FIFOs is killed before a restart`()
      async throws
    {
      let pod = try Pod()
      let spec = pod.shell("sleep 60")
      try pod.writeDesiredState(1, spec)
      let first = try pod.supervisor()
      let running = try await pod.running()
      try await first.kill()
      try Files.removeTree(pod.directory.path + "/run")
      let second = try pod.supervisor()
      let exit = try await pod.exit()
      #expect(exit.code == 137 && exit.reason == .unknown)
      #expect(try !isAlive(running.process.pid))
      #expect(try pod.starts().count == 1)
      try pod.writeDesiredState(2, spec, attempt: 2)
      _ = try await pod.running(attempt: 2)
      #expect(try pod.starts().count == 2)
      try pod.writeDesiredState(3, spec, attempt: 2, stopMilliseconds: 0, isReleased: true)
      #expect(try await second.waitForExit(within: .seconds(10)) == .exited(code: 0))
    }

    /// Regardless of when the supervisor is killed, an attempt is never started twice, and two
    /// processes of the pod never run at the same time.
    @Test(arguments: 0..<12)
    func `no container runs twice if the supervisor is killed during a start`(seed: Int)
      async throws
    {
      var random = PRNG(seed: UInt64(seed))
      let pod = try Pod()
      let spec = pod.shell("exec sleep 60")
      try pod.writeDesiredState(1, spec)
      let first = try pod.supervisor()
      // Busy-waiting reaches times that a timer's resolution would miss.
      let moment = Machine.now() + .microseconds(Int64(random.randomBelow(20_000)))
      while Machine.now() < moment {}
      try await first.kill()
      let second = try pod.supervisor()
      let attempt = try await eventually("the pod runs or its end is known") { () -> Int? in
        guard let record = try pod.directory.readObservedState()?["main"] else { return nil }
        switch record.state {
        case .running(let running):
          return try isAlive(running.process.pid) ? running.attempt : nil
        case .exited(let exit):
          #expect(exit.reason == .unknown)
          try pod.writeDesiredState(2, spec, attempt: exit.attempt + 1)
          return nil
        }
      }
      #expect(attempt <= 2)
      let starts = try pod.starts()
      #expect(starts.count <= attempt)
      let alive = try starts.compactMap { Int32($0) }.filter { try isAlive($0) }
      #expect(alive.count <= 1)
      try await second.kill()
      try await cleanUp(pod)
    }

    /// Stops any processes that a killed supervisor left.
    private func cleanUp(_ pod: Pod) async throws {
      let desiredState = try #require(try pod.directory.readDesiredState())
      let containers = desiredState.containers.map {
        DesiredContainerState(
          spec: $0.spec, attempt: $0.attempt,
          stop: .init(graceMilliseconds: 0, generation: desiredState.generation + 1))
      }
      try pod.directory.write(
        DesiredPodState(
          generation: desiredState.generation + 1, containers: containers, isReleased: true))
      let last = try pod.supervisor()
      #expect(try await last.waitForExit(within: .seconds(15)) == .exited(code: 0))
    }
  }
}
