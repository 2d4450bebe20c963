import JSON
import Objects

extension Demonstration {
  static let scaling = Demonstration(
    name: "scaling", summary: "A Deployment is scaled from one pod to six, and then to two."
  ) { session in
    let web = DemoWorkload(name: "web")
    session.printStep(
      "A Deployment starts with one pod.", session.kubectlArguments(toDeploy: web, replicas: 1))
    try await session.deploy(web, replicas: 1)
    try await session.awaitReady(1, of: web.name)

    for (sentence, count) in [("Scale up to six pods.", 6), ("Scale down to two pods.", 2)] {
      session.printStep(sentence, "scale deployment web --replicas=\(count)")
      try await session.patch(.deployment, web.name, ["spec": ["replicas": .number(Int64(count))]])
      try await session.awaitReady(count, of: web.name)
    }
    session.printStep("To scale automatically based on load, see `keelson help autoscaling`.")
  }
}
