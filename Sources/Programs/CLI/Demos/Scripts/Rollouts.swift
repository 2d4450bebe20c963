import JSON
import Objects

extension Demonstration {
  static let rollouts = Demonstration(
    name: "rollouts",
    summary: "A rolling update causes no downtime, and a failed update is rolled back."
  ) { session in
    session.printStep(
      "Three pods run version 1.",
      session.kubectlArguments(toDeploy: .webWorkload(version: "1"), replicas: 3),
      "set env deployment web VERSION=1")
    try await session.deploy(.webWorkload(version: "1"), replicas: 3)
    try await session.awaitReady(3, of: "web")

    let runVersion2 = { (pods: [DemoPod]) in
      pods.count == 3 && pods.allSatisfy { $0.isReady && $0.environmentVariable("VERSION") == "2" }
    }
    session.printStep("Version 2 replaces the pods one by one.", "set env deployment web VERSION=2")
    try await session.rollOut(to: "2", for: "all pods on version 2", until: runVersion2)

    session.printStep(
      "Version 3 crashes, so its rollout stalls.", "set env deployment web VERSION=3")
    try await session.rollOut(to: "3", for: "a crash of version 3") { pods in
      pods.contains { $0.environmentVariable("VERSION") == "3" && $0.previousExitCode == 1 }
    }

    session.printStep("The Deployment is rolled back.", "rollout undo deployment web")
    try await session.rollOut(to: "2", for: "all pods on version 2", until: runVersion2)
  }
}

extension DemoWorkload {
  fileprivate static func webWorkload(version: String) -> DemoWorkload {
    var web = DemoWorkload(name: "web", script: #"[ "$VERSION" = 3 ] && exit 1; "# + idleScript)
    web.container["env"] = [["name": "VERSION", "value": .string(version)]]
    return web
  }
}

extension DemoSession {
  /// Changes the version, prints each change in ready pods, and fails if too few are ever ready.
  fileprivate func rollOut(
    to version: String, for goal: String, until condition: ([DemoPod]) -> Bool
  ) async throws {
    var states: [[String]] = []
    try await watchPods(of: "web", for: goal) {
      try await patch(
        .deployment, "web", ["spec": ["template": podTemplate(of: .webWorkload(version: version))]])
    } until: { pods in
      let ready = pods.filter(\.isReady).map { "v" + ($0.environmentVariable("VERSION") ?? "") }
        .sorted()
      if ready != states.last { printObservation("ready: " + ready.joined(separator: " ")) }
      states.append(ready)
      return condition(pods)
    }
    let minReady = states.map(\.count).min() ?? 0
    try checkObservation(
      "observed \(goal); at least \(minReady) pods were ready at all times",
      expecting: "3 ready pods", minReady >= 3)
  }
}
