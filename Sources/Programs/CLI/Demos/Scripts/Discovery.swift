import JSON
import Objects

extension Demonstration {
  static let discovery = Demonstration(
    name: "discovery", summary: "A client resolves a Service by name and reaches all of its pods.",
    needsContainers: true
  ) { session in
    let serving = "mkdir /www; hostname >/www/index.html; httpd -h /www; "
    let web = DemoWorkload(name: "web", script: serving + DemoWorkload.idleScript)
    session.printStep(
      "Two web servers respond with their pod names.",
      session.kubectlArguments(toDeploy: web, replicas: 2))
    try await session.deploy(web, replicas: 2)
    let servers = try await session.awaitReady(2, of: web.name).map(\.name)

    session.printStep(
      "A Service gives both pods one DNS name and one IP address.",
      "expose deployment web --port=80")
    let service = try await session.create(
      .service, web.name, ["spec": ["selector": ["app": "web"], "ports": [["port": 80]]]])
    session.printObservation("web has the address \(service["spec"]?["clusterIP"]?.string ?? "")")

    var client = DemoWorkload(name: "client", script: "for n in $(seq 30); do wget -qO- web; done")
    session.printStep(
      "A client sends 30 requests to the Service name.",
      "run client --restart=Never --command \(session.imageAndScriptArguments(of: client))")
    client.script = waitForServiceScript + "\n" + client.script
    try await session.createPod(client)
    let responses = try await session.awaitOutput(of: client.name)
    for server in servers {
      let count = responses.count { $0 == server }
      try session.checkObservation(
        "\(server) served \(count) requests", expecting: "responses from both pods", count > 0)
    }
  }

  /// Waits for the Service, which the node's proxy and DNS server observe shortly after creation.
  private static let waitForServiceScript = """
    timeout 15 sh -c 'until wget -qO- web; do sleep 0.1; done' >/dev/null 2>&1 ||
      { echo 'web is not responding; check the proxy and DNS with keelson status'; exit 1; }
    """
}
