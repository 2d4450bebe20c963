import Base
import Linux
import NodeAgent
import NodeAgentCore
import Testing

extension Conformance {
  /// `kubectl logs` with every option, against pods that are real processes.
  @Suite struct `Logs with upstream kubectl` {
    private static let pods = """
      apiVersion: v1
      kind: Pod
      metadata: {name: two, namespace: default, labels: {app: logs}}
      spec:
        terminationGracePeriodSeconds: 1
        containers:
        - name: a
          image: none
          command: [sh, -c]
          args: ['echo one; sleep 1; echo two >&2; sleep 1; printf three; echo; sleep 1000']
        - {name: b, image: none, command: [sh, -c], args: ['echo of b; sleep 1000']}
      ---
      apiVersion: v1
      kind: Pod
      metadata: {name: crash, namespace: default, labels: {app: logs}}
      spec:
        containers:
        - {name: main, image: none, command: [sh, -c], args: ['echo begun; sleep 2; exit 3']}
      ---
      apiVersion: v1
      kind: Pod
      metadata: {name: steps, namespace: default}
      spec:
        restartPolicy: Never
        containers:
        - name: main
          image: none
          command: [sh, -c]
          args: ['for i in 1 2 3 4 5 6; do echo step $i; sleep 1; done']
      ---
      apiVersion: v1
      kind: Pod
      metadata: {name: large, namespace: default}
      spec:
        restartPolicy: Never
        containers:
        - {name: main, image: none, command: [sh, -c], args: ['seq 1 100000']}
      """

    /// Runs `body` with a cluster in which these pods have started, and a shell with the newest
    /// kubectl.
    private func withPods(_ body: (KubectlShell, UpCluster) async throws -> Void) async throws {
      try await UpCluster.with { cluster in
        try await cluster.expectSuccess(["up", "--members", "1"])
        let shell = try await KubectlShell(try .newest(), of: cluster.path)
        let applied = try await cluster.runObjectCommand(["apply", "-f", "-"], input: Self.pods)
        #expect(applied.status == 0, "\(applied)")
        try await eventually("the pods have written", within: .seconds(30)) { () -> Bool? in
          for (pod, last) in [("two -c a", "three\n"), ("large", "100000\n"), ("two -c b", "b\n")] {
            let outcome = try await shell.run("kubectl -n default logs \(pod) --tail=1")
            guard outcome.output.hasSuffix(last) else { return nil }
          }
          return true
        }
        try await body(shell, cluster)
      }
    }

    @Test func `every option of kubectl logs behaves as in Kubernetes`() async throws {
      try await withPods { shell, _ in
        let cases: [(options: String, output: String)] = [
          ("two -c a", "one\ntwo\nthree\n"),
          ("two -c b", "of b\n"),
          ("two -c a --tail=1", "three\n"),
          ("two -c a --tail=0", ""),
          ("two -c a --tail=99", "one\ntwo\nthree\n"),
          ("two -c a --limit-bytes=5", "one\nt"),
          ("two -c a --since=1h --tail=2", "two\nthree\n"),
          ("two -c a --since-time=2020-01-01T00:00:00Z", "one\ntwo\nthree\n"),
          ("two -c a --since-time=2120-01-01T00:00:00Z", ""),
          ("-l app=none", ""),
        ]
        for (options, output) in cases {
          let outcome = try await shell.run("kubectl -n default logs \(options)")
          #expect(outcome.output == output, "kubectl logs \(options): \(outcome)")
          #expect(outcome.status == 0, "kubectl logs \(options): \(outcome)")
        }
        // Without --follow, kubectl reads the containers one at a time in Go map order. Any order
        // is valid, but each container's lines stay together.
        let several: [(options: String, containers: [String])] = [
          ("two --all-containers", ["one\ntwo\nthree\n", "of b\n"]),
          (
            "two --all-containers --prefix --tail=1",
            ["[pod/two/a] three\n", "[pod/two/b] of b\n"]
          ),
        ]
        for (options, containers) in several {
          let outcome = try await shell.run("kubectl -n default logs \(options)")
          let orders = [containers.joined(), containers.reversed().joined()]
          #expect(orders.contains(outcome.output), "kubectl logs \(options): \(outcome)")
          #expect(outcome.status == 0, "kubectl logs \(options): \(outcome)")
        }
        let selected = try await shell.run(
          "kubectl -n default logs -l app=logs --all-containers --prefix")
        for line in ["[pod/two/a] one", "[pod/two/b] of b", "[pod/crash/main] begun"] {
          #expect(selected.output.contains(line + "\n"), "\(selected)")
        }
        let stamped = try await shell.run("kubectl -n default logs two -c b --timestamps")
        let words = stamped.output.split(separator: " ", maxSplits: 1)
        #expect(words.count == 2 && words.last == "of b\n", "\(stamped)")
        let time = try #require(WallTime(rfc3339: String(words[0])))
        #expect(abs(time.milliseconds - Machine.wallTime().milliseconds) < 120_000)
        let large = try await shell.run(
          "kubectl -n default logs large | sha1sum; seq 100000 | sha1sum")
        let sums = large.output.split(separator: "\n")
        #expect(sums.count == 2 && sums[0] == sums[1], "\(large)")
      }
    }

    @Test func `unavailable logs produce the same error messages as in Kubernetes`() async throws {
      try await withPods { shell, cluster in
        let cases = [
          (
            "two -c b --previous",
            "Error from server (BadRequest): previous terminated container \"b\" in pod \"two\" "
              + "not found\n"
          ),
          (
            "nope",
            "error: error from server (NotFound): pods \"nope\" not found in namespace "
              + "\"default\"\n"
          ),
        ]
        for (options, errors) in cases {
          let outcome = try await shell.run("kubectl -n default logs \(options)")
          #expect(outcome.status == 1 && outcome.errors == errors, "\(options): \(outcome)")
        }
        let raw = try await shell.run(
          "kubectl get --raw '/api/v1/namespaces/default/pods/two/log'")
        #expect(
          raw.errors
            == "Error from server (BadRequest): a container name must be specified for pod two, "
            + "choose one of: [a b]\n", "\(raw)")
        // If the agent is down, the API server reports which agent it could not reach.
        let supervisor = try #require(try cluster.processesByName()["supervise"])
        try Process(pid: supervisor.pid).signal(.stop)
        let agent = try #require(try cluster.processesByName()["n1"])
        try Process(pid: agent.pid).signal(.kill)
        try await eventually("the agent is gone") {
          try agent.isAlive(boot: HostBootIdentity.bootID()) ? nil : true
        }
        let away = try await shell.run("kubectl -n default logs two -c a")
        #expect(away.status == 1, "\(away)")
        #expect(away.errors.contains("Get \"https://127.0.0.1:"), "\(away)")
        #expect(away.errors.contains("/containerLogs/default/two/a\": dial tcp 127.0.0.1:"))
        try Process(pid: supervisor.pid).signal(.continue)
      }
    }

    @Test func `followed logs stream as they are written, and end when the container exits`()
      async throws
    {
      try await withPods { shell, _ in
        let steps = try await shell.run("kubectl -n default logs -f steps")
        #expect(
          steps.output == (1...6).map { "step \($0)\n" }.joined() && steps.status == 0, "\(steps)")
        // After the container exits and restarts, a previous log exists.
        let before = "kubectl -n default logs crash --previous"
        try await eventually("the container has crashed", within: .seconds(20)) {
          try await shell.run(before).output == "begun\n" ? true : nil
        }
        let crash = try await shell.run("kubectl -n default logs -f crash")
        #expect(crash.output == "begun\n" && crash.status == 0, "\(crash)")
        // Twenty clients follow one container. Their output is read while they still run, because
        // kubectl sometimes prints an error when it is terminated.
        let many = try await shell.run(
          """
          for n in $(seq 20); do
            kubectl -n default logs -f two -c a --pod-running-timeout=5s > out.$n 2>&1 & pids="$pids $!"
          done
          for n in $(seq 20); do
            for t in $(seq 200); do [ "$(wc -l < out.$n)" = 3 ] && break; sleep 0.1; done
          done
          cat out.* | sort | uniq -c | tr -s ' '; kill $pids
          """)
        #expect(many.output == " 20 one\n 20 three\n 20 two\n", "\(many)")
      }
    }
  }
}
