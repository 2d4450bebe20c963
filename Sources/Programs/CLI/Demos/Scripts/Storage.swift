import JSON
import Linux
import Objects

extension Demonstration {
  static let storage = Demonstration(
    name: "storage", summary: "Files on a persistent volume remain after their pod is deleted.",
    needsContainers: true
  ) { session in
    let note = try await session.writeNote()
    session.announce("The pod is deleted.", "delete pod writer")
    try await session.delete(.pod, "writer")
    try await session.awaitAbsence(.pod, "writer")
    session.observe("pod writer was deleted")
    try await session.readNote(note)

  }
}

extension DemoSession {
  /// Creates the PVC `data`, and returns the text that the pod `writer` wrote to it.
  func writeNote() async throws -> String {
    let note = "note-" + String(Machine.randomWord(), radix: 36)
    var writer = DemoWorkload(name: "writer", script: "echo \(note) | tee /data/note")
    writer.mount("persistentVolumeClaim", ["claimName": "data"], at: "/data")

    announce(
      "A PVC requests storage. The volume is created on the node of the first pod that uses it.",
      "apply -f data.yaml      # a PersistentVolumeClaim of 16Mi",
      "apply -f writer.yaml    # with the PVC at /data: \(writer.script)")
    let spec: JSONValue = [
      "storageClassName": "local-path", "accessModes": ["ReadWriteOnce"],
      "resources": ["requests": ["storage": "16Mi"]],
    ]
    try await create(.persistentVolumeClaim, "data", ["spec": spec])
    try await run(writer)
    let claim = try await watch(.persistentVolumeClaim, "data", for: "the PVC to be bound") {
      $0["status"]?["phase"] == "Bound"
    }
    observe("the PVC is bound to \(claim["spec"]?["volumeName"]?.string ?? "")")
    try await expectOutput(note, of: writer.name)
    return note
  }

  func readNote(_ note: String) async throws {
    var reader = DemoWorkload(name: "reader", script: "cat /data/note")
    reader.mount("persistentVolumeClaim", ["claimName": "data"], at: "/data")
    announce(
      "A new pod with the same PVC reads the file.", "apply -f reader.yaml    # \(reader.script)")
    try await run(reader)
    try await expectOutput(note, of: reader.name)
  }
}
