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
  ) { session in
    let (note, namespace) = (try await session.writeNoteToVolume(), session.namespace)
    let web = DemoWorkload(name: "web")
    session.printStep(
      "A Deployment runs in the same namespace.",
      session.kubectlArguments(toDeploy: web, replicas: 2))
    try await session.deploy(web, replicas: 2)
    _ = try await session.awaitReady(2, of: web.name)

    session.printStep("Somebody deletes the namespace by mistake.", "delete namespace \(namespace)")
    try await session.delete(.namespace, namespace)
    try await session.awaitDeletion(.namespace, namespace)
    try await session.awaitDeletion(.priorityClass, namespace)
    session.printObservation("the namespace, the Deployment and the PVC are gone")

    session.printStep(
      "The history shows who did it.", "history namespace/\(namespace)", program: "keelson")
    let query = HistoryQuery(
      client: session.client, parameters: ["resource": "namespaces", "name": namespace])
    for change in try await query.send(.changes).at("items").elements.reversed()
    where change["isController"] == false {
      session.printObservation(
        "\(change.memberText("user")) \(change.memberText("action")) it at revision \(change.memberText("revision"))"
      )
    }

    session.printStep(
      "One command brings it back.", "undo namespace/\(namespace) --yes", program: "keelson")
    let client = UndoClient(query: query) { session.printObservation($0) }
    if let failure = try await client.perform(client.prepareFirstPlan()).first {
      throw DemoFailure(failure)
    }
    _ = try await session.awaitReady(2, of: web.name)
    try await session.verifyNoteInVolume(note)
  }
}
