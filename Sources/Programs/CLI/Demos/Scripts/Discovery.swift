import JSON
import Objects

extension Demonstration {
  static let discovery = Demonstration(
    name: "discovery",
    summary: "A pod finds a Service by its name, and reaches all pods behind it.",
    needsContainers: true
  ) { stage in
    let serving = "mkdir /www; hostname >/www/index.html; httpd -h /www; "
    let web = DemoWorkload(name: "web", script: serving + DemoWorkload.idling)
    stage.tell(
      "Two web servers answer with their names.", stage.command(toDeploy: web, replicas: 2))
    try await stage.deploy(web, replicas: 2)
    let servers = try await stage.awaitReady(2, of: web.name).map(\.name)

    stage.tell("A Service gives them one name and one address.", "expose deployment web --port=80")
    let service = try await stage.create(
      .service, web.name, ["spec": ["selector": ["app": "web"], "ports": [["port": 80]]]])
    stage.saw("web has the address \(service["spec"]?["clusterIP"]?.string ?? "")")

    var client = DemoWorkload(name: "client", script: "for n in $(seq 30); do wget -qO- web; done")
    stage.tell(
      "A client that knows only that name calls it 30 times.",
      "run client --restart=Never --command \(stage.program(of: client))")
    client.script = awaitingService + "\n" + client.script
    try await stage.run(client)
    let answers = try await stage.output(of: client.name)
    for server in servers {
      let count = answers.count { $0 == server }
      try stage.saw("\(server) gave \(count) answers", expecting: "both to answer", count > 0)
    }
  }

  /// A node's proxy and name server hear of a Service a moment after the API has.
  private static let awaitingService = """
    timeout 15 sh -c 'until wget -qO- web; do sleep 0.1; done' >/dev/null 2>&1 ||
      { echo 'web does not answer; keelson status tells whether Services and DNS run'; exit 1; }
    """
}
