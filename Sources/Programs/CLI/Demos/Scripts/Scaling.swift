import JSON
import Objects

extension Demonstration {
  static let scaling = Demonstration(
    name: "scaling", summary: "A Deployment grows from one pod to six, and shrinks to two."
  ) { stage in
    let web = DemoWorkload(name: "web")
    stage.tell("A Deployment begins with one pod.", stage.command(toDeploy: web, replicas: 1))
    try await stage.deploy(web, replicas: 1)
    try await stage.awaitReady(1, of: web.name)

    for (sentence, count) in [("It is scaled out.", 6), ("It is scaled in again.", 2)] {
      stage.tell(sentence, "scale deployment web --replicas=\(count)")
      try await stage.patch(.deployment, web.name, ["spec": ["replicas": .number(Int64(count))]])
      try await stage.awaitReady(count, of: web.name)
    }
    stage.tell("An autoscaler does the same by the pods' load: keelson help autoscaling.")
  }
}
