import Objects

extension Demonstration {
  static let selfHealing = Demonstration(
    name: "self-healing",
    summary: "A deleted pod is replaced, and a crashed container is restarted."
  ) { session in
    let web = DemoWorkload(name: "web")
    session.printStep(
      "A Deployment keeps two pods running.", session.kubectlArguments(toDeploy: web, replicas: 2))
    try await session.deploy(web, replicas: 2)
    let before = try await session.awaitReady(2, of: web.name).map(\.name)

    session.printStep("One of the pods is deleted.", "delete pod \(before[0])")
    try await session.delete(.pod, before[0])
    let after = try await session.watchPods(of: web.name, for: "a replacement for pod \(before[0])")
    {
      $0.count { $0.isReady && $0.name != before[0] } == 2
    }
    for pod in after where !before.contains(pod.name) {
      session.printObservation("\(pod.name) replaced the deleted pod and is ready on \(pod.node)")
    }

    let fragile = DemoWorkload(name: "fragile", script: "sleep 1; exit 3")
    session.printStep(
      "The container of another pod crashes after one second.",
      "run fragile --command \(session.imageAndScriptArguments(of: fragile))")
    try await session.create(.pod, fragile.name, session.podTemplate(of: fragile))
    let pods = try await session.watchPods(of: fragile.name, for: "a restart after exit code 3") {
      $0.contains { $0.restartCount > 0 && $0.previousExitCode == 3 }
    }
    session.printObservation(
      "the container exited with code 3, and \(pods[0].node) restarted it in the same pod")
  }
}
