import APIServerCore
import CLICore
import JSON
import KubeClientCore
import Linux
import Objects

extension Demonstration {
  static let undo = Demonstration(
    name: "undo", summary: "A deleted namespace comes back, with the files on its volume.",
    needsContainers: true
  ) { stage in
    let (note, namespace) = (try await stage.writeNote(), stage.namespace)
    let web = DemoWorkload(name: "web")
    stage.tell(
      "A Deployment runs in the same namespace.", stage.command(toDeploy: web, replicas: 2))
    try await stage.deploy(web, replicas: 2)
    _ = try await stage.awaitReady(2, of: web.name)

    stage.tell("Somebody deletes the namespace by mistake.", "delete namespace \(namespace)")
    try await stage.delete(.namespace, namespace)
    try await stage.awaitAbsence(.namespace, namespace)
    try await stage.awaitAbsence(.priorityClass, namespace)
    stage.saw("the namespace, the Deployment and the PVC are gone")

    stage.tell(
      "The history shows who did it.", "history namespace/\(namespace)", program: "keelson")
    let query = HistoryQuery(
      client: stage.client, parameters: ["resource": "namespaces", "name": namespace])
    for change in try await query.send(.changes).at("items").elements.reversed()
    where change["isController"] == false {
      stage.saw(
        "\(change.text("user")) \(change.text("action")) it at revision \(change.text("revision"))")
    }

    stage.tell(
      "One command brings it back.", "undo namespace/\(namespace) --yes", program: "keelson")
    let client = UndoClient(query: query) { stage.saw($0) }
    if let failure = try await client.perform(client.prepare()).first { throw DemoFailure(failure) }
    _ = try await stage.awaitReady(2, of: web.name)
    try await stage.readNote(note)
  }
}
